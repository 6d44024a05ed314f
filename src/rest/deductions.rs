//! The words for the units of an item that are not available.

use std::{collections::BTreeSet, sync::Arc};

use pygmy_storage::model::{Deduction, DeductionKind, Item};

/// The locations that a sentence names.
const NAMED_MAX: usize = 10;

/// Such as `main, port and town`.
pub(crate) fn enumerated<'a>(names: impl IntoIterator<Item = &'a Arc<str>>) -> String {
    let names = Vec::from_iter(names.into_iter().map(|name| &**name));
    match &names[..] {
        [] => String::new(),
        [name] => (*name).to_owned(),
        [first @ .., last] if names.len() <= NAMED_MAX => {
            format!("{} and {last}", first.join(", "))
        }
        _ => format!("{} and {} more", names[..NAMED_MAX].join(", "), names.len() - NAMED_MAX),
    }
}

/// What the units are. It follows their number, as in `2 reserved at town`.
pub(crate) fn text(item: &Item, deduction: &Deduction) -> String {
    let at = deduction.location.as_deref().unwrap_or_default();
    match deduction.kind {
        DeductionKind::Reserved if at.is_empty() => "reserved".to_owned(),
        DeductionKind::Reserved => format!("reserved at {at}"),
        DeductionKind::Committed if at.is_empty() => "sold and not shipped".to_owned(),
        DeductionKind::Committed => format!("sold and to be collected at {at}"),
        DeductionKind::Unpooled => format!("outside the pool at {at}"),
        DeductionKind::SafetyStock => format!("kept as safety stock at {at}"),
        DeductionKind::Unbooked => format!("below zero at {at}"),
        DeductionKind::Withheld => {
            let places = BTreeSet::from_iter(item.withholding_counts().map(|count| count.location));
            match places.is_empty() {
                true => "withheld after a count".to_owned(),
                false => format!("withheld after a count at {}", enumerated(places)),
            }
        }
    }
}

/// What ends a deduction, unless customers have its units.
pub(crate) fn step(deduction: &Deduction) -> Option<String> {
    let at = deduction.location.as_deref().unwrap_or_default();
    let shelves = enumerated(&deduction.count_at);
    match deduction.kind {
        DeductionKind::Reserved | DeductionKind::Committed => None,
        DeductionKind::Unpooled => Some("Transfer them to a pooled location.".to_owned()),
        DeductionKind::SafetyStock => Some(format!("Lower the safety stock at {at}.")),
        DeductionKind::Unbooked => Some(format!(
            "More units have left {at} than its books had. Enter the delivery or the transfer that \
             has brought them, with its true time. If you find none, count this item at {shelves}."
        )),
        DeductionKind::Withheld => Some(format!(
            "The books may have these units twice. Count this item at {shelves}, or enter the \
             forgotten transfer or delivery with its true time."
        )),
    }
}

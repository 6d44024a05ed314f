//! How a request names the lines of an existing order or reservation.

use pygmy_client::api::{LINE_UNITS_MAX, LINES_MAX, LineUnits};
use pygmy_storage::model::LineName;

use crate::validation::Validator;

/// Checks the `item`, `sku` and `line` of each of the `lines` of a body, and returns their names.
pub(super) fn check<'a>(
    lines: impl ExactSizeIterator<Item = (Option<u64>, Option<&'a str>, Option<u32>)>,
    validator: &mut Validator,
) -> Vec<LineName> {
    let count = lines.len();
    let detail = format_args!("must have at most {LINES_MAX} lines, not {count}");
    validator.check(count <= LINES_MAX, "/lines", detail);
    let names = lines.take(LINES_MAX).enumerate().map(|(n, given)| match given {
        (Some(item), None, None) => LineName::Item(item),
        (None, Some(sku), None) => {
            validator.check_scan(sku, format_args!("/lines/{n}/sku"));
            LineName::Sku(sku.to_owned())
        }
        (None, None, Some(line)) => LineName::Position(line),
        _ => {
            let detail = "needs one of `item`, `sku` and `line`";
            validator.check(false, format_args!("/lines/{n}"), detail);
            LineName::Position(u32::MAX - u32::try_from(n).unwrap_or(0))
        }
    });
    names.collect()
}

/// Checks the lines of a shipment or a return, and returns them with their units.
pub(super) fn with_units(lines: &[LineUnits], validator: &mut Validator) -> Vec<(LineName, u64)> {
    let names =
        check(lines.iter().map(|line| (line.item, line.sku.as_deref(), line.line)), validator);
    for (n, line) in lines.iter().enumerate().take(LINES_MAX) {
        validator.check(
            (1..=LINE_UNITS_MAX).contains(&line.quantity),
            format_args!("/lines/{n}/quantity"),
            format_args!("must be from 1 to {LINE_UNITS_MAX}"),
        );
    }
    names.into_iter().zip(lines.iter().map(|line| line.quantity)).collect()
}

/// The field that has a name in a request.
pub(super) fn field_of(name: &LineName) -> &'static str {
    match name {
        LineName::Item(_) => "item",
        LineName::Sku(_) => "sku",
        LineName::Position(_) => "line",
    }
}

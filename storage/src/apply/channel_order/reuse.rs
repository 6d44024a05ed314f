//! Recognizes a call that is about another order than the stored one with its reference.
//!
//! A reinstalled till and a restored shop use their numbers again. Equal times of creation prove
//! that a call means the stored order. Without them, only the goods can tell.

use super::{Known, difference::Items};
use crate::{
    disk::level::REUSED_REFERENCES,
    model::{ChannelCall, ChannelOrder, Item, Rejection},
    state::State,
};

/// Compares the times at which two orders with one reference were created, if both are known.
pub(super) fn is_other_order(stored_ms: Option<u64>, own_ms: Option<u64>) -> bool {
    stored_ms.zip(own_ms).is_some_and(|(stored, own)| stored != own)
}

/// Refuses a call without that proof if it would undo a shipped sale, or let a shop charge for
/// goods that have left.
pub(super) fn check_goods(
    state: &State,
    request: &ChannelOrder,
    known: &Known<'_>,
) -> Result<(), Rejection> {
    let last = known.report;
    let is_same_order = request.created_ms.is_some() && request.created_ms == last.created_ms;
    // An unknown SKU has moved no stock, and its shop may correct it.
    let has_shipped = || last.lines.iter().any(|line| line.units.shipped > 0);
    if is_same_order || state.level() < REUSED_REFERENCES || !has_shipped() {
        return Ok(());
    }
    let wanted: Vec<(&str, u64)> = match &request.call {
        ChannelCall::Hold { lines, .. } => {
            lines.iter().map(|(sku, units)| (sku.as_str(), *units)).collect()
        }
        ChannelCall::Report { lines, .. } => {
            lines.iter().map(|(sku, units)| (sku.as_str(), units.quantity)).collect()
        }
    };
    if wanted.iter().all(|(_, units)| *units == 0) {
        return Ok(());
    }
    let items = Items::of(state, &last.lines, &[]);
    let item_of = |sku: &str| items.find(sku).or_else(|| state.item_of_fact(sku));
    let is_in_order = |sku: &str| {
        let item = item_of(sku).map(|item| item.id);
        let mut booked = last.lines.iter().map(|line| &line.sold);
        last.unknown.contains_key(sku)
            || booked.any(|line| line.sku() == Some(sku) || Some(line.item) == item)
    };
    if !wanted.iter().any(|(sku, _)| is_in_order(sku)) {
        return Err(Rejection::OtherGoods(()));
    }
    // Goods that are put aside exist, although they are not on offer.
    let needs_stock =
        matches!(request.call, ChannelCall::Hold { .. }) && request.reservation.is_none();
    if needs_stock && last.lines.iter().all(|line| line.units.shipped == line.units.quantity) {
        let sold = |item: &Item| {
            let line = last.lines.iter().find(|line| line.sold.item == item.id);
            line.map_or(0, |line| line.units.quantity)
        };
        let lines = || wanted.iter().filter_map(|&(sku, units)| Some((item_of(sku)?, units)));
        // An order that grows is held, or refused, like any other.
        let grows = lines().any(|(item, units)| units > sold(item));
        if !grows && lines().any(|(item, units)| is_sold_out(item, units, request)) {
            return Err(Rejection::GoodsGone(()));
        }
    }
    Ok(())
}

/// Whether a new order could not get these units.
fn is_sold_out(item: &Item, units: u64, request: &ChannelOrder) -> bool {
    let offered = match request.pickup_location.as_ref().and_then(Option::as_deref) {
        Some(location) => item.available_at(location),
        None => item.sellable(),
    };
    !item.is_untracked && offered < units
}

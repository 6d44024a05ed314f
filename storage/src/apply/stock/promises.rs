//! Reservations, and sales from the pool. They change counters in place, and name no shelf.

use super::item_change::{update_counts, update_item};
use crate::{
    disk::level::ONE_QUEUE,
    model::{Event, Item, ItemId, SaleTerms},
    state::State,
};

/// Reserves units that a plan has found.
pub(crate) fn hold_units(state: &mut State, id: ItemId, units: u64) {
    update_counts(state, id, Event::Reserved, |item| {
        item.reserve(units).expect("availability was checked in the plan");
    });
}

/// Sells units that a plan has found, and ends the reservation of some. Returns those that wait.
#[inline]
pub(crate) fn sell(
    state: &mut State,
    id: ItemId,
    (units, reserved): (u64, u64),
    terms: SaleTerms,
) -> u64 {
    let mut waiting = 0;
    update_counts(state, id, Event::Sold, |item| {
        release_units(item, reserved);
        waiting = item.sell(units, terms);
    });
    waiting
}

/// Frees reserved units, of which some are `waiting`. The others serve waiting orders first, and
/// then waiting reservations.
pub(crate) fn free_units(
    state: &mut State,
    id: ItemId,
    (units, waiting): (u64, u64),
    event: Event,
) {
    // The item exists, because an item with reserved units cannot be deleted.
    let Some(short) = state.item(id).filter(|item| item.owed > 0 || item.reserved > item.unsold())
    else {
        return update_counts(state, id, event, |item| release_units(item, units));
    };
    let mut item = Item::clone(short);
    release_units(&mut item, units);
    item.deliver(if state.level() >= ONE_QUEUE { units.saturating_sub(waiting) } else { 0 });
    update_item(state, item, event);
}

pub(super) fn release_units(item: &mut Item, units: u64) {
    item.release(units).expect("the units are reserved while it is held");
}

//! Reservations and planned sales. Those from the pool change counters in place, and read no shelf.

use std::sync::Arc;

use super::{
    bound,
    item_change::{update_copy, update_counts, update_item},
};
use crate::{
    disk::level::ONE_QUEUE,
    model::{Event, Held, Item, ItemId, Pickup, SaleTerms},
    state::State,
};

/// Reserves units that a plan has found.
pub(crate) fn hold_units(state: &mut State, id: ItemId, units: u64, pickup: Option<&Pickup>) {
    if let Some(Pickup { location, is_in_hand, .. }) = pickup {
        return update_copy(state, id, Event::Reserved, |state, item| {
            bound::change(state, item, location, |bound, _| bound.reserve(units, *is_in_hand))
        });
    }
    update_counts(state, id, Event::Reserved, |item| item.reserved += units);
}

/// Sells units that a plan has found, and ends the reservation of some. Returns those that wait.
#[inline]
pub(crate) fn sell(
    state: &mut State,
    (id, pickup): (ItemId, Option<&Arc<str>>),
    (units, reserved): (u64, u64),
    terms: SaleTerms,
) -> u64 {
    if let Some(location) = pickup {
        let held = Held::of(None, reserved, terms.withheld);
        let terms = SaleTerms { spares_reserved: true, ..terms };
        return update_copy(state, id, Event::Sold, |state, item| {
            bound::sell(state, item, location, (units, held), terms)
        });
    }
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
    (id, pickup): (ItemId, Option<&Pickup>),
    (units, waiting): (u64, u64),
    event: Event,
) {
    if let Some(Pickup { location, .. }) = pickup {
        let held = Held::of(pickup, units, waiting);
        return update_copy(state, id, event, |state, item| {
            bound::change(state, item, location, |bound, _| bound.release(held))
        });
    }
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

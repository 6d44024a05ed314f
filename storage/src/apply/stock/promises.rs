//! Reservations and planned sales. Those from the pool change counters in place, and read no shelf.

use super::{
    books::{update_copy, update_counts},
    queues::release_in_pool,
};
use crate::{
    disk::level::ONE_QUEUE,
    model::{Event, Held, ItemId, Pickup, Queue, SaleTerms},
    state::State,
};

/// Reserves units that a plan has found.
pub(crate) fn hold_units(state: &mut State, id: ItemId, units: u64, pickup: Option<&Pickup>) {
    let Some(Pickup { location, is_in_hand, .. }) = pickup else {
        return update_counts(state, id, Event::Reserved, |item| item.reserved += units);
    };
    let queue = Queue::of(id, Some(location));
    update_copy(state, id, Event::Reserved, |books| books.reserve(&queue, units, *is_in_hand));
}

/// Sells units that a plan has found, and ends the reservation of the `held` ones. Returns the
/// units for which the order waits.
#[inline]
pub(crate) fn sell(
    state: &mut State,
    queue: &Queue,
    units: u64,
    held: Held,
    terms: SaleTerms,
) -> u64 {
    if queue.location.is_some() {
        let terms = SaleTerms { spares_reserved: true, ..terms };
        return update_copy(state, queue.item, Event::Sold, |books| {
            books.sell(queue, units, held, terms)
        });
    }
    let mut waiting = 0;
    update_counts(state, queue.item, Event::Sold, |item| {
        release_in_pool(item, held.units);
        waiting = item.sell(units, terms);
    });
    waiting
}

/// Frees reserved units. Those on the shelf serve waiting orders first, and then waiting
/// reservations.
pub(crate) fn free_units(state: &mut State, queue: &Queue, held: Held, event: Event) {
    if queue.location.is_some() {
        return update_copy(state, queue.item, event, |books| books.release(queue, held));
    }
    // The item exists, because an item with reserved units cannot be deleted.
    let item = state.item(queue.item);
    if !item.is_some_and(|item| item.owed > 0 || item.reserved > item.unsold()) {
        return update_counts(state, queue.item, event, |item| release_in_pool(item, held.units));
    }
    let freed = if state.level() >= ONE_QUEUE { held.on_shelf } else { 0 };
    update_copy(state, queue.item, event, |books| {
        books.release(queue, held);
        books.item.deliver(freed);
    });
}

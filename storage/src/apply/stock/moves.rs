//! Moves a reservation or an open order between the pool and the locations.
//!
//! Each item is changed once, so that no other promise takes its units in between.

use std::{collections::BTreeMap, sync::Arc};

use super::{bound, hold_allocation, item_change::update_copy, promises::release_units, shelves};
use crate::{
    model::{
        Amendment, ChangeKind, Event, Fulfillment, Held, Item, ItemId, MissingUnits, OrderId,
        OrderLine, Own, Pickup, Queue, Rejection, Reservation, tracked_units,
    },
    state::State,
};

/// Replaces the units of a reservation by planned ones at another place. Returns the back-orders.
pub(crate) fn move_hold(
    state: &mut State,
    before: &Reservation,
    (lines, to): (&[OrderLine], Option<&Pickup>),
) -> Vec<MissingUnits> {
    let mut items: BTreeMap<ItemId, [u64; 2]> = BTreeMap::new();
    for (side, lines) in [&before.lines[..], lines].into_iter().enumerate() {
        for (id, units) in tracked_units(lines) {
            items.entry(id).or_default()[side] = units;
        }
    }
    let mut missing = Vec::new();
    for (id, [had, has]) in items {
        let held = Held::of(before.pickup.as_ref(), had, before.missing_of(id).waiting);
        let event = if has > 0 { Event::Reserved } else { Event::Released };
        let waiting = update_copy(state, id, event, |state, item| {
            match before.pickup_location().filter(|_| had > 0) {
                Some(from) => bound::change(state, item, from, |bound, _| bound.release(held)),
                None => release_units(item, had),
            }
            if let Some(Pickup { location, is_in_hand, .. }) = to.filter(|_| has > 0) {
                bound::change(state, item, location, |bound, _| bound.reserve(has, *is_in_hand));
            }
            settle_pool(state, item);
            if to.is_some() {
                return 0;
            }
            item.reserve_counted(has);
            has.min(hold_allocation::lacking(item, &Queue::pool(id)))
        });
        missing.extend((waiting > 0).then_some(MissingUnits { item: id, waiting, lost: 0 }));
    }
    missing
}

/// The first line of each tracked item, with the item's allocated and waiting units.
fn open_units(amendment: &Amendment) -> BTreeMap<ItemId, (u32, u64, u64)> {
    let mut items = BTreeMap::new();
    for line in amendment.open.iter().filter(|line| !line.is_untracked) {
        let (_, allocated, waiting) = items.entry(line.item).or_insert((line.line, 0, 0));
        (*allocated, *waiting) = (*allocated + line.allocated, *waiting + line.waiting);
    }
    items
}

/// Refuses to move an order unless a new one could have its units there.
pub(crate) fn check_move(
    state: &State,
    amendment: &Amendment,
    to: Option<&Arc<str>>,
) -> Result<(), Rejection> {
    let (from, to) = (amendment.pickup_location.as_ref().map(Pickup::at), to.map(Pickup::at));
    for (item, (line, allocated, waiting)) in open_units(amendment) {
        let requested = allocated + waiting;
        let own = Own { pickup: from.as_ref(), units: requested, certain: allocated };
        let available = state.item(item).expect("it has committed units").offer(to.as_ref(), own);
        if requested > available {
            return Err(Rejection::OutOfStock { line, item, requested, available });
        }
    }
    Ok(())
}

/// Puts the unshipped units of an order into other queues, where they may have to wait.
pub(crate) fn move_order(state: &mut State, order: OrderId, to: Option<&Arc<str>>) {
    let mut amendment = state.orders.amendment_of(order);
    let (items, has_waited) = (open_units(&amendment), is_waiting(&amendment));
    let from = std::mem::replace(&mut amendment.pickup_location, to.cloned());
    for line in amendment.open.iter_mut().filter(|line| !line.is_untracked) {
        line.waiting += std::mem::take(&mut line.allocated);
    }
    state.amend(amendment);
    for (id, (_, allocated, waiting)) in items {
        update_copy(state, id, Event::StockChanged, |state, item| {
            shelves::begin_shelves(state, item);
            let (closed, units) = ((allocated, waiting), allocated + waiting);
            match &from {
                Some(from) => bound::change(state, item, from, |bound, _| bound.close(closed)),
                None => shelves::close_in_pool(state, item, closed),
            }
            match to {
                Some(to) => bound::change(state, item, to, |bound, _| bound.waiting += units),
                None => (item.owed, item.waiting) = (item.owed + units, item.waiting + units),
            }
            settle_pool(state, item);
        });
    }
    if !has_waited && state.amendment(order).is_some_and(|row| is_waiting(row)) {
        state.push_change(ChangeKind::Order, order, Event::Waiting);
    }
}

fn is_waiting(amendment: &Amendment) -> bool {
    amendment.fulfillment() == Some(Fulfillment::Waiting)
}

/// Also gives the free units of the pool to those who wait there.
fn settle_pool(state: &mut State, item: &mut Item) {
    shelves::settle_pool(state, item);
    item.deliver(0);
    item.admit_backorders();
}

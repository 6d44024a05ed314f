//! Moves a reservation or an open order between the pool and the locations.
//!
//! Each item is changed once, so that no other promise takes its units in between.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    books::{Books, update_copy},
    hold_allocation,
};
use crate::{
    model::{
        Amendment, ChangeKind, Event, Fulfillment, Held, ItemId, MissingUnits, OrderId, OrderLine,
        Own, Pickup, Queue, Rejection, Reservation, Unshipped, tracked_units,
    },
    state::State,
};

/// The units of an item in a reservation that moves.
#[derive(Default)]
struct MovedUnits {
    before: u64,
    after: u64,
}

/// Replaces the units of a reservation by planned ones at another place. Returns the back-orders.
pub(crate) fn move_hold(
    state: &mut State,
    hold: &Reservation,
    lines: &[OrderLine],
    to: Option<&Pickup>,
) -> Vec<MissingUnits> {
    let mut items: BTreeMap<ItemId, MovedUnits> = BTreeMap::new();
    for (id, units) in tracked_units(&hold.lines) {
        items.entry(id).or_default().before = units;
    }
    for (id, units) in tracked_units(lines) {
        items.entry(id).or_default().after = units;
    }
    let mut missing = Vec::new();
    for (id, MovedUnits { before, after }) in items {
        let held = Held::of(hold.pickup.as_ref(), before, hold.missing_of(id).waiting);
        let event = if after > 0 { Event::Reserved } else { Event::Released };
        let waiting = update_copy(state, id, event, |books| {
            books.release(&Queue::of(id, hold.pickup_location().filter(|_| before > 0)), held);
            if let Some(Pickup { location, is_in_hand, .. }) = to.filter(|_| after > 0) {
                books.reserve(&Queue::of(id, Some(location)), after, *is_in_hand);
            }
            books.settle_move();
            if to.is_some() {
                return 0;
            }
            books.reserve(&Queue::pool(id), after, false);
            after.min(hold_allocation::lacking(books.item, &Queue::pool(id)))
        });
        missing.extend((waiting > 0).then_some(MissingUnits { item: id, waiting, lost: 0 }));
    }
    missing
}

/// The unshipped units of one tracked item in an order.
struct OpenUnits {
    first_line: u32,
    units: Unshipped,
}

fn open_units(amendment: &Amendment) -> BTreeMap<ItemId, OpenUnits> {
    let mut items = BTreeMap::new();
    for line in amendment.open.iter().filter(|line| !line.is_untracked) {
        let first = OpenUnits { first_line: line.line, units: Unshipped::default() };
        let open = items.entry(line.item).or_insert(first);
        open.units.allocated += line.allocated;
        open.units.waiting += line.waiting;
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
    for (item, OpenUnits { first_line: line, units }) in open_units(amendment) {
        let requested = units.total();
        let own = Own { pickup: from.as_ref(), units: requested, certain: units.allocated };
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
    for (id, OpenUnits { units, .. }) in items {
        update_copy(state, id, Event::StockChanged, |books| {
            books.begin_shelves();
            books.close(&Queue::of(id, from.as_ref()), units);
            books.enqueue(&Queue::of(id, to), units.total());
            books.settle_move();
        });
    }
    if !has_waited && state.amendment(order).is_some_and(|row| is_waiting(row)) {
        state.push_change(ChangeKind::Order, order, Event::Waiting);
    }
}

fn is_waiting(amendment: &Amendment) -> bool {
    amendment.fulfillment() == Some(Fulfillment::Waiting)
}

impl Books<'_> {
    /// Settles the pool, and gives its free units to the orders that wait there.
    fn settle_move(&mut self) {
        self.settle_pool();
        self.item.deliver(0);
        self.item.admit_backorders();
    }
}

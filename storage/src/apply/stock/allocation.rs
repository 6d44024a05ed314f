//! Shares the units on a shelf among the open orders: the oldest order gets arriving units first,
//! and the newest one loses missing units first.

use std::sync::Arc;

use super::ledger::note_time;
use crate::{
    model::{ChangeKind, Event, Fulfillment, Item, MAIN, OpenLine, OrderId, QueuePlace, Spot},
    state::State,
};

/// Gives the units that an item no longer owes to the orders that wait for them. Units that are
/// owed to no known order are older, so they were served first.
pub(super) fn serve_waiting(state: &mut State, item: &mut Item) {
    let mut left_shelf = 0;
    while item.waiting > item.owed {
        let (place, order) =
            state.orders.amendments().first_waiting(item.id).expect("waiting units have an order");
        let mut amendment = state.orders.amendment_of(order);
        let id = item.id;
        for line in amendment.open.iter_mut().filter(|line| (line.item, line.place) == (id, place))
        {
            let units = line.waiting.min(item.waiting - item.owed);
            line.waiting -= units;
            item.close(0, units);
            if amendment.commits && !line.skips_shipment {
                line.allocated += units;
                item.allocate(units);
            } else if item.shelves.is_none() {
                left_shelf += i128::from(units);
            }
        }
        amendment.open.retain(OpenLine::is_open);
        let waits = amendment.fulfillment() == Some(Fulfillment::Waiting);
        let event = if waits { Event::Allocated } else { Event::Ready };
        state.push_change_in(&amendment.channel, (ChangeKind::Order, order), event);
        state.amend(amendment);
    }
    // Without shelves, the item lies at `main`, wherever the current fact is.
    let location = state.changes_have_location().then(|| Arc::clone(&MAIN));
    if location.is_some() {
        state.restate_source();
    }
    note_time(state, item.id, -left_shelf, &Spot { location, happened_ms: None });
}

/// Takes allocated units back into the stock, for a count or a sale that removes them. Their orders
/// wait again.
pub(super) fn withdraw(state: &mut State, item: &mut Item, mut missing: u64) {
    if missing > 0 {
        item.unallocate(missing);
    }
    let mut end = OrderId::MAX;
    while missing > 0 {
        let next = state.orders.amendments().last_allocated(item.id, end);
        let (place, order) = next.expect("allocated units have an order");
        if place == QueuePlace::default() {
            end = order;
        }
        let mut amendment = state.orders.amendment_of(order);
        for line in amendment
            .open
            .iter_mut()
            .rev()
            .filter(|line| (line.item, line.place) == (item.id, place))
        {
            let units = line.allocated.min(missing);
            line.allocated -= units;
            line.waiting += units;
            missing -= units;
        }
        state.push_change_in(&amendment.channel, (ChangeKind::Order, order), Event::Waiting);
        state.amend(amendment);
    }
}

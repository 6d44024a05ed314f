//! Shares the units of a queue among its open orders: the oldest order gets arriving units first,
//! and the newest one loses missing units first.

use std::sync::Arc;

use super::{books::Books, ledger::note_time};
use crate::{
    model::{
        Amendment, ChangeKind, Event, Fulfillment, ItemId, MAIN, OpenLine, OrderId, Queue,
        QueuePlace, Spot, Unshipped,
    },
    state::State,
};

impl Books<'_> {
    /// Gives the units that the pool no longer owes to the orders that wait for them. Units that
    /// are owed to no known order are older, so they were served first.
    pub(super) fn serve_pool(&mut self) {
        let Self { state, item } = self;
        let units = item.waiting.saturating_sub(item.owed);
        let leaving = serve(state, &Queue::pool(item.id), units);
        item.close(Unshipped { allocated: 0, waiting: units });
        item.allocate(units - leaving);
        let left_shelf = if item.shelves.is_none() { i128::from(leaving) } else { 0 };
        // Without shelves, the item lies at `main`, wherever the current fact is.
        let location = state.changes_have_location().then(|| Arc::clone(&MAIN));
        if location.is_some() {
            state.restate_source();
        }
        note_time(state, item.id, -left_shelf, &Spot { location, happened_ms: None });
    }

    /// Takes allocated units back into the stock of the pool, for a count or a sale that removes
    /// them.
    pub(super) fn withdraw_from_pool(&mut self, missing: u64) {
        if missing > 0 {
            self.item.unallocate(missing);
            withdraw(self.state, &Queue::pool(self.item.id), missing);
        }
    }
}

/// Gives units to waiting orders. Returns those that leave at once, because they need no shipment.
pub(super) fn serve(state: &mut State, queue: &Queue, mut units: u64) -> u64 {
    let mut leaving = 0;
    while units > 0 {
        let next = state.orders.amendments().first_waiting(queue);
        let (place, order) = next.expect("waiting units have an order");
        let mut amendment = state.orders.amendment_of(order);
        for at in positions(&amendment, queue.item, place) {
            let line = &mut amendment.open[at];
            let given = line.waiting.min(units);
            line.waiting -= given;
            units -= given;
            match amendment.commits && !line.skips_shipment {
                true => line.allocated += given,
                false => leaving += given,
            }
        }
        amendment.open.retain(OpenLine::is_open);
        let waits = amendment.fulfillment() == Some(Fulfillment::Waiting);
        let event = if waits { Event::Allocated } else { Event::Ready };
        state.push_change_in(&amendment.channel, (ChangeKind::Order, order), event);
        state.amend(amendment);
    }
    leaving
}

/// Takes allocated units from their orders, which then wait again.
pub(super) fn withdraw(state: &mut State, queue: &Queue, mut missing: u64) {
    let mut end = OrderId::MAX;
    while missing > 0 {
        let next = state.orders.amendments().last_allocated(queue, end);
        let (place, order) = next.expect("allocated units have an order");
        if place == QueuePlace::default() {
            end = order;
        }
        let mut amendment = state.orders.amendment_of(order);
        for at in positions(&amendment, queue.item, place).into_iter().rev() {
            let line = &mut amendment.open[at];
            let units = line.allocated.min(missing);
            line.allocated -= units;
            line.waiting += units;
            missing -= units;
        }
        state.push_change_in(&amendment.channel, (ChangeKind::Order, order), Event::Waiting);
        state.amend(amendment);
    }
}

/// The open lines of an item that have one place in its queue.
fn positions(amendment: &Amendment, item: ItemId, place: QueuePlace) -> Vec<usize> {
    let is_there = |line: &OpenLine| {
        (line.item, amendment.listed_place(line).unwrap_or_default()) == (item, place)
    };
    (0..amendment.open.len()).filter(|at| is_there(&amendment.open[*at])).collect()
}

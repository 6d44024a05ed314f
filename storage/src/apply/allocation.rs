//! Shares the units on a shelf among the open orders: the oldest order gets arriving units first,
//! and the newest one loses missing units first.

use crate::{
    model::{ChangeKind, Event, Fulfillment, Item, OpenLine},
    state::State,
};

/// Gives the units that an item no longer owes to the orders that wait for them. Units that are
/// owed to no known order are older, so they were served first.
pub(super) fn serve_waiting(state: &mut State, item: &mut Item) {
    while item.waiting > item.owed {
        let order =
            state.orders.amendments().oldest_waiting(item.id).expect("waiting units have an order");
        let mut amendment = state.orders.amendment_of(order);
        for line in amendment.open.iter_mut().filter(|line| line.item == item.id) {
            let units = line.waiting.min(item.waiting - item.owed);
            line.waiting -= units;
            item.waiting -= units;
            if amendment.commits {
                line.allocated += units;
                item.allocated += units;
            }
        }
        amendment.open.retain(OpenLine::is_open);
        let waits = amendment.fulfillment() == Some(Fulfillment::Waiting);
        let event = if waits { Event::Allocated } else { Event::Ready };
        state.push_change(ChangeKind::Order, order, event);
        state.amend(amendment);
    }
}

/// Lets orders wait again for allocated units that a count has not found.
pub(super) fn withdraw(state: &mut State, item: &mut Item, mut missing: u64) {
    item.lose_allocated(missing);
    while missing > 0 {
        let order = state.orders.amendments().newest_allocated(item.id);
        let mut amendment =
            state.orders.amendment_of(order.expect("allocated units have an order"));
        for line in amendment.open.iter_mut().rev().filter(|line| line.item == item.id) {
            let units = line.allocated.min(missing);
            line.allocated -= units;
            line.waiting += units;
            missing -= units;
        }
        state.push_change(ChangeKind::Order, amendment.order, Event::Waiting);
        state.amend(amendment);
    }
}

//! Moves the units of a report, by the steps that change any other order.
//!
//! Each step stores the amendment before the items, because a changed item can give units to this
//! order or take them from it. The next step reads the amendment again.

use super::difference::Moves;
use crate::{
    apply::{
        added_units::{Taking, open},
        item_change::update_item,
        ship::{put_on_shelf, store_unshipped, take_from_shelf},
        stock::StockMove,
        taken_back::Restocked,
    },
    model::{Amendment, Event, Item, OpenLine, OrderId, StockReason},
    state::State,
};

const CHECKED: &str = "the moves were checked";

/// Lines, each with the units of one step.
type Step<'a> = [(&'a Moves, u64)];

pub(super) fn book(state: &mut State, mut amendment: Amendment, moves: &[Moves], taking: &Taking) {
    let order = amendment.order;
    let step = |units: fn(&Moves) -> u64| -> Vec<_> {
        let tracked = moves.iter().filter(|one| !one.line.is_untracked);
        tracked.map(|one| (one, units(one))).filter(|(_, units)| *units > 0).collect()
    };
    state.set_current_order(Some(order));
    let added = moves.iter().filter(|one| one.added > 0).map(|one| (one.line, one.added));
    taking.sell(state, &mut amendment, added);
    state.amend(amendment);
    ship(state, order, &step(|one| one.shipped));
    unship(state, order, &step(|one| one.unshipped));
    for (reason, units) in [
        (StockReason::Cancelled, step(|one| one.cancelled)),
        (StockReason::Returned, step(|one| one.restocked)),
    ] {
        let unshipped = match reason {
            StockReason::Cancelled => close(state, order, &units, End::Last),
            _ => vec![(0, 0); units.len()],
        };
        let mut restocked = Restocked::with_reference(taking.reference.clone());
        for ((one, units), unshipped) in units.into_iter().zip(unshipped) {
            let back = restocked.item(state, (one.line.item, state.index()), units);
            back.ok()
                .flatten()
                .and_then(|back| back.restock(units, unshipped).ok())
                .expect(CHECKED);
        }
        restocked.store(state, reason, true);
    }
    state.set_current_order(None);
    for (one, units) in step(|one| one.arrived) {
        let mut item = Item::clone(state.item(one.line.item).expect(CHECKED));
        let arrival = StockMove::by(units.cast_signed(), StockReason::Returned);
        arrival.with_reference(taking.reference.clone()).apply(state, &mut item).expect(CHECKED);
        update_item(state, item, Event::Returned);
    }
}

fn ship(state: &mut State, order: OrderId, step: &Step<'_>) {
    for (&(one, units), closed) in step.iter().zip(close(state, order, step, End::First)) {
        // No shipment dates this movement for a late count.
        if state.source().happened_ms.is_none() {
            state.note_shelf(one.line.item, -i128::from(units), None);
        }
        take_from_shelf(state, one.line.item, closed);
    }
}

fn unship(state: &mut State, order: OrderId, step: &Step<'_>) {
    if step.is_empty() {
        return;
    }
    let (mut amendment, mut items) = (state.orders.amendment_of(order), Vec::new());
    for &(one, units) in step {
        let mut item = Item::clone(state.item(one.line.item).expect(CHECKED));
        let waiting = put_on_shelf(state, &mut item, (units, one.shipped_ms)).expect(CHECKED);
        open(&mut amendment, OpenLine { allocated: units - waiting, waiting, ..one.line });
        items.push((item, (units.cast_signed(), one.shipped_ms)));
    }
    state.amend(amendment);
    items.into_iter().for_each(|(item, shipped)| store_unshipped(state, item, shipped));
}

/// An end of a line's unshipped units: allocated ones precede waiting ones, and older newer ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    First,
    Last,
}

/// Takes units out of the open lines. Returns the allocated and the waiting ones of each.
fn close(state: &mut State, order: OrderId, step: &Step<'_>, end: End) -> Vec<(u64, u64)> {
    if step.is_empty() {
        return Vec::new();
    }
    let (mut amendment, mut closed) = (state.orders.amendment_of(order), Vec::new());
    for &(one, units) in step {
        let own = amendment.open.iter_mut().filter(|open| open.line == one.line.line);
        let (mut counters, waiting): (Vec<_>, Vec<_>) =
            own.map(|open| ((&mut open.allocated, true), (&mut open.waiting, false))).unzip();
        counters.extend(waiting);
        if end == End::Last {
            counters.reverse();
        }
        let (mut left, mut allocated) = (units, 0);
        for (counter, is_allocated) in counters {
            let taken = left.min(*counter);
            *counter -= taken;
            left -= taken;
            allocated += if is_allocated { taken } else { 0 };
        }
        closed.push((allocated, units - allocated));
    }
    amendment.open.retain(OpenLine::is_open);
    state.amend(amendment);
    closed
}

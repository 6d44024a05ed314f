//! Moves the units of a report, by the steps that change any other order.
//!
//! Each step stores the amendment before the items, because a changed item can give units to this
//! order or take them from it. The next step reads the amendment again.

use super::difference::Moves;
use crate::{
    apply::{
        amendments::ship::{put_on_shelf, store_unshipped, take_from_shelf},
        sales::added_units::{Taking, open},
        stock::{
            adjustment::StockMove, item_change::update_copy, taken_back::Restocked,
            transfer::transfer,
        },
    },
    model::{Amendment, Event, Item, MAIN, OpenLine, OrderId, Source, StockReason},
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
    for one in moves {
        let is_elsewhere = *state.location() != *MAIN && !one.line.is_untracked;
        if (is_elsewhere || one.route.leaves_main()) && !has_shelves(state, one) {
            update_copy(state, one.line.item, Event::StockChanged, |state, item| {
                item.shelves_mut(state.index());
            });
        }
    }
    state.set_current_order(Some(order));
    let added = || moves.iter().filter(|one| one.added > 0);
    // The report of sales goes by this location.
    let named = added().filter(|one| !one.line.is_untracked).map(|one| one.route.named.as_ref());
    let common = named.reduce(|one, other| one.filter(|_| one == other)).flatten();
    state.at(common, |state| {
        taking.sell(state, &mut amendment, added().map(|one| (one.line, one.added)))
    });
    state.amend(amendment);
    ship(state, order, &step(|one| one.shipped));
    unship(state, order, &step(|one| one.unshipped));
    let take_back = |state: &mut State, one: &Moves, (units, unshipped), reason| {
        let mut restocked = Restocked::with_reference(taking.reference.clone());
        let back = restocked.item(state, (one.line.item, state.index()), units).ok().flatten();
        back.and_then(|back| back.restock(units, unshipped).ok()).expect(CHECKED);
        restocked.store(state, reason, true);
    };
    let cancelled = step(|one| one.cancelled);
    for (&(one, units), closed) in cancelled.iter().zip(close(state, order, &cancelled, End::Last))
    {
        take_back(state, one, (units, closed), StockReason::Cancelled);
    }
    for one in moves {
        for (location, units) in &one.route.restocked {
            state.at(location.as_ref(), |state| {
                take_back(state, one, (*units, (0, 0)), StockReason::Returned)
            });
        }
    }
    state.set_current_order(None);
    moves.iter().for_each(|one| move_unsold(state, one, taking));
}

fn has_shelves(state: &State, one: &Moves) -> bool {
    state.item(one.line.item).expect(CHECKED).shelves.is_some()
}

/// Books the movements that change no sale.
fn move_unsold(state: &mut State, Moves { line, route, shipped_ms, .. }: &Moves, taking: &Taking) {
    for (location, units) in &route.arrived {
        let arrival = StockMove::by(units.cast_signed(), StockReason::Returned);
        let arrival = arrival.with_reference(taking.reference.clone());
        state.at(location.as_ref(), |state| {
            update_copy(state, line.item, Event::Returned, |state, item| arrival.book(state, item))
        });
    }
    for (from, to, units) in &route.transfers {
        update_copy(state, line.item, Event::StockChanged, |state, item| {
            // It corrects the place of a shipment, which a count may have seen since.
            let (location, happened_ms) = (Some(from.clone()), Some(*shipped_ms));
            let own = state.set_source(Source { location, happened_ms, ..state.source().clone() });
            transfer(state, item, (*units, to), taking.reference.as_ref());
            state.set_source(own);
        });
    }
}

fn ship(state: &mut State, order: OrderId, step: &Step<'_>) {
    for (&(one, units), closed) in step.iter().zip(close(state, order, step, End::First)) {
        // No shipment dates this movement for a late count.
        if state.source().happened_ms.is_none() && !has_shelves(state, one) {
            state.note_shelf(one.line.item, -i128::from(units), None);
        }
        take_from_shelf(state, one.line.item, closed, &one.route.shipped);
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
        items.push((item, (&one.route.unshipped, one.shipped_ms)));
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

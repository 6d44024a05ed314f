//! Moves the units of a report, by the steps that change any other order.
//!
//! Each step stores the amendment before the items, because a changed item can give units to this
//! order or take them from it. The next step reads the amendment again.

use std::{collections::BTreeMap, sync::Arc};

use super::difference::Moves;
use crate::{
    apply::{
        sales::added_units::{Taking, open},
        stock::{self, Movement, OfOrder, Parts, Restocked},
    },
    disk::level::CORRECTIONS_OF_ORDERS,
    model::{Amendment, Event, MAIN, OpenLine, OrderId, Spot, StockReason, Unshipped},
    state::State,
};

const CHECKED: &str = "the moves were checked";

/// Lines, each with the units of one step.
type Step<'a> = [(&'a Moves, u64)];

/// Precedes all movements of a report at a spot, and those of its move.
pub(super) fn expect_shelves(state: &mut State, moves: &[Moves], at: &Spot, is_bound: bool) {
    for one in moves {
        if (is_bound || *at.shelf() != *MAIN) && !one.line.is_untracked || one.placement.is_spread()
        {
            stock::expect_shelves(state, one.line.item);
        }
    }
}

/// The lines that gain units.
pub(super) fn added(moves: &[Moves]) -> impl Iterator<Item = (OpenLine, u64)> + Clone {
    moves.iter().filter(|one| one.added > 0).map(|one| (one.line, one.added))
}

pub(super) fn book(
    state: &mut State,
    mut amendment: Amendment,
    moves: &[Moves],
    mut taking: Taking,
) {
    let (order, report) = (amendment.order, &taking.at.clone());
    let step = |units: fn(&Moves) -> u64| -> Vec<_> {
        let tracked = moves.iter().filter(|one| !one.line.is_untracked);
        tracked.map(|one| (one, units(one))).filter(|(_, units)| *units > 0).collect()
    };
    // The report of sales goes by this place and time. Units are sold no later than they leave.
    let placements = || {
        moves.iter().filter(|one| one.added > 0 && !one.line.is_untracked).map(|one| &one.placement)
    };
    let named =
        placements().map(|it| it.first_parcel().map_or(&it.named, |at| &at.location).as_ref());
    let common = named.reduce(|one, other| one.filter(|_| one == other)).flatten();
    let times =
        placements().filter_map(|it| it.first_parcel()?.happened_ms).chain(report.happened_ms);
    taking.at = Spot { happened_ms: times.min(), ..report.at(common) };
    state.label_changes(common, |state| taking.sell(state, &mut amendment, added(moves)));
    ship(state, amendment, report, &step(|one| one.shipped));
    unship(state, order, report, &step(|one| one.unshipped));
    let take_back = |state: &mut State, one: &Moves, at, units, unshipped, reason| {
        let amendment = state.amendment(order).expect("it was stored");
        let mut restocked = Restocked::new(amendment, at, taking.reference.clone());
        let back = restocked.item(state, one.line.item, state.index(), units).ok().flatten();
        back.and_then(|back| back.restock(state, units, unshipped).ok()).expect(CHECKED);
        restocked.store(state, reason, true);
    };
    let cancelled = step(|one| one.cancelled);
    let amendment = (!cancelled.is_empty()).then(|| state.orders.amendment_of(order));
    let closed = amendment.map_or_else(Vec::new, |it| close(state, it, &cancelled, End::Last));
    for (&(one, units), closed) in cancelled.iter().zip(closed) {
        take_back(state, one, report.clone(), units, closed, StockReason::Cancelled);
    }
    for one in moves {
        for (at, units) in &one.placement.restocked {
            state.label_changes(at.location.as_ref(), |state| {
                take_back(
                    state,
                    one,
                    at.or(report),
                    *units,
                    Unshipped::default(),
                    StockReason::Returned,
                )
            });
        }
    }
    for one in moves {
        move_unsold(state, one, report, order, taking.reference.as_ref());
    }
}

/// Books the movements that change no sale.
fn move_unsold(
    state: &mut State,
    one: &Moves,
    report: &Spot,
    order: OrderId,
    reference: Option<&Arc<str>>,
) {
    let book = |state: &mut State, movement: Movement, event| {
        stock::book(state, one.line.item, &movement, event)
    };
    for (at, units) in &one.placement.arrived {
        let arrival = Movement::planned(units.cast_signed(), StockReason::Returned, at.or(report));
        let arrival = arrival.with_reference(reference.cloned());
        state.label_changes(at.location.as_ref(), |state| book(state, arrival, Event::Returned));
    }
    for (from, to, units) in one.placement.transfers.iter().cloned() {
        // With a reference it would be a paper, which a clerk can undo.
        let transfer = match state.level() >= CORRECTIONS_OF_ORDERS {
            true => Movement::transfer(units, from, to).returned_by(order),
            false => Movement::transfer(units, from, to).with_reference(reference.cloned()),
        };
        book(state, transfer, Event::StockChanged);
    }
}

fn ship(state: &mut State, amendment: Amendment, report: &Spot, step: &Step<'_>) {
    let (order, pickup) = (amendment.order, amendment.pickup_location.clone());
    for (&(one, _), closed) in step.iter().zip(close(state, amendment, step, End::First)) {
        let parts: Parts =
            one.placement.shipped.iter().map(|(at, units)| (at.or(report), *units)).collect();
        let at = Spot { happened_ms: parts[0].0.happened_ms, ..report.clone() };
        let of_order = OfOrder { id: order, pickup: pickup.as_ref() };
        let parcel = Movement::reported_parcels(of_order, closed, parts, at);
        stock::book(state, one.line.item, &parcel, Event::Shipped);
    }
}

fn unship(state: &mut State, order: OrderId, report: &Spot, step: &Step<'_>) {
    if step.is_empty() {
        return;
    }
    let mut amendment = state.orders.amendment_of(order);
    let (mut restocked, mut origins) =
        (Restocked::new(&amendment, report.clone(), None), BTreeMap::new());
    for &(Moves { line, placement, .. }, units) in step {
        let back = restocked.item(state, line.item, state.index(), units).ok().flatten();
        let shipped_ms = placement.unshipped[0].0.happened_ms;
        let waiting = back.and_then(|back| back.unship(state, units, shipped_ms)).expect(CHECKED);
        open(&mut amendment, OpenLine { allocated: units - waiting, waiting, ..*line });
        origins.insert(line.item, &placement.unshipped);
    }
    state.amend(amendment);
    restocked.store_unshipped(state, |_, item, _| origins[&item].clone());
}

/// An end of a line's unshipped units: allocated ones precede waiting ones, and older newer ones.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    First,
    Last,
}

/// Takes units out of the open lines, and stores the amendment. Returns the units of each line.
fn close(state: &mut State, mut amendment: Amendment, step: &Step<'_>, end: End) -> Vec<Unshipped> {
    let mut closed = Vec::with_capacity(step.len());
    for &(one, units) in step {
        let mut left = units;
        let mut take = |counter: fn(&mut OpenLine) -> &mut u64| -> u64 {
            let own = amendment.open.iter_mut().filter(|open| open.line == one.line.line);
            let taken = own.map(counter).map(|counter| {
                let taken = left.min(*counter);
                (*counter, left) = (*counter - taken, left - taken);
                taken
            });
            if end == End::First { taken.sum() } else { taken.rev().sum() }
        };
        if end == End::Last {
            take(|open| &mut open.waiting);
        }
        let allocated = take(|open| &mut open.allocated);
        take(|open| &mut open.waiting);
        closed.push(Unshipped { allocated, waiting: units - allocated });
    }
    amendment.open.retain(OpenLine::is_open);
    state.amend(amendment);
    closed
}

//! The commands that book deliveries, write-offs and counts: once, and at their own time.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    facts::check_time,
    item_change::{check, existing, update_item},
    stock::{Shortage, StockMove},
};
use crate::{
    disk::level::SHORT_COUNTS,
    model::{
        BookStock, COUNT_AGE_DAYS, ChangeKind, ChangeStock, Event, FACT_AGE_DAYS, Item, ItemId,
        LISTED_ORDERS_MAX, OrderId, Outcome, Rejection, StockBooked, StockChange, StockFact,
        StockPast, StockReason, StockSearch,
    },
    state::State,
};

pub(super) fn one(
    state: &mut State,
    id: ItemId,
    request: &ChangeStock,
    search: Option<&StockSearch>,
) -> Result<Outcome, Rejection> {
    let mut item = Arc::unwrap_or_clone(existing(state, id)?);
    let past = past_of(&item, &request.fact, search)?;
    if past.booked.is_some() {
        return Err(Rejection::AlreadyBooked(()));
    }
    check(request.precondition, Some(&item))?;
    let change = plan(state, (&item, past), (request.change, request.reason), &request.fact)?;
    change.with_reference(request.reference.as_deref().map(Arc::from)).apply(state, &mut item)?;
    Ok(Outcome::Item(update_item(state, item, Event::StockChanged)))
}

/// Leaves out the lines that are booked, so a file may be sent again with further rows.
pub(crate) fn many(
    state: &mut State,
    request: &BookStock,
    search: Option<&StockSearch>,
) -> Result<StockBooked, Rejection> {
    let (mut planned, reference) = (Vec::new(), request.reference.as_deref().map(Arc::from));
    for (&id, &change) in &request.lines {
        let item = existing(state, id)?;
        let past = past_of(&item, &request.fact, search)?;
        match past.booked {
            Some(booked) if booked == change => {}
            Some(booked) => {
                let [booked, requested] = [booked, change].map(units);
                return Err(Rejection::BookedOtherwise {
                    item: id,
                    sku: item.sku.clone(),
                    booked,
                    requested,
                    delivered_ms: past.delivered_ms,
                });
            }
            None => {
                let change = plan(state, (&item, past), (change, request.reason), &request.fact)?;
                change.check(state, &item)?;
                planned.push((item, change.with_reference(reference.clone()).with_row()));
            }
        }
    }

    // Nothing is refused from here on.
    let (first_row, first_change) = (state.catalog.ledger().next(), state.changes.next());
    for (item, change) in planned {
        let mut item = Arc::unwrap_or_clone(item);
        change.apply(state, &mut item).expect("it was checked");
        update_item(state, item, Event::StockChanged);
    }
    let [waiting, ready] =
        [Event::Waiting, Event::Ready].map(|event| orders_with(state, first_change, event));
    Ok(StockBooked { rows: first_row..state.catalog.ledger().next(), waiting, ready })
}

fn units(change: StockChange) -> i64 {
    match change {
        StockChange::Delta(units) => units,
        StockChange::Set(units) => units.try_into().unwrap_or(i64::MAX),
    }
}

fn orders_with(state: &State, first_change: u64, event: Event) -> (u64, Vec<OrderId>) {
    let rows = state.changes.rows().from(first_change);
    let orders: BTreeSet<_> = rows
        .filter(|row| (row.kind, row.event) == (ChangeKind::Order, Some(event)))
        .map(|row| row.id)
        .collect();
    (orders.len() as u64, orders.into_iter().take(LISTED_ORDERS_MAX).collect())
}

/// Errors: the item was created, or has got its SKU, after the search.
fn past_of(
    item: &Item,
    fact: &StockFact,
    search: Option<&StockSearch>,
) -> Result<StockPast, Rejection> {
    let found = search.and_then(|search| search.items.get(&item.id).copied());
    found
        .or((*fact == StockFact::default()).then(StockPast::default))
        .ok_or(Rejection::VersionMismatch { current: Some(item.version) })
}

fn plan(
    state: &State,
    (item, past): (&Item, StockPast),
    (change, reason): (StockChange, StockReason),
    fact: &StockFact,
) -> Result<StockMove, Rejection> {
    let counted = match change {
        StockChange::Delta(delta) => {
            check_time(state, fact.happened_ms, FACT_AGE_DAYS)?;
            let change = StockMove::by(delta, reason);
            return Ok(if fact.happened_ms.is_some() { change.reported() } else { change });
        }
        StockChange::Set(units) => units,
    };
    if *fact == StockFact::default() {
        let shortage =
            if state.level() >= SHORT_COUNTS { Shortage::Owed } else { Shortage::Refused };
        return StockMove::count(state, item, counted, shortage, reason);
    }
    check_time(state, fact.happened_ms, COUNT_AGE_DAYS)?;
    let expected = match fact.happened_ms {
        Some(ms) if ms < state.log_time_ms() => past.shelf.filter(|_| !state.is_before_count(item)),
        _ => Some(item.shelf()),
    };
    StockMove::reported_count(counted, expected, reason)
}

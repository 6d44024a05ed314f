//! The commands that book deliveries, write-offs, counts and transfers: once, and at their own
//! time. Also those that set safety stocks and minimums.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    correction, count_parts, coverage, expected,
    named_order::{self, Attachment},
    repeated_delivery::{self, Paper},
};
use crate::{
    apply::{
        checks::{
            facts::check_time,
            lookup::{check, existing},
        },
        stock::{self, Books, Movement, Shortage, update_copy, update_item},
    },
    disk::level::{REPEATED_LINES, SHORT_COUNTS},
    model::{
        BookStock, Booking, COUNT_AGE_DAYS, ChangeKind, ChangeStock, CountSpan, Event,
        FACT_AGE_DAYS, Item, ItemId, LISTED_ORDERS_MAX, OrderId, Outcome, Rejection, Spot,
        StockBooked, StockChange, StockFact, StockPast, StockReason, StockSearch,
    },
    state::State,
};

pub(crate) fn one(
    state: &mut State,
    id: ItemId,
    request: &ChangeStock,
    search: Option<&StockSearch>,
) -> Result<Outcome, Rejection> {
    let mut item = Arc::unwrap_or_clone(existing(state, id)?);
    let at = state.source().spot();
    let past = past_of(&item, &at, &request.fact, search)?;
    if let Some(booked) = past.booked {
        return Err(state.used_reference(booked == request.change || past.is_repeated));
    }
    check(request.precondition, Some(&item))?;
    repeated_delivery::check_former_owners(state, request.reason, search)?;
    let (reason, reference) = (request.reason, request.reference.as_deref());
    let paper = Paper { reason, reference, fact: &request.fact, order: None };
    repeated_delivery::check(
        state,
        &item,
        request.change.units().unsigned_abs(),
        &at,
        paper,
        search,
    )?;
    let mut movement = plan(state, &item, past, request.change, request.reason, &request.fact, at)?;
    movement.note = request.fact.note.as_deref().map(Arc::from);
    Books::new(state, &mut item).book(&movement.with_reference(reference.map(Arc::from)));
    Ok(Outcome::Item(update_item(state, item, Event::StockChanged)))
}

/// Leaves out the lines that are booked, so a file may be sent again with further rows.
pub(crate) fn many(
    state: &mut State,
    request: &BookStock,
    search: Option<&StockSearch>,
) -> Result<StockBooked, Rejection> {
    let reference: Option<Arc<str>> = request.reference.as_deref().map(Arc::from);
    let name = reference.clone().unwrap_or_default();
    if let Booking::Expected(()) = request.booking {
        return expected::enter(state, request, &name, search).map(|()| StockBooked::default());
    }
    request.finishes.map_or(Ok(()), |finish| count_parts::check(state, &name, finish))?;
    // The parts of a count have kept their items, and a full count names the rest by no text.
    let has_units = request.lines.values().any(|change| *change != StockChange::Set(0));
    if has_units && !request.replaces && request.finishes.is_none() {
        repeated_delivery::check_former_owners(state, request.reason, search)?;
    }
    // Each item is stored once, so that its orders see only the sum of its lines.
    let mut planned: BTreeMap<ItemId, (u64, Vec<_>)> = BTreeMap::new();
    let mut add = |id: ItemId, location: Option<Arc<str>>, line: Line| {
        let (moved, lines) = planned.entry(id).or_default();
        *moved = moved.saturating_add(line.units());
        lines.push((location, line));
        existing(state, id)?.has_room_for(*moved).then_some(()).ok_or(Rejection::Overflow)
    };
    let replaced = correction::replaced_lines(state, request, search);
    if request.replaces {
        if let Some(booked) = &replaced {
            repeated_delivery::check_added_lines(state, request, booked, search)?;
        }
        for (id, one) in correction::plan(state, request, &name, replaced.as_ref())? {
            add(id, one.at.location.clone(), Line::Moves(one))?;
        }
    }
    for (key @ (id, location), &change) in request.lines.iter().filter(|_| !request.replaces) {
        let past = || search?.shelves.get(&(*id, location.clone()?));
        let usual = || search?.shelves.get(&(*id, Arc::clone(state.source().shelf())));
        if let Some(past) = past().or_else(|| usual().filter(|_| location.is_none()))
            && past.booked == Some(change)
        {
            repeated_delivery::check_age(state, request, *id, past)?;
        }
        if state.level() >= REPEATED_LINES && past().is_some_and(|it| it.booked == Some(change)) {
            continue;
        }
        let location = location.as_ref().map(|name| state.locations().find(name)).transpose()?;
        let (item, location) = (existing(state, *id)?, location.cloned());
        let mut at = state.source().spot().at(location.as_ref());
        if let Some(&ms) = request.times.get(key) {
            check_time(state, Some(ms), COUNT_AGE_DAYS)?;
            at.happened_ms = Some(ms.min(state.log_time_ms()));
        }
        if let Some(line) = plan_line(state, request, &item, change, at, search)? {
            add(*id, location, line)?;
        }
    }
    let attachment = Attachment::plan(state, request, search, replaced.as_ref())?;

    // Nothing is refused from here on.
    let (first_row, first_change) = (state.catalog.ledger().next(), state.changes.next());
    attachment.book(state, &name);
    // The lines of a correction can differ only in their times.
    let differ_in_place = !request.replaces || state.locations().were_several();
    for (id, (_, lines)) in planned {
        book_lines(state, id, lines, differ_in_place, reference.as_ref());
    }
    if let Some(replaced) = &replaced {
        named_order::detach_removed(state, request, replaced, &name);
    }
    if let Some(search) = search {
        coverage::release_new_goods(state, request, search);
    }
    coverage::book(state, &request.coverage, &name);
    request.finishes.into_iter().for_each(|finish| count_parts::finish(state, &name, finish));
    let [waiting, ready] =
        [Event::Waiting, Event::Ready].map(|event| orders_with(state, first_change, event));
    Ok(StockBooked { rows: first_row..state.catalog.ledger().next(), waiting, ready })
}

/// The deliveries that give a new item its stock at several locations.
pub(super) fn plan_first(
    state: &State,
    item: &Item,
    stock_at: &[(String, u64)],
) -> Result<Vec<Movement>, Rejection> {
    let total = stock_at.iter().fold(0u64, |sum, (_, units)| sum.saturating_add(*units));
    let mut deliveries = Vec::new();
    for (name, units) in stock_at {
        let at =
            Spot { location: Some(Arc::clone(state.locations().find(name)?)), happened_ms: None };
        let units = i64::try_from(*units).ok().filter(|_| item.has_room_for(total));
        if let units @ 1.. = units.ok_or(Rejection::Overflow)? {
            deliveries.push(Movement::planned(units, StockReason::Received, at));
        }
    }
    Ok(deliveries)
}

pub(super) fn book_first(state: &mut State, id: ItemId, deliveries: Vec<Movement>) {
    let lines = deliveries.into_iter().map(|one| (one.at.location.clone(), Line::Moves(one)));
    book_lines(state, id, lines.collect(), true, None);
}

/// A line, and the location under which the feed lists it.
type LabelledLine = (Option<Arc<str>>, Line);

/// Books at least one line of an item.
fn book_lines(
    state: &mut State,
    id: ItemId,
    lines: Vec<LabelledLine>,
    differ_in_place: bool,
    reference: Option<&Arc<str>>,
) {
    let first = lines[0].0.clone();
    let book = |books: &mut Books<'_>| {
        if lines.len() > 1 && differ_in_place {
            books.begin_shelves();
        }
        for (location, line) in lines {
            books.state.label_changes(location.as_ref(), |state| {
                line.book(&mut Books::new(state, books.item), reference)
            });
        }
    };
    state.label_changes(first.as_ref(), |state| update_copy(state, id, Event::StockChanged, book));
}

/// A line that nothing refuses.
enum Line {
    Moves(Movement),
    /// A count that has gone on after its time.
    LongCount(Movement, CountSpan),
    SafetyStock(Spot, u32),
    Minimum(Spot, u32),
}

impl Line {
    /// The most units that it adds to a counter.
    fn units(&self) -> u64 {
        match self {
            Self::Moves(one) | Self::LongCount(one, _) => one.room_needed(),
            Self::SafetyStock(..) | Self::Minimum(..) => 0,
        }
    }

    fn book(self, books: &mut Books<'_>, reference: Option<&Arc<str>>) {
        match self {
            Self::Moves(one) => {
                books.book(&one.with_reference(reference.cloned()).with_row());
            }
            Self::LongCount(one, span) => {
                let at = one.at.clone();
                Self::Moves(one).book(books, reference);
                books.set_span(&at, span);
            }
            Self::SafetyStock(at, units) => books.set_safety(at.shelf(), units),
            Self::Minimum(at, units) => books.set_minimum(at.shelf(), units),
        }
    }
}

/// `None` if the line is booked already.
fn plan_line(
    state: &State,
    request: &BookStock,
    item: &Item,
    change: StockChange,
    at: Spot,
    search: Option<&StockSearch>,
) -> Result<Option<Line>, Rejection> {
    let (fact, past) = (&request.fact, past_of(item, &at, &request.fact, search)?);
    let is_transfer = matches!(request.booking, Booking::Transfer { .. });
    let quantity = |change: StockChange| {
        if is_transfer { change.units().saturating_abs() } else { change.units() }
    };
    match (past.booked, &request.booking) {
        (Some(booked), _) if booked == change => Ok(None),
        (Some(booked), _) => Err(Rejection::BookedOtherwise {
            item: item.id,
            sku: item.sku.clone(),
            booked: quantity(booked),
            requested: quantity(change),
            delivered_ms: past.delivered_ms.filter(|_| !is_transfer),
            location: at.location,
        }),
        (None, Booking::Units | Booking::Expected(())) => {
            repeated_delivery::check(
                state,
                item,
                change.units().unsigned_abs(),
                &at,
                Paper::of(request),
                search,
            )?;
            let movement = plan(state, item, past, change, request.reason, fact, at)?;
            let movement = movement.left_out(request.coverage.left_out.contains(&item.id));
            Ok(Some(match coverage::span_of(state, request, item.id) {
                Some(span) => Line::LongCount(movement, span),
                None => Line::Moves(movement),
            }))
        }
        (None, Booking::Transfer { to, has_moved }) => {
            let (to, units) = (state.locations().find(to)?, quantity(change).unsigned_abs());
            check_time(state, fact.happened_ms, FACT_AGE_DAYS)?;
            match (fact.happened_ms, has_moved) {
                (None, false) => stock::check_removal(state, item, at.shelf(), Some(to), units)?,
                (None, true) => stock::check_past_transfer(state, item, at.shelf(), to, units)?,
                (Some(_), _) => {}
            }
            let to = at.at(Some(to));
            Ok(Some(Line::Moves(Movement::transfer(units, at, to))))
        }
        (None, Booking::SafetyStock) => {
            let units = change.units().try_into().map_err(|_| Rejection::Overflow)?;
            let before = item.shelf_at(at.shelf()).map_or(0, |shelf| shelf.safety);
            Ok((units != before).then_some(Line::SafetyStock(at, units)))
        }
        (None, Booking::Minimum(())) => {
            let units = change.units().try_into().map_err(|_| Rejection::Overflow)?;
            let before = item.shelf_at(at.shelf()).map_or(0, |shelf| shelf.minimum);
            Ok((units != before).then_some(Line::Minimum(at, units)))
        }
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
    at: &Spot,
    fact: &StockFact,
    search: Option<&StockSearch>,
) -> Result<StockPast, Rejection> {
    let found =
        search.and_then(|search| search.shelves.get(&(item.id, Arc::clone(at.shelf()))).copied());
    found
        .or((!fact.needs_search()).then(StockPast::default))
        .ok_or(Rejection::VersionMismatch { current: Some(item.version) })
}

fn plan(
    state: &State,
    item: &Item,
    past: StockPast,
    change: StockChange,
    reason: StockReason,
    fact: &StockFact,
    at: Spot,
) -> Result<Movement, Rejection> {
    stock::check_place(state, item, change, reason, &at)?;
    let movement = match change {
        StockChange::Delta(delta) if fact.happened_ms.is_none() => {
            Movement::planned(delta, reason, at)
        }
        StockChange::Delta(delta) => {
            check_time(state, fact.happened_ms, FACT_AGE_DAYS)?;
            Movement::reported(delta, reason, at)
        }
        StockChange::Set(units) if fact.needs_search() => {
            check_time(state, fact.happened_ms, COUNT_AGE_DAYS)?;
            Movement::reported_count(state, item, past, units, reason, at)?
        }
        StockChange::Set(units) => {
            let shortage =
                if state.level() >= SHORT_COUNTS { Shortage::Owed } else { Shortage::Refused };
            Movement::count(state, item, units, reason, shortage, at)?
        }
    };
    movement.check(state, item).map(|()| movement.with_new_goods(fact.new_goods))
}

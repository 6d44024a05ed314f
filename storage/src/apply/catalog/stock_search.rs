//! Reads the history for a change of stock: whether its reference is booked, and what the shelf
//! held at the time of its count.
//!
//! The proposer reads nearly all of it. `apply` reads the rows that were added since, so no
//! concurrent write refuses the change, and none is missed.

use std::{collections::BTreeSet, ops::Range, sync::Arc};

use crate::{
    Result,
    disk::level::{COMPARED_REPETITIONS, RECENT_DELIVERIES, STOCKROOM, WITHHOLDS_BY_DEFAULT},
    model::{
        BookStock, Booking, Command, EarlierDelivery, ItemId, LedgerRow, LogIndex, LogTimeMs, MAIN,
        Order, PAPER_LINES_MAX, RECENT_MS, StockChange, StockReason, StockSearch,
        spelling::{covers, spelling},
    },
    packed::{CHUNK_ROWS, ChunkIndex, History, Summaries, Summary, chunks_before},
    state::State,
};

/// The newest chunks in which a reference that need not be unique, or a part, is looked for. A
/// program can give the same one to all of its deliveries.
const COMPARED_CHUNKS_MAX: usize = 16;
/// The shelves for which a search notes another reference. One of them refuses the request.
const SIMILAR_MAX: usize = 1000;

/// What a command asks of the history.
#[derive(Default)]
pub(crate) struct Question<'a> {
    /// The items, each with the location of its line.
    pub(crate) lines: Vec<(ItemId, Option<Arc<str>>)>,
    /// The end of a transfer.
    to: Option<&'a str>,
    /// The reason and the reference, if they are to be unique.
    unique: Option<(StockReason, &'a str)>,
    /// The reference of a delivery that the books may have already, and its spelling.
    pub(crate) delivery: Option<(&'a str, String)>,
    /// The time of that delivery, if it has one.
    happened_ms: Option<LogTimeMs>,
    /// The change, if it is the only one.
    single: Option<StockChange>,
    /// Whether it needs all that the reference has booked.
    replaces: bool,
    /// The time of a count that has one. Some of its lines can have later ones.
    pub(crate) count_ms: Option<LogTimeMs>,
}

/// The movements that a search applies to the shelves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replay {
    /// The shelves are the present ones, so the movements after the count are undone.
    Backward,
    /// They are those at the count, which lack the earlier movements that were reported since.
    Forward,
}

impl<'a> Question<'a> {
    pub(crate) fn of(state: &State, command: &'a Command) -> Option<Self> {
        let fact = command.stock_fact()?;
        let (lines, reason, reference) = match command {
            Command::ChangeStock(one) => {
                (vec![((one.item, None), one.change)], one.reason, &one.reference)
            }
            Command::ChangeStockOfSku { sku, change: one } => (
                vec![((state.item_with_sku_or_barcode(sku)?.id, None), one.change)],
                one.reason,
                &one.reference,
            ),
            Command::BookStock(all) => {
                (all.lines.clone().into_iter().collect(), all.reason, &all.reference)
            }
            _ => return None,
        };
        let counts = lines.iter().any(|(_, change)| matches!(change, StockChange::Set(_)));
        Some(Self {
            single: match lines[..] {
                [(_, change)] if state.level() >= COMPARED_REPETITIONS => Some(change),
                _ => None,
            },
            lines: lines.into_iter().map(|(line, _)| line).collect(),
            to: match command {
                Command::BookStock(BookStock { booking: Booking::Transfer { to, .. }, .. }) => {
                    Some(to)
                }
                _ => None,
            },
            // No request has the reason of a sale, so the index leaves those rows out.
            unique: (reference.as_deref().map(|text| (reason, text)))
                .filter(|_| fact.is_unique && !reason.is_of_sale()),
            delivery: (reference.as_deref())
                .filter(|_| reason == StockReason::Received && state.level() >= STOCKROOM)
                .map(|text| (text, spelling(text))),
            happened_ms: fact.happened_ms,
            replaces: matches!(command, Command::BookStock(BookStock { replaces: true, .. })),
            count_ms: fact.happened_ms.filter(|_| counts),
        })
    }

    pub(crate) fn of_delivery(reference: &'a str) -> Self {
        Self { delivery: Some((reference, spelling(reference))), ..Self::default() }
    }

    /// Those of these chunks that may have its reference.
    fn chunks_in(
        &self,
        index: &ChunkIndex,
        chunks: Range<u64>,
        replay: Replay,
        search: &StockSearch,
    ) -> BTreeSet<u64> {
        // Read first, because a summary can only get more keys meanwhile.
        let summaries = index.ledger();
        let summary = |chunk: &u64| usize::try_from(*chunk).ok().and_then(|at| summaries.get(at));
        let with = |reference| index.ledger_chunks_with(reference, chunks.clone());
        let mut all = self.unique.map(|(_, reference)| with(reference)).unwrap_or_default();
        let Some((reference, spelling)) = &self.delivery else { return all };
        let mut compared = index.ledger_chunks_with_parts(spelling, chunks.clone());
        if self.unique.is_none() {
            compared.append(&mut with(reference));
        }
        if replay == Replay::Forward {
            // Replicas differ in the chunks that are indexed, so `apply` leaves none out.
            all.extend(chunks.filter(|chunk| summary(chunk).is_none_or(|it| !it.has_kinds)));
            all.append(&mut compared);
            return all;
        }
        let has_item = |chunk: &u64| {
            let items = || search.shelves.keys().map(|(id, _)| *id);
            summary(chunk).is_none_or(|it| items().any(|id| it.may_have_item(id)))
        };
        all.extend(compared.into_iter().rev().filter(has_item).take(COMPARED_CHUNKS_MAX));
        all
    }

    /// Continues a search to the end of the history.
    pub(crate) fn read(
        &self,
        state: &State,
        history: Option<&History>,
        replay: Replay,
        search: &mut StockSearch,
    ) -> Result<()> {
        // The chunks from this one on are read whole. Earlier ones matter only for the reference.
        let first_whole = |summaries: Summaries| match (self.count_ms, replay) {
            (Some(_), Replay::Forward) => 0,
            (Some(ms), Replay::Backward) => chunks_before(&summaries, ms),
            (None, _) => summaries.len() as u64,
        };
        let (index, first) = (history.map(History::index), search.ledger);
        let mut whole = index.map_or(0, |index| first_whole(index.ledger()));
        let earlier =
            index.map(|index| self.chunks_in(index, first / CHUNK_ROWS..whole, replay, search));
        let mut earlier = earlier.unwrap_or_default();
        if let (Some(index), Replay::Backward, None) = (index, replay, &self.delivery)
            && self.count_ms.is_some()
        {
            // Of the chunks since a count, only those with its shelves or its reference matter.
            let summaries = index.ledger();
            let later = whole..summaries.len() as u64;
            earlier.append(&mut self.chunks_in(index, later.clone(), replay, search));
            let has_shelf = |summary: &Arc<Summary>| {
                search.shelves.keys().any(|(item, place)| summary.may_have_shelf(*item, place))
            };
            let of_shelves = (0..)
                .zip(&summaries)
                .filter(|(chunk, summary)| later.contains(chunk) && has_shelf(summary));
            earlier.extend(of_shelves.map(|(chunk, _)| chunk));
            whole = later.end;
        }
        let earlier = earlier.into_iter().map(|chunk| (chunk, (chunk + 1) * CHUNK_ROWS));
        for (chunk, end) in earlier.chain([(whole, u64::MAX)]) {
            let rows = first.max(chunk * CHUNK_ROWS)..end;
            state.walk_ledger(history, (rows, &|_| true), &mut |row| {
                self.add_row(state, row, replay, search);
                Ok(())
            })?;
        }
        if let Some(count_ms) = self.count_ms.filter(|_| search.has_main()) {
            let whole = index.map_or(0, |index| first_whole(index.orders()));
            let rows = search.orders.max(whole * CHUNK_ROWS)..u64::MAX;
            state.walk_orders(history, (rows, &|_| true), &mut |order| {
                Departure::at_sale(order).for_each(|one| search.add(state, one, replay, count_ms));
                Ok(())
            })?;
        }
        (search.orders, search.ledger) = (state.order_count(), state.catalog.ledger().next());
        Ok(())
    }

    /// Whether the delivery can repeat a row, by their times. The log time of a proposer's state
    /// can be behind, so `apply` compares the times again.
    fn is_recent(&self, state: &State, row: &LedgerRow) -> bool {
        let row_ms = row.source.time(row.at_ms);
        state.level() < RECENT_DELIVERIES
            || self.happened_ms.unwrap_or(state.log_time_ms()).abs_diff(row_ms) <= RECENT_MS
    }

    fn add_row(&self, state: &State, row: &LedgerRow, replay: Replay, search: &mut StockSearch) {
        let is_own = self.unique.is_some()
            && self.unique == row.reference.as_deref().map(|text| (row.reason, text));
        if self.replaces
            && is_own
            && search.paper.lines.len() <= PAPER_LINES_MAX
            && state.item_since(row.item, row.index).is_some()
        {
            search.paper.add(row);
            if state.level() >= RECENT_DELIVERIES {
                search.paper.add_time(row);
            }
        }
        let shelf = (row.item, Arc::clone(row.source.shelf()));
        if let Some((reference, spelling)) = &self.delivery
            && self.is_recent(state, row)
        {
            search.add_delivered(state, row, reference, spelling);
        }
        let is_own_route = is_own && self.to == row.destination().map(|name| &**name);
        let Some(past) = search.shelves.get_mut(&shelf) else {
            if is_own_route {
                search.add_former_owner(state, row);
            }
            return;
        };
        let Some(item) = state.item_since(row.item, row.index) else { return };
        if is_own_route {
            past.is_repeated |= self.single.is_some_and(|change| match change {
                StockChange::Delta(units) => units == row.delta,
                // The row of an old count has only its difference.
                StockChange::Set(units) => row.counted.is_none_or(|counted| counted == units),
            });
            past.delivered_ms = (!row.is_count()).then(|| row.source.time(row.at_ms));
            if row.counted.is_some() && state.level() >= WITHHOLDS_BY_DEFAULT {
                past.booked_count_ms = Some(row.source.time(row.at_ms));
            }
            past.booked = Some(match (row.counted, past.booked) {
                (Some(units), _) => StockChange::Set(units),
                (None, Some(StockChange::Delta(sum))) => {
                    StockChange::Delta(sum.saturating_add(row.delta))
                }
                (None, _) => StockChange::Delta(row.delta),
            });
            // A line that was taken back can be booked again.
            past.booked.take_if(|it| *it == StockChange::Delta(0) && state.level() >= STOCKROOM);
        }
        let Some(count_ms) = self.count_ms.map(|ms| past.count_ms.unwrap_or(ms)) else { return };
        let at_ms = row.source.time(row.at_ms);
        if row.is_count() && at_ms > count_ms {
            past.shelf = None;
        }
        // The first stock is no arrival: an item may be created because a count has found it.
        let is_later = at_ms >= count_ms && !row.is_count() && row.index > item.created_index;
        if let Some(shelf) = &mut past.shelf {
            let units = row.moved_units(state.stock_policy().commits);
            *shelf += replay.sign(is_later) * i128::from(units);
        }
    }
}

impl Replay {
    fn sign(self, is_after_count: bool) -> i128 {
        match (self, is_after_count) {
            (Self::Backward, true) => -1,
            (Self::Forward, false) => 1,
            _ => 0,
        }
    }
}

/// Sold units that have left `main`. They have no row in the ledger unless the item had shelves.
#[derive(Clone, Copy)]
pub(crate) struct Departure {
    pub(crate) item: ItemId,
    /// The entry of the sale, which tells the item from a deleted namesake.
    pub(crate) sold_index: LogIndex,
    pub(crate) index: LogIndex,
    pub(crate) at_ms: LogTimeMs,
    pub(crate) units: u64,
}

impl Departure {
    /// The units of each line that have left the shelf with the sale.
    pub(crate) fn at_sale(order: &Order) -> impl Iterator<Item = Self> {
        let own_ms = order.source.happened_ms.filter(|_| !order.leaves_at_booking);
        let (index, at_ms) = (order.index, own_ms.unwrap_or(order.placed_ms));
        let waiting = order.backordered.iter().flatten().copied().chain(std::iter::repeat(0));
        let lines = order.lines.iter().zip(waiting);
        lines
            .filter(|(line, _)| !(line.is_untracked || order.commits && line.needs_shipment()))
            .map(move |(line, waiting)| {
                let units = line.quantity.saturating_sub(waiting);
                Self { item: line.item, sold_index: index, index, at_ms, units }
            })
    }
}

impl StockSearch {
    /// Whether it has a shelf from which a [`Departure`] can leave.
    pub(crate) fn has_main(&self) -> bool {
        self.shelves.keys().any(|(_, location)| *location == *MAIN)
    }

    /// Adds a row of a similar delivery, of this one on a shelf for which the command has no line,
    /// or of their correction.
    fn add_delivered(&mut self, state: &State, row: &LedgerRow, own: &str, spelling: &str) {
        let shelf = &(row.item, Arc::clone(row.source.shelf()));
        let is_correction = row.reason == StockReason::Correction && row.delta < 0;
        let is_delivery = row.reason == StockReason::Received || is_correction;
        let Some(reference) = row.reference.as_ref().filter(|_| is_delivery) else { return };
        let other = (**reference != *own).then(|| Arc::clone(reference));
        let next = self.shelves.range((row.item, Arc::default())..).next();
        if next.is_none_or(|((item, _), _)| *item != row.item)
            || other.is_none() && !is_correction && self.shelves.contains_key(shelf)
            || other.is_some() && !covers(spelling, reference)
            || state.item_since(row.item, row.index).is_none()
        {
            return;
        }
        let known = self.delivered.remove(shelf);
        let most = if other.is_some() && known.is_none() { SIMILAR_MAX } else { PAPER_LINES_MAX };
        let first = || EarlierDelivery { reference: other.clone(), ..EarlierDelivery::default() };
        let mut sum = known.unwrap_or_else(first);
        sum.units = sum.units.saturating_add_signed(row.delta);
        sum.has_others |= sum.reference != other;
        if state.level() >= RECENT_DELIVERIES {
            sum.at_ms = sum.at_ms.max(Some(row.source.time(row.at_ms)));
        }
        if sum.units > 0 && self.delivered.len() < most {
            self.delivered.insert(shelf.clone(), sum);
        }
    }

    /// Adds a row that the reference has booked on a shelf for which the command has no line. That
    /// line may now be one of another item, if the text of the row's item has moved.
    fn add_former_owner(&mut self, state: &State, row: &LedgerRow) {
        let Some(item) = state.item_since(row.item, row.index) else { return };
        for heir in BTreeSet::from_iter(state.heirs_of(item, 0)) {
            let shelf = (heir, Arc::clone(row.source.shelf()));
            let Some(past) = self.shelves.get_mut(&shelf) else { continue };
            if state.heirs_of(item, row.index).any(|later| later == heir) {
                past.former_owner.take_if(|(_, units)| *units == 0);
                past.former_owner.get_or_insert((item.id, 0));
            }
            if let Some((_, units)) = past.former_owner.as_mut().filter(|(id, _)| *id == item.id) {
                *units = if row.is_count() { 1 } else { units.saturating_add(row.delta) };
            }
        }
    }

    /// Adds a departure, unless it is of a deleted namesake, or the ledger has that movement.
    pub(crate) fn add(&mut self, state: &State, one: Departure, replay: Replay, ms: LogTimeMs) {
        if let Some(past) = self.shelves.get_mut(&(one.item, Arc::clone(&MAIN)))
            && let Some(shelf) = &mut past.shelf
            && let Some(item) = state.item_since(one.item, one.sold_index)
            && !item.had_shelves_at(one.index)
        {
            *shelf -= replay.sign(one.at_ms >= past.count_ms.unwrap_or(ms)) * i128::from(one.units);
        }
    }
}

/// The proposer's search, with the rows that were added since.
pub(crate) fn finish(state: &State, command: &Command) -> Result<Option<StockSearch>> {
    let begun = command.stock_fact().and_then(|fact| fact.search.as_deref());
    let Some((question, mut search)) = Question::of(state, command).zip(begun.cloned()) else {
        return Ok(None);
    };
    question.read(state, state.history().as_deref(), Replay::Forward, &mut search)?;
    Ok(Some(search))
}

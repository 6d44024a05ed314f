//! Finds the rows of the ledger that belong to each order.
//!
//! The rows of an order are never older than the order. So orders and ledger are both read from
//! their end, and only the rows of orders that are still to come stay in memory.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    Result,
    model::{
        ItemId, LedgerRow, LogIndex, LogTimeMs, Order, OrderId, Source, StockReason, tracked_units,
    },
    packed::CHUNK_ROWS,
    query::View,
};

/// What a row of the ledger tells about an order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Move {
    pub(super) order: OrderId,
    /// The number of the row.
    pub(super) row: u64,
    pub(super) item: ItemId,
    pub(super) kind: MoveKind,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum MoveKind {
    /// Units have left a shelf. Negative if their shipment was taken back.
    Left { location: Arc<str>, units: i64, time_ms: LogTimeMs },
    /// A channel order has taken units, or given them back. Only the ledger dates that.
    Reported(Reported),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Reported {
    pub(super) units: u64,
    pub(super) step: Step,
    pub(super) index: LogIndex,
    pub(super) at_ms: LogTimeMs,
    pub(super) source: Source,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    Sold,
    Returned,
    Cancelled,
}

/// Units that need no shipment leave at their sale, in a row that names no order.
struct Unclaimed {
    row: u64,
    location: Arc<str>,
    units: u64,
    time_ms: LogTimeMs,
}

/// Reads the ledger from its end down to a row.
pub(super) struct MoveReader<'a> {
    view: &'a View,
    first_row: u64,
    /// The rows from this one on were read.
    end: u64,
    /// The log index of the oldest of them.
    reached: LogIndex,
    /// By the chunk of their order.
    pending: BTreeMap<u64, Vec<Move>>,
    /// Newest first.
    unclaimed: BTreeMap<(LogIndex, ItemId), Vec<Unclaimed>>,
}

impl<'a> MoveReader<'a> {
    pub(super) fn new(view: &'a View, first_row: u64) -> Self {
        let (end, reached) = (view.state.catalog.ledger().next(), LogIndex::MAX);
        Self { view, first_row, end, reached, pending: BTreeMap::new(), unclaimed: BTreeMap::new() }
    }

    /// The moves of the orders of a chunk, in any sequence. Each call has an older chunk.
    pub(super) fn take(&mut self, chunk: u64, orders: &[Arc<Order>]) -> Result<Vec<Move>> {
        let first_index = orders.first().map_or(LogIndex::MAX, |order| order.index);
        while self.end > self.first_row && self.reached >= first_index {
            self.read_chunk()?;
        }
        for order in orders.iter().rev() {
            let of_entry = (order.index, ItemId::MIN)..=(order.index, ItemId::MAX);
            if self.unclaimed.range(of_entry).next().is_some() {
                for (item, units) in tracked_units(&order.lines) {
                    self.claim(order.id, (order.index, item), units);
                }
            }
        }
        // The orders of an atomic batch share their index, and can be in two chunks.
        self.unclaimed.split_off(&(first_index.saturating_add(1), ItemId::MIN));
        Ok(self.pending.remove(&chunk).unwrap_or_default())
    }

    fn read_chunk(&mut self) -> Result<()> {
        let start = self.first_row.max((self.end - 1) / CHUNK_ROWS * CHUNK_ROWS);
        let (View { state, history }, mut rows) = (self.view, Vec::new());
        state.walk_ledger(Some(history), (start..self.end, &|_| true), &mut |row| {
            rows.push(Arc::clone(row));
            Ok(())
        })?;
        for (number, row) in (start..self.end).rev().zip(rows.iter().rev()) {
            self.add(number, row);
            self.reached = row.index;
        }
        self.end = start;
        Ok(())
    }

    fn add(&mut self, number: u64, row: &LedgerRow) {
        let (item, location) = (row.item, || Arc::clone(row.source.shelf()));
        let time_ms = row.source.time(row.at_ms);
        let is_departure = row.reason.is_of_sale() || row.reason == StockReason::Unshipped;
        let left = row.shelf.filter(|units| is_departure && *units != 0).map(i64::saturating_neg);
        let Some(order) = row.order else {
            if let Some(units) = left.and_then(|units| u64::try_from(units).ok()) {
                let rest = Unclaimed { row: number, location: location(), units, time_ms };
                self.unclaimed.entry((row.index, item)).or_default().push(rest);
            }
            return;
        };
        if let Some(units) = left {
            let kind = MoveKind::Left { location: location(), units, time_ms };
            self.push(Move { order, row: number, item, kind });
        }
        if row.reason == StockReason::Sold && row.delta < 0 {
            self.claim(order, (row.index, item), row.delta.unsigned_abs());
        }
        if row.reference.is_some() && row.delta != 0 {
            let step = match row.reason {
                _ if row.delta < 0 => Step::Sold,
                StockReason::Cancelled => Step::Cancelled,
                _ => Step::Returned,
            };
            let (units, source) = (row.delta.unsigned_abs(), row.source.clone());
            let reported = Reported { units, step, index: row.index, at_ms: row.at_ms, source };
            self.push(Move { order, row: number, item, kind: MoveKind::Reported(reported) });
        }
    }

    /// Gives an order up to these units of those that have left with an entry, the last ones first.
    fn claim(&mut self, order: OrderId, (index, item): (LogIndex, ItemId), mut wanted: u64) {
        let Some(mut rows) = self.unclaimed.remove(&(index, item)) else { return };
        for Unclaimed { row, location, units, time_ms } in &mut rows {
            let taken = wanted.min(*units);
            (wanted, *units) = (wanted - taken, *units - taken);
            if taken > 0 {
                let (location, units) = (Arc::clone(location), taken.cast_signed());
                let kind = MoveKind::Left { location, units, time_ms: *time_ms };
                self.push(Move { order, row: *row, item, kind });
            }
        }
        self.unclaimed.insert((index, item), rows);
    }

    fn push(&mut self, one: Move) {
        if let Some(row) = self.view.state.orders.row_of(one.order) {
            self.pending.entry(row / CHUNK_ROWS).or_default().push(one);
        }
    }
}

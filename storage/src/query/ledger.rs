//! The movements of the stock: ledger rows and sales in one list.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use super::{View, ledger_selection::Selection, rows::Rows};
use crate::{
    Result,
    model::{
        ItemId, LedgerRow, LogIndex, LogTimeMs, Order, OrderId, RareRow, ReservationId, Source,
        SourceFilter, StockReason, tracked_units,
    },
    packed::{
        CHUNK_ROWS, ChunkBudget, Criteria, HistoryScan, Indexed, ScanOrder, SharedChunk, Step,
        Summary, chunks_before,
    },
};

/// A change of an item's stock, including sales.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Movement {
    /// Units added, or removed if negative.
    pub delta: i64,
    /// The reason.
    pub reason: MovementReason,
    /// The client's reference for the change or the order.
    pub reference: Option<Arc<str>>,
    /// The order that sold or returned the units.
    pub order: Option<OrderId>,
    /// The reservation that the order confirmed.
    pub reservation: Option<ReservationId>,
    /// Log index of the change.
    pub index: LogIndex,
    /// Log time of the change.
    pub at_ms: LogTimeMs,
    /// Who has reported it, and where and when it happened.
    pub source: Source,
    /// The units that a count has found.
    pub counted: Option<u64>,
    /// The other end of a transfer.
    pub other_location: Option<Arc<str>>,
    pub note: Option<Arc<str>>,
}

/// The reason of a movement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MovementReason {
    /// A sale: a line of an order.
    Sold,
    /// Another change: a row of the ledger.
    Stock(StockReason),
}

impl MovementReason {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Sold => "sold",
            Self::Stock(reason) => reason.as_str(),
        }
    }
}

/// The end of a page of movements: a position in the orders and one in the ledger. It stays valid
/// when rows are added, because rows are numbered in log order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LedgerCursor {
    /// The next page starts below this row of the orders, or with it if the oldest come first.
    pub orders: u64,
    /// The same for the ledger.
    pub ledger: u64,
}

/// A page of movements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerPage<T = Movement> {
    /// The movements, newest first.
    pub rows: Vec<T>,
    /// The start of the next page; `None` on the last one.
    pub next: Option<LedgerCursor>,
}

type DeletedSkus = BTreeMap<(ItemId, LogIndex), Option<Arc<str>>>;

impl View {
    /// The movements of an item's stock from some sources before a cursor, newest first. Deleted
    /// items have them as well.
    ///
    /// Reads a limited number of packed chunks: see
    /// [`CHUNKS_READ_MAX`](crate::packed::CHUNKS_READ_MAX).
    pub fn ledger(
        &self,
        (item, filter): (ItemId, &SourceFilter),
        before: Option<LedgerCursor>,
        limit: usize,
    ) -> Result<LedgerPage> {
        self.selected_rows((item, Selection::of(self, filter)), before, limit)
    }

    /// The same without sales and their shipments.
    pub fn ledger_without_sales(
        &self,
        (item, filter): (ItemId, &SourceFilter),
        before: Option<LedgerCursor>,
        limit: usize,
    ) -> Result<LedgerPage> {
        // No sale is below row 0 of the orders.
        let before = LedgerCursor { orders: 0, ledger: before.map_or(u64::MAX, |at| at.ledger) };
        let selection = Selection::of(self, filter).without_sales();
        self.selected_rows((item, selection), Some(before), limit)
    }

    fn selected_rows(
        &self,
        (item, selection): (ItemId, Selection<'_>),
        before: Option<LedgerCursor>,
        limit: usize,
    ) -> Result<LedgerPage> {
        let before = before.unwrap_or(LedgerCursor { orders: u64::MAX, ledger: u64::MAX });
        let has_item = |summary: &Summary| summary.may_have_item(item);
        let criteria = Criteria {
            keys: selection.source.keys().collect(),
            chunks: Some(&has_item),
            ..Criteria::default()
        };
        let (state, history) = (&self.state, &*self.history);
        let mut sales = Head::new(HistoryScan::new(
            state.orders.sales(),
            history.index().orders(),
            |row| self.order_chunk(row / CHUNK_ROWS),
            criteria.clone(),
            ScanOrder::NewestFirst,
            0..if selection.has_orders() { before.orders } else { 0 },
        ));
        let may_match = |summary: &Summary| selection.may_have(item, summary);
        let mut changes = Head::new(HistoryScan::new(
            state.catalog.ledger(),
            history.index().ledger(),
            |row| history.ledger_chunk(row / CHUNK_ROWS),
            Criteria { chunks: Some(&may_match), ..criteria },
            ScanOrder::NewestFirst,
            0..before.ledger,
        ));
        let mut budget = ChunkBudget::of_page(limit);
        let mut rows = Vec::new();
        let more = loop {
            let sold = |order: &Order| {
                sold_units(order, item).is_some() && selection.has_sale(item, order)
            };
            let within_budget = sales.fill(&mut budget, sold)?
                && changes
                    .fill(&mut budget, |row| row.item == item && selection.delta(row).is_some())?;
            if !within_budget {
                break true;
            }
            // For one log entry the sale comes first. Any fixed order would do.
            let sale_is_newer = match (&sales.row, &changes.row) {
                (None, None) => break false,
                (Some((_, sale)), Some((_, change))) => sale.index >= change.index,
                (sale, _) => sale.is_some(),
            };
            if rows.len() >= limit {
                break true;
            }
            let movement = match sale_is_newer {
                true => sales
                    .row
                    .take()
                    .and_then(|(_, order)| Some(sale_of(&order, sold_units(&order, item)?))),
                false => changes.row.take().and_then(|(_, row)| change_of(&row, &selection)),
            };
            rows.extend(movement);
        };
        let next = LedgerCursor { orders: sales.boundary(), ledger: changes.boundary() };
        selection.finish(LedgerPage { rows, next: more.then_some(next) })
    }

    /// The SKUs of the items that were deleted since a time, by item and log index of the deletion.
    pub fn deleted_skus(&self, since_ms: LogTimeMs) -> Result<DeletedSkus> {
        let mut found = BTreeMap::new();
        let first = chunks_before(&self.history.index().ledger(), since_ms) * CHUNK_ROWS;
        self.state.walk_ledger(
            Some(&self.history),
            (first..u64::MAX, &|summary| summary.may_have_kind(RareRow::Deletion)),
            &mut |row| {
                if row.reason == StockReason::Deleted {
                    found.insert((row.item, row.index), row.reference.clone());
                }
                Ok(())
            },
        )?;
        Ok(found)
    }

    /// The movements of all items in a period from some sources, oldest first, from a cursor on.
    /// Returns about `limit` of them, and reads at most as many orders. May wait for the disk.
    pub fn movements(
        &self,
        (period_ms, filter): (Range<LogTimeMs>, &SourceFilter),
        from: Option<LedgerCursor>,
        limit: usize,
    ) -> Result<LedgerPage<(ItemId, Movement)>> {
        let LedgerCursor { orders, ledger } = from.unwrap_or(LedgerCursor { orders: 0, ledger: 0 });
        let mut sales = Rows::new(self, self.state.orders.sales(), Self::order_chunk, orders);
        let mut changes = Rows::new(
            self,
            self.state.catalog.ledger(),
            |view, chunk| view.history.ledger_chunk(chunk),
            ledger,
        );
        sales.skip_until(&self.history.index().orders(), period_ms.start)?;
        changes.skip_until(&self.history.index().ledger(), period_ms.start)?;
        let (selection, mut read) = (Selection::of(self, filter), 0);
        if !selection.has_orders() {
            sales.next = self.state.order_count();
        }
        let (mut rows, last_sale) = (Vec::new(), sales.next.saturating_add(limit as u64));
        while read < limit && sales.next < last_sale {
            let sale = sales.peek()?.filter(|order| order.placed_ms < period_ms.end);
            let change = changes.peek()?.filter(|row| row.at_ms < period_ms.end);
            if let Some(row) =
                change.filter(|row| sale.as_ref().is_none_or(|sale| row.index <= sale.index))
            {
                let shown = change_of(&row, &selection);
                read += usize::from(shown.is_some() || row.is_listed());
                rows.extend(shown.map(|shown| (row.item, shown)));
                changes.next += 1;
            } else if let Some(order) = sale {
                let sold = tracked_units(&order.lines).into_iter();
                read += sold.len();
                let sold = sold.filter(|(item, _)| selection.has_sale(*item, &order));
                rows.extend(sold.map(|(item, units)| (item, sale_of(&order, units))));
                sales.next += 1;
            } else {
                return selection.finish(LedgerPage { rows, next: None });
            }
        }
        selection.finish(LedgerPage {
            rows,
            next: Some(LedgerCursor { orders: sales.next, ledger: changes.next }),
        })
    }
}

/// A scan with its next row.
struct Head<'a, T, R> {
    scan: HistoryScan<'a, T, R>,
    row: Option<(u64, Arc<T>)>,
}

impl<'a, T: Indexed, R: Fn(u64) -> Result<SharedChunk<T>>> Head<'a, T, R> {
    fn new(scan: HistoryScan<'a, T, R>) -> Self {
        Self { scan, row: None }
    }

    /// Reads the next row if there is none. `false` if that exceeds the budget.
    fn fill(&mut self, budget: &mut ChunkBudget, matches: impl Fn(&T) -> bool) -> Result<bool> {
        if self.row.is_none() {
            match self.scan.next(budget, matches)? {
                Step::Row(number, row) => self.row = Some((number, row)),
                Step::End => {}
                Step::OverBudget => return Ok(false),
            }
        }
        Ok(true)
    }

    /// The row below which none was returned.
    fn boundary(&self) -> u64 {
        self.row.as_ref().map_or(self.scan.boundary(), |(number, _)| number + 1)
    }
}

/// The units that an order has taken from the stock of an item, if any.
fn sold_units(order: &Order, item: ItemId) -> Option<u64> {
    let lines = order.lines.iter().filter(|line| line.item == item && !line.is_untracked);
    lines.map(|line| line.quantity).reduce(u64::saturating_add)
}

/// The sale of an item by an order.
fn sale_of(order: &Order, units: u64) -> Movement {
    Movement {
        delta: i64::try_from(units).map_or(i64::MIN, |units| -units),
        reason: MovementReason::Sold,
        reference: order.reference.clone(),
        order: Some(order.id),
        reservation: order.reservation,
        index: order.index,
        at_ms: order.placed_ms,
        source: order.source.clone(),
        counted: None,
        other_location: None,
        note: None,
    }
}

fn change_of(row: &LedgerRow, selection: &Selection<'_>) -> Option<Movement> {
    Some(Movement {
        delta: selection.delta(row)?,
        reason: match row.reason {
            StockReason::Sold => MovementReason::Sold,
            other => MovementReason::Stock(other),
        },
        reference: row.reference.clone(),
        order: row.order,
        reservation: None,
        index: row.index,
        at_ms: row.at_ms,
        source: row.source.clone(),
        counted: row.counted,
        other_location: row.other_location.clone(),
        note: row.note.clone(),
    })
}

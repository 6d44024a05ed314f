//! The periods in which items had shelves, as the ledger tells them.
//!
//! An item knows since when the ledger has each movement of its shelves. A deleted item has taken
//! that index with it, but the listing of `main` still needs it: before it, a sale is the movement,
//! and after it, the shipment.

use crate::{
    Result,
    model::{ItemId, LedgerRow, LogIndex, MAIN, OrderId, StockReason},
};

#[derive(Debug, Clone, Default)]
pub(crate) struct ShelfPeriods {
    /// The number of ledger rows that were added.
    rows: u64,
    /// By item, and by the log index of the first row that shows its shelves.
    periods: imbl::OrdMap<(ItemId, LogIndex), Period>,
}

#[derive(Debug, Clone)]
struct Period {
    deleted: Option<LogIndex>,
    /// The orders below this number may be older than the first row.
    newer_orders: OrderId,
    /// The units that those orders had not shipped at the first row, by the index of their sale.
    /// Shelves begin with a row if any units are unshipped, so without that row they are older than
    /// these orders. That happens if they begin with a safety stock.
    unshipped: imbl::OrdMap<LogIndex, i128>,
}

impl ShelfPeriods {
    pub(crate) fn rows(&self) -> u64 {
        self.rows
    }

    /// Adds the next row. `sold_at` finds the log index of an order.
    pub(crate) fn add(
        &mut self,
        row: &LedgerRow,
        sold_at: impl FnOnce(OrderId) -> Result<Option<LogIndex>>,
    ) -> Result<()> {
        let open = self.first_until(row.item, row.index).map(|(first, _)| first);
        if let Some(first) = open.or(shows_shelves(row).then_some(row.index)) {
            let period = self.periods.entry((row.item, first)).or_insert_with(|| Period {
                deleted: None,
                newer_orders: OrderId::MAX,
                unshipped: imbl::OrdMap::new(),
            });
            let units = i128::from(row.delta) - i128::from(row.moved());
            match (row.reason, row.order) {
                (StockReason::Deleted, _) => period.deleted = Some(row.index),
                (StockReason::Committed, _) => {
                    (period.newer_orders, period.unshipped) = Default::default();
                }
                (_, Some(order)) if units != 0 && order < period.newer_orders => {
                    match sold_at(order)?.filter(|index| *index < first) {
                        Some(index) => *period.unshipped.entry(index).or_default() += units,
                        None => period.newer_orders = order,
                    }
                }
                _ => {}
            }
        }
        self.rows += 1;
        Ok(())
    }

    /// Whether the item with a number had shelves in the entry with this index.
    pub(crate) fn contains(&self, item: ItemId, index: LogIndex) -> bool {
        self.first_until(item, index).is_some_and(|(first, period)| {
            first <= index || period.unshipped.range(..=index).any(|(_, units)| *units > 0)
        })
    }

    /// The first period of a number that has not ended before an index.
    fn first_until(&self, item: ItemId, index: LogIndex) -> Option<(LogIndex, &Period)> {
        self.periods
            .range((item, 0)..=(item, LogIndex::MAX))
            .map(|((_, first), period)| (*first, period))
            .find(|(_, period)| period.deleted.is_none_or(|last| index <= last))
    }
}

/// Whether only an item with shelves can have this row.
fn shows_shelves(row: &LedgerRow) -> bool {
    match row.reason {
        StockReason::Transfer
        | StockReason::Shipped
        | StockReason::Unshipped
        | StockReason::Committed => true,
        StockReason::Sold => row.delta == 0,
        StockReason::Deleted => row.source.location.is_some(),
        _ => row.is_listed() && *row.source.shelf() != *MAIN,
    }
}

//! The journal: each sale, return, refund and cancellation as a dated row. Rows are only added.
//!
//! It merges three histories. An order is the row of its sale, and a cancellation that of its
//! refund, so neither can disagree with the journal. Returns have `RefundRow`s, because their
//! amendments are sorted by order and not by time. Imported orders have their rows with them, and
//! are merged by date.

mod imported;

use std::sync::Arc;

pub use self::imported::ImportedPosition;
use self::imported::ImportedRows;
use super::{View, rows::Rows};
use crate::{
    Error, Result,
    model::{
        Cancellation, Currency, EntryKind, FullOrder, LogIndex, LogTimeMs, Money, Order, OrderId,
        RareRow, RefundRow, Source,
    },
    packed::CHUNK_ROWS,
};

/// A row of the journal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The reason, which also gives the direction of the payment.
    pub kind: EntryKind,
    /// The order's number.
    pub order: OrderId,
    /// The amount and its tax.
    pub money: Money,
    /// The currency of the order.
    pub currency: Option<Currency>,
    /// Log index of the payment.
    pub index: LogIndex,
    /// The date of the payment: its log time, unless it was imported.
    pub at_ms: LogTimeMs,
    /// Its actor, channel and own time.
    pub source: Source,
    /// Its position among the sales of its order, if it is an addition.
    addition: Option<u32>,
}

impl Entry {
    /// Its identity. Equal on all replicas, and never reused.
    pub fn id(&self) -> String {
        let id = self.kind.id(self.order);
        match self.addition {
            Some(number) => format!("{id}-{number}"),
            None => id,
        }
    }
}

/// A position in the journal: the next row of the orders, the returns and the cancellations. It is
/// valid on every replica, and stays valid when rows are added.
pub type Position = [u64; 3];

/// Reads the journal, oldest row first. May wait for the disk.
pub struct JournalReader<'a> {
    view: &'a View,
    sales: Rows<'a, Order>,
    returns: Rows<'a, RefundRow>,
    cancellations: Rows<'a, Cancellation>,
    imported: Option<ImportedRows<'a>>,
    period_ms: std::ops::Range<LogTimeMs>,
}

impl std::fmt::Debug for JournalReader<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "JournalReader({:?})", self.position())
    }
}

impl View {
    /// The rows of the journal in a period, from a position on or from the start of the period. The
    /// journal is complete from the level `JOURNAL` on,
    /// [with the imported orders](JournalReader::with_imported).
    pub fn journal(
        &self,
        period_ms: std::ops::Range<LogTimeMs>,
        position: Option<Position>,
    ) -> Result<JournalReader<'_>> {
        let state = &self.state;
        let [sale, returned, cancelled] = position.unwrap_or_default();
        let mut reader = JournalReader {
            view: self,
            sales: Rows::new(self, state.orders.sales(), View::order_chunk, sale),
            returns: Rows::new(
                self,
                state.orders.refunds(),
                |v, n| v.history.refund_chunk(n),
                returned,
            ),
            cancellations: Rows::new(
                self,
                state.orders.cancellations(),
                View::cancelled_chunk,
                cancelled,
            ),
            imported: None,
            period_ms: period_ms.clone(),
        };
        reader.sales.skip_until(&self.history.index().orders(), period_ms.start)?;
        reader.returns.skip(|row| row.at_ms < period_ms.start)?;
        reader.cancellations.skip(|row| row.at_ms < period_ms.start)?;
        Ok(reader)
    }
}

impl JournalReader<'_> {
    /// The position of the next row.
    pub fn position(&self) -> Position {
        [self.sales.next, self.returns.next, self.cancellations.next]
    }

    /// Also reads the rows of imported orders, from a position on.
    #[must_use]
    pub fn with_imported(self, position: ImportedPosition) -> Self {
        let rows = || ImportedRows::new(self.view, self.period_ms.clone(), position);
        Self { imported: self.view.state.order_fields().imported.then(rows), ..self }
    }

    /// The position of the next imported row.
    pub fn imported_position(&self) -> ImportedPosition {
        self.imported.as_ref().map(|rows| rows.next).unwrap_or_default()
    }

    /// Skips the records that are no rows, such as imported orders, up to the end of the period.
    fn skip_imported(&mut self) -> Result<()> {
        let (sales, end_ms) = (&mut self.sales, self.period_ms.end);
        let is_skipped = |row: Arc<Order>| !row.is_journal_sale() && row.placed_ms < end_ms;
        while sales.peek()?.is_some_and(is_skipped) {
            sales.next += 1;
            if sales.next.is_multiple_of(CHUNK_ROWS) {
                let first = usize::try_from(sales.next / CHUNK_ROWS).unwrap_or(usize::MAX);
                let summaries = self.view.history.index().orders();
                let later = (first..).map_while(|chunk| summaries.get(chunk));
                let whole = later
                    .take_while(|it| {
                        it.imported.is_some_and(|span| span.is_whole())
                            || !it.may_have_kind(RareRow::JournalSale)
                    })
                    .count() as u64;
                // The summaries may be newer than the view.
                sales.next = sales.sequence.next().min(sales.next + whole * CHUNK_ROWS);
            }
        }
        let is_skipped = |row: Arc<Cancellation>| row.imported_ms.is_some() && row.at_ms < end_ms;
        while self.cancellations.peek()?.is_some_and(is_skipped) {
            self.cancellations.next += 1;
        }
        Ok(())
    }

    /// The next row; `None` at the end of the period.
    pub fn read(&mut self) -> Result<Option<Entry>> {
        self.skip_imported()?;
        let (sale, returned) = (self.sales.peek()?, self.returns.peek()?);
        let cancelled = self.cancellations.peek()?;
        let heads = [
            sale.as_ref().map(|row| (row.index, row.placed_ms)),
            returned.as_ref().map(|row| (row.index, row.at_ms)),
            cancelled.as_ref().map(|row| (row.index, row.at_ms)),
        ];
        let first = heads.into_iter().flatten().min();
        let first = first.filter(|(_, at_ms)| *at_ms < self.period_ms.end);
        if let Some(imported) = &mut self.imported
            && let Some(entry) = imported.take_until(first.map(|(_, at_ms)| at_ms))?
        {
            return Ok(Some(entry));
        }
        let Some((index, at_ms)) = first else { return Ok(None) };
        let addition = returned
            .as_ref()
            .filter(|row| row.index == index && row.is_addition)
            .map(|row| row.number);
        let (kind, order, (money, currency), source) = match (sale, returned, cancelled) {
            (Some(row), _, _) if row.index == index => {
                self.sales.next += 1;
                (EntryKind::Sale, row.id, (row.paid(), row.currency), row.source.clone())
            }
            (_, Some(row), _) if row.index == index => {
                self.returns.next += 1;
                let of_order = |order: &FullOrder| {
                    let one = order.returns().iter().find(|one| one.index == index);
                    one.map(|one| order.refund_of(one))
                };
                let amounts = self.amounts(row.order, row.amounts, of_order)?;
                let kind = match row.is_addition {
                    true => EntryKind::Sale,
                    false => EntryKind::of_return(row.number, row.has_goods),
                };
                (kind, row.order, amounts, row.source.clone())
            }
            (_, _, Some(row)) => {
                self.cancellations.next += 1;
                let stored = row.refund.map(|money| (money, row.currency));
                let amounts = self.amounts(row.order, stored, FullOrder::cancel_refund)?;
                (EntryKind::Cancellation, row.order, amounts, row.source.clone())
            }
            (_, _, None) => unreachable!("one of the three rows has the index"),
        };
        Ok(Some(Entry { kind, order, money, currency, index, at_ms, source, addition }))
    }

    /// The stored amounts of a row, or else those that follow from its order.
    fn amounts(
        &self,
        id: OrderId,
        stored: Option<(Money, Option<Currency>)>,
        of_order: impl FnOnce(&FullOrder) -> Option<Money>,
    ) -> Result<(Money, Option<Currency>)> {
        if let Some(amounts) = stored {
            return Ok(amounts);
        }
        let order = self.view.full_order(id)?;
        let amounts = order.and_then(|order| Some((of_order(&order)?, order.order.currency)));
        amounts.ok_or_else(|| Error::corrupt("the journal", format!("order {id} lacks a refund")))
    }
}

//! The export of the stock ledger of all items.

use std::ops::Range;

use jiff::tz::TimeZone;
use pygmy_storage::{
    model::LogTimeMs,
    query::{LedgerCursor, View},
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter};
use crate::{handlers::journal::date, render::time};

const COLUMNS: [&str; 10] =
    ["date", "at", "item", "sku", "delta", "reason", "reference", "order", "reservation", "index"];

/// The rows of a chunk.
const CHUNK_ROWS: usize = 2_000;

/// A movement, with the fields of [`COLUMNS`].
#[derive(Serialize)]
struct Row<'a> {
    date: String,
    at: String,
    item: u64,
    sku: Option<&'a str>,
    delta: i64,
    reason: &'a str,
    reference: Option<&'a str>,
    order: Option<u64>,
    reservation: Option<u64>,
    index: u64,
}

/// The movements of a period that are not exported yet.
pub(super) struct Ledger {
    period_ms: Range<LogTimeMs>,
    /// The zone of the column `date`.
    zone: TimeZone,
    next: Option<LedgerCursor>,
}

impl Ledger {
    pub(super) fn new(period_ms: Range<LogTimeMs>, zone: TimeZone) -> Self {
        Self { period_ms, zone, next: None }
    }
}

impl Source for Ledger {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS);
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let (rows, next) = view.movements(self.period_ms.clone(), self.next, CHUNK_ROWS)?;
        for (item, row) in rows {
            // A deleted item may have had the same number.
            let current = view.item(item).filter(|item| item.created_index <= row.index);
            out.row(&Row {
                date: date(row.at_ms, &self.zone).to_string(),
                at: time(row.at_ms),
                item,
                sku: current.and_then(|item| item.sku.as_deref()),
                delta: row.delta,
                reason: row.reason.as_str(),
                reference: row.reference.as_deref(),
                order: row.order,
                reservation: row.reservation,
                index: row.index,
            });
        }
        self.next = next;
        Ok(next.is_some())
    }
}

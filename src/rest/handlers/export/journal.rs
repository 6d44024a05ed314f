//! The export of the journal.

use std::{collections::VecDeque, ops::Range};

use jiff::tz::TimeZone;
use pygmy_client::api::{JournalRow, PAGE_LIMIT_MAX};
use pygmy_storage::{
    model::{Currency, LogTimeMs, SourceFilter},
    query::{View, journal::Entry},
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter, source_cells, source_columns};
use crate::handlers::journal::{Cursor, date, row};

const COLUMNS: [&str; 10] = [
    "id",
    "kind",
    "date",
    "at",
    "order",
    "amount_cents",
    "tax_cents",
    "currency",
    "currency_decimals",
    "index",
];

/// The rows that are read at once. Each read opens all chunks with imported rows of its dates.
const PAGE_ROWS: usize = 20_000;

/// A row in NDJSON.
#[derive(Serialize)]
struct DatedRow {
    #[serde(flatten)]
    row: JournalRow,
    date: String,
}

/// The rows of a period that are not exported yet.
pub(super) struct Journal {
    period_ms: Range<LogTimeMs>,
    /// The zone of the column `date`.
    zone: TimeZone,
    source: SourceFilter,
    /// The rest of the page that was read last.
    page: VecDeque<Entry>,
    /// The start of the next page.
    position: Cursor,
}

impl Journal {
    pub(super) fn new(period_ms: Range<LogTimeMs>, zone: TimeZone, source: SourceFilter) -> Self {
        Self { period_ms, zone, source, page: VecDeque::new(), position: Cursor::default() }
    }
}

impl Source for Journal {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        out.cells(COLUMNS.iter().chain(source_columns(view)));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        if self.page.is_empty() {
            let mut journal = self.position.read(view, self.period_ms.clone())?;
            let entries = std::iter::from_fn(|| journal.read().transpose());
            self.page = entries.take(PAGE_ROWS).collect::<Result<_, _>>()?;
            self.position = Cursor::of(&journal);
        }
        let has_rows = !self.page.is_empty();
        for entry in self
            .page
            .drain(..self.page.len().min(PAGE_LIMIT_MAX))
            .filter(|entry| self.source.matches(&entry.source))
        {
            let (row, date) = (row(&entry), date(entry.at_ms, &self.zone).to_string());
            if !out.is_csv() {
                out.row(&DatedRow { row, date });
                continue;
            }
            let cells = [
                row.id,
                row.kind,
                date,
                row.at,
                row.order.to_string(),
                row.amount_cents.to_string(),
                row.tax_cents.to_string(),
                row.currency.unwrap_or_default(),
                Currency::decimals_of(entry.currency).to_string(),
                row.index.to_string(),
            ];
            out.cells(cells.into_iter().chain(source_cells(
                view,
                [row.actor, row.channel, row.happened_at, row.location],
            )));
        }
        Ok(has_rows)
    }
}

//! The export of the journal.

use std::ops::Range;

use jiff::tz::TimeZone;
use pygmy_client::api::{JournalRow, PAGE_LIMIT_MAX};
use pygmy_storage::{currency::Currency, ids::LogTimeMs, journal::Position, query::View};
use serde::Serialize;

use super::{Source, row_writer::RowWriter};
use crate::handlers::journal::{date, row};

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
    position: Option<Position>,
}

impl Journal {
    pub(super) fn new(period_ms: Range<LogTimeMs>, zone: TimeZone) -> Self {
        Self { period_ms, zone, position: None }
    }
}

impl Source for Journal {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS);
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let mut journal = view.journal(self.period_ms.clone(), self.position)?;
        for _ in 0..PAGE_LIMIT_MAX {
            let Some(entry) = journal.read()? else { return Ok(false) };
            let (row, date) = (row(&entry), date(entry.at_ms, &self.zone).to_string());
            if !out.is_csv() {
                out.row(&DatedRow { row, date });
                continue;
            }
            out.cells([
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
            ]);
        }
        self.position = Some(journal.position());
        Ok(true)
    }
}

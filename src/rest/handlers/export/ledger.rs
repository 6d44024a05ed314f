//! The export of the stock ledger of all items.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use jiff::tz::TimeZone;
use pygmy_storage::{
    model::{ItemId, LogIndex, LogTimeMs, SourceFilter},
    query::{LedgerCursor, LedgerPage, View},
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter, source_cells, source_columns};
use crate::{
    handlers::journal::date,
    render::{self, time},
};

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
    #[serde(skip_serializing_if = "Option::is_none")]
    actor: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    channel: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    happened_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    /// Only JSON has the last four, so that a table keeps its released columns.
    #[serde(skip_serializing_if = "Option::is_none")]
    counted: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    other_location: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<&'a str>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    first_stock: bool,
}

/// The movements of a period that are not exported yet.
pub(super) struct Ledger {
    period_ms: Range<LogTimeMs>,
    /// The zone of the column `date`.
    zone: TimeZone,
    source: SourceFilter,
    next: Option<LedgerCursor>,
    /// Read when a row needs them.
    deleted: Option<DeletedSkus>,
}

type DeletedSkus = BTreeMap<(ItemId, LogIndex), Option<Arc<str>>>;

impl Ledger {
    pub(super) fn new(period_ms: Range<LogTimeMs>, zone: TimeZone, source: SourceFilter) -> Self {
        Self { period_ms, zone, source, next: None, deleted: None }
    }
}

impl Source for Ledger {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        out.cells(COLUMNS.iter().chain(source_columns(view)));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let LedgerPage { rows, next } =
            view.movements((self.period_ms.clone(), &self.source), self.next, CHUNK_ROWS)?;
        for (item, row) in rows {
            let values = render::source(&row.source);
            // An empty cell keeps its column.
            let mut cells = source_cells(view, values)
                .map(|text| Some(text).filter(|text| out.is_csv() || !text.is_empty()));
            let [actor, channel, happened_at, location] =
                std::array::from_fn(|_| cells.next().flatten());
            // A deleted item may have had the same number.
            let current = view.item(item).filter(|item| item.created_index <= row.index);
            if current.is_none() && self.deleted.is_none() {
                self.deleted = Some(view.deleted_skus(row.at_ms)?);
            }
            let former = || {
                self.deleted
                    .as_ref()?
                    .range((item, row.index)..=(item, LogIndex::MAX))
                    .next()?
                    .1
                    .as_deref()
            };
            out.row(&Row {
                date: date(row.at_ms, &self.zone).to_string(),
                at: time(row.at_ms),
                item,
                sku: current.map_or_else(former, |item| item.sku.as_deref()),
                delta: row.delta,
                reason: row.reason.as_str(),
                reference: row.reference.as_deref(),
                order: row.order,
                reservation: row.reservation,
                index: row.index,
                actor,
                channel,
                happened_at,
                location,
                counted: row.counted.filter(|_| !out.is_csv()),
                other_location: row.other_location.as_deref().filter(|_| !out.is_csv()),
                note: row.note.as_deref().filter(|_| !out.is_csv()),
                first_stock: !out.is_csv()
                    && current.is_some_and(|it| it.created_index == row.index),
            });
        }
        self.next = next;
        Ok(next.is_some())
    }
}

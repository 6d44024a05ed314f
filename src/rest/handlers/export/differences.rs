//! The export of what a count has changed. A count of its column `expected` sets that back.

use std::sync::Arc;

use pygmy_http::problem::{ApiError, Code};
use pygmy_storage::{
    model::{LedgerRow, StockReason},
    query::View,
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter};
use crate::{blocking::read_blocking, render::time};

/// A table for spreadsheets would cut the offset from a column that ends with `_at`.
const COLUMNS: [&str; 8] =
    ["item", "sku", "title", "location", "expected", "counted", "difference", "time"];
const CHUNK_ROWS: usize = 1000;

/// A shelf, with the fields of [`COLUMNS`].
#[derive(Serialize)]
struct Row<'a> {
    item: u64,
    sku: Option<&'a str>,
    title: &'a str,
    location: &'a str,
    expected: i64,
    counted: u64,
    difference: i64,
    time: String,
}

pub(super) struct Differences {
    /// The reference, until its rows are read.
    reference: Option<String>,
    location: Option<String>,
    /// Those that are not exported yet.
    rows: std::vec::IntoIter<LedgerRow>,
}

/// A mistyped reference would look like a count without differences.
pub(super) async fn check_exists(view: Arc<View>, reference: String) -> Result<(), ApiError> {
    let detail = format!("No count is booked as {reference:?}. `pygmy count --list` shows all.");
    let search = move || {
        let mut exists = false;
        view.paper_rows((StockReason::Count, &reference), &mut |_| exists = true).map(|()| exists)
    };
    read_blocking(search).await?.then_some(()).ok_or(ApiError::new(Code::NotFound, detail))
}

impl Differences {
    pub(super) fn new(reference: String, location: Option<String>) -> Self {
        Self { reference: Some(reference), location, rows: Vec::new().into_iter() }
    }
}

impl Source for Differences {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS);
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        if let Some(reference) = self.reference.take() {
            let mut rows = view.count_differences(&reference)?;
            rows.retain(|row| {
                self.location.as_deref().is_none_or(|it| *it == **row.source.shelf())
            });
            self.rows = rows.into_iter();
        }
        for row in self.rows.by_ref().take(CHUNK_ROWS) {
            let Some((item, counted)) = view.item(row.item).zip(row.counted) else { continue };
            out.row(&Row {
                item: item.id,
                sku: item.sku.as_deref(),
                title: &item.title,
                location: row.source.shelf(),
                expected: row.delta.saturating_neg().saturating_add_unsigned(counted),
                counted,
                difference: row.delta,
                time: time(row.source.time(row.at_ms)),
            });
        }
        Ok(self.rows.len() > 0)
    }
}

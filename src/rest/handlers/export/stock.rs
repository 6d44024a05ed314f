//! The export of the units of each item by location.

use std::sync::Arc;

use pygmy_storage::query::View;
use serde::Serialize;

use super::{Source, row_writer::RowWriter};

const COLUMNS: [&str; 10] = [
    "item",
    "sku",
    "title",
    "location",
    "pooled",
    "on_hand",
    "unbooked",
    "safety_stock",
    "bound_to_location",
    "available_at_location",
];

/// A chunk ends with the item that reaches this number of rows, or after as many items.
const CHUNK_ROWS: usize = 1000;

/// A shelf, with the fields of [`COLUMNS`].
#[derive(Serialize)]
struct Row<'a> {
    item: u64,
    sku: Option<&'a str>,
    title: &'a str,
    location: &'a str,
    pooled: bool,
    on_hand: u64,
    unbooked: u64,
    safety_stock: u32,
    bound_to_location: u64,
    available_at_location: u64,
}

/// The items that are not exported yet.
pub(super) struct Stock {
    location: Option<Arc<str>>,
    after: Option<u64>,
}

impl Stock {
    pub(super) fn new(location: Option<Arc<str>>) -> Self {
        Self { location, after: None }
    }
}

impl Source for Stock {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS);
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let (page, mut rows) = (view.items(None, self.after, CHUNK_ROWS), 0);
        for item in &page.rows {
            if rows >= CHUNK_ROWS {
                return Ok(true);
            }
            let is_wanted = |name: &Arc<str>| self.location.as_ref().is_none_or(|it| it == name);
            for shelf in item.used_shelves().filter(|shelf| is_wanted(&shelf.location)) {
                out.row(&Row {
                    item: item.id,
                    sku: item.sku.as_deref(),
                    title: &item.title,
                    location: &shelf.location,
                    pooled: shelf.is_pooled,
                    on_hand: shelf.on_hand(),
                    unbooked: shelf.unbooked(),
                    safety_stock: shelf.safety,
                    bound_to_location: shelf.bound(),
                    available_at_location: item.available_on(&shelf),
                });
                rows += 1;
            }
            self.after = Some(item.id);
        }
        Ok(page.next_after.is_some())
    }
}

//! The export of the units of each item by location.
//!
//! For a spreadsheet it is a count sheet, with the empty column `counted` and with the items that
//! have no units in the books.

use std::sync::Arc;

use pygmy_storage::{
    model::{Item, MAIN},
    query::View,
};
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

/// The column of a count sheet that a person fills in.
const COUNTED: &str = "counted";

/// A chunk ends with the item that reaches this number of rows, or after as many items.
const CHUNK_ROWS: usize = 1000;

/// A shelf, with the fields of [`COLUMNS`].
#[derive(Default, Serialize)]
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
    /// Only JSON has it, so that a table keeps its released columns.
    #[serde(skip_serializing_if = "Option::is_none")]
    minimum: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    counted: Option<&'static str>,
}

/// The items that are not exported yet.
pub(super) struct Stock {
    location: Option<Arc<str>>,
    is_count_sheet: bool,
    after: Option<u64>,
}

impl Stock {
    pub(super) fn new(location: Option<Arc<str>>, is_count_sheet: bool) -> Self {
        Self { location, is_count_sheet, after: None }
    }

    /// The row of an item without units.
    fn empty_row<'a>(&self, item: &'a Item, location: &'a str) -> Row<'a> {
        Row {
            item: item.id,
            sku: item.sku.as_deref(),
            title: &item.title,
            location,
            counted: self.is_count_sheet.then_some(""),
            ..Row::default()
        }
    }
}

impl Source for Stock {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS.into_iter().chain(self.is_count_sheet.then_some(COUNTED)));
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let (page, mut rows) = (view.items(None, self.after, CHUNK_ROWS), 0);
        let usual = self.location.clone().unwrap_or_else(|| Arc::clone(&MAIN));
        let is_pooled = view
            .state
            .locations()
            .list()
            .find(|(name, _)| **name == usual)
            .map(|(_, location)| location.is_pooled);
        for item in &page.rows {
            if rows >= CHUNK_ROWS {
                return Ok(true);
            }
            let is_wanted = |name: &Arc<str>| self.location.as_ref().is_none_or(|it| it == name);
            let rows_before = rows;
            for shelf in item.used_shelves().filter(|shelf| is_wanted(&shelf.location)) {
                out.row(&Row {
                    pooled: shelf.is_pooled,
                    on_hand: shelf.on_hand(),
                    unbooked: shelf.unbooked(),
                    safety_stock: shelf.safety,
                    minimum: Some(shelf.minimum).filter(|units| *units > 0 && !out.is_csv()),
                    bound_to_location: shelf.bound(),
                    available_at_location: item.available_on(&shelf),
                    ..self.empty_row(item, &shelf.location)
                });
                rows += 1;
            }
            let may_be_found = self.is_count_sheet && !item.is_untracked && !item.is_inactive;
            if let Some(pooled) = is_pooled.filter(|_| may_be_found && rows == rows_before) {
                out.row(&Row { pooled, ..self.empty_row(item, &usual) });
                rows += 1;
            }
            self.after = Some(item.id);
        }
        Ok(page.next_after.is_some())
    }
}

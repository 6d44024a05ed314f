//! The export of the units of each item by location, as they were at a time.

use std::{collections::BTreeMap, sync::Arc};

use pygmy_storage::{
    model::{ItemId, LogTimeMs},
    query::{ShelfUnits, View},
};
use serde::Serialize;

use super::{Source, row_writer::RowWriter};

const COLUMNS: [&str; 6] = ["item", "sku", "title", "location", "on_hand", "unbooked"];
const CHUNK_ROWS: usize = 1000;

/// A shelf, with the fields of [`COLUMNS`]. An item that was deleted since has no title.
#[derive(Serialize)]
struct Row<'a> {
    item: u64,
    sku: Option<&'a str>,
    title: &'a str,
    location: &'a str,
    on_hand: u64,
    unbooked: u64,
}

pub(super) struct StockAt {
    /// The time, until the shelves are read.
    ms: Option<LogTimeMs>,
    location: Option<Arc<str>>,
    /// Those that are not exported yet.
    shelves: ShelfUnits,
    deleted_skus: BTreeMap<ItemId, Option<Arc<str>>>,
}

impl StockAt {
    pub(super) fn new(ms: LogTimeMs, location: Option<Arc<str>>) -> Self {
        Self { ms: Some(ms), location, shelves: ShelfUnits::new(), deleted_skus: BTreeMap::new() }
    }
}

impl Source for StockAt {
    fn begin(&mut self, _: &View, out: &mut RowWriter) {
        out.cells(COLUMNS);
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        if let Some(ms) = self.ms.take() {
            self.shelves = view.stock_at(ms, self.location.as_deref())?;
            // Of several deletions of one number, the first has the item of that time.
            let deleted = view.deleted_skus(ms)?.into_iter().rev();
            self.deleted_skus.extend(deleted.map(|((item, _), sku)| (item, sku)));
        }
        let shelves = std::iter::from_fn(|| self.shelves.pop_first()).take(CHUNK_ROWS);
        for ((id, is_deleted, location), units) in shelves {
            let item = view.item(id).filter(|_| !is_deleted);
            let sku = item.map_or_else(|| self.deleted_skus.get(&id), |item| Some(&item.sku));
            let [on_hand, unbooked] = [units, -units].map(|it| u64::try_from(it).unwrap_or(0));
            out.row(&Row {
                item: id,
                sku: sku.and_then(Option::as_deref),
                title: item.map_or("", |item| &item.title),
                location: &location,
                on_hand,
                unbooked,
            });
        }
        Ok(!self.shelves.is_empty())
    }
}

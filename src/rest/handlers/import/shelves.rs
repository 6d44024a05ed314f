//! The stock of a table whose rows name the locations of the store.
//!
//! A row of a log entry has one stock, which lies at `main`. So the entry creates such an item
//! without stock, and a delivery then brings its units to their locations.

use std::{collections::HashMap, sync::Arc};

use pygmy_client::api::RowProblem;
use pygmy_storage::{
    model::{BookStock, LogIndex, PutItemsRow, StockChange, StockFact, StockReason},
    query::View,
};

use super::{EntryRows, Problems, changes::item_of};

/// For each such line of a file, the names of its locations with their units.
pub(super) type StockAt = HashMap<u64, Vec<(String, u64)>>;

/// What a location of a row adds to a log entry, beside its name.
pub(super) const SHELF_BYTES: usize = 32;

/// Takes the stock from the rows that create items. `sets_stock`: the import is to set that of
/// existing items, too, which only a count can do without undoing their sales.
pub(super) fn prepare(
    view: &View,
    entry: &mut EntryRows,
    sets_stock: bool,
    problems: &mut Problems,
) {
    entry.in_file.get_or_insert_with(|| entry.rows.clone());
    let stock_at = std::mem::take(&mut entry.stock_at);
    entry.retain(problems, |line, row| {
        if !stock_at.contains_key(&line) {
            return Ok(());
        }
        if item_of(view, row).is_none() {
            row.stock = None;
        } else if sets_stock {
            let detail = "has units at other locations than main, so the item stays as it is; \
                          pygmy count FILE sets the stock of each location";
            return Err(RowProblem {
                line,
                pointer: "stock".to_owned(),
                detail: detail.to_owned(),
            });
        }
        Ok(())
    });
    entry.stock_at = stock_at;
}

/// The delivery for the items of these rows that the import has created since its `first_index`.
/// An item that has received units gets none, so a repeated import adds nothing twice.
pub(super) fn first_delivery<'a>(
    view: &View,
    rows: impl Iterator<Item = (&'a PutItemsRow, &'a u64)>,
    stock_at: &StockAt,
    first_index: LogIndex,
) -> Option<BookStock> {
    let mut delivery = BookStock::new(StockReason::Received, None, StockFact::default());
    for (row, line) in rows {
        let item =
            item_of(view, row).filter(|it| it.created_index >= first_index && it.received == 0);
        let Some((item, shelves)) = item.zip(stock_at.get(line)) else { continue };
        for (location, units) in shelves.iter().filter(|(_, units)| *units > 0) {
            let shelf = (item.id, Some(Arc::from(location.as_str())));
            delivery.lines.insert(shelf, StockChange::Delta(units.cast_signed()));
        }
    }
    (!delivery.lines.is_empty()).then_some(delivery)
}

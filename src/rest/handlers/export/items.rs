//! The export of items.

use bytes::Bytes;
use pygmy_client::api::{ItemFileRow, PAGE_LIMIT_MAX};
use pygmy_storage::{model::Item, query::View};
use pygmy_table::{HasOptionalFields, ItemColumns, TableWriter};

use super::{
    Source,
    row_writer::{Format, RowWriter},
};
use crate::item_fields::{self, OPTIONAL_COLUMNS};

/// The items that are not exported yet.
#[derive(Default)]
pub(super) struct Items {
    columns: ItemColumns,
    /// The optional columns in which all items have the default.
    unused: Vec<&'static str>,
    after: Option<u64>,
}

impl Source for Items {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        let (mut unused, mut after) = (OPTIONAL_COLUMNS.to_vec(), None);
        loop {
            let page = view.items(None, after, PAGE_LIMIT_MAX);
            unused.retain(|(_, value, _)| {
                let default = value(&Item::default());
                page.rows.iter().all(|item| value(item) == default)
            });
            after = page.next_after;
            if after.is_none() {
                break;
            }
        }
        self.unused = unused.iter().map(|(name, ..)| *name).collect();
        self.columns = ItemColumns::without(&self.unused);
        out.cells(self.columns.names());
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let page = view.items(None, self.after, PAGE_LIMIT_MAX);
        for item in &page.rows {
            let mut row = ItemFileRow::default();
            row.id = Some(item.id);
            row.title = item.title.to_string();
            row.topic = item.topic.to_string();
            row.price_cents = item.price_cents;
            row.stock = Some(item.on_hand());
            row.sku = item.sku.as_deref().map(str::to_owned);
            row.replace_optional(item_fields::exported(item, &self.unused));
            match out.is_csv() {
                true => out.cells(self.columns.cells(&row)),
                false => out.row(&row),
            }
        }
        self.after = page.next_after;
        Ok(self.after.is_some())
    }
}

/// Writes a file of items like an export does, with all columns.
pub fn write_items(is_csv: bool, rows: &[ItemFileRow]) -> Bytes {
    let mut out = RowWriter::new(if is_csv { Format::Csv } else { Format::Ndjson });
    if !is_csv {
        rows.iter().for_each(|row| out.row(row));
        return out.finish();
    }
    let columns = ItemColumns::without(&[]);
    out.cells(columns.names());
    rows.iter().for_each(|row| out.cells(columns.cells(row)));
    TableWriter::exact().write(out.finish())
}

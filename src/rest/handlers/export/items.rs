//! The export of items.

use bytes::Bytes;
use pygmy_client::api::{ItemFileRow, ItemRow, PAGE_LIMIT_MAX};
use pygmy_storage::query::{UsedItemFields, View};
use pygmy_table::{ItemColumns, TableWriter};

use super::{
    Source,
    row_writer::{Format, RowWriter},
};

/// The items that are not exported yet.
#[derive(Default)]
pub(super) struct Items {
    columns: ItemColumns,
    /// Whether an item is not for sale. Then each row has the switch.
    has_inactive: bool,
    /// Likewise for an item without stock.
    has_untracked: bool,
    after: Option<u64>,
}

impl Source for Items {
    fn begin(&mut self, view: &View, out: &mut RowWriter) {
        let mut after = None;
        loop {
            let page = view.items(None, after, PAGE_LIMIT_MAX);
            self.has_inactive |= page.rows.iter().any(|item| item.is_inactive);
            self.has_untracked |= page.rows.iter().any(|item| item.is_untracked);
            after = page.next_after;
            if after.is_none() {
                break;
            }
        }
        // The columns of the first release always exist.
        let UsedItemFields { sku, metadata, backorder_limit, customer_limit } = view.item_fields();
        let optional = [
            ("sku", sku),
            ("metadata", metadata),
            ("backorder_limit", backorder_limit),
            ("active", self.has_inactive),
            ("track_stock", self.has_untracked),
            ("customer_limit", customer_limit),
        ];
        let unused = optional.into_iter().filter(|(_, is_used)| !is_used).map(|(name, _)| name);
        self.columns = ItemColumns::without(&unused.collect::<Vec<_>>());
        out.cells(self.columns.names());
    }

    fn write_rows(&mut self, view: &View, out: &mut RowWriter) -> pygmy_storage::Result<bool> {
        let page = view.items(None, self.after, PAGE_LIMIT_MAX);
        for item in &page.rows {
            let mut row = ItemFileRow::from(ItemRow {
                id: item.id,
                title: item.title.to_string(),
                topic: item.topic.to_string(),
                price_cents: item.price_cents,
                stock: Some(item.on_hand()),
            });
            row.sku = item.sku.as_deref().map(str::to_owned);
            let metadata = Some(&item.metadata).filter(|metadata| !metadata.is_empty());
            row.metadata = metadata.map(|metadata| metadata.entries().collect());
            row.backorder_limit = item.backorder_limit.filter(|limit| *limit > 0);
            row.active = self.has_inactive.then_some(!item.is_inactive);
            row.track_stock = self.has_untracked.then_some(!item.is_untracked);
            row.customer_limit = Some(item.customer_limit).filter(|limit| *limit > 0);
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
#[doc(hidden)]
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

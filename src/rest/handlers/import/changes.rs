//! The changes of existing items that a dry run lists.

use std::sync::Arc;

use pygmy_client::api::{IMPORT_CHANGES_MAX, ImportChange, PreviewRow};
use pygmy_storage::{
    model::{Item, PutItemsRow},
    query::View,
};
use serde_json::Value;

use crate::item_fields::{OPTIONAL_COLUMNS, codes};

/// The existing item that a row is for.
pub(super) fn item_of<'a>(view: &'a View, row: &PutItemsRow) -> Option<&'a Arc<Item>> {
    if row.by_sku { view.item_with_sku(row.sku.as_deref()?) } else { view.item(row.id) }
}

/// Gives the rows for existing items the stock that these items keep.
pub(super) fn show_kept_stock(view: &View, preview: &mut [PreviewRow]) {
    for row in preview.iter_mut().filter(|row| row.stock.is_some()) {
        let item = match row.id {
            Some(id) => view.item(id),
            None => row.sku.as_deref().and_then(|sku| view.item_with_sku(sku)),
        };
        row.stock = item.map(|item| item.on_hand()).or(row.stock);
    }
}

/// A field with its old and its new value.
pub(super) type Difference = (&'static str, Value, Value);

/// The fields in which a row differs from its item. `stock`: the count that the item would get.
pub(super) fn differences(row: &PutItemsRow, item: &Item, stock: Option<u64>) -> Vec<Difference> {
    fn of<T: PartialEq + Into<Value>>(
        field: &'static str,
        old: T,
        new: Option<T>,
    ) -> Option<Difference> {
        new.filter(|new| *new != old).map(|new| (field, old.into(), new.into()))
    }
    let settled = match item.check_only_at_main().is_ok() {
        true => item.below_zero(),
        false => item.unbooked,
    };
    let required = [
        of("price_cents", item.price_cents, (!row.absent.price).then_some(row.price_cents)),
        of("title", &*item.title, (!row.absent.title).then_some(&row.title)),
        of("topic", &*item.topic, (!row.absent.topic).then_some(&row.topic)),
        of("stock", item.on_hand(), stock),
        // Even a count of 0 settles unbooked units.
        of(
            "committed",
            item.committed(),
            stock.filter(|units| *units == 0).map(|_| item.committed() - settled),
        ),
    ];
    let optional = OPTIONAL_COLUMNS.iter().map(|(name, old, new)| of(name, old(item), new(row)));
    required.into_iter().chain(optional).flatten().collect()
}

/// The codes that an item would gain, which depends on those of the other items.
pub(super) fn added_codes(view: &View, row: &PutItemsRow, item: &Item) -> Option<Difference> {
    let [old, new] = [item, &view.preview_codes(item, row.codes.as_ref()?).0].map(codes);
    (old != new).then(|| ("codes", old.join("|").into(), new.join("|").into()))
}

/// The first changes in the order of a report, and the number of all.
#[derive(Default)]
pub(super) struct Changes {
    /// Each with the amount by which it changes a price.
    first: Vec<(u64, ImportChange)>,
    count: u64,
    pub(super) has_title_price_or_stock: bool,
}

impl Changes {
    pub(super) fn add(&mut self, line: u64, item: &Item, (field, old, new): Difference) {
        self.count += 1;
        self.has_title_price_or_stock |= matches!(field, "title" | "price_cents" | "stock");
        let prices = old.as_u64().zip(new.as_u64()).filter(|_| field == "price_cents");
        let amount = prices.map_or(0, |(old, new)| old.abs_diff(new));
        // Rows arrive by line, so the new one follows those with the same amount.
        let place = self.first.partition_point(|(other, _)| *other >= amount);
        if place == IMPORT_CHANGES_MAX {
            return;
        }
        let mut change = ImportChange::default();
        (change.line, change.id) = (line, Some(item.id));
        (change.sku, change.title) = (item.sku.as_deref().map(Into::into), item.title.to_string());
        (change.field, change.old, change.new) = (field.to_owned(), old, new);
        self.first.insert(place, (amount, change));
        self.first.truncate(IMPORT_CHANGES_MAX);
    }

    /// The listed changes, and the number of the others.
    pub(super) fn finish(self) -> (Vec<ImportChange>, u64) {
        let left_out = self.count - self.first.len() as u64;
        (self.first.into_iter().map(|(_, change)| change).collect(), left_out)
    }
}

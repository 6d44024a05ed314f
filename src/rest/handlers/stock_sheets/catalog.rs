//! The items of a view, as the reader of files looks at them.

use pygmy_storage::{
    model::{Item, barcode},
    query::View,
};
use pygmy_table::stock::{Catalog, CatalogItem};

/// The items that are read at a time.
const PAGE_ITEMS: usize = 1000;

pub(super) struct Items<'a>(pub(super) &'a View);

impl Catalog for Items<'_> {
    fn item(&self, text: &str) -> Option<CatalogItem<'_>> {
        self.0.state.item_with_code(text).map(|item| described(item))
    }

    fn is_barcode(&self, code: &str) -> bool {
        barcode::is_barcode(code)
    }

    fn each_item(&self, visit: &mut dyn FnMut(CatalogItem<'_>)) {
        let mut after = None;
        loop {
            let page = self.0.items(None, after, PAGE_ITEMS);
            page.rows.iter().for_each(|item| visit(described(item)));
            after = page.next_after;
            if after.is_none() {
                return;
            }
        }
    }
}

fn described(item: &Item) -> CatalogItem<'_> {
    CatalogItem {
        id: item.id,
        sku: item.sku.as_deref(),
        title: &item.title,
        codes: item.further_codes(),
    }
}

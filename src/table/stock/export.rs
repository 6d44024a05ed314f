//! What an import knows about the export of another system: the SKU of each row, and the rows that
//! are different products. So a count finds the items that the import of the same file has created.

use std::collections::HashMap;

use super::header::{Columns, Field, NOT_STOCKED, only};
use crate::{
    Content, Options,
    cells::Cell,
    profiles::{Origin, Role, shopify_sku},
};

/// The longest row that the import is asked about.
const ROW_BYTES_MAX: usize = 1 << 20;

/// The names of the units on hand in Shopify's inventory, at the time of the export.
pub(super) const CURRENT: &str = "onhand onhandcurrent";

/// The export with a column for each location has no units on hand.
pub(super) const NEEDS_ALL_STATES: &str = "Shopify's available units lack those of unshipped \
                                           orders, so they are no count. Export the inventory \
                                           again with \"All states\".";

/// The SKU and the title of each line, as an import has them. `None` for an item without a SKU.
/// A line that it refuses or leaves out is missing.
pub(super) type Imported = HashMap<u64, Option<(String, String)>>;

impl Columns<'_> {
    pub(super) fn is_of_shop(&self) -> bool {
        self.profile.origin == Origin::Shop
    }

    /// Whether it is Shopify's export of the inventory, whose rows an import adds up.
    pub(super) fn is_inventory(&self) -> bool {
        self.profile.name == "shopify_inventory"
    }

    /// Reads the export of a catalog as an import does, unless the client names the SKU's column.
    pub(super) fn import(&mut self, bytes: &[u8]) -> Option<Imported> {
        if !self.is_of_shop() || self.is_inventory() || !self.with(Field::Sku).is_empty() {
            return None;
        }
        let mut options = Options::new(false, self.options.bytes_max, ROW_BYTES_MAX);
        (options.encoding, options.decimal) = (self.options.encoding, self.options.decimal);
        let (mut file, mut lines) = (crate::open(bytes, options).ok()?, Imported::new());
        while let Some(row) = file.next().ok()?.filter(|_| lines.len() <= self.options.rows_max) {
            if let Ok(Content::Item(item)) = row.content {
                lines.insert(row.line, item.sku.map(|sku| (sku, item.title.unwrap_or_default())));
            }
        }
        // Shopify's products have the available units, which are no count.
        let (imported, is_count) = (file.header().columns, self.profile.name != "shopify");
        let is_stock =
            |at: usize| imported.get(at).is_some_and(|it| it.field.as_deref() == Some("stock"));
        let stock = only(self.unmapped(|it| is_count && is_stock(it.at)));
        self.imported_stock = stock.and_then(Result::ok).map(|column| column.at);
        self.has_imported_skus = true;
        Some(lines)
    }

    /// The columns that tell the variants of a product apart, with their roles.
    pub(super) fn variant_columns(&self) -> Vec<(Role, usize)> {
        let open = self.unmapped(|_| true).into_iter().filter_map(|it| Some((it.role?, it.at)));
        open.filter(|(role, _)| matches!(role, Role::Handle | Role::Choice)).collect()
    }
}

/// The SKU that an import gives to a row of Shopify's inventory.
pub(super) fn inventory_sku(sku: &Cell<'_>, variant: Vec<(Role, &str)>) -> Cell<'static> {
    Cell { text: shopify_sku(&sku.text, variant).into(), kind: sku.kind }
}

/// Whether the location of a row does not carry its variant.
pub(super) fn is_not_stocked(units: &str, cells: &[Cell<'_>]) -> bool {
    let says_so = |text: &str| text.eq_ignore_ascii_case(NOT_STOCKED);
    says_so(units) || units.is_empty() && cells.iter().any(|cell| says_so(&cell.text))
}

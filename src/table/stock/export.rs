//! What an import knows about the export of another system: the SKU of each row, and the rows that
//! are different products. So a count finds the items that the import of the same file has created.

use std::collections::HashMap;

use super::header::{Field, Header, NOT_STOCKED, only};
use crate::{
    Content, Options,
    cells::Cell,
    folded,
    profiles::{Origin, Role, is_in, shopify_sku},
};

/// The longest row that the import is asked about.
const ROW_BYTES_MAX: usize = 1 << 20;

/// The export with a column for each location has no units on hand.
pub(super) const NEEDS_ALL_STATES: &str = "Shopify's available units lack those of unshipped \
                                           orders, so they are no count. Export the inventory \
                                           again with \"All states\".";

/// The SKU and the title of each line, as an import has them. `None` for an item without a SKU.
/// A line that it refuses or leaves out is missing.
pub(super) type Imported = HashMap<u64, Option<(String, String)>>;

impl Header<'_> {
    pub(super) fn is_of_shop(&self) -> bool {
        self.profile.origin == Origin::Shop
    }

    /// Whether it is Shopify's export of the inventory, whose rows an import adds up.
    pub(super) fn is_inventory(&self) -> bool {
        self.profile.name == "shopify_inventory"
    }

    /// The role that the profile gives to a column.
    pub(super) fn role(&self, at: usize) -> Option<Role> {
        self.profile.role_of(&folded(&self.names[at])).map(|(role, _)| role)
    }

    /// Reads the export of a catalog as an import does, unless the client names the SKU's column.
    pub(super) fn import(&mut self, bytes: &[u8]) -> Option<Imported> {
        if !self.is_of_shop() || self.is_inventory() || !self.mapped(Field::Sku).is_empty() {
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
        let columns = file.header().columns.into_iter().filter(|_| self.profile.name != "shopify");
        let stock = columns.enumerate().filter(|(_, it)| it.field.as_deref() == Some("stock"));
        let stock = stock.map(|(at, _)| at).filter(|at| self.open(|_, _| true).contains(at));
        self.imported_stock = only(stock.collect()).and_then(Result::ok);
        self.has_imported_skus = true;
        Some(lines)
    }

    /// The columns that tell the variants of a product apart, with their roles.
    pub(super) fn variant_columns(&self) -> Vec<(Role, usize)> {
        let open = self.open(|_, _| true).into_iter().filter_map(|at| Some((self.role(at)?, at)));
        open.filter(|(role, _)| matches!(role, Role::Handle | Role::Choice)).collect()
    }
}

/// The SKU that an import gives to a row of Shopify's inventory.
pub(super) fn inventory_sku(sku: &Cell<'_>, variant: Vec<(Role, &str)>) -> Cell<'static> {
    Cell { text: shopify_sku(&sku.text, variant).into(), kind: sku.kind }
}

/// Whether a column of Shopify's inventory has the units on hand at the time of the export.
pub(super) fn is_current(name: &str) -> bool {
    is_in("onhand onhandcurrent", &folded(name))
}

/// Whether the location of a row does not carry its variant.
pub(super) fn is_not_stocked(units: &str, cells: &[Cell<'_>]) -> bool {
    let says_so = |text: &str| text.eq_ignore_ascii_case(NOT_STOCKED);
    says_so(units) || units.is_empty() && cells.iter().any(|cell| says_so(&cell.text))
}

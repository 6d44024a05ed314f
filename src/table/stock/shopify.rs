//! The rows of Shopify's inventory export.

use crate::{
    cells::Cell,
    folded,
    profiles::{Role, is_in, is_shopify_inventory, shopify_sku},
};

/// The export with a column for each location has no units on hand.
pub(super) const NEEDS_ALL_STATES: &str = "Shopify's available units lack those of unshipped \
                                           orders, so they are no count. Export the inventory \
                                           again with \"All states\".";

/// The places of the columns that identify a variant without a SKU.
pub(super) struct Shopify(Vec<(Role, usize)>);

impl Shopify {
    pub(super) fn of(names: &[String]) -> Option<Self> {
        let names: Vec<_> = names.iter().map(|name| folded(name)).collect();
        let roles = names.iter().enumerate().filter_map(|(at, name)| match name.as_str() {
            "handle" => Some((Role::Handle, at)),
            "option1value" | "option2value" | "option3value" => Some((Role::Choice, at)),
            _ => None,
        });
        is_shopify_inventory(&names).then(|| Self(roles.collect()))
    }

    pub(super) fn sku(&self, sku: &Cell<'_>, cells: &[Cell<'_>]) -> Cell<'static> {
        let roles = self.0.iter().filter_map(|(role, at)| Some((*role, &*cells.get(*at)?.text)));
        Cell { text: shopify_sku(&sku.text, roles.collect()).into(), kind: sku.kind }
    }
}

/// Whether a column has the units on hand at the time of the export.
pub(super) fn is_current(name: &str) -> bool {
    is_in("onhand onhandcurrent", &folded(name))
}

/// Whether the location of a row does not carry its variant.
pub(super) fn is_not_stocked(units: &str, cells: &[Cell<'_>]) -> bool {
    let says_so = |text: &str| text.eq_ignore_ascii_case("not stocked");
    says_so(units) || units.is_empty() && cells.iter().any(|cell| says_so(&cell.text))
}

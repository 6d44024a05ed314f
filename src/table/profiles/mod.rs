//! The programs whose tables are known. A [`Profile`] recognizes one by its whole header, and says
//! what its columns, marks, variations and drafts mean.
//!
//! Its lists of names have the form that [`names`](crate::names) describes.

mod bigcommerce;
mod ebay;
mod etsy;
#[cfg(test)]
mod evidence_tests;
mod magento;
mod products;
mod row;
mod shopify;
#[cfg(test)]
mod table_tests;
#[cfg(test)]
mod tests;
mod tills;
mod variants;
mod vendure;
mod wix;
mod woocommerce;

pub(crate) use self::{
    products::Products,
    row::{Remark, SourceRow},
    shopify::shopify_sku,
    variants::{LastProduct, SharedTitles},
};
use crate::{fields::Field, names::is_in};

/// What is known about the tables of one program.
#[derive(Debug)]
pub(crate) struct Profile {
    /// Its name in the interface.
    pub(crate) name: &'static str,
    pub(crate) origin: Origin,
    /// Its header has one name of each of these lists.
    signs: &'static [&'static str],
    /// The columns that [`Profile::complete`] reads, with the fields that they feed. Their names
    /// are without digits.
    pub(crate) roles: &'static [(Role, Option<Field>, &'static str)],
    /// Its own names of fields. They rank above the usual ones, and an earlier entry above a later.
    pub(crate) fields: &'static [(Field, &'static str)],
    /// Whether a variant takes what it leaves empty from the product above it.
    pub(crate) inherits: bool,
    /// Keeps a product that other rows refer to. It sees the sample before any row is completed.
    pub(crate) keep: fn(&SourceRow<'_>, &mut Products),
    /// Rewrites a row so that it has the fields of one item. Errors: why the row is refused.
    pub(crate) complete: fn(&mut SourceRow<'_>, &Products) -> Result<Content, String>,
}

/// Who has written a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// It follows the interface of Pygmy, so a value that no item can have is an error.
    Own,
    /// Another shop, with its own item numbers. Columns that its profile does not know are no
    /// fields.
    Shop,
    /// A person or an unknown program. A column that may be a field needs a decision.
    Unknown,
}

/// What a row is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content {
    Item,
    /// A further picture, a translation, or a product that is sold as its variations.
    NoItem,
}

/// The meaning of a column that is not the value of a field as it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    /// The key that the rows of a product share.
    Handle,
    /// What distinguishes a variation.
    Choice,
    /// The number by which variations name their product.
    Number,
    /// `simple`, `variable`, `variation` and others.
    Kind,
    /// The product of a variation.
    Parent,
    /// The variations of a product.
    Children,
    /// The store view that the row translates the product for.
    View,
    /// The warehouse that the stock of the row is in.
    Location,
    /// The shop's own type of product.
    Type,
    /// The product's place in a taxonomy that all shops share.
    Taxonomy,
    Published,
    Status,
    /// Whether the shop counts the units.
    Tracked,
    /// Whether a setting of the whole shop replaces `Tracked`.
    TrackedByDefault,
    /// Whether the product is a physical one.
    Shipped,
    InStock,
    /// The units at one location.
    Count,
    /// What a variation costs more than its product.
    Surcharge,
    /// A count that replaces the exported one.
    NewCount,
    /// Whether the shop sells beyond its stock.
    Backorders,
    /// A reduced price, which can begin later or have ended.
    SalePrice,
    /// The currency of the price.
    Currency,
    /// No field, whatever its name suggests.
    Unused,
}

impl Role {
    /// Whether it tells the items of a file apart, so that no `map` removes it.
    pub(crate) fn groups_rows(self) -> bool {
        use Role::{Children, Choice, Handle, Kind, Location, Number, Parent, View};
        matches!(self, Handle | Choice | Number | Kind | Parent | Children | View | Location)
    }
}

/// Any table that no other profile recognizes.
const TABLE: Profile = Profile {
    name: "table",
    origin: Origin::Unknown,
    signs: &[],
    roles: &[
        (Role::Currency, None, "currency currencycode wahrung devise moneda valuta"),
        (
            Role::Choice,
            Some(Field::Title),
            "option optionvalue optionvalues variant variante size color colour große grosse \
             farbe taille couleur talla maat kleur",
        ),
        (
            Role::Location,
            None,
            "location locationname locationid warehouse warehouseid bin shelf store storeid outlet \
             branch room lagerort lagerplatz standort filiale emplacement ubicacion \
             almacen locatie",
        ),
    ],
    fields: &[],
    inherits: true,
    keep: |_, _| {},
    complete: |row, _| {
        row.name_choices();
        Ok(Content::Item)
    },
};

/// A table with the names of the interface.
pub(crate) const PYGMY: Profile = Profile { name: "pygmy", origin: Origin::Own, ..TABLE };

/// The catalog of the legacy API, whose `Cost` is what the customer pays.
const LEGACY: Profile =
    Profile { name: "legacy", origin: Origin::Own, fields: &[(Field::Price, "cost")], ..TABLE };

/// The shops, in the order in which they are tried.
pub(crate) const SHOPS: [&Profile; 12] = [
    &shopify::INVENTORY,
    &shopify::PRODUCTS,
    &woocommerce::PRODUCTS,
    &magento::PRODUCTS,
    &tills::SQUARE,
    &tills::LIGHTSPEED,
    &wix::PRODUCTS,
    &etsy::LISTINGS,
    &tills::LOYVERSE,
    &ebay::LISTINGS,
    &vendure::PRODUCTS,
    &bigcommerce::PRODUCTS,
];

impl Profile {
    /// Whether any person or program may have written such a table.
    pub(crate) fn is_generic(&self) -> bool {
        self.signs.is_empty()
    }

    /// The role of the column with a folded name, and the field that it feeds.
    pub(crate) fn role_of(&self, name: &str) -> Option<(Role, Option<Field>)> {
        let word = name.replace(|c: char| c.is_ascii_digit(), "");
        let known = self.roles.iter().find(|(.., names)| is_in(names, &word));
        known.map(|(role, field, _)| (*role, *field))
    }

    /// The profile of a folded header. `is_own`: it has only the names of the interface.
    pub(crate) fn of(is_own: bool, folded: &[String]) -> &'static Self {
        let has = |list: &str| folded.iter().any(|name| is_in(list, name));
        let is_legacy = |name: &String| is_in("itemnumber title topic cost stock", name);
        if is_own {
            &PYGMY
        } else if has("itemnumber") && folded.iter().all(is_legacy) {
            &LEGACY
        } else {
            let shop = SHOPS.into_iter().find(|shop| shop.signs.iter().all(|list| has(list)));
            shop.unwrap_or(&TABLE)
        }
    }
}

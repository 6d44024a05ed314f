//! The column of the SKUs in a catalog that has it under no known name.
//!
//! Names say which columns may have it, and the values choose among them: a key tells the rows
//! apart, so a column of barcodes with many gaps yields to a full one.

use super::{Columns, TableColumn, names};
use crate::{
    chooser::{CHOICES_MAX, NO_COLUMN, Question, likeliest},
    fields::Field,
    profiles::Origin,
    skus,
};

/// Names that may mean the SKU. They are no parts, because longer ones have other meanings.
const SKU_NAMES: &str = "nr no number nummer code ref ean";
/// These parts count only in the name of a column whose values are a key.
const KEY_PARTS: &str = "defaultcode reference referencia riferimento code codigo codice nummer";
/// Parts of the names of keys that mean a group of items, or their place.
const GROUP_PARTS: &str = "parent group categor tax tarif hscode url slug";

impl TableColumn {
    /// Whether its name says that its codes are not the SKUs of this shop.
    fn has_foreign_codes(&self) -> bool {
        let foreign = [skus::SUPPLIER_PARTS, skus::BARCODE_PARTS, GROUP_PARTS];
        foreign.iter().any(|parts| self.has_part(parts))
    }

    fn may_be_own_key(&self) -> bool {
        self.values.is_key && !self.has_foreign_codes()
    }
}

impl Columns {
    /// The likeliest of these columns, if its name says so.
    pub(super) fn guess_sku<'a>(&self, columns: &[&'a TableColumn]) -> Option<&'a TableColumn> {
        let by_name = |columns: &[&'a TableColumn]| {
            let named = || columns.iter().copied().find(|column| column.is(SKU_NAMES));
            likeliest(columns, names::of(Field::Sku).parts).or_else(named)
        };
        let keys: Vec<_> = columns.iter().copied().filter(|it| it.may_be_own_key()).collect();
        let has_rival = keys.iter().any(|it| it.values.are_codes());
        let is_outranked =
            |it: &TableColumn| has_rival && it.has_foreign_codes() && !it.values.is_key;
        by_name(&keys)
            .or_else(|| likeliest(&keys, KEY_PARTS))
            .or_else(|| by_name(columns).filter(|it| !is_outranked(it)))
    }

    /// Asks whether the titles are to be the SKUs, although a column is unknown. The answer leaves
    /// no column out, because another question may offer that column for its own field.
    pub(super) fn ask_for_key(&self) -> Question {
        let text = "The column \"sku\" is missing. Unless another one has it, the titles become \
                    the SKUs.";
        let mut keys = self.unknown();
        keys.retain(|it| !it.has_foreign_codes() && it.values.are_codes());
        keys.sort_by_key(|it| !it.values.is_key);
        let Some(first) = keys.first() else {
            return Question::new(text.to_owned()).guess(NO_COLUMN, "sku");
        };
        let offers = keys.iter().take(CHOICES_MAX).map(|column| column.offer("it", "sku"));
        let none = format!(" If none has it, add map='{NO_COLUMN}=sku'.");
        let text = [text.to_owned()].into_iter().chain(offers).chain([none]).collect();
        Question::choice(text).guess(&first.name, "sku")
    }

    /// The columns that may have the SKUs of a catalog whose rows have numbers. Its items would
    /// otherwise be created without one.
    pub(super) fn overlooked_skus(&self) -> Vec<&TableColumn> {
        let is_numbered = self.has("/id") && self.has("/title") && self.has("/price_cents");
        if !is_numbered || self.has("/sku") || self.profile.origin != Origin::Unknown {
            return Vec::new();
        }
        let mut columns = self.unknown();
        columns.retain(|it| {
            it.may_be_own_key() && it.has_part("sku defaultcode internalref riferimentointerno")
        });
        columns
    }
}

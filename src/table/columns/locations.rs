//! The column of a catalog that says at which of the store's locations the stock of a row lies.

use std::collections::BTreeMap;

use super::Columns;
use crate::{
    profiles::{Origin, Role},
    short,
};

/// Parts of the names of such a column. `Made in` can name a location, too, where no goods are.
const PLACE_PARTS: &str = "location warehouse branch store shop outlet site source lager filiale";

#[derive(Debug, Clone)]
pub(crate) struct LocationColumn {
    pub(crate) at: usize,
    /// As [`ColumnMap::locations`](super::ColumnMap::locations).
    names: BTreeMap<String, String>,
}

impl LocationColumn {
    /// The location of a row that names none.
    pub(crate) const MAIN: &str = "main";

    /// The name of the location in a cell. Errors: why the row is refused.
    pub(crate) fn name(&self, text: &str) -> Result<&str, String> {
        let label = text.trim().to_ascii_lowercase();
        let name = self.names.get(&label).map(String::as_str);
        name.or(label.is_empty().then_some(Self::MAIN)).ok_or_else(|| {
            format!("is at {:?}, which is no location; add it with pygmy location set", short(text))
        })
    }
}

impl Columns {
    /// Finds it by its name and its values. A column of shelves or of other places only adds up.
    pub(super) fn find_locations(&mut self, names: &BTreeMap<String, String>) {
        if self.profile.origin == Origin::Shop || !self.has("/stock") {
            return;
        }
        let is_location = |value: &String| names.contains_key(&value.to_ascii_lowercase());
        let found = self.all.iter_mut().find(|it| {
            let is_place = it.role == Some(Role::Location) && !it.is_mapped
                || it.is_open() && it.has_part(PLACE_PARTS);
            is_place && it.values.first.iter().any(is_location)
        });
        if let Some(column) = found {
            column.role = Some(Role::Location);
            self.locations = Some(LocationColumn { at: column.at, names: names.clone() });
        }
    }
}

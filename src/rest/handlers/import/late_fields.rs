//! Leaves out the fields that a cluster cannot store yet, so that its files import as before.

use std::collections::BTreeSet;

use pygmy_storage::disk::{
    Level,
    level::{FACTS, SHIPPING_FLAGS, STOCKROOM},
};
use pygmy_table::OptionalFields;

/// A name, its feature level, and the function that removes a value and says if there was one.
type LateField = (&'static str, Level, fn(&mut OptionalFields) -> bool);

const ALL: [LateField; 3] = [
    ("requires_shipping", SHIPPING_FLAGS, |fields| fields.requires_shipping.take().is_some()),
    ("reorder_point", FACTS, |fields| fields.reorder_point.take().is_some()),
    ("codes", STOCKROOM, |fields| fields.codes.take().is_some()),
];

/// The fields of items that need a higher feature level than a cluster has.
#[derive(Debug, Clone, Default)]
pub struct LateFields {
    /// The level of the cluster. While it is unknown, all of the fields are late.
    pub level: Option<Level>,
    removed: BTreeSet<&'static str>,
}

impl LateFields {
    fn all(&self) -> impl Iterator<Item = LateField> + use<> {
        let level = self.level;
        ALL.into_iter().filter(move |(_, needed, _)| level < Some(*needed))
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.all().map(|(name, ..)| name)
    }

    /// Removes them from a row. Profiles and JSON set them even without a column.
    pub fn remove(&mut self, fields: &mut OptionalFields) {
        let found = self.all().filter(|(.., remove)| remove(fields));
        self.removed.extend(found.map(|(name, ..)| name));
    }

    /// A note for each field that a row has lost.
    pub fn notes(&self) -> Vec<String> {
        let note = |name| {
            format!(
                "{name} was left out, because the feature level of the cluster is too low. Import \
                 the file after the upgrade."
            )
        };
        self.names().filter(|name| self.removed.contains(name)).map(note).collect()
    }
}

//! Metadata: small maps from strings to strings that a shop keeps with its items, orders and
//! reservations. The store does not interpret them.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

/// The most entries of a [`Metadata`]. Part of the effect of commands, so it never changes.
pub const METADATA_ENTRIES_MAX: usize = 20;
/// The most bytes of a [`Metadata`], all keys and values together. Part of the effect of commands,
/// so it never changes.
pub const METADATA_BYTES_MAX: usize = 4_096;

/// Metadata: strings by key, sorted.
///
/// One allocation holds all entries, and `None` stands for no entries, because most records have
/// none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Metadata(
    #[serde(deserialize_with = "crate::disk::texts::shared_metadata")] Option<Arc<[Entry]>>,
);

/// A key and its value.
type Entry = (Box<str>, Box<str>);

/// Changes of a [`Metadata`], as in a JSON merge patch (RFC 7396): a key without a value is
/// removed.
pub type MetadataPatch = BTreeMap<String, Option<String>>;

impl Metadata {
    /// The entries, by key.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &str)> {
        let entries = self.0.as_deref().unwrap_or_default();
        entries.iter().map(|(key, value)| (&**key, &**value))
    }

    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// The metadata after a patch.
    #[must_use]
    pub fn patched(&self, patch: &MetadataPatch) -> Self {
        let mut entries: BTreeMap<&str, &str> = self.entries().collect();
        for (key, value) in patch {
            match value {
                Some(value) => entries.insert(key, value),
                None => entries.remove(key.as_str()),
            };
        }
        entries.into_iter().collect()
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.entries().count()
    }

    /// The bytes of all keys and values together.
    pub fn bytes(&self) -> usize {
        self.entries().map(|(key, value)| key.len() + value.len()).sum()
    }
}

/// The last value of a repeated key counts.
impl<K: Into<Box<str>>, V: Into<Box<str>>> FromIterator<(K, V)> for Metadata {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let entries = entries.into_iter().map(|(key, value)| (key.into(), value.into()));
        let sorted: BTreeMap<Box<str>, Box<str>> = entries.collect();
        Self((!sorted.is_empty()).then(|| sorted.into_iter().collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Record;

    fn patch(entries: &[(&str, Option<&str>)]) -> MetadataPatch {
        let entries =
            entries.iter().map(|(key, value)| ((*key).to_owned(), value.map(str::to_owned)));
        entries.collect()
    }

    #[test]
    fn patch_sets_and_removes_entries() {
        let before: Metadata = [("size", "M"), ("colour", "red")].into_iter().collect();
        assert_eq!(before.entries().collect::<Vec<_>>(), [("colour", "red"), ("size", "M")]);
        let after =
            before.patched(&patch(&[("size", None), ("colour", Some("blue")), ("x", None)]));
        assert_eq!(after.entries().collect::<Vec<_>>(), [("colour", "blue")]);
        let none = after.patched(&patch(&[("colour", None)]));
        assert_eq!(none, Metadata::default());
        assert!(none.is_empty() && !after.is_empty());
        assert_eq!((before.len(), before.bytes()), (2, "size".len() + 1 + "colour".len() + 3));
    }

    #[test]
    fn metadata_has_golden_bytes() {
        let bytes = |metadata: &Metadata| {
            let record = Record::of(metadata);
            assert_eq!(&record.decode::<Metadata>("it").unwrap(), metadata);
            record.bytes
        };
        assert_eq!(bytes(&Metadata::default()), [0]);
        assert_eq!(bytes(&[("k", "v")].into_iter().collect()), [1, 1, 1, b'k', 1, b'v']);
    }
}

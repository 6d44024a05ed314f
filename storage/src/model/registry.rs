//! Named records that belong to the cluster and not to the shop: its settings and its machines.
//!
//! The values are opaque here. A change names the version that it replaces (compare-and-swap), so
//! the rules of a record can live in its writer, and change without a feature level.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogIndex, Rejection};

/// The most bytes of all names and values. Each checkpoint writes all of them.
pub(crate) const REGISTRY_BYTES_MAX: usize = 512 << 10;

/// The value of a record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registered {
    /// The log index of its newest change.
    pub version: LogIndex,
    /// Its content.
    pub value: Arc<str>,
}

/// See [`Command::ChangeRegistry`](crate::model::Command::ChangeRegistry).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryChange {
    pub(crate) name: String,
    pub(crate) version: Option<LogIndex>,
    pub(crate) value: Option<Arc<str>>,
}

impl RegistryChange {
    /// Replaces the record if it has this version; `None` stands for a missing record in both.
    pub fn new(name: &str, version: Option<LogIndex>, value: Option<&str>) -> Self {
        Self { name: name.to_owned(), version, value: value.map(Arc::from) }
    }

    /// The bytes that the record takes afterwards.
    pub fn bytes(&self) -> usize {
        self.value.as_ref().map_or(0, |value| self.name.len() + value.len())
    }
}

/// All records of a store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registry(pub(crate) BTreeMap<String, Registered>);

impl Registry {
    /// The record with a name.
    pub fn get(&self, name: &str) -> Option<&Registered> {
        self.0.get(name)
    }

    pub(crate) fn apply(
        &mut self,
        change: &RegistryChange,
        index: LogIndex,
    ) -> Result<(), Rejection> {
        let current = self.get(&change.name).map(|record| record.version);
        if current != change.version {
            return Err(Rejection::VersionMismatch { current });
        }
        let others = self.0.iter().filter(|(name, _)| **name != change.name);
        let bytes: usize = others.map(|(name, record)| name.len() + record.value.len()).sum();
        if bytes + change.bytes() > REGISTRY_BYTES_MAX {
            return Err(Rejection::RegistryFull { limit: REGISTRY_BYTES_MAX as u64 });
        }
        match change.value.clone() {
            Some(value) => self.0.insert(change.name.clone(), Registered { version: index, value }),
            None => self.0.remove(&change.name),
        };
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn change_needs_the_current_version() {
        let mut registry = Registry::default();
        let stale = |current| Err(Rejection::VersionMismatch { current });
        assert_eq!(registry.apply(&RegistryChange::new("a", Some(1), None), 2), stale(None));
        registry.apply(&RegistryChange::new("a", None, Some("1")), 3).unwrap();
        assert_eq!(registry.apply(&RegistryChange::new("a", None, Some("2")), 4), stale(Some(3)));
        assert_eq!(registry.get("a"), Some(&Registered { version: 3, value: "1".into() }));
        registry.apply(&RegistryChange::new("a", Some(3), None), 5).unwrap();
        assert_eq!(registry, Registry::default());
    }

    #[test]
    fn records_share_one_limit() {
        let (mut registry, long) = (Registry::default(), "x".repeat(REGISTRY_BYTES_MAX - 1));
        registry.apply(&RegistryChange::new("a", None, Some(&long)), 1).unwrap();
        let refused = registry.apply(&RegistryChange::new("b", None, Some("")), 2);
        assert!(matches!(refused, Err(Rejection::RegistryFull { .. })));
        registry.apply(&RegistryChange::new("a", Some(1), Some(&long)), 3).unwrap();
    }
}

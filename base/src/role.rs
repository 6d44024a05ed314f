//! The roles of members. The log stores them, and facades route by them.

use serde::{Deserialize, Serialize};

/// A kind of reads that a member serves. Every member replicates everything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role {
    /// Reads of items.
    Catalog,
    /// Reads of orders.
    Order,
}

impl Role {
    /// The name in the configuration and the REST interface.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Catalog => "catalog",
            Self::Order => "order",
        }
    }

    /// The role of a name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Catalog, Self::Order].into_iter().find(|role| role.as_str() == name)
    }
}

//! A member of the cluster, as the Raft membership records it.

use std::{collections::BTreeSet, fmt};

pub use pygmy_base::role::Role;
use serde::{Deserialize, Serialize};

/// A Raft node id. It is never reused after its disk is lost: a node that lost its vote is a new
/// node.
pub type NodeId = u64;

/// A member of the cluster, as the Raft membership records it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Member {
    /// The member's name, unique in the cluster.
    pub name: String,
    /// The address of its REST interface, `host:port`.
    pub api: String,
    /// The address of its peer listener, `host:port`.
    pub peer: String,
    /// The reads that the facade sends to it.
    pub roles: BTreeSet<Role>,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.name, self.peer)
    }
}

/// A cluster's id: random, created when the cluster is bootstrapped, and sent with every peer call.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterId(pub [u8; 16]);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl fmt::Debug for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl ClusterId {
    /// Reads the form that `Display` writes.
    pub fn parse(text: &str) -> Option<Self> {
        let well_formed = text.len() == 32 && text.bytes().all(|b| b.is_ascii_hexdigit());
        let number = u128::from_str_radix(text, 16).ok().filter(|_| well_formed)?;
        Some(Self(number.to_be_bytes()))
    }
}

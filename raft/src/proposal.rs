//! A write on its way through Raft: the proposal, the log entry, the reply, and the errors.

use std::{fmt, sync::Arc};

use bytes::Bytes;
use pygmy_storage::{
    disk::{Added, Since},
    model::{Applied, Author, Command, KeyClaim, Order},
    query::Aftermath,
};
use serde::{Deserialize, Serialize};

use crate::member::{Member, NodeId};

/// A write as a follower forwards it to the leader, which adds the log time.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Proposed {
    /// The idempotency key.
    pub key: Option<KeyClaim>,
    /// The command.
    pub command: Command,
    /// The token that has sent it.
    #[serde(with = "Since::<15>")]
    pub author: Author,
}

/// The data of a log entry: an encoded [`pygmy_storage::model::Proposal`]. It stays encoded from
/// the proposer to the apply, so that log, network and cache copy only a reference to it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryData(pub Bytes);

impl fmt::Debug for EntryData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EntryData({} bytes)", self.0.len())
    }
}

impl fmt::Display for EntryData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The reply to a proposal: its outcome, and the orders that a response to the client needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    /// The outcome, the same on every replica.
    pub applied: Applied,
    /// The orders that the outcome names, in the same order.
    pub orders: Vec<Arc<Order>>,
    /// For a channel order. The leader reads it while the records are in the CPU's cache; a later
    /// reader would often need a view, which makes `apply` copy what it changes. A member that has
    /// forwarded the write gets none, and reads its own state.
    #[serde(skip)]
    pub aftermath: Option<Box<Aftermath>>,
}

impl From<Applied> for Reply {
    /// A reply with nothing but the outcome.
    fn from(applied: Applied) -> Self {
        Self { applied, orders: Vec::new(), aftermath: None }
    }
}

/// Why a write has no outcome.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum WriteError {
    /// No leader was found. The write was not applied.
    #[error("no leader could be found")]
    NoLeader,
    /// The receiver is not the leader. The write was not applied.
    #[error("the node does not lead; the leader is {:?}", .0.leader)]
    NotLeader(NotLeader),
    /// Leadership was lost while the write was in flight. It may have been applied, or be applied
    /// later.
    #[error("leadership was lost while the write was in flight")]
    LeadershipLost,
    /// No outcome within the deadline. The write may have been applied, or be applied later.
    #[error("no outcome in time")]
    Timeout,
    /// The queue is full, or the leader's disk does not complete writes. The write was not applied.
    #[error("too many writes wait")]
    Overloaded,
    /// The node is shutting down. The write was not applied.
    #[error("the node is shutting down")]
    ShuttingDown,
    /// The write needs a higher feature level than the cluster has. It was not applied.
    #[error("this needs feature level {}, and the cluster has {}", .0.needed, .0.cluster)]
    LevelTooLow(#[serde(with = "Added::<2>")] LevelTooLow),
    /// There is no disk space for the write. It was not applied.
    #[error("the disk of {} is full", .0.members)]
    DiskFull(#[serde(with = "Added::<3>")] DiskFull),
}

/// See [`WriteError::DiskFull`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskFull {
    /// The names of the members whose disks are full.
    pub members: String,
}

/// See [`WriteError::LevelTooLow`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LevelTooLow {
    /// The level that the write needs.
    pub needed: u8,
    /// The cluster's level.
    pub cluster: u8,
}

impl WriteError {
    /// Whether the write was certainly not applied, and will not be.
    pub fn not_applied(&self) -> bool {
        match self {
            Self::NoLeader
            | Self::NotLeader(_)
            | Self::Overloaded
            | Self::ShuttingDown
            | Self::LevelTooLow(_)
            | Self::DiskFull(_) => true,
            Self::LeadershipLost | Self::Timeout => false,
        }
    }

    pub(crate) fn disk_full(members: &str) -> Self {
        Self::DiskFull(DiskFull { members: members.to_owned() })
    }
}

/// The receiver is not the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotLeader {
    /// The leader, as far as the receiver knows.
    pub leader: Option<(NodeId, Member)>,
}

//! What the cluster remembers of its scheduled backups, so that they do not end unnoticed.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use crate::{
    Node,
    registry::{self, Record},
};

/// Its parts name their cluster, because a restored one inherits the record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackupRecord {
    pub newest: Option<Newest>,
    pub writers: Vec<Writer>,
}

/// The newest backup of the cluster's schedule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Newest {
    pub cluster: String,
    pub target: String,
    /// The id of the member that wrote it.
    pub member: u64,
    pub written: SystemTime,
}

/// A member with a schedule in its file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writer {
    pub cluster: String,
    pub id: u64,
    pub name: String,
}

impl Record for BackupRecord {
    const NAME: &'static str = "backups";
}

impl BackupRecord {
    /// The record, as far as a node has applied the log. An unreadable one counts as empty.
    pub fn of(node: &Node) -> Self {
        registry::get(&node.read_views().registry()).map(|(record, _)| record).unwrap_or_default()
    }

    /// The newest backup of the schedule of a node's own cluster.
    pub(crate) fn newest_of(node: &Node) -> Option<Newest> {
        let cluster = node.cluster()?.to_string();
        Self::of(node).newest.filter(|newest| newest.cluster == cluster)
    }
}

//! The cluster and its verification.

use serde::{Deserialize, Serialize};

use crate::api::{Check, ClusterStatus, HashAt, Member, VerificationReport};

/// `GET /v1/cluster`.
///
/// [`ClusterStatus`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Cluster {
    /// The cluster's id, generated at bootstrap.
    pub cluster_id: String,
    /// Name of the leader, if one is known.
    pub leader: Option<String>,
    /// The Raft term.
    pub term: u64,
    /// Whether maintenance is on, as far as the answering member has applied the log.
    #[serde(default)]
    pub maintenance: bool,
    /// All members.
    pub members: Vec<Member>,
}

impl ClusterStatus {
    /// The cluster with the fields that later versions added, and an empty `health`.
    #[doc(hidden)]
    pub fn new(cluster: Cluster, level: u8, available_level: u8, warnings: Vec<String>) -> Self {
        let Cluster { cluster_id, leader, term, maintenance, members } = cluster;
        Self {
            cluster_id,
            leader,
            term,
            maintenance,
            level,
            available_level,
            members,
            warnings,
            health: Vec::new(),
            archive: None,
        }
    }
}

impl From<ClusterStatus> for Cluster {
    fn from(status: ClusterStatus) -> Self {
        let ClusterStatus { cluster_id, leader, term, maintenance, members, .. } = status;
        Self { cluster_id, leader, term, maintenance, members }
    }
}

/// `GET /v1/verify`: a replica's comparison of its state with one that it derived a second time.
///
/// [`VerificationReport`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Verification {
    /// The member that checked itself.
    pub node: String,
    /// The log index of the checked state.
    pub index: u64,
    /// Whether every check passed.
    pub ok: bool,
    /// The state hash at `index`, as hex. Equal on every replica at the same index.
    pub state_hash: String,
    /// State hashes at fixed earlier indexes, newest last. They compare replicas at different
    /// indexes.
    pub hash_ring: Vec<HashAt>,
    /// The checks.
    pub checks: Vec<Check>,
}

impl VerificationReport {
    /// The report with the fields that later versions added.
    #[doc(hidden)]
    pub fn new(verification: Verification, cluster_id: String) -> Self {
        let Verification { node, index, ok, state_hash, hash_ring, checks } = verification;
        Self { node, cluster_id, index, ok, state_hash, hash_ring, checks }
    }
}

impl From<VerificationReport> for Verification {
    fn from(report: VerificationReport) -> Self {
        let VerificationReport { node, index, ok, state_hash, hash_ring, checks, .. } = report;
        Self { node, index, ok, state_hash, hash_ring, checks }
    }
}

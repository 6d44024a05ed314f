//! The purge of erased data from the files of the members.

use serde::{Deserialize, Serialize};

/// The reply to `POST /v1/cluster/purge`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Purge {
    /// Its log index. It removes the data that was erased before this index.
    pub index: u64,
}

/// The reply to `GET /v1/cluster/purge`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PurgeStatus {
    /// The log index of the newest purge; null if none was started.
    pub index: Option<u64>,
    /// Whether every member has finished that purge, and no later erasure waits. False if none was
    /// started.
    pub done: bool,
    /// Whether data was erased after its start, and waits for the next purge.
    #[serde(default)]
    pub erasure_waits: bool,
    /// All members, by id.
    pub members: Vec<MemberPurge>,
}

/// The progress of one member in a [`PurgeStatus`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MemberPurge {
    /// Its name.
    pub name: String,
    /// Its node id.
    pub id: u64,
    /// Whether it is running and takes part in the cluster.
    pub up: bool,
    /// The log index of the newest purge that it has finished; null if it has finished none, or
    /// does not answer.
    pub finished_index: Option<u64>,
    /// The step of its running purge, or why that is postponed. The text is for people.
    pub step: Option<String>,
}

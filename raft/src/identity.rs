//! The identity of a node: its name, node id and cluster. Written once, before the node first takes
//! part in a cluster.

use pygmy_storage::{
    Result,
    disk::{self, Level, Since, Volume, codec},
};
use serde::{Deserialize, Serialize};

use crate::member::{ClusterId, NodeId};

const FILE: &str = "identity";

/// The identity that a data directory holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The member's name.
    pub name: String,
    /// The node id.
    pub node_id: NodeId,
    /// The cluster.
    pub cluster: ClusterId,
    /// The highest feature level that the cluster was seen to have. It is read before anything
    /// else, so that a version that does not support it refuses the directory untouched.
    #[serde(with = "Since::<2>")]
    pub level: Level,
}

impl Identity {
    /// Records a higher feature level.
    pub(crate) fn record_level(volume: &dyn Volume, level: Level) -> Result<()> {
        match Self::load(volume)? {
            Some(identity) if identity.level < level => Self { level, ..identity }.store(volume),
            Some(_) | None => Ok(()),
        }
    }

    /// Reads the identity in a volume, if it has one.
    pub fn load(volume: &dyn Volume) -> Result<Option<Self>> {
        match disk::read_file(volume, FILE)? {
            Some(bytes) => codec::unseal(&bytes, "the node's identity").map(Some),
            None => Ok(None),
        }
    }

    /// Writes the identity and syncs it.
    pub fn store(&self, volume: &dyn Volume) -> Result<()> {
        disk::write_file(volume, FILE, &codec::seal(self))
    }
}

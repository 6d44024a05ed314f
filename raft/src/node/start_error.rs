//! Why a node cannot start, and what its operator can do.

use crate::peer::wire::NameInUse;

/// Why a node cannot start, or must not take part in the cluster.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The log is damaged.
    #[error(
        "the log of this node is damaged ({location}/db/log): {source}.\n\
         It may lack votes or entries that this node has acknowledged, so the node must not take \
         part any more. If the cluster has other members, move the directory away and start this \
         node with `--join`: it then joins as a new member and gets all data from them. Otherwise \
         move the directory to DIR, keep a copy of it, and save its last checkpoint with \
         `pygmy backup --data DIR FILE`, which may lack the newest orders. Then run \
         `pygmy restore FILE`, with this node's `--config`, or its `--single` and `--data`"
    )]
    LogDamaged {
        /// The data directory.
        location: String,
        /// The damage.
        #[source]
        source: pygmy_storage::Error,
    },
    /// The state is lost, and the log was purged too far to rebuild it.
    #[error(
        "the state and every snapshot in {location} are lost ({damage}), and the log begins only \
         after index {purged}. Move the directory away and start this node again with `--join`: it \
         then joins as a new member and gets all data from the others. Without other members, \
         restore a backup"
    )]
    StateLost {
        /// The data directory.
        location: String,
        /// The damage to state and snapshots.
        damage: String,
        /// The newest purged index.
        purged: u64,
    },
    /// The directory is empty, but the cluster exists.
    #[error(
        "{location} has no data of {name}, but cluster {cluster} exists and may rely on votes and \
         entries of this node. If the data is in another directory, correct `data_dir`; a relative \
         path starts at the working directory. If the data is lost, start the node again with \
         `--join`: it then joins as a new member and gets all data from the others"
    )]
    DataGone {
        /// The data directory.
        location: String,
        /// The member's name.
        name: String,
        /// The cluster.
        cluster: String,
    },
    /// The directory belongs to another member.
    #[error(
        "the data directory {location} belongs to {found}, not to {wanted}; check [node] name and \
         data_dir"
    )]
    OtherNode {
        /// The data directory.
        location: String,
        /// The name of the member that it belongs to.
        found: String,
        /// The name of this member.
        wanted: String,
    },
    /// A restore into the directory was interrupted.
    #[error(
        "{location} is incomplete: `pygmy restore` was interrupted there. Run it again, with the \
         same file or another one; it starts from the beginning. Or move the directory away"
    )]
    UnfinishedRestore {
        /// The data directory.
        location: String,
    },
    /// A member belongs to another cluster.
    #[error(
        "{name} belongs to another cluster; check the addresses, or reset the one that is wrong"
    )]
    OtherCluster {
        /// The member's name.
        name: String,
    },
    /// The configuration does not list this member.
    #[error("{name} is not among the [[cluster.members]] of its own configuration")]
    NotListed {
        /// The member's name.
        name: String,
    },
    /// A member with the same name is up.
    #[error("cannot join the cluster: {0}")]
    NameInUse(NameInUse),
    /// The other members refuse this node.
    #[error("{0}")]
    Refused(String),
    /// Reading or writing failed.
    #[error(transparent)]
    Storage(#[from] pygmy_storage::Error),
    /// openraft refuses the configuration or the stored data.
    #[error("Raft cannot start: {0}")]
    Raft(String),
}

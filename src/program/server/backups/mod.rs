//! The background tasks that write backups and the archive.

mod archive;
mod conditions;
mod export;
mod schedule;
mod standby;
mod unencrypted;
mod writers;

use std::{sync::Arc, time::Duration};

use pygmy_raft::production::Node;
use tokio::sync::watch;

use self::standby::Duty;
use super::supervise::supervise;
use crate::config::NodeConfig;

/// The time for which a shutdown waits for the last segment of the archive.
const FINISH_TIMEOUT: Duration = Duration::from_secs(3);

/// The running tasks of a node.
pub(super) struct Backups {
    stop: watch::Sender<bool>,
}

impl Backups {
    pub(super) fn start(node: &Arc<Node>, config: &NodeConfig) -> Self {
        let (own, data_dir) = (config.storage.backup_schedule(), &config.node.data_dir);
        supervise(node, "the list of backup writers", writers::run(node.clone(), own.is_some()));
        supervise(node, "the check of encrypt_to", unencrypted::warn(node.clone(), own.is_some()));
        if own.is_some() {
            let task = schedule::run(node.clone(), own, data_dir.clone());
            supervise(node, "the backup schedule of this member", task);
        }
        let task = schedule::run(node.clone(), None, data_dir.clone());
        supervise(node, "the backup schedule of the cluster", task);
        let probe = |duty| standby::run(node.clone(), duty, data_dir.clone());
        supervise(node, "the test of archive_to", probe(Duty::Archive));
        supervise(node, "the test of backup_to", probe(Duty::Backups));
        let (stop, stopping) = watch::channel(false);
        supervise(node, "the archive", archive::run(node.clone(), data_dir.clone(), stopping));
        Self { stop }
    }

    /// Archives the last entries. Call it when the node accepts no more writes.
    pub(super) async fn finish(self) {
        self.stop.send_replace(true);
        if tokio::time::timeout(FINISH_TIMEOUT, self.stop.closed()).await.is_err() {
            tracing::warn!("the last entries were not archived before the shutdown");
        }
    }
}

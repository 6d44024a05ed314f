//! Starts a purge after an erasure, so that the erased data leaves the log and all other files.

use std::{
    sync::{Arc, Weak},
    time::Duration,
};

use pygmy_raft::production::{self, Node};
use pygmy_rest::cluster_settings;
use pygmy_storage::model::Command;

const CHECK_INTERVAL: Duration = Duration::from_secs(2);
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// An archive that is further behind counts as unreachable.
const ARCHIVE_LAG_MAX_MS: u64 = 10_000;

/// Runs until the node shuts down.
pub(super) async fn run(node: Weak<Node>) {
    while let Some(node) = node.upgrade().filter(|node| !node.is_draining()) {
        if node.is_leader() && node.has_recovered() {
            start_if_due(&node).await;
        }
        drop(node);
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn start_if_due(node: &Arc<Node>) {
    let now_ms = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap_or(0);
    if !node.peek(|state| state.is_purge_due(now_ms)).unwrap_or(false) {
        return;
    }
    if is_archive_behind(node) {
        node.warn(
            "erased data stays in the members' files until the archive has caught up, because a \
             purge would leave a gap there; mend the archive, or run `pygmy purge`"
                .to_owned(),
        );
    } else if let Err(error) = production::write(node, Command::Purge(()), WRITE_TIMEOUT).await {
        // The next check repeats it.
        tracing::debug!(%error, "cannot start the purge of erased data");
    }
}

fn is_archive_behind(node: &Node) -> bool {
    let has_archive = cluster_settings::current(node).is_ok_and(|all| all.archive_to.is_some());
    let is_current = node.archive().is_some_and(|progress| {
        progress.restorable.is_some() && progress.lag_ms <= ARCHIVE_LAG_MAX_MS
    });
    has_archive && !is_current
}

//! Warns of backups or an archive without a key, until the operator has set or declined one.
//!
//! The settings refuse such a target. But it may be older than that rule, or in a member's file.

use std::{sync::Arc, time::Duration};

use pygmy_raft::production::Node;
use pygmy_rest::cluster_settings::{self, is_encryption_undecided};

/// Shorter than the time for which the status shows a warning.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Runs until the node shuts down. `has_schedule` says whether the member's file has a target.
pub(super) async fn warn(node: Arc<Node>, has_schedule: bool) {
    while !node.is_draining() {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Ok(settings) = cluster_settings::current(&node) else { continue };
        let has_target = settings.backup_to.is_some() || settings.archive_to.is_some();
        let writes_files = has_schedule || has_target && node.is_leader();
        if writes_files && node.has_recovered() && is_encryption_undecided(&settings) {
            node.warn(
                "backups or the archive are written without encryption; run `pygmy cluster \
                 settings --set encrypt_to=KEY`, or decline a key with encrypt_to=none"
                    .to_owned(),
            );
        }
    }
}

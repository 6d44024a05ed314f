//! Passes the setting `preferred_leaders` to the node, which knows no settings of the cluster.

use std::{sync::Weak, time::Duration};

use pygmy_raft::production::Node;
use pygmy_rest::cluster_settings;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Runs until the node shuts down.
pub(super) async fn follow(node: Weak<Node>) {
    while let Some(node) = node.upgrade().filter(|node| !node.is_draining()) {
        if let Ok(settings) = cluster_settings::current(&node) {
            node.prefer_leaders(settings.preferred_leaders.into_iter().collect());
        }
        drop(node);
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

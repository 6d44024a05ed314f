//! Recovery after a restart: reads are refused until the state is as new as before. In a new
//! cluster they also wait for its first feature level and policy.
//!
//! Premise 6 of [`node::requests::read_index`](crate::node::requests::read_index).

use std::{sync::Weak, time::Duration};

use openraft::{metrics::WaitError, type_config::TypeConfigExt};

use crate::{environment::Environment, node::Node, peer::Transport, types::TypeConfig};

/// The interval of log messages while the node recovers.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The interval of checks whether the node has caught up with a leader.
const CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// Allows reads once the state is at least as new as any that this node showed before the restart.
/// The node may have applied entries above the commit index that its log had synced.
pub(super) async fn await_recovery<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    loop {
        let raft = match node.upgrade() {
            Some(node) => node.raft.clone(),
            None => return,
        };
        match raft.wait_for_recovery(Some(LOG_INTERVAL)).await {
            Ok(_) => break,
            // The Raft core has stopped, so the node cannot catch up.
            Err(WaitError::ShuttingDown) => return,
            Err(WaitError::Timeout(..)) => {
                let Some(node) = node.upgrade() else { return };
                let index = node.read_views.applied();
                tracing::info!(index, "recovering: waiting for a leader with a quorum");
            }
        }
    }
    // openraft is satisfied with a commit index from an earlier term. This node may have shown a
    // newer state. The leader first opens the cluster, so a client that has read can use its
    // feature level and its policy.
    while let Some(node) = node.upgrade() {
        if node.staleness().is_some() && node.is_open() && node.standing.recover() {
            tracing::info!(index = node.view().index(), "caught up; reads are served");
            return;
        }
        if node.is_draining() {
            return;
        }
        drop(node);
        TypeConfig::<E>::sleep(CHECK_INTERVAL).await;
    }
}

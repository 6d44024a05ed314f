//! Transfers leadership to another voter.

use std::time::Duration;

use openraft::{async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};

use super::{Node, cluster_events::LeaderExit};
use crate::{
    environment::{Environment, millis},
    member::NodeId,
    network::Transport,
    types::TypeConfig,
};

/// The timeout of a leadership transfer.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

impl<E: Environment, T: Transport> Node<E, T> {
    /// Transfers leadership to the most caught-up voter, and waits until another node leads.
    pub async fn transfer_leadership(&self) {
        let all: Vec<NodeId> = self.members().into_iter().map(|(id, ..)| id).collect();
        self.transfer_leadership_to(&all).await;
    }

    /// Transfers leadership to the most caught-up voter among some members.
    pub(super) async fn transfer_leadership_to(&self, members: &[NodeId]) {
        let until = TypeConfig::<E>::now() + TRANSFER_TIMEOUT;
        let Some(to) = self.start_transfer(members).await else { return };
        tracing::info!(to, "transferring leadership");
        let mut metrics = self.raft.server_metrics();
        loop {
            let leader = metrics.borrow_and_update().current_leader;
            if leader.is_some_and(|id| id != self.id()) {
                tracing::info!(leader, "transferred leadership");
                return;
            }
            let left = until - TypeConfig::<E>::now().min(until);
            let changed = TypeConfig::<E>::timeout(left, metrics.changed()).await;
            if !matches!(changed, Ok(Ok(()))) {
                tracing::warn!("leadership transfer timed out");
                return;
            }
        }
    }

    /// Makes the most caught-up voter among some members start an election, and returns its id.
    /// `None` if no such voter is up, or if this node does not lead.
    pub(super) async fn start_transfer(&self, members: &[NodeId]) -> Option<NodeId> {
        if !self.is_leader() {
            return None;
        }
        let target = self.most_caught_up_voter(members)?;
        self.record_leader_exit(self.id(), LeaderExit::Transferred);
        if let Err(error) = self.raft.trigger().transfer_leader(target).await {
            tracing::warn!(%error, "the Raft core stopped before the leadership transfer");
            return None;
        }
        Some(target)
    }

    /// Drained members are left out: they would transfer leadership again.
    pub(super) fn most_caught_up_voter(&self, among: &[NodeId]) -> Option<NodeId> {
        let status = self.leader_status().ok()?;
        let window = millis(self.settings.failure_window);
        status
            .members
            .into_iter()
            .filter(|m| m.voter && m.id != self.id() && among.contains(&m.id))
            .filter(|m| m.last_heard_ms.is_some_and(|silent_ms| silent_ms <= window))
            .filter(|m| !self.member_health(m.id).is_some_and(|health| health.drained))
            .max_by_key(|m| m.matched_index)
            .map(|m| m.id)
    }
}

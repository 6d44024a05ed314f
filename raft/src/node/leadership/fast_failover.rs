//! Fast fail-over: replaces a leader whose process has exited, without waiting for the election
//! timeout.
//!
//! When a process exits, its connections close, and its operating system refuses new ones. Together
//! they prove the exit, about half a second before an election timeout would suggest it. If the
//! whole host fails, there is no such signal, and the election timeout applies. Safety does not
//! depend on this detection: a candidate still needs the votes of a quorum, and each voter must
//! have lost the leader itself.

use std::{sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use openraft::{
    async_runtime::watch::WatchReceiver, raft::TransferLeaderRequest, type_config::TypeConfigExt,
};

use super::cluster_events::LeaderExit;
use crate::{
    environment::Environment,
    member::NodeId,
    node::Node,
    peer::Transport,
    types::{TypeConfig, alias::Vote},
};

/// The interval of connection attempts. An exiting process may close its listener after its
/// connections.
const PROBE_INTERVAL: Duration = Duration::from_millis(5);
/// A leader that does not refuse connections within this time is running, or its host is
/// unreachable.
const PROBE_TIMEOUT: Duration = Duration::from_millis(200);
/// The delay between the candidacies of two members, so that they do not split the votes.
const CANDIDATE_DELAY: Duration = Duration::from_millis(30);
/// A refused pre-vote is retried up to `RETRIES_MAX` times with exponential back-off, because other
/// members may detect the exit later. After that, the election timeout has passed as well.
const RETRY_DELAY: Duration = Duration::from_millis(10);
const RETRIES_MAX: u32 = 6;

impl<E: Environment, T: Transport> Node<E, T> {
    /// Handles the end of a connection on which a member made its calls. If the member was the
    /// leader and its process has exited, this node starts an election.
    pub fn peer_disconnected(self: Arc<Self>, caller: NodeId) -> BoxFuture<'static, ()> {
        // Boxed and owned: the compiler cannot prove the nested futures `Send` otherwise.
        Box::pin(async move {
            // A leader has several connections, and all of them close.
            let Ok(_running) = self.leadership.failover_running.try_lock() else { return };
            let old_vote = self.raft.server_metrics().borrow_watched().vote;
            let was_leader = old_vote.committed && old_vote.leader_id.node_id == caller;
            if !was_leader || caller == self.id() || self.is_draining() {
                return;
            }
            if self.has_exited(caller).await && self.admitted().await.is_ok() {
                self.run_for_leader(old_vote).await;
            }
        })
    }

    async fn has_exited(&self, member: NodeId) -> bool {
        let address = self.members().into_iter().find(|(id, ..)| *id == member);
        let Some((id, member, _)) = address else { return false };
        let refused = async {
            while !self.transport.is_refused(&member.peer).await {
                TypeConfig::<E>::sleep(PROBE_INTERVAL).await;
            }
        };
        let has_exited = TypeConfig::<E>::timeout(PROBE_TIMEOUT, refused).await.is_ok();
        if has_exited {
            self.record_leader_exit(id, LeaderExit::Stopped);
        }
        has_exited
    }

    /// Starts elections until this node's vote changes: another member is a candidate or leads, or
    /// this node has won the pre-vote.
    async fn run_for_leader(&self, old_vote: Vote) {
        let old_leader = old_vote.leader_id.node_id;
        // A message about a leadership transfer to another member ends the old leader's lease in
        // openraft: this node may start an election and vote for others.
        let end_lease = TransferLeaderRequest::new(old_vote, old_leader, None);
        if self.raft.handle_transfer_leader(end_lease).await.is_err() {
            return; // The Raft core has stopped.
        }
        // Of several candidates in one term, openraft prefers the greatest id.
        let preferred =
            self.members().into_iter().filter(|(id, _, voter)| *voter && *id > self.id());
        let preferred = preferred.filter(|(id, ..)| *id != old_leader).count();
        let delay = CANDIDATE_DELAY * u32::try_from(preferred).unwrap_or(u32::MAX);
        TypeConfig::<E>::sleep(delay).await;
        let mut metrics = self.raft.server_metrics();
        let mut retry_delay = RETRY_DELAY;
        for _ in 0..RETRIES_MAX {
            // The pre-vote fails if the other members still hear from the leader.
            if metrics.borrow_and_update().vote != old_vote
                || !self.may_campaign()
                || self.raft.trigger().elect(true).await.is_err()
            {
                return;
            }
            let vote_changes = async {
                while metrics.changed().await.is_ok()
                    && metrics.borrow_and_update().vote == old_vote
                {}
            };
            if TypeConfig::<E>::timeout(retry_delay, vote_changes).await.is_ok() {
                return;
            }
            retry_delay *= 2;
        }
    }
}

//! Reads, and the proof that linearizable reads are linearizable.
//!
//! A linearizable read first gets a *read index* from the leader, then waits until this replica has
//! applied the log up to it (ReadIndex, Raft dissertation, 6.4). One round gets the index for all
//! reads that are queued when it begins. No step depends on a clock.
//!
//! The leader confirms a read index in one of two ways:
//!
//! - A quorum acknowledges heartbeats that were sent after the round began.
//! - One other voter reports its vote, where it and the leader are a quorum. This saves the round
//!   of heartbeats in a cluster of two or three.
//!
//! # Proof
//!
//! Let `L` be the leader that confirms the read index `r`, and `e` an entry that was visible before
//! the read began: its writer had the reply, or a replica had shown a state that contains it. To
//! show: the index of `e` is at most `r`. Leaders are ordered by term, then by node id.
//!
//! **Premises**, and the code that keeps them:
//!
//! 1. The round begins after the reads that it serves, and the votes that confirm it are read after
//!    that: [`run_rounds`], `read_index_round`, and `read_index` in the facade.
//! 2. `L` and the voters that confirm the round are a quorum of every configuration in force: both
//!    of a joint one, and the newest in the log even if it is not committed: `read_index_with`.
//! 3. An entry of the leader's own term is committed: [`read_index_of_two`].
//! 4. A restarted leader does not count. It still has its vote, but its commit index may be lower
//!    than before, because that is not synced: `Promised::vote_is_new`, and `enable_leader_restore`
//!    in `raft_config`.
//! 5. Votes and commit indexes are recorded before any message or state shows them:
//!    `LogStore::promised`, and `peer::commit_index` for those that the leader sends.
//! 6. A restarted replica serves no reads before it has recovered: `recovery::await_recovery`.
//!
//! **The leader that committed `e` was**
//!
//! - *later than `L`*: impossible. A quorum voted for the first leader after `L` before `e` was
//!   visible, so before the read began. It shares a member with the quorum that confirmed the round
//!   (premise 2; Raft keeps the quorums of successive configurations overlapping). That member had
//!   recorded the later vote (premise 5), and could not confirm `L` afterwards (premise 1).
//! - *`L` itself*: `L` recorded that `e` is committed before `e` was visible (premise 5), has not
//!   restarted since (premise 4), and read `r` later (premise 1).
//! - *earlier than `L`*: the log of `L` has contained `e` since its election (Raft paper, leader
//!   completeness), before all entries of its own term. One of these is committed (premise 3), so
//!   `r` is greater than the index of `e`.
//!
//! A read shows committed entries only, so no later read can miss what it has shown. Premise 6 is
//! for reads without a read index: a restarted replica may have lost the newest commit index, and
//! would show an older state than before.

use std::{
    collections::BTreeSet,
    pin::pin,
    sync::{Arc, Weak},
    time::Duration,
};

use futures_util::future::{Either, select};
use openraft::{
    ReadPolicy,
    async_runtime::watch::WatchReceiver,
    raft::linearizable_read::LinearizerOption,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use pygmy_storage::{query::View, state::State};
use tokio::sync::{mpsc, oneshot};

use super::Node;
use crate::{
    coalesce::coalesce,
    environment::{Environment, millis},
    log_store::Promised,
    member::NodeId,
    peer::{
        Transport,
        call::call,
        quorum::is_quorum,
        wire::{PeerRequest, PeerResponse},
    },
    proposal::NotLeader,
    sabotage,
    types::{TypeConfig, alias::Vote},
};

/// The most reads that share one round.
const ROUND_READS_MAX: usize = 4096;
/// The timeout of one round.
const ROUND_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the leader waits for the vote of one member. Then it also starts a round of heartbeats,
/// and the first result counts.
const SINGLE_VOTE_TIMEOUT: Duration = Duration::from_millis(50);
/// The pause before a failed round is retried.
const ROUND_RETRY: Duration = Duration::from_millis(20);

/// How fresh a read must be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// It contains every write that was confirmed before the read began.
    Linearizable,
    /// It contains the log up to this index.
    AtIndex(u64),
    /// It contains every write that was confirmed earlier than this long ago. `None` sets no bound.
    Stale(Option<Duration>),
}

/// Why a read has no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No leader confirmed a read index in time.
    #[error("no leader could be found")]
    NoLeader,
    /// The replica did not apply the log up to the required index in time.
    #[error("the replica did not reach index {wanted} in time; it is at {have}")]
    Behind {
        /// The required index.
        wanted: u64,
        /// The newest applied index.
        have: u64,
    },
    /// The state of the replica is older than the read allows.
    #[error("the state of the replica is {staleness_ms:?} ms old")]
    TooStale {
        /// Its age; `None` if it is unknown.
        staleness_ms: Option<u64>,
    },
    /// The node was restarted, and its state may be older than one that it has shown before.
    #[error("the replica has been restarted and has not caught up yet")]
    Recovering,
    /// The queue is full.
    #[error("too many reads wait")]
    Overloaded,
    /// The node is shutting down.
    #[error("the node is shutting down")]
    ShuttingDown,
}

/// The sender of a read index, for a read that waits for it.
pub(super) type PendingRead = oneshot::Sender<Result<u64, NotLeader>>;

impl<E: Environment, T: Transport> Node<E, T> {
    /// Gives a state of the required freshness.
    pub async fn read(
        &self,
        freshness: Freshness,
        deadline: Duration,
    ) -> Result<Arc<View>, ReadError> {
        self.await_fresh(freshness, deadline).await?;
        self.newest_view()
    }

    /// The state after [`await_fresh`](Self::await_fresh).
    pub fn newest_view(&self) -> Result<Arc<View>, ReadError> {
        self.read_views.checked_view().ok_or(ReadError::ShuttingDown)
    }

    /// Like [`newest_view`](Self::newest_view), but cheaper for later writes. `read` delays them,
    /// so it must only clone a few records.
    pub fn peek<R>(&self, read: impl FnOnce(&State) -> R) -> Result<R, ReadError> {
        self.read_views.peek(read).ok_or(ReadError::ShuttingDown)
    }

    /// Waits until the state has the required freshness.
    pub async fn await_fresh(
        &self,
        freshness: Freshness,
        deadline: Duration,
    ) -> Result<(), ReadError> {
        if !self.has_recovered() {
            // Recovery is usually short, so waiting is better for the client than a retry.
            let until = TypeConfig::<E>::now() + deadline;
            while !self.has_recovered() {
                if TypeConfig::<E>::now() >= until || self.is_draining() {
                    return Err(ReadError::Recovering);
                }
                TypeConfig::<E>::sleep(ROUND_RETRY).await;
            }
        }
        match freshness {
            Freshness::Stale(None) => Ok(()),
            Freshness::Stale(Some(bound)) => match self.staleness() {
                Some(staleness) if staleness <= bound => Ok(()),
                staleness => {
                    let staleness_ms = staleness.map(millis);
                    Err(ReadError::TooStale { staleness_ms })
                }
            },
            Freshness::AtIndex(index) => {
                if self.read_views.applied().unwrap_or(0) < index {
                    self.request_commit_index();
                }
                self.wait_for(index, TypeConfig::<E>::now() + deadline).await
            }
            Freshness::Linearizable if sabotage::active(sabotage::NO_READ_INDEX) => Ok(()),
            Freshness::Linearizable => self.read_linearizable(deadline).await,
        }
    }

    async fn read_linearizable(&self, deadline: Duration) -> Result<(), ReadError> {
        let until = TypeConfig::<E>::now() + deadline;
        loop {
            let (read, index) = oneshot::channel();
            self.read_index.try_send(read).map_err(|_| ReadError::Overloaded)?;
            match TypeConfig::<E>::timeout_at(until, index).await {
                Ok(Ok(Ok(index))) => return self.wait_for(index, until).await,
                Ok(Ok(Err(_)) | Err(_)) if !self.is_draining() => {
                    TypeConfig::<E>::sleep(ROUND_RETRY).await;
                }
                Ok(_) => return Err(ReadError::ShuttingDown),
                Err(_) => return Err(ReadError::NoLeader),
            }
            if TypeConfig::<E>::now() >= until {
                return Err(ReadError::NoLeader);
            }
        }
    }

    /// Starts a round without waiting for it. A leader that gets a request for a read index also
    /// sends its commit index to the caller at once. If the queue is full, a round is due anyway.
    fn request_commit_index(&self) {
        let (read, _) = oneshot::channel();
        drop(self.read_index.try_send(read));
    }

    async fn wait_for(&self, index: u64, until: InstantOf<TypeConfig<E>>) -> Result<(), ReadError> {
        if self.read_views.applied() >= Some(index) {
            return Ok(());
        }
        let reached = TypeConfig::<E>::timeout_at(until, self.read_views.wait_for(index)).await;
        let have = || self.read_views.applied().unwrap_or(0);
        reached.map_err(|_| ReadError::Behind { wanted: index, have: have() })
    }

    /// Gets a read index, on this node if it leads, otherwise from the leader.
    async fn read_index_round(&self) -> Result<u64, NotLeader> {
        match self.leader_id() {
            Some(id) if id == self.id() => self.read_index_as_leader().await,
            Some(id) => {
                let peer = self.recorded_peer(id).ok_or(NotLeader { leader: None })?;
                // Premise 1: this vote is read after the reads began.
                let Some(vote) = self.vote() else { return Err(NotLeader { leader: None }) };
                let request = PeerRequest::<E>::ReadIndex(vote);
                let Self { transport, credentials, .. } = self;
                let reply = call(transport, credentials, id, &peer, &request, ROUND_TIMEOUT).await;
                match reply {
                    Ok(PeerResponse::ReadIndex(result)) => result,
                    Ok(_) | Err(_) => Err(NotLeader { leader: None }),
                }
            }
            None => Err(NotLeader { leader: None }),
        }
    }

    /// A read index confirmed by this leader and the vote of one other member, if they are a
    /// quorum.
    async fn read_index_by_single_vote(&self) -> Option<u64> {
        let other = self.last_heard_voter()?;
        let request = PeerRequest::<E>::GetVote;
        let Self { transport, credentials, .. } = self;
        let peer = &self.recorded_peer(other)?;
        match call(transport, credentials, other, peer, &request, ROUND_TIMEOUT).await {
            Ok(PeerResponse::GetVote(Some(vote))) => self.read_index_with(other, vote),
            Ok(_) | Err(_) => None,
        }
    }

    /// The voter that this leader last heard from, if two members can be a quorum.
    fn last_heard_voter(&self) -> Option<NodeId> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters = metrics.membership_config.membership().get_joint_config();
        // During a change of the members, a round of heartbeats confirms the read index.
        let [voters] = &voters[..] else { return None };
        if !(2..=3).contains(&voters.len()) {
            return None;
        }
        let heard = metrics.heartbeat.as_ref()?;
        let others = voters.iter().copied().filter(|id| *id != self.id());
        let times = others.filter_map(|id| Some((**heard.get(&id)?.as_ref()?, id)));
        times.max().map(|(_, id)| id)
    }

    /// The address of a member's peer listener, as the membership has it.
    fn recorded_peer(&self, id: NodeId) -> Option<String> {
        let metrics = self.raft.server_metrics();
        metrics.borrow_watched().membership_config.get_node(&id).map(|member| member.peer.clone())
    }

    async fn read_index_as_leader(&self) -> Result<u64, NotLeader> {
        let mut single_vote = pin!(self.read_index_by_single_vote());
        match TypeConfig::<E>::timeout(SINGLE_VOTE_TIMEOUT, single_vote.as_mut()).await {
            Ok(Some(index)) => Ok(index),
            Ok(None) => self.read_index_by_quorum().await,
            Err(_) => match select(single_vote, Box::pin(self.read_index_by_quorum())).await {
                Either::Left((Some(index), _)) => Ok(index),
                Either::Left((None, round)) => round.await,
                Either::Right((result, _)) => result,
            },
        }
    }

    /// A read index confirmed by a round of heartbeats. openraft keeps premises 2 and 3.
    async fn read_index_by_quorum(&self) -> Result<u64, NotLeader> {
        let round = self.raft.get_read_linearizer(LinearizerOption::from(ReadPolicy::ReadIndex));
        match TypeConfig::<E>::timeout(ROUND_TIMEOUT, round).await {
            Ok(Ok(linearizer)) => Ok(linearizer.read_log_id().index()),
            Ok(Err(error)) => {
                tracing::debug!(%error, "a read index round failed");
                let leader = error
                    .forward_to_leader()
                    .and_then(|to| to.leader_id.zip(to.leader_node.clone()));
                Err(NotLeader { leader })
            }
            Err(_) => Err(NotLeader { leader: None }),
        }
    }

    /// This node's current vote. It comes from the log store, so that a read costs no iteration of
    /// the Raft core's loop.
    pub(super) fn vote(&self) -> Option<Vote> {
        self.log.promised().vote
    }

    /// A read index confirmed by this leader and one other member, which had this vote after the
    /// reads began. `None` if they are not enough.
    fn read_index_with(&self, other: NodeId, vote: Vote) -> Option<u64> {
        let mut promised = self.log.promised();
        promised.committed = promised.committed.max(self.commit_index.newest_sent());
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let membership = &metrics.membership_config;
        // Premise 2: the metrics may not have the newest configuration yet.
        if promised.membership > membership.log_id().as_ref().map(|id| id.index) {
            return None;
        }
        let voters = membership.membership().get_joint_config();
        read_index_of_two(promised, voters, self.id(), other, vote)
    }

    /// A read index for reads of another member, which had this vote after they began. If that vote
    /// is not enough, the request joins the rounds of this node's own reads.
    pub(super) async fn read_index_for_peer(
        &self,
        from: NodeId,
        vote: Vote,
    ) -> Result<u64, NotLeader> {
        // The member must apply the log up to the read index, so it needs the commit index now.
        self.commit_index.release(from);
        if let Some(index) = self.read_index_with(from, vote) {
            return Ok(index);
        }
        if !self.is_leader() {
            return Err(NotLeader { leader: self.leader() });
        }
        let (read, index) = oneshot::channel();
        if self.read_index.try_send(read).is_err() {
            return Err(NotLeader { leader: None });
        }
        index.await.unwrap_or(Err(NotLeader { leader: None }))
    }
}

/// The read index that the votes of the leader and one other member confirm. `None` if a premise of
/// the [proof](self) does not hold.
fn read_index_of_two(
    promised: Promised,
    voters: &[BTreeSet<NodeId>],
    leader: NodeId,
    other: NodeId,
    vote: Vote,
) -> Option<u64> {
    // Premise 4.
    let leads = promised.vote == Some(vote) && promised.vote_is_new;
    if !leads || !vote.is_committed() || vote.leader_id().node_id != leader {
        return None;
    }
    // Premise 3.
    let committed = promised.committed?;
    if committed.committed_leader_id() != vote.leader_id() {
        return None;
    }
    // Premise 2.
    is_quorum(voters, leader, other).then_some(committed.index)
}

/// Runs ReadIndex rounds, one after the other, until the node is dropped. Each serves all reads
/// that are queued when it begins. Premise 1: a read that arrives during a round waits for the next
/// one, because the current round may have begun before a write that the read must contain.
pub(super) async fn run_rounds<E: Environment, T: Transport>(
    node: Weak<Node<E, T>>,
    mut queue: mpsc::Receiver<PendingRead>,
) {
    let mut reads = Vec::new();
    while queue.recv_many(&mut reads, ROUND_READS_MAX).await > 0 {
        coalesce(&mut reads, ROUND_READS_MAX, || queue.try_recv().ok()).await;
        let Some(node) = node.upgrade() else { return };
        let result = node.read_index_round().await;
        for read in reads.drain(..) {
            // The receiver is gone if the read timed out.
            let _ = read.send(result.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::alias::{LeaderId, LogId};

    const LEADER: NodeId = 1;
    const OTHER: NodeId = 2;

    /// The state of a leader that can confirm a read index.
    fn leader() -> Promised {
        Promised {
            vote: Some(Vote::new_committed(7, LEADER)),
            vote_is_new: true,
            committed: Some(LogId::new(LeaderId { term: 7, node_id: LEADER }, 100)),
            membership: None,
        }
    }

    fn index(promised: Promised, voters: &[&[NodeId]], vote: Vote) -> Option<u64> {
        let voters: Vec<BTreeSet<_>> =
            voters.iter().map(|ids| ids.iter().copied().collect()).collect();
        read_index_of_two(promised, &voters, LEADER, OTHER, vote)
    }

    #[test]
    fn read_index_needs_quorum_of_every_configuration() {
        let vote = Vote::new_committed(7, LEADER);
        assert_eq!(index(leader(), &[&[1, 2, 3]], vote), Some(100));
        assert_eq!(index(leader(), &[&[1, 2]], vote), Some(100));
        assert_eq!(index(leader(), &[&[1, 2, 3, 4]], vote), None);
        assert_eq!(index(leader(), &[&[1, 2, 3], &[3, 4, 5]], vote), None, "joint");
        assert_eq!(index(leader(), &[&[1, 3, 4]], vote), None, "the other member is no voter");
    }

    #[test]
    fn read_index_needs_committed_entry_of_same_term() {
        let three: &[&[NodeId]] = &[&[1, 2, 3]];
        for vote in
            [Vote::new_committed(8, 3), Vote::new(7, LEADER), Vote::new_committed(6, LEADER)]
        {
            assert_eq!(index(leader(), three, vote), None, "{vote}");
        }
        let vote = Vote::new_committed(7, LEADER);
        let earlier = LogId::new(LeaderId { term: 6, node_id: LEADER }, 100);
        for committed in [None, Some(earlier)] {
            assert_eq!(index(Promised { committed, ..leader() }, three, vote), None);
        }
    }

    #[test]
    fn restarted_leader_confirms_no_read_index() {
        let restarted = Promised { vote_is_new: false, ..leader() };
        assert_eq!(index(restarted, &[&[1, 2, 3]], Vote::new_committed(7, LEADER)), None);
    }
}

//! Read indexes, and the proof that linearizable reads are linearizable.
//!
//! A *read index* is the leader's commit index, once a quorum has confirmed that it still leads
//! (ReadIndex, Raft dissertation, 6.4). One round gets the index for all reads that are queued when
//! it begins. No step depends on a clock.
//!
//! A voter confirms a round by reporting its vote: in its reply to a `GetVote` of that round, or in
//! its own request for a read index. openraft's rounds of heartbeats are not used, so the proof
//! does not depend on how openraft matches replies with appends.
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
//! 3. An entry of the leader's own term is committed: [`confirmed_index`].
//! 4. A restarted leader does not count. It still has its vote, but its commit index may be lower
//!    than before, because that is not synced: `Promised::vote_is_new`. Besides, openraft never
//!    continues a term after a restart.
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

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::{
    async_runtime::watch::WatchReceiver,
    type_config::{TypeConfigExt, alias::InstantOf},
};
use pygmy_base::coalesce::coalesce;
use tokio::sync::{mpsc, oneshot};

use crate::{
    environment::Environment,
    log_store::Promised,
    member::NodeId,
    node::Node,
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
/// How long the leader waits for a reply, before it asks the other voters, too.
const REPLY_AWAITED: Duration = Duration::from_millis(50);
/// The interval at which a round asks all voters, to find the quickest ones again.
const ASK_ALL_INTERVAL: Duration = Duration::from_secs(1);

/// The sender of a read index, for a read that waits for it.
pub(super) type PendingRead = oneshot::Sender<Result<u64, NotLeader>>;

/// The voters that have confirmed the last round. The next one asks them first, and usually needs
/// no others.
struct Quickest<E: Environment> {
    voters: Vec<NodeId>,
    chosen_at: InstantOf<TypeConfig<E>>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Gets a read index, on this node if it leads, otherwise from the leader.
    async fn read_index_round(&self, quickest: &mut Quickest<E>) -> Result<u64, NotLeader> {
        match self.leader_id() {
            Some(id) if id == self.id() => {
                self.read_index_as_leader(quickest).await.ok_or(NotLeader { leader: None })
            }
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

    /// The address of a member's peer listener, as the membership has it.
    fn recorded_peer(&self, id: NodeId) -> Option<String> {
        let metrics = self.raft.server_metrics();
        metrics.borrow_watched().membership_config.get_node(&id).map(|member| member.peer.clone())
    }

    /// Asks voters for their votes, until those that have this node's vote are a quorum with it.
    async fn read_index_as_leader(&self, quickest: &mut Quickest<E>) -> Option<u64> {
        if sabotage::active(sabotage::TRUST_LATE_REPLIES) {
            let began = TypeConfig::<E>::now();
            TypeConfig::<E>::sleep(ROUND_TIMEOUT / 10).await;
            let age = self.quorum_age(&self.raft.metrics().borrow_watched())?;
            let is_confirmed = age <= TypeConfig::<E>::now() - began;
            return self.log.promised().committed.filter(|_| is_confirmed).map(|id| id.index);
        }
        // A leader whose Raft core has stopped still has its vote.
        self.raft.metrics().borrow_watched().running_state.as_ref().ok()?;
        let vote = self.vote()?;
        if self.log.promised().committed.is_none_or(|id| id.leader_id != vote.leader_id) {
            // Premise 3 holds as soon as the first entry of this new leader is applied.
            let applied = self.read_views.wait_for(self.log.last_index()?);
            drop(TypeConfig::<E>::timeout(REPLY_AWAITED, applied).await);
        }
        let (mut asked, now) = (std::mem::take(&mut quickest.voters), TypeConfig::<E>::now());
        if now >= quickest.chosen_at + ASK_ALL_INTERVAL {
            asked.clear();
            quickest.chosen_at = now;
        }
        let mut replies: FuturesUnordered<_> = asked.iter().map(|id| self.vote_of(*id)).collect();
        let mut failed = Vec::new();
        loop {
            if let Some(index) = self.read_index_with(&quickest.voters, vote) {
                return Some(index);
            }
            match TypeConfig::<E>::timeout(REPLY_AWAITED, replies.next()).await {
                Ok(Some((voter, its_vote))) if its_vote == Some(vote) => {
                    quickest.voters.push(voter);
                    continue;
                }
                Ok(Some((voter, _))) => failed.push(voter),
                Ok(None) => {}
                // These may confirm it now, while the others stay silent.
                Err(_) => replies.extend(failed.drain(..).map(|voter| self.vote_of(voter))),
            }
            for voter in self.voters().into_iter().flatten() {
                if voter != self.id() && !asked.contains(&voter) {
                    asked.push(voter);
                    replies.push(self.vote_of(voter));
                }
            }
            let is_late = TypeConfig::<E>::now() >= now + ROUND_TIMEOUT;
            if replies.is_empty() || is_late || self.vote() != Some(vote) {
                return None;
            }
        }
    }

    /// A member with the vote that it has during this call, if it answers.
    async fn vote_of(&self, member: NodeId) -> (NodeId, Option<Vote>) {
        let Some(peer) = self.recorded_peer(member) else { return (member, None) };
        let (Self { transport, credentials, .. }, request) = (self, PeerRequest::<E>::GetVote);
        match call(transport, credentials, member, &peer, &request, ROUND_TIMEOUT).await {
            Ok(PeerResponse::GetVote(vote)) => (member, vote),
            Ok(_) | Err(_) => (member, None),
        }
    }

    /// This node's current vote. It comes from the log store, so that a read costs no iteration of
    /// the Raft core's loop.
    pub(in crate::node) fn vote(&self) -> Option<Vote> {
        self.log.promised().vote
    }

    /// A read index confirmed by this leader and other members, which had this vote after the
    /// reads began. `None` if they are not enough.
    fn read_index_with(&self, others: &[NodeId], vote: Vote) -> Option<u64> {
        let mut promised = self.log.promised();
        promised.committed = promised.committed.max(self.requests.commit_index.newest_sent());
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let membership = &metrics.membership_config;
        // Premise 2: the metrics may not have the newest configuration yet.
        if promised.membership > membership.log_id().as_ref().map(|id| id.index) {
            return None;
        }
        let voters = membership.membership().get_joint_config();
        confirmed_index(promised, voters, self.id(), others, vote)
    }

    /// A read index for reads of another member, which had this vote after they began. If that vote
    /// is not enough, the request joins the rounds of this node's own reads.
    pub(super) async fn read_index_for_peer(
        &self,
        from: NodeId,
        vote: Vote,
    ) -> Result<u64, NotLeader> {
        // The member must apply the log up to the read index, so it needs the commit index now.
        self.requests.commit_index.release(from);
        if let Some(index) = self.read_index_with(&[from], vote) {
            return Ok(index);
        }
        if !self.is_leader() {
            return Err(NotLeader { leader: self.leader() });
        }
        let (read, index) = oneshot::channel();
        if self.requests.read_index.try_send(read).is_err() {
            return Err(NotLeader { leader: None });
        }
        index.await.unwrap_or(Err(NotLeader { leader: None }))
    }
}

/// The read index that the votes of the leader and other members confirm. `None` if a premise of
/// the [proof](self) does not hold.
fn confirmed_index(
    promised: Promised,
    voters: &[BTreeSet<NodeId>],
    leader: NodeId,
    others: &[NodeId],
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
    is_quorum(voters, |id| id == leader || others.contains(&id)).then_some(committed.index)
}

/// Runs ReadIndex rounds, one after the other, until the node is dropped. Each serves all reads
/// that are queued when it begins. Premise 1: a read that arrives during a round waits for the next
/// one, because the current round may have begun before a write that the read must contain.
pub(super) async fn run_rounds<E: Environment, T: Transport>(
    node: Weak<Node<E, T>>,
    mut queue: mpsc::Receiver<PendingRead>,
) {
    let mut reads = Vec::new();
    let mut quickest = Quickest { voters: Vec::new(), chosen_at: TypeConfig::<E>::now() };
    while queue.recv_many(&mut reads, ROUND_READS_MAX).await > 0 {
        coalesce(&mut reads, ROUND_READS_MAX, || queue.try_recv().ok()).await;
        let Some(node) = node.upgrade() else { return };
        let result = node.read_index_round(&mut quickest).await;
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
        confirmed_index(promised, &voters, LEADER, &[OTHER], vote)
    }

    #[test]
    fn read_index_needs_quorum_of_every_configuration() {
        let vote = Vote::new_committed(7, LEADER);
        assert_eq!(index(leader(), &[&[1, 2, 3]], vote), Some(100));
        assert_eq!(index(leader(), &[&[1, 2]], vote), Some(100));
        assert_eq!(index(leader(), &[&[1, 2, 3, 4]], vote), None);
        assert_eq!(index(leader(), &[&[1, 2, 3], &[3, 4, 5]], vote), None, "joint");
        assert_eq!(index(leader(), &[&[1, 3, 4]], vote), None, "the other member is no voter");
        let joint = [BTreeSet::from([1, 2, 3]), BTreeSet::from([3, 4, 5])];
        for (others, index) in [(&[2, 4][..], None), (&[4, 5], None), (&[3, 5], Some(100))] {
            assert_eq!(confirmed_index(leader(), &joint, LEADER, others, vote), index);
        }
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

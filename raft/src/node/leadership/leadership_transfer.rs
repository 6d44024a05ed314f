//! Transfers leadership to another voter: on request, and when another one is better suited.
//!
//! A leader accepts no writes from the start of a transfer, so a failed one costs an election
//! timeout. Hence a transfer begins only if its target is [able to commit](super::commit_probe),
//! and the voters that are up can elect it. An automatic one also needs a target with a lower
//! [`Handicap`], so leadership cannot circle, and it backs off.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Weak,
    time::Duration,
};

use openraft::{
    async_runtime::watch::WatchReceiver, raft::VoteRequest, type_config::TypeConfigExt,
};

use super::cluster_events::LeaderExit;
use crate::{
    backoff::Backoff,
    disk_state::DiskState,
    environment::{Environment, millis},
    member::NodeId,
    node::{Node, after, health::clock_check::is_off},
    peer::{Transport, quorum::has_quorum, wire::HelloReply},
    sabotage,
    types::TypeConfig,
};

/// The timeout of a leadership transfer.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a leader whose disk hangs waits for the outcomes of writes in flight, before it
/// transfers leadership.
const OUTCOMES_TIMEOUT: Duration = Duration::from_secs(1);
/// The interval of checks whether another voter is better suited.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The shortest and the longest pause between two automatic transfers of one node.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(8);

/// The reasons against a member as the leader. Each outweighs all that follow it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Handicap {
    disk_hangs: bool,
    is_no_voter: bool,
    disk_is_full: bool,
    /// It can neither build a snapshot nor answer the retries of old orders.
    is_damaged: bool,
    is_drained: bool,
    disk_is_low: bool,
    clock_is_off: bool,
    has_archive_fault: bool,
    /// See [`preference`](super::preference).
    is_not_preferred: bool,
}

impl Handicap {
    /// Whether a better suited member is only preferred, so that nothing is wrong with this one.
    fn differs_only_in_preference(self, better: Self) -> bool {
        Self { is_not_preferred: better.is_not_preferred, ..self } == better
    }

    /// The weightiest reason that a better suited member does not share.
    fn reason(self, better: Self) -> &'static str {
        let reasons = [
            (self.disk_hangs, better.disk_hangs, "its disk does not complete writes"),
            (self.is_no_voter, better.is_no_voter, "it is no voter any more"),
            (self.disk_is_full, better.disk_is_full, "its disk is full"),
            (self.is_damaged, better.is_damaged, "its state database is damaged"),
            (self.is_drained, better.is_drained, "it is drained"),
            (self.disk_is_low, better.disk_is_low, "its disk is nearly full"),
            (self.clock_is_off, better.clock_is_off, "its clock is off"),
            (self.has_archive_fault, better.has_archive_fault, "it cannot write the archive"),
        ];
        let differing = reasons.into_iter().find(|(own, other, _)| own != other);
        differing.map_or("another member is preferred", |(.., reason)| reason)
    }
}

/// The voters that may get leadership.
type Candidates = BTreeMap<NodeId, Handicap>;

impl<E: Environment, T: Transport> Node<E, T> {
    /// Transfers leadership to the best suited voter that is able to commit and not drained, and
    /// waits until another node leads.
    pub async fn transfer_leadership(&self) {
        self.transfer_leadership_to(|_| true).await;
    }

    /// Like [`transfer_leadership`](Self::transfer_leadership), among some members. Returns whether
    /// a transfer began.
    pub(in crate::node) async fn transfer_leadership_to(
        &self,
        is_wanted: impl Fn(NodeId) -> bool,
    ) -> bool {
        let mut candidates = self.candidates();
        candidates.retain(|id, handicap| is_wanted(*id) && !handicap.is_drained);
        let has_begun = self.start_transfer(&candidates).await.is_some();
        if has_begun {
            self.await_successor().await;
        }
        has_begun
    }

    /// Completes a request for a vote. If a leader has asked for the election, its followers need
    /// not wait for the end of its lease. The request has only the term of that leader, so this
    /// node assumes its own leader if the terms are equal. A wrong guess costs an election at most,
    /// because no read relies on a lease.
    pub(in crate::node) fn name_transferring_leader(
        &self,
        request: &mut VoteRequest<TypeConfig<E>>,
    ) {
        let term = request.leadership_transfer_from.map(|leader| leader.leader_id.term);
        request.leadership_transfer_from =
            self.vote().filter(|own| Some(own.leader_id.term) == term);
    }

    /// On the leader: the members that are up, each with the index that it has acknowledged.
    pub(in crate::node) fn members_up(&self) -> BTreeMap<NodeId, Option<u64>> {
        let window = millis(self.settings.failure_window);
        let members = self.leader_status().into_iter().flat_map(|status| status.members);
        let up = members.filter(|m| m.last_heard_ms.is_some_and(|silent_ms| silent_ms <= window));
        up.map(|m| (m.id, m.matched_index)).collect()
    }

    /// On the leader: the other voters of the newest configuration that are up.
    fn candidates(&self) -> Candidates {
        let voters = self.voters().pop().unwrap_or_default();
        let others =
            self.members_up().into_keys().filter(|id| *id != self.id() && voters.contains(id));
        let reports = |id, flag: fn(&HelloReply) -> bool| {
            self.answers().get(&id).is_some_and(|answer| flag(&answer.hello))
        };
        let handicap = |id| match self.member_health(id) {
            Some(health) => Handicap {
                disk_is_full: health.disk == DiskState::Full,
                is_damaged: reports(id, |hello| hello.is_damaged),
                is_drained: health.drained,
                disk_is_low: health.disk == DiskState::Low,
                clock_is_off: health.clock_offset_ms.is_none_or(is_off),
                has_archive_fault: reports(id, |hello| hello.has_archive_fault),
                is_not_preferred: !self.deserves_leadership(id),
                ..Handicap::default()
            },
            // It has missed the last survey. Assume the worst that still lets it commit.
            None => Handicap {
                disk_is_low: true,
                clock_is_off: true,
                has_archive_fault: true,
                is_not_preferred: true,
                ..Handicap::default()
            },
        };
        others.map(|id| (id, handicap(id))).collect()
    }

    fn own_handicap(&self) -> Handicap {
        let offset_ms = self.member_health(self.id()).and_then(|own| own.clock_offset_ms);
        Handicap {
            disk_hangs: self.health.disk().hangs(),
            is_no_voter: self.voters().pop().is_some_and(|voters| !voters.contains(&self.id())),
            disk_is_full: self.disk_state() == DiskState::Full,
            is_damaged: self.history_damage().is_some(),
            is_drained: self.is_drained(),
            disk_is_low: self.disk_state() == DiskState::Low,
            clock_is_off: offset_ms.is_some_and(is_off),
            has_archive_fault: self.has_archive_fault(),
            is_not_preferred: self.stands_in_for_preferred(),
        }
    }

    /// The best candidate that is able to commit, if it can be elected.
    async fn choose_successor(&self, candidates: &Candidates) -> Option<NodeId> {
        let least = candidates.values().min()?;
        let (mut up, hangs) = (self.members_up(), self.health.disk().hangs());
        // A hanging disk stores no vote.
        up.retain(|id, _| !hangs || *id != self.id());
        if !has_quorum(&self.voters(), &up.keys().copied().collect()) {
            return None;
        }
        let best = |able: &BTreeSet<NodeId>| {
            let able_candidates = candidates.iter().rev().filter(|(id, _)| able.contains(id));
            able_candidates.min_by_key(|(_, handicap)| **handicap)
        };
        let able = match sabotage::active(sabotage::TRANSFER_TO_LAGGARD) {
            true => up.keys().copied().collect(),
            false => {
                self.able_to_commit(|able| best(able).is_some_and(|(_, h)| h == least)).await?
            }
        };
        // No member can catch up from a hanging disk. The transfer ends this node's heartbeats, so
        // the others elect one of themselves even if it fails.
        let last_resort = || candidates.keys().filter(|_| hangs).max_by_key(|id| up.get(id));
        best(&able).map(|(id, _)| id).or_else(last_resort).copied()
    }

    /// Makes the best candidate start an election. Returns it, if there is one.
    async fn start_transfer(&self, candidates: &Candidates) -> Option<NodeId> {
        let to = self.choose_successor(candidates).await?;
        if self.health.disk().hangs() {
            // After the transfer the Raft core waits for the disk, to save its vote for the new
            // leader. It reports no outcomes meanwhile.
            let last = self.log.last_index().unwrap_or(0);
            drop(TypeConfig::<E>::timeout(OUTCOMES_TIMEOUT, self.read_views.at_index(last)).await);
        }
        // The voters may have changed meanwhile.
        if self.voters().pop().is_none_or(|voters| !voters.contains(&to)) {
            return None;
        }
        if self.vote().is_none_or(|vote| vote.leader_id.node_id != self.id()) {
            return None;
        }
        self.record_leader_exit(self.id(), LeaderExit::Transferred);
        if let Err(error) = self.raft.trigger().transfer_leader(to).await {
            tracing::warn!(%error, "the Raft core stopped before the leadership transfer");
            return None;
        }
        self.health.disk().record_transfer();
        tracing::info!(to, "transferring leadership");
        Some(to)
    }

    /// Waits until another node leads. A node whose disk hangs learns that only when the disk works
    /// again.
    async fn await_successor(&self) {
        let until = TypeConfig::<E>::now() + TRANSFER_TIMEOUT;
        let mut metrics = self.raft.server_metrics();
        while !self.health.disk().hangs() {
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
}

/// Transfers leadership whenever another voter is better suited. Runs until the node is dropped or
/// stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let mut backoff = Backoff::<E>::new(PAUSE_MIN, PAUSE_MAX);
    let mut has_failed = false;
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        node.observe_preferred();
        let own = node.own_handicap();
        let is_needless = own == Handicap::default() || node.health.disk().has_transferred();
        let mut better = if is_needless { Candidates::new() } else { node.candidates() };
        better.retain(|_, handicap| *handicap < own);
        let Some(&least) = better.values().min() else {
            has_failed = false;
            continue;
        };
        let (reason, is_fault) = (own.reason(least), !own.differs_only_in_preference(least));
        if has_failed && is_fault {
            node.warnings.note(format!(
                "{} should transfer leadership because {reason}, but no better suited voter has \
                 taken it. It tries again when one has caught up",
                node.name()
            ));
        }
        if backoff.is_due() || sabotage::active(sabotage::TRANSFER_TO_LAGGARD) {
            if let Some(successor) = node.start_transfer(&better).await {
                match is_fault {
                    true => tracing::warn!("giving up leadership: {reason}"),
                    false => tracing::info!("giving up leadership: {reason}"),
                }
                node.await_successor().await;
                if node.leader_id() != Some(successor) {
                    node.note_failed_successor(successor);
                }
            }
            has_failed = node.is_leader();
            backoff.pause();
        }
    }
}

//! How recently a quorum acknowledged this node as the leader.
//!
//! Heartbeats carry this age, so that a follower knows how old its state may be: a leader that lost
//! its quorum still sends heartbeats, while another leader may confirm writes elsewhere. They also
//! return the time of the follower's last reply, because the age says nothing about a heartbeat
//! that was delayed on its way, for example while the follower's process was paused.
//!
//! The times are recorded here, call by call. openraft sees only a stream of results, and has to
//! infer which append each of them answers.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use parking_lot::Mutex;

use crate::{
    environment::{Environment, millis},
    member::NodeId,
    peer::wire::ReplyTime,
    types::{TypeConfig, alias::Vote},
};

/// The interval of checks whether a silent leader has a quorum again.
const SILENCE_STEP: Duration = Duration::from_millis(50);

/// The last time that a quorum acknowledged this node as the leader, and the last replies of its
/// followers to heartbeats.
pub(crate) struct QuorumContact<E: Environment> {
    acknowledged: Mutex<Option<QuorumAck<E>>>,
    accepted: Mutex<Accepted<E>>,
    reply_times: Mutex<BTreeMap<NodeId, ReplyTime>>,
    /// See [`keep_silent`](Self::keep_silent). Zero unless this node leads without a quorum.
    silence: Mutex<Duration>,
}

/// The newest vote with which this node has led, and for each member the sending time of the newest
/// append that it has accepted with that vote.
type Accepted<E> = (Option<Vote>, BTreeMap<NodeId, InstantOf<TypeConfig<E>>>);

/// The last acknowledgement of a leader by a quorum.
pub(crate) struct QuorumAck<E: Environment> {
    pub(crate) leader: NodeId,
    /// The voters of each configuration in force: two during a membership change.
    pub(crate) voters: Vec<BTreeSet<NodeId>>,
    /// When the newest message was sent that a quorum acknowledged; `None` before the first one.
    pub(crate) sent_at: Option<InstantOf<TypeConfig<E>>>,
}

impl<E: Environment> Default for QuorumContact<E> {
    fn default() -> Self {
        let (acknowledged, accepted, reply_times, silence) = Default::default();
        Self { acknowledged, accepted, reply_times, silence }
    }
}

impl<E: Environment> QuorumContact<E> {
    /// Sets the last acknowledgement.
    pub(crate) fn set(&self, acknowledged: QuorumAck<E>) {
        *self.acknowledged.lock() = Some(acknowledged);
    }

    /// Records that a member has accepted the vote of an append that was sent at this time.
    pub(super) fn record_accepted(
        &self,
        member: NodeId,
        vote: Vote,
        sent_at: InstantOf<TypeConfig<E>>,
    ) {
        let mut accepted = self.accepted.lock();
        if accepted.0 < Some(vote) {
            *accepted = (Some(vote), BTreeMap::new());
        }
        if accepted.0 == Some(vote) {
            let newest = accepted.1.entry(member).or_insert(sent_at);
            *newest = sent_at.max(*newest);
        }
    }

    /// The latest time after which a quorum has accepted the leader with this vote.
    pub(crate) fn accepted_at(
        &self,
        vote: Vote,
        voters: &[BTreeSet<NodeId>],
    ) -> Option<InstantOf<TypeConfig<E>>> {
        let accepted = self.accepted.lock();
        let times = (accepted.0 == Some(vote)).then_some(&accepted.1)?;
        let leader = vote.leader_id.node_id;
        let has_quorum =
            |at: &_| is_quorum(voters, |id| id == leader || times.get(&id) >= Some(at));
        times.values().copied().filter(has_quorum).max()
    }

    pub(crate) fn set_silence(&self, silence: Duration) {
        *self.silence.lock() = silence;
    }

    /// Waits before a leader without a quorum repeats an append that had no reply. The append may
    /// have arrived, and each one restarts the election timeout of its receiver, like a heartbeat.
    pub(super) async fn keep_silent(&self) {
        let began = TypeConfig::<E>::now();
        let end = || began + *self.silence.lock();
        while TypeConfig::<E>::now() < end() {
            TypeConfig::<E>::sleep(SILENCE_STEP).await;
        }
    }

    /// Replaces the time of a follower's last reply, and returns the one before it. Each time is
    /// used for one heartbeat: after an error, the follower may be another version that does not
    /// know it.
    pub(super) fn replace_reply_time(
        &self,
        follower: NodeId,
        time: Option<ReplyTime>,
    ) -> Option<ReplyTime> {
        let mut times = self.reply_times.lock();
        match time {
            Some(time) => times.insert(follower, time),
            None => times.remove(&follower),
        }
    }

    /// Milliseconds since a quorum acknowledged the leader, as this follower may count them.
    pub(super) fn age_for(&self, follower: NodeId) -> Option<u64> {
        let contact = self.acknowledged.lock();
        let QuorumAck { leader, voters, sent_at } = contact.as_ref()?;
        // By accepting the heartbeat, the follower completes the quorum itself.
        if is_quorum(voters, |id| id == *leader || id == follower) {
            return Some(0);
        }
        let now = TypeConfig::<E>::now();
        Some(sent_at.map_or(u64::MAX, |sent_at| millis(now - sent_at.min(now))))
    }
}

/// Whether some nodes are a majority of each configuration.
pub(crate) fn is_quorum(voters: &[BTreeSet<NodeId>], is_counted: impl Fn(NodeId) -> bool) -> bool {
    voters.iter().all(|all| all.iter().filter(|id| is_counted(**id)).count() * 2 > all.len())
}

/// Whether some members are a majority of each configuration.
pub(crate) fn has_quorum(voters: &[BTreeSet<NodeId>], members: &BTreeSet<NodeId>) -> bool {
    is_quorum(voters, |id| members.contains(&id))
}

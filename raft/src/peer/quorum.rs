//! How recently a quorum acknowledged this node as the leader.
//!
//! Heartbeats carry this age, so that a follower knows how old its state may be: a leader that lost
//! its quorum still sends heartbeats, while another leader may confirm writes elsewhere. They also
//! return the time of the follower's last reply, because the age says nothing about a heartbeat
//! that was delayed on its way, for example while the follower's process was paused.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, PoisonError},
    time::Duration,
};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};

use crate::{
    environment::{Environment, millis},
    member::NodeId,
    peer::wire::ReplyTime,
    types::TypeConfig,
};

/// The interval of checks whether a silent leader has a quorum again.
const SILENCE_STEP: Duration = Duration::from_millis(50);

/// The last time that a quorum acknowledged this node as the leader, and the last replies of its
/// followers to heartbeats.
pub(crate) struct QuorumContact<E: Environment> {
    acknowledged: Mutex<Option<QuorumAck<E>>>,
    reply_times: Mutex<BTreeMap<NodeId, ReplyTime>>,
    /// See [`keep_silent`](Self::keep_silent). Zero unless this node leads without a quorum.
    silence: Mutex<Duration>,
}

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
        let (acknowledged, reply_times, silence) = Default::default();
        Self { acknowledged, reply_times, silence }
    }
}

impl<E: Environment> QuorumContact<E> {
    /// Sets the last acknowledgement; `None` while the cluster's feature level is below
    /// [`HEARTBEAT_AGES`].
    pub(crate) fn set(&self, acknowledged: Option<QuorumAck<E>>) {
        *self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner) = acknowledged;
    }

    pub(crate) fn set_silence(&self, silence: Duration) {
        *self.silence.lock().unwrap_or_else(PoisonError::into_inner) = silence;
    }

    /// Waits before a leader without a quorum repeats an append that had no reply. The append may
    /// have arrived, and each one restarts the election timeout of its receiver. openraft only
    /// pauses the heartbeats.
    pub(super) async fn keep_silent(&self) {
        let began = TypeConfig::<E>::now();
        let end = || began + *self.silence.lock().unwrap_or_else(PoisonError::into_inner);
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
        let mut times = self.reply_times.lock().unwrap_or_else(PoisonError::into_inner);
        match time {
            Some(time) => times.insert(follower, time),
            None => times.remove(&follower),
        }
    }

    /// Milliseconds since a quorum acknowledged the leader, as this follower may count them.
    pub(super) fn age_for(&self, follower: NodeId) -> Option<u64> {
        let contact = self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner);
        let QuorumAck { leader, voters, sent_at } = contact.as_ref()?;
        // By accepting the heartbeat, the follower completes the quorum itself.
        if is_quorum(voters, *leader, follower) {
            return Some(0);
        }
        let now = TypeConfig::<E>::now();
        Some(sent_at.map_or(u64::MAX, |sent_at| millis(now - sent_at.min(now))))
    }
}

/// Whether two nodes are a majority of each configuration.
pub(crate) fn is_quorum(voters: &[BTreeSet<NodeId>], one: NodeId, other: NodeId) -> bool {
    voters.iter().all(|voters| {
        let both = usize::from(voters.contains(&one)) + usize::from(voters.contains(&other));
        both > voters.len() / 2
    })
}

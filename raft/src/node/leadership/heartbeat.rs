//! Sends heartbeats as the leader, and updates the age of the quorum's acknowledgement that they
//! carry.
//!
//! openraft's own timer is off, because its interval is also the timeout of the replies. Over a
//! long distance that timeout must be longer than the interval.
//!
//! A leader that has lost its quorum pauses its heartbeats in every second period. Otherwise the
//! members that it still reaches would refuse to vote for another candidate.

use std::{sync::Weak, time::Duration};

use openraft::{async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};

use crate::{
    environment::Environment,
    node::Node,
    peer::{
        Transport,
        quorum::{QuorumAck, has_quorum},
    },
    types::TypeConfig,
};

/// The length of a pause, in election timeouts. A member that has seen a longer log waits for up to
/// four of them before it starts an election.
const PAUSE_TIMEOUTS: u32 = 6;

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    // When this node last had a quorum, or did not lead.
    let mut quorum_at = TypeConfig::<E>::now();
    loop {
        let Some(node) = node.upgrade() else { return };
        // A stopping leader refuses writes. Its heartbeats would prevent an election for as long as
        // its last checkpoint waits for the disk.
        if node.is_stopping() {
            return;
        }
        node.update_quorum_ack();
        node.leadership.quorum.set_silence(node.silence());
        let (now, leads) = (TypeConfig::<E>::now(), node.is_leader());
        if !leads {
            quorum_at = now;
        } else if let Some(age) = node.quorum_age(&node.raft.metrics().borrow_watched()) {
            quorum_at = quorum_at.max(now - age);
        }
        let is_due = leads && !is_paused(now - quorum_at, node.election_timeout());
        if is_due && node.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        let interval = node.settings.timing.heartbeat;
        drop(node);
        TypeConfig::<E>::sleep(interval).await;
    }
}

/// Whether a leader pauses its heartbeats, if no quorum has answered for this long. The first pause
/// begins when its lease ends.
fn is_paused(without_quorum: Duration, lease: Duration) -> bool {
    let pause = lease * PAUSE_TIMEOUTS;
    let periods = |time: Duration| time.as_nanos() / pause.as_nanos();
    without_quorum.checked_sub(lease).is_some_and(|time| periods(time).is_multiple_of(2))
}

impl<E: Environment, T: Transport> Node<E, T> {
    fn update_quorum_ack(&self) {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters = metrics.membership_config.membership().get_joint_config();
        let acknowledged = QuorumAck {
            leader: self.id(),
            voters: voters.clone(),
            sent_at: self.leadership.quorum.accepted_at(metrics.vote, voters),
        };
        drop(metrics);
        self.leadership.quorum.set(acknowledged);
    }

    /// How long an append without a reply is not repeated: zero unless this node leads, and no
    /// quorum answers its appends or its surveys.
    fn silence(&self) -> Duration {
        let lease = self.election_timeout();
        let age = self.quorum_age(&self.raft.metrics().borrow_watched());
        if !self.is_leader() || age.is_some_and(|age| age <= lease) {
            return Duration::ZERO;
        }
        let answering = self.answers().keys().copied().collect();
        match has_quorum(&self.voters(), &answering) {
            true => Duration::ZERO,
            // Heartbeats pause in every second interval, so three contain a whole pause.
            false => 3 * PAUSE_TIMEOUTS * lease,
        }
    }
}

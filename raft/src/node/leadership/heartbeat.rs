//! Sends heartbeats as the leader, and updates the age of the quorum's acknowledgement that they
//! carry.
//!
//! openraft sends heartbeats, too, but its interval is also the timeout of their replies. Over a
//! long distance that timeout must be longer than the interval.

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

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    loop {
        let Some(node) = node.upgrade() else { return };
        // A stopping leader refuses writes. Its heartbeats would prevent an election for as long as
        // its last checkpoint waits for the disk.
        if node.is_stopping() {
            return node.raft.runtime_config().heartbeat(false);
        }
        node.update_quorum_ack();
        node.leadership.quorum.set_silence(node.silence());
        if node.is_leader() && node.raft.trigger().heartbeat().await.is_err() {
            return;
        }
        let interval = node.settings.timing.heartbeat;
        drop(node);
        TypeConfig::<E>::sleep(interval).await;
    }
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
        let config = self.raft.config();
        let lease = self.election_timeout();
        let age = self.quorum_age(&self.raft.metrics().borrow_watched());
        if !self.is_leader() || age.is_some_and(|age| age <= lease) {
            return Duration::ZERO;
        }
        let answering = self.answers().keys().copied().collect();
        match has_quorum(&self.voters(), &answering) {
            true => Duration::ZERO,
            // Heartbeats pause in every second interval, so three contain a whole pause.
            false => 3 * Duration::from_millis(config.quorum_loss_probe_interval.unwrap_or(0)),
        }
    }
}

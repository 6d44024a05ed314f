//! Who leads: heartbeats, elections, transfers, and the age of the contact with the leader.

pub(super) mod cluster_events;
mod commit_probe;
pub(super) mod election_timeout;
mod fast_failover;
mod heartbeat;
mod leader_search;
mod leadership_transfer;
mod preference;
mod staleness;

use std::sync::Arc;

use parking_lot::Mutex;

use super::{Node, Timing};
use crate::{
    environment::Environment,
    member::NodeId,
    peer::{Transport, quorum::QuorumContact},
    types::spawn,
};

/// The contact of this node with its leader, or as the leader with its quorum.
pub(super) struct Leadership<E: Environment> {
    contact: staleness::LeaderContact,
    quorum: Arc<QuorumContact<E>>,
    /// How the last leader lost leadership, until the next leader is logged.
    leader_exit: Mutex<Option<(NodeId, cluster_events::LeaderExit)>>,
    /// Held during a fast fail-over.
    failover_running: tokio::sync::Mutex<()>,
    preference: Mutex<preference::Preference>,
}

impl<E: Environment> Leadership<E> {
    pub(super) fn new(quorum: Arc<QuorumContact<E>>) -> Self {
        let (contact, leader_exit, failover_running, preference) = Default::default();
        Self { contact, quorum, leader_exit, failover_running, preference }
    }
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>, timing: Timing) {
    spawn::<E>(election_timeout::run(Arc::downgrade(node), timing));
    spawn::<E>(leadership_transfer::run(Arc::downgrade(node)));
    spawn::<E>(heartbeat::run(Arc::downgrade(node)));
    spawn::<E>(cluster_events::run(Arc::downgrade(node)));
}

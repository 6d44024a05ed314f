//! Who belongs to the cluster: its bootstrap, joins, moves, and the changes of an operator.

pub(super) mod address_change;
pub(super) mod bootstrap;
pub(super) mod control;
mod demotion;
pub(super) mod joins;
mod reconfiguration;

use std::{collections::BTreeSet, sync::Arc};

use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;

use super::Node;
use crate::{
    environment::Environment,
    member::{Member, NodeId},
    peer::Transport,
    types::spawn,
};

/// The changes in progress. The members themselves are in the log.
#[derive(Default)]
pub(super) struct Membership {
    /// Held while the membership is changed.
    change: tokio::sync::Mutex<()>,
    control: control::ControlState,
    /// The members that found no other process of this member at its last announcement.
    move_witnesses: Mutex<BTreeSet<NodeId>>,
}

/// Starts the tasks of this part.
pub(super) fn start<E: Environment, T: Transport>(node: &Arc<Node<E, T>>) {
    if node.standing.is_joining() {
        spawn::<E>(joins::run_promotion(Arc::downgrade(node)));
    }
    spawn::<E>(address_change::run(Arc::downgrade(node)));
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// The members of the newest membership: id, member, and whether it is a voter.
    pub fn members(&self) -> Vec<(NodeId, Member, bool)> {
        let metrics = self.raft.server_metrics();
        let membership = metrics.borrow_watched().membership_config.clone();
        let voters: Vec<NodeId> = membership.voter_ids().collect();
        membership.nodes().map(|(id, m)| (*id, Member::clone(m), voters.contains(id))).collect()
    }

    /// The voters of each configuration in force: two during a membership change, the newer last.
    pub(super) fn voters(&self) -> Vec<BTreeSet<NodeId>> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().get_joint_config().clone()
    }

    /// Whether this node is a majority by itself.
    pub(super) fn is_only_voter(&self) -> bool {
        self.voters().iter().flatten().eq([&self.id()])
    }

    pub(super) fn name_of(&self, id: NodeId) -> String {
        let member = self.members().into_iter().find(|(member, ..)| *member == id);
        member.map_or_else(|| format!("node {id}"), |(_, member, _)| member.name)
    }
}

//! Logs cluster events for the operator, one line each: a new leader with the reason, a lost or
//! restored quorum, members that go down or come up.

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use openraft::{
    async_runtime::watch::WatchReceiver,
    type_config::{TypeConfigExt, alias::InstantOf},
};

use crate::{
    environment::{Environment, millis},
    member::NodeId,
    node::{Node, after},
    peer::Transport,
    types::TypeConfig,
};

/// The interval of checks for events.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// How a leader lost leadership, if that is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::node) enum LeaderExit {
    /// Its process exited.
    Stopped,
    /// It transferred leadership.
    Transferred,
}

/// The last logged state of the cluster.
struct Logged<E: Environment> {
    /// Term and id.
    leader: Option<(u64, NodeId)>,
    /// When a quorum last acknowledged a leader, as far as this node knows.
    quorum_at: InstantOf<TypeConfig<E>>,
    has_quorum: bool,
    /// The members that are down. Empty unless this node leads.
    down: BTreeSet<NodeId>,
}

/// Runs until the node is dropped or stops.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    let quorum_at = TypeConfig::<E>::now();
    let mut logged =
        Logged::<E> { leader: None, quorum_at, has_quorum: true, down: BTreeSet::new() };
    while let Some(node) = after(&node, CHECK_INTERVAL).await {
        if node.log.is_pristine() {
            logged.quorum_at = TypeConfig::<E>::now();
            continue;
        }
        node.log_leader(&mut logged);
        node.log_quorum(&mut logged);
        node.log_members(&mut logged);
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Records how a leader lost leadership, for the log line about the next leader.
    pub(in crate::node) fn record_leader_exit(&self, leader: NodeId, how: LeaderExit) {
        *self.leadership.leader_exit.lock() = Some((leader, how));
    }

    fn log_leader(&self, logged: &mut Logged<E>) {
        let vote = self.raft.server_metrics().borrow_watched().vote;
        let leader = (vote.leader_id.term, vote.leader_id.node_id);
        if !vote.committed || logged.leader == Some(leader) {
            return;
        }
        let before = logged.leader.replace(leader).map(|(_, id)| id);
        let leader_exit = self.leadership.leader_exit.lock().take();
        let reason = match (before, leader_exit) {
            (None, _) => "the first leader since this node was started".to_owned(),
            (Some(before), _) if before == leader.1 => "elected again".to_owned(),
            (Some(before), Some((left, how))) if left == before => match how {
                LeaderExit::Stopped => format!("{} stopped", self.name_of(before)),
                LeaderExit::Transferred => {
                    format!("{} transferred leadership", self.name_of(before))
                }
            },
            (Some(before), _) => {
                format!("election timeout: not heard from {}", self.name_of(before))
            }
        };
        tracing::info!(leader = self.name_of(leader.1), term = leader.0, reason, "new leader");
    }

    fn log_quorum(&self, logged: &mut Logged<E>) {
        let metrics = self.raft.metrics();
        let leads = self.is_leader();
        let age = match leads {
            true => self.quorum_age(&metrics.borrow_watched()),
            false => self.reported_quorum_age(),
        };
        let now = TypeConfig::<E>::now();
        if let Some(age) = age.filter(|age| *age <= now - logged.quorum_at) {
            logged.quorum_at = now - age;
        }
        let silence = now - logged.quorum_at;
        let has_quorum = silence <= self.settings.failure_window;
        if has_quorum == logged.has_quorum {
            return;
        }
        logged.has_quorum = has_quorum;
        match (has_quorum, leads) {
            (true, _) => tracing::info!("the leader has a quorum again"),
            (false, true) => tracing::warn!(
                silent_ms = millis(silence),
                "lost the quorum: writes and linearizable reads wait until a majority of the \
                 members answers"
            ),
            (false, false) => tracing::warn!(
                silent_ms = millis(silence),
                "not heard from a leader with a quorum: writes and linearizable reads wait"
            ),
        }
    }

    fn log_members(&self, logged: &mut Logged<E>) {
        let Ok(status) = self.leader_status() else {
            logged.down.clear();
            return;
        };
        let window = millis(self.settings.failure_window);
        for member in status.members {
            let Some(silent_ms) = member.last_heard_ms else { continue };
            let name = &member.member.name;
            if silent_ms > window && logged.down.insert(member.id) {
                tracing::warn!(member = name, silent_ms, "a member is down");
            } else if silent_ms <= window && logged.down.remove(&member.id) {
                tracing::info!(member = name, "a member is up again");
            }
        }
    }
}

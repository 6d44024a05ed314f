//! Detects that this node must not take part in its cluster any more.
//!
//! A removed member gets no more appends, and its own log may not contain the removal. A member
//! whose data directory was replaced by an older copy has lost entries that it acknowledged. While
//! a node has no contact to a leader or has not caught up, it requests the cluster's status from
//! the leader, and stops if the status confirms one of the two.
//!
//! After a change of leader, the status does not contain what the member had acknowledged before.
//! So it also stops if its log ends before its durable index, which the other members know. See
//! [`match_index`](crate::network::match_index).

use std::{collections::BTreeSet, sync::Weak, time::Duration};

use openraft::{async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};

use super::Node;
use crate::{
    environment::{Environment, millis},
    member::{Member, NodeId},
    network::{
        CallError, Refusal, Transport,
        call::call,
        wire::{LeaderStatus, PeerRequest, PeerResponse},
    },
    proposal::NotLeader,
    types::TypeConfig,
};

/// The interval of checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// Why a node must not take part in the cluster any more.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
enum Exclusion {
    #[error(
        "{name} is no member of its cluster any more: node {id} was removed, or replaced by a new \
         node with this name. Its data in {location} is not updated any more. To use it as a \
         member again, move the directory away and start it with `--join`"
    )]
    Removed { name: String, id: NodeId, location: String },
    #[error(
        "the data in {location} is older than what this node has acknowledged: its log ends at \
         index {last}, and another member has its acknowledgement up to index {acknowledged}. An \
         older copy of the directory was probably put back. Move the directory away and start this \
         node with `--join`: it then joins as a new member and gets all data from the others"
    )]
    LogLost { location: String, last: u64, acknowledged: u64 },
}

/// Runs until the node is dropped, stops or is excluded.
pub(super) async fn run<E: Environment, T: Transport>(node: Weak<Node<E, T>>) {
    loop {
        TypeConfig::<E>::sleep(CHECK_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        if node.is_draining() || node.raft.metrics().borrow_watched().running_state.is_err() {
            return;
        }
        if let Some(exclusion) = node.compare_durable_index() {
            node.exclude(&exclusion).await;
            return;
        }
        let window = node.settings.failure_window;
        let in_contact = node.staleness().is_some_and(|staleness| staleness <= window);
        if node.is_leader() || in_contact && node.has_recovered() {
            continue;
        }
        if let Some(exclusion) = node.find_exclusion().await {
            node.exclude(&exclusion).await;
            return;
        }
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Requests the status from all known members, until a leader answers whose term is at least
    /// this node's.
    async fn find_exclusion(&self) -> Option<Exclusion> {
        let mut called = BTreeSet::from([self.id()]);
        let mut next: Vec<(NodeId, Member)> =
            self.members().into_iter().map(|(id, member, _)| (id, member)).collect();
        while let Some((id, member)) = next.pop() {
            if !called.insert(id) {
                continue;
            }
            let request = PeerRequest::<E>::Status;
            let Self { transport, credentials, .. } = self;
            match call(transport, credentials, id, &member.peer, &request, STATUS_TIMEOUT).await {
                Ok(PeerResponse::Status(Ok(status))) if status.term >= self.status().term => {
                    let exclusion = self.exclusion_by(&status);
                    // The leader may have newer addresses for this node than its own membership.
                    let own = status.members.iter().find(|member| member.id == self.id());
                    if let (None, Some(own)) = (&exclusion, own) {
                        self.announce_if_moved(&own.member).await;
                    }
                    return exclusion;
                }
                Ok(PeerResponse::Status(Err(NotLeader { leader: Some(leader) }))) => {
                    next.push(leader);
                }
                Ok(_) => {}
                Err(error) => self.note_refusal(&member, &error),
            }
        }
        None
    }

    /// The reason for exclusion that a leader's status proves. Its term is at least this node's, so
    /// the leader has every committed entry that this node has.
    fn exclusion_by(&self, status: &LeaderStatus) -> Option<Exclusion> {
        let Some(own) = status.members.iter().find(|member| member.id == self.id()) else {
            // A deposed leader may not know a node that has just joined, but it reports a status
            // only within the failure window.
            let was_member = self.members().iter().any(|(id, ..)| *id == self.id())
                || self.since_start_ms() > millis(self.settings.failure_window + STATUS_TIMEOUT);
            return (was_member && status.membership_committed).then(|| Exclusion::Removed {
                name: self.name().to_owned(),
                id: self.id(),
                location: self.volume.location(),
            });
        };
        self.compare_log(own.matched_index?)
    }

    /// The reason for exclusion if the log ends before the durable index of this node.
    fn compare_durable_index(&self) -> Option<Exclusion> {
        self.compare_log(self.match_indexes.durable(self.id())?)
    }

    /// The reason for exclusion if the log ends before an index that this node has acknowledged. An
    /// intact log always has all entries that were acknowledged before this call.
    fn compare_log(&self, acknowledged: u64) -> Option<Exclusion> {
        let (location, last) = (self.volume.location(), self.log.last_index().unwrap_or(0));
        (last < acknowledged).then_some(Exclusion::LogLost { location, last, acknowledged })
    }

    /// Stops this node: it serves no reads, is not ready, and `Node::stopped` returns the reason.
    async fn exclude(&self, exclusion: &Exclusion) {
        tracing::error!("{exclusion}");
        // This is the only place that sets it.
        let _ = self.excluded.set(exclusion.to_string());
        self.shut_down_core().await;
    }

    /// Warns if the node at a member's address belongs to another cluster with the same name.
    pub(super) fn note_refusal(&self, member: &Member, error: &CallError) {
        let CallError::Refused { refusal: Refusal::WrongCluster { ours, theirs }, .. } = error
        else {
            return;
        };
        self.warnings.note(format!(
            "{} at {} belongs to cluster {theirs}, this node to cluster {ours}: two clusters have \
             the same name. Both continue; stop the wrong one",
            member.name, member.peer
        ));
    }
}

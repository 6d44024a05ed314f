//! Finds the leader for a node that gets no appends from it.

use std::{collections::BTreeSet, time::Duration};

use openraft::async_runtime::watch::WatchReceiver;

use crate::{
    environment::Environment,
    member::{Member, NodeId},
    node::Node,
    peer::{
        Transport,
        call::call,
        wire::{LeaderStatus, PeerRequest, PeerResponse},
    },
    proposal::NotLeader,
    types::alias::{LeaderId, Vote},
};

const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

impl<E: Environment, T: Transport> Node<E, T> {
    /// The status of a leader, which may just have been deposed. Asks the members of this node's
    /// log, and then the configured ones.
    pub(in crate::node) async fn find_leader(&self) -> Option<LeaderStatus> {
        let announced = |(id, member, _): (NodeId, Member, bool)| match self.transport.address(id) {
            Some(peer) => (id, Member { peer: peer.to_string(), ..member }),
            None => (id, member),
        };
        let known = self.members().into_iter().map(announced).collect();
        match self.follow_hints(known).await {
            Some(status) => Some(status),
            None => self.follow_hints(self.configured_members().await).await,
        }
    }

    /// Requests the status from some members, and from the leaders that they name.
    async fn follow_hints(&self, mut next: Vec<(NodeId, Member)>) -> Option<LeaderStatus> {
        let mut called = BTreeSet::new();
        while let Some((id, member)) = next.pop() {
            if id == self.id() || !called.insert((id, member.peer.clone())) {
                continue;
            }
            // A hint or the configuration may be newer than the address book.
            let (transport, credentials) = (self.transport.direct(), &self.credentials);
            let request = PeerRequest::<E>::Status;
            match call(transport, credentials, id, &member.peer, &request, STATUS_TIMEOUT).await {
                Ok(PeerResponse::Status(Ok(status))) => return Some(status),
                Ok(PeerResponse::Status(Err(NotLeader { leader: Some(leader) }))) => {
                    next.push(leader);
                }
                Ok(_) => {}
                Err(error) => self.note_refusal(&member, &error),
            }
        }
        None
    }

    /// Whether no later leader has written this node's membership. Its own candidacy does not
    /// matter.
    pub(in crate::node) fn knows_membership(&self, status: &LeaderStatus) -> bool {
        let leader = LeaderId { term: status.term, node_id: status.leader };
        let own = *self.raft.server_metrics().borrow_watched().membership_config.log_id();
        own.is_none_or(|entry| entry.leader_id <= leader)
    }

    /// Whether this node has followed no later leader. Then this one has all entries that this node
    /// has committed or acknowledged to it.
    pub(in crate::node) fn is_current(&self, status: &LeaderStatus) -> bool {
        is_current(LeaderId { term: status.term, node_id: status.leader }, self.vote())
    }
}

/// Terms are not enough: one term can have several leaders, with rising node ids.
fn is_current(leader: LeaderId, own: Option<Vote>) -> bool {
    own.is_none_or(|vote| vote.leader_id <= leader)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_leader_of_same_term_is_not_current() {
        let own = Some(Vote::new_committed(7, 2));
        for (term, node_id, expected) in [(7, 1, false), (7, 2, true), (6, 3, false), (8, 1, true)]
        {
            assert_eq!(is_current(LeaderId { term, node_id }, own), expected, "{term}, {node_id}");
        }
    }
}

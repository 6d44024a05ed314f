//! Finds an old copy of a directory whose membership is out of date, too.
//!
//! A node learns its [durable index](crate::peer::match_index) from the members in its log. An
//! old copy may know none of today's members, so these also tell it without being asked.
//!
//! A copy from a time when its member was the only voter needs no other member to confirm orders,
//! and its log soon ends after any durable index. But no membership is committed without the only
//! voter. So a committed membership that is later than the one in its log proves the copy.

use std::sync::atomic::Ordering;

use openraft::async_runtime::watch::WatchReceiver;

use super::exclusion::Cause;
use crate::{
    environment::Environment,
    member::NodeId,
    node::{Node, health::survey::HELLO_TIMEOUT},
    peer::{
        CallError, Refusal, Transport,
        call::call,
        wire::{HelloReply, PeerRequest, Reminder},
    },
    sabotage,
    types::{alias::StoredMembership, spawn},
};

impl<E: Environment, T: Transport> Node<E, T> {
    /// The log index of the newest membership that this node knows to be committed.
    pub fn membership_index(&self) -> u64 {
        let applied = self.read_views.head().map_or(0, |head| index_of(&head.membership));
        applied.max(self.integrity.told_membership.load(Ordering::Relaxed))
    }

    /// Tells this node a [`membership_index`](Self::membership_index) of its cluster that was kept
    /// outside its directory. Call it right after the start: an old copy then stops before it has
    /// any effect, even if no other member can be reached.
    pub fn recall_membership(&self, index: u64) {
        if !sabotage::active(sabotage::TRUST_OWN_MEMBERSHIP) {
            self.integrity.told_membership.fetch_max(index, Ordering::Relaxed);
        }
    }

    pub(in crate::node) fn record_reminder(&self, reminder: Reminder) {
        if !sabotage::active(sabotage::TRUST_OWN_MEMBERSHIP) {
            self.match_indexes.record_durable(self.id(), reminder.durable_index);
        }
        self.recall_membership(reminder.membership_index);
    }

    /// Reminds a member whose reply shows that it has never heard of this node.
    pub(in crate::node) fn remind_stranger(&self, hello: &HelloReply, address: &str) {
        let is_stranger = hello.node_id != self.id() && hello.durable_index_of_caller.is_none();
        if is_stranger {
            self.remind(hello.node_id, address);
        }
    }

    /// Reminds a node that answers with another id at a member's address. It may be a copy from
    /// before that member joined again.
    pub(in crate::node) fn remind_other_id(&self, error: &CallError, address: &str) {
        if let CallError::Refused { refusal: Refusal::WrongTarget { there, .. }, .. } = error {
            self.remind(*there, address);
        }
    }

    fn remind(&self, id: NodeId, address: &str) {
        let request = PeerRequest::<E>::Remind(Reminder {
            durable_index: self.match_indexes.durable(id),
            membership_index: self.membership_index(),
        });
        let (transport, credentials) = (self.transport.clone(), self.credentials.clone());
        let address = address.to_owned();
        spawn::<E>(async move {
            // After a failure, the next survey sends another one.
            drop(call(&transport, &credentials, id, &address, &request, HELLO_TIMEOUT).await);
        });
    }

    /// The cause for an exclusion if this node is the only voter of an outdated membership.
    pub(super) async fn compare_membership(&self) -> Option<Cause> {
        let (id, index) = (self.id(), self.integrity.told_membership.load(Ordering::Relaxed));
        let is_outdated =
            move |own: &StoredMembership| index_of(own) < index && own.voter_ids().eq([id]);
        if !is_outdated(&self.raft.server_metrics().borrow_watched().membership_config) {
            return None;
        }
        // The metrics lag behind the Raft core.
        let asked =
            self.raft.with_raft_state(move |state| is_outdated(state.membership_state.effective()));
        asked.await.ok()?.then(|| Cause::MembershipLost {
            name: self.name().to_owned(),
            location: self.volume.location(),
            index,
        })
    }
}

fn index_of(membership: &StoredMembership) -> u64 {
    membership.log_id().map_or(0, |id| id.index)
}

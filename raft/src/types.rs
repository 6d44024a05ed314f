//! The types that openraft is configured with.

use std::{cmp::Ordering, fmt, marker::PhantomData, sync::Arc};

use futures_util::FutureExt;
use openraft::{RaftTypeConfig, impls, type_config::TypeConfigExt};

use crate::{
    environment::Environment,
    member::{Member, NodeId},
    proposal::{EntryData, Reply},
};

/// A Raft term.
pub type Term = u64;

/// openraft's type configuration in an environment.
pub struct TypeConfig<E>(PhantomData<fn() -> E>);

impl<E: Environment> RaftTypeConfig for TypeConfig<E> {
    type D = EntryData;
    type R = Option<Reply>;
    type NodeId = NodeId;
    // On a follower, openraft clones the leader's for each message.
    type Node = Arc<Member>;
    type Term = Term;
    type LeaderId = impls::leader_id_adv::LeaderId<Term, NodeId>;
    type Vote = impls::Vote<Self::LeaderId>;
    type Membership = alias::Membership;
    type MembershipEdit = openraft::ChangeMembers<NodeId, Arc<Member>>;
    type Payload = alias::Payload;
    type Entry = openraft::Entry<Self::LeaderId, Self::Payload>;
    type AsyncRuntime = E::Runtime;
    type Responder<T>
        = impls::OneshotResponder<Self, T>
    where
        T: openraft::OptionalSend + 'static;
    type Batch<T>
        = impls::InlineBatch<T>
    where
        T: openraft::OptionalSend + 'static;
    type ErrorSource = impls::BoxedErrorSource;
}

/// Runs a task to its end. The box lets all tasks share the generated code of the runtime.
pub(crate) fn spawn<E: Environment>(task: impl Future<Output: Send + 'static> + Send + 'static) {
    drop(TypeConfig::<E>::spawn(task.boxed()));
}

// Implemented by hand: derives would require the same traits of the environment, which is only a
// marker.
impl<E> Clone for TypeConfig<E> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<E> Copy for TypeConfig<E> {}
impl<E> Default for TypeConfig<E> {
    fn default() -> Self {
        Self(PhantomData)
    }
}
impl<E> PartialEq for TypeConfig<E> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
impl<E> Eq for TypeConfig<E> {}
impl<E> PartialOrd for TypeConfig<E> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
impl<E> Ord for TypeConfig<E> {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}
impl<E> fmt::Debug for TypeConfig<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TypeConfig")
    }
}

/// Short names for openraft's types.
pub mod alias {
    use std::sync::Arc;

    use super::Term;
    use crate::{
        member::{Member, NodeId},
        proposal::EntryData,
        snapshot_file::SnapshotFile,
    };

    /// A log entry.
    pub type Entry = openraft::Entry<LeaderId, Payload>;
    /// A log id: the leader that proposed the entry, and its index.
    pub type LogId = openraft::LogId<LeaderId>;
    /// A leader's id: term and node.
    pub type LeaderId = openraft::impls::leader_id_adv::LeaderId<Term, NodeId>;
    /// A vote.
    pub type Vote = openraft::impls::Vote<LeaderId>;
    /// The voters and the learners.
    pub type Membership = openraft::Membership<NodeId, Arc<Member>>;
    /// The payload of a log entry.
    pub type Payload = openraft::EntryPayload<EntryData, Membership>;
    /// A membership with the log id at which it was stored.
    pub type StoredMembership = openraft::StoredMembership<LeaderId, Membership>;
    /// The metadata of a snapshot.
    pub type SnapshotMeta = openraft::storage::SnapshotMeta<LeaderId, Membership>;
    /// A snapshot with its data.
    pub type Snapshot = openraft::storage::Snapshot<LeaderId, Membership, SnapshotFile>;
}

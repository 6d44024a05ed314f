//! The values of Raft that messages and records contain. Fields of one type have different values,
//! so that a change of their order changes the bytes.

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use openraft::Membership;
use pygmy_raft::{
    member::{Member, NodeId, Role},
    proposal::EntryData,
    types::alias::{Entry, LeaderId, LogId, Payload, StoredMembership, Vote},
};

/// The vote of an elected leader.
pub(crate) fn leader_vote() -> Vote {
    Vote::new_committed(300, 2)
}

/// The vote of a candidate.
pub(crate) fn candidate_vote() -> Vote {
    Vote::new(301, 3)
}

pub(crate) fn log_id(index: u64) -> LogId {
    LogId::new(LeaderId { term: 7, node_id: 1 }, index)
}

pub(crate) fn member(id: NodeId) -> Member {
    Member {
        name: format!("n{id}"),
        api: format!("a:{id}"),
        peer: format!("p:{id}"),
        roles: [Role::Catalog, Role::Order].into(),
    }
}

/// A joint configuration, and node 4 as a learner.
fn membership() -> Membership<NodeId, Arc<Member>> {
    let members: BTreeMap<_, _> = (1..=4).map(|id| (id, member(id).into())).collect();
    Membership::new(vec![[1, 2].into(), [2, 3].into()], members).unwrap()
}

pub(crate) fn stored_membership() -> StoredMembership {
    StoredMembership::new(Some(log_id(9)), membership())
}

/// An entry of each kind, with the indexes 70,001 to 70,003.
pub(crate) fn entries() -> Vec<Entry> {
    let payloads = [
        Payload::Blank,
        Payload::Normal(EntryData(Bytes::from_static(b"\x01data\xff"))),
        Payload::Membership(membership()),
    ];
    let entry = |(index, payload)| Entry { log_id: log_id(index), payload };
    (70_001..).zip(payloads).map(entry).collect()
}

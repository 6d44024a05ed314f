//! The log position that each member has acknowledged to this leader (`matchIndex` in the Raft
//! paper). It detects a member that has lost acknowledged entries, because its disk was replaced by
//! an older copy.
//!
//! openraft only asserts that this does not happen. To openraft such a member is reported as
//! unreachable and not as a conflict, because its acknowledgements must not count towards a quorum
//! any more.
//!
//! Only the leader knows these positions. So that every member detects the loss, they exchange
//! *durable indexes*: for each member that of the newest committed entry that it is known to have
//! synced, from its own report, from its acknowledgements to a leader, or from a third member. Such
//! an entry stays in the log until a snapshot or a checkpoint contains it. So a member whose log
//! ends before its durable index has lost entries. It stops, and the others refuse it in elections:
//! it could help a candidate to win that lacks them, too.

use std::{collections::BTreeMap, sync::Arc};

use openraft::raft::AppendEntriesRequest;
use parking_lot::Mutex;

use super::wire::AppendResponse;
use crate::{
    environment::Environment,
    member::NodeId,
    sabotage,
    types::{
        TypeConfig,
        alias::{LogId, Vote},
    },
};

/// The position that one member has acknowledged to the leader with this vote.
#[derive(Clone, Copy)]
struct Position {
    vote: Vote,
    upto: Option<LogId>,
    is_lost: bool,
}

/// The acknowledged positions and the durable indexes of all members. Shared by all connections of
/// a node and by its status.
#[derive(Clone, Default)]
pub(crate) struct MatchIndexes {
    positions: Arc<Mutex<BTreeMap<NodeId, Position>>>,
    durable: Arc<Mutex<BTreeMap<NodeId, u64>>>,
}

/// An append before it is sent.
pub(super) struct SentAppend {
    member: NodeId,
    vote: Vote,
    /// The position that the member had acknowledged before. An append that overtakes another one
    /// conflicts above it.
    before: Option<LogId>,
    prev: Option<LogId>,
    last: Option<LogId>,
}

impl MatchIndexes {
    /// Records the durable index of a member. A lower one than before has no effect.
    pub(crate) fn record_durable(&self, member: NodeId, index: Option<u64>) {
        if let Some(index) = index
            && !sabotage::active(sabotage::IGNORE_LOST_ENTRIES)
        {
            let mut durable = self.durable.lock();
            let known = durable.entry(member).or_default();
            *known = index.max(*known);
        }
    }

    /// The highest durable index that a member is known to have had.
    pub(crate) fn durable(&self, member: NodeId) -> Option<u64> {
        self.durable.lock().get(&member).copied()
    }

    /// The durable indexes of some members.
    pub(crate) fn durable_of(&self, members: impl Iterator<Item = NodeId>) -> Vec<(NodeId, u64)> {
        let durable = self.durable.lock();
        members.filter_map(|id| Some((id, *durable.get(&id)?))).collect()
    }

    /// Whether a member whose log ends with this entry has lost entries.
    pub(crate) fn proves_loss(&self, member: NodeId, last: Option<LogId>) -> bool {
        last.map(|id| id.index) < self.durable(member)
    }

    /// Records an append. Call it before the append is sent.
    pub(super) fn sending<E: Environment>(
        &self,
        member: NodeId,
        rpc: &AppendEntriesRequest<TypeConfig<E>>,
    ) -> SentAppend {
        let known = self.positions.lock().get(&member).copied();
        let before = known.filter(|position| position.vote == rpc.vote).and_then(|p| p.upto);
        let (vote, prev) = (rpc.vote, rpc.prev_log_id);
        let last = rpc.entries.last().map(|entry| entry.log_id).or(prev);
        SentAppend { member, vote, before, prev, last }
    }

    /// Whether the reply proves that the member has lost acknowledged entries.
    pub(super) fn detects_loss(&self, sent: &SentAppend, reply: AppendResponse) -> bool {
        let upto = match reply {
            AppendResponse::Success => sent.last,
            AppendResponse::PartialSuccess(upto) => upto,
            AppendResponse::Conflict => None,
            AppendResponse::HigherVote(_) => return false,
        };
        let is_loss = matches!(reply, AppendResponse::Conflict)
            && sent.prev.is_some()
            && sent.prev <= sent.before
            && !sabotage::active(sabotage::IGNORE_LOST_ENTRIES);
        let mut positions = self.positions.lock();
        let new = Position { vote: sent.vote, upto: None, is_lost: false };
        let position = positions.entry(sent.member).or_insert(new);
        if position.vote != sent.vote {
            *position = new;
        }
        if is_loss && !position.is_lost {
            tracing::error!(
                member = sent.member,
                acknowledged = position.upto.map(|id| id.index),
                "a member has lost entries that it acknowledged: an older copy of its data \
                 directory was put back; it counts as down. Start it with an empty directory and \
                 `--join`"
            );
        }
        if is_loss {
            position.is_lost = true;
        } else if upto.is_some() && upto >= position.upto {
            (position.upto, position.is_lost) = (upto, false);
        }
        is_loss
    }

    /// Whether a member has lost entries that it acknowledged to the leader with this vote.
    pub(crate) fn is_lost(&self, member: NodeId, vote: &Vote) -> bool {
        self.positions.lock().get(&member).is_some_and(|p| p.is_lost && p.vote == *vote)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::alias::LeaderId;

    #[test]
    fn log_that_ends_before_durable_index_proves_loss() {
        let last = |index| Some(LogId::new(LeaderId { term: 1, node_id: 1 }, index));
        let indexes = MatchIndexes::default();
        assert!(!indexes.proves_loss(2, None), "a new member has an empty log");
        for reported in [Some(5), None, Some(3)] {
            indexes.record_durable(2, reported);
        }
        assert_eq!(indexes.durable(2), Some(5));
        assert!(!indexes.proves_loss(2, last(5)) && !indexes.proves_loss(3, None));
        assert!(indexes.proves_loss(2, last(4)) && indexes.proves_loss(2, None));
    }
}

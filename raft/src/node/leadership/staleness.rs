//! The age of a replica's state.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use arc_swap::ArcSwapOption;
use openraft::{RaftMetrics, async_runtime::watch::WatchReceiver, type_config::TypeConfigExt};

use crate::{
    environment::{Environment, millis},
    node::Node,
    peer::{Transport, wire::ReplyTime},
    types::{
        TypeConfig,
        alias::{LogId, Vote},
    },
};

impl<E: Environment, T: Transport> Node<E, T> {
    /// The age of this node's state: it contains every write that was confirmed earlier than this
    /// long ago. `None` if unknown: the node has not caught up with a leader since it was started.
    pub fn staleness(&self) -> Option<Duration> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        // A new leader has applied all confirmed entries once it has applied its own first one.
        let is_caught_up = metrics
            .last_applied
            .is_some_and(|id| id.committed_leader_id().term == metrics.current_term);
        if is_caught_up && let Some(age) = self.quorum_age(&metrics) {
            // Recorded for the time after this node has lost leadership.
            self.leadership.contact.reached(self.since_start_ms().saturating_sub(millis(age)));
            return Some(age);
        }
        drop(metrics);
        let fresh_at = self.leadership.contact.fresh_at(self.read_views.next())?;
        Some(Duration::from_millis(self.since_start_ms().saturating_sub(fresh_at)))
    }

    /// The time since a quorum last acknowledged a leader, as far as this node knows; at most the
    /// time since its start. Unlike [`Node::staleness`], it does not grow while the node lags.
    pub fn quorum_silence(&self) -> Duration {
        let since_start = || Duration::from_millis(self.since_start_ms());
        let as_follower = self.reported_quorum_age().unwrap_or_else(since_start);
        self.staleness().map_or(as_follower, |staleness| staleness.min(as_follower))
    }

    /// The time since a quorum acknowledged a leader that this node heard from.
    pub(in crate::node) fn reported_quorum_age(&self) -> Option<Duration> {
        let at = self.leadership.contact.quorum_at()?;
        Some(Duration::from_millis(self.since_start_ms().saturating_sub(at)))
    }

    /// The time since a quorum acknowledged this node as the leader; `None` if none did, and if
    /// this node does not lead.
    pub(in crate::node) fn quorum_age(
        &self,
        metrics: &RaftMetrics<TypeConfig<E>>,
    ) -> Option<Duration> {
        if metrics.current_leader != Some(metrics.id) {
            return None;
        }
        // The only voter is a quorum at any time.
        let voters = metrics.membership_config.membership().get_joint_config();
        if !voters.is_empty() && voters.iter().all(|voters| voters.iter().eq([&metrics.id])) {
            return Some(Duration::ZERO);
        }
        let now = TypeConfig::<E>::now();
        self.leadership.quorum.accepted_at(metrics.vote, voters).map(|at| now - at.min(now))
    }

    /// Whether this node was up to date with a leader within the failure window.
    pub(in crate::node) fn is_in_contact(&self) -> bool {
        self.staleness().is_some_and(|staleness| staleness <= self.settings.failure_window)
    }

    /// The time for the reply to a heartbeat.
    pub(in crate::node) fn reply_time(&self) -> ReplyTime {
        ReplyTime { process: self.process, since_start_ms: self.since_start_ms() }
    }

    /// The earliest time at which a heartbeat with this time of an earlier reply can have been
    /// sent, in milliseconds since this node started. `None` if it is not known: the first
    /// heartbeat of a leader has no time, and the first one after a restart has that of another
    /// process.
    pub(in crate::node) fn earliest_sending_time(
        &self,
        reply_time: Option<ReplyTime>,
    ) -> Option<u64> {
        reply_time.filter(|time| time.process == self.process).map(|time| time.since_start_ms)
    }

    /// Records a message that a leader sent at `sent_ms` or later. A quorum had acknowledged the
    /// leader this long before.
    pub(in crate::node) fn heard_from_leader(
        &self,
        vote: Vote,
        committed: Option<LogId>,
        sent_ms: u64,
        acknowledged_ms: u64,
    ) {
        // Before its own first entry is committed, a leader's commit index may be too low.
        let committed = committed.filter(|id| id.committed_leader_id() == vote.leader_id());
        let Some(committed) = committed else { return };
        // An acknowledgement from before this node's start does not count.
        let Some(at) = sent_ms.checked_sub(acknowledged_ms) else { return };
        self.leadership.contact.quorum.fetch_max(at + 1, Ordering::AcqRel);
        self.leadership.contact.heard(at, committed.index + 1, self.read_views.next());
    }
}

/// Measures the age of a follower's state. Times are in milliseconds since the node started.
///
/// A leader's message does not prove that the state is fresh: a lagging follower gets messages,
/// too. It counts once the follower has applied the log up to the commit index of the message.
#[derive(Debug, Default)]
pub(super) struct LeaderContact {
    /// The time of the newest message that counts, plus one; 0 for none.
    reached: AtomicU64,
    /// A message that does not count yet. Later ones are ignored until it does. Otherwise a
    /// follower that always lags slightly would never count as fresh.
    awaited: ArcSwapOption<Awaited>,
    /// When a quorum last acknowledged a leader that this node heard from, plus one; 0 for never.
    quorum: AtomicU64,
}

#[derive(Debug, Clone, Copy)]
struct Awaited {
    at: u64,
    /// The message counts when this is the index of the next entry to apply.
    next: u64,
}

impl LeaderContact {
    fn reached(&self, at: u64) {
        self.reached.fetch_max(at + 1, Ordering::AcqRel);
    }

    /// Records a message from time `at`, when the entries before `next` were committed.
    fn heard(&self, at: u64, next: u64, applied: u64) {
        if next <= applied {
            self.reached(at);
            self.awaited.store(None);
            return;
        }
        if let Some(awaited) = self.awaited.load().as_deref() {
            if awaited.next > applied {
                return;
            }
            self.reached(awaited.at);
        }
        self.awaited.store(Some(Arc::new(Awaited { at, next })));
    }

    /// When a quorum last acknowledged a leader that this node heard from.
    fn quorum_at(&self) -> Option<u64> {
        self.quorum.load(Ordering::Acquire).checked_sub(1)
    }

    /// The time of the newest message that counts.
    fn fresh_at(&self, applied: u64) -> Option<u64> {
        let awaited = self.awaited.load();
        let awaited = awaited.as_deref().filter(|awaited| awaited.next <= applied);
        self.reached.load(Ordering::Acquire).checked_sub(1).max(awaited.map(|awaited| awaited.at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contact_counts_once_its_commit_index_is_applied() {
        let contact = LeaderContact::default();
        assert_eq!(contact.fresh_at(0), None);
        contact.heard(10, 5, 5);
        assert_eq!(contact.fresh_at(5), Some(10));
        // The follower lags: later messages do not make its state fresher.
        contact.heard(20, 9, 6);
        contact.heard(30, 12, 7);
        assert_eq!(contact.fresh_at(8), Some(10));
        assert_eq!(contact.fresh_at(9), Some(20));
        contact.heard(40, 15, 10);
        assert_eq!(contact.fresh_at(14), Some(20));
        contact.heard(50, 15, 15);
        assert_eq!(contact.fresh_at(15), Some(50));
        // A delayed message does not make the state older.
        contact.heard(45, 15, 15);
        assert_eq!(contact.fresh_at(15), Some(50));
    }
}

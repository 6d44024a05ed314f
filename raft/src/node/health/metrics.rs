//! The measurements of a node for monitoring. Taking them calls no other member.

use std::time::SystemTime;

use crate::{
    environment::{Environment, millis},
    node::Node,
    peer::Transport,
};

/// The measurements that [`Node::status`] and [`Node::log_stats`] do not have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeMetrics {
    /// Whether a leader with a quorum was heard from within the failure window.
    pub has_quorum: bool,
    /// The number of committed entries that are not applied yet.
    pub apply_lag: u64,
    /// How far the wall clock is ahead of the members' median, in milliseconds.
    pub clock_offset_ms: Option<i64>,
    /// The length of each queue of requests, with its name.
    pub queues: [(&'static str, usize); 3],
    /// The number of current warnings.
    pub warnings: usize,
    /// The time of the newest scheduled backup; `None` without a schedule.
    pub last_backup: Option<SystemTime>,
    /// All members, if this node leads.
    pub members: Vec<MemberMetrics>,
}

/// A member, as the leader sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberMetrics {
    /// Its name.
    pub name: String,
    /// Whether it was heard from within the failure window.
    pub up: bool,
    /// The number of entries that it lacks; `None` until it has told this leader.
    pub lag: Option<u64>,
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Records the time of the newest scheduled backup: the Unix epoch while there is none.
    pub fn record_backup(&self, time: SystemTime) {
        *self.health.last_backup.lock() = Some(time);
    }

    /// The age of the newest scheduled backup, if there is one.
    pub(super) fn backup_age_s(&self) -> Option<u64> {
        let written = (*self.health.last_backup.lock())?;
        let written_ms = millis(written.duration_since(SystemTime::UNIX_EPOCH).ok()?);
        (written_ms > 0).then(|| E::clock_ms().saturating_sub(written_ms) / 1000)
    }

    /// The current measurements.
    pub fn metrics(&self) -> NodeMetrics {
        let window = millis(self.settings.failure_window);
        let status = self.leader_status().ok();
        let members = status.iter().flat_map(|status| {
            status.members.iter().map(|m| MemberMetrics {
                name: m.member.name.clone(),
                up: m.last_heard_ms.is_some_and(|silent_ms| silent_ms <= window),
                lag: m.matched_index.map(|index| status.last_index.saturating_sub(index)),
            })
        });
        let silent_ms = self.reported_quorum_age().map(millis);
        let committed = self.log.promised().committed.map_or(0, |id| id.index + 1);
        let clock_offset_ms =
            self.health.versions.lock().known.get(&self.id()).and_then(|v| v.clock_offset_ms);
        NodeMetrics {
            has_quorum: status.is_some() || silent_ms.is_some_and(|ms| ms <= window),
            apply_lag: committed.saturating_sub(self.read_views.next()),
            clock_offset_ms,
            queues: self.requests.queue_lengths(),
            warnings: self.own_warnings().len(),
            last_backup: *self.health.last_backup.lock(),
            members: members.collect(),
        }
    }
}

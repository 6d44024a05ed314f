//! The members that the operator prefers as leaders, and whether each has earned that place.
//!
//! Each transfer stops writes for a moment, and so does each failure of a leader. So a preferred
//! member gets the leadership only after it has been healthy for a while, and that time grows each
//! time the member loses the leadership again. Every member keeps these records from its own
//! surveys, because any member may be the one that leads meanwhile.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use crate::{
    disk_state::DiskState, environment::Environment, member::NodeId, node::Node, peer::Transport,
};

/// How long a member must be healthy, unless it has failed as the leader more than once.
const PROBATION_MIN: Duration = Duration::from_secs(30);
/// Each further failure multiplies that time by this factor.
const PROBATION_FACTOR: u32 = 4;
/// Further failures are not counted. The longest probation is 128 minutes.
const FAILURES_MAX: u32 = 5;
/// The failures of a member are forgotten when it has been healthy for this time.
const FORGIVEN_AFTER: Duration = Duration::from_hours(24);
/// A new leader first answers the writes that have waited for its election.
const OFFICE_MIN: Duration = Duration::from_secs(2);

/// All times count from the start of this node.
#[derive(Debug, Default)]
pub(super) struct Preference {
    names: BTreeSet<String>,
    members: BTreeMap<NodeId, Record>,
    /// The last known leader, and the time since which it leads.
    leader: Option<(NodeId, Duration)>,
}

#[derive(Debug, Default, Clone, Copy)]
struct Record {
    is_preferred: bool,
    healthy_since: Option<Duration>,
    /// How often the member has lost the leadership or failed to take it, while it was preferred.
    failures: u32,
}

/// What the last survey says about a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Condition {
    Healthy,
    Drained,
    Failing,
}

impl Record {
    fn healthy_for(self, now: Duration) -> Option<Duration> {
        self.healthy_since.map(|since| now.saturating_sub(since))
    }

    fn observe(&mut self, condition: Condition, now: Duration) {
        let is_forgiven = self.healthy_for(now) >= Some(FORGIVEN_AFTER);
        // A drained member has given up the leadership on purpose.
        if is_forgiven || condition == Condition::Drained {
            self.failures = 0;
        }
        self.healthy_since = match condition {
            Condition::Healthy => self.healthy_since.or(Some(now)),
            Condition::Drained | Condition::Failing => None,
        };
    }

    fn fail(&mut self) {
        if self.is_preferred {
            self.healthy_since = None;
            self.failures = FAILURES_MAX.min(self.failures + 1);
        }
    }

    fn has_passed_probation(self, now: Duration) -> bool {
        let probation = PROBATION_MIN * PROBATION_FACTOR.pow(self.failures.saturating_sub(1));
        self.healthy_for(now) >= Some(probation)
    }
}

impl Preference {
    fn observe_leader(&mut self, leader: NodeId, now: Duration) {
        match self.leader {
            Some((former, _)) if former == leader => return,
            Some((former, _)) => self.fail(former),
            None => {}
        }
        self.leader = Some((leader, now));
    }

    fn fail(&mut self, id: NodeId) {
        self.members.get_mut(&id).into_iter().for_each(Record::fail);
    }
}

impl<E: Environment, T: Transport> Node<E, T> {
    /// Names the members that should lead. With no names, all are equal.
    pub fn prefer_leaders(&self, names: BTreeSet<String>) {
        self.leadership.preference.lock().names = names;
    }

    /// Updates the records from the last survey.
    pub(super) fn observe_preferred(&self) {
        let now = self.since_start();
        let members = self.members().into_iter();
        let members: Vec<_> =
            members.map(|(id, member, _)| (id, member.name, self.condition_of(id))).collect();
        let leader = self.leader_id();
        let mut preference = self.leadership.preference.lock();
        let record = |(id, name, condition): (NodeId, String, Condition)| {
            let mut record = preference.members.get(&id).copied().unwrap_or_default();
            record.is_preferred = preference.names.contains(&name);
            record.observe(condition, now);
            (id, record)
        };
        preference.members = members.into_iter().map(record).collect();
        leader.into_iter().for_each(|leader| preference.observe_leader(leader, now));
    }

    fn condition_of(&self, id: NodeId) -> Condition {
        match self.answers().get(&id).map(|answer| &answer.hello) {
            Some(hello) if hello.drained => Condition::Drained,
            Some(hello)
                if hello.disk == DiskState::Enough
                    && hello.exclusion.is_none()
                    && !(hello.is_joining || hello.is_damaged || hello.has_archive_fault) =>
            {
                Condition::Healthy
            }
            Some(_) | None => Condition::Failing,
        }
    }

    /// Whether the operator prefers a member, and that member has been healthy for long enough.
    pub(super) fn deserves_leadership(&self, id: NodeId) -> bool {
        let record = self.leadership.preference.lock().members.get(&id).copied();
        record.is_some_and(|it| it.is_preferred && it.has_passed_probation(self.since_start()))
    }

    /// Whether this node leads, and should leave that to a member that the operator prefers.
    pub(super) fn stands_in_for_preferred(&self) -> bool {
        let preference = self.leadership.preference.lock();
        let is_settled = |(id, since)| id == self.id() && self.since_start() >= since + OFFICE_MIN;
        !preference.names.is_empty()
            && !preference.names.contains(self.name())
            && preference.leader.is_some_and(is_settled)
    }

    /// Notes that a member was offered the leadership, and has not won its election.
    pub(super) fn note_failed_successor(&self, id: NodeId) {
        self.leadership.preference.lock().fail(id);
    }

    fn since_start(&self) -> Duration {
        Duration::from_millis(self.since_start_ms())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The time after which a member that is healthy from now on may lead.
    fn probation(mut record: Record) -> u64 {
        record.observe(Condition::Healthy, Duration::ZERO);
        (0..).find(|seconds| record.has_passed_probation(Duration::from_secs(*seconds))).unwrap()
    }

    #[test]
    fn probation_grows_with_each_failure() {
        let mut record = Record { is_preferred: true, ..Record::default() };
        for expected_s in [30, 30, 120, 480, 1920, 7680, 7680] {
            assert_eq!(probation(record), expected_s);
            record.fail();
        }
    }

    #[test]
    fn healthy_day_or_drain_forgives_failures() {
        let failed = Record { is_preferred: true, healthy_since: None, failures: 3 };
        let (mut drained, mut healthy) = (failed, failed);
        drained.observe(Condition::Drained, Duration::ZERO);
        assert_eq!(probation(drained), 30);
        healthy.observe(Condition::Healthy, Duration::ZERO);
        healthy.observe(Condition::Healthy, FORGIVEN_AFTER);
        healthy.fail();
        assert_eq!(probation(healthy), 30);
    }
}

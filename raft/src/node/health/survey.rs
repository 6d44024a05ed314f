//! The survey: each member sends `Hello` to all others, once a second.
//!
//! The replies carry all that members know of each other outside the log: durable indexes for the
//! [start check](crate::node::integrity::admission),
//! [state hashes](crate::node::integrity::divergence), [clocks](super::clock),
//! [disk states](super::disk), [versions](super::level), drains and warnings. The survey waits for
//! no disk and no write, so it continues while these hang.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Deref,
    time::Duration,
};

use futures_util::future::join_all;
use openraft::type_config::TypeConfigExt;
use pygmy_storage::disk::Level;

use super::clock_check::CLOCKS_DISAGREE;
use crate::{
    disk_state::DiskState,
    environment::{Environment, millis},
    member::{Member, NodeId},
    node::{MemberVersion, Node},
    peer::{
        OLDER_THAN_SERVED, Transport,
        call::call,
        wire::{HelloReply, PeerRequest, PeerResponse},
    },
    types::TypeConfig,
};

pub(in crate::node) const HELLO_TIMEOUT: Duration = Duration::from_secs(1);
/// A reading of a member's clock is not used after this time. No survey takes that long, unless
/// this process was paused, its machine has slept, or its monotonic clock has jumped.
const READING_AGE_MAX: Duration = Duration::from_secs(2);

/// The measurements of the last `Hello` call to a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberHealth {
    /// The duration of the call; `None` for this node.
    pub round_trip: Option<Duration>,
    /// See [`MemberVersion::clock_offset_ms`].
    pub clock_offset_ms: Option<i64>,
    /// The state of its disk.
    pub disk: DiskState,
    /// See [`Node::is_drained`].
    pub drained: bool,
    /// The age of its newest scheduled backup.
    pub backup_age_s: Option<u64>,
}

/// The reply of one member.
pub(in crate::node) struct Answer {
    pub(in crate::node) hello: HelloReply,
    round_trip: Duration,
    /// The estimated time at which the member read its clock: the middle of the call, by a
    /// monotonic clock that counts sleep.
    at_ms: u64,
}

impl Answer {
    /// Whether the member's version is from before [`Level::SERVED`].
    pub(super) fn is_too_old(&self) -> bool {
        Level::new(self.hello.level) < Level::SERVED
    }
}

/// The replies of the members that answered one survey, and that of this node.
pub(in crate::node) type Answers = BTreeMap<NodeId, Answer>;

impl<E: Environment, T: Transport> Node<E, T> {
    /// The replies to the last survey.
    pub(in crate::node) fn answers(&self) -> impl Deref<Target = Answers> {
        self.health.answers.lock()
    }

    pub(in crate::node) fn forget_survey(&self) {
        self.health.answers.lock().clear();
        self.health.excluded_members.lock().clear();
    }

    /// The measurements of a member, if it answered the last call.
    pub fn member_health(&self, id: NodeId) -> Option<MemberHealth> {
        let clock_offset_ms =
            self.health.versions.lock().known.get(&id).and_then(|v| v.clock_offset_ms);
        let answers = self.answers();
        let Answer { hello, round_trip, .. } = answers.get(&id)?;
        Some(MemberHealth {
            round_trip: (id != self.id()).then_some(*round_trip),
            clock_offset_ms,
            disk: hello.disk,
            drained: if id == self.id() { self.is_drained() } else { hello.drained },
            backup_age_s: hello.backup_age_s,
        })
    }

    /// Updates the measurements of a member before the next survey does.
    pub(in crate::node) fn record_drained(&self, id: NodeId, drained: bool) {
        if let Some(answer) = self.health.answers.lock().get_mut(&id) {
            answer.hello.drained = drained;
        }
    }

    /// Calls all members and records their replies. Returns the versions of those that answered.
    pub(in crate::node) async fn survey(&self) -> BTreeMap<NodeId, MemberVersion> {
        let members = self.members();
        let calls = members.iter().map(|(id, member, _)| self.ask(*id, member));
        let answers = join_all(calls).await.into_iter().flatten();
        let mut answers: Answers = answers.map(|a| (a.hello.node_id, a)).collect();
        // A survey that waits for a silent member can end after a later one.
        for (id, Answer { hello, round_trip, at_ms }) in self.answers().iter() {
            if let Some(older) = answers.get_mut(id).filter(|answer| answer.at_ms < *at_ms) {
                *older = Answer { hello: hello.clone(), round_trip: *round_trip, at_ms: *at_ms };
            }
        }
        let versions = self.compare_clocks(&answers);
        // Kept while the member is silent, so that the status says why.
        let mut excluded = self.health.excluded_members.lock();
        excluded.retain(|id, _| !answers.contains_key(id) && members.iter().any(|(m, ..)| m == id));
        excluded
            .extend(answers.iter().filter_map(|(id, a)| Some((*id, a.hello.exclusion.clone()?))));
        drop(excluded);
        self.warn_of_older_versions(&answers);
        *self.health.answers.lock() = answers;
        self.update_campaigning();
        self.record_versions(&versions);
        self.compare_disks();
        versions
    }

    /// Says why this node serves nothing beside members of older versions, and what to do.
    fn warn_of_older_versions(&self, answers: &Answers) {
        let (own, leader) = (self.name(), self.leader_id());
        for (id, answer) in answers {
            let HelloReply { name, version, level, .. } = &answer.hello;
            if answer.is_too_old() {
                self.warnings.note(format!("{name} runs version {version}: {OLDER_THAN_SERVED}"));
            } else if leader == Some(*id)
                && Level::new(*level) < self.settings.level
                && self.has_older_data()
            {
                self.warnings.note(format!(
                    "{own} serves nothing until the cluster has feature level {}; run `pygmy \
                     cluster raise-level`",
                    Level::SERVED
                ));
            }
        }
    }

    /// The configured members that answer, with their current ids. For a node whose log has no
    /// membership yet, or an outdated one.
    pub(in crate::node) async fn configured_members(&self) -> Vec<(NodeId, Member)> {
        let others = self.settings.bootstrap.iter().filter(|(_, m)| m.name != self.name());
        let calls = others.map(|(_, member)| async move {
            let hello = self.ask(0, member).await?.hello;
            (hello.cluster == self.cluster()).then(|| (hello.node_id, member.clone()))
        });
        join_all(calls).await.into_iter().flatten().collect()
    }

    /// Sends `Hello` to a member, or with id 0 to any node at its address. Records the durable
    /// indexes of the reply.
    pub(in crate::node) async fn ask(&self, id: NodeId, member: &Member) -> Option<Answer> {
        let (began, began_ms) = (TypeConfig::<E>::now(), self.health.clock.monotonic_ms());
        let Self { transport, credentials, match_indexes, .. } = self;
        let request = PeerRequest::<E>::Hello;
        let hello = if id == self.id() {
            self.hello(id)
        } else {
            match call(transport, credentials, id, &member.peer, &request, HELLO_TIMEOUT).await {
                Ok(PeerResponse::Hello(hello)) => hello,
                Ok(_) => return None,
                Err(error) => {
                    self.note_refusal(member, &error);
                    self.remind_other_id(&error, &member.peer);
                    return None;
                }
            }
        };
        match_indexes.record_durable(hello.node_id, hello.durable_index);
        match_indexes.record_durable(self.id(), hello.durable_index_of_caller);
        for (member, index) in &hello.durable_indexes {
            match_indexes.record_durable(*member, Some(*index));
        }
        if hello.cluster.is_some() && hello.cluster == self.cluster() {
            self.recall_membership(hello.membership_index);
            self.remind_stranger(&hello, &member.peer);
        }
        let round_trip = TypeConfig::<E>::now() - began;
        Some(Answer { hello, round_trip, at_ms: began_ms + millis(round_trip / 2) })
    }

    /// Corrects log time by the clocks of the voters. Returns the version of each member, with the
    /// offset of its clock.
    fn compare_clocks(&self, answers: &Answers) -> BTreeMap<NodeId, MemberVersion> {
        let now_ms = self.health.clock.monotonic_ms();
        let running_on = |clock_ms: u64, answer: &Answer| {
            let age = Duration::from_millis(now_ms.saturating_sub(answer.at_ms));
            (!answer.is_too_old() && age <= READING_AGE_MAX)
                .then(|| clock_ms.saturating_add(millis(age)))
        };
        let clock_of = |answer: &Answer| {
            running_on(answer.hello.steady_clock_ms.unwrap_or(answer.hello.clock_ms), answer)
        };
        let readings = |voters: &BTreeSet<NodeId>| -> Vec<Option<u64>> {
            voters.iter().map(|id| clock_of(answers.get(id)?)).collect()
        };
        let readings: Vec<_> = self.voters().iter().map(readings).collect();
        let estimate = self.health.clock.correct(&readings, self.read_views.log_time_ms());
        // A leader must go on with a majority that answers its appends, but no survey in time.
        if estimate.is_none() && !self.is_leader() {
            self.health.clock.note_isolation();
        }
        let agreed = estimate.and_then(|(time_ms, is_agreed)| is_agreed.then_some(time_ms));
        if let Some(agreed_ms) = agreed {
            self.check_log_time(agreed_ms);
        } else if estimate.is_some() {
            self.warnings.note(CLOCKS_DISAGREE.to_owned());
        }
        let version_of = |(id, answer): (&NodeId, &Answer)| {
            let offset =
                |clock: u64| Some(clock.cast_signed().saturating_sub(agreed?.cast_signed()));
            let clock_offset_ms = running_on(answer.hello.clock_ms, answer).and_then(offset);
            let level = Level::new(answer.hello.level);
            (*id, MemberVersion { version: answer.hello.version.clone(), level, clock_offset_ms })
        };
        answers.iter().map(version_of).collect()
    }
}

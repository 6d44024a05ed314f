//! What a seed decides before its run: the size of the cluster, and the kinds of faults.
//!
//! Each seed has a random subset of the kinds (swarm testing). Few kinds meet more often than many,
//! and some faults hide the effects of others.

use std::time::Duration;

use pygmy_raft::node::Timing;
use pygmy_storage::disk::Level;

use crate::{Fault, runtime::Chance};

/// A kind of fault, or an action of an operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Crash,
    CrashAll,
    PowerCutInOperation,
    Stop,
    Isolation,
    CutLink,
    LateReplies,
    UnreliableNetwork,
    SlowDisk,
    HangingDisk,
    LowDisks,
    FullDisk,
    DamagedSnapshot,
    Transfer,
    WrongClocks,
    FastClock,
    OldCopy,
    LostDisk,
    ChangeOfVoters,
    Drain,
    Move,
}

/// The kinds with their weights.
const KINDS: [(Kind, usize); 21] = [
    (Kind::Crash, 6),
    (Kind::CrashAll, 2),
    (Kind::PowerCutInOperation, 4),
    (Kind::Stop, 2),
    (Kind::Isolation, 5),
    (Kind::CutLink, 3),
    (Kind::UnreliableNetwork, 2),
    (Kind::SlowDisk, 2),
    (Kind::HangingDisk, 2),
    (Kind::LowDisks, 2),
    (Kind::FullDisk, 2),
    (Kind::DamagedSnapshot, 3),
    (Kind::Transfer, 2),
    (Kind::WrongClocks, 5),
    (Kind::FastClock, 2),
    (Kind::OldCopy, 8),
    (Kind::LostDisk, 6),
    (Kind::ChangeOfVoters, 4),
    (Kind::Drain, 2),
    (Kind::Move, 2),
    (Kind::LateReplies, 3),
];

/// The voters that no change of the voters takes away, if the cluster has more.
const LASTING_VOTERS: usize = 3;

const TIMING: Timing = Timing {
    heartbeat: Duration::from_millis(40),
    election_min: Duration::from_millis(150),
    election_max: Duration::from_millis(300),
};

#[derive(Debug)]
pub(crate) struct Profile {
    pub(crate) nodes: usize,
    pub(crate) timing: Timing,
    /// The feature level of the earlier version that some members start with, if any do.
    pub(crate) old_level: Option<Level>,
    /// The time that the transfer of a snapshot takes.
    pub(crate) snapshot_time: Duration,
    /// The slots whose clocks are wrong at times: a minority of each possible set of voters.
    pub(crate) wrong_clocks: Vec<usize>,
    /// The kinds of this seed, each with its weight.
    kinds: Vec<(Kind, usize)>,
}

impl Profile {
    pub(crate) fn new(seed: u64, fault: Fault) -> Self {
        let chance = Chance::new(seed, "profile");
        let old_level = seed.is_multiple_of(4).then_some(Level::SERVED);
        let share = chance.within(30, 100);
        let is_chosen = |&(kind, _): &(Kind, usize)| match kind {
            // Versions change at restarts, and a broken assumption shows in a crash.
            Kind::Crash | Kind::CrashAll if old_level.is_some() || fault != Fault::None => true,
            // A join takes long, so few seeds have more than one.
            Kind::LostDisk if fault == Fault::None && !seed.is_multiple_of(2) => true,
            _ => chance.percent(share),
        };
        let mut profile = Self {
            nodes: if chance.percent(45) { 5 } else { 3 },
            timing: TIMING,
            old_level,
            snapshot_time: chance.millis(0, if chance.percent(30) { 3000 } else { 0 }),
            wrong_clocks: Vec::new(),
            kinds: KINDS.into_iter().filter(is_chosen).collect(),
        };
        // Two voters cannot afford to lose a disk.
        if profile.has(Kind::ChangeOfVoters) && profile.nodes == LASTING_VOTERS {
            profile.kinds.retain(|(kind, _)| !matches!(kind, Kind::OldCopy | Kind::LostDisk));
        }
        if profile.has(Kind::WrongClocks) || profile.has(Kind::FastClock) {
            let (first, count) = (chance.index(profile.nodes), profile.minority());
            profile.wrong_clocks = (first..first + count).map(|n| n % profile.nodes).collect();
        }
        profile
    }

    /// A profile without faults, for a script.
    pub(crate) fn quiet(nodes: usize) -> Self {
        let (snapshot_time, wrong_clocks) = (Duration::ZERO, Vec::new());
        Self {
            nodes,
            timing: TIMING,
            old_level: None,
            snapshot_time,
            wrong_clocks,
            kinds: Vec::new(),
        }
    }

    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.kinds.iter().any(|(chosen, _)| *chosen == kind)
    }

    /// One of the kinds of this seed, by their weights.
    pub(crate) fn choose(&self, chance: &Chance) -> Option<Kind> {
        let all = self.kinds.iter().flat_map(|(kind, weight)| vec![*kind; *weight]);
        let all: Vec<Kind> = all.collect();
        all.get(chance.index(all.len().max(1))).copied()
    }

    /// The slots that may be demoted or removed during the faults.
    pub(crate) fn changeable(&self) -> std::ops::Range<usize> {
        match self.has(Kind::ChangeOfVoters) {
            true => LASTING_VOTERS.min(self.nodes - 1)..self.nodes,
            false => 0..0,
        }
    }

    /// The size of a minority, however the voters have changed.
    pub(crate) fn minority(&self) -> usize {
        if self.has(Kind::ChangeOfVoters) { 1 } else { self.nodes / 2 }
    }
}

//! Faults, planned from a seed ([`plan`]) and injected into a cluster ([`inject`]).
//!
//! Some faults make members unavailable: at most a minority at a time, unless they affect all
//! members. The others change the environment: clocks, links, syncs and disks. They overlap with
//! every other fault, also on three nodes. So do transfers of leadership and drains. A member that
//! is demoted, removed or replaced counts as unavailable until it votes again.

pub mod clock;
pub mod inject;
pub mod partition;
pub mod plan;

use std::{collections::BTreeMap, fmt};

use clap::ValueEnum;
use pygmy_harness::preload::can_compile;
use rand_chacha::ChaCha8Rng;

use self::{clock::ClockChange, partition::Partition, plan::Slow};
use crate::{cluster::FaultSupport, mount_namespace};

/// A kind of fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum)]
pub enum FaultKind {
    /// SIGKILL of a node.
    Kill,
    /// SIGKILL of the leader.
    KillLeader,
    /// SIGKILL of a node, and again while it recovers.
    KillAgain,
    /// SIGSTOP of a node, for longer than the election timeout.
    Pause,
    /// SIGSTOP of the leader.
    PauseLeader,
    /// SIGTERM of a node, which shuts down gracefully.
    Stop,
    /// SIGKILL of all nodes at once.
    KillAll,
    /// SIGTERM of all nodes at once.
    RestartAll,
    /// The wall clock of one node jumps or drifts.
    Clock,
    /// Some members do not reach others, in one direction or in both.
    Partition,
    /// Messages between members are delayed.
    SlowLink,
    /// Syncs take longer, on one node or on all.
    SlowSync,
    /// Syncs fail on a node: it must stop, and joins again with an empty directory.
    FailedSync,
    /// The disks of all nodes are full.
    DiskFull,
    /// A node gets more connections than it may open files.
    OpenFiles,
    /// A node starts with an older copy of its directory: it must stop, and joins again.
    OldCopy,
    /// Another node joins under the name of a running one: it must be refused.
    NameInUse,
    /// Leadership is transferred to another member.
    Transfer,
    /// A member is drained, and resumed.
    Drain,
    /// A voter is demoted, and promoted again.
    Demote,
    /// A member is removed: it must stop, and joins again with an empty directory.
    Remove,
    /// SIGKILL of a node, which is replaced by one with an empty directory.
    Replace,
    /// The answers of the nodes to a facade are lost, and then it reaches none of them.
    LostAnswers,
}

/// The members that a fault makes unavailable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// No member: the fault changes the environment, or a member that still votes.
    Environment,
    /// One member.
    One,
    /// Several members, or one whose fault permits no other unavailable member.
    All,
}

impl FaultKind {
    /// The faults of a run without `--faults`.
    pub const DEFAULT: [Self; 13] = [
        Self::Kill,
        Self::KillLeader,
        Self::KillAgain,
        Self::Pause,
        Self::PauseLeader,
        Self::Stop,
        Self::KillAll,
        Self::Transfer,
        Self::Drain,
        Self::Demote,
        Self::Remove,
        Self::Replace,
        Self::LostAnswers,
    ];

    /// Whether the fault stops every node, and so the quorum.
    pub fn stops_all(self) -> bool {
        matches!(self, Self::KillAll | Self::RestartAll)
    }

    /// Whether the fault stops or pauses the leader, whichever node leads.
    pub fn stops_leader(self) -> bool {
        matches!(self, Self::KillLeader | Self::PauseLeader)
    }

    /// Whether the fault changes the environment of members that continue to work.
    pub fn is_environmental(self) -> bool {
        matches!(
            self,
            Self::Clock | Self::SlowLink | Self::SlowSync | Self::DiskFull | Self::LostAnswers
        )
    }

    /// Whether the fault is an operator's change of a member.
    pub fn changes_member(self) -> bool {
        matches!(self, Self::Transfer | Self::Drain | Self::Demote | Self::Remove | Self::Replace)
    }

    /// The mechanisms that a cluster needs for these faults.
    pub fn support(kinds: &[Self]) -> FaultSupport {
        let any = |wanted: &[Self]| kinds.iter().any(|kind| wanted.contains(kind));
        let proxies = any(&[Self::Partition, Self::SlowLink]);
        FaultSupport {
            preload: proxies || any(&[Self::Clock, Self::SlowSync, Self::FailedSync]),
            proxies,
            disk: any(&[Self::DiskFull]),
            few_files: any(&[Self::OpenFiles]),
            facade: any(&[Self::LostAnswers]),
        }
    }

    /// The faults of `kinds` that this machine does not allow, with the reasons.
    ///
    /// A full disk needs a private mount namespace: this program is restarted in one, see
    /// [`mount_namespace::enter`].
    pub fn refused(kinds: &[Self]) -> BTreeMap<Self, String> {
        kinds.iter().filter_map(|kind| Some((*kind, kind.refusal()?))).collect()
    }

    fn refusal(self) -> Option<String> {
        let FaultSupport { preload, disk, facade, .. } = Self::support(&[self]);
        if (preload || facade) && !can_compile() {
            return Some("it needs a C compiler named cc".to_owned());
        }
        let error = disk.then(mount_namespace::enter)?.err()?;
        Some(format!("it needs a private mount namespace: {error}"))
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.to_possible_value().expect("no kind is skipped");
        out.write_str(value.get_name())
    }
}

/// The details of a fault whose kind leaves a choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Variant {
    /// The kind leaves no choice.
    Only,
    /// Of [`FaultKind::Clock`].
    Clock(ClockChange),
    /// Of [`FaultKind::Partition`].
    Partition(Partition),
    /// Of [`FaultKind::SlowLink`] and [`FaultKind::SlowSync`].
    Slow(Slow),
}

impl Variant {
    fn choose(kind: FaultKind, rng: &mut ChaCha8Rng) -> Self {
        match kind {
            FaultKind::Clock => Self::Clock(ClockChange::choose(rng)),
            FaultKind::Partition => Self::Partition(Partition::choose(rng)),
            FaultKind::SlowLink => Self::Slow(Slow::choose(rng, 5..40)),
            FaultKind::SlowSync => Self::Slow(Slow::choose(rng, 5..200)),
            _ => Self::Only,
        }
    }
}

impl fmt::Display for Variant {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Only => Ok(()),
            Self::Clock(change) => write!(out, "{change}"),
            Self::Partition(partition) => write!(out, "{partition}"),
            Self::Slow(slow) => write!(out, "{slow}"),
        }
    }
}

//! The schedule of the faults. The same seed always gives the same plan.
//!
//! - At most a minority of the nodes is unavailable at a time, except by a fault of all nodes.
//! - Each kind of environmental fault has its own sequence, which overlaps with all others.
//! - So have the changes of members. The injector delays a fault that would leave no majority.
//! - Every requested kind occurs at least once.

use std::{fmt, ops::Range, time::Duration};

use anyhow::{Result, bail};
use rand::{RngExt, SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;

use super::{
    Extent, FaultKind, Variant,
    partition::{Partition, minority},
};

/// Faults that do not fit into the run are shortened, but not below this part of their full length.
const SCALE_MIN: f64 = 0.2;

/// One fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedFault {
    /// The kind.
    pub kind: FaultKind,
    /// The details, if the kind leaves a choice.
    pub variant: Variant,
    /// The members that it makes unavailable.
    pub extent: Extent,
    /// The start, since the first fault may start.
    pub at: Duration,
    /// The time for which a node is stopped or the environment changed.
    pub hold: Duration,
    /// The affected node, unless it is the leader. If another fault affects it, the next free one.
    pub victim: usize,
    /// Whether the fault affects the leader, whichever node leads.
    pub of_leader: bool,
    /// `KillAgain`: the time between a start of the node and the next SIGKILL.
    pub again_after: Duration,
    /// Faults of all nodes: the order in which the nodes start again.
    pub start_order: Vec<usize>,
    /// Faults of all nodes: the time between two starts.
    pub stagger: Duration,
    /// Whether the next fault waits until the node is ready. Otherwise it may start while the node
    /// catches up.
    pub await_ready: bool,
}

/// A delay of messages or syncs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Slow {
    /// The delay.
    pub delay_ms: u64,
    /// On all members instead of one.
    pub everywhere: bool,
}

impl Slow {
    pub(super) fn choose(rng: &mut ChaCha8Rng, delays_ms: Range<u64>) -> Self {
        Self { delay_ms: rng.random_range(delays_ms), everywhere: rng.random_bool(0.5) }
    }
}

impl fmt::Display for Slow {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} ms{}", self.delay_ms, if self.everywhere { " everywhere" } else { "" })
    }
}

/// Plans the faults of a run of this length.
pub fn plan(
    seed: u64,
    nodes: usize,
    length: Duration,
    kinds: &[FaultKind],
) -> Result<Vec<PlannedFault>> {
    let slots = minority(nodes);
    if kinds.is_empty() {
        return Ok(Vec::new());
    }
    if slots == 0 {
        bail!("{nodes} nodes have no minority to fail: use 3 or 5");
    }
    let (environmental, others): (Vec<FaultKind>, Vec<FaultKind>) =
        kinds.iter().copied().partition(|kind| kind.is_environmental());
    let mut sequences: Vec<(Vec<FaultKind>, usize)> =
        environmental.into_iter().map(|kind| (vec![kind], 1)).collect();
    let (changes, others): (Vec<FaultKind>, Vec<FaultKind>) =
        others.into_iter().partition(|kind| kind.changes_member());
    sequences.extend([(others, slots), (changes, 1)]);
    sequences.retain(|(kinds, _)| !kinds.is_empty());
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut faults: Vec<PlannedFault> = Vec::new();
    for (kinds, slots) in sequences {
        faults.extend(Sequence::new(&mut rng, nodes, slots, length, &kinds).plan(&kinds)?);
    }
    faults.sort_by_key(|fault| fault.at);
    Ok(faults)
}

/// Plans faults of which a limited number overlaps.
struct Sequence<'a> {
    rng: &'a mut ChaCha8Rng,
    nodes: usize,
    length: Duration,
    scale: f64,
    /// The end of the last fault in each slot. Faults in different slots overlap.
    free_at: Vec<Duration>,
}

impl<'a> Sequence<'a> {
    fn new(
        rng: &'a mut ChaCha8Rng,
        nodes: usize,
        slots: usize,
        length: Duration,
        kinds: &[FaultKind],
    ) -> Self {
        // Short runs have short faults, so that every kind fits. At full length, the average fault
        // takes 3 s, and one of them may take 8 s.
        let scale = (length.as_secs_f64() / (kinds.len() as f64 * 3.0 + 5.0)).min(1.0);
        Self { rng, nodes, length, scale, free_at: vec![Duration::ZERO; slots] }
    }

    fn plan(mut self, kinds: &[FaultKind]) -> Result<Vec<PlannedFault>> {
        let mut first_round = kinds.to_vec();
        first_round.shuffle(self.rng);
        let mut faults: Vec<PlannedFault> = loop {
            let faults = first_round.iter().map(|kind| self.place(*kind)).collect();
            let last = self.free_at.iter().max().copied().unwrap_or_default();
            if last <= self.length {
                break faults;
            }
            if self.scale < SCALE_MIN {
                bail!(
                    "{:.0} s of faults are too short for {} kinds of them: run for {:.0} s longer",
                    self.length.as_secs_f64(),
                    kinds.len(),
                    (last - self.length).as_secs_f64().ceil(),
                );
            }
            // Most of them were longer than the average.
            self.scale *= 0.8;
            self.free_at.fill(Duration::ZERO);
        };
        loop {
            let kind = kinds[self.rng.random_range(0..kinds.len())];
            // Most of the time, the cluster as a whole must stay available.
            if kind.stops_all() && kinds.len() > 1 && self.rng.random_bool(0.7) {
                continue;
            }
            let fault = self.place(kind);
            if self.free_at.iter().any(|free_at| *free_at > self.length) {
                return Ok(faults);
            }
            faults.push(fault);
        }
    }

    fn place(&mut self, kind: FaultKind) -> PlannedFault {
        let gap = self.between(0.3, 1.5);
        let hold = self.hold(kind);
        let again_after = self.between(0.05, 0.6);
        let stagger = self.between(0.0, 0.4);
        let occupied = hold
            + match kind {
                FaultKind::KillAgain => again_after * 2,
                FaultKind::KillAll | FaultKind::RestartAll => stagger.mul_f64(self.nodes as f64),
                // For the node to stop, join again and become a voter, or to be refused.
                FaultKind::OldCopy => Duration::from_secs(6),
                FaultKind::FailedSync => Duration::from_secs(2),
                FaultKind::NameInUse => Duration::from_millis(500),
                // They delay the faults of the other sequence, so they are less frequent.
                FaultKind::Demote | FaultKind::Remove | FaultKind::Replace => {
                    Duration::from_secs(4).mul_f64(self.scale)
                }
                _ => Duration::ZERO,
            };
        let variant = Variant::choose(kind, self.rng);
        let extent = match variant {
            Variant::Partition(partition) => partition.extent(),
            _ if kind.is_environmental() => Extent::Environment,
            _ if matches!(kind, FaultKind::Transfer | FaultKind::Drain) => Extent::Environment,
            _ if kind.stops_all() || kind == FaultKind::OldCopy => Extent::All,
            _ => Extent::One,
        };
        let at = if extent == Extent::All {
            let at = self.free_at.iter().max().copied().unwrap_or_default() + gap;
            self.free_at.fill(at + occupied);
            at
        } else {
            let slot = self.free_at.iter_mut().min().expect("there is at least one slot");
            let at = *slot + gap;
            *slot = at + occupied;
            at
        };
        let mut start_order: Vec<usize> = (0..self.nodes).collect();
        start_order.shuffle(self.rng);
        PlannedFault {
            kind,
            variant,
            extent,
            at,
            hold,
            victim: self.rng.random_range(0..self.nodes),
            of_leader: kind.stops_leader()
                || variant == Variant::Partition(Partition::IsolatedLeader)
                || (extent == Extent::Environment || kind.changes_member())
                    && self.rng.random_bool(0.6),
            again_after,
            start_order,
            stagger,
            await_ready: self.rng.random_bool(0.6),
        }
    }

    fn hold(&mut self, kind: FaultKind) -> Duration {
        match kind {
            FaultKind::Kill | FaultKind::KillLeader => {
                // Some are long enough for the other members to purge their logs.
                let long = self.rng.random_bool(0.3);
                if long { self.between(2.5, 6.0) } else { self.between(0.2, 1.5) }
            }
            // Not below the longest election timeout.
            FaultKind::Pause | FaultKind::PauseLeader | FaultKind::Partition => {
                self.between(0.5, 4.0).max(Duration::from_millis(650))
            }
            FaultKind::Clock => {
                // Some last only for a few writes.
                let short = self.rng.random_bool(0.3);
                if short { self.between(0.01, 0.1) } else { self.between(0.5, 6.0) }
            }
            FaultKind::SlowLink | FaultKind::SlowSync | FaultKind::DiskFull => {
                self.between(0.5, 4.0)
            }
            // Longer than most requests to the facade.
            FaultKind::LostAnswers => self.between(0.3, 1.5),
            FaultKind::Drain | FaultKind::Demote => self.between(0.1, 2.5),
            FaultKind::Transfer => Duration::ZERO,
            FaultKind::KillAgain
            | FaultKind::Remove
            | FaultKind::Replace
            | FaultKind::Stop
            | FaultKind::KillAll
            | FaultKind::RestartAll
            | FaultKind::FailedSync
            | FaultKind::OpenFiles
            | FaultKind::OldCopy
            | FaultKind::NameInUse => self.between(0.1, 1.0),
        }
    }

    fn between(&mut self, least_s: f64, most_s: f64) -> Duration {
        Duration::from_secs_f64(self.rng.random_range(least_s..most_s) * self.scale)
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    #[test]
    fn plan_depends_on_seed_alone() {
        let of = |seed| plan(seed, 3, MINUTE, &FaultKind::DEFAULT).unwrap();
        assert_eq!(of(7), of(7));
        assert_ne!(of(7), of(8));
    }

    /// Every kind occurs, and at most a minority is unavailable at a time.
    #[test]
    fn plan_is_complete_and_keeps_quorum() {
        for seed in 0..50 {
            for nodes in [3, 5] {
                let kinds = FaultKind::value_variants();
                let faults = plan(seed, nodes, MINUTE, kinds).unwrap();
                for kind in kinds {
                    assert!(faults.iter().any(|fault| fault.kind == *kind), "{kind}, seed {seed}");
                }
                assert!(faults.iter().all(|fault| fault.at + fault.hold <= MINUTE));
                let of_members: Vec<&PlannedFault> = faults
                    .iter()
                    .filter(|fault| fault.extent != Extent::Environment)
                    .filter(|fault| !fault.kind.changes_member())
                    .collect();
                for fault in &of_members {
                    let overlapping = of_members.iter().filter(|other| {
                        other.at <= fault.at && fault.at < other.at + other.hold && *other != fault
                    });
                    let most = if fault.extent == Extent::All { 0 } else { minority(nodes) - 1 };
                    assert!(overlapping.count() <= most, "seed {seed}, {fault:?}");
                }
            }
        }
    }

    fn overlaps(nodes: usize, kinds: &[FaultKind]) -> bool {
        let faults = plan(1, nodes, MINUTE, kinds).unwrap();
        faults.windows(2).any(|pair| pair[1].at < pair[0].at + pair[0].hold)
    }

    #[test]
    fn faults_overlap_within_quorum_and_with_environment() {
        let of_members = [FaultKind::Kill, FaultKind::Pause, FaultKind::Partition];
        assert!(overlaps(5, &of_members) && !overlaps(3, &of_members));
        assert!(overlaps(3, &[FaultKind::Kill, FaultKind::Clock]));
        assert!(overlaps(3, &[FaultKind::Kill, FaultKind::Drain]));
    }

    /// A run of 15 s has 10.5 s for faults.
    #[test]
    fn default_faults_fit_into_short_run() {
        for seed in 0..20_000 {
            plan(seed, 3, Duration::from_millis(10_500), &FaultKind::DEFAULT).unwrap();
        }
    }

    #[test]
    fn pauses_exceed_election_timeout() {
        for seed in 0..20 {
            let faults = plan(seed, 3, Duration::from_secs(12), &[FaultKind::Pause]).unwrap();
            assert!(faults.iter().all(|fault| fault.hold > Duration::from_millis(600)));
        }
    }

    #[test]
    fn plan_refuses_short_run_and_single_node() {
        let planned = plan(1, 3, Duration::from_secs(1), &FaultKind::DEFAULT);
        assert!(planned.unwrap_err().to_string().contains("too short"));
        assert!(plan(1, 1, MINUTE, &FaultKind::DEFAULT).is_err());
    }
}

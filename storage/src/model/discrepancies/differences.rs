//! How each count has differed from the books, as far as nothing explains that yet.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Discrepancies;
use crate::{
    disk::{Level, level::SETTLED_COUNTS},
    model::{LogTimeMs, RECENT_MS, Shelf},
};

/// The most differences of one shelf: one for each recent day, and one for all older counts.
const DIFFERENCES_MAX: usize = 32;

/// What late movements of a shelf can still explain, if they are from before this count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CountDifference {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    pub(super) location: Arc<str>,
    pub(super) at_ms: LogTimeMs,
    /// When the units of its debt have left the shelf.
    pub(super) debt_ms: LogTimeMs,
    pub(super) units: CountUnits,
    /// Whether it includes units that earlier counts have found.
    pub(super) has_earlier: bool,
}

impl CountDifference {
    /// Whether this count has seen what has moved on a shelf at a time.
    fn has_seen(&self, shelf: &Shelf, ms: LogTimeMs) -> bool {
        self.location == shelf.location && ms < self.at_ms
    }

    fn absorb(&mut self, other: &Self) {
        self.debt_ms = self.debt_ms.max(other.debt_ms);
        self.units.add(other.units);
    }
}

/// The six kinds of units in the difference of a count. All but the first are *found* units.
///
/// Say that town's books are at -2, that the other shelves have 5 lamps, and that town counts 4.
/// It finds 6: a `debt` of 2, then 3 `doubted` ones, and a `surplus` of 1. So 5 are withheld.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CountUnits {
    /// The books had them, and the count has not.
    pub(super) missed: u64,
    /// Found as far as the shelf has been below zero. They are withheld.
    pub(super) debt: u64,
    /// Found beyond the debt, and offered, because the request or the location says so.
    pub(super) believed: u64,
    /// Found beyond the debt, and withheld.
    pub(super) doubted: u64,
    /// They would be withheld if the other shelves had as many.
    pub(super) surplus: u64,
    /// They were withheld and are offered again, or they have undone a loss of this shelf. If a
    /// late report explains them, that releases no other units.
    pub(super) released: u64,
}

impl CountUnits {
    pub(super) fn is_empty(self) -> bool {
        self == Self::default()
    }

    pub(super) fn withheld(self) -> u64 {
        self.debt.saturating_add(self.doubted)
    }

    /// The found units that are neither believed nor released.
    pub(super) fn unexplained(self) -> u64 {
        self.withheld().saturating_add(self.surplus)
    }

    pub(super) fn has_found(self) -> bool {
        Self { missed: 0, ..self } != Self::default()
    }

    fn add(&mut self, other: Self) {
        add(&mut self.missed, other.missed);
        add(&mut self.debt, other.debt);
        add(&mut self.believed, other.believed);
        add(&mut self.doubted, other.doubted);
        add(&mut self.surplus, other.surplus);
        add(&mut self.released, other.released);
    }
}

/// Takes at most these units from a counter, and returns them.
pub(super) fn take(counter: &mut u64, most: u64) -> u64 {
    let taken = most.min(*counter);
    *counter -= taken;
    taken
}

pub(super) fn add(counter: &mut u64, units: u64) {
    *counter = counter.saturating_add(units);
}

impl Discrepancies {
    /// The units that the counts of a shelf after a time have missed.
    pub(crate) fn missed_since(&self, shelf: &Shelf, ms: LogTimeMs) -> u64 {
        let later = self.counts.iter().filter(|one| one.has_seen(shelf, ms));
        later.fold(0, |sum, one| sum.saturating_add(one.units.missed))
    }

    /// The units of the counts of all shelves from a time on.
    pub(super) fn sum_since(&self, ms: LogTimeMs) -> CountUnits {
        let mut sum = CountUnits::default();
        self.counts.iter().filter(|one| one.at_ms >= ms).for_each(|one| sum.add(one.units));
        sum
    }

    /// The counts of a shelf after a time, oldest first.
    pub(super) fn counts_after(
        &mut self,
        shelf: &Shelf,
        ms: LogTimeMs,
    ) -> impl Iterator<Item = &mut CountDifference> {
        self.counts.iter_mut().filter(move |one| one.has_seen(shelf, ms))
    }

    /// Takes at most these units of one kind from the counts of a shelf after a time, and returns
    /// them.
    pub(super) fn explain(
        &mut self,
        shelf: &Shelf,
        after_ms: LogTimeMs,
        kind: fn(&mut CountUnits) -> &mut u64,
        most: u64,
    ) -> u64 {
        let later = self.counts_after(shelf, after_ms);
        later.fold(0, |sum, one| sum + take(kind(&mut one.units), most - sum))
    }

    /// Adds units to the last count of a shelf. `debt_ms` is the time of their debt, if they have
    /// one. The old differences of a shelf are joined, while the recent ones stay apart, because a
    /// recount undoes only a recent loss.
    pub(super) fn add_to_last_count(
        &mut self,
        shelf: &Shelf,
        units: CountUnits,
        debt_ms: LogTimeMs,
        level: Level,
    ) {
        if units.is_empty() {
            return;
        }
        let new = CountDifference {
            location: Arc::clone(&shelf.location),
            at_ms: shelf.counted_ms,
            debt_ms: if units.debt > 0 { debt_ms } else { 0 },
            units,
            has_earlier: false,
        };
        let own = (0..self.counts.len()).filter(|at| self.counts[*at].location == new.location);
        let own = Vec::from_iter(own);
        let stays_apart = |at: usize| {
            level >= SETTLED_COUNTS
                && own.len() < DIFFERENCES_MAX
                && new.at_ms.saturating_sub(self.counts[at].at_ms) <= RECENT_MS
        };
        match own[..] {
            [.., last] if self.counts[last].at_ms == new.at_ms => {
                return self.counts[last].absorb(&new);
            }
            [first, second, ..] if !stays_apart(second) => {
                let oldest = self.counts.remove(first);
                let next = &mut self.counts[second - 1];
                next.has_earlier =
                    oldest.units.unexplained() > 0 || next.has_earlier && level >= SETTLED_COUNTS;
                next.absorb(&oldest);
            }
            _ => self.counts.reserve_exact(1),
        }
        self.counts.push(new);
    }
}

//! What the counts of an item have left unexplained.
//!
//! A transfer that is not entered leaves one shelf too high in the books, and another too low. The
//! two errors cancel out until one of these shelves is counted. This record keeps the counted half,
//! so that the offer stays right until the other half is found.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, Shelf};

#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancies {
    /// Units that have left a counted shelf whose books lacked them. The books of another shelf
    /// probably still have them, so they are not offered.
    withheld: u64,
    /// Units that counts have missed, beyond those that were set against withheld ones.
    missed: u64,
    /// Those of them that were missed while another shelf was below zero, as far as it still is.
    covering: u64,
    /// When units may last have changed shelves unnoticed: a shelf ran out, or a transfer may have
    /// been entered with a wrong time. Only later counts show that no shelf has too many.
    doubted_ms: LogTimeMs,
    /// At most two for each shelf, the older one first.
    counts: Vec<CountDifference>,
}

/// What late movements of a shelf can still explain, if they are from before this count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct CountDifference {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    location: Arc<str>,
    at_ms: LogTimeMs,
    /// By [`Part`].
    units: [u64; 3],
}

#[derive(Clone, Copy)]
enum Part {
    Missed,
    /// Up to zero.
    Debt,
    /// Above zero.
    Found,
}

/// Takes at most these units from a counter, and returns them.
fn take(counter: &mut u64, most: u64) -> u64 {
    let taken = most.min(*counter);
    *counter -= taken;
    taken
}

fn add(counter: &mut u64, units: u64) {
    *counter = counter.saturating_add(units);
}

impl Discrepancies {
    pub(crate) fn withheld(&self) -> u64 {
        self.withheld
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.withheld == 0 && self.counts.is_empty()
    }

    pub(crate) fn doubted_ms(&self) -> LogTimeMs {
        self.doubted_ms
    }

    pub(crate) fn doubt_until(&mut self, ms: LogTimeMs) {
        self.doubted_ms = self.doubted_ms.max(ms);
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut LogTimeMs> {
        self.counts.iter_mut().map(|one| &mut one.at_ms).chain([&mut self.doubted_ms])
    }

    /// The last count of a shelf has missed units, lifted it from below zero, or found more.
    pub(crate) fn add_count(&mut self, shelf: &Shelf, [missed, debt, found]: [u64; 3]) {
        self.note(shelf, [missed, debt, found]);
        self.add_loss(missed);
        let covered = take(&mut self.missed, take(&mut self.covering, debt));
        add(&mut self.withheld, debt - covered);
    }

    /// Units have arrived before a count. Those that it has found say nothing about other shelves.
    pub(crate) fn add_arrival(&mut self, shelf: &Shelf, ms: LogTimeMs, units: u64) {
        let debt = self.explain(shelf, (Part::Debt, ms), units);
        let found = self.explain(shelf, (Part::Found, ms), units - debt);
        self.note(shelf, [units - debt - found, 0, 0]);
        self.add_loss(units - found);
    }

    /// Units have left before a count. If that has not missed them, it has found as many more, of
    /// which some are `credible`. Returns how many are believed.
    pub(crate) fn add_departure(
        &mut self,
        shelf: &Shelf,
        ms: LogTimeMs,
        units: u64,
        credible: u64,
    ) -> u64 {
        let missed = self.explain(shelf, (Part::Missed, ms), units);
        // They may have been set against withheld units, which was wrong.
        let unmatched = missed - take(&mut self.missed, missed);
        let believed = credible.min(units - missed);
        let debt = units - missed - believed;
        self.note(shelf, [0, debt, believed]);
        if unmatched + debt > 0 {
            add(&mut self.withheld, unmatched + debt);
            self.doubt_until(shelf.counted_ms);
        }
        believed
    }

    fn add_loss(&mut self, units: u64) {
        let rest = units - take(&mut self.withheld, units);
        add(&mut self.missed, rest);
        add(&mut self.covering, rest);
    }

    /// Adds units to the difference of the last count of a shelf.
    fn note(&mut self, Shelf { location, counted_ms, .. }: &Shelf, units: [u64; 3]) {
        let own = (0..self.counts.len()).filter(|at| self.counts[*at].location == *location);
        let merge = |into: &mut CountDifference, units: [u64; 3]| {
            into.units.iter_mut().zip(units).for_each(|(sum, more)| add(sum, more));
        };
        match Vec::from_iter(own)[..] {
            _ if units == [0; 3] => return,
            [.., last] if self.counts[last].at_ms == *counted_ms => {
                return merge(&mut self.counts[last], units);
            }
            [first, second] => {
                let oldest = self.counts.remove(first);
                merge(&mut self.counts[second - 1], oldest.units);
            }
            _ => self.counts.reserve_exact(1),
        }
        self.counts.push(CountDifference {
            location: Arc::clone(location),
            at_ms: *counted_ms,
            units,
        });
    }

    /// Takes at most these units from the counts of a shelf after a time, and returns them.
    fn explain(&mut self, shelf: &Shelf, (part, ms): (Part, LogTimeMs), most: u64) -> u64 {
        let later =
            self.counts.iter_mut().filter(|it| it.location == shelf.location && ms < it.at_ms);
        later.fold(0, |sum, one| sum + take(&mut one.units[part as usize], most - sum))
    }

    /// Forgets the counts that are explained, or that no report can explain any more.
    pub(crate) fn retain_counts(&mut self, is_reachable: impl Fn(&str, LogTimeMs) -> bool) {
        self.counts.retain(|it| it.units != [0; 3] && is_reachable(&it.location, it.at_ms));
    }

    /// Offers all but these units again. Missed units can then be among the released ones.
    pub(crate) fn limit_withheld(&mut self, most: u64) {
        let released = self.withheld.saturating_sub(most);
        self.withheld -= released;
        take(&mut self.missed, released);
    }

    pub(crate) fn limit_covering(&mut self, below_zero: u64) {
        self.covering = self.covering.min(self.missed).min(below_zero);
    }
}

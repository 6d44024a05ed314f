//! What the counts of an item have left unexplained.
//!
//! A transfer that is not entered leaves one shelf too high in the books, and another too low. The
//! two errors cancel out until one of these shelves is counted. This record keeps the counted half,
//! so that the offer stays right until the other half is found.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{LogTimeMs, Shelf, clamped};

#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancies {
    /// Units that have left a counted shelf whose books lacked them. The books of another shelf
    /// probably still have them, so they are not offered.
    withheld: u64,
    /// Units that counts have missed, less the released ones. They can be the other half of the
    /// withheld units, but also be stolen.
    missed: u64,
    /// When units may last have changed shelves unnoticed: a shelf ran out, or a transfer may have
    /// been entered with a wrong time. Only later counts show that no shelf has too many.
    doubted_ms: LogTimeMs,
    /// At most two for each shelf, the older one first.
    counts: Vec<CountDifference>,
    /// By location. An arrival lifts a shelf above zero even if it is not the forgotten one, and
    /// only the next count shows which it was.
    lows: BTreeMap<Arc<str>, Low>,
}

/// How far a shelf has been below zero since its last count, and when.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Low {
    units: u64,
    at_ms: LogTimeMs,
}

/// What late movements of a shelf can still explain, if they are from before this count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct CountDifference {
    #[serde(deserialize_with = "crate::disk::texts::shared")]
    location: Arc<str>,
    at_ms: LogTimeMs,
    /// When the units of its debt have left.
    debt_ms: LogTimeMs,
    /// By [`Part`].
    units: [u64; 3],
}

impl CountDifference {
    fn has_seen(&self, shelf: &Shelf, ms: LogTimeMs) -> bool {
        self.location == shelf.location && ms < self.at_ms
    }
}

#[derive(Clone, Copy)]
enum Part {
    Missed,
    /// Found units, as far as the shelf has been below zero.
    Debt,
    /// The other ones, which are believed.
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

    /// The withheld units and these further ones, less those that counts may have missed elsewhere.
    pub(crate) fn unmatched(&self, further: u64) -> u64 {
        self.withheld.saturating_add(further).saturating_sub(self.missed)
    }

    pub(crate) fn missed_since(&self, shelf: &Shelf, ms: LogTimeMs) -> u64 {
        let later = self.counts.iter().filter(|one| one.has_seen(shelf, ms));
        later.fold(0, |sum, one| sum.saturating_add(one.units[Part::Missed as usize]))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.withheld == 0 && self.counts.is_empty() && self.lows.is_empty()
    }

    pub(crate) fn doubted_ms(&self) -> LogTimeMs {
        self.doubted_ms
    }

    pub(crate) fn doubt_until(&mut self, ms: LogTimeMs) {
        self.doubted_ms = self.doubted_ms.max(ms);
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut LogTimeMs> {
        let counts = self.counts.iter_mut().flat_map(|one| [&mut one.at_ms, &mut one.debt_ms]);
        counts.chain(self.lows.values_mut().map(|low| &mut low.at_ms)).chain([&mut self.doubted_ms])
    }

    /// A shelf is below zero. After an upgrade it is unknown since when.
    pub(crate) fn add_low(&mut self, shelf: &Shelf, now_ms: LogTimeMs) {
        let low = self.lows.entry(Arc::clone(&shelf.location)).or_default();
        if shelf.unbooked() > low.units {
            let at_ms = if self.doubted_ms == 0 { now_ms } else { self.doubted_ms };
            *low = Low { units: shelf.unbooked(), at_ms };
        }
    }

    /// Units have arrived since the last count of a shelf. Only an earlier arrival explains a low.
    pub(crate) fn raise_low(&mut self, location: &str, ms: LogTimeMs, units: u64) {
        if let Some(low) = self.lows.get_mut(location).filter(|low| ms < low.at_ms) {
            take(&mut low.units, units);
        }
    }

    /// A shelf was just counted, and differs from what the books `expected`. Returns its debt.
    pub(crate) fn add_count(&mut self, shelf: &Shelf, expected: i128, delta: i128) -> u64 {
        self.raise_low(&shelf.location, shelf.counted_ms, clamped(delta));
        let low = self.lows.get_mut(&shelf.location).filter(|low| low.at_ms <= shelf.counted_ms);
        let low = low.map_or(Low { units: 0, at_ms: shelf.counted_ms }, std::mem::take);
        let (missed, debt) =
            (clamped(-delta), clamped(delta).min(low.units.max(clamped(-expected))));
        add(&mut self.missed, missed);
        add(&mut self.withheld, debt);
        // Found units matter only beside a debt, and an opening count finds some of every item.
        let has_debts = self.withheld > 0 || !self.lows.is_empty();
        let found = if has_debts { clamped(delta) - debt } else { 0 };
        self.note(shelf, [missed, debt, found], low.at_ms);
        debt
    }

    /// Units have arrived before a count. Those that it has found say nothing about other shelves,
    /// and are explained first if the debt is older than the arrival.
    pub(crate) fn add_arrival(&mut self, shelf: &Shelf, ms: LogTimeMs, mut units: u64) {
        if let Some(next) = self.counts_after(shelf, ms).next().filter(|it| it.debt_ms < ms) {
            units -= take(&mut next.units[Part::Found as usize], units);
        }
        let debt = self.explain(shelf, (Part::Debt, ms), units);
        let found = self.explain(shelf, (Part::Found, ms), units - debt);
        self.note(shelf, [units - debt - found, 0, 0], ms);
        add(&mut self.missed, units - found - take(&mut self.withheld, debt));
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
        // Withheld units may have been released as their other half, which was wrong.
        let unmatched = missed - take(&mut self.missed, missed);
        let believed = credible.min(units - missed);
        let debt = units - missed - believed;
        self.note(shelf, [0, debt, believed], ms);
        if unmatched + debt > 0 {
            add(&mut self.withheld, unmatched + debt);
            self.doubt_until(shelf.counted_ms);
        }
        believed
    }

    /// Adds units to the difference of the last count of a shelf. `ms` is the time of their debt.
    fn note(&mut self, shelf: &Shelf, units: [u64; 3], ms: LogTimeMs) {
        let (location, at_ms) = (Arc::clone(&shelf.location), shelf.counted_ms);
        let debt_ms = if units[Part::Debt as usize] > 0 { ms } else { 0 };
        let new = CountDifference { location, at_ms, debt_ms, units };
        let own = (0..self.counts.len()).filter(|at| self.counts[*at].location == new.location);
        let merge = |into: &mut CountDifference, other: CountDifference| {
            into.debt_ms = into.debt_ms.max(other.debt_ms);
            into.units.iter_mut().zip(other.units).for_each(|(sum, more)| add(sum, more));
        };
        match Vec::from_iter(own)[..] {
            _ if units == [0; 3] => return,
            [.., last] if self.counts[last].at_ms == at_ms => {
                return merge(&mut self.counts[last], new);
            }
            [first, second] => {
                let oldest = self.counts.remove(first);
                merge(&mut self.counts[second - 1], oldest);
            }
            _ => self.counts.reserve_exact(1),
        }
        self.counts.push(new);
    }

    fn counts_after(
        &mut self,
        shelf: &Shelf,
        ms: LogTimeMs,
    ) -> impl Iterator<Item = &mut CountDifference> {
        self.counts.iter_mut().filter(move |one| one.has_seen(shelf, ms))
    }

    /// Takes at most these units from the counts of a shelf after a time, and returns them.
    fn explain(&mut self, shelf: &Shelf, (part, ms): (Part, LogTimeMs), most: u64) -> u64 {
        let later = self.counts_after(shelf, ms);
        later.fold(0, |sum, one| sum + take(&mut one.units[part as usize], most - sum))
    }

    /// Forgets the counts and lows that are explained, or that no report can explain any more.
    pub(crate) fn retain(&mut self, is_reachable: impl Fn(&str, LogTimeMs) -> bool) {
        self.counts.retain(|it| it.units != [0; 3] && is_reachable(&it.location, it.at_ms));
        self.lows.retain(|location, low| low.units > 0 && is_reachable(location, low.at_ms));
    }

    /// Offers all but these units again. Missed units can then be among the released ones.
    pub(crate) fn limit_withheld(&mut self, most: u64) {
        let released = self.withheld.saturating_sub(most);
        self.withheld -= released;
        take(&mut self.missed, released);
    }
}

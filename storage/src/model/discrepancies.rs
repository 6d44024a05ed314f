//! What the counts of an item have left unexplained.
//!
//! A transfer that is not entered leaves one shelf too high in the books, and another too low. The
//! two errors cancel out until one of these shelves is counted. This record keeps the counted half,
//! so that the offer stays right until the other half is found.

mod dismissal;
mod stocktake;

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

pub(crate) use self::dismissal::Withholding;
use super::{LogTimeMs, Shelf, clamped};

#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancies {
    /// Units that a counted shelf has had beyond its books. The books of another shelf probably
    /// still have them, so they are not offered.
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
    units: [u64; PARTS],
    /// Whether it includes units that earlier counts have found.
    has_earlier: bool,
}

impl CountDifference {
    fn has_seen(&self, shelf: &Shelf, ms: LogTimeMs) -> bool {
        self.location == shelf.location && ms < self.at_ms
    }
}

#[derive(Clone, Copy)]
enum Part {
    Missed,
    /// Found units, as far as the shelf has been below zero. They are withheld.
    Debt,
    /// The other ones, if they are believed.
    Found,
    /// The other ones, if they are doubted.
    Doubted,
    /// Those that would be withheld if the other shelves had as many.
    Surplus,
    /// Those that are no longer withheld, so that their explanation releases no others.
    Released,
}

const PARTS: usize = 6;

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

    fn sum_since(&self, ms: LogTimeMs, parts: &[Part]) -> u64 {
        let counts = self.counts.iter().filter(|one| one.at_ms >= ms);
        let units = counts.flat_map(|one| parts.iter().map(|part| one.units[*part as usize]));
        units.fold(0, u64::saturating_add)
    }

    /// Further units are withheld if a release turns out to be wrong.
    fn withheld_by_counts(&self) -> u64 {
        self.sum_since(0, &[Part::Debt, Part::Doubted])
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

    /// A shelf was just counted, and differs from what the books `expected`. If the found goods
    /// are new, not even its debt has come from another shelf.
    pub(crate) fn add_count(
        &mut self,
        shelf: &Shelf,
        (expected, delta): (i128, i128),
        elsewhere: u64,
        (is_new, doubts_found): (bool, bool),
    ) {
        self.raise_low(&shelf.location, shelf.counted_ms, clamped(delta));
        let low = self.lows.get_mut(&shelf.location).filter(|low| low.at_ms <= shelf.counted_ms);
        let low = low.map_or(Low { units: 0, at_ms: shelf.counted_ms }, std::mem::take);
        let (mut missed, mut found) = (clamped(-delta), clamped(delta));
        let debt = if is_new { 0 } else { take(&mut found, low.units.max(clamped(-expected))) };
        if doubts_found && found > 0 {
            self.withhold_again(shelf, found);
        }
        if is_new || doubts_found || self.has_doubted(&shelf.location) {
            self.correct_last_counts(shelf, &mut missed, &mut found);
        }
        let doubted = if doubts_found { std::mem::take(&mut found) } else { 0 };
        let mut room = elsewhere.saturating_sub(self.withheld);
        let kept = [debt, doubted].map(|units| take(&mut room, units));
        add(&mut self.missed, missed);
        add(&mut self.withheld, kept[0] + kept[1]);
        // Believed units matter only beside a debt, and an opening count finds some of every item.
        let found = if self.withheld > 0 || !self.lows.is_empty() { found } else { 0 };
        let surplus = debt + doubted - kept[0] - kept[1];
        // Two counts with one time share their record.
        for same in self.counts_after(shelf, shelf.counted_ms.saturating_sub(1)) {
            same.has_earlier |= debt + doubted > 0 && same.unexplained() > 0;
        }
        self.note(shelf, &[missed, kept[0], found, kept[1], surplus], low.at_ms);
        if debt + doubted > 0 {
            self.limit_withheld(elsewhere);
            if doubted > 0 || self.doubted_ms == 0 {
                self.doubt_until(shelf.counted_ms);
            }
        }
    }

    /// Units have arrived since the last count of a shelf, so later counts elsewhere can have them.
    pub(crate) fn withhold_surplus(&mut self, ms: LogTimeMs, mut units: u64) {
        for count in self.counts.iter_mut().filter(|count| ms < count.at_ms) {
            let taken = take(&mut count.units[Part::Surplus as usize], units);
            add(&mut count.units[Part::Debt as usize], taken);
            add(&mut self.withheld, taken);
            units -= taken;
        }
    }

    /// Units have arrived before a count. Those that it has found say nothing about other shelves,
    /// and are explained first if the debt is older than the arrival.
    pub(crate) fn add_arrival(&mut self, shelf: &Shelf, ms: LogTimeMs, mut units: u64) {
        if let Some(next) = self.counts_after(shelf, ms).next().filter(|it| it.debt_ms < ms) {
            units -= take(&mut next.units[Part::Found as usize], units);
        }
        let mut debt = 0;
        // The oldest count comes first, because later arrivals cannot explain it.
        for count in self.counts_after(shelf, ms) {
            units -= take(&mut count.units[Part::Surplus as usize], units - debt);
            for part in [Part::Doubted, Part::Debt, Part::Released] {
                debt += take(&mut count.units[part as usize], units - debt);
            }
        }
        let found = self.explain(shelf, (Part::Found, ms), units - debt);
        self.note(shelf, &[units - debt - found], ms);
        let explained = debt.min(self.withheld.saturating_sub(self.withheld_by_counts()));
        add(&mut self.missed, units - found - take(&mut self.withheld, explained));
    }

    /// Units have left before a count. If that has not missed them, it has found as many more, of
    /// which some are `credible`. Returns how many of those it uses.
    pub(crate) fn add_departure(
        &mut self,
        shelf: &Shelf,
        ms: LogTimeMs,
        units: u64,
        (credible, doubts_found): (u64, bool),
    ) -> u64 {
        let missed = self.explain(shelf, (Part::Missed, ms), units);
        // Withheld units may have been released as their other half, which was wrong.
        let unmatched = missed - take(&mut self.missed, missed);
        let found = credible.min(units - missed);
        let (debt, doubted) = (units - missed - found, if doubts_found { found } else { 0 });
        self.note(shelf, &[0, debt, found - doubted, doubted], ms);
        if unmatched + debt + doubted > 0 {
            add(&mut self.withheld, unmatched + debt + doubted);
            self.doubt_until(shelf.counted_ms);
        }
        found
    }

    /// Adds to the first parts of the last count of a shelf. `ms` is the time of their debt.
    fn note(&mut self, shelf: &Shelf, parts: &[u64], ms: LogTimeMs) {
        let mut units = [0; PARTS];
        units[..parts.len()].copy_from_slice(parts);
        let (location, at_ms) = (Arc::clone(&shelf.location), shelf.counted_ms);
        let debt_ms = if units[Part::Debt as usize] > 0 { ms } else { 0 };
        let new = CountDifference { location, at_ms, debt_ms, units, has_earlier: false };
        let own = (0..self.counts.len()).filter(|at| self.counts[*at].location == new.location);
        let merge = |into: &mut CountDifference, other: CountDifference| {
            into.debt_ms = into.debt_ms.max(other.debt_ms);
            into.units.iter_mut().zip(other.units).for_each(|(sum, more)| add(sum, more));
        };
        match Vec::from_iter(own)[..] {
            _ if units == [0; PARTS] => return,
            [.., last] if self.counts[last].at_ms == at_ms => {
                return merge(&mut self.counts[last], new);
            }
            [first, second] => {
                let oldest = self.counts.remove(first);
                self.counts[second - 1].has_earlier = oldest.unexplained() > 0;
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
        self.counts.retain(|it| it.units != [0; PARTS] && is_reachable(&it.location, it.at_ms));
        self.lows.retain(|location, low| low.units > 0 && is_reachable(location, low.at_ms));
    }

    /// Offers all but these units again. Missed units can then be among the released ones.
    pub(crate) fn limit_withheld(&mut self, most: u64) {
        let released = self.withheld.saturating_sub(most);
        self.withheld -= released;
        take(&mut self.missed, released);
        for part in [Part::Doubted, Part::Debt] {
            self.release(part, self.withheld_by_counts().saturating_sub(self.withheld));
        }
    }

    fn release(&mut self, part: Part, mut most: u64) {
        for count in &mut self.counts {
            let taken = take(&mut count.units[part as usize], most);
            add(&mut count.units[Part::Released as usize], taken);
            most -= taken;
        }
    }
}

//! What the counts of an item have left unexplained.
//!
//! A transfer that is not entered leaves one shelf too high in the books, and another too low. The
//! two errors cancel out until one of these shelves is counted. This record keeps the counted half,
//! so that the offer stays right until the other half is found.
//!
//! Say that the books have 5 lamps at `main` and 3 in town, and that a driver brings 2 to town
//! without entering the transfer. Town counts 5, so the books have 10 lamps, and 2 are `withheld`.
//! Each of these steps releases the 2:
//!
//! | step | function |
//! |---|---|
//! | the transfer is entered with a time before the count | [`Discrepancies::add_arrival`] |
//! | town counts again, and has only 3 | [`Discrepancies::cancel_found`] |
//! | every shelf that may have too many is counted | [`Discrepancies::needs_count`] |
//! | the office knows that the 2 are new | [`Discrepancies::dismiss_count`] |

mod differences;
mod dismissal;
mod late_reports;
mod spans;
mod stocktake;

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use self::differences::{CountDifference, CountUnits, add, take};
pub use self::dismissal::Withholding;
pub(crate) use self::{late_reports::LateDeparture, spans::CountSpan};
use super::{DAY_MS, LogTimeMs, Shelf, clamped};
use crate::disk::{Level, Since, level::SETTLED_COUNTS};

/// A count vouches for its shelf if it is at most this much older than the find that raises the
/// question, unless some shelf has fallen below zero in between.
const VOUCHING_AGE_MS: u64 = DAY_MS;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancies {
    /// Units that a counted shelf has had beyond its books. The books of another shelf probably
    /// still have them, so they are not offered.
    withheld: u64,
    /// Units that counts have missed, less the released ones. They can be the other half of the
    /// withheld units, but also be stolen.
    missed: u64,
    /// Only a count from this time on *vouches* for its shelf, which means that the shelf cannot
    /// have the withheld units in its books. Before this time, units may have changed shelves
    /// unnoticed. 0 until the record first requires a count.
    vouching_ms: LogTimeMs,
    /// The counts that differed from the books. Those of one shelf are sorted by their time.
    counts: Vec<CountDifference>,
    /// By location. An arrival lifts a shelf above zero even if it is not the forgotten one, and
    /// only the next count shows which it was.
    lows: BTreeMap<Arc<str>, Low>,
    /// By location, when a count has last left the shelf as it was, because the item had moved
    /// during that count.
    #[serde(with = "Since::<17>")]
    unjudged: BTreeMap<Arc<str>, LogTimeMs>,
    /// By location, for the shelves whose last count has taken a while.
    #[serde(with = "Since::<17>")]
    spans: BTreeMap<Arc<str>, CountSpan>,
    /// Whether unpooled shelves offer less for the units that the pool cannot have given. A record
    /// gets this rule with its first change at the level that has it.
    #[serde(with = "Since::<17>")]
    pub(crate) limits_unpooled: bool,
}

/// How far a shelf has been below zero since its last count, and when.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Low {
    units: u64,
    at_ms: LogTimeMs,
}

/// A count that was just booked.
#[derive(Clone, Copy)]
pub(crate) struct NewCount {
    /// The units that the books had on its shelf at its time.
    pub(crate) expected: i128,
    /// The units that it has found beyond the expected ones; negative if it has missed some.
    pub(crate) difference: i128,
    /// The units on the item's other shelves. The count withholds no more than these.
    pub(crate) elsewhere: u64,
    /// Whether its request says that no other shelf has the found units, not even those of a debt.
    pub(crate) has_new_goods: bool,
    /// Whether all found units are withheld, and not only those of a debt.
    pub(crate) doubts_found: bool,
}

impl Discrepancies {
    pub(crate) fn withheld(&self) -> u64 {
        self.withheld
    }

    /// The withheld units and these further ones, less those that counts have missed elsewhere.
    pub(crate) fn unmatched(&self, further: u64) -> u64 {
        self.withheld.saturating_add(further).saturating_sub(self.missed)
    }

    /// Whether units are withheld because a shelf has been below zero.
    pub(crate) fn has_debt(&self) -> bool {
        self.sum_since(0).debt > 0
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.withheld == 0
            && self.counts.is_empty()
            && self.lows.is_empty()
            && self.unjudged.is_empty()
            && self.spans.is_empty()
    }

    /// Whether a shelf may have the withheld units in its books, because it has units and no count
    /// vouches for it.
    pub(crate) fn needs_count(&self, shelf: &Shelf) -> bool {
        shelf.units > 0 && !self.vouches(shelf.counted_ms)
    }

    /// Whether a count of this time vouches for its shelf.
    pub(crate) fn vouches(&self, counted_ms: LogTimeMs) -> bool {
        counted_ms >= self.vouching_ms
    }

    /// From now on, no count from before this time vouches for its shelf.
    pub(crate) fn require_counts_from(&mut self, ms: LogTimeMs) {
        self.vouching_ms = self.vouching_ms.max(ms);
    }

    /// Units may have changed shelves unnoticed until this time, but no shelf below zero shows it.
    /// Then the counts of the 24 hours before still vouch for their shelves, because otherwise the
    /// last count of each stocktake would call for a further one. If `main` is counted at 9:00 and
    /// town finds 2 lamps at 11:00, they are offered.
    pub(crate) fn require_recent_counts(&mut self, ms: LogTimeMs, level: Level) {
        match level >= SETTLED_COUNTS {
            true => self.require_counts_from(ms.saturating_sub(VOUCHING_AGE_MS).max(1)),
            false => self.require_counts_from(ms),
        }
    }

    /// Notes that a count could not judge a shelf.
    pub(crate) fn add_unjudged(&mut self, location: &Arc<str>, ms: LogTimeMs) {
        let known = self.unjudged.entry(Arc::clone(location)).or_default();
        *known = ms.max(*known);
    }

    /// Whether a count from this time on could not judge a shelf.
    pub(crate) fn is_unjudged(&self, location: &str, since_ms: LogTimeMs) -> bool {
        self.unjudged.get(location).is_some_and(|ms| *ms >= since_ms)
    }

    pub(crate) fn times_mut(&mut self) -> impl Iterator<Item = &mut LogTimeMs> {
        let counts = self.counts.iter_mut().flat_map(|one| [&mut one.at_ms, &mut one.debt_ms]);
        let lows = self.lows.values_mut().map(|low| &mut low.at_ms);
        let spans = self.spans.values_mut().map(|span| &mut span.until_ms);
        counts
            .chain(lows)
            .chain(spans)
            .chain(self.unjudged.values_mut())
            .chain([&mut self.vouching_ms])
    }

    /// Notes that a shelf is below zero. After an upgrade it is unknown since when.
    pub(crate) fn add_low(&mut self, shelf: &Shelf, now_ms: LogTimeMs) {
        let low = self.lows.entry(Arc::clone(&shelf.location)).or_default();
        if shelf.unbooked() > low.units {
            let at_ms = if self.vouching_ms == 0 { now_ms } else { self.vouching_ms };
            *low = Low { units: shelf.unbooked(), at_ms };
        }
    }

    /// Units have arrived since the last count of a shelf. They explain why the shelf was below
    /// zero only if they have arrived before that.
    pub(crate) fn raise_low(&mut self, location: &str, ms: LogTimeMs, units: u64) {
        if let Some(low) = self.lows.get_mut(location).filter(|low| ms < low.at_ms) {
            take(&mut low.units, units);
        }
    }

    /// Divides the difference of a count into the [kinds of units](CountUnits), and withholds those
    /// that another shelf may have.
    pub(crate) fn add_count(&mut self, shelf: &Shelf, count: NewCount, level: Level) {
        let NewCount { expected, difference, elsewhere, has_new_goods, doubts_found } = count;
        self.unjudged.retain(|location, ms| *location != shelf.location || *ms > shelf.counted_ms);
        self.spans.remove(&shelf.location);
        self.raise_low(&shelf.location, shelf.counted_ms, clamped(difference));
        let low = self.lows.get_mut(&shelf.location).filter(|low| low.at_ms <= shelf.counted_ms);
        let low = low.map_or(Low { units: 0, at_ms: shelf.counted_ms }, std::mem::take);
        let (mut missed, mut found) = (clamped(-difference), clamped(difference));
        let below_zero = low.units.max(clamped(-expected));
        let debt = if has_new_goods { 0 } else { take(&mut found, below_zero) };
        if doubts_found && found > 0 {
            self.withhold_again(shelf, found);
        }
        let mut released = 0;
        if has_new_goods || doubts_found || self.has_doubted(&shelf.location) {
            self.cancel_found(shelf, &mut missed, level);
            released = self.undo_missed(shelf, &mut found, level);
        }
        let doubted = if doubts_found { std::mem::take(&mut found) } else { 0 };
        let mut room = elsewhere.saturating_sub(self.withheld);
        let mut units = CountUnits {
            missed,
            released,
            debt: take(&mut room, debt),
            doubted: take(&mut room, doubted),
            ..CountUnits::default()
        };
        units.surplus = debt + doubted - units.withheld();
        add(&mut self.missed, missed);
        add(&mut self.withheld, units.withheld());
        // Believed units matter only beside a debt, and an opening count finds some of every item.
        if self.withheld > 0 || !self.lows.is_empty() {
            units.believed = found;
        }
        // Two counts with one time share their record.
        for same in self.counts_after(shelf, shelf.counted_ms.saturating_sub(1)) {
            same.has_earlier |= debt + doubted > 0 && same.units.unexplained() > 0;
        }
        self.add_to_last_count(shelf, units, low.at_ms, level);
        if debt + doubted > 0 {
            self.limit_withheld(elsewhere);
            if debt > 0 && self.vouching_ms == 0 {
                self.require_counts_from(shelf.counted_ms);
            } else if doubted > 0 {
                self.require_recent_counts(shelf.counted_ms, level);
            }
        }
    }

    /// Forgets the counts and lows that are explained, or that no report can explain any more.
    pub(crate) fn retain(&mut self, is_reachable: impl Fn(&str, LogTimeMs) -> bool) {
        self.counts.retain(|it| !it.units.is_empty() && is_reachable(&it.location, it.at_ms));
        self.lows.retain(|location, low| low.units > 0 && is_reachable(location, low.at_ms));
        self.unjudged.retain(|location, ms| is_reachable(location, *ms));
        self.spans.retain(|location, span| is_reachable(location, span.until_ms));
    }

    /// Withholds at most these units, and offers the others again. As many missed units are taken
    /// for their other half, and so explain no further ones.
    pub(crate) fn limit_withheld(&mut self, most: u64) {
        let released = self.withheld.saturating_sub(most);
        self.withheld -= released;
        take(&mut self.missed, released);
        self.mark_released(|units| &mut units.doubted);
        self.mark_released(|units| &mut units.debt);
    }

    /// Releases units of one kind, oldest count first, until the counts withhold no more than the
    /// item does.
    fn mark_released(&mut self, kind: fn(&mut CountUnits) -> &mut u64) {
        let mut most = self.withheld_by_counts().saturating_sub(self.withheld);
        for count in &mut self.counts {
            let taken = take(kind(&mut count.units), most);
            add(&mut count.units.released, taken);
            most -= taken;
        }
    }

    /// The item can withhold more than this, if a release has turned out to be wrong.
    fn withheld_by_counts(&self) -> u64 {
        self.sum_since(0).withheld()
    }
}

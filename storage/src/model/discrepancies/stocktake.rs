//! The counts of a few days are one stocktake, in which missed units explain doubted ones.
//! Otherwise each count that finds a unit would call for new counts of all other shelves.

use super::{CountDifference, Discrepancies, Part, add, take};
use crate::model::{DAY_MS, Shelf};

const STOCKTAKE_MS: u64 = 3 * DAY_MS;

impl Discrepancies {
    pub(crate) fn has_doubted(&self, location: &str) -> bool {
        let mut own = self.counts.iter().filter(|one| &*one.location == location);
        own.any(|one| one.units[Part::Doubted as usize] > 0)
    }

    /// A count that finds units at the time of one that has missed some takes that one back. Its
    /// number is then only that of the books, so it explains no unit that other shelves have found.
    pub(super) fn withhold_again(&mut self, shelf: &Shelf, found: u64) {
        let (ms, before) = (shelf.counted_ms, self.withheld);
        let own = self.counts.iter().find(|it| it.location == shelf.location && it.at_ms == ms);
        let Some(missed @ 1..) = own.map(|count| count.units[Part::Missed as usize]) else {
            return;
        };
        self.withhold_surplus(ms, found);
        let is_other = |it: &&mut CountDifference| {
            it.location != shelf.location && it.at_ms > ms.saturating_sub(STOCKTAKE_MS)
        };
        for count in self.counts.iter_mut().filter(is_other) {
            let released = std::mem::take(&mut count.units[Part::Released as usize]);
            add(&mut count.units[Part::Doubted as usize], released);
            add(&mut self.withheld, released);
        }
        if self.withheld > before {
            self.missed = self.missed.max(missed);
            self.doubt_until(ms + 1);
        }
    }

    /// Sets the difference of a recount against the earlier ones of its shelf and stocktake.
    pub(super) fn correct_last_counts(&mut self, shelf: &Shelf, missed: &mut u64, found: &mut u64) {
        let ms = shelf.counted_ms.saturating_sub(STOCKTAKE_MS);
        *missed -= self.explain(shelf, (Part::Surplus, ms), *missed);
        let doubted = self.explain(shelf, (Part::Doubted, ms), self.withheld.min(*missed));
        *missed -= take(&mut self.withheld, doubted);
        let overlooked = self.explain(shelf, (Part::Missed, ms), self.missed.min(*found));
        *found -= take(&mut self.missed, overlooked);
    }

    /// The most units to withhold after a stocktake that has doubted some: those that it has not
    /// missed elsewhere, or those of the pooled shelves that it has left out.
    pub(crate) fn left_by_stocktake(&self, shelves: &[Shelf]) -> Option<u64> {
        let doubting = self.counts.iter().filter(|one| one.units[Part::Doubted as usize] > 0);
        let since_ms = doubting.map(|one| one.at_ms).max()?.saturating_sub(STOCKTAKE_MS);
        let sum = |parts: &[Part]| self.sum_since(since_ms + 1, parts);
        let left_out = shelves.iter().filter(|shelf| shelf.counted_ms <= since_ms);
        let left_out = left_out.map(Shelf::pooled).fold(0, u64::saturating_add);
        // A debt is more than a doubt, so counts from before it do not explain it.
        let debt_ms = self.counts.iter().map(|one| one.debt_ms).max()?;
        let is_early = shelves.iter().any(|shelf| shelf.pooled() > 0 && shelf.counted_ms < debt_ms);
        let found = sum(&[Part::Debt, Part::Doubted, Part::Surplus, Part::Released]);
        let least = if is_early { sum(&[Part::Debt]) } else { 0 };
        let unexplained = found.saturating_sub(sum(&[Part::Missed])).max(least);
        Some(unexplained.max(self.unmatched(0)).max(left_out))
    }
}

//! The counts of a few days are one stocktake, in which missed units explain doubted ones.
//! Otherwise each count that finds a unit would call for new counts of all other shelves.

use super::{Discrepancies, Part, take};
use crate::model::{DAY_MS, Shelf};

const STOCKTAKE_MS: u64 = 3 * DAY_MS;

impl Discrepancies {
    pub(crate) fn has_doubted(&self, location: &str) -> bool {
        let mut own = self.counts.iter().filter(|one| &*one.location == location);
        own.any(|one| one.units[Part::Doubted as usize] > 0)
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

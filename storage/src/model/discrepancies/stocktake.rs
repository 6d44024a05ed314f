//! The counts of a few days are one stocktake, in which missed units explain doubted ones.
//! Otherwise each count that finds a unit would call for new counts of all other shelves.

use super::{CountDifference, Discrepancies, add, take};
use crate::{
    disk::{Level, level::SETTLED_COUNTS},
    model::{DAY_MS, RECENT_MS, Shelf},
};

const STOCKTAKE_MS: u64 = 3 * DAY_MS;

impl Discrepancies {
    /// Whether a count of this location withholds units beyond a debt.
    pub(crate) fn has_doubted(&self, location: &str) -> bool {
        self.counts.iter().any(|one| *one.location == *location && one.units.doubted > 0)
    }

    /// Whether a count of this location has found just these units, and doubts them.
    pub(crate) fn has_found_just(&self, location: &str, units: u64) -> bool {
        let mut own = self.counts.iter().filter(|one| *one.location == *location);
        own.any(|one| one.units.doubted > 0 && one.units.unexplained() == units)
    }

    /// A count is taken back by another one with the same time and the numbers of the books. If the
    /// first has missed 2 lamps at `main`, and so released 2 that town had found, these 2 are
    /// withheld again.
    pub(super) fn withhold_again(&mut self, shelf: &Shelf, found: u64) {
        let (ms, before) = (shelf.counted_ms, self.withheld);
        let own = self.counts.iter().find(|it| it.location == shelf.location && it.at_ms == ms);
        let Some(missed @ 1..) = own.map(|count| count.units.missed) else { return };
        self.withhold_surplus(ms, found);
        let is_other = |it: &&mut CountDifference| {
            it.location != shelf.location && it.at_ms > ms.saturating_sub(STOCKTAKE_MS)
        };
        for count in self.counts.iter_mut().filter(is_other) {
            let released = std::mem::take(&mut count.units.released);
            add(&mut count.units.doubted, released);
            add(&mut self.withheld, released);
        }
        if self.withheld > before {
            self.missed = self.missed.max(missed);
            self.require_counts_from(ms + 1);
        }
    }

    /// Sets the units that a recount misses against those that earlier counts of its shelf have
    /// found, however old these counts are. After a count of 30 in place of 3, the recount misses
    /// 27, and that takes the 27 found ones back. Leaves the other units in `missed`.
    pub(super) fn cancel_found(&mut self, shelf: &Shelf, missed: &mut u64, level: Level) {
        let ms =
            if level >= SETTLED_COUNTS { 0 } else { shelf.counted_ms.saturating_sub(STOCKTAKE_MS) };
        // A count that withholds nothing any more, such as an opening count, keeps its surplus. The
        // missed units then stay on record, because a late sale may explain them.
        let is_doubting =
            |count: &&mut CountDifference| level < SETTLED_COUNTS || count.units.doubted > 0;
        for count in self.counts_after(shelf, ms).filter(is_doubting) {
            *missed -= take(&mut count.units.surplus, *missed);
        }
        let most = self.withheld.min(*missed);
        let doubted = self.explain(shelf, ms, |units| &mut units.doubted, most);
        *missed -= take(&mut self.withheld, doubted);
    }

    /// Sets the units that a recount finds against those that recent counts of its shelf have
    /// missed, and leaves the others in `found`. Older losses do not count, because the theft of
    /// January must not explain the forgotten transfer of June.
    ///
    /// Returns the units that the recount keeps as released ones, because late reports may still
    /// show that the loss and the find had other causes.
    pub(super) fn undo_missed(&mut self, shelf: &Shelf, found: &mut u64, level: Level) -> u64 {
        let most = self.missed.min(*found);
        if level < SETTLED_COUNTS {
            let ms = shelf.counted_ms.saturating_sub(STOCKTAKE_MS);
            let overlooked = self.explain(shelf, ms, |units| &mut units.missed, most);
            *found -= take(&mut self.missed, overlooked);
            return 0;
        }
        let recent = self.counts_after(shelf, shelf.counted_ms.saturating_sub(RECENT_MS));
        let lost = recent.fold(0, |lost: u64, count| {
            lost.saturating_add(count.units.missed).saturating_sub(count.units.released)
        });
        let overlooked = take(&mut self.missed, lost.min(most));
        *found -= overlooked;
        overlooked
    }

    /// The most units to withhold after a stocktake that has doubted some: those that it has not
    /// missed elsewhere, or those of the pooled shelves that it has left out. If town finds 2 lamps
    /// and `main`, the only other shelf, has missed 2 on the day before, that is 0.
    pub(crate) fn left_by_stocktake(&self, shelves: &[Shelf]) -> Option<u64> {
        let doubting = self.counts.iter().filter(|one| one.units.doubted > 0);
        let since_ms = doubting.map(|one| one.at_ms).max()?.saturating_sub(STOCKTAKE_MS);
        let stocktake = self.sum_since(since_ms + 1);
        let left_out = shelves.iter().filter(|shelf| shelf.counted_ms <= since_ms);
        let left_out = left_out.map(Shelf::pooled).fold(0, u64::saturating_add);
        // A debt shows that units have moved, so counts from before the debt do not explain it.
        let debt_ms = self.counts.iter().map(|one| one.debt_ms).max()?;
        let is_early = shelves.iter().any(|shelf| shelf.pooled() > 0 && shelf.counted_ms < debt_ms);
        let least = if is_early { stocktake.debt } else { 0 };
        let found = stocktake.unexplained().saturating_add(stocktake.released);
        let unexplained = found.saturating_sub(stocktake.missed).max(least);
        Some(unexplained.max(self.unmatched(0)).max(left_out))
    }
}

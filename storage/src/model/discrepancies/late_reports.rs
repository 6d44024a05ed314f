//! A movement that is reported after a count changes what that count has found or missed.

use std::sync::Arc;

use super::{CountUnits, Discrepancies, add, take};
use crate::{
    disk::Level,
    model::{LogTimeMs, RECENT_MS, Shelf},
};

/// Units that have left a shelf before its last count, and are reported only now.
#[derive(Clone, Copy)]
pub(crate) struct LateDeparture {
    pub(crate) at_ms: LogTimeMs,
    pub(crate) units: u64,
    /// The most units that can have left without taking the shelf below zero.
    pub(crate) credible: u64,
    /// Whether that count withholds all units that it finds.
    pub(crate) doubts_found: bool,
}

impl Discrepancies {
    /// Units have arrived on a shelf that was not counted since. Later counts of other shelves can
    /// have found just these units, so their surplus is withheld now.
    pub(crate) fn withhold_surplus(&mut self, ms: LogTimeMs, mut units: u64) {
        for count in self.counts.iter_mut().filter(|count| ms < count.at_ms) {
            let taken = take(&mut count.units.surplus, units);
            add(&mut count.units.debt, taken);
            add(&mut self.withheld, taken);
            units -= taken;
        }
    }

    /// Units have arrived before a count. They explain what that count has found, and it has missed
    /// the others. If town has found 2 lamps and a delivery of 3 is now entered, the 2 are
    /// released, and 1 is missed.
    pub(crate) fn add_arrival(
        &mut self,
        shelf: &Shelf,
        ms: LogTimeMs,
        mut units: u64,
        level: Level,
    ) {
        // An arrival after a debt cannot be its cause, so it explains the believed units first.
        if let Some(next) = self.counts_after(shelf, ms).next().filter(|it| it.debt_ms < ms) {
            units -= take(&mut next.units.believed, units);
        }
        // The explained units that are or were withheld.
        let mut doubtful = 0;
        // The oldest count comes first, because later arrivals cannot explain it.
        for count in self.counts_after(shelf, ms) {
            let CountUnits { surplus, doubted, debt, released, .. } = &mut count.units;
            units -= take(surplus, units - doubtful);
            for counter in [doubted, debt, released] {
                doubtful += take(counter, units - doubtful);
            }
        }
        let believed = self.explain(shelf, ms, |units| &mut units.believed, units - doubtful);
        let missed = units - doubtful - believed;
        self.add_to_last_count(shelf, CountUnits { missed, ..CountUnits::default() }, ms, level);
        let explained = doubtful.min(self.withheld.saturating_sub(self.withheld_by_counts()));
        add(&mut self.missed, units - believed - take(&mut self.withheld, explained));
    }

    /// Units have left before a count. They explain what that count has missed, and it has found
    /// the others. If town's books had 3 lamps, it has counted 0, and a sale of 5 is now reported,
    /// the 3 are explained, and the count has a debt of 2.
    ///
    /// Returns how many of the credible units the count has found.
    pub(crate) fn add_departure(
        &mut self,
        shelf: &Shelf,
        departure: LateDeparture,
        level: Level,
    ) -> u64 {
        let LateDeparture { at_ms, units, credible, doubts_found } = departure;
        let missed = self.explain(shelf, at_ms, |units| &mut units.missed, units);
        // Withheld units may have been released as the other half of these, which was wrong.
        let wrongly_released = missed - take(&mut self.missed, missed);
        let found = credible.min(units - missed);
        let doubted = if doubts_found { found } else { 0 };
        let further = CountUnits {
            debt: units - missed - found,
            believed: found - doubted,
            doubted,
            ..CountUnits::default()
        };
        self.add_to_last_count(shelf, further, at_ms, level);
        add(&mut self.withheld, wrongly_released + further.withheld());
        if wrongly_released + further.debt > 0 {
            self.require_counts_from(shelf.counted_ms);
        } else if doubted > 0 {
            self.require_recent_counts(shelf.counted_ms, level);
        }
        found
    }

    /// The location and the time of a count that may have seen a transfer: one at its end that has
    /// found units without an explanation, or a recent one at its start that has missed as many.
    /// Of two such counts it is the earlier one.
    pub(crate) fn witness_of_transfer<'a>(
        &'a self,
        start: &'a str,
        end: &'a Shelf,
        units: u64,
        now_ms: LogTimeMs,
    ) -> Option<(&'a Arc<str>, LogTimeMs)> {
        let newest_first = |location: &'a str| {
            self.counts.iter().rev().filter(move |count| *count.location == *location)
        };
        let is_recent = |ms: LogTimeMs| now_ms.saturating_sub(ms) <= RECENT_MS;
        let found = newest_first(&end.location).find(|count| {
            count.units.withheld() > 0 || count.units.surplus > 0 && is_recent(count.at_ms)
        });
        let missed = newest_first(start).find(|count| count.units.missed >= units);
        // If the end was counted since, and has found nothing, the missed units are elsewhere.
        let missed = missed.filter(|missed| {
            let mut since = newest_first(&end.location).filter(|it| is_recent(it.at_ms));
            is_recent(missed.at_ms)
                && (end.counted_ms < missed.at_ms || since.any(|it| it.units.has_found()))
        });
        let released = newest_first(&end.location)
            .find(|count| missed.is_some() && is_recent(count.at_ms) && count.units.has_found());
        let witnesses = [found.or(released), missed].into_iter().flatten();
        witnesses.min_by_key(|count| count.at_ms).map(|count| (&count.location, count.at_ms))
    }
}

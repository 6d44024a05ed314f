//! Someone knows that the units of a count are new goods. That says nothing about the units of
//! another count, so a dismissal releases those of only one.

use std::{mem, sync::Arc};

use super::{CountDifference, Discrepancies, add, take};
use crate::model::LogTimeMs;

/// A count that withholds units.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Withholding<'a> {
    pub location: &'a Arc<str>,
    pub at_ms: LogTimeMs,
    pub units: u64,
    /// Whether the units include some that earlier counts of this shelf have found.
    pub has_earlier: bool,
}

impl Discrepancies {
    pub(crate) fn withholding_counts(&self) -> impl Iterator<Item = Withholding<'_>> {
        self.counts.iter().filter(|count| count.units.withheld() > 0).map(|count| Withholding {
            location: &count.location,
            at_ms: count.at_ms,
            units: count.units.withheld(),
            has_earlier: count.has_earlier,
        })
    }

    /// Releases the units of one count. They are like a delivery of that time, so later counts can
    /// have found some of them.
    pub(crate) fn dismiss_count(&mut self, location: &str, ms: LogTimeMs) {
        let is_meant = |it: &&mut CountDifference| *it.location == *location && it.at_ms == ms;
        let Some(CountDifference { units, .. }) = self.counts.iter_mut().find(is_meant) else {
            return;
        };
        let released = take(&mut self.withheld, units.withheld());
        for found in [&mut units.debt, &mut units.doubted, &mut units.surplus] {
            add(&mut units.released, mem::take(found));
        }
        take(&mut self.missed, released);
        self.withhold_surplus(ms, released);
    }
}

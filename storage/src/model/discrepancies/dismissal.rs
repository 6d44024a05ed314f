//! Someone knows that the units of a count are new goods. That says nothing about those of another
//! count, so a dismissal releases the units of only one.

use std::sync::Arc;

use super::{CountDifference, Discrepancies, Part, add, take};
use crate::model::LogTimeMs;

/// The location and the time of a count, its withheld units, and whether those include some of
/// earlier counts.
pub(crate) type Withholding<'a> = (&'a Arc<str>, LogTimeMs, u64, bool);

impl CountDifference {
    fn withheld(&self) -> u64 {
        self.units[Part::Debt as usize].saturating_add(self.units[Part::Doubted as usize])
    }

    pub(super) fn unexplained(&self) -> u64 {
        self.withheld().saturating_add(self.units[Part::Surplus as usize])
    }
}

impl Discrepancies {
    pub(crate) fn withholding_counts(&self) -> impl Iterator<Item = Withholding<'_>> {
        let counts = self.counts.iter().filter(|it| it.withheld() > 0);
        counts.map(|it| (&it.location, it.at_ms, it.withheld(), it.has_earlier))
    }

    /// Its units are like a delivery of that time, so later counts can have found some of them.
    pub(crate) fn dismiss_count(&mut self, location: &str, ms: LogTimeMs) {
        let is_meant = |it: &&mut CountDifference| (&*it.location, it.at_ms) == (location, ms);
        let Some(count) = self.counts.iter_mut().find(is_meant) else { return };
        let (released, mut found) = (take(&mut self.withheld, count.withheld()), 0);
        for part in [Part::Debt, Part::Doubted, Part::Surplus] {
            add(&mut found, std::mem::take(&mut count.units[part as usize]));
        }
        add(&mut count.units[Part::Released as usize], found);
        take(&mut self.missed, released);
        self.withhold_surplus(ms, released);
    }
}

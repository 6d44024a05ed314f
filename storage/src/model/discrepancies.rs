//! What the counts of an item have left unexplained.
//!
//! A transfer that is not entered leaves one shelf too high in the books, and another too low. The
//! two errors cancel out until one of these shelves is counted. This record keeps the counted half,
//! so that the offer stays right until the other half is found.

use serde::{Deserialize, Serialize};

use super::LogTimeMs;

#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancies {
    /// Units that have left a counted shelf whose books lacked them. The books of another shelf
    /// probably still have them, so they are not offered.
    withheld: u64,
    /// Units that counts have missed, and that a late departure may explain.
    missed: u64,
    /// Those of them that were missed while another shelf was below zero, as far as it still is.
    covering: u64,
    /// Missed units that were taken for withheld ones. A late departure can prove that wrong.
    matched: u64,
    /// When a shelf last ran out. Its last units may have come from any other shelf, so only later
    /// counts show that none has too many in the books.
    pub(crate) emptied_ms: LogTimeMs,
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
        [self.withheld, self.missed, self.matched] == [0; 3]
    }

    pub(crate) fn note_emptied(&mut self, ms: LogTimeMs) {
        self.emptied_ms = self.emptied_ms.max(ms);
    }

    /// A count has lifted a shelf from below zero.
    pub(crate) fn add_debt(&mut self, units: u64) {
        let covered = take(&mut self.missed, take(&mut self.covering, units));
        add(&mut self.matched, covered);
        add(&mut self.withheld, units - covered);
    }

    /// A count has missed units, or they have turned out to have arrived before it.
    pub(crate) fn add_loss(&mut self, units: u64) {
        let matched = take(&mut self.withheld, units);
        add(&mut self.matched, matched);
        add(&mut self.missed, units - matched);
        add(&mut self.covering, units - matched);
    }

    /// Units have left before a count. If no count has missed them, that count has found as many
    /// more, of which some may be `believed`. Returns whether others are withheld.
    pub(crate) fn add_departure(&mut self, units: u64, believed: u64) -> bool {
        let unexplained = units - take(&mut self.missed, units);
        let unmatched = take(&mut self.matched, unexplained);
        let withheld = unmatched + (unexplained - unmatched).saturating_sub(believed);
        add(&mut self.withheld, withheld);
        withheld > 0
    }

    /// Offers all but these units again. Missed units can then be among the released ones.
    pub(crate) fn limit_withheld(&mut self, most: u64) {
        let released = self.withheld.saturating_sub(most);
        self.withheld -= released;
        add(&mut self.matched, take(&mut self.missed, released));
    }

    pub(crate) fn limit_covering(&mut self, below_zero: u64) {
        self.covering = self.covering.min(self.missed).min(below_zero);
    }
}

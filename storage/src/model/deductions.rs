//! The short sum from the units of an item that are on hand to those that are available.

use std::sync::Arc;

use super::{Item, MAIN, clamped};

/// Why some units are not available.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeductionKind {
    /// Reservations hold them.
    Reserved,
    /// They are sold, and not shipped.
    Committed,
    /// They lie outside the pool.
    Unpooled,
    SafetyStock,
    /// They have left a shelf whose books lacked them.
    Unbooked,
    Withheld,
}

impl DeductionKind {
    /// The name in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Reserved => "reserved",
            Self::Committed => "committed",
            Self::Unpooled => "unpooled",
            Self::SafetyStock => "safety_stock",
            Self::Unbooked => "unbooked",
            Self::Withheld => "withheld",
        }
    }
}

/// Units that are subtracted from those on hand.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deduction {
    pub kind: DeductionKind,
    pub units: u64,
    /// `None` for the promises of the pool, and for withheld units.
    pub location: Option<Arc<str>>,
    /// The locations whose counts end this deduction.
    pub count_at: Vec<Arc<str>>,
}

impl Item {
    /// The units on hand less these are the [available](Self::available) ones, or at least 0.
    pub fn deductions(&self) -> Vec<Deduction> {
        let mut all = Vec::new();
        let mut add = |kind, units: u64, location: Option<&Arc<str>>| {
            if units > 0 {
                let count_at = self.counts_that_end(kind, location);
                all.push(Deduction { kind, units, location: location.cloned(), count_at });
            }
        };
        add(DeductionKind::Reserved, self.reserved, None);
        add(
            DeductionKind::Committed,
            self.allocated.saturating_add(self.owed - self.unbooked),
            None,
        );
        add(DeductionKind::Unbooked, self.unbooked, Some(&MAIN));
        for shelf in self.stored_shelves() {
            let (location, bound) = (Some(&shelf.location), shelf.counters());
            add(DeductionKind::Reserved, bound.in_holds(), location);
            add(DeductionKind::Committed, bound.in_orders(), location);
            add(DeductionKind::Unpooled, clamped(shelf.spare()) - shelf.pooled(), location);
            add(DeductionKind::SafetyStock, shelf.kept(), location);
            if self.discrepancies.is_some() {
                add(DeductionKind::Unbooked, shelf.unbooked(), location);
            }
        }
        add(DeductionKind::Withheld, self.withheld(), None);
        all
    }

    fn counts_that_end(&self, kind: DeductionKind, location: Option<&Arc<str>>) -> Vec<Arc<str>> {
        let shelves = self.stored_shelves().iter();
        match (kind, &self.discrepancies) {
            // A count of the shelf alone would turn its unbooked units into withheld ones.
            (DeductionKind::Unbooked, _) => {
                let others = shelves.filter(|shelf| shelf.units > 0).map(|shelf| &shelf.location);
                location.into_iter().chain(others).cloned().collect()
            }
            (DeductionKind::Withheld, Some(known)) => {
                let unvouched = shelves.filter(|shelf| known.needs_count(shelf));
                unvouched.map(|shelf| Arc::clone(&shelf.location)).collect()
            }
            _ => Vec::new(),
        }
    }
}

//! The papers of the stockroom: what a delivery or a transfer has booked, and the parts of a count.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{COUNT_AGE_DAYS, DAY_MS, ItemId, LedgerRow, LogTimeMs};
use crate::disk::{Added, Since};

/// An item and its location, and for a transfer also its destination.
pub type Route = (ItemId, Arc<str>, Option<Arc<str>>);

/// The units that a reference has booked, less those that were taken back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookedPaper {
    /// No line has 0 units.
    pub lines: BTreeMap<(Route, LogTimeMs), i64>,
    /// Whether it has any row, even if all were taken back.
    pub exists: bool,
    /// By location, the time of its newest line, even if that was taken back.
    #[serde(with = "Since::<17>")]
    pub newest_ms: BTreeMap<Arc<str>, LogTimeMs>,
}

impl BookedPaper {
    /// Notes the time of a row, for [`keep_meant`](Self::keep_meant).
    pub fn add_time(&mut self, row: &LedgerRow) {
        let newest_ms = self.newest_ms.entry(Arc::clone(row.source.shelf())).or_default();
        *newest_ms = row.source.time(row.at_ms).max(*newest_ms);
    }

    /// Adds a row with its reference, and its reason.
    pub fn add(&mut self, row: &LedgerRow) {
        self.exists = true;
        let (to, units) = match (row.destination(), &row.other_location) {
            (Some(to), _) => (Some(Arc::clone(to)), row.delta.saturating_neg()),
            (None, Some(_)) => return,
            (None, None) => (None, row.delta),
        };
        let key = ((row.item, Arc::clone(row.source.shelf()), to), row.source.time(row.at_ms));
        match self.lines.remove(&key).unwrap_or(0).saturating_add(units) {
            0 => None,
            sum => self.lines.insert(key, sum),
        };
    }
}

/// What one clerk or one file has found. It moves no units until its count is finished.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountPart {
    /// Together with `location`, it names the count.
    #[serde(with = "Added::<16>")]
    pub reference: String,
    pub location: String,
    /// A stored part without a name marks a count whose booking has begun. In a command, it stands
    /// for all parts.
    pub name: String,
    /// The units of each item and the time of its first scan, or 0 for the time of the entry.
    pub lines: Vec<(ItemId, u64, LogTimeMs)>,
}

impl CountPart {
    /// For each line, whether it is too old to be booked.
    pub fn outdated_lines(&self, now_ms: LogTimeMs) -> impl Iterator<Item = bool> {
        self.lines.iter().map(move |(.., ms)| now_ms.saturating_sub(*ms) / DAY_MS > COUNT_AGE_DAYS)
    }
}

//! The papers of the stockroom: what a delivery or a transfer has booked, and the parts of a count.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::{BookStock, ItemId, LedgerRow, LogTimeMs, RECENT_MS};
use crate::disk::Added;

/// An item and its location, and for a transfer also its destination.
#[doc(hidden)]
pub type Route = (ItemId, Arc<str>, Option<Arc<str>>);

/// The units that a reference has booked, less those that were taken back.
#[doc(hidden)]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookedPaper {
    /// No line has 0 units.
    pub lines: BTreeMap<(Route, LogTimeMs), i64>,
    /// Whether it has any row, even if all were taken back.
    pub exists: bool,
}

impl BookedPaper {
    /// Drops the lines that a correction does not mean. Two suppliers can both number a delivery
    /// `1001`, so a correction means only the lines within 30 days of
    /// the newest one that it names, and the named ones themselves. If it names none, it means the
    /// newest paper; without lines, the newest one at its `location`.
    pub fn keep_meant(&mut self, correction: &BookStock, location: Option<&Arc<str>>) {
        let is_named = |(item, place, _): &Route| {
            correction.lines.contains_key(&(*item, Some(Arc::clone(place))))
                || correction.lines.contains_key(&(*item, None))
                    && location.is_none_or(|own| own == place)
        };
        let is_at_location =
            |route: &Route| correction.lines.is_empty() && location == Some(&route.1);
        let ranked =
            self.lines.keys().map(|(route, ms)| (is_named(route) || is_at_location(route), *ms));
        let Some((_, meant_ms)) = ranked.max() else { return };
        self.lines.retain(|(route, ms), _| ms.abs_diff(meant_ms) <= RECENT_MS || is_named(route));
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
#[doc(hidden)]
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

//! The units that were written off in a period, by reason and location.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{LogTimeMs, RareRow},
    packed::{CHUNK_ROWS, Summary, chunks_before},
};

/// The losses with one reason at one location.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Loss {
    /// The rows of the ledger.
    pub write_offs: u64,
    /// Their units.
    pub units: u64,
}

/// By the name of the reason, and the location.
pub type Losses = BTreeMap<(&'static str, Arc<str>), Loss>;

impl View {
    /// The losses that have happened in a period, at one location or at all. It reads only the
    /// chunks of the ledger that have a loss. May wait for the disk.
    pub fn losses(&self, period_ms: &Range<LogTimeMs>, location: Option<&str>) -> Result<Losses> {
        // Nothing happens after its booking, but a loss can be booked long after it has happened.
        let first = chunks_before(&self.history.index().ledger(), period_ms.start) * CHUNK_ROWS;
        let may_match = |summary: &Summary| {
            summary.earliest_ms() < period_ms.end && summary.may_have_detail(RareRow::Loss.key())
        };
        let mut losses = Losses::new();
        self.state.walk_ledger(Some(&self.history), (first..u64::MAX, &may_match), &mut |row| {
            let shelf = row.source.shelf();
            if row.reason.is_loss()
                && period_ms.contains(&row.source.time(row.at_ms))
                && location.is_none_or(|name| *name == **shelf)
            {
                let sum = losses.entry((row.reason.as_str(), Arc::clone(shelf))).or_default();
                sum.write_offs += 1;
                sum.units = sum.units.saturating_add(row.delta.unsigned_abs());
            }
            Ok(())
        })?;
        Ok(losses)
    }
}

//! The units that were written off in a period, by reason and location.

use std::{collections::BTreeMap, ops::Range, sync::Arc};

use super::{Movement, MovementReason, View};
use crate::{
    Result,
    model::{ItemId, LogIndex, LogTimeMs, RareRow, SourceFilter},
    packed::{CHUNK_ROWS, Summary, chunks_before},
};

/// The rows of an item that the search for a write-off reads at once.
const SEARCHED_ROWS: usize = 100;

/// The losses with one reason at one location.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Loss {
    /// The rows of the ledger, without those that were taken back.
    pub write_offs: u64,
    /// Their units.
    pub units: u64,
}

/// By the name of the reason, and the location.
pub type Losses = BTreeMap<(&'static str, Arc<str>), Loss>;

/// The reference of the row that takes back the write-off with a log index. It must not be one that
/// a clerk would choose, such as `undo-57`.
pub fn undo_reference(write_off: LogIndex) -> String {
    format!("undo of write-off {write_off}")
}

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
        // The units of each write-off by the reference that its undo has.
        let mut written_off = BTreeMap::new();
        self.state.walk_ledger(Some(&self.history), (first..u64::MAX, &may_match), &mut |row| {
            let shelf = row.source.shelf();
            if row.reason.is_loss()
                && period_ms.contains(&row.source.time(row.at_ms))
                && location.is_none_or(|name| *name == **shelf)
            {
                let sum = losses.entry((row.reason.as_str(), Arc::clone(shelf))).or_default();
                // An undo has the time and the location of its write-off, and comes after it.
                let undone = || written_off.get(row.reference.as_deref()?);
                if row.delta < 0 {
                    sum.write_offs += 1;
                    written_off.insert(undo_reference(row.index), -row.delta);
                } else if undone() == Some(&row.delta) {
                    sum.write_offs = sum.write_offs.saturating_sub(1);
                }
                sum.units = sum.units.saturating_sub_signed(row.delta);
            }
            Ok(())
        })?;
        losses.retain(|_, loss| loss.units > 0);
        Ok(losses)
    }

    /// The write-off of an item at a log index. The damaged units of a return are none, because
    /// they belong to its order, and neither are the units of a deleted item with the same number.
    /// May wait for the disk.
    pub fn write_off(&self, item: ItemId, index: LogIndex) -> Result<Option<Movement>> {
        if self.state.item_since(item, index).is_none() {
            return Ok(None);
        }
        let (all, mut cursor) = (SourceFilter::default(), None);
        loop {
            let page = self.ledger_without_sales((item, &all), cursor, SEARCHED_ROWS)?;
            let is_last =
                page.next.is_none() || page.rows.last().is_some_and(|it| it.index < index);
            let found = page.rows.into_iter().find(|row| row.index == index && is_write_off(row));
            if found.is_some() || is_last {
                return Ok(found);
            }
            cursor = page.next;
        }
    }
}

fn is_write_off(row: &Movement) -> bool {
    let is_loss = matches!(row.reason, MovementReason::Stock(reason) if reason.is_loss());
    is_loss && row.delta < 0 && row.order.is_none()
}

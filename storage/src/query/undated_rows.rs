//! The rows of the ledger whose time is only that of their booking.

use super::View;
use crate::{
    Result,
    model::{LedgerRow, LogTimeMs},
    packed::{CHUNK_ROWS, chunks_before},
};

impl View {
    /// Visits the rows that were booked since a time without a time of their own. Deleted items and
    /// the first stock of an item are left out.
    pub fn undated_rows_since(
        &self,
        since_ms: LogTimeMs,
        visit: &mut dyn FnMut(&LedgerRow),
    ) -> Result<()> {
        let rows = chunks_before(&self.history.index().ledger(), since_ms) * CHUNK_ROWS..u64::MAX;
        self.state.walk_ledger(Some(&self.history), (rows, &|_| true), &mut |row| {
            let follows_creation =
                self.state.item(row.item).is_some_and(|item| item.created_index < row.index);
            if row.at_ms >= since_ms && row.source.happened_ms.is_none() && follows_creation {
                visit(row);
            }
            Ok(())
        })
    }
}

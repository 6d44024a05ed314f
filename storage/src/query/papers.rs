//! Deliveries, transfers and counts, as the rows of the ledger that share a reference.

use std::{collections::BTreeSet, sync::Arc};

use super::View;
use crate::{
    Result,
    model::{LedgerRow, LogIndex, StockReason},
    packed::CHUNK_ROWS,
};

/// A page ends after about this many rows, so that a rare kind of paper holds no thread for long.
const ROWS_READ_MAX: u64 = 200_000;

impl View {
    /// Visits the rows of a paper, oldest first, without those of deleted items.
    pub fn paper_rows(
        &self,
        (reason, reference): (StockReason, &str),
        visit: &mut dyn FnMut(&LedgerRow),
    ) -> Result<()> {
        let index = self.history.index();
        let whole = index.ledger().len() as u64;
        let earlier = index.ledger_chunks_with(reference, 0..whole).into_iter();
        let earlier = earlier.map(|chunk| chunk * CHUNK_ROWS..(chunk + 1) * CHUNK_ROWS);
        for rows in earlier.chain(std::iter::once(whole * CHUNK_ROWS..u64::MAX)) {
            self.state.walk_ledger(Some(&self.history), (rows, &|_| true), &mut |row| {
                if (row.reason, row.reference.as_deref()) == (reason, Some(reference))
                    && self.state.item_since(row.item, row.index).is_some()
                {
                    visit(row);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Offers `take` the references of a kind, at all locations or at one, newest first, from below
    /// a row of the ledger. Each comes with the log index of its row. `take` accepts it only if
    /// that is its newest one, because an earlier page has had the others. Returns the row that
    /// ends the page, if more may follow.
    pub fn paper_references(
        &self,
        (reason, location): (StockReason, Option<&str>),
        (below, limit): (u64, usize),
        take: &mut dyn FnMut(&Arc<str>, LogIndex) -> Result<bool>,
    ) -> Result<Option<u64>> {
        let mut end = below.min(self.state.catalog.ledger().next());
        let (summaries, key) = (self.history.index().ledger(), reason.paper_key(location));
        let may_have = |chunk: u64| {
            let summary = usize::try_from(chunk).ok().and_then(|place| summaries.get(place));
            summary.is_none_or(|summary| summary.may_have_paper(key))
        };
        let is_wanted = |row: &LedgerRow| {
            row.reason == reason && location.is_none_or(|name| **row.source.shelf() == *name)
        };
        let (mut seen, mut taken, mut read, mut last_index) = (BTreeSet::new(), 0, 0, None);
        while end > 0 {
            let (start, mut rows) = ((end - 1) / CHUNK_ROWS * CHUNK_ROWS, Vec::new());
            if may_have(start / CHUNK_ROWS) {
                self.state.walk_ledger(
                    Some(&self.history),
                    (start..end, &|_| true),
                    &mut |row| {
                        rows.push(Arc::clone(row));
                        Ok(())
                    },
                )?;
            }
            for (number, row) in (start..end).rev().zip(rows.iter().rev()) {
                let reference = row.reference.as_ref().filter(|_| is_wanted(row));
                let new = reference.filter(|text| !seen.contains(*text));
                // No page ends within an entry.
                let is_full = read >= ROWS_READ_MAX || taken >= limit && new.is_some();
                if is_full && last_index != Some(row.index) {
                    return Ok(Some(number + 1));
                }
                (read, last_index) = (read + 1, Some(row.index));
                if let Some(new) =
                    new.filter(|_| self.state.item_since(row.item, row.index).is_some())
                {
                    seen.insert(Arc::clone(new));
                    taken += usize::from(take(new, row.index)?);
                }
            }
            end = start;
        }
        Ok(None)
    }
}

//! The index that leads from the reference of a delivery, a count or a transfer to the chunks of
//! the ledger that may have it. It is derived from their summaries, and is not stored.

use std::{
    collections::BTreeSet,
    ops::Range,
    sync::{Mutex, MutexGuard, PoisonError},
};

use super::{CHUNK_ROWS, ReferenceIndex, Summaries, Summary};
use crate::model::{parts_hash, reference_keys, spelling::spelling, spelling_hash};

#[derive(Debug, Default)]
pub(super) struct StockReferences {
    /// Its rows are chunks.
    index: ReferenceIndex,
    /// The chunks whose summaries are from an earlier level, and have only a filter.
    unindexed: Mutex<BTreeSet<u64>>,
}

impl StockReferences {
    pub(super) fn of(summaries: &Summaries) -> Self {
        let all = Self::default();
        all.index.insert_all(|insert| summaries.iter().for_each(|one| all.add_with(one, insert)));
        all
    }

    /// Adds a summary, before any reader can see it.
    pub(super) fn add(&self, summary: &Summary) {
        self.add_with(summary, &mut |hash, chunk| self.index.insert(hash, chunk));
    }

    fn add_with(&self, summary: &Summary, insert: &mut dyn FnMut(u64, u64)) {
        let chunk = summary.first / CHUNK_ROWS;
        summary.stock_references.iter().for_each(|hash| insert((*hash).into(), chunk));
        match summary.has_kinds {
            true => self.unindexed().remove(&chunk),
            false => self.unindexed().insert(chunk),
        };
    }

    fn unindexed(&self) -> MutexGuard<'_, BTreeSet<u64>> {
        self.unindexed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Those of some indexed chunks that may have a part of the reference with this spelling.
    pub(super) fn find_parts(&self, spelling: &str, chunks: Range<u64>) -> BTreeSet<u64> {
        let mut found = BTreeSet::new();
        if !chunks.is_empty() {
            self.index.rows(parts_hash(spelling).into(), chunks, |indexed| found.extend(indexed));
        }
        found
    }

    /// Those of some chunks with summaries that may have a reference. If they are indexed, it can
    /// be written in any way.
    pub(super) fn find(
        &self,
        reference: &str,
        summaries: &Summaries,
        chunks: Range<u64>,
    ) -> BTreeSet<u64> {
        if chunks.is_empty() {
            return BTreeSet::new();
        }
        let (hash, keys) = (spelling_hash(&spelling(reference)), reference_keys(reference));
        // These come first, because a chunk enters the index before it leaves this set.
        let mut found: Vec<u64> = self.unindexed().range(chunks.clone()).copied().collect();
        found.retain(|chunk| {
            let summary = usize::try_from(*chunk).ok().and_then(|place| summaries.get(place));
            summary.is_none_or(|summary| summary.may_have_stock_reference(hash, keys))
        });
        self.index.rows(hash.into(), chunks, |indexed| found.extend(indexed));
        found.into_iter().collect()
    }
}

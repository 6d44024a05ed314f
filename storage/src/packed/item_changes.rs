//! The items that a chunk of the change history names. Each shop that follows the stock reads the
//! same new chunks, so they are unpacked and condensed once for all of them.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::model::{ChangeKind, ChangeRow, ItemId, LogIndex};

/// The chunks that are kept: those of some seconds at full load, in 6 MB unless items are renamed.
const CACHED_CHUNKS: usize = 128;

/// One or more changes of an item.
#[derive(Debug, Clone)]
pub(crate) struct ItemChange {
    pub(crate) item: ItemId,
    /// The number of the last of these changes.
    pub(crate) number: u64,
    /// The log index of the first.
    pub(crate) first_index: LogIndex,
    /// The texts that they have taken from the item.
    pub(crate) former_texts: Vec<Arc<str>>,
}

impl ItemChange {
    /// Each change of an item among rows that begin with this number.
    pub(crate) fn each<'a>(
        first: u64,
        rows: impl IntoIterator<Item = &'a ChangeRow>,
    ) -> impl Iterator<Item = Self> {
        let of_items = (first..).zip(rows).filter(|(_, row)| row.kind == ChangeKind::Item);
        of_items.map(|(number, row)| {
            let sku = row.former_sku.iter().map(|sku| Arc::from(sku.as_str()));
            let codes = row.former_codes.iter().flat_map(|codes| codes.iter().cloned());
            let former_texts = sku.chain(codes).collect();
            Self { item: row.id, number, first_index: row.index, former_texts }
        })
    }
}

/// The condensed form of the newest full chunks that were read.
#[derive(Debug, Default)]
pub(crate) struct ItemChanges(Mutex<BTreeMap<u64, Arc<[ItemChange]>>>);

impl ItemChanges {
    pub(crate) fn get(&self, chunk: u64) -> Option<Arc<[ItemChange]>> {
        self.chunks().get(&chunk).cloned()
    }

    /// Joins the changes of each item in a full chunk, in the order of their numbers. An item takes
    /// the place of its last change, so a reader that begins within the chunk misses none.
    pub(crate) fn condense(
        &self,
        chunk: u64,
        changes: impl Iterator<Item = ItemChange>,
    ) -> Arc<[ItemChange]> {
        let mut by_item = BTreeMap::<ItemId, ItemChange>::new();
        for mut change in changes {
            by_item
                .entry(change.item)
                .and_modify(|joined| {
                    joined.number = change.number;
                    joined.former_texts.append(&mut change.former_texts);
                })
                .or_insert(change);
        }
        let mut condensed = Vec::from_iter(by_item.into_values());
        condensed.sort_unstable_by_key(|change| change.number);
        let condensed: Arc<[ItemChange]> = condensed.into();
        let mut chunks = self.chunks();
        chunks.insert(chunk, Arc::clone(&condensed));
        if chunks.len() > CACHED_CHUNKS {
            chunks.pop_first();
        }
        condensed
    }

    fn chunks(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<[ItemChange]>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

//! Keeps the records of the sums of sales. Their contents are those of `query/sales/`.
//!
//! A new record waits in memory for a checkpoint of a state that is at least as new. So the engine
//! never has sums of entries that a restart may not replay. Snapshots do not contain the sums.

use std::{
    collections::BTreeMap,
    ops::RangeInclusive,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::{
    Result,
    disk::{Batch, Engine, Key, Record, blob},
    model::LogIndex,
};

/// The most bytes that one checkpoint saves.
const SAVED_BYTES_MAX: usize = 16 << 20;
/// The bytes of one batch of a copy.
const COPIED_BYTES: usize = 1 << 20;
/// The records that a scan reads at once, while no checkpoint can write.
const SCANNED_RECORDS: usize = 32;

pub(crate) type SumRecords = Vec<(Key, Arc<Record>)>;

#[derive(Debug, Default)]
pub(crate) struct SalesRecords {
    unsaved: Mutex<Unsaved>,
    /// Held by the one thread that brings the sums up to date and reads them.
    turn: Mutex<()>,
}

#[derive(Debug, Clone, Default)]
struct Unsaved {
    /// They are saved in the order of their keys. So a crash leaves no sources without their
    /// pieces, and no progress without its sources.
    records: imbl::OrdMap<Key, Arc<Record>>,
    bytes: usize,
    /// The log index of the newest view that has given records.
    index: LogIndex,
}

impl SalesRecords {
    fn unsaved(&self) -> MutexGuard<'_, Unsaved> {
        self.unsaved.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn take_turn(&self) -> MutexGuard<'_, ()> {
        self.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The log index of the newest view that has given records since the start.
    pub(crate) fn newest_index(&self) -> LogIndex {
        self.unsaved().index
    }

    pub(crate) fn has_unsaved(&self) -> bool {
        self.unsaved().bytes > 0
    }

    /// Whether the unsaved records would fill a checkpoint.
    pub(crate) fn has_many_unsaved(&self) -> bool {
        self.unsaved().bytes >= SAVED_BYTES_MAX
    }

    pub(super) fn unsaved_record(&self, key: Key) -> Option<Arc<Record>> {
        self.unsaved().records.get(&key).cloned()
    }

    /// Visits the pieces with these numbers in their order, until `visit` returns `false`. `read`
    /// gives the first stored records of a range. The caller has the [turn](Self::take_turn).
    pub(super) fn scan_pieces(
        &self,
        numbers: RangeInclusive<u64>,
        read: impl Fn(RangeInclusive<Key>, usize) -> Result<Vec<(Key, Record)>>,
        visit: &mut dyn FnMut(u64, &Record) -> Result<bool>,
    ) -> Result<()> {
        // Copied first, because a checkpoint may move these records to the engine at any time.
        let unsaved = self.unsaved().records.clone();
        let (mut first, end) = numbers.into_inner();
        loop {
            let stored = read(Key::SalesPiece(first)..=Key::SalesPiece(end), SCANNED_RECORDS)?;
            let last = stored.get(SCANNED_RECORDS - 1).map_or(end, |(key, _)| key.number());
            let newer = unsaved.range(Key::SalesPiece(first)..=Key::SalesPiece(last));
            let mut records = BTreeMap::from_iter(stored.iter().map(|(key, it)| (*key, it)));
            records.extend(newer.map(|(key, record)| (*key, &**record)));
            for (key, record) in records {
                if !visit(key.number(), record)? {
                    return Ok(());
                }
            }
            if last == end {
                return Ok(());
            }
            first = last + 1;
        }
    }

    /// Adds records that were derived from the view at a log index.
    pub(crate) fn put(&self, index: LogIndex, records: impl IntoIterator<Item = (Key, Record)>) {
        let mut unsaved = self.unsaved();
        unsaved.index = unsaved.index.max(index);
        for (key, record) in records {
            unsaved.bytes += record.bytes.len();
            let replaced = unsaved.records.insert(key, Arc::new(record));
            unsaved.bytes -= replaced.map_or(0, |record| record.bytes.len());
        }
    }

    /// Adds records to the batch of the checkpoint at a log index, and returns them.
    pub(crate) fn save(
        &self,
        engine: &dyn Engine,
        batch: &mut Batch,
        index: LogIndex,
    ) -> Result<SumRecords> {
        let unsaved = self.unsaved().clone();
        let (mut saved, mut bytes) = (SumRecords::new(), 0);
        if unsaved.index > index {
            return Ok(saved);
        }
        for (key, record) in unsaved.records {
            if bytes >= SAVED_BYTES_MAX {
                break;
            }
            blob::put(engine, batch, key, &record)?;
            bytes += record.bytes.len();
            saved.push((key, record));
        }
        Ok(saved)
    }

    /// Frees the records that the engine has now, unless they were replaced meanwhile.
    pub(crate) fn forget(&self, saved: SumRecords) {
        let mut unsaved = self.unsaved();
        for (key, record) in saved {
            if unsaved.records.get(&key).is_some_and(|own| Arc::ptr_eq(own, &record)) {
                unsaved.records.remove(&key);
                unsaved.bytes -= record.bytes.len();
            }
        }
    }
}

/// Copies the saved sums to the new database of the same state. They have no personal data.
pub(crate) fn copy(from: &dyn Engine, to: &dyn Engine, throttle: &mut dyn FnMut()) -> Result<()> {
    let kinds = [Key::SalesPiece(0), Key::SalesSources(0), Key::SalesProgress];
    let mut batch = Batch::default();
    for found in kinds.into_iter().flat_map(|kind| blob::scan(from, kind)) {
        let (key, record) = found?;
        blob::put_new(&mut batch, key, &record)?;
        if batch.bytes() >= COPIED_BYTES {
            to.allocate(batch.bytes() as u64)?;
            to.write(std::mem::take(&mut batch))?;
            throttle();
        }
    }
    to.allocate(batch.bytes() as u64)?;
    to.write(batch)?;
    to.sync()
}

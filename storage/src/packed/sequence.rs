//! An append-only history: the newest rows are in memory, the others are packed in the engine.

use std::{ops::Range, sync::Arc};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    Error, Result,
    disk::{Engine, Key, Record, blob},
    model::{LogIndex, OrderId},
};

/// Rows in one packed chunk of the engine, so that an order costs a thousandth of a record.
pub const CHUNK_ROWS: u64 = 1024;

/// The rows of one chunk, as it is packed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chunk<T> {
    /// The number of the first row: the start of the chunk, or later if rows were pruned.
    pub first: u64,
    /// The rows.
    pub rows: Vec<T>,
}

impl<T> Chunk<T> {
    /// The chunk, if its rows belong under a key.
    pub(super) fn checked(self, key: Key) -> Result<Self> {
        let rows_max = CHUNK_ROWS - self.first % CHUNK_ROWS;
        match self.first / CHUNK_ROWS == key.number() && self.rows.len() as u64 <= rows_max {
            true => Ok(self),
            false => Err(Error::corrupt(format!("{key:?}"), "it has rows of other chunks")),
        }
    }

    /// The row with this number, if it is one of these.
    pub(super) fn get(&self, number: u64) -> Option<&T> {
        self.rows.get(usize::try_from(number.checked_sub(self.first)?).ok()?)
    }

    /// The row with this number, which a full chunk must have.
    pub(crate) fn row(&self, number: u64) -> Result<&T> {
        let row = self.get(number);
        row.ok_or_else(|| Error::corrupt("the history", format!("row {number} is missing")))
    }
}

impl<T: DeserializeOwned> Chunk<T> {
    /// Reads a packed chunk.
    pub(crate) fn read(engine: &dyn Engine, key: Key) -> Result<Self> {
        read_record(engine, key)?.unpack::<Self>(&format!("{key:?}"))?.checked(key)
    }
}

/// Reads a packed chunk without decoding it.
pub(crate) fn read_record(engine: &dyn Engine, key: Key) -> Result<Record> {
    blob::get(engine, key)?.ok_or_else(|| Error::corrupt(format!("{key:?}"), "it is missing"))
}

/// A chunk that readers share, with shared rows.
pub type SharedChunk<T> = Arc<Chunk<Arc<T>>>;

/// Rows numbered without gaps, the newest of which are in memory.
///
/// Row `n` is in chunk `n / CHUNK_ROWS`. Rows from `base` on are in memory. Rows below `base` are
/// only in the engine, and `base` is the start of a chunk. Idempotency records below `base` are
/// pruned instead.
///
/// A clone costs a few pointers. Rows are copied occasionally when others are added, so large ones
/// are stored in an `Arc` and small ones directly.
#[derive(Debug, Clone)]
pub struct Sequence<T> {
    base: u64,
    rows: imbl::Vector<T>,
}

impl<T> Default for Sequence<T> {
    fn default() -> Self {
        Self { base: 0, rows: imbl::Vector::new() }
    }
}

impl<T: Clone> Sequence<T> {
    /// A sequence with these rows in memory, the first of which has the number `base`.
    pub(crate) fn with_rows(base: u64, rows: impl IntoIterator<Item = T>) -> Self {
        Self { base, rows: rows.into_iter().collect() }
    }

    /// The number of the oldest row in memory.
    pub fn base(&self) -> u64 {
        self.base
    }

    /// The number of the next row.
    pub fn next(&self) -> u64 {
        self.base + self.rows.len() as u64
    }

    /// Adds a row and returns its number.
    pub fn push(&mut self, row: T) -> u64 {
        let number = self.next();
        self.rows.push_back(row);
        number
    }

    /// A row in memory.
    pub fn get(&self, number: u64) -> Option<&T> {
        let offset = number.checked_sub(self.base)?;
        self.rows.get(usize::try_from(offset).ok()?)
    }

    /// A row in memory, to be changed in place.
    pub fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        let offset = number.checked_sub(self.base)?;
        self.rows.get_mut(usize::try_from(offset).ok()?)
    }

    /// The rows in memory from a number on.
    pub fn from(&self, number: u64) -> impl Iterator<Item = &T> {
        let offset = number.saturating_sub(self.base).min(self.rows.len() as u64);
        let offset = usize::try_from(offset).expect("bounded by a length in memory");
        self.rows.focus().narrow(offset..).into_iter()
    }

    /// The number of the first row in memory for which `holds` is false. It must be true for all
    /// rows before that one and false for all after it.
    pub fn partition_point(&self, holds: impl Fn(&T) -> bool) -> u64 {
        // Most searches are for the newest rows, which the CPU's cache still has.
        const NEWEST_ROWS: u64 = 16;
        let (mut low, mut high) = (self.base, self.next());
        let recent = high.saturating_sub(NEWEST_ROWS);
        if self.get(recent).is_some_and(&holds) {
            low = recent + 1;
        }
        while low < high {
            let middle = low.midpoint(high);
            match self.get(middle).is_some_and(&holds) {
                true => low = middle + 1,
                false => high = middle,
            }
        }
        low
    }

    /// The chunks with the rows from a number on.
    pub(crate) fn chunks_from(&self, number: u64) -> Range<u64> {
        number / CHUNK_ROWS..self.next().div_ceil(CHUNK_ROWS)
    }

    /// The rows of a chunk that are in memory.
    pub fn chunk(&self, number: u64) -> Chunk<T> {
        let Chunk { first, rows } = self.borrowed_chunk(number);
        Chunk { first, rows: rows.into_iter().cloned().collect() }
    }

    /// The same without copies, for encoding it.
    pub(crate) fn borrowed_chunk(&self, number: u64) -> Chunk<&T> {
        let first = (number * CHUNK_ROWS).max(self.base);
        let count = usize::try_from(((number + 1) * CHUNK_ROWS).saturating_sub(first))
            .expect("at most a chunk's rows");
        Chunk { first, rows: self.from(first).take(count).collect() }
    }

    /// Evicts whole chunks below `packed` from memory, but leaves at least the `keep` newest rows.
    /// The caller has packed them. No outcome may depend on which rows are in memory.
    pub fn evict_packed(&mut self, packed: u64, keep: u64) {
        let target = packed.min(self.next().saturating_sub(keep)) / CHUNK_ROWS * CHUNK_ROWS;
        if target > self.base {
            self.drop_below(target);
        }
    }

    /// Removes the oldest row and returns it with its number.
    pub fn pop(&mut self) -> Option<(u64, T)> {
        let row = self.rows.pop_front()?;
        self.base += 1;
        Some((self.base - 1, row))
    }

    /// Removes the rows below a number from memory.
    pub(crate) fn drop_below(&mut self, number: u64) {
        let target = number.min(self.next());
        if let Some(count) = target.checked_sub(self.base) {
            let count = usize::try_from(count).expect("bounded by a length in memory");
            self.rows = self.rows.split_off(count);
            self.base = target;
        }
    }
}

/// The extent of the packed history: rows below these numbers are in the engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Packed {
    /// For the orders (row numbers, from 0).
    pub orders: u64,
    /// For the ledger.
    pub ledger: u64,
    /// For the idempotency records of clients.
    pub keys: u64,
    /// For the records of generated keys.
    pub generated_keys: u64,
    /// For the cancellations.
    pub cancellations: u64,
    /// For the changes.
    pub changes: u64,
    /// For the returns of the journal.
    pub refunds: u64,
    /// The cold pages have the amendments of the closed orders with numbers below this one.
    pub archived_below: OrderId,
    /// The log index at which it has them.
    pub index: LogIndex,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Batch, MemoryEngine, codec};

    #[test]
    fn chunk_with_foreign_rows_is_damage() {
        let read = |first, rows: u64| {
            let engine = MemoryEngine::new();
            let chunk = Chunk { first, rows: (0..rows).collect() };
            let packed = codec::Packer::new().unwrap().pack(&chunk).unwrap();
            let mut batch = Batch::default();
            blob::put_new(&mut batch, Key::Keys(1), &packed).unwrap();
            engine.write(batch).unwrap();
            Chunk::<u64>::read(&engine, Key::Keys(1))
        };
        assert!(read(1024, 1024).is_ok() && read(2047, 1).is_ok());
        for (first, rows) in [(0, 1), (2048, 1), (u64::MAX, 1), (1024, 1025), (2047, 2)] {
            assert!(read(first, rows).unwrap_err().is_damage(), "{rows} rows from {first} on");
        }
    }

    #[test]
    fn rows_keep_numbers_after_eviction() {
        let mut sequence = Sequence::default();
        for n in 0..5000u64 {
            assert_eq!(sequence.push(n), n);
        }
        sequence.evict_packed(4500, 1000);
        assert_eq!(sequence.base(), 3072, "whole chunks only, and a thousand rows stay");
        assert_eq!(sequence.get(3071), None);
        assert_eq!(sequence.get(3072).copied(), Some(3072));
        assert_eq!(sequence.get(5000), None);
        assert_eq!(sequence.from(4990).count(), 10);
        assert_eq!(sequence.from(0).count(), 5000 - 3072);
        assert_eq!(sequence.from(9999).count(), 0);
        for first in 3072..5000 {
            assert_eq!(sequence.partition_point(|n| *n < first), first);
        }
        assert_eq!(sequence.partition_point(|_| false), 3072);
        assert_eq!(sequence.partition_point(|_| true), 5000);
        sequence.evict_packed(0, 0);
        assert_eq!(sequence.base(), 3072, "unpacked rows stay");
        assert_eq!(sequence.pop(), Some((3072, 3072)));
        assert_eq!((sequence.base(), sequence.next()), (3073, 5000));
    }
}

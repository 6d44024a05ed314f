//! The last few chunks of one kind that were decoded, whole or in part.

use std::{
    collections::{BTreeSet, VecDeque},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use serde::de::DeserializeOwned;

use super::{Chunk, SharedChunk};
use crate::{
    Result,
    disk::{Engine, Key},
};

/// Decoded chunks cached for each kind of record: a few megabytes of orders.
const CACHED_CHUNKS: usize = 16;
/// Cached chunks that a scan may replace. The others stay for repeated reads.
const SCAN_CHUNKS: usize = 4;

/// The kind of an access to a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// A repeated read is likely.
    Repeated,
    /// A scan, which continues with the next chunk.
    Sequential,
}

/// The rows of a part, or with `None` those of the whole chunk.
pub(super) type Piece<T> = (Option<usize>, SharedChunk<T>);

#[derive(Debug)]
pub(super) struct Cache<T> {
    /// In the order of eviction.
    chunks: Mutex<VecDeque<(u64, Piece<T>)>>,
    capacity: usize,
    pub(super) misses: AtomicU64,
}

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self::with_capacity(CACHED_CHUNKS)
    }
}

impl<T> Cache<T> {
    pub(super) fn with_capacity(capacity: usize) -> Self {
        Self { chunks: Mutex::default(), capacity, misses: AtomicU64::new(0) }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<(u64, Piece<T>)>> {
        self.chunks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn remove(&self, numbers: &BTreeSet<u64>) {
        self.lock().retain(|(number, _)| !numbers.contains(number));
    }

    pub(super) fn get(
        &self,
        engine: &dyn Engine,
        key: Key,
        access: Access,
    ) -> Result<SharedChunk<T>>
    where
        T: DeserializeOwned,
    {
        let read = || Ok((None, Arc::new(Chunk::read(engine, key)?)));
        Ok(self.piece((key.number(), None), access, read)?.1)
    }

    /// A piece with at least this part of a chunk.
    pub(super) fn piece(
        &self,
        (number, part): (u64, Option<usize>),
        access: Access,
        read: impl FnOnce() -> Result<Piece<T>>,
    ) -> Result<Piece<T>> {
        let mut cached = self.lock();
        let covers = |own: Option<usize>| own.is_none() || own == part;
        if let Some(at) = cached.iter().position(|(n, (own, _))| *n == number && covers(*own)) {
            let piece = cached[at].1.clone();
            if access == Access::Repeated
                && let Some(entry) = cached.remove(at)
            {
                cached.push_back(entry);
            }
            return Ok(piece);
        }
        drop(cached);
        self.misses.fetch_add(1, Ordering::Relaxed);
        let piece = read()?;
        let mut cached = self.lock();
        if cached.len() >= self.capacity {
            cached.pop_front();
        }
        let place = match access {
            Access::Repeated => cached.len(),
            Access::Sequential => cached.len().min(SCAN_CHUNKS - 1),
        };
        cached.insert(place, (number, piece.clone()));
        Ok(piece)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        disk::{Batch, MemoryEngine, blob, codec},
        model::LedgerRow,
        packed::CHUNK_ROWS,
    };

    #[test]
    fn scan_evicts_few_cached_chunks() {
        let engine = MemoryEngine::new();
        let mut batch = Batch::default();
        let mut packer = codec::Packer::new().unwrap();
        for number in 0..100 {
            let chunk = Chunk::<Arc<LedgerRow>> { first: number * CHUNK_ROWS, rows: Vec::new() };
            let packed = packer.pack(&chunk).unwrap();
            blob::put_new(&mut batch, Key::Ledger(number), &packed).unwrap();
        }
        engine.write(batch).unwrap();
        let cache = Cache::<LedgerRow>::default();
        let get = |number, access| {
            let chunk = cache.get(&engine, Key::Ledger(number), access).unwrap();
            assert_eq!(chunk.first, number * CHUNK_ROWS);
        };
        for number in 0..16 {
            get(number, Access::Repeated);
        }
        for number in 20..100 {
            get(number, Access::Sequential);
        }
        let held =
            || -> Vec<u64> { cache.chunks.lock().unwrap().iter().map(|(n, _)| *n).collect() };
        assert_eq!(held(), [96, 97, 98, 99, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15]);
        get(97, Access::Repeated);
        get(50, Access::Sequential);
        assert_eq!(held(), [98, 99, 4, 50, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 97]);
    }
}

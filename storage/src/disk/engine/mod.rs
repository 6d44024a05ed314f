//! Storage engines: ordered maps of bytes on disk, for the log and the state database.
//!
//! The state uses [`SledEngine`], the log [`WalEngine`]. [`MemoryEngine`] is for tests and
//! simulation, and can lose all data that was not synced. The test suite in this file runs against
//! all of them.

mod memory;
mod sled;
mod wal;

use std::{fmt::Debug, fs::File, ops::RangeInclusive, path::Path, sync::OnceLock};

pub use self::{memory::MemoryEngine, sled::SledEngine, wal::WalEngine};
use super::KEY_BYTES;
use crate::{Error, Result};

/// The largest value that an engine accepts, in bytes.
///
/// It keeps sled from writing values to files that it never syncs; see `sled.rs`.
pub const VALUE_BYTES_MAX: usize = 32 << 10;

/// Bytes of an operation in the WAL, besides its key and its value.
const OPERATION_BYTES: usize = 5;

/// Writes that take effect together or not at all.
#[derive(Debug, Default, Clone)]
pub struct Batch {
    /// In order: a later write to the same key wins. `None` deletes.
    pub(crate) writes: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl Batch {
    /// Sets a key.
    pub fn put(&mut self, key: impl Into<Vec<u8>>, value: Vec<u8>) {
        self.writes.push((key.into(), Some(value)));
    }

    /// Removes a key, whether it exists or not.
    pub fn delete(&mut self, key: impl Into<Vec<u8>>) {
        self.writes.push((key.into(), None));
    }

    /// Whether there is nothing to write.
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty()
    }

    /// Bytes of keys and values, including the WAL's headers for them.
    pub fn bytes(&self) -> usize {
        let bytes = |(key, value): &(Vec<u8>, Option<Vec<u8>>)| {
            OPERATION_BYTES + key.len() + value.as_ref().map_or(0, Vec::len)
        };
        self.writes.iter().map(bytes).sum()
    }
}

/// A key and its value.
pub type Pair = (Vec<u8>, Vec<u8>);
/// Pairs in key order.
pub type Scan<'a> = Box<dyn DoubleEndedIterator<Item = Result<Pair>> + 'a>;

/// An ordered map of bytes with atomic batches and explicit durability.
///
/// Contract:
///
/// - [`write`](Engine::write) is atomic. When it returns, readers see the batch, but it is not
///   durable.
/// - After [`sync`](Engine::sync) has returned `Ok`, everything written before the call survives a
///   power cut.
/// - After a failed `write` or `sync` the engine accepts no more writes. A failed sync must not be
///   retried, because the kernel may have dropped the dirty pages that it could not write.
pub trait Engine: Debug + Send + Sync {
    /// The value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>>;

    /// All pairs in a range of keys, in key order.
    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_>;

    /// Reserves disk space, so that a batch with this number of [bytes](Batch::bytes) can be
    /// written even if the disk becomes full.
    ///
    /// Errors: one that [is full](Error::is_full) changed nothing, and the engine stays usable.
    fn allocate(&self, _bytes: u64) -> Result<()> {
        Ok(())
    }

    /// Applies a batch atomically.
    fn write(&self, batch: Batch) -> Result<()>;

    /// Makes everything written so far durable.
    fn sync(&self) -> Result<()>;

    /// Removes the bytes of deleted and replaced values from the files of a log. Reads and writes
    /// continue in the meantime. `throttle` is called between the steps. For one caller at a time.
    ///
    /// The default does nothing. sled cannot do it, so a state database is
    /// [copied](crate::persist::store::StateStore::copy) instead.
    ///
    /// Errors: after one that [is full](Error::is_full), this can be called again.
    fn compact(&self, _throttle: &mut dyn FnMut()) -> Result<()> {
        Ok(())
    }

    /// Compares the files of a log with their checksums, as the next start will. Reads and writes
    /// continue in the meantime. Calls `continues` between the steps, and ends if that returns
    /// `false`. The default does nothing. Internal.
    fn check(&self, _continues: &mut dyn FnMut() -> bool) -> Result<()> {
        Ok(())
    }

    /// Continues a log in a new file, and returns its number for
    /// [`Volume::cut_journal`](super::Volume::cut_journal). `None` if it has no files. Internal.
    fn begin_file(&self) -> Result<Option<u64>> {
        Ok(None)
    }

    /// Approximate size on disk, in bytes.
    fn disk_bytes(&self) -> u64;
}

/// The first failure of an engine. After it the engine accepts no more writes; see the contract of
/// [`Engine`].
#[derive(Debug, Default)]
struct Failure(OnceLock<String>);

impl Failure {
    fn check(&self) -> Result<()> {
        match self.0.get() {
            Some(detail) => Err(Error::Failed { detail: detail.clone() }),
            None => Ok(()),
        }
    }

    fn note(&self, error: Error) -> Error {
        // The first failure shows the cause, so later ones are not stored.
        let _ = self.0.set(error.to_string());
        error
    }
}

/// Refuses a value over the engine's limit.
fn check_size(value: Option<&[u8]>, limit: usize) -> Result<()> {
    match value {
        Some(value) if value.len() > limit => Err(Error::TooLarge {
            what: "a record of the storage engine".to_owned(),
            bytes: value.len(),
            limit,
        }),
        Some(_) | None => Ok(()),
    }
}

/// Makes the entries of a directory durable.
pub(crate) fn sync_dir(path: &Path) -> Result<()> {
    File::open(path)
        .and_then(|dir| dir.sync_all())
        .map_err(|e| Error::io(format!("fsync of the directory {}", path.display()), e))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rand::{RngExt, SeedableRng};

    use super::*;

    fn key(number: u64) -> [u8; KEY_BYTES] {
        crate::disk::Key::ItemPage(number).encode(0)
    }

    fn numbers(scan: Scan<'_>) -> Vec<u8> {
        scan.map(|pair| pair.unwrap().1[0]).collect()
    }

    /// The contract of every engine. `reopen` closes and opens the same store.
    fn suite(engine: Arc<dyn Engine>, reopen: impl Fn(Arc<dyn Engine>) -> Arc<dyn Engine>) {
        assert_eq!(engine.get(&key(1)).unwrap(), None);

        let mut batch = Batch::default();
        for n in [3u8, 1, 2, 200] {
            batch.put(key(u64::from(n)), vec![n]);
        }
        batch.put(key(2), vec![22]);
        batch.put(key(9), vec![9]);
        batch.delete(key(9));
        engine.write(batch).unwrap();
        assert_eq!(engine.get(&key(2)).unwrap(), Some(vec![22]), "the later write wins");
        assert_eq!(engine.get(&key(9)).unwrap(), None, "the later delete wins");
        assert_eq!(numbers(engine.scan(&(key(0)..=key(u64::MAX)))), [1, 22, 3, 200]);
        assert_eq!(numbers(engine.scan(&(key(2)..=key(3)))), [22, 3]);
        assert_eq!(numbers(Box::new(engine.scan(&(key(0)..=key(3))).rev())), [3, 22, 1]);
        assert_eq!(numbers(engine.scan(&(key(4)..=key(5)))), [0u8; 0]);

        let mut batch = Batch::default();
        batch.delete(key(1));
        batch.delete(key(77));
        batch.put(key(5), vec![5; VALUE_BYTES_MAX]);
        engine.write(batch).unwrap();
        engine.sync().unwrap();

        let mut batch = Batch::default();
        batch.put(key(6), vec![0; VALUE_BYTES_MAX + 1]);
        batch.put(key(7), vec![7]);
        assert!(engine.write(batch).is_err(), "a value over the limit is refused");

        let engine = reopen(engine);
        assert_eq!(engine.get(&key(7)).unwrap(), None, "a refused batch leaves nothing");
        assert_eq!(engine.get(&key(1)).unwrap(), None);
        assert_eq!(engine.get(&key(5)).unwrap().unwrap().len(), VALUE_BYTES_MAX);
        assert_eq!(numbers(engine.scan(&(key(0)..=key(u64::MAX)))), [22, 3, 5, 200]);
    }

    #[test]
    fn memory_engine_keeps_contract() {
        suite(Arc::new(MemoryEngine::new()), |engine| engine);
    }

    #[test]
    fn sled_engine_keeps_contract() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("db");
        let reopen = |engine: Arc<dyn Engine>| -> Arc<dyn Engine> {
            drop(engine);
            // sled's threads may keep the files open for a short time after the engine is dropped.
            loop {
                match SledEngine::open(&path, 8 << 20) {
                    Err(crate::Error::Locked { .. }) => std::thread::yield_now(),
                    other => return Arc::new(other.unwrap()),
                }
            }
        };
        suite(Arc::new(SledEngine::open(&path, 8 << 20).unwrap()), reopen);
    }

    #[test]
    fn wal_keeps_contract() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("log");
        let reopen = |engine: Arc<dyn Engine>| -> Arc<dyn Engine> {
            drop(engine);
            Arc::new(WalEngine::open(&path).unwrap())
        };
        suite(Arc::new(WalEngine::open(&path).unwrap()), reopen);
    }

    #[test]
    fn sled_writes_no_unsynced_blob_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("db");
        let engine = SledEngine::open(&path, 8 << 20).unwrap();
        // Ascending, overwritten, deleted and random keys with values of the largest size.
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
        for n in 0..600u64 {
            let mut batch = Batch::default();
            batch.put(key(n), vec![7; VALUE_BYTES_MAX]);
            batch.put(key(n / 2), vec![8; VALUE_BYTES_MAX]);
            for _ in 0..3 {
                let other = key(random.random_range(0..1000));
                match random.random_bool(0.6) {
                    true => batch.put(other, vec![9; VALUE_BYTES_MAX]),
                    false => batch.delete(other),
                }
            }
            engine.write(batch).unwrap();
            if n % 16 == 0 {
                engine.sync().unwrap();
            }
        }
        engine.sync().unwrap();
        let blobs: Vec<_> = std::fs::read_dir(path.join("blobs")).unwrap().collect();
        assert!(blobs.is_empty(), "{blobs:?}");
    }

    #[test]
    fn directory_in_use_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let _first = SledEngine::open(dir.path(), 8 << 20).unwrap();
        let error = SledEngine::open(dir.path(), 8 << 20).unwrap_err();
        assert!(matches!(error, crate::Error::Locked { .. }), "{error}");
    }

    #[test]
    fn damaged_database_is_reported_without_panic() {
        let dir = tempfile::tempdir().unwrap();
        {
            let engine = SledEngine::open(dir.path(), 8 << 20).unwrap();
            for n in 0..2000 {
                let mut batch = Batch::default();
                batch.put(key(n), vec![7; 900]);
                engine.write(batch).unwrap();
            }
            engine.sync().unwrap();
        }
        std::fs::write(dir.path().join("conf"), b"not a configuration").unwrap();
        let error = SledEngine::open(dir.path(), 8 << 20).unwrap_err();
        assert!(error.is_damage(), "{error}");
    }

    #[test]
    fn power_cut_loses_only_unsynced_batches() {
        let engine = MemoryEngine::new();
        let mut batch = Batch::default();
        batch.put(key(1), vec![1]);
        engine.write(batch).unwrap();
        engine.sync().unwrap();
        let mut batch = Batch::default();
        batch.put(key(1), vec![2]);
        batch.put(key(2), vec![2]);
        engine.write(batch).unwrap();
        engine.power_cut(0);
        assert_eq!(engine.get(&key(1)).unwrap(), Some(vec![1]));
        assert_eq!(engine.get(&key(2)).unwrap(), None);
    }

    #[test]
    fn failed_sync_is_final() {
        let engine = MemoryEngine::new();
        engine.fail_next_syncs(1);
        assert!(engine.sync().is_err());
        let mut batch = Batch::default();
        batch.put(key(1), vec![1]);
        assert!(engine.write(batch).is_err());
        assert!(engine.sync().is_err(), "a failed sync is never retried");
    }
}

//! sled as a durable engine. The only file that names sled.
//!
//! sled does not survive a power cut by itself. These rules were found by experiment:
//!
//! - **`flush` is not durable.** It ends in `sync_file_range`, which does not protect against a
//!   power cut. So every sync calls `flush` and then `fdatasync` on sled's file, through a file
//!   handle of its own. sled's background flush is off.
//! - **Large values are never synced.** sled writes a whole leaf of its tree, up to about twenty
//!   values, as one message. A message over a quarter of a segment goes to a file in `blobs/`,
//!   which no sync covers: 20 of 20 such values were lost in a power cut. Small single values are
//!   not enough: with the default segment size, values of 64 KiB created such files. So a segment
//!   has 4 MiB, a value has at most [`VALUE_BYTES_MAX`], and a test writes values of that size and
//!   checks that `blobs/` stays empty.
//! - **A batch is atomic in one tree only.** So each database uses one tree.
//! - **A failed sync is final.** The kernel may have dropped the pages that it could not write, and
//!   a second sync would succeed without them. So the engine accepts no more writes, and the
//!   process stops.
//! - **Dropping a database after a failed sync panics**, because sled syncs its file again. So it
//!   is never dropped.
//! - **A write without disk space breaks the database** until it is opened again: it can neither be
//!   read nor written. So disk space is reserved before each batch.
//! - **The cache evicts late.** Each of its 256 shards counts its leaves only after 64 accesses, so
//!   a snapshot would leave hundreds of megabytes in it. So a read repeats its lookup in proportion
//!   to its bytes.
//! - **Replaced memory is freed late**, a little with each later operation. A batch replaces
//!   several times its size in leaves and write buffers, so each write ends by freeing them.
//! - **Opening a damaged database can panic.** So it runs under `catch_unwind`, and a panic is
//!   reported as damage.
//! - **Opening a database with an unreadable sector can erase it**, because sled takes the error
//!   for the end of its data. So the whole file is read first.
//!
//! New directories are synced after their creation, together with their parents.

use std::{
    fs::File,
    io::ErrorKind,
    ops::RangeInclusive,
    os::unix::fs::FileExt,
    panic::{AssertUnwindSafe, catch_unwind},
    path::{Path, PathBuf},
};

use super::{Failure, check_size};
use crate::{
    Error, Result,
    disk::{Batch, Engine, KEY_BYTES, Scan, VALUE_BYTES_MAX, disk_space, sync_dir},
};

/// Bytes of a sled segment. [`VALUE_BYTES_MAX`] depends on it.
const SEGMENT_BYTES: usize = 4 << 20;

/// Disk space reserved after the end of sled's file, besides that for the batch. sled fills whole
/// segments, and copies old ones when it reclaims space.
const RESERVE_BYTES: u64 = 2 * SEGMENT_BYTES as u64;
/// The most disk space that a batch needs, as a multiple of its size: sled writes a leaf of its
/// tree again after a few changes.
const AMPLIFICATION: u64 = 4;

/// The accesses after which a shard of sled's cache evicts.
const ACCESSES_PER_EVICTION: usize = 64;
/// A read counts as one access for each of these bytes. Sequential reads then exceed the limit of
/// the cache by at most 256 × 64 × 2 KiB, or 32 MiB. With fewer bytes, the repeated lookups would
/// be most of the work of a read.
const BYTES_PER_ACCESS: usize = 2 << 10;

/// The writes of a batch whose garbage one collection frees, at least.
const WRITES_PER_COLLECTION: usize = 16;
/// The collections after which no thread can still use garbage, unless it is in an operation.
const COLLECTIONS_MIN: usize = 4;

/// An [`Engine`] on a sled database.
#[derive(Debug)]
pub struct SledEngine {
    db: sled::Db,
    /// sled's file, for the `fdatasync` that sled does not call.
    file: File,
    path: PathBuf,
    failed: Failure,
}

impl SledEngine {
    /// Opens or creates the database in a directory. `cache_bytes` limits sled's page cache.
    ///
    /// Errors: [`Error::Locked`] if another process uses it; [`Error::Corrupt`] if it is damaged,
    /// including when sled panics; [`Error::Io`] otherwise.
    pub fn open(path: &Path, cache_bytes: u64) -> Result<Self> {
        let name = path.display().to_string();
        read_through(&path.join("db")).map_err(|e| Error::read(format!("database {name}"), e))?;
        let config = sled::Config::new()
            .path(path)
            .cache_capacity(cache_bytes)
            .flush_every_ms(None)
            .segment_size(SEGMENT_BYTES)
            .mode(sled::Mode::HighThroughput);
        let opened = catch_unwind(AssertUnwindSafe(|| config.open()));
        let db = match opened {
            Ok(Ok(db)) => db,
            Ok(Err(error)) => return Err(open_error(&name, error)),
            Err(panic) => {
                let text = panic
                    .downcast_ref::<String>()
                    .map(String::as_str)
                    .or_else(|| panic.downcast_ref::<&str>().copied())
                    .unwrap_or("unknown panic");
                return Err(Error::corrupt(
                    name,
                    format!("sled panicked while opening it: {text}"),
                ));
            }
        };
        let file_path = path.join("db");
        let file = File::options()
            .read(true)
            .write(true)
            .open(&file_path)
            .map_err(|e| Error::io(format!("opening {}", file_path.display()), e))?;
        let engine = Self { db, file, path: path.to_owned(), failed: Failure::default() };
        engine.sync()?;
        sync_dir(path)?;
        if let Some(parent) = path.parent().filter(|p| !p.as_os_str().is_empty()) {
            sync_dir(parent)?;
        }
        Ok(engine)
    }

    /// Copies a value that was read, and makes the cache count its bytes.
    fn copy(&self, key: &[u8], value: &[u8]) -> Result<Vec<u8>> {
        for _ in 0..ACCESSES_PER_EVICTION.min(value.len() / BYTES_PER_ACCESS) {
            self.db.contains_key(key).map_err(|e| read_error(&self.path, e))?;
        }
        Ok(value.to_vec())
    }
}

impl Engine for SledEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let value = self.db.get(key).map_err(|e| read_error(&self.path, e))?;
        value.map(|value| self.copy(key, &value)).transpose()
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        let pairs = self.db.range(range.clone());
        Box::new(pairs.map(|pair| {
            let (key, value) = pair.map_err(|e| read_error(&self.path, e))?;
            Ok((key.to_vec(), self.copy(&key, &value)?))
        }))
    }

    /// Reserves the blocks, because a write without disk space breaks the database.
    fn allocate(&self, bytes: u64) -> Result<()> {
        self.failed.check()?;
        let context = || format!("reserving disk space for {}", self.path.display());
        let end = self.file.metadata().map_err(|e| Error::io(context(), e))?.len();
        let bytes = RESERVE_BYTES + bytes.saturating_mul(AMPLIFICATION);
        disk_space::reserve(&self.file, end, bytes).map_err(|e| Error::io(context(), e))
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.failed.check()?;
        let collections = COLLECTIONS_MIN + batch.writes.len() / WRITES_PER_COLLECTION;
        let mut sled_batch = sled::Batch::default();
        for (key, value) in batch.writes {
            check_size(value.as_deref(), VALUE_BYTES_MAX)?;
            match value {
                Some(value) => sled_batch.insert(key, value),
                None => sled_batch.remove(key),
            }
        }
        self.db.apply_batch(sled_batch).map_err(|e| self.failed.note(sled_error(&self.path, e)))?;
        (0..collections).for_each(|_| sled::pin().flush());
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        self.failed.check()?;
        self.db.flush().map_err(|e| self.failed.note(sled_error(&self.path, e)))?;
        self.file.sync_data().map_err(|e| {
            // The database exists as long as this handle. The process stops anyway.
            std::mem::forget(self.db.clone());
            self.failed.note(Error::io(format!("fdatasync of {}/db", self.path.display()), e))
        })
    }

    fn disk_bytes(&self) -> u64 {
        // Only for status reports, so an error counts as an empty file.
        self.file.metadata().map_or(0, |m| m.len())
    }
}

/// Reads a file to its end, if it exists.
fn read_through(path: &Path) -> std::io::Result<()> {
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        file => file?,
    };
    let (mut buffer, mut offset) = (vec![0; 256 << 10], 0);
    while let bytes @ 1.. = file.read_at(&mut buffer, offset)? {
        offset += bytes as u64;
    }
    Ok(())
}

fn open_error(name: &str, error: sled::Error) -> Error {
    match error {
        // sled reports a lock of another process as an I/O error with this text.
        sled::Error::Io(e)
            if e.kind() == ErrorKind::WouldBlock
                || e.to_string().contains("could not acquire lock") =>
        {
            Error::Locked { path: name.to_owned() }
        }
        sled::Error::Io(e)
            if e.kind() != ErrorKind::Other && e.kind() != ErrorKind::InvalidData =>
        {
            Error::read(format!("opening {name}"), e)
        }
        sled::Error::Io(e) => Error::corrupt(name, e.to_string()),
        sled::Error::Corruption { at, .. } => Error::corrupt(name, format!("at {at:?}")),
        sled::Error::Unsupported(text) | sled::Error::ReportableBug(text) => {
            Error::corrupt(name, text)
        }
        sled::Error::CollectionNotFound(tree) => {
            Error::corrupt(name, format!("tree {tree:?} is missing"))
        }
    }
}

/// A sector that cannot be read is damage, while one that cannot be written stops the node.
fn read_error(path: &Path, error: sled::Error) -> Error {
    sled_error(path, error).bad_sector_as_damage()
}

fn sled_error(path: &Path, error: sled::Error) -> Error {
    let name = path.display().to_string();
    match error {
        sled::Error::Io(e) => Error::io(format!("database {name}"), e),
        sled::Error::Corruption { at, .. } => Error::corrupt(name, format!("at {at:?}")),
        sled::Error::Unsupported(text) | sled::Error::ReportableBug(text) => {
            Error::corrupt(name, text)
        }
        sled::Error::CollectionNotFound(tree) => {
            Error::corrupt(name, format!("tree {tree:?} is missing"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failed_sync_keeps_database_open() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("db");
        let mut engine = SledEngine::open(&path, 8 << 20).unwrap();
        // A device cannot be synced.
        engine.file = File::open("/dev/null").unwrap();
        engine.sync().unwrap_err();
        drop(engine);
        let error = SledEngine::open(&path, 8 << 20).unwrap_err();
        assert!(matches!(error, Error::Locked { .. }), "{error}");
    }
}

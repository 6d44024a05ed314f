//! An engine in memory that simulates the faults of a disk: lost and failed writes, failed and
//! hanging syncs, missing space.

use std::{
    collections::BTreeMap,
    io,
    ops::RangeInclusive,
    sync::{Condvar, Mutex, MutexGuard, PoisonError},
};

use crate::{
    Error, Result,
    disk::{Batch, Engine, KEY_BYTES, Scan, VALUE_BYTES_MAX},
};

type Map = BTreeMap<Vec<u8>, Vec<u8>>;

/// An [`Engine`] in memory. A [`power_cut`](MemoryEngine::power_cut) loses the writes that were not
/// synced.
#[derive(Debug, Default)]
pub struct MemoryEngine {
    inner: Mutex<Inner>,
    /// Notified when syncs no longer hang.
    syncs_resumed: Condvar,
}

#[derive(Debug, Default)]
struct Inner {
    /// The content that readers see.
    current: Map,
    /// The content that survives a power cut.
    durable: Map,
    /// Batches since the last sync, in order.
    unsynced: Vec<Batch>,
    syncs: u64,
    failing_syncs: u64,
    syncs_hang: bool,
    /// The largest batch that fits on the disk, in bytes.
    free_bytes: Option<u64>,
    /// The error of all writes.
    write_error: Option<io::ErrorKind>,
    failed: Option<String>,
}

impl MemoryEngine {
    /// An empty engine.
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty engine whose writes fail with this error, if any.
    pub(crate) fn with_write_error(write_error: Option<io::ErrorKind>) -> Self {
        let inner = Inner { write_error, ..Inner::default() };
        Self { inner: Mutex::new(inner), ..Self::default() }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        // No code panics while holding the lock; a poisoned one still holds whole batches.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Loses all unsynced batches except the first `kept`, which the disk wrote by itself. Also
    /// clears a failure, as a restart does.
    pub fn power_cut(&self, kept: usize) {
        let mut inner = self.lock();
        let unsynced = std::mem::take(&mut inner.unsynced);
        for batch in unsynced.into_iter().take(kept) {
            apply(&mut inner.durable, batch);
        }
        inner.current = inner.durable.clone();
        inner.failed = None;
        inner.failing_syncs = 0;
    }

    /// The number of unsynced batches.
    pub fn unsynced(&self) -> usize {
        self.lock().unsynced.len()
    }

    /// The number of successful syncs.
    pub fn syncs(&self) -> u64 {
        self.lock().syncs
    }

    /// Makes the next syncs fail.
    pub fn fail_next_syncs(&self, count: u64) {
        self.lock().failing_syncs = count;
    }

    /// Makes syncs block their thread until this is called with `false`. Reads and writes continue.
    pub fn hang_syncs(&self, hang: bool) {
        self.lock().syncs_hang = hang;
        self.syncs_resumed.notify_all();
    }

    /// Limits the disk space: only batches of up to this size fit. `None` for no limit.
    pub fn set_free_bytes(&self, bytes: Option<u64>) {
        self.lock().free_bytes = bytes;
    }

    /// A new engine with the durable content of this one.
    pub(crate) fn durable_copy(&self) -> Self {
        let durable = self.lock().durable.clone();
        let inner = Inner { current: durable.clone(), durable, ..Inner::default() };
        Self { inner: Mutex::new(inner), ..Self::default() }
    }

    /// Replaces a stored value without a write, like a flipped bit or a stale sector.
    pub fn corrupt(&self, key: &[u8], value: Vec<u8>) {
        let mut inner = self.lock();
        inner.current.insert(key.to_vec(), value.clone());
        inner.durable.insert(key.to_vec(), value);
    }
}

fn apply(map: &mut Map, batch: Batch) {
    for (key, value) in batch.writes {
        match value {
            Some(value) => map.insert(key, value),
            None => map.remove(&key),
        };
    }
}

fn check(inner: &Inner) -> Result<()> {
    match &inner.failed {
        Some(detail) => Err(Error::Failed { detail: detail.clone() }),
        None => Ok(()),
    }
}

impl Engine for MemoryEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        Ok(self.lock().current.get(key).cloned())
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        let range = range.start().to_vec()..=range.end().to_vec();
        let pairs: Vec<_> =
            self.lock().current.range(range).map(|(k, v)| Ok((k.clone(), v.clone()))).collect();
        Box::new(pairs.into_iter())
    }

    fn allocate(&self, bytes: u64) -> Result<()> {
        let inner = self.lock();
        check(&inner)?;
        match inner.free_bytes {
            Some(free_bytes) if bytes > free_bytes => {
                Err(Error::io("reserving disk space", io::ErrorKind::StorageFull.into()))
            }
            Some(_) | None => Ok(()),
        }
    }

    fn write(&self, batch: Batch) -> Result<()> {
        for (_, value) in &batch.writes {
            super::check_size(value.as_deref(), VALUE_BYTES_MAX)?;
        }
        let mut inner = self.lock();
        check(&inner)?;
        if let Some(error) = inner.write_error {
            return Err(Error::io("writing to an engine", error.into()));
        }
        apply(&mut inner.current, batch.clone());
        inner.unsynced.push(batch);
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        let mut inner = self.lock();
        while inner.syncs_hang {
            inner = self.syncs_resumed.wait(inner).unwrap_or_else(PoisonError::into_inner);
        }
        check(&inner)?;
        if inner.failing_syncs > 0 {
            inner.failing_syncs -= 1;
            inner.failed = Some("fdatasync: injected I/O error".to_owned());
            return check(&inner);
        }
        let unsynced = std::mem::take(&mut inner.unsynced);
        for batch in unsynced {
            apply(&mut inner.durable, batch);
        }
        inner.syncs += 1;
        Ok(())
    }

    fn disk_bytes(&self) -> u64 {
        self.lock().durable.iter().map(|(k, v)| (k.len() + v.len()) as u64).sum()
    }
}

//! The simulated disk: a volume in memory. Its power can be cut before any operation, it can be
//! full, and it can ignore syncs. Its scope makes it slow, or hang.

use std::{
    io::{self, Read, Write},
    ops::RangeInclusive,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use pygmy_storage::{
    Error, Result,
    disk::{Batch, Engine, KEY_BYTES, MemoryVolume, NewFile, Scan, Scratch, Space, Volume},
};

use crate::trace::lock;

/// The free space of a nearly full disk.
pub(crate) const LOW_FREE_BYTES: u64 = 55 << 20;
/// The free space of a full disk: only the reserve of the log takes writes, or all files still do.
pub(crate) const FULL_FREE_BYTES: [u64; 2] = [0, 28 << 20];
/// Smaller writes of the log always fit.
const LOG_RESERVE_BYTES: u64 = 1 << 20;

/// The faults of a disk that outlast a process.
#[derive(Debug, Default)]
pub(crate) struct Condition {
    pub(crate) hangs: AtomicBool,
    /// `None` for plenty.
    pub(crate) free_bytes: Mutex<Option<u64>>,
}

/// The disk of one node process.
#[derive(Debug, Clone)]
pub(crate) struct Disk {
    volume: MemoryVolume,
    power: Arc<Power>,
    ignores_syncs: bool,
}

#[derive(Debug, Default)]
struct Power {
    /// The number of operations until the power fails; `None` for no failure.
    fuse: Mutex<Option<u64>>,
    off: AtomicBool,
    condition: Arc<Condition>,
    /// Whether a write has failed for lack of space.
    has_refused: AtomicBool,
}

impl Power {
    /// Errors: the disk has no space.
    fn check_space(&self) -> io::Result<()> {
        if *lock(&self.condition.free_bytes) != Some(0) {
            return Ok(());
        }
        self.has_refused.store(true, Ordering::Relaxed);
        Err(io::ErrorKind::StorageFull.into())
    }

    /// Counts an operation. Called before every change of the disk.
    ///
    /// Errors: the power is off.
    fn count_operation(&self) -> Result<()> {
        let mut fuse = lock(&self.fuse);
        if let Some(left) = fuse.as_mut() {
            *left = left.saturating_sub(1);
            if *left == 0 {
                self.off.store(true, Ordering::Relaxed);
            }
        }
        match self.off.load(Ordering::Relaxed) {
            false => Ok(()),
            true => Err(Error::io("the disk", io::Error::other("the power is off"))),
        }
    }
}

impl Disk {
    /// With `ignores_syncs`, a sync reports success without any effect.
    pub(crate) fn new(
        volume: MemoryVolume,
        condition: Arc<Condition>,
        ignores_syncs: bool,
    ) -> Self {
        Self { volume, power: Arc::new(Power { condition, ..Power::default() }), ignores_syncs }
    }

    /// Whether a write of this process has failed for lack of space.
    pub(crate) fn has_refused_write(&self) -> bool {
        self.power.has_refused.load(Ordering::Relaxed)
    }

    /// Cuts the power after this many further operations; `None` for never.
    pub(crate) fn set_fuse(&self, operations: Option<u64>) {
        *lock(&self.power.fuse) = operations;
    }

    pub(crate) fn is_off(&self) -> bool {
        self.power.off.load(Ordering::Relaxed)
    }

    /// Cuts the power: this process cannot change the volume any more.
    pub(crate) fn switch_off(&self) {
        self.power.off.store(true, Ordering::Relaxed);
    }
}

impl Volume for Disk {
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
        self.power.count_operation()?;
        let engine = self.volume.open_engine(name)?;
        let (power, ignores_syncs) = (self.power.clone(), self.ignores_syncs);
        Ok(Arc::new(DiskEngine { engine, power, ignores_syncs, is_log: name == "log" }))
    }

    fn engines(&self) -> Result<Vec<String>> {
        self.volume.engines()
    }

    fn remove_engine(&self, name: &str) -> Result<()> {
        self.power.count_operation()?;
        self.volume.remove_engine(name)
    }

    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
        self.power.count_operation()?;
        let file = self.volume.create_file(name)?;
        Ok(Box::new(DiskFile { file, power: self.power.clone() }))
    }

    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        self.volume.open_file(name)
    }

    fn files(&self) -> Result<Vec<String>> {
        self.volume.files()
    }

    fn remove_file(&self, name: &str) -> Result<()> {
        self.power.count_operation()?;
        self.volume.remove_file(name)
    }

    fn rename_file(&self, from: &str, to: &str) -> Result<()> {
        self.power.count_operation()?;
        self.volume.rename_file(from, to)
    }

    fn scratch(&self) -> Result<Scratch> {
        self.power.count_operation()?;
        self.volume.scratch()
    }

    fn space(&self) -> Result<Option<Space>> {
        let free_bytes = *lock(&self.power.condition.free_bytes);
        Ok(free_bytes.map(|free_bytes| Space { free_bytes, total_bytes: 1 << 30 }))
    }

    fn location(&self) -> String {
        self.volume.location()
    }
}

#[derive(Debug)]
struct DiskEngine {
    engine: Arc<dyn Engine>,
    power: Arc<Power>,
    ignores_syncs: bool,
    /// The log writes into space that it has allocated before.
    is_log: bool,
}

impl Engine for DiskEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.engine.get(key)
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        self.engine.scan(range)
    }

    fn allocate(&self, bytes: u64) -> Result<()> {
        // Without space, the log writer would wait in real time.
        if self.is_log && bytes < LOG_RESERVE_BYTES {
            return Ok(());
        }
        self.power.check_space().map_err(|error| Error::io("allocating space", error))
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.power.count_operation()?;
        if !self.is_log {
            self.allocate(0)?;
        }
        self.engine.write(batch)
    }

    fn sync(&self) -> Result<()> {
        self.power.count_operation()?;
        match self.ignores_syncs {
            true => Ok(()),
            false => self.engine.sync(),
        }
    }

    fn disk_bytes(&self) -> u64 {
        0
    }
}

struct DiskFile {
    file: Box<dyn NewFile>,
    power: Arc<Power>,
}

impl Write for DiskFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.power.count_operation()?;
        self.power.check_space()?;
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl NewFile for DiskFile {
    fn commit(self: Box<Self>) -> Result<()> {
        self.power.count_operation()?;
        self.file.commit()
    }
}

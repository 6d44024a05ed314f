//! The simulated disk: a volume in memory. Its power can be cut before any operation, and it can
//! ignore syncs.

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
    engine::{Batch, Engine, Scan},
    key::KEY_BYTES,
    volume::{MemoryVolume, NewFile, Scratch, Volume},
};

use crate::runtime::lock;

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
}

impl Power {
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
    pub(crate) fn new(volume: MemoryVolume, ignores_syncs: bool) -> Self {
        Self { volume, power: Arc::default(), ignores_syncs }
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
        Ok(Arc::new(DiskEngine { engine, power, ignores_syncs }))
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

    fn location(&self) -> String {
        self.volume.location()
    }
}

#[derive(Debug)]
struct DiskEngine {
    engine: Arc<dyn Engine>,
    power: Arc<Power>,
    ignores_syncs: bool,
}

impl Engine for DiskEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.engine.get(key)
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        self.engine.scan(range)
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.power.count_operation()?;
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

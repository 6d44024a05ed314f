//! A volume whose syncs can be paused, for tests between a write and its confirmation.

use std::{
    io::Read,
    ops::RangeInclusive,
    sync::{Arc, Condvar, Mutex},
};

use pygmy_storage::{
    Result,
    disk::{Batch, Engine, KEY_BYTES, MemoryVolume, NewFile, Scan, Scratch, Volume},
};

/// A volume in memory. While it is paused, every sync waits.
#[derive(Debug, Clone, Default)]
pub(super) struct PausableVolume {
    pub(super) memory: MemoryVolume,
    gate: Arc<Gate>,
}

#[derive(Debug, Default)]
struct Gate {
    is_paused: Mutex<bool>,
    changed: Condvar,
}

impl PausableVolume {
    /// Makes all syncs wait.
    pub(super) fn pause_syncs(&self) {
        *self.gate.is_paused.lock().unwrap() = true;
    }

    /// Lets all syncs continue.
    pub(super) fn resume_syncs(&self) {
        *self.gate.is_paused.lock().unwrap() = false;
        self.gate.changed.notify_all();
    }
}

#[derive(Debug)]
struct PausableEngine {
    engine: Arc<dyn Engine>,
    gate: Arc<Gate>,
}

impl Engine for PausableEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.engine.get(key)
    }

    fn scan(&self, range: &RangeInclusive<[u8; KEY_BYTES]>) -> Scan<'_> {
        self.engine.scan(range)
    }

    fn write(&self, batch: Batch) -> Result<()> {
        self.engine.write(batch)
    }

    fn sync(&self) -> Result<()> {
        let is_paused = self.gate.is_paused.lock().unwrap();
        drop(self.gate.changed.wait_while(is_paused, |is_paused| *is_paused).unwrap());
        self.engine.sync()
    }

    fn disk_bytes(&self) -> u64 {
        self.engine.disk_bytes()
    }
}

impl Volume for PausableVolume {
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
        let engine = self.memory.open_engine(name)?;
        Ok(Arc::new(PausableEngine { engine, gate: self.gate.clone() }))
    }

    fn engines(&self) -> Result<Vec<String>> {
        self.memory.engines()
    }

    fn remove_engine(&self, name: &str) -> Result<()> {
        self.memory.remove_engine(name)
    }

    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
        self.memory.create_file(name)
    }

    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        self.memory.open_file(name)
    }

    fn files(&self) -> Result<Vec<String>> {
        self.memory.files()
    }

    fn remove_file(&self, name: &str) -> Result<()> {
        self.memory.remove_file(name)
    }

    fn rename_file(&self, from: &str, to: &str) -> Result<()> {
        self.memory.rename_file(from, to)
    }

    fn scratch(&self) -> Result<Scratch> {
        self.memory.scratch()
    }

    fn location(&self) -> String {
        self.memory.location()
    }
}

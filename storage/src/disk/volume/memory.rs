//! A volume in memory that simulates power cuts, failed writes and missing space.

use std::{
    collections::BTreeMap,
    io::{self, Cursor, Read, Write},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::{
    Error, Result,
    disk::{Engine, MemoryEngine, NewFile, Scratch, Space, Volume},
};

/// A [`Volume`] in memory. Clones share their content, like two processes that share a disk.
#[derive(Debug, Clone, Default)]
pub struct MemoryVolume {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug, Default)]
struct Inner {
    engines: BTreeMap<String, Arc<MemoryEngine>>,
    files: BTreeMap<String, Arc<[u8]>>,
    space: Option<Space>,
    /// The error of writes to new files and new engines.
    new_data_error: Option<io::ErrorKind>,
    /// The number of files and engines that got this error.
    new_data_errors: u64,
    new_engines_hang: bool,
}

impl Inner {
    /// The error that a new file or engine gets, if any. Counts it.
    fn next_error(&mut self) -> Option<io::ErrorKind> {
        self.new_data_errors += u64::from(self.new_data_error.is_some());
        self.new_data_error
    }
}

impl MemoryVolume {
    /// An empty volume.
    pub fn new() -> Self {
        Self::default()
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        // No code panics while holding the lock.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Cuts the power. Each engine loses its unsynced batches, except for the number that `kept`
    /// returns. Committed files are durable and stay.
    pub fn power_cut(&self, mut kept: impl FnMut(usize) -> usize) {
        for engine in self.lock().engines.values() {
            engine.power_cut(kept(engine.unsynced()));
        }
    }

    /// An engine, to inject faults.
    pub fn engine(&self, name: &str) -> Option<Arc<MemoryEngine>> {
        self.lock().engines.get(name).cloned()
    }

    /// Sets the disk space that the volume reports; `None` for no limit. The space of an engine is
    /// set [on the engine](MemoryEngine::set_free_bytes).
    pub fn set_space(&self, space: Option<Space>) {
        self.lock().space = space;
    }

    /// Makes writes to new files fail, and all writes to engines that are created until this is
    /// called with `None`. Other engines still work.
    pub fn fail_new_data(&self, error: Option<io::ErrorKind>) {
        self.lock().new_data_error = error;
    }

    /// Makes the syncs of engines that are created from now on [hang](MemoryEngine::hang_syncs).
    pub fn hang_new_engines(&self, hang: bool) {
        self.lock().new_engines_hang = hang;
    }

    /// The number of files and engines that failed because of
    /// [`fail_new_data`](Self::fail_new_data).
    pub fn new_data_errors(&self) -> u64 {
        self.lock().new_data_errors
    }

    /// Replaces a committed file without a write, like damage on the disk.
    pub fn corrupt_file(&self, name: &str, bytes: Vec<u8>) {
        self.lock().files.insert(name.to_owned(), bytes.into());
    }

    /// A copy of the durable content, as a restart after a power cut would find it. It does not
    /// change with this volume.
    pub fn fork(&self) -> Self {
        let source = self.lock();
        let engines = source
            .engines
            .iter()
            .map(|(name, engine)| (name.clone(), Arc::new(engine.durable_copy())))
            .collect();
        Self {
            inner: Arc::new(Mutex::new(Inner {
                engines,
                files: source.files.clone(),
                space: source.space,
                ..Inner::default()
            })),
        }
    }
}

impl Volume for MemoryVolume {
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
        let mut inner = self.lock();
        if let Some(engine) = inner.engines.get(name) {
            return Ok(engine.clone());
        }
        let engine = Arc::new(MemoryEngine::with_write_error(inner.next_error()));
        engine.hang_syncs(inner.new_engines_hang);
        inner.engines.insert(name.to_owned(), engine.clone());
        Ok(engine)
    }

    fn engines(&self) -> Result<Vec<String>> {
        Ok(self.lock().engines.keys().cloned().collect())
    }

    fn remove_engine(&self, name: &str) -> Result<()> {
        self.lock().engines.remove(name);
        Ok(())
    }

    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
        Ok(Box::new(MemoryFile { volume: self.clone(), name: name.to_owned(), bytes: Vec::new() }))
    }

    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        match self.lock().files.get(name) {
            Some(bytes) => Ok((Box::new(Cursor::new(bytes.clone())), bytes.len() as u64)),
            None => Err(Error::io(format!("opening {name}"), io::ErrorKind::NotFound.into())),
        }
    }

    fn files(&self) -> Result<Vec<String>> {
        Ok(self.lock().files.keys().cloned().collect())
    }

    fn remove_file(&self, name: &str) -> Result<()> {
        self.lock().files.remove(name);
        Ok(())
    }

    fn rename_file(&self, from: &str, to: &str) -> Result<()> {
        let mut inner = self.lock();
        let Some(bytes) = inner.files.remove(from) else {
            return Err(Error::io(format!("renaming {from}"), io::ErrorKind::NotFound.into()));
        };
        inner.files.insert(to.to_owned(), bytes);
        Ok(())
    }

    fn scratch(&self) -> Result<Scratch> {
        let bytes = Arc::default();
        let read = MemoryScratch { bytes: Arc::clone(&bytes), at: 0 };
        Ok((Box::new(MemoryScratch { bytes, at: 0 }), Box::new(read)))
    }

    fn space(&self) -> Result<Option<Space>> {
        Ok(self.lock().space)
    }

    fn location(&self) -> String {
        "memory".to_owned()
    }
}

struct MemoryFile {
    volume: MemoryVolume,
    name: String,
    bytes: Vec<u8>,
}

impl Write for MemoryFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let error = self.volume.lock().next_error();
        if let Some(error) = error {
            return Err(error.into());
        }
        self.bytes.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl NewFile for MemoryFile {
    fn commit(self: Box<Self>) -> Result<()> {
        self.volume.lock().files.insert(self.name, self.bytes.into());
        Ok(())
    }
}

/// The writer or the reader of a file without a name.
struct MemoryScratch {
    bytes: Arc<Mutex<Vec<u8>>>,
    at: usize,
}

impl MemoryScratch {
    fn held(&self) -> MutexGuard<'_, Vec<u8>> {
        // No code panics while holding the lock.
        self.bytes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Write for MemoryScratch {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.held().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Read for MemoryScratch {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = {
            let bytes = self.held();
            let left = &bytes[self.at.min(bytes.len())..];
            let read = left.len().min(into.len());
            into[..read].copy_from_slice(&left[..read]);
            read
        };
        self.at += read;
        Ok(read)
    }
}

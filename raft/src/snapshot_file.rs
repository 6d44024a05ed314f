//! A snapshot as a file of a node's volume.

use std::{
    io::{self, Read},
    sync::Arc,
};

use pygmy_storage::{Error, disk::Volume};

/// A snapshot in a node's volume. It is streamed, never loaded into memory as a whole.
#[derive(Clone, Debug)]
pub struct SnapshotFile {
    volume: Arc<dyn Volume>,
    name: String,
    bytes: u64,
}

impl SnapshotFile {
    /// A committed file of a volume.
    pub fn new(volume: Arc<dyn Volume>, name: String, bytes: u64) -> Self {
        Self { volume, name, bytes }
    }

    /// Stands for a snapshot that is missing or unreadable. It is never sent.
    pub(crate) fn missing(volume: Arc<dyn Volume>) -> Self {
        Self::new(volume, String::new(), 0)
    }

    /// Whether this is a [`missing`](Self::missing) snapshot.
    pub(crate) fn is_missing(&self) -> bool {
        self.name.is_empty()
    }

    /// Gives the file's name in `volume`. Copies the file there first if it is in another volume.
    pub(crate) fn into_volume(self, volume: &Arc<dyn Volume>) -> pygmy_storage::Result<String> {
        if Arc::ptr_eq(volume, &self.volume) {
            return Ok(self.name);
        }
        let name = format!("incoming-{}", self.name);
        let mut file = volume.create_file(&name)?;
        io::copy(&mut self.open()?, &mut file)
            .map_err(|e| Error::io(format!("copying the snapshot {}", self.name), e))?;
        file.commit()?;
        Ok(name)
    }

    /// The length in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Opens the file at its start.
    pub fn open(&self) -> pygmy_storage::Result<Box<dyn Read + Send>> {
        Ok(self.volume.open_file(&self.name)?.0)
    }
}

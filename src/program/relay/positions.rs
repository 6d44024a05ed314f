//! The position of each receiver, in memory and in the relay's directory.

use std::{
    collections::BTreeMap,
    fs::{self, File, TryLockError},
    io::{ErrorKind, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::{anyhow, bail};
use parking_lot::Mutex;
use pygmy_base::task::spawn_blocking;
use serde::{Deserialize, Serialize};

use crate::{
    ownership::Handover,
    partial_file::{Partial, cannot},
};

const FILE: &str = "positions.json";

/// A place in the history of one cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) cluster_id: String,
    /// All changes up to this log index are delivered.
    pub(crate) after: u64,
}

/// A receiver that leaves the configuration keeps its position, so that it can come back.
type ByReceiver = BTreeMap<String, Position>;

/// The positions in a directory that this process has locked.
pub(crate) struct Positions {
    file: PathBuf,
    current: Mutex<ByReceiver>,
    /// What this process wrote last. Locked during a write.
    saved: Mutex<Option<ByReceiver>>,
    _lock: File,
}

impl Positions {
    pub(crate) fn open(directory: &Path) -> anyhow::Result<Arc<Self>> {
        let handover = Handover::if_foreign(directory);
        let lock = fs::create_dir_all(directory).and_then(|()| File::open(directory));
        let lock = lock.map_err(|error| cannot("open", directory, &error))?;
        // Root in a container may lack the right, and then keeps a new directory.
        let _ = handover.as_ref().map(Handover::complete);
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                bail!("another relay is using {}; stop it first", directory.display())
            }
            Err(TryLockError::Error(error)) => bail!(cannot("lock", directory, &error)),
        }
        let file = directory.join(FILE);
        let current = match fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|error| {
                anyhow!(
                    "{} is damaged: {error}; remove it, and give each receiver a position with \
                     --set-position",
                    file.display()
                )
            })?,
            Err(error) if error.kind() == ErrorKind::NotFound => ByReceiver::new(),
            Err(error) => bail!(cannot("read", &file, &error)),
        };
        let (current, saved) = (Mutex::new(current), Mutex::default());
        Ok(Arc::new(Self { file, current, saved, _lock: lock }))
    }

    pub(crate) fn get(&self, receiver: &str) -> Option<Position> {
        self.current.lock().get(receiver).cloned()
    }

    pub(crate) fn set(&self, receiver: &str, position: Position) {
        self.current.lock().insert(receiver.to_owned(), position);
    }

    /// Replaces and syncs the file, unless nothing has changed since the last call.
    pub(crate) async fn save(self: &Arc<Self>) -> anyhow::Result<()> {
        let positions = self.clone();
        spawn_blocking(move || positions.write()).await?
    }

    fn write(&self) -> anyhow::Result<()> {
        let mut saved = self.saved.lock();
        let current = self.current.lock().clone();
        if saved.as_ref() != Some(&current) {
            let mut partial = Partial::create(&self.file, "list of positions")?;
            partial.leave_to_service();
            let written = writeln!(partial.out, "{}", serde_json::to_string_pretty(&current)?);
            written.map_err(|error| cannot("write", &partial.path, &error))?;
            partial.commit()?;
            *saved = Some(current);
        }
        Ok(())
    }
}

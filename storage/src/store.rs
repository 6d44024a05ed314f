//! The stored state of a node: one state database at a time, and the newest snapshot.
//!
//! A start loads the newest checkpoint, or imports the newest snapshot and loads that; the log then
//! replays later entries. A damaged state database is deleted and rebuilt from the snapshot.

use std::{
    io::{ErrorKind, Read, Write},
    sync::Arc,
};

use crate::{
    checkpoint::{self, DirtyPages},
    correction::Correction,
    engine::Engine,
    error::{Error, Result},
    history::History,
    query::View,
    snapshot,
    state::{Packed, State},
    throttle::Throttled,
    volume::Volume,
};

const ENGINE_PREFIX: &str = "state-";
const SNAPSHOT_PREFIX: &str = "snapshot-";
/// A snapshot that was copied from another place and is not installed yet.
const RESTORED: &str = "restored";

/// The source of the state at a start, for the log message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Origin {
    /// The directory was empty.
    Empty,
    /// The newest checkpoint.
    Checkpoint,
    /// The newest snapshot, because no checkpoint could be read.
    Snapshot {
        /// The damage of each deleted state database.
        damage: Vec<String>,
    },
    /// An empty state, because everything stored was damaged.
    Lost {
        /// The damage of each deleted state database and of each snapshot.
        damage: Vec<String>,
    },
}

/// The state database of a node and its snapshots.
#[derive(Debug)]
pub struct StateStore {
    volume: Arc<dyn Volume>,
    generation: u64,
    /// Shared with every view of this engine.
    history: Arc<History>,
    packed: Packed,
}

impl StateStore {
    /// Opens the stored state. Rebuilds a damaged state database from the newest snapshot. If there
    /// is no disk space for that, the state is empty, and the caller [installs](Self::install) the
    /// snapshot.
    ///
    /// Errors: I/O errors and formats of newer builds. Damage is not an error but part of the
    /// [`Origin`].
    pub fn open(volume: Arc<dyn Volume>) -> Result<(Self, View, Origin)> {
        let mut damage = Vec::new();
        let mut found: Option<(u64, Loaded)> = None;
        let mut newest = 0;
        for name in volume.engines()?.into_iter().rev() {
            let Some(generation) = number_in(&name, ENGINE_PREFIX) else { continue };
            newest = newest.max(generation);
            if found.is_none() {
                match open_and_load(&*volume, &name) {
                    Ok(Some(loaded)) => {
                        found = Some((generation, loaded));
                        continue;
                    }
                    Ok(None) => {}
                    Err(error) if error.is_damage() => damage.push(error.to_string()),
                    Err(error) => return Err(error),
                }
            }
            volume.remove_engine(&name)?;
        }
        if let Some((generation, (history, state, packed))) = found {
            let (store, view) = Self::of(volume, generation, history, state, packed);
            return Ok((store, view, Origin::Checkpoint));
        }

        let generation = newest + 1;
        for name in snapshots(&*volume)?.into_iter().rev() {
            match import(&*volume, generation, &name, &mut || ()) {
                Ok((history, state, packed)) => {
                    let (store, view) = Self::of(volume, generation, history, state, packed);
                    return Ok((store, view, Origin::Snapshot { damage }));
                }
                Err(error) if error.is_damage() => {
                    damage.push(format!("{name}: {error}"));
                }
                Err(error) if error.is_full() => break,
                Err(error) => return Err(error),
            }
        }
        let engine = volume.open_engine(&engine_name(generation))?;
        let origin = match damage.is_empty() {
            true => Origin::Empty,
            false => Origin::Lost { damage },
        };
        let history = Arc::new(History::new(engine));
        let (store, view) =
            Self::of(volume, generation, history, State::default(), Packed::default());
        Ok((store, view, origin))
    }

    fn of(
        volume: Arc<dyn Volume>,
        generation: u64,
        history: Arc<History>,
        state: State,
        packed: Packed,
    ) -> (Self, View) {
        let view = View { state, history: history.clone() };
        (Self { volume, generation, history, packed }, view)
    }

    /// Writes a checkpoint of a state. `dirty` has the changes since the last one. See
    /// [`checkpoint::write`].
    pub fn checkpoint(
        &mut self,
        state: &State,
        dirty: &DirtyPages,
        throttle: &mut dyn FnMut(),
    ) -> Result<Packed> {
        self.packed = checkpoint::write(&self.history, state, dirty, self.packed, throttle)?;
        Ok(self.packed)
    }

    /// Replaces the whole state by a committed snapshot file of the volume, which becomes the
    /// newest snapshot. Nothing of the old state remains. The file is checked before anything
    /// changes. `throttle` is called after each mebibyte.
    ///
    /// To retry without disk space, call the two steps instead:
    /// [`accept_snapshot`](Self::accept_snapshot) once, and
    /// [`import_snapshot`](Self::import_snapshot) until it succeeds.
    pub fn install(&mut self, file: &str, throttle: &mut dyn FnMut()) -> Result<View> {
        let name = self.accept_snapshot(file, throttle)?;
        self.import_snapshot(&name, throttle)
    }

    /// Checks a committed snapshot file of the volume, and makes it the only snapshot. Returns its
    /// new name. The state does not change.
    pub fn accept_snapshot(&self, file: &str, throttle: &mut dyn FnMut()) -> Result<String> {
        let (mut input, _) = self.volume.open_file(file)?;
        let header = snapshot::verify(&mut Throttled::new(&mut *input, throttle))?;
        let name = snapshot_name(header.applied);
        if file != name {
            self.volume.rename_file(file, &name)?;
        }
        remove_snapshots_except(&*self.volume, &name)?;
        Ok(name)
    }

    /// Replaces the whole state by an accepted snapshot.
    ///
    /// Errors: this can be called again. One that [is full](Error::is_full) changed nothing.
    pub fn import_snapshot(&mut self, name: &str, throttle: &mut dyn FnMut()) -> Result<View> {
        let (history, state, packed) = import(&*self.volume, self.generation + 1, name, throttle)?;
        let old = engine_name(self.generation);
        self.generation += 1;
        self.history = history.clone();
        self.packed = packed;
        // Views of the old engine stay readable: its files remain open.
        self.volume.remove_engine(&old)?;
        Ok(View { state, history })
    }

    /// Approximate size of the state database on disk, in bytes.
    pub fn disk_bytes(&self) -> u64 {
        self.history.engine().disk_bytes()
    }
}

/// Writes a snapshot of a view, makes it durable and removes older ones. Returns the file's name
/// and its length in bytes. Takes no lock, so entries are applied and checkpoints are written in
/// the meantime. `throttle` is called after each mebibyte.
pub fn build_snapshot(
    volume: &dyn Volume,
    view: &View,
    throttle: &mut dyn FnMut(),
) -> Result<(String, u64)> {
    let name = snapshot_name(view.state.applied());
    let mut file = volume.create_file(&name)?;
    let bytes = export_throttled(view, &mut file, throttle)?;
    file.commit()?;
    // If a newer snapshot was installed in the meantime, that one stays and this one is removed.
    let newest = snapshots(volume)?.pop().unwrap_or_else(|| name.clone());
    remove_snapshots_except(volume, &newest)?;
    Ok((name, bytes))
}

/// Copies a snapshot into a volume with other Raft data, and returns the name of the file, to be
/// [installed](StateStore::install). Calls `progress` after each mebibyte.
pub fn copy_snapshot(
    volume: &dyn Volume,
    from: &mut dyn Read,
    raft: &[u8],
    progress: &mut dyn FnMut(),
) -> Result<&'static str> {
    copy_corrected_snapshot(volume, from, raft, None, progress)
}

/// Like [`copy_snapshot`], with the correction that [`snapshot::verify_times`] computed for the
/// same snapshot.
pub fn copy_corrected_snapshot(
    volume: &dyn Volume,
    from: &mut dyn Read,
    raft: &[u8],
    correction: Option<&Correction>,
    progress: &mut dyn FnMut(),
) -> Result<&'static str> {
    let mut file = volume.create_file(RESTORED)?;
    let out = Throttled::new(&mut *file, progress);
    let mut out = std::io::BufWriter::with_capacity(1 << 18, out);
    snapshot::rewrite_corrected(from, &mut out, raft, correction)?;
    drop(out);
    file.commit()?;
    Ok(RESTORED)
}

/// Writes a snapshot of a view like [`snapshot::export`]. `throttle` is called after each mebibyte.
pub fn export_throttled(
    view: &View,
    out: &mut dyn Write,
    throttle: &mut dyn FnMut(),
) -> Result<u64> {
    let out = Throttled::new(out, throttle);
    let mut out = std::io::BufWriter::with_capacity(1 << 18, out);
    snapshot::export(view, &mut out)
}

/// The newest snapshot with a readable header, as name, header and length in bytes.
pub fn newest_snapshot(volume: &dyn Volume) -> Result<Option<(String, snapshot::Header, u64)>> {
    let mut names = snapshots(volume)?;
    while let Some(name) = names.pop() {
        let (mut input, bytes) = match volume.open_file(&name) {
            Ok(opened) => opened,
            Err(error) => {
                names = snapshots(volume)?;
                // A listed file that is missing was replaced by a newer snapshot.
                match error.is_missing() && !names.contains(&name) {
                    true => continue,
                    false => return Err(error),
                }
            }
        };
        match snapshot::read_header(&mut input) {
            Ok(header) => return Ok(Some((name, header, bytes))),
            // A damaged snapshot counts as missing: the log or another member has its content.
            Err(error) if error.is_damage() => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// A state with its history and the extent of that.
type Loaded = (Arc<History>, State, Packed);

fn open_and_load(volume: &dyn Volume, name: &str) -> Result<Option<Loaded>> {
    load(volume.open_engine(name)?, &mut || ())
}

fn load(engine: Arc<dyn Engine>, throttle: &mut dyn FnMut()) -> Result<Option<Loaded>> {
    let Some((state, packed)) = checkpoint::load(&*engine, throttle)? else { return Ok(None) };
    let history = History::open(engine, packed, state.level(), throttle)?;
    Ok(Some((Arc::new(history), state, packed)))
}

/// Imports a snapshot into a new engine. After an error, the engine does not exist.
fn import(
    volume: &dyn Volume,
    generation: u64,
    file: &str,
    throttle: &mut dyn FnMut(),
) -> Result<Loaded> {
    let name = engine_name(generation);
    volume.remove_engine(&name)?;
    let imported = import_into(volume, &name, file, throttle);
    if imported.is_err() {
        // It would occupy disk space.
        volume.remove_engine(&name)?;
    }
    imported
}

fn import_into(
    volume: &dyn Volume,
    engine: &str,
    file: &str,
    throttle: &mut dyn FnMut(),
) -> Result<Loaded> {
    let (mut input, bytes) = volume.open_file(file)?;
    // The engine becomes larger than the snapshot. Without this check, each retry would fill the
    // disk. If the free space is unknown, the import shows whether there is enough.
    if let Ok(Some(space)) = volume.space()
        && bytes > space.free_bytes.max(snapshot::IMPORT_BATCH_BYTES as u64)
    {
        return Err(Error::io(format!("importing {file}"), ErrorKind::StorageFull.into()));
    }
    let engine = volume.open_engine(engine)?;
    let mut input = std::io::BufReader::with_capacity(1 << 18, &mut input);
    snapshot::import(&mut input, &*engine, throttle)?;
    // Loading it proves that the import is complete, and computes the derived fields.
    load(engine, throttle)?
        .ok_or_else(|| Error::corrupt(file, "the imported state has no meta record"))
}

fn engine_name(generation: u64) -> String {
    format!("{ENGINE_PREFIX}{generation:010}")
}

/// Zero-padded, so that names sort in log order.
fn snapshot_name(applied: Option<u64>) -> String {
    format!("{SNAPSHOT_PREFIX}{:020}", applied.map_or(0, |index| index + 1))
}

fn number_in(name: &str, prefix: &str) -> Option<u64> {
    name.strip_prefix(prefix)?.parse().ok()
}

fn snapshots(volume: &dyn Volume) -> Result<Vec<String>> {
    let mut names = volume.files()?;
    names.retain(|name| number_in(name, SNAPSHOT_PREFIX).is_some());
    Ok(names)
}

fn remove_snapshots_except(volume: &dyn Volume, keep: &str) -> Result<()> {
    for name in snapshots(volume)? {
        if name != keep {
            volume.remove_file(&name)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;
    use crate::{
        engine::Engine,
        volume::{MemoryVolume, NewFile, Scratch},
    };

    /// A volume in which another thread builds a newer snapshot right after the files were listed.
    #[derive(Debug)]
    struct Racing {
        volume: MemoryVolume,
        newer: Mutex<Option<View>>,
    }

    impl Volume for Racing {
        fn files(&self) -> Result<Vec<String>> {
            let listed = self.volume.files()?;
            let newer = self.newer.lock().unwrap().take();
            if let Some(view) = newer {
                build_snapshot(&self.volume, &view, &mut || ())?;
            }
            Ok(listed)
        }

        fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
            self.volume.open_file(name)
        }

        fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
            self.volume.open_engine(name)
        }

        fn engines(&self) -> Result<Vec<String>> {
            self.volume.engines()
        }

        fn remove_engine(&self, name: &str) -> Result<()> {
            self.volume.remove_engine(name)
        }

        fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
            self.volume.create_file(name)
        }

        fn remove_file(&self, name: &str) -> Result<()> {
            self.volume.remove_file(name)
        }

        fn rename_file(&self, from: &str, to: &str) -> Result<()> {
            self.volume.rename_file(from, to)
        }

        fn scratch(&self) -> Result<Scratch> {
            self.volume.scratch()
        }

        fn location(&self) -> String {
            self.volume.location()
        }
    }

    #[test]
    fn newest_snapshot_is_found_during_replacement() {
        let volume = MemoryVolume::new();
        let (_, mut view, _) = StateStore::open(Arc::new(volume.clone())).unwrap();
        view.state.applied = Some(7);
        build_snapshot(&volume, &view, &mut || ()).unwrap();
        view.state.applied = Some(8);
        let racing = Racing { volume, newer: Mutex::new(Some(view)) };
        let (name, header, _) = newest_snapshot(&racing).unwrap().unwrap();
        assert_eq!((name, header.applied), (snapshot_name(Some(8)), Some(8)));
    }
}

//! The stored state of a node: one state database at a time, and the newest snapshot.
//!
//! A start loads the newest checkpoint, or imports the newest snapshot and loads that; the log then
//! replays later entries. A state database that cannot be loaded is rebuilt from the snapshot. One
//! in which a later read found damage is [rebuilt](StateStore::rebuild) only if no entry is lost by
//! that. Either stays on the disk until a checkpoint of its replacement has caught up.

mod purge;

use std::{
    cmp::Ordering,
    io::{ErrorKind, Read, Write},
    sync::Arc,
};

pub use self::purge::{StateCopy, remove_snapshots_before};
use super::{
    Correction,
    checkpoint::{self, DirtyPages},
    snapshot,
};
use crate::{
    Error, Result,
    disk::{Engine, Throttled, Volume, remove_marks_except},
    packed::{History, Packed},
    query::View,
    state::State,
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
        /// The damage of each state database.
        damage: Vec<String>,
    },
    /// An empty state, because everything stored was damaged.
    Lost {
        /// The damage of each state database and of each snapshot.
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
    /// While older state databases may exist: a checkpoint with the entries before this index
    /// replaces them.
    replaces_at: Option<u64>,
    /// The index after the newest entry in the state database.
    next: u64,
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
        for name in volume.engines()? {
            let Some(generation) = number_in(&name, ENGINE_PREFIX) else { continue };
            newest = newest.max(generation);
            // A newer database with fewer entries is an unfinished replacement.
            let applied = found.as_ref().and_then(|(_, (_, state, _))| state.applied());
            match open_and_load(&*volume, &name) {
                Ok(Some(loaded)) if loaded.1.applied() >= applied => {
                    if let Some((replaced, _)) = found.replace((generation, loaded)) {
                        volume.remove_engine(&engine_name(replaced))?;
                    }
                }
                Err(error) if !error.is_damage() => return Err(error),
                Err(error) if found.is_none() => damage.push(error.to_string()),
                unfinished => {
                    drop(unfinished);
                    volume.remove_engine(&name)?;
                }
            }
        }
        let loaded = found.as_ref().map(|(generation, _)| engine_name(*generation));
        let is_marked = remove_marks_except(&*volume, loaded.as_deref())?;
        if let Some((generation, (history, state, packed))) = found {
            if is_marked {
                history.damage.restore(&engine_name(generation));
            }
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
        mut state: State,
        packed: Packed,
    ) -> (Self, View) {
        state.set_history(&history);
        history.damage.attach(&volume, &engine_name(generation));
        let next = next_index(&state);
        let view = View { state, history: history.clone() };
        let replaces_at = (generation > 1).then_some(0);
        (Self { volume, generation, history, packed, replaces_at, next }, view)
    }

    /// Writes a checkpoint of a state. `dirty` has the changes since the last one. See
    /// [`checkpoint::write`].
    pub fn checkpoint(
        &mut self,
        state: &State,
        dirty: &DirtyPages,
        throttle: &mut dyn FnMut(),
    ) -> Result<Packed> {
        let written = checkpoint::write(&self.history, state, dirty, self.packed, throttle);
        self.packed = written.map_err(|error| self.history.damage.record(error))?;
        self.next = next_index(state);
        self.remove_replaced()?;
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
        let header = verify_file(&*self.volume, file, throttle)?;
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
        let loaded = import(&*self.volume, self.generation + 1, name, throttle)?;
        self.replace(loaded, 0)
    }

    /// Replaces a state with [damage](History::damage) by the newest snapshot, or else by an empty
    /// state. The caller then replays the log. `can_replay` says whether the log has the entries
    /// from an index up to the end of the damaged state. A start loads the damaged state until a
    /// checkpoint of the new one has caught up with it.
    ///
    /// `None` if the log continues neither of the two. The damaged state stays then, because it may
    /// be the only copy of its intact records.
    ///
    /// Errors: one that [is full](Error::is_full) changed nothing.
    pub fn rebuild(&mut self, can_replay: impl Fn(u64) -> bool) -> Result<Option<View>> {
        let end = self.next.max(self.replaces_at.unwrap_or(0));
        if let Some((name, header, _)) = newest_snapshot(&*self.volume)?
            && can_replay(header.applied.map_or(0, |index| index + 1))
        {
            match import(&*self.volume, self.generation + 1, &name, &mut || ()) {
                Err(error) if error.is_damage() => {}
                imported => return self.replace(imported?, end).map(Some),
            }
        }
        if !can_replay(0) {
            return Ok(None);
        }
        let history = History::new(self.volume.open_engine(&engine_name(self.generation + 1))?);
        self.replace((Arc::new(history), State::default(), Packed::default()), end).map(Some)
    }

    /// Continues with the engine of the next generation. It replaces the older ones as soon as it
    /// has the entries before an index.
    fn replace(&mut self, (history, state, packed): Loaded, at: u64) -> Result<View> {
        let view;
        (*self, view) = Self::of(self.volume.clone(), self.generation + 1, history, state, packed);
        self.replaces_at = Some(at);
        self.remove_replaced()?;
        Ok(view)
    }

    /// Deletes the older state databases, if this one has caught up with them.
    fn remove_replaced(&mut self) -> Result<()> {
        if self.replaces_at.take_if(|at| *at <= self.next).is_none() {
            return Ok(());
        }
        for name in self.volume.engines()? {
            if number_in(&name, ENGINE_PREFIX).is_some_and(|older| older < self.generation) {
                // Its views stay readable: its files remain open.
                self.volume.remove_engine(&name)?;
            }
        }
        remove_marks_except(&*self.volume, Some(&engine_name(self.generation))).map(drop)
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
    // Listed once: a snapshot that is accepted after this line stays.
    for other in snapshots(volume)? {
        match other.cmp(&name) {
            Ordering::Less => volume.remove_file(&other)?,
            Ordering::Equal => {}
            // Accepted during the export, or left by an earlier process and perhaps damaged.
            Ordering::Greater => match verify_file(volume, &other, throttle) {
                Ok(_) => volume.remove_file(&name)?,
                Err(error) if error.is_damage() => volume.remove_file(&other)?,
                Err(error) if error.is_missing() => {}
                Err(error) => return Err(error),
            },
        }
    }
    Ok((name, bytes))
}

fn verify_file(
    volume: &dyn Volume,
    name: &str,
    throttle: &mut dyn FnMut(),
) -> Result<snapshot::Header> {
    let (mut input, _) = volume.open_file(name)?;
    snapshot::verify(&mut Throttled::new(&mut *input, throttle))
}

/// Copies a snapshot into a volume with other Raft data, and returns the name of the file, to be
/// [installed](StateStore::install). Calls `progress` after each mebibyte.
///
/// `correction` is what [`snapshot::verify_times`] has computed for the same snapshot.
pub fn copy_snapshot(
    volume: &dyn Volume,
    from: &mut dyn Read,
    raft: &[u8],
    correction: Option<&Correction>,
    progress: &mut dyn FnMut(),
) -> Result<&'static str> {
    let mut file = volume.create_file(RESTORED)?;
    let out = Throttled::new(&mut *file, progress);
    let mut out = std::io::BufWriter::with_capacity(1 << 18, out);
    snapshot::rewrite(from, &mut out, raft, correction)?;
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
    let loaded = checkpoint::load_evicting(&*engine, true, throttle)?;
    let Some((state, packed)) = loaded else { return Ok(None) };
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

fn next_index(state: &State) -> u64 {
    state.applied().map_or(0, |index| index + 1)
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
    use crate::disk::{Engine, MemoryVolume, NewFile, Scratch};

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
        view.state.begin_entry(7, 0);
        build_snapshot(&volume, &view, &mut || ()).unwrap();
        view.state.begin_entry(8, 0);
        let racing = Racing { volume, newer: Mutex::new(Some(view)) };
        let (name, header, _) = newest_snapshot(&racing).unwrap().unwrap();
        assert_eq!((name, header.applied), (snapshot_name(Some(8)), Some(8)));
    }

    #[test]
    fn build_keeps_snapshot_accepted_meanwhile() {
        let volume = MemoryVolume::new();
        let (_, mut view, _) = StateStore::open(Arc::new(volume.clone())).unwrap();
        view.state.begin_entry(8, 0);
        let racing = Racing { volume, newer: Mutex::new(Some(view.clone())) };
        view.state.begin_entry(7, 0);
        build_snapshot(&racing, &view, &mut || ()).unwrap();
        assert_eq!(racing.files().unwrap(), [snapshot_name(Some(8))]);
    }

    #[test]
    fn build_keeps_newer_snapshot_only_if_intact() {
        let volume = MemoryVolume::new();
        let (_, mut view, _) = StateStore::open(Arc::new(volume.clone())).unwrap();
        let mut build = |index| {
            view.state.begin_entry(index, 0);
            build_snapshot(&volume, &view, &mut || ()).unwrap();
            volume.files().unwrap()
        };
        let newer = build(8);
        assert_eq!(build(7), newer);
        volume.corrupt_file(&newer[0], b"rubbish".to_vec());
        assert_eq!(build(7), [snapshot_name(Some(7))]);
    }
}

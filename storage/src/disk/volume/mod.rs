//! The storage of one node: its engines and files, on disk or simulated.
//!
//! [`DirVolume`] is a directory that one process at a time can use. [`MemoryVolume`] is for tests
//! and simulation. Its power cut loses the unsynced data of all engines and files at once.

mod dir;
mod memory;

use std::{
    fmt::Debug,
    io::{Read, Write},
    sync::Arc,
};

pub use self::{dir::DirVolume, memory::MemoryVolume};
use super::{Engine, Space};
use crate::Result;

/// A file being written. It is invisible until it is committed.
pub trait NewFile: Write + Send {
    /// Makes the file durable and visible under its name, replacing an older one atomically.
    fn commit(self: Box<Self>) -> Result<()>;
}

/// The writer and the reader of a file without a name. The file is deleted when both are dropped,
/// and after a crash.
pub type Scratch = (Box<dyn Write + Send>, Box<dyn Read + Send>);

/// A container of engines and files.
///
/// Names are plain file names without separators. A file is visible under its name only when it is
/// complete and durable.
pub trait Volume: Debug + Send + Sync {
    /// Opens an engine. Creates it if it does not exist.
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>>;
    /// Opens an engine for a log, which appends at the end, purges at the start and syncs often.
    /// Creates it if it does not exist.
    fn open_journal(&self, name: &str) -> Result<Arc<dyn Engine>> {
        self.open_engine(name)
    }
    /// Deletes all that a closed log has from before [this file](Engine::begin_file), without
    /// reading it. Internal.
    fn cut_journal(&self, _name: &str, _first_file: u64) -> Result<()> {
        Ok(())
    }
    /// The names of the existing engines, sorted.
    fn engines(&self) -> Result<Vec<String>>;
    /// Deletes an engine with its content. Open handles stay readable.
    fn remove_engine(&self, name: &str) -> Result<()>;

    /// Starts a new file. Dropping it without a commit discards it.
    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>>;
    /// Opens a committed file from the start. Also returns its length in bytes.
    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)>;
    /// Like [`open_file`](Self::open_file), but reads the disk, and no cached pages. Internal.
    fn open_uncached(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        self.open_file(name)
    }
    /// The names of the committed files, sorted.
    fn files(&self) -> Result<Vec<String>>;
    /// Deletes a file. Does nothing if it does not exist.
    fn remove_file(&self, name: &str) -> Result<()>;
    /// Renames a file atomically, replacing one that has the new name.
    fn rename_file(&self, from: &str, to: &str) -> Result<()>;
    /// A temporary file. Its reader sees the bytes that were written so far.
    fn scratch(&self) -> Result<Scratch>;

    /// The disk space of the volume; `None` for no limit.
    fn space(&self) -> Result<Option<Space>> {
        Ok(None)
    }

    /// Checks that the volume still exists under its name.
    ///
    /// Errors: [`Error::Replaced`](crate::Error::Replaced) if it does not. The next start would not
    /// find new writes.
    fn check(&self) -> Result<()> {
        Ok(())
    }

    /// The location of the volume, for messages.
    fn location(&self) -> String;
}

/// Reads a small file; `None` if it does not exist.
pub fn read_file(volume: &dyn Volume, name: &str) -> Result<Option<Vec<u8>>> {
    if !volume.files()?.iter().any(|file| file == name) {
        return Ok(None);
    }
    let (mut file, _) = volume.open_file(name)?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)
        .map_err(|e| crate::Error::io(format!("reading {}/{name}", volume.location()), e))?;
    Ok(Some(bytes))
}

/// Writes a small file, durably and atomically.
pub fn write_file(volume: &dyn Volume, name: &str, bytes: &[u8]) -> Result<()> {
    let mut file = volume.create_file(name)?;
    file.write_all(bytes)
        .map_err(|e| crate::Error::io(format!("writing {}/{name}", volume.location()), e))?;
    file.commit()
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use super::*;
    use crate::disk::Batch;

    fn suite(volume: &dyn Volume) {
        assert_eq!(read_file(volume, "identity").unwrap(), None);
        write_file(volume, "identity", b"one").unwrap();
        write_file(volume, "identity", b"two").unwrap();
        assert_eq!(read_file(volume, "identity").unwrap().unwrap(), b"two");

        let mut dropped = volume.create_file("dropped").unwrap();
        dropped.write_all(b"never committed").unwrap();
        drop(dropped);
        assert_eq!(volume.files().unwrap(), ["identity"]);

        volume.rename_file("identity", "renamed").unwrap();
        assert_eq!(volume.files().unwrap(), ["renamed"]);
        volume.remove_file("renamed").unwrap();
        volume.remove_file("renamed").unwrap();
        assert!(volume.files().unwrap().is_empty());
        assert!(volume.open_file("renamed").is_err());

        let (mut written, mut read) = volume.scratch().unwrap();
        let (mut other, _) = volume.scratch().unwrap();
        other.write_all(b"of another").unwrap();
        let mut seen = String::new();
        for (piece, all) in [("one", "one"), (", two", "one, two")] {
            written.write_all(piece.as_bytes()).unwrap();
            read.read_to_string(&mut seen).unwrap();
            assert_eq!(seen, all);
        }
        assert!(volume.files().unwrap().is_empty(), "it has no name");

        let engine = volume.open_engine("state-1").unwrap();
        let mut batch = Batch::default();
        batch.put(crate::disk::Key::Meta.encode(0), vec![1]);
        engine.write(batch).unwrap();
        engine.sync().unwrap();
        volume.open_engine("log").unwrap();
        assert_eq!(volume.engines().unwrap(), ["log", "state-1"]);
        volume.remove_engine("state-1").unwrap();
        assert_eq!(volume.engines().unwrap(), ["log"]);
    }

    #[test]
    fn directory_keeps_contract() {
        let dir = tempfile::tempdir().unwrap();
        suite(&DirVolume::open(dir.path().join("data").as_path(), 8 << 20).unwrap());
    }

    #[test]
    fn foreign_directory_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("data");
        let foreign = || DirVolume::foreign_entry(&root).unwrap();
        assert_eq!(foreign(), None, "it does not exist");
        drop(DirVolume::open(&root, 8 << 20).unwrap());
        std::fs::create_dir(root.join("lost+found")).unwrap();
        assert_eq!(foreign(), None);
        std::fs::write(root.join("notes.txt"), "mine").unwrap();
        assert_eq!(foreign().as_deref(), Some("notes.txt"));
    }

    #[test]
    fn location_is_absolute() {
        let dir = tempfile::tempdir().unwrap();
        // Leads from the working directory to `/`.
        let above = Path::new(".").canonicalize().unwrap();
        let above: PathBuf = above.components().skip(1).map(|_| "..").collect();
        let relative = above.join(dir.path().strip_prefix("/").unwrap());
        let location = DirVolume::open(&relative, 8 << 20).unwrap().location();
        assert!(relative.is_relative() && location.starts_with('/'), "{location}");
        assert_eq!(
            Path::new(&location).canonicalize().unwrap(),
            dir.path().canonicalize().unwrap()
        );
    }

    #[test]
    fn unused_directory_is_removed() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("new").join("data");
        let entries = |path: &std::path::Path| std::fs::read_dir(path).unwrap().count();
        DirVolume::open(&root, 8 << 20).unwrap().remove_if_unused();
        assert_eq!(entries(dir.path()), 0);

        std::fs::create_dir_all(&root).unwrap();
        DirVolume::open(&root, 8 << 20).unwrap().remove_if_unused();
        assert_eq!(entries(&root), 0, "the directory existed before");

        let volume = DirVolume::open(&root, 8 << 20).unwrap();
        write_file(&volume, "identity", b"one").unwrap();
        volume.remove_if_unused();
        assert_eq!(read_file(&volume, "identity").unwrap().unwrap(), b"one");
        volume.check().unwrap();
    }

    #[test]
    fn replaced_directory_is_detected() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("data");
        let volume = DirVolume::open(&root, 8 << 20).unwrap();
        volume.check().unwrap();
        let replaced = || matches!(volume.check(), Err(crate::Error::Replaced { .. }));
        std::fs::rename(&root, dir.path().join("moved")).unwrap();
        assert!(replaced(), "it is missing");
        let other = DirVolume::open(&root, 8 << 20).unwrap();
        assert!(replaced(), "another one has its name");
        other.check().unwrap();
        std::fs::remove_dir_all(&root).unwrap();
        std::fs::rename(dir.path().join("moved"), &root).unwrap();
        volume.check().unwrap();
    }

    #[test]
    fn reserve_is_not_listed_as_file() {
        let dir = tempfile::tempdir().unwrap();
        let volume = DirVolume::open(dir.path(), 8 << 20).unwrap();
        let reserve = dir.path().join("files").join("reserve.tmp");
        assert!(!reserve.exists());
        volume.open_engine("state-1").unwrap();
        assert!(reserve.exists());
        assert!(volume.files().unwrap().is_empty());
        assert!(volume.space().unwrap().unwrap().free_bytes > 0);
    }

    #[test]
    fn removed_engine_restores_reserve() {
        let dir = tempfile::tempdir().unwrap();
        let volume = DirVolume::open(dir.path(), 8 << 20).unwrap();
        volume.open_engine("state-1").unwrap();
        let reserve = dir.path().join("files").join("reserve.tmp");
        std::fs::remove_file(&reserve).unwrap();
        volume.remove_engine("state-1").unwrap();
        assert!(reserve.exists());
    }

    #[test]
    fn scratch_file_has_no_name() {
        let dir = tempfile::tempdir().unwrap();
        let volume = DirVolume::open(dir.path(), 8 << 20).unwrap();
        let scratch = volume.scratch().unwrap();
        // The directory of a file in use is the same as after a crash.
        assert_eq!(std::fs::read_dir(dir.path().join("files")).unwrap().count(), 0);
        drop(scratch);
    }

    #[test]
    fn memory_keeps_contract() {
        suite(&MemoryVolume::new());
    }

    #[test]
    fn second_process_on_directory_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let _first = DirVolume::open(dir.path(), 8 << 20).unwrap();
        let error = DirVolume::open(dir.path(), 8 << 20).unwrap_err();
        assert!(matches!(error, crate::Error::Locked { .. }), "{error}");
    }
}

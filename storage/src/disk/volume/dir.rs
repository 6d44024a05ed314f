//! A directory as a volume.

use std::{
    fs::{self, File, TryLockError},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt},
    path::{self, Path, PathBuf},
    sync::Arc,
};

use crate::{
    Error, Result,
    disk::{
        Engine, NewFile, Scratch, SledEngine, Space, Volume, WalEngine, disk_space, page_cache,
        sync_dir,
    },
};

const LOCK: &str = "LOCK";
const ENGINES: &str = "db";
const FILES: &str = "files";
const TEMPORARY: &str = ".tmp";
/// The rights of the group and of all others in a mode.
const OTHER_USERS: u32 = 0o077;
/// A file that only reserves disk space. It is removed before the state database is opened, because
/// sled cannot open one on a full disk. It is named like a temporary file, so that every version
/// removes it at its start.
const RESERVE: &str = "reserve.tmp";
/// When sled opens a database, it writes the locations of all pages, and fills its last segment
/// with zeros.
const RESERVE_BYTES: u64 = 8 << 20;
/// If the disk has too little space for the whole reserve, smaller sizes are tried in steps of this
/// size.
const RESERVE_STEP_BYTES: u64 = 128 << 10;

/// A [`Volume`] in a directory: `db/<engine>/`, `files/<file>`, and `LOCK`, which is locked while
/// the volume is open.
#[derive(Debug)]
pub struct DirVolume {
    root: PathBuf,
    cache_bytes: u64,
    /// Has the lock of the directory. The kernel releases it when the process ends.
    lock: File,
    /// The root and its parents, as far as they did not exist before.
    created: Vec<PathBuf>,
}

impl DirVolume {
    /// Opens or creates the directory. `cache_bytes` limits the page cache of each engine. Messages
    /// show the whole path, because a relative one depends on the working directory.
    ///
    /// Errors: [`Error::Locked`] if another process uses it.
    pub fn open(root: &Path, cache_bytes: u64) -> Result<Self> {
        let absolute = path::absolute(root)
            .map_err(|e| Error::io(format!("resolving {}", root.display()), e))?;
        let root = absolute.as_path();
        let created = create_durably(root)?;
        for dir in [ENGINES, FILES] {
            create_durably(&root.join(dir))?;
        }
        let lock_path = root.join(LOCK);
        let lock = File::create(&lock_path)
            .map_err(|e| Error::io(format!("creating {}", lock_path.display()), e))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(Error::Locked { path: root.display().to_string() });
            }
            Err(TryLockError::Error(e)) => {
                return Err(Error::io(format!("locking {}", lock_path.display()), e));
            }
        }
        let volume = Self { root: root.to_owned(), cache_bytes, lock, created };
        volume.make_private()?;
        // Files that an earlier process did not commit.
        for name in names(&volume.root.join(FILES))? {
            if name.ends_with(TEMPORARY) {
                volume.remove_file(&name)?;
            }
        }
        sync_dir(root)?;
        Ok(volume)
    }

    /// Whether a directory is a volume.
    pub fn exists(root: &Path) -> bool {
        root.join(FILES).is_dir()
    }

    /// Removes a volume that was opened and not used, together with the directories that were
    /// created for it. Does nothing if the volume has content.
    pub fn remove_if_unused(&self) {
        let (engines, files) = (self.root.join(ENGINES), self.root.join(FILES));
        let is_empty = |dir: &Path| names(dir).is_ok_and(|names| names.is_empty());
        if !is_empty(&engines) || !is_empty(&files) {
            return;
        }
        // After an error, an empty volume remains, or a directory with files of other programs.
        let _ = fs::remove_dir(engines)
            .and_then(|()| fs::remove_dir(files))
            .and_then(|()| fs::remove_file(self.root.join(LOCK)))
            .and_then(|()| self.created.iter().try_for_each(fs::remove_dir));
    }

    /// Whether a node has stored data in a directory. Changes nothing.
    pub fn has_data(root: &Path) -> bool {
        [ENGINES, FILES].iter().any(|dir| names(&root.join(dir)).is_ok_and(|all| !all.is_empty()))
    }

    /// Whether a process uses a directory. Changes nothing.
    pub fn is_locked(root: &Path) -> bool {
        let lock = File::open(root.join(LOCK));
        lock.is_ok_and(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)))
    }

    /// Creates or extends the reserve, as far as the disk allows.
    fn take_reserve(&self) -> Result<()> {
        let path = self.file_path(RESERVE);
        let failed = |e| Error::io(format!("creating {}", path.display()), e);
        // Truncating it would free its space for other programs.
        let file = File::options().write(true).create(true).truncate(false).open(&path);
        let file = file.map_err(failed)?;
        let mut bytes = RESERVE_BYTES;
        while bytes > 0 {
            match disk_space::reserve(&file, 0, bytes) {
                Ok(()) => return Ok(()),
                Err(e) if e.kind() == io::ErrorKind::StorageFull => bytes -= RESERVE_STEP_BYTES,
                Err(e) => return Err(failed(e)),
            }
        }
        Ok(())
    }

    /// The name of an entry in a directory that is not from a volume, if there is one. The
    /// `lost+found` of a file system is ignored. A directory that does not exist has no entries.
    pub fn foreign_entry(root: &Path) -> Result<Option<String>> {
        let context = || format!("listing {}", root.display());
        let entries = match fs::read_dir(root) {
            Ok(entries) => entries,
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(Error::io(context(), e)),
        };
        for entry in entries {
            let name = entry.map_err(|e| Error::io(context(), e))?.file_name();
            if ![LOCK, ENGINES, FILES, "lost+found"].iter().any(|ours| name == *ours) {
                return Ok(Some(name.to_string_lossy().into_owned()));
            }
        }
        Ok(None)
    }

    fn file_path(&self, name: &str) -> PathBuf {
        self.root.join(FILES).join(name)
    }

    fn file_with_length(&self, name: &str) -> Result<(File, u64)> {
        let path = self.file_path(name);
        let context = || format!("opening {}", path.display());
        let file = File::open(&path).map_err(|e| Error::io(context(), e))?;
        let bytes = file.metadata().map_err(|e| Error::io(context(), e))?.len();
        Ok((file, bytes))
    }

    /// Closes the directories to other users, also those that an earlier version or the operator
    /// has created. A root with other entries may be shared, and has no data of its own.
    fn make_private(&self) -> Result<()> {
        let is_own = |name: &String| [LOCK, ENGINES, FILES].contains(&name.as_str());
        let root = names(&self.root)?.iter().all(is_own).then(|| self.root.clone());
        for dir in root.into_iter().chain([ENGINES, FILES].map(|name| self.root.join(name))) {
            let Ok(mode) = fs::metadata(&dir).map(|found| found.permissions().mode()) else {
                continue;
            };
            if mode & OTHER_USERS != 0 {
                // Refused for another user's directory, and by file systems without modes.
                let _ = fs::set_permissions(&dir, fs::Permissions::from_mode(mode & !OTHER_USERS));
            }
        }
        Ok(())
    }

    fn engine_path(&self, name: &str) -> PathBuf {
        self.root.join(ENGINES).join(name)
    }
}

/// Creates a directory and its missing parents, each one durably. Returns the created ones, the
/// deepest first.
fn create_durably(dir: &Path) -> Result<Vec<PathBuf>> {
    let failed = |e| Error::io(format!("creating {}", dir.display()), e);
    let missing: Vec<&Path> =
        dir.ancestors().take_while(|dir| !dir.as_os_str().is_empty() && !dir.exists()).collect();
    dir.parent().map_or(Ok(()), fs::create_dir_all).map_err(failed)?;
    // Orders have personal data. The parents may be shared with other programs.
    fs::DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(failed)?;
    for created in &missing {
        let parent = created.parent().filter(|parent| !parent.as_os_str().is_empty());
        sync_dir(parent.unwrap_or(Path::new(".")))?;
    }
    Ok(missing.into_iter().map(Path::to_owned).collect())
}

fn names(dir: &Path) -> Result<Vec<String>> {
    let context = || format!("listing {}", dir.display());
    let mut names = Vec::new();
    for entry in fs::read_dir(dir).map_err(|e| Error::io(context(), e))? {
        let entry = entry.map_err(|e| Error::io(context(), e))?;
        // Names of a volume are ASCII. Others are ignored.
        if let Ok(name) = entry.file_name().into_string() {
            names.push(name);
        }
    }
    names.sort();
    Ok(names)
}

impl Volume for DirVolume {
    fn open_engine(&self, name: &str) -> Result<Arc<dyn Engine>> {
        self.remove_file(RESERVE)?;
        let engine = SledEngine::open(&self.engine_path(name), self.cache_bytes)?;
        self.take_reserve()?;
        Ok(Arc::new(engine))
    }

    fn open_journal(&self, name: &str) -> Result<Arc<dyn Engine>> {
        Ok(Arc::new(WalEngine::open(&self.engine_path(name))?))
    }

    fn cut_journal(&self, name: &str, first_file: u64) -> Result<()> {
        WalEngine::cut(&self.engine_path(name), first_file)
    }

    fn engines(&self) -> Result<Vec<String>> {
        names(&self.root.join(ENGINES))
    }

    fn remove_engine(&self, name: &str) -> Result<()> {
        let path = self.engine_path(name);
        match fs::remove_dir_all(&path) {
            Ok(()) => {
                sync_dir(&self.root.join(ENGINES))?;
                // A new engine that did not fit on the disk has used it up, and the next start
                // needs it.
                self.take_reserve()
            }
            Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(e) => Err(Error::io(format!("removing {}", path.display()), e)),
        }
    }

    fn create_file(&self, name: &str) -> Result<Box<dyn NewFile>> {
        let temporary = self.file_path(&format!("{name}{TEMPORARY}"));
        let file = File::create(&temporary)
            .map_err(|e| Error::io(format!("creating {}", temporary.display()), e))?;
        let target = self.file_path(name);
        let file = SyncingFile { file, unsynced: 0 };
        Ok(Box::new(DirFile { file, temporary, target, committed: false }))
    }

    fn open_file(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        let (file, bytes) = self.file_with_length(name)?;
        Ok((Box::new(file), bytes))
    }

    fn open_uncached(&self, name: &str) -> Result<(Box<dyn Read + Send>, u64)> {
        let (file, bytes) = self.file_with_length(name)?;
        page_cache::evict(&file, bytes);
        Ok((Box::new(file), bytes))
    }

    fn files(&self) -> Result<Vec<String>> {
        let mut names = names(&self.root.join(FILES))?;
        names.retain(|name| !name.ends_with(TEMPORARY));
        Ok(names)
    }

    fn remove_file(&self, name: &str) -> Result<()> {
        let path = self.file_path(name);
        match fs::remove_file(&path) {
            Ok(()) => sync_dir(&self.root.join(FILES)),
            Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(e) => Err(Error::io(format!("removing {}", path.display()), e)),
        }
    }

    fn rename_file(&self, from: &str, to: &str) -> Result<()> {
        let (from, to) = (self.file_path(from), self.file_path(to));
        fs::rename(&from, &to).map_err(|e| Error::io(format!("renaming {}", from.display()), e))?;
        sync_dir(&self.root.join(FILES))
    }

    fn scratch(&self) -> Result<Scratch> {
        let context = || format!("a temporary file in {}", self.root.join(FILES).display());
        let named = tempfile::Builder::new().suffix(TEMPORARY).tempfile_in(self.root.join(FILES));
        let named = named.map_err(|e| Error::io(context(), e))?;
        let read = named.reopen().map_err(|e| Error::io(context(), e))?;
        // A file without a name exists while it is open. If the process crashes before this line,
        // the next start removes the file, like every temporary one.
        let (written, path) = named.into_parts();
        path.close().map_err(|e| Error::io(context(), e))?;
        Ok((Box::new(SyncingFile { file: written, unsynced: 0 }), Box::new(read)))
    }

    fn space(&self) -> Result<Option<Space>> {
        Space::at(&self.root).map(Some)
    }

    fn check(&self) -> Result<()> {
        let path = self.root.join(LOCK);
        let failed = |e| Error::io(format!("checking {}", path.display()), e);
        let opened = self.lock.metadata().map_err(failed)?;
        match fs::metadata(&path) {
            Ok(found) if (found.dev(), found.ino()) == (opened.dev(), opened.ino()) => Ok(()),
            Err(e) if e.kind() != io::ErrorKind::NotFound => Err(failed(e)),
            Ok(_) | Err(_) => Err(Error::Replaced { path: self.location() }),
        }
    }

    fn location(&self) -> String {
        self.root.display().to_string()
    }
}

/// Bytes of a file that are written between two syncs. One sync of a large file would keep the disk
/// busy, and delay the syncs of the log and with them all writes.
const SYNC_EVERY_BYTES: usize = 1 << 20;

#[derive(Debug)]
struct SyncingFile {
    file: File,
    /// Bytes written since the last sync.
    unsynced: usize,
}

impl Write for SyncingFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.file.write(bytes)?;
        self.unsynced += written;
        if self.unsynced >= SYNC_EVERY_BYTES {
            if Space::around(&self.file)?.free_bytes < Space::RESERVE_BYTES {
                return Err(io::ErrorKind::StorageFull.into());
            }
            self.file.sync_data()?;
            self.unsynced = 0;
        }
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[derive(Debug)]
struct DirFile {
    file: SyncingFile,
    temporary: PathBuf,
    target: PathBuf,
    committed: bool,
}

impl Write for DirFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl NewFile for DirFile {
    fn commit(mut self: Box<Self>) -> Result<()> {
        let context = |what: &str| format!("{what} {}", self.temporary.display());
        self.file.file.sync_all().map_err(|e| Error::io(context("fsync of"), e))?;
        fs::rename(&self.temporary, &self.target).map_err(|e| Error::io(context("renaming"), e))?;
        if let Some(dir) = self.target.parent() {
            sync_dir(dir)?;
        }
        self.committed = true;
        Ok(())
    }
}

impl Drop for DirFile {
    fn drop(&mut self) {
        if !self.committed {
            // If this fails, the next start removes the file.
            let _ = fs::remove_file(&self.temporary);
        }
    }
}

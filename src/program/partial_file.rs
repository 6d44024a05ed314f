//! A file that appears under its name after it is complete. Until then, a file that exists there
//! stays as it is.

use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown},
    path::{Path, PathBuf},
};

use crate::{ownership::Owner, permissions::explain};

/// Why a file was not written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    /// The path cannot be that of a file.
    #[error("{} is not the name of a file", .0.display())]
    Name(PathBuf),
    /// An operation failed, with this kind of error.
    #[error("{0}")]
    Failed(String, io::ErrorKind),
}

pub(crate) fn cannot(action: &str, file: &Path, error: &io::Error) -> FileError {
    let message = format!("cannot {action} {}: {}", file.display(), explain(file, error));
    FileError::Failed(message, error.kind())
}

/// A temporary file in the directory of the final one. It is removed unless it is committed.
pub(crate) struct Partial {
    pub(crate) out: File,
    pub(crate) path: PathBuf,
    file: PathBuf,
    committed: bool,
}

impl Partial {
    /// `content` names what the file holds, for messages.
    pub(crate) fn create(file: &Path, content: &str) -> Result<Self, FileError> {
        Self::create_with_mode(file, content, 0o666)
    }

    /// [`Self::create`] for a file that only its owner may read.
    pub(crate) fn create_private(file: &Path, content: &str) -> Result<Self, FileError> {
        let partial = Self::create_with_mode(file, content, 0o600)?;
        // For a file that an earlier version has left. File systems without modes refuse it.
        let _ = partial.out.set_permissions(fs::Permissions::from_mode(0o600));
        Ok(partial)
    }

    /// Takes the owner of the file that it replaces, so that a service can still read it.
    pub(crate) fn keep_owner(&self) -> Result<(), FileError> {
        let Ok(old) = fs::metadata(&self.file) else { return Ok(()) };
        fchown(&self.out, Some(old.uid()), Some(old.gid()))
            .map_err(|error| cannot("keep the owner of", &self.file, &error))
    }

    pub(crate) fn give_to(&self, Owner { user, group }: Owner) -> Result<(), FileError> {
        fchown(&self.out, Some(user), Some(group))
            .map_err(|error| cannot("change the owner of", &self.file, &error))
    }

    /// If root writes it, gives it to the owner of the file that it replaces, or else to the owner
    /// of its directory, so that a service can read it.
    pub(crate) fn leave_to_service(&self) {
        if let Some(owner) = std::path::absolute(&self.file).ok().and_then(|f| Owner::foreign(&f)) {
            // Root in a container may lack the right, and then keeps the file.
            let _ = self.give_to(owner);
        }
    }

    fn create_with_mode(file: &Path, content: &str, mode: u32) -> Result<Self, FileError> {
        let Some(name) = file.file_name() else {
            return Err(FileError::Name(file.to_owned()));
        };
        let mut name = name.to_owned();
        name.push(".partial");
        let path = file.with_file_name(name);
        // The file is truncated only after it is locked, because another process may write to it.
        let out = File::options().write(true).create(true).truncate(false).mode(mode).open(&path);
        let out = out.map_err(|error| cannot("write", &path, &error))?;
        match out.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                let path = path.display();
                let message = format!(
                    "another {content} is being written to {path}; wait until it is complete"
                );
                return Err(FileError::Failed(message, io::ErrorKind::WouldBlock));
            }
            Err(TryLockError::Error(error)) => return Err(cannot("lock", &path, &error)),
        }
        out.set_len(0).map_err(|error| cannot("write", &path, &error))?;
        Ok(Self { out, path, file: file.to_owned(), committed: false })
    }

    /// Syncs the file and moves it to its final name.
    pub(crate) fn commit(mut self) -> Result<(), FileError> {
        self.out.sync_all().map_err(|error| cannot("sync", &self.path, &error))?;
        fs::rename(&self.path, &self.file).map_err(|error| cannot("write", &self.file, &error))?;
        self.committed = true;
        let dir = self.file.parent().filter(|dir| !dir.as_os_str().is_empty());
        let dir = dir.unwrap_or(Path::new("."));
        let synced = File::open(dir).and_then(|dir| dir.sync_all());
        synced.map_err(|error| cannot("sync", dir, &error))
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        if !self.committed {
            // Best effort: the next file with this name truncates it.
            let _ = fs::remove_file(&self.path);
        }
    }
}

//! Gives the files that root creates in another user's directory to that user, whose service could
//! not open them otherwise.

use std::{
    fs::{self, Metadata},
    io,
    os::unix::fs::{MetadataExt, lchown},
    path::{Path, PathBuf},
};

/// A user other than root, with the group of that user's directory.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Owner {
    pub(crate) user: u32,
    pub(crate) group: u32,
}

impl Owner {
    /// The owner of an absolute path, or else of its nearest existing parent. `None` unless root
    /// runs this process and the owner is another user.
    pub(crate) fn foreign(path: &Path) -> Option<Self> {
        let found = path.ancestors().find_map(|path| fs::metadata(path).ok())?;
        let is_foreign = rustix::process::geteuid().is_root() && found.uid() != 0;
        is_foreign.then(|| Self { user: found.uid(), group: found.gid() })
    }
}

/// A directory that root is about to create or to fill for another user.
pub(crate) struct Handover {
    /// The directory, or the first of its parents that is created with it.
    top: PathBuf,
    owner: Owner,
}

impl Handover {
    pub(crate) fn new(directory: &Path, owner: Owner) -> Self {
        let top = directory.ancestors().take_while(|path| !path.exists()).last();
        Self { top: top.unwrap_or(directory).to_owned(), owner }
    }

    /// For a directory that is [foreign](Owner::foreign), and in which root has no files so far.
    pub(crate) fn if_foreign(directory: &Path) -> Option<Self> {
        let directory = std::path::absolute(directory).ok()?;
        let owner = Owner::foreign(&directory).filter(|_| !has_files_of_root(&directory))?;
        Some(Self::new(&directory, owner))
    }

    /// Changes the owner of all that belongs to root.
    pub(crate) fn complete(&self) -> io::Result<()> {
        let Owner { user, group } = self.owner;
        let all = entries_of_root(&self.top)?;
        all.iter().try_for_each(|(path, _)| lchown(path, Some(user), Some(group)))
    }
}

/// Whether root has files in a directory, as it has if a server runs there as root.
pub(crate) fn has_files_of_root(directory: &Path) -> bool {
    entries_of_root(directory).is_ok_and(|all| all.iter().any(|(_, found)| found.is_file()))
}

/// `top` itself may be a symbolic link. No link below it is followed.
fn entries_of_root(top: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
    let (mut pending, mut entries) = (vec![top.canonicalize()?], Vec::new());
    while let Some(path) = pending.pop() {
        let found = path.symlink_metadata()?;
        if found.is_dir() {
            for entry in fs::read_dir(&path)? {
                let entry = entry?;
                if entry.file_name() != "lost+found" {
                    pending.push(entry.path());
                }
            }
        }
        if found.uid() == 0 {
            entries.push((path, found));
        }
    }
    Ok(entries)
}

//! Gives the files that root creates in another user's directory to that user, whose service could
//! not open them otherwise.

use std::{
    collections::BTreeSet,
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

    /// For a directory that is [foreign](Owner::foreign), unless all of its files are root's, as
    /// after a server of root. A mix is what an interrupted command leaves, so a retry repairs it.
    pub(crate) fn if_foreign(directory: &Path) -> Option<Self> {
        let directory = std::path::absolute(directory).ok()?;
        let owner = Owner::foreign(&directory)?;
        (file_owners(&directory) != [0].into()).then(|| Self::new(&directory, owner))
    }

    /// Changes the owner of all that belongs to root.
    pub(crate) fn complete(&self) -> io::Result<()> {
        let Owner { user, group } = self.owner;
        let mut of_root = entries(&self.top)?.into_iter().filter(|(_, found)| found.uid() == 0);
        of_root.try_for_each(|(path, _)| lchown(path, Some(user), Some(group)))
    }
}

/// Whether root has files in a directory, as it has if a server runs there as root.
pub(crate) fn has_files_of_root(directory: &Path) -> bool {
    file_owners(directory).contains(&0)
}

fn file_owners(directory: &Path) -> BTreeSet<u32> {
    let all = entries(directory).unwrap_or_default();
    all.iter().filter(|(_, found)| found.is_file()).map(|(_, found)| found.uid()).collect()
}

/// `top` itself may be a symbolic link. No link below it is followed.
fn entries(top: &Path) -> io::Result<Vec<(PathBuf, Metadata)>> {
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
        entries.push((path, found));
    }
    Ok(entries)
}

//! Disk space: the free space of a volume, and reservation before it is needed.

use std::{fs::File, io, path::Path};

use crate::{Error, Result};

/// The space of a file system that a process without privileges can use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Free bytes.
    pub free_bytes: u64,
    /// Total bytes.
    pub total_bytes: u64,
}

impl Space {
    /// Snapshots, backups and other large files leave this much space for the log and the state, in
    /// bytes.
    pub(crate) const RESERVE_BYTES: u64 = 48 << 20;

    /// The space of the file system with this directory or file.
    pub(crate) fn at(path: &Path) -> Result<Self> {
        let found = rustix::fs::statvfs(path)
            .map_err(|e| Error::io(format!("statvfs of {}", path.display()), e.into()))?;
        Ok(Self::of(&found))
    }

    /// The space of the file system with this open file.
    pub(crate) fn around(file: &File) -> io::Result<Self> {
        Ok(Self::of(&rustix::fs::fstatvfs(file)?))
    }

    fn of(found: &rustix::fs::StatVfs) -> Self {
        Self {
            free_bytes: found.f_bavail.saturating_mul(found.f_frsize),
            total_bytes: found.f_blocks.saturating_mul(found.f_frsize),
        }
    }
}

/// Reserves blocks of a file from an offset on, so that later writes to them succeed even on a full
/// disk. The length of the file does not change, even if it is below the offset.
pub(crate) fn reserve(file: &File, offset: u64, bytes: u64) -> io::Result<()> {
    use rustix::{
        fs::{FallocateFlags, fallocate},
        io::Errno,
    };

    match fallocate(file, FallocateFlags::KEEP_SIZE, offset, bytes) {
        // Some file systems do not support this. There, the check of the free space is the only
        // protection.
        Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

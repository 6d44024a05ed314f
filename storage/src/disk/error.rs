//! Errors of the storage layer. Each one is a *node fault* and never an outcome of a request: the
//! layers above stop the process, or rebuild the data from a snapshot or another node.

use std::io;

use rustix::io::Errno;

/// An error of the storage layer.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A read or write failed in the operating system.
    #[error("{context}: {source}")]
    Io {
        /// The failed operation, with the file if there is one.
        context: String,
        /// The operating system's error.
        #[source]
        source: io::Error,
    },
    /// The stored bytes are not what this program writes: a checksum, a length or an invariant is
    /// wrong.
    #[error("{what} is damaged: {detail}")]
    Corrupt {
        /// The record or file.
        what: String,
        /// The fault found.
        detail: String,
    },
    /// The record has a format version that this build does not know: a newer build wrote it.
    #[error(
        "{what} has format version {version}, which this build does not know; run a newer build"
    )]
    UnknownFormat {
        /// The record or file.
        what: String,
        /// The version found.
        version: u8,
    },
    /// A value is larger than the format allows. Raised before anything is written.
    #[error("{what} has {bytes} bytes; the limit is {limit}")]
    TooLarge {
        /// The value.
        what: String,
        /// Its size in bytes.
        bytes: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// Another process has the directory open.
    #[error("{path} is in use by another process; stop that process or use another directory")]
    Locked {
        /// The directory.
        path: String,
    },
    /// An earlier write or sync failed. The content of the disk is unknown, so the engine accepts
    /// no more writes.
    #[error("the storage engine accepts no more writes after an earlier failure: {detail}")]
    Failed {
        /// The first failure.
        detail: String,
    },
    /// The directory is not the one that was opened.
    #[error(
        "the data directory {path} was deleted, moved, replaced or unmounted while it was in use. \
         New writes would be lost. Restore the directory, or restart this node with `--join`: it \
         then joins as a new member and copies all data from the others"
    )]
    Replaced {
        /// The directory.
        path: String,
    },
    /// History that a view needs was pruned since the view was made. A newer view has all retained
    /// history.
    #[error("{what} was pruned since this view was made; retry with a newer view")]
    Gone {
        /// The pruned history.
        what: &'static str,
    },
    /// The request for a read has ended before the read.
    #[error("the read was abandoned by its request")]
    Abandoned,
}

/// The result of a storage operation.
pub type Result<T, E = Error> = std::result::Result<T, E>;

impl Error {
    /// An [`Error::Io`] with the failed operation.
    pub fn io(context: impl Into<String>, source: io::Error) -> Self {
        Self::Io { context: context.into(), source }
    }

    /// The error of a read; see [`bad_sector_as_damage`](Self::bad_sector_as_damage).
    pub(crate) fn read(context: impl Into<String>, source: io::Error) -> Self {
        Self::io(context, source).bad_sector_as_damage()
    }

    /// An [`Error::Corrupt`].
    pub fn corrupt(what: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::Corrupt { what: what.into(), detail: detail.into() }
    }

    /// Whether the disk is full. An operation that documents this error changed nothing and may be
    /// retried when there is space; see [`Engine::allocate`](crate::disk::Engine::allocate).
    pub fn is_full(&self) -> bool {
        match self {
            Self::Io { source, .. } => {
                matches!(source.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
            }
            Self::Corrupt { .. }
            | Self::UnknownFormat { .. }
            | Self::TooLarge { .. }
            | Self::Locked { .. }
            | Self::Failed { .. }
            | Self::Replaced { .. }
            | Self::Gone { .. }
            | Self::Abandoned => false,
        }
    }

    /// Whether the error is a missing file.
    pub fn is_missing(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }

    /// This error of a read, as damage if the disk cannot read a sector. A copy from another place
    /// helps then, too.
    #[must_use]
    pub(crate) fn bad_sector_as_damage(self) -> Self {
        match self {
            Self::Io { context, source } if Errno::from_io_error(&source) == Some(Errno::IO) => {
                Self::corrupt(context, source.to_string())
            }
            other => other,
        }
    }

    /// Whether the bytes on disk are damaged, so that a copy from another place would help.
    pub fn is_damage(&self) -> bool {
        match self {
            Self::Corrupt { .. } => true,
            Self::Io { .. }
            | Self::UnknownFormat { .. }
            | Self::TooLarge { .. }
            | Self::Locked { .. }
            | Self::Failed { .. }
            | Self::Replaced { .. }
            | Self::Gone { .. }
            | Self::Abandoned => false,
        }
    }
}

impl From<Error> for io::Error {
    fn from(error: Error) -> Self {
        io::Error::other(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_bad_sector_is_damage() {
        let read = |errno: Errno| Error::io("a file", errno.into()).bad_sector_as_damage();
        assert!(read(Errno::IO).is_damage() && !read(Errno::MFILE).is_damage());
    }
}

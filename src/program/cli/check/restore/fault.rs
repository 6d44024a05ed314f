//! Tells the lasting faults of an archive from failures that say nothing about its files. Only a
//! lasting fault justifies an earlier base, an earlier point, or leaving out a later part.

use std::{fmt, io};

use pygmy_storage::Error;

use super::message;
use crate::{backup::encoding::KeyError, cli::check::source_reads::ReadError};

/// Why a part of the archive cannot be used, however often the command is repeated.
#[derive(Debug)]
pub(super) struct Fault {
    pub(super) text: String,
    /// Whether the part is only encrypted to a key that the command lacks.
    pub(super) needs_key: bool,
}

/// The outer error ends the restore.
pub(super) type Attempt<T> = anyhow::Result<Result<T, Fault>>;

impl Fault {
    pub(super) fn damage(text: String) -> Self {
        Self { text, needs_key: false }
    }

    /// Sorts the error of an action on a file, such as "read".
    pub(super) fn sort<T>(action: &str, path: &str, result: anyhow::Result<T>) -> Attempt<T> {
        let error = match result {
            Ok(value) => return Ok(Ok(value)),
            Err(error) => error.context(format!("cannot {action} {path}")),
        };
        match error.chain().any(is_outside_archive) {
            true => Err(error),
            false => Ok(Err(Self { text: message(&error), needs_key: error.is::<KeyError>() })),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Whether the way to the archive has failed, or this machine, or the program is too old.
fn is_outside_archive(cause: &(dyn std::error::Error + 'static)) -> bool {
    match cause.downcast_ref::<io::Error>() {
        Some(error) => match error.get_ref() {
            Some(inner) => is_outside_archive(inner),
            None => error.raw_os_error().is_some(),
        },
        None => {
            cause.is::<ReadError>()
                || matches!(cause.downcast_ref(), Some(Error::UnknownFormat { .. }))
        }
    }
}

#[cfg(test)]
mod tests {
    use rustix::io::Errno;

    use super::*;

    #[test]
    fn only_content_of_a_file_is_a_fault() {
        let sort = |error: Error| {
            Fault::sort::<()>("replay", "a file", Err(io::Error::from(error).into())).is_ok()
        };
        assert!(sort(Error::corrupt("the segment", "its checksum is wrong")));
        assert!(sort(Error::io("copying", io::ErrorKind::UnexpectedEof.into())));
        assert!(!sort(Error::io("a checkpoint", Errno::NOSPC.into())));
        assert!(!sort(Error::UnknownFormat { what: "an entry".into(), version: 99 }));
    }
}

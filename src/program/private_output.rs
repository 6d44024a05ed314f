//! Keeps secrets and customers private if the shell has sent standard output to a file.

use std::io;

use rustix::fs::{FileType, Mode, fchmod, fstat};

/// Takes all rights from other users if standard output is a regular file. Call it before the
/// first byte is written.
pub(crate) fn protect() {
    let out = io::stdout();
    let Ok(file) = fstat(&out) else { return };
    if FileType::from_raw_mode(file.st_mode) == FileType::RegularFile {
        // Refused for another user's file, whose mode is that user's choice, and by file systems
        // without modes.
        let _ = fchmod(&out, Mode::from_raw_mode(file.st_mode) & Mode::RWXU);
    }
}

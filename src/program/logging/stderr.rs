//! Standard error for log lines, shared with a progress bar.

use std::{
    io::{self, Write},
    sync::OnceLock,
};

use indicatif::{ProgressBar, WeakProgressBar};

static BAR: OnceLock<WeakProgressBar> = OnceLock::new();

/// Writes log lines above a bar while it exists. A process has one such bar.
pub(crate) fn write_above(bar: &ProgressBar) {
    BAR.get_or_init(|| bar.downgrade());
}

pub(super) struct Stderr;

impl Write for Stderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let write = || io::stderr().write_all(line).map(|()| line.len());
        match BAR.get().and_then(WeakProgressBar::upgrade) {
            Some(bar) => bar.suspend(write),
            None => write(),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

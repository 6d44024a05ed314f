//! Throttled reads and writes of large files.

use std::io::{Read, Write};

/// Bytes that are read or written between two calls of `throttle`.
const BYTES_PER_PAUSE: usize = 1 << 20;

/// A reader or writer that calls `throttle` after each [`BYTES_PER_PAUSE`].
pub(crate) struct Throttled<'a, F: ?Sized> {
    file: &'a mut F,
    bytes: usize,
    throttle: &'a mut dyn FnMut(),
}

impl<'a, F: ?Sized> Throttled<'a, F> {
    pub(crate) fn new(file: &'a mut F, throttle: &'a mut dyn FnMut()) -> Self {
        Self { file, bytes: 0, throttle }
    }

    fn count(&mut self, bytes: usize) -> usize {
        self.bytes += bytes;
        if self.bytes >= BYTES_PER_PAUSE {
            (self.throttle)();
            self.bytes = 0;
        }
        bytes
    }
}

impl<F: Read + ?Sized> Read for Throttled<'_, F> {
    fn read(&mut self, bytes: &mut [u8]) -> std::io::Result<usize> {
        let read = self.file.read(bytes)?;
        Ok(self.count(read))
    }
}

impl<F: Write + ?Sized> Write for Throttled<'_, F> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let written = self.file.write(bytes)?;
        Ok(self.count(written))
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.file.flush()
    }
}

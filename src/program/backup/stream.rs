//! Passes a backup to the thread that checks it, and copies it while it is checked. The check comes
//! before the encryption, because the writer has no key to read the file again.

use std::io::{self, Read, Write};

use bytes::{Buf, Bytes};
use tokio::sync::mpsc;

/// A buffer of this size behind a [`CopyingReader`] spares its writer the many short reads of a
/// check.
pub(crate) const COPIED_BYTES: usize = 1 << 20;

/// Reads the chunks of a channel, until its sender is dropped. Blocks.
pub(crate) struct ChunkReader {
    chunks: mpsc::Receiver<Bytes>,
    rest: Bytes,
}

impl ChunkReader {
    pub(crate) fn new(chunks: mpsc::Receiver<Bytes>) -> Self {
        Self { chunks, rest: Bytes::new() }
    }
}

impl Read for ChunkReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.rest.is_empty()
            && let Some(chunk) = self.chunks.blocking_recv()
        {
            self.rest = chunk;
        }
        (&mut self.rest).reader().read(buffer)
    }
}

/// Sends what is written to a [`ChunkReader`]. Blocks.
pub(crate) struct ChunkWriter(pub(crate) mpsc::Sender<Bytes>);

impl Write for ChunkWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Bytes::copy_from_slice(bytes));
        sent.map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Copies all that is read to a writer.
pub(crate) struct CopyingReader<'a, R> {
    input: R,
    copy: &'a mut dyn Write,
    /// The error of the writer, which the caller of `read` would take for one of the input.
    pub(crate) write_error: Option<io::Error>,
}

impl<'a, R: Read> CopyingReader<'a, R> {
    pub(crate) fn new(input: R, copy: &'a mut dyn Write) -> Self {
        Self { input, copy, write_error: None }
    }
}

impl<R: Read> Read for CopyingReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.input.read(buffer)?;
        match self.copy.write_all(&buffer[..length]) {
            Ok(()) => Ok(length),
            Err(error) => Err(self.write_error.insert(error).kind().into()),
        }
    }
}

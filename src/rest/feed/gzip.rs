//! Compressed chunks that many gzip streams share (RFC 1951, RFC 1952).
//!
//! A chunk consists of complete blocks that refer to no earlier data, and none of them is marked as
//! the last. Chunks can therefore follow each other in any stream. Each stream has its own header
//! and trailer.

use bytes::Bytes;
use flate2::{Compress, Compression, Crc, FlushCompress, Status};

/// Method deflate, no flags, no modification time, unknown operating system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

/// An empty stored block that is marked as the last.
const LAST_BLOCK: [u8; 5] = [1, 0, 0, 0xff, 0xff];

/// The checksum and the length of the uncompressed data of a chunk, or of a stream so far.
#[derive(Debug, Default)]
pub(super) struct Checksum(Crc);

impl Checksum {
    pub(super) fn of(bytes: &[u8]) -> Self {
        let mut crc = Crc::new();
        crc.update(bytes);
        Self(crc)
    }

    /// Extends the checksum by the data of `next`.
    pub(super) fn add(&mut self, next: &Self) {
        self.0.combine(&next.0);
    }
}

/// The header of a stream.
pub(super) fn header() -> Bytes {
    Bytes::from_static(&HEADER)
}

/// The last block and the trailer of a stream.
pub(super) fn trailer(checksum: &Checksum) -> Bytes {
    let (crc, length) = (checksum.0.sum().to_le_bytes(), checksum.0.amount().to_le_bytes());
    [&LAST_BLOCK[..], &crc, &length].concat().into()
}

/// A chunk of stored (uncompressed) blocks, for data of a single stream.
pub(super) fn stored(bytes: &[u8]) -> Bytes {
    let mut chunk = Vec::with_capacity(bytes.len() + 5);
    for block in bytes.chunks(usize::from(u16::MAX)) {
        let length = u16::try_from(block.len()).unwrap_or(u16::MAX);
        chunk.push(0);
        chunk.extend_from_slice(&length.to_le_bytes());
        chunk.extend_from_slice(&(!length).to_le_bytes());
        chunk.extend_from_slice(block);
    }
    chunk.into()
}

/// Compresses chunks.
pub(super) struct Compressor(Compress);

impl Compressor {
    pub(super) fn new() -> Self {
        Self(Compress::new(Compression::fast(), false))
    }

    pub(super) fn compress(&mut self, bytes: &[u8]) -> Bytes {
        self.0.reset();
        let mut chunk = Vec::with_capacity(bytes.len() / 4 + 64);
        loop {
            let read = usize::try_from(self.0.total_in()).unwrap_or(usize::MAX);
            let rest = bytes.get(read..).unwrap_or_default();
            let status = self.0.compress_vec(rest, &mut chunk, FlushCompress::Sync);
            let read = usize::try_from(self.0.total_in()).unwrap_or(usize::MAX);
            // The output is complete once all input is read and the buffer has space left.
            match status {
                Ok(Status::Ok) if read < bytes.len() || chunk.len() == chunk.capacity() => {
                    chunk.reserve(chunk.capacity().max(64));
                }
                Ok(Status::Ok | Status::BufError) => return chunk.into(),
                // Not expected for any input. Stored blocks need no compressor.
                Ok(Status::StreamEnd) | Err(_) => return stored(bytes),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn chunks_form_a_stream_in_any_order() {
        let mut compressor = Compressor::new();
        let random: Vec<u8> = (0..200_000).map(|_| rand::random()).collect();
        let repeated = b"id: 1\ndata: []\n\n".repeat(50_000);
        let texts = [&b""[..], b"a", &random, &repeated];
        for first in texts {
            for second in texts {
                let mut checksum = Checksum::default();
                let mut stream = header().to_vec();
                stream.extend_from_slice(&stored(b"begin"));
                checksum.add(&Checksum::of(b"begin"));
                for text in [first, second, first] {
                    stream.extend_from_slice(&compressor.compress(text));
                    checksum.add(&Checksum::of(text));
                }
                stream.extend_from_slice(&stored(second));
                checksum.add(&Checksum::of(second));
                stream.extend_from_slice(&trailer(&checksum));
                let mut read = Vec::new();
                flate2::read::GzDecoder::new(&stream[..]).read_to_end(&mut read).unwrap();
                assert_eq!(read, [b"begin", first, second, first, second].concat());
            }
        }
        assert!(compressor.compress(&repeated).len() < repeated.len() / 50);
    }
}

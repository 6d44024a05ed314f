//! The bytes of a file as they arrive, unpacked if they are gzip.

use std::io::Write;

use bytes::{Buf, Bytes};
use flate2::write::MultiGzDecoder;

use crate::{PIECE_BYTES, Refusal};

/// The packed bytes that are unpacked in one step. gzip yields at most 1032 times as many.
const STEP_BYTES: usize = 1024;
/// The beginning of every gzip file.
const GZIP_MAGIC: &[u8] = b"\x1f\x8b";

/// How the bytes are packed.
enum Packing {
    /// Too few bytes have arrived.
    Unknown,
    None,
    Gzip(Box<MultiGzDecoder<Vec<u8>>>),
}

/// Bytes that have arrived, and are unpacked on demand.
pub(super) struct Input {
    packing: Packing,
    arrived: Bytes,
    /// Whether no more bytes will arrive.
    is_complete: bool,
    /// Whether everything was read.
    is_finished: bool,
    unpacked: u64,
    unpacked_max: u64,
}

impl Input {
    /// `unpacked_max`: the most bytes that are read from a packed file.
    pub(super) fn new(unpacked_max: u64) -> Self {
        Self {
            packing: Packing::Unknown,
            arrived: Bytes::new(),
            is_complete: false,
            is_finished: false,
            unpacked: 0,
            unpacked_max,
        }
    }

    pub(super) fn push(&mut self, chunk: &[u8]) {
        self.arrived = [&self.arrived, chunk].concat().into();
    }

    /// Takes the whole file in place of chunks.
    pub(super) fn set(&mut self, file: Bytes) {
        self.arrived = file;
    }

    /// Call after the last chunk.
    pub(super) fn complete(&mut self) {
        self.is_complete = true;
    }

    /// Whether everything was read, up to the end of the file.
    pub(super) fn is_finished(&self) -> bool {
        self.is_finished
    }

    /// Adds the next bytes to `to`. Returns false if there are none at present.
    pub(super) fn read(&mut self, to: &mut Vec<u8>) -> Result<bool, Refusal> {
        if matches!(self.packing, Packing::Unknown) {
            if self.arrived.len() < GZIP_MAGIC.len() && !self.is_complete {
                return Ok(false);
            }
            self.packing = match self.arrived.starts_with(GZIP_MAGIC) {
                true => Packing::Gzip(Box::new(MultiGzDecoder::new(Vec::new()))),
                false => Packing::None,
            };
        }
        let is_end = self.arrived.is_empty();
        if is_end && (!self.is_complete || self.is_finished) {
            return Ok(false);
        }
        self.is_finished = is_end;
        let Packing::Gzip(decoder) = &mut self.packing else {
            to.extend_from_slice(&self.arrived.split_to(self.arrived.len().min(PIECE_BYTES)));
            return Ok(true);
        };
        let step = self.arrived.len().min(STEP_BYTES);
        let read = match is_end {
            true => decoder.try_finish(),
            false => decoder.write_all(&self.arrived[..step]),
        };
        read.map_err(|error| {
            let detail = format!("The gzip file is damaged or cut off: {error}. Pack it again.");
            Refusal::malformed(detail)
        })?;
        self.arrived.advance(step);
        self.unpacked += decoder.get_ref().len() as u64;
        to.append(decoder.get_mut());
        match self.unpacked > self.unpacked_max {
            true => Err(Refusal::too_large(format!(
                "The file is larger than the limit of {} bytes once it is unpacked. Split it.",
                self.unpacked_max
            ))),
            false => Ok(true),
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use flate2::{Compression, write::GzEncoder};

    use super::*;

    pub(crate) fn gzip(text: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(text).unwrap();
        encoder.finish().unwrap()
    }

    fn read(file: &[u8], size: usize, max: u64) -> Result<Vec<u8>, String> {
        let mut input = Input::new(max);
        let mut found = Vec::new();
        for chunk in file.chunks(size) {
            input.push(chunk);
            while input.read(&mut found).map_err(|refusal| refusal.detail)? {}
        }
        input.complete();
        while input.read(&mut found).map_err(|refusal| refusal.detail)? {}
        assert!(input.is_finished());
        Ok(found)
    }

    #[test]
    fn gzip_is_unpacked_and_other_bytes_are_kept() {
        let text: Vec<u8> = (0..20_000_u32).flat_map(u32::to_le_bytes).collect();
        let twice = [gzip(&text), gzip(b"more")].concat();
        let expected = [&text[..], b"more"].concat();
        for size in [1000, twice.len()] {
            assert_eq!(read(&twice, size, u64::MAX).as_ref(), Ok(&expected));
        }
        for text in ["", "i", "id,title"] {
            assert_eq!(read(text.as_bytes(), 1, 1), Ok(text.as_bytes().to_vec()), "{text}");
            assert_eq!(read(&gzip(text.as_bytes()), 1, 100), Ok(text.as_bytes().to_vec()));
        }
    }

    #[test]
    fn damaged_or_huge_gzip_is_refused() {
        let packed = gzip(&[b' '; 1 << 20]);
        assert!(packed.len() < 2000, "a small file");
        assert!(read(&packed, 100, 1 << 19).unwrap_err().contains("once it is unpacked"));
        let half = &packed[..packed.len() / 2];
        assert!(read(half, 100, u64::MAX).unwrap_err().contains("damaged or cut off"));
    }
}

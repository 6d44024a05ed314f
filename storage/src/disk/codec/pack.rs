//! Compresses the records of the history with zstd.

mod parts;

use std::io::{self, BufReader, BufWriter, IntoInnerError, Read};

use serde::{Serialize, de::DeserializeOwned};

use super::{RECORD_BYTES_MAX, Record, Scratch, decode_once, decode_stream, encode_stream};
use crate::{
    Error, Result,
    disk::{Level, draft, level::NUMBERED, texts},
};

/// The compression level for history: the fastest of zstd's regular levels.
const PACK_LEVEL: i32 = 1;

/// Longer values get numbered [texts] if their readers allow it. What is still longer is packed and
/// unpacked as a stream: a chunk of orders can have 100 MB.
const BUFFERED_BYTES_MAX: usize = 1 << 20;

/// Encodes and compresses values that are written once, kept for long and similar to each other
/// (RFC 8878). Reuses its tables, because their creation takes longer than the compression of
/// several chunks.
pub struct Packer {
    compressor: zstd::bulk::Compressor<'static>,
    /// [`BUFFERED_BYTES_MAX`] bytes.
    buffer: Scratch<Vec<u8>>,
    /// The form of the last value. The next one most likely has it, too, and is then encoded once.
    form: Level,
    /// The level that all readers support.
    pub(crate) readers: Level,
}

impl Packer {
    /// A packer for the first value.
    pub fn new() -> Result<Self> {
        Self::for_readers(Level::FIRST)
    }

    /// A packer that may use the forms up to a level to make records shorter.
    pub(crate) fn for_readers(readers: Level) -> Result<Self> {
        let compressor = zstd::bulk::Compressor::new(PACK_LEVEL);
        let compressor = compressor.map_err(|e| Error::io("preparing to compress records", e))?;
        let buffer = Scratch { bytes: vec![0; BUFFERED_BYTES_MAX], length: 0 };
        Ok(Self { compressor, buffer, form: Level::FIRST, readers })
    }

    /// Encodes and compresses a value, for [`Record::unpack`].
    pub fn pack<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<Record> {
        self.pack_from(Level::FIRST, value)
    }

    /// Like [`pack`](Self::pack), in the form of this level or a later one.
    pub(crate) fn pack_from<T: Serialize + ?Sized>(
        &mut self,
        mut oldest: Level,
        value: &T,
    ) -> Result<Record> {
        let mut level = self.form.max(oldest);
        let bytes = loop {
            let needed = texts::packing(level, || self.buffer.fill(level, value)).max(oldest);
            let length = self.buffer.length;
            match self.buffer.bytes.get(..length) {
                _ if needed != level => level = needed,
                Some(encoded) => break self.compressor.compress(encoded),
                None if level < NUMBERED && self.readers >= NUMBERED => {
                    (oldest, level) = (NUMBERED, NUMBERED);
                }
                None => break texts::packing(level, || pack_stream(level, value, length)),
            }
        };
        self.form = level;
        let bytes = bytes.map_err(|e| Error::io("compressing a record", e))?;
        Ok(Record { level, bytes })
    }
}

/// Compresses a long value while it is encoded. `length` is that of its encoding.
fn pack_stream<T: Serialize + ?Sized>(
    level: Level,
    value: &T,
    length: usize,
) -> io::Result<Vec<u8>> {
    let mut encoder = zstd::Encoder::new(Vec::new(), PACK_LEVEL)?;
    // Readers choose their buffer by the content size of the frame.
    encoder.set_pledged_src_size(Some(length as u64))?;
    let mut output = BufWriter::new(encoder);
    encode_stream(level, value, &mut output)?;
    output.into_inner().map_err(IntoInnerError::into_error)?.finish()
}

impl Record {
    /// Decodes a value that a [`Packer`] encoded.
    pub fn unpack<T: DeserializeOwned>(&self, what: &str) -> Result<T> {
        draft::read(self.level, || self.unpack_once(what))
    }

    fn unpack_once<T: DeserializeOwned>(&self, what: &str) -> Result<T> {
        if let Ok(Some(length)) = zstd::zstd_safe::get_frame_content_size(&self.bytes)
            && length > BUFFERED_BYTES_MAX as u64
            && length <= RECORD_BYTES_MAX as u64
        {
            return self.unpack_stream().map_err(|e| Error::corrupt(what, e.to_string()));
        }
        let bytes = decompress(&self.bytes, what)?;
        texts::unpacking(self.level, || decode_once(self.level, &bytes, what))
    }

    /// Decodes a long value while it is decompressed. Its equal [texts] share memory.
    fn unpack_stream<T: DeserializeOwned>(&self) -> io::Result<T> {
        let mut input = BufReader::new(zstd::Decoder::with_buffer(&self.bytes[..])?);
        let read = || texts::unpacking(self.level, || decode_stream(self.level, &mut input));
        let value = texts::sharing(read)?;
        match input.read(&mut [0])? {
            0 => Ok(value),
            _ => Err(io::Error::other("it has bytes after its value")),
        }
    }
}

fn decompress(frames: &[u8], what: &str) -> Result<Vec<u8>> {
    // A larger content size is refused before memory is allocated.
    zstd::bulk::decompress(frames, RECORD_BYTES_MAX)
        .map_err(|e| Error::corrupt(what, e.to_string()))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{
        super::{encode, tests::Later},
        *,
    };
    use crate::model::OrderLine;

    #[test]
    fn packed_record_is_smaller_and_detects_damage() {
        let value: Vec<String> = (0..1000).map(|n| format!("Distributed systems {n}")).collect();
        let mut packer = Packer::new().unwrap();
        assert!(packer.pack("another value").is_ok());
        let packed = packer.pack(&value).unwrap();
        let length = packed.bytes.len();
        assert!(length * 4 < encode(&value).len(), "{length} bytes");
        assert_eq!(packed.unpack::<Vec<String>>("it").unwrap(), value);
        for damaged in [&packed.bytes[..length - 1], b"no frame"] {
            let damaged = Record { bytes: damaged.to_vec(), ..packed };
            assert!(damaged.unpack::<Vec<String>>("it").unwrap_err().is_damage());
        }
    }

    #[test]
    fn packed_form_is_independent_of_earlier_values() {
        let mut packer = Packer::new().unwrap();
        for (value, oldest, form) in [(7, 1, 2), (0, 1, 1), (0, 6, 6), (7, 1, 2), (7, 1, 2)] {
            let packed = packer.pack_from(Level::new(oldest), &Later(value)).unwrap();
            assert_eq!(packed.level, Level::new(form));
            assert!(packed.unpack::<Later>("it").unwrap() == Later(value));
        }
    }

    #[test]
    fn long_value_is_streamed_and_shares_titles() {
        let title = Arc::from("t".repeat(1000));
        let line = OrderLine {
            item: 1,
            title,
            quantity: 1,
            unit_price_cents: 1,
            is_untracked: false,
            sku: None,
            requires_shipping: None,
        };
        let value = (vec![line; 5000], Later(7));
        let mut packer = Packer::new().unwrap();
        let packed = packer.pack(&value).unwrap();

        // The frame is interchangeable with one that is compressed as a whole.
        let plain = Record::of(&value);
        let length = zstd::zstd_safe::get_frame_content_size(&packed.bytes).unwrap();
        assert_eq!((packed.level, length), (Level::new(2), Some(plain.bytes.len() as u64)));
        assert!(zstd::bulk::decompress(&packed.bytes, RECORD_BYTES_MAX).unwrap() == plain.bytes);
        let whole = |bytes: &[u8]| zstd::bulk::compress(bytes, PACK_LEVEL).unwrap();
        let unpack = |bytes| Record { bytes, ..packed }.unpack::<(Vec<OrderLine>, Later)>("it");
        for bytes in [packed.bytes.clone(), whole(&plain.bytes)] {
            let unpacked = unpack(bytes).unwrap();
            assert!(unpacked == value);
            assert!(Arc::ptr_eq(&unpacked.0[0].title, &unpacked.0[4999].title));
        }

        for damaged in [
            packed.bytes[..packed.bytes.len() - 1].to_vec(),
            [&packed.bytes[..], b"no frame"].concat(),
            whole(&plain.bytes[..plain.bytes.len() - 1]),
            whole(&[&plain.bytes[..], &[0]].concat()),
        ] {
            assert!(unpack(damaged).is_err_and(|error| error.is_damage()));
        }
    }

    #[test]
    fn numbered_titles_have_golden_bytes() {
        let line = |title: &str| OrderLine {
            item: 1,
            title: title.into(),
            quantity: 2,
            unit_price_cents: 3,
            is_untracked: false,
            sku: None,
            requires_shipping: None,
        };
        let lines = ["A", "B", "B", "A"].map(line).to_vec();
        let packed = Packer::new().unwrap().pack_from(NUMBERED, &lines).unwrap();
        let mut bytes = zstd::bulk::decompress(&packed.bytes, 100).unwrap();
        assert_eq!(
            bytes,
            [4, 1, 0, 1, b'A', 2, 3, 1, 0, 1, b'B', 2, 3, 1, 1, 1, 2, 3, 1, 1, 0, 2, 3]
        );
        assert_eq!(packed.unpack::<Vec<OrderLine>>("it").unwrap(), lines);
        // Outside of a packed record a title has no number.
        assert_eq!(encode(&lines[0]), [1, 1, b'A', 2, 3]);

        bytes[20] = 2;
        let bytes = zstd::bulk::compress(&bytes, PACK_LEVEL).unwrap();
        assert!(Record { bytes, ..packed }.unpack::<Vec<OrderLine>>("it").unwrap_err().is_damage());
    }

    #[test]
    fn long_value_numbers_titles_if_readers_allow_it() {
        // With the greater number of titles, the numbered form is a stream too.
        for titles in [10, 2000] {
            let title = |n: u64| format!("{:1000}", n % titles).into();
            let line = |n| OrderLine {
                item: 1,
                title: title(n),
                quantity: 1,
                unit_price_cents: 1,
                is_untracked: false,
                sku: None,
                requires_shipping: None,
            };
            let lines: Vec<_> = (0..5000).map(line).collect();
            for (readers, count, form) in [(5, 5000, 1), (6, 5000, 6), (6, 1000, 1)] {
                let mut packer = Packer::for_readers(Level::new(readers)).unwrap();
                let packed = packer.pack(&lines[..count]).unwrap();
                assert_eq!(packed.level, Level::new(form));
                assert!(packed.unpack::<Vec<OrderLine>>("it").unwrap() == lines[..count]);
                let length = zstd::zstd_safe::get_frame_content_size(&packed.bytes).unwrap();
                assert!(form == 1 || length.unwrap() < titles * 1000 + 50_000, "{length:?}");
            }
        }
    }

    #[test]
    fn frame_with_huge_size_is_refused() {
        // A frame header (RFC 8878, section 3.1.1) with a content size of 2^63 bytes, and no
        // content.
        let mut frame = vec![0x28, 0xb5, 0x2f, 0xfd, 0xe0];
        frame.extend_from_slice(&(1u64 << 63).to_le_bytes());
        let record = Record { level: Level::FIRST, bytes: frame };
        assert!(record.unpack::<Vec<u8>>("it").unwrap_err().is_damage());
    }
}

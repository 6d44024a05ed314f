//! The encoding of records, on disk and between members: a format version, a checksum, then
//! bincode. The only file that names bincode.
//!
//! A sealed record is `version: u8 | checksum: u64 LE (XXH3 of version and body) | body`. The
//! version is the [`Level`] of the body's form. Decoding refuses unknown versions, wrong checksums,
//! trailing bytes, and lengths over [`RECORD_BYTES_MAX`]. It never panics, and allocates no more
//! than the input justifies.

mod parts;

use std::{
    cell::RefCell,
    io::{self, BufReader, BufWriter, IntoInnerError, Read, Write},
};

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed, xxh3_128_with_seed};

use super::{
    Level, draft,
    level::{self, NUMBERED, Written},
    texts,
};
use crate::{Error, Result};

/// The largest record that decoders accept, in bytes. Larger values are split before they are
/// encoded.
///
/// The largest record is a chunk of orders that all have the most lines and the longest titles.
pub const RECORD_BYTES_MAX: usize = 256 << 20;
/// Bytes before the body of a sealed record.
pub const HEADER_BYTES: usize = 9;

type Config = bincode::config::Configuration<
    bincode::config::LittleEndian,
    bincode::config::Varint,
    bincode::config::Limit<RECORD_BYTES_MAX>,
>;

fn config() -> Config {
    bincode::config::standard().with_limit::<RECORD_BYTES_MAX>()
}

/// An encoded value with the level of its form, which is the oldest one that can hold it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The level of the form.
    pub level: Level,
    /// The encoded value.
    pub bytes: Vec<u8>,
}

impl Record {
    /// Encodes a value.
    pub fn of<T: Serialize + ?Sized>(value: &T) -> Self {
        let mut bytes = Vec::new();
        let level = encode_after(0, value, &mut bytes);
        Self { level, bytes }
    }

    /// Decodes the value. `what` names the record in errors.
    pub fn decode<T: DeserializeOwned>(&self, what: &str) -> Result<T> {
        decode_form(self.level, &self.bytes, what)
    }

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
        let read = || bincode::serde::decode_from_std_read(&mut input, config());
        let read = || texts::unpacking(self.level, || level::read_form(self.level, read));
        let value = texts::sharing(read).map_err(io::Error::other)?;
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

/// Encodes a value without the level of its form: for hashes, and for types that never change. A
/// form above the first one ends with the number of its level, so that equal bytes mean equal
/// values.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::new();
    let level = encode_after(0, value, &mut bytes);
    if level > Level::FIRST {
        bytes.push(level.number());
    }
    bytes
}

/// Appends an encoded value to a buffer, in the oldest form that can hold it. Returns the level of
/// that form. Quickest for a value of the first form, and a buffer with room for it.
pub fn encode_into<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) -> Level {
    let begin = bytes.len();
    if encode_form(Level::FIRST, value, bytes).1.complete == Level::FIRST {
        return Level::FIRST;
    }
    bytes.truncate(begin);
    encode_after(0, value, bytes)
}

/// Like [`encode_into`], after room for a header of this many bytes. Allocates at most once.
pub(crate) fn encode_after<T: Serialize + ?Sized>(
    header: usize,
    value: &T,
    bytes: &mut Vec<u8>,
) -> Level {
    // A pass that only counts, with all fields, finds the form, and bounds the length.
    let mut counter = Scratch { bytes: [], length: 0 };
    let level = counter.fill(Level::new(u8::MAX), value);
    // `encode` appends one byte.
    bytes.reserve(header + counter.length + 1);
    bytes.resize(bytes.len() + header, 0);
    encode_form(level, value, bytes);
    level
}

/// Returns the length of the encoding, and the levels that the value needs.
fn encode_form<T: Serialize + ?Sized>(
    level: Level,
    value: &T,
    bytes: &mut impl Write,
) -> (usize, Written) {
    // Cannot fail: memory accepts every write, the limit of the configuration applies to decoding,
    // and these types have no serializer that fails (no unsized sequences, no untagged enums).
    let write = || bincode::serde::encode_into_std_write(value, bytes, config());
    let (encoded, written) = level::write_form(level, write);
    (encoded.expect("encoding one of our own types into memory cannot fail"), written)
}

/// Decodes the output of [`encode`] for a type that never changes. The value may borrow from the
/// input. `what` names the record in errors.
pub fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8], what: &str) -> Result<T> {
    decode_form(Level::FIRST, bytes, what)
}

/// Decodes a value in the form of a level. The value may borrow from the input. `what` names the
/// record in errors.
pub fn decode_form<'a, T: Deserialize<'a>>(level: Level, bytes: &'a [u8], what: &str) -> Result<T> {
    draft::read(level, || decode_once(level, bytes, what))
}

fn decode_once<'a, T: Deserialize<'a>>(level: Level, bytes: &'a [u8], what: &str) -> Result<T> {
    if bytes.len() > RECORD_BYTES_MAX {
        return Err(Error::TooLarge {
            what: what.to_owned(),
            bytes: bytes.len(),
            limit: RECORD_BYTES_MAX,
        });
    }
    match decode_first(level, bytes, what)? {
        (value, []) => Ok(value),
        (_, rest) => Err(Error::corrupt(what, format!("{} bytes too many", rest.len()))),
    }
}

/// Decodes a value, and returns the bytes after it.
#[inline]
fn decode_first<'a, T: Deserialize<'a>>(
    level: Level,
    bytes: &'a [u8],
    what: &str,
) -> Result<(T, &'a [u8])> {
    let read = || bincode::serde::borrow_decode_from_slice(bytes, config());
    let (value, read) =
        level::read_form(level, read).map_err(|e| Error::corrupt(what, e.to_string()))?;
    Ok((value, &bytes[read..]))
}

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
    let write = || bincode::serde::encode_into_std_write(value, &mut output, config());
    level::write_form(level, write).0.map_err(io::Error::other)?;
    output.into_inner().map_err(IntoInnerError::into_error)?.finish()
}

/// For `#[serde(with)]`: sixteen bytes with the same encoding as an array of them, which serde
/// handles byte by byte at ten times the cost. For bincode only.
pub(crate) mod bytes16 {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8; 16], to: S) -> Result<S::Ok, S::Error> {
        let value = u128::from_le_bytes(*bytes);
        // bincode encodes integers with variable length, but a float as its eight bytes, whatever
        // number they represent.
        #[allow(clippy::cast_possible_truncation)]
        let halves = [value as u64, (value >> 64) as u64];
        halves.map(f64::from_bits).serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<[u8; 16], D::Error> {
        let [first, last] = <[f64; 2]>::deserialize(from)?.map(|half| u128::from(half.to_bits()));
        Ok((first | last << 64).to_le_bytes())
    }
}

/// Encodes a value with version and checksum in front.
pub fn seal<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::new();
    let level = encode_after(HEADER_BYTES, value, &mut bytes);
    write_header(level, &mut bytes);
    bytes
}

/// Encodes a value for a reader that supports forms up to a level. Fields of later levels are left
/// out. `None` if the value has other content that the reader cannot decode.
pub fn seal_for<T: Serialize + ?Sized>(reader: Level, value: &T) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut level = encode_after(HEADER_BYTES, value, &mut bytes);
    if level > reader {
        bytes.truncate(HEADER_BYTES);
        level = reader;
        if encode_form(reader, value, &mut bytes).1.readable > reader {
            return None;
        }
    }
    write_header(level, &mut bytes);
    Some(bytes)
}

/// Adds version and checksum in front of an encoded body in the form of a level.
pub fn seal_body(level: Level, body: &[u8]) -> Vec<u8> {
    seal_joined(level, &[], body)
}

/// Like [`seal_body`], for a body in two pieces.
pub(crate) fn seal_joined(level: Level, head: &[u8], rest: &[u8]) -> Vec<u8> {
    let mut bytes = [&[0; HEADER_BYTES], head, rest].concat();
    write_header(level, &mut bytes);
    bytes
}

fn write_header(level: Level, bytes: &mut [u8]) {
    bytes[0] = level.number();
    let sum = checksum(bytes[0], &bytes[HEADER_BYTES..]);
    bytes[1..HEADER_BYTES].copy_from_slice(&sum.to_le_bytes());
}

/// Checks version and checksum. Returns the body and the level of its form.
pub fn unseal_body<'a>(bytes: &'a [u8], what: &str) -> Result<(Level, &'a [u8])> {
    let Some((header, body)) = bytes.split_at_checked(HEADER_BYTES) else {
        return Err(Error::corrupt(what, format!("only {} bytes long", bytes.len())));
    };
    let sum = u64::from_le_bytes(header[1..].try_into().expect("nine bytes less one is eight"));
    if checksum(header[0], body) != sum {
        return Err(Error::corrupt(what, "its checksum does not match"));
    }
    Ok((Level::LATEST.allow(header[0], what)?, body))
}

/// Decodes the output of [`seal`].
pub fn unseal<T: DeserializeOwned>(bytes: &[u8], what: &str) -> Result<T> {
    let (level, body) = unseal_body(bytes, what)?;
    decode_form(level, body, what)
}

fn checksum(version: u8, body: &[u8]) -> u64 {
    xxh3_64(body) ^ u64::from(version).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// Hashes an encoded value. Called several times for each log entry, so it does not allocate memory
/// for small values, which most are.
pub fn hash_of<T: Serialize + ?Sized>(tag: u8, value: &T) -> u128 {
    hash_like(tag, tag, value)
}

/// Like [`hash_of`]. The value most likely has the form of the last one of its `group`, and is then
/// encoded once. The hash does not depend on the group.
pub(crate) fn hash_like<T: Serialize + ?Sized>(tag: u8, group: u8, value: &T) -> u128 {
    thread_local! {
        static SCRATCH: RefCell<(Scratch<[u8; 1024]>, [Level; 16])> =
            const { RefCell::new((Scratch { bytes: [0; 1024], length: 0 }, [Level::FIRST; 16])) };
    }
    SCRATCH.with_borrow_mut(|(scratch, forms)| {
        let level = &mut forms[usize::from(group % 16)];
        loop {
            let complete = scratch.fill(*level, value);
            if std::mem::replace(level, complete) == complete {
                break;
            }
        }
        let mut long = Vec::new();
        let bytes = scratch.bytes.get_mut(..=scratch.length).unwrap_or_else(|| {
            long.resize(scratch.length + 1, 0);
            encode_form(*level, value, &mut &mut long[..]);
            &mut long
        });
        // The last byte is the number of the level; see `encode`.
        bytes[scratch.length] = level.number();
        hash128(tag, &bytes[..scratch.length + usize::from(*level > Level::FIRST)])
    })
}

/// A buffer that only counts the bytes beyond its end. It never fails, so the compiler removes the
/// check for an error after each field.
struct Scratch<B> {
    bytes: B,
    length: usize,
}

impl<B: AsMut<[u8]>> Scratch<B> {
    /// Replaces the content by a value in the form of a level. Returns [`Written::complete`].
    #[inline(always)]
    fn fill<T: Serialize + ?Sized>(&mut self, level: Level, value: &T) -> Level {
        self.length = 0;
        let write = || bincode::serde::encode_into_writer(value, self, config());
        let (encoded, written) = level::write_form(level, write);
        encoded.expect("see `encode_form`");
        written.complete
    }
}

impl<B: AsMut<[u8]>> bincode::enc::write::Writer for Scratch<B> {
    #[inline(always)]
    fn write(&mut self, bytes: &[u8]) -> Result<(), bincode::error::EncodeError> {
        let start = self.length;
        self.length += bytes.len();
        if let Some(room) = self.bytes.as_mut().get_mut(start..self.length) {
            room.copy_from_slice(bytes);
        }
        Ok(())
    }
}

/// A 128-bit hash of a tagged value, for the state hash. Equal in all builds and on all machines.
pub fn hash128(tag: u8, bytes: &[u8]) -> u128 {
    xxh3_128_with_seed(bytes, u64::from(tag))
}

/// A 64-bit hash of a tagged value, for the filters of the history. Equal in all builds and on all
/// machines.
pub fn hash64(tag: u8, bytes: &[u8]) -> u64 {
    xxh3_64_with_seed(bytes, u64::from(tag))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{disk::Since, model::OrderLine};

    #[derive(PartialEq, Serialize, Deserialize)]
    struct Later(#[serde(with = "Since::<2>")] u8);

    #[test]
    fn hashes_are_stable_for_every_length() {
        assert_eq!(hash128(1, b"pygmy"), 0x78a3_28ee_c156_375a_acc6_d013_ff0a_a8c7);
        assert_ne!(hash128(1, b"pygmy"), hash128(2, b"pygmy"));
        for length in [0, 1, 200, 250, 251, 1018, 1019, 1020, 1021, 1022, 2000] {
            let text = "t".repeat(length);
            let value = (7u64, text.as_str(), "after it");
            assert_eq!(hash_of(3, &value), hash128(3, &encode(&value)), "{length}");
        }
    }

    #[test]
    fn sealed_record_has_stable_bytes() {
        let sealed = seal(&(7u64, "books".to_owned()));
        assert_eq!(sealed[0], Level::FIRST.number());
        assert_eq!(&sealed[HEADER_BYTES..], &[7, 5, b'b', b'o', b'o', b'k', b's']);
        assert_eq!(unseal::<(u64, String)>(&sealed, "test").unwrap(), (7, "books".to_owned()));
    }

    #[test]
    fn bytes16_has_encoding_of_array() {
        #[derive(Debug, PartialEq, Serialize, Deserialize)]
        struct Quick(u64, #[serde(with = "bytes16")] [u8; 16], u64);
        // As floats, the last two are a signaling and a quiet NaN.
        let patterns = [0u128, 1, u128::MAX, 0x7ff0_0000_0000_0001 << 64 | 0xfff4_0000_0000_0000];
        let mixed = patterns.map(u128::to_le_bytes).into_iter().chain([*b"0123456789abcdef"]);
        for bytes in mixed {
            let encoded = encode(&Quick(7, bytes, 9));
            assert_eq!(encoded, encode(&(7u64, bytes, 9u64)));
            assert_eq!(decode::<Quick>(&encoded, "it").unwrap(), Quick(7, bytes, 9));
            assert!(decode::<Quick>(&encoded[..9], "it").unwrap_err().is_damage());
        }
    }

    #[test]
    fn flipped_bit_and_truncation_are_detected() {
        let sealed = seal(&(1u64, vec![1u32, 2, 3], "title".to_owned()));
        for bit in 0..sealed.len() * 8 {
            let mut damaged = sealed.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert!(unseal::<(u64, Vec<u32>, String)>(&damaged, "test").is_err(), "bit {bit}");
        }
        for end in 0..sealed.len() {
            assert!(unseal::<(u64, Vec<u32>, String)>(&sealed[..end], "test").is_err());
        }
    }

    #[test]
    fn trailing_bytes_and_unknown_versions_are_refused() {
        let mut body = encode(&5u64);
        body.push(0);
        let error = unseal::<u64>(&seal_body(Level::FIRST, &body), "test").unwrap_err();
        assert!(error.to_string().contains("too many"), "{error}");

        let mut newer = seal(&5u64);
        write_header(Level::new(99), &mut newer);
        let error = unseal::<u64>(&newer, "test").unwrap_err();
        assert!(matches!(error, Error::UnknownFormat { version: 99, .. }), "{error}");
    }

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
    fn appended_value_equals_its_record() {
        for value in [(5u8, Later(0)), (5, Later(7))] {
            let mut bytes = vec![9];
            let level = encode_into(&value, &mut bytes);
            assert_eq!(Record { level, bytes: bytes.split_off(1) }, Record::of(&value));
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

    #[test]
    fn false_length_does_not_allocate() {
        // A vector with a length of 2^60 and no elements.
        let mut body = vec![253];
        body.extend_from_slice(&(1u64 << 60).to_le_bytes());
        assert!(decode::<Vec<u64>>(&body, "test").is_err());
        assert!(decode::<String>(&body, "test").is_err());
    }
}

//! The encoding of values, on disk and between members. The only file that names bincode.
//!
//! Decoding refuses trailing bytes, and lengths over [`RECORD_BYTES_MAX`]. It never panics, and
//! allocates no more than the input justifies. The files in `codec/` seal, compress and hash what
//! this one encodes.

pub(crate) mod bytes16;
mod hash;
mod pack;
mod seal;

use std::io::{self, Read, Write};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

pub(crate) use self::{
    hash::{hash_like, hash64},
    seal::seal_joined,
};
pub use self::{
    hash::{hash_of, hash128},
    pack::Packer,
    seal::{HEADER_BYTES, seal, seal_body, seal_for, unseal, unseal_body},
};
use super::{
    Level, draft,
    level::{self, Written},
};
use crate::{Error, Result};

/// The largest record that decoders accept, in bytes. Larger values are split before they are
/// encoded.
///
/// The largest record is a chunk of orders that all have the most lines and the longest titles.
pub const RECORD_BYTES_MAX: usize = 256 << 20;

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
    if encode_form(Level::FIRST, value, bytes).complete == Level::FIRST {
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

/// Appends a value in the form of a level. Returns the levels that the value needs.
fn encode_form<T: Serialize + ?Sized>(level: Level, value: &T, bytes: &mut Vec<u8>) -> Written {
    // Cannot fail: memory accepts every write, the limit of the configuration applies to decoding,
    // and these types have no serializer that fails (no unsized sequences, no untagged enums).
    let write = || bincode::serde::encode_into_writer(value, Appender(bytes), config());
    let (encoded, written) = level::write_form(level, write);
    encoded.expect("encoding one of our own types into memory cannot fail");
    written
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

fn encode_stream<T: Serialize + ?Sized>(
    level: Level,
    value: &T,
    output: &mut impl Write,
) -> io::Result<()> {
    let write = || bincode::serde::encode_into_std_write(value, output, config());
    level::write_form(level, write).0.map(drop).map_err(io::Error::other)
}

fn decode_stream<T: DeserializeOwned>(level: Level, input: &mut impl Read) -> io::Result<T> {
    let read = || bincode::serde::decode_from_std_read(input, config());
    level::read_form(level, read).map_err(io::Error::other)
}

/// Appends to a vector. It never fails, so the compiler removes the check for an error after each
/// field.
struct Appender<'a>(&'a mut Vec<u8>);

impl bincode::enc::write::Writer for Appender<'_> {
    #[inline(always)]
    fn write(&mut self, bytes: &[u8]) -> Result<(), bincode::error::EncodeError> {
        self.0.extend_from_slice(bytes);
        Ok(())
    }
}

/// A buffer that only counts the bytes beyond its end. Like [`Appender`], it never fails.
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Since;

    #[derive(PartialEq, Serialize, Deserialize)]
    pub(super) struct Later(#[serde(with = "Since::<2>")] pub(super) u8);

    #[test]
    fn appended_value_equals_its_record() {
        for value in [(5u8, Later(0)), (5, Later(7))] {
            let mut bytes = vec![9];
            let level = encode_into(&value, &mut bytes);
            assert_eq!(Record { level, bytes: bytes.split_off(1) }, Record::of(&value));
        }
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

//! Puts a version and a checksum in front of an encoded value.
//!
//! A sealed record is `version: u8 | checksum: u64 LE (XXH3 of version and body) | body`. The
//! version is the [`Level`] of the body's form. Unknown versions and wrong checksums are refused.

use serde::{Serialize, de::DeserializeOwned};
use xxhash_rust::xxh3::xxh3_64;

use super::{decode_form, encode_after, encode_form};
use crate::{Error, Result, disk::Level};

/// Bytes before the body of a sealed record.
pub const HEADER_BYTES: usize = 9;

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
        if encode_form(reader, value, &mut bytes).readable > reader {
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

#[cfg(test)]
mod tests {
    use super::{super::encode, *};

    #[test]
    fn sealed_record_has_stable_bytes() {
        let sealed = seal(&(7u64, "books".to_owned()));
        assert_eq!(sealed[0], Level::FIRST.number());
        assert_eq!(&sealed[HEADER_BYTES..], &[7, 5, b'b', b'o', b'o', b'k', b's']);
        assert_eq!(unseal::<(u64, String)>(&sealed, "test").unwrap(), (7, "books".to_owned()));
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
}

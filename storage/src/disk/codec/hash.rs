//! The hashes of values, for the state hash and for the filters of the history.

use std::cell::RefCell;

use serde::Serialize;
use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128_with_seed};

use super::{Scratch, encode_form};
use crate::disk::Level;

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
            long.reserve_exact(scratch.length + 1);
            encode_form(*level, value, &mut long);
            long.push(0);
            &mut long
        });
        // The last byte is the number of the level; see `encode`.
        bytes[scratch.length] = level.number();
        hash128(tag, &bytes[..scratch.length + usize::from(*level > Level::FIRST)])
    })
}

/// A 128-bit hash of a tagged value, for the state hash. Equal in all builds and on all machines.
pub fn hash128(tag: u8, bytes: &[u8]) -> u128 {
    xxh3_128_with_seed(bytes, u64::from(tag))
}

/// A 64-bit hash of a tagged value, for the filters of the history. Equal in all builds and on all
/// machines.
pub(crate) fn hash64(tag: u8, bytes: &[u8]) -> u64 {
    xxh3_64_with_seed(bytes, u64::from(tag))
}

#[cfg(test)]
mod tests {
    use super::{super::encode, *};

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
}

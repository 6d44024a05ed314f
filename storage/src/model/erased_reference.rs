//! The stand-in for an erased reference: `erased-` and two hashes of the reference.
//!
//! Without it, the retry of a sale would be booked again after an erasure. The hashes are the keys
//! by which indexes and filters find the reference, so a search needs no second look-up. A stand-in
//! keeps the prefix of a shop, as in `north:erased-…`, because the prefix says who has the order.

use crate::disk::codec;

const MARK: &str = "erased-";
const HASH_DIGITS: usize = 16;

/// The keys of a reference.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Hashes {
    pub(super) in_index: u64,
    pub(super) in_filters: u64,
}

/// The parts of a stand-in.
pub(super) struct StandIn<'a> {
    /// With its colon, or empty.
    prefix: &'a str,
    pub(super) hashes: Hashes,
}

impl Hashes {
    /// The key in the index. It is cryptographic, because clients choose references.
    pub(super) fn for_index(reference: &str) -> u64 {
        let hash = blake3::hash(reference.as_bytes());
        u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("it has 32 bytes"))
    }

    pub(super) fn for_filters(reference: &str) -> u64 {
        codec::hash64(3, reference.as_bytes())
    }

    fn of(reference: &str) -> Self {
        Self { in_index: Self::for_index(reference), in_filters: Self::for_filters(reference) }
    }
}

impl<'a> StandIn<'a> {
    /// `None` for an ordinary reference.
    #[inline]
    pub(super) fn parse(text: &'a str) -> Option<Self> {
        let start = text.len().checked_sub(MARK.len() + 2 * HASH_DIGITS)?;
        let (prefix, rest) = text.split_at_checked(start)?;
        let (in_index, in_filters) = rest.strip_prefix(MARK)?.split_at_checked(HASH_DIGITS)?;
        let number = |digits| u64::from_str_radix(digits, 16).ok();
        let hashes = Hashes { in_index: number(in_index)?, in_filters: number(in_filters)? };
        (prefix.is_empty() || prefix.ends_with(':')).then_some(Self { prefix, hashes })
    }
}

/// The start of a reference up to its first colon, with the colon.
pub(crate) fn prefix_of(reference: &str) -> Option<&str> {
    reference.get(..=reference.find(':')?)
}

/// The stand-in for a reference that begins with `prefix`. A stand-in stays as it is.
pub(crate) fn stand_in(reference: &str, prefix: Option<&str>) -> String {
    if is_stand_in(reference) {
        return reference.to_owned();
    }
    let Hashes { in_index, in_filters } = Hashes::of(reference);
    format!("{}{MARK}{in_index:016x}{in_filters:016x}", prefix.unwrap_or_default())
}

pub(crate) fn is_stand_in(text: &str) -> bool {
    StandIn::parse(text).is_some()
}

/// Whether a stored text is the stand-in for a reference. The prefixes are compared, so that no
/// shop can send a stand-in for the reference of another one.
pub(crate) fn stands_for(stored: &str, reference: &str) -> bool {
    StandIn::parse(stored)
        .is_some_and(|it| reference.starts_with(it.prefix) && it.hashes == Hashes::of(reference))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{reference_hash, reference_key};

    #[test]
    fn stand_in_has_keys_of_its_reference() {
        let reference = "north:ada@example.com";
        for prefix in [None, prefix_of(reference)] {
            let erased = stand_in(reference, prefix);
            assert!(!erased.contains("ada@") && stands_for(&erased, reference), "{erased}");
            assert!(!stands_for(&erased, "north:bob@example.com"));
            assert_eq!(reference_hash(&erased), reference_hash(reference));
            assert_eq!(reference_key(&erased), reference_key(reference));
            assert_eq!(stand_in(&erased, None), erased);
        }
        assert!(!stands_for(&stand_in(reference, Some("south:")), reference));
        assert!(!is_stand_in(&"ä".repeat(40)));
    }
}

//! A split-block Bloom filter: a set that answers "certainly not" or "maybe".
//!
//! The layout is that of Parquet. The upper half of a key selects a block of 256 bits. The lower
//! half sets one bit in each of the block's eight words, so that a lookup reads one cache line.
//! With 16 bits for each key, one lookup in a thousand is a false positive.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

const BLOCK_WORDS: usize = 8;
const BLOCK_BYTES: usize = BLOCK_WORDS * 4;
/// Keys for each block: 16 bits each.
const BLOCK_KEYS: usize = 16;
/// Odd numbers that derive eight hashes from one. Part of the format.
const SALTS: [u32; BLOCK_WORDS] = [
    0x47b6_137b,
    0x4497_4d91,
    0x8824_ad5b,
    0xa2b7_289d,
    0x7054_95c7,
    0x2df1_424b,
    0x9efc_4947,
    0x5c6b_fb31,
];

type Block = [u32; BLOCK_WORDS];

/// A Bloom filter. The keys must be hashes.
#[derive(Clone, PartialEq, Eq)]
pub struct Filter {
    /// At least one.
    blocks: Box<[Block]>,
}

impl Filter {
    /// The filter of these keys. It does not depend on their order.
    pub fn of(mut keys: Vec<u64>) -> Self {
        // Duplicates take no space.
        keys.sort_unstable();
        keys.dedup();
        let count = keys.len().div_ceil(BLOCK_KEYS).max(1);
        let mut filter = Self { blocks: vec![Block::default(); count].into() };
        for key in keys {
            let block = filter.block_of(key);
            for (word, bit) in filter.blocks[block].iter_mut().zip(bits(key)) {
                *word |= bit;
            }
        }
        filter
    }

    /// Whether the set may contain a key. `false` is certain.
    pub fn may_contain(&self, key: u64) -> bool {
        self.blocks[self.block_of(key)].iter().zip(bits(key)).all(|(word, bit)| word & bit != 0)
    }

    pub(crate) fn is_empty(&self) -> bool {
        *self.blocks == [Block::default()]
    }

    /// Bytes in memory and on disk.
    pub fn bytes(&self) -> usize {
        self.blocks.len() * BLOCK_BYTES
    }

    /// The block of a key: its upper half, scaled to the number of blocks.
    fn block_of(&self, key: u64) -> usize {
        let scaled = u128::from(key >> 32) * self.blocks.len() as u128;
        usize::try_from(scaled >> 32).expect("less than a length in memory")
    }
}

/// One bit for each word of a block.
fn bits(key: u64) -> impl Iterator<Item = u32> {
    let half = (key & 0xffff_ffff) as u32;
    SALTS.into_iter().map(move |salt| 1 << (half.wrapping_mul(salt) >> 27))
}

impl fmt::Debug for Filter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Filter({} bytes)", self.bytes())
    }
}

impl Serialize for Filter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let bytes: Vec<u8> = self.blocks.iter().flatten().flat_map(|w| w.to_le_bytes()).collect();
        serializer.serialize_bytes(&bytes)
    }
}

impl<'de> Deserialize<'de> for Filter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(BytesVisitor)
    }
}

struct BytesVisitor;

impl de::Visitor<'_> for BytesVisitor {
    type Value = Filter;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "blocks of {BLOCK_BYTES} bytes, at least one")
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Filter, E> {
        let (blocks, rest) = bytes.as_chunks::<BLOCK_BYTES>();
        if blocks.is_empty() || !rest.is_empty() {
            return Err(E::invalid_length(bytes.len(), &self));
        }
        let block = |bytes: &[u8; BLOCK_BYTES]| {
            let (words, _) = bytes.as_chunks::<4>();
            std::array::from_fn(|n| u32::from_le_bytes(words[n]))
        };
        Ok(Filter { blocks: blocks.iter().map(block).collect() })
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::disk::codec;

    #[test]
    fn filter_has_few_false_positives() {
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
        for count in [0, 1, 16, 17, 500, 2048, 20_000] {
            let keys: Vec<u64> = (0..count).map(|_| random.random()).collect();
            let filter = Filter::of([&keys[..], &keys[..]].concat());
            assert!(filter.bytes() <= 2 * keys.len() + BLOCK_BYTES);
            assert!(keys.iter().all(|key| filter.may_contain(*key)));
            let wrong = (0..100_000).filter(|_| filter.may_contain(random.random())).count();
            assert!(wrong < 200, "{count} keys: {wrong} of 100,000 are found wrongly");
        }
    }

    #[test]
    fn filter_of_wrong_length_is_refused() {
        let encoded = codec::encode(&Filter::of(vec![7]));
        assert_eq!(encoded.len(), 1 + BLOCK_BYTES);
        assert_eq!(codec::decode::<Filter>(&encoded, "test").unwrap(), Filter::of(vec![7]));
        for bytes in [&encoded[..BLOCK_BYTES], &[0]] {
            let mut short = bytes.to_vec();
            short[0] = u8::try_from(bytes.len() - 1).unwrap();
            assert!(codec::decode::<Filter>(&short, "test").is_err(), "{short:?}");
        }
    }
}

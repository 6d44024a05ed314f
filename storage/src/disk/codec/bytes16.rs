//! For `#[serde(with)]`: sixteen bytes with the same encoding as an array of them, which serde
//! handles byte by byte at ten times the cost. For bincode only.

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

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use crate::disk::codec::{bytes16, decode, encode};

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
}

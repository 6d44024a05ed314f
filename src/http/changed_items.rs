//! The header in which a node tells a facade which items a write has changed. Without it, a write
//! whose reply does not show them all would empty the cache.

use bytes::Bytes;
use http::{HeaderName, HeaderValue};

pub const HEADER: HeaderName = HeaderName::from_static("pygmy-items");

/// Keeps the header within the buffers of proxies.
const BYTES_MAX: usize = 1024;

/// The numbers with commas between them; `None` if they are too many.
pub fn encode(items: impl Iterator<Item = u64>) -> Option<HeaderValue> {
    let mut text = String::with_capacity(32);
    for item in items {
        text += if text.is_empty() { "" } else { "," };
        text += itoa::Buffer::new().format(item);
        if text.len() > BYTES_MAX {
            return None;
        }
    }
    HeaderValue::from_maybe_shared(Bytes::from(text)).ok()
}

pub fn decode(value: &HeaderValue) -> Option<Vec<u64>> {
    value.to_str().ok()?.split_terminator(',').map(|item| item.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_is_complete_or_absent() {
        for items in [vec![], vec![7], vec![7, u64::MAX]] {
            assert_eq!(decode(&encode(items.iter().copied()).unwrap()), Some(items));
        }
        assert_eq!(encode(0..), None);
        assert_eq!(decode(&HeaderValue::from_static("7,x")), None);
    }
}

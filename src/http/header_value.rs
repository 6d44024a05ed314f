//! Makes and checks the header values that each request has.

use bytes::Bytes;
use http::HeaderValue;

/// Whether all bytes are visible ASCII. Without an early end, many are compared at once.
pub(crate) fn is_visible(bytes: &[u8]) -> bool {
    bytes.iter().fold(true, |all, byte| all & byte.is_ascii_graphic())
}

/// A number, in one allocation. `HeaderValue::from` and `format!` need more.
pub fn number(number: u64) -> HeaderValue {
    number_between("", number, "")
}

/// A number between two texts of visible ASCII.
#[inline]
pub fn number_between(before: &'static str, number: u64, after: &'static str) -> HeaderValue {
    let mut digits = itoa::Buffer::new();
    let digits = digits.format(number);
    let text = String::with_capacity(before.len() + digits.len() + after.len());
    let text = Bytes::from(text + before + digits + after);
    HeaderValue::from_maybe_shared(text).expect("visible ASCII is a header value")
}

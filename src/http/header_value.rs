//! Header values with a number, in one allocation. `HeaderValue::from` and `format!` need more.

use bytes::Bytes;
use http::HeaderValue;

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

//! `Prefer: return=minimal` (RFC 7240, section 4.2): a write's reply without the written object.
//!
//! It applies to the successful replies that have an `ETag`. Their body is an object that the
//! client can read again. Errors, the results of a batch and the secret of a new token have none.

use axum::{body::Body, response::Response};
use http::{
    HeaderMap, HeaderName, HeaderValue, StatusCode,
    header::{CONTENT_LENGTH, CONTENT_TYPE, ETAG},
};

pub const PREFER: HeaderName = HeaderName::from_static("prefer");
const APPLIED: HeaderName = HeaderName::from_static("preference-applied");

/// Whether a request prefers a minimal reply. Of several preferences `return`, the first counts.
pub fn is_minimal(headers: &HeaderMap) -> bool {
    let lines = headers.get_all(PREFER).into_iter().filter_map(|line| line.to_str().ok());
    let wanted = lines.flat_map(preferences).find_map(|preference| {
        let (name, value) = preference.split(';').next()?.split_once('=')?;
        name.trim().eq_ignore_ascii_case("return").then_some(value.trim())
    });
    matches!(wanted, Some("minimal" | "\"minimal\""))
}

/// Splits a line at the commas outside of quotes.
fn preferences(line: &str) -> impl Iterator<Item = &str> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    line.split(move |letter| {
        is_quoted ^= letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && is_quoted && !is_escaped;
        letter == ',' && !is_quoted
    })
}

/// Removes the object from the reply to a write.
pub(crate) fn minimize(response: &mut Response) {
    if !response.status().is_success() || !response.headers().contains_key(ETAG) {
        return;
    }
    if response.status() == StatusCode::OK {
        *response.status_mut() = StatusCode::NO_CONTENT;
    }
    *response.body_mut() = Body::empty();
    let headers = response.headers_mut();
    headers.remove(CONTENT_TYPE);
    headers.remove(CONTENT_LENGTH);
    headers.insert(APPLIED, HeaderValue::from_static("return=minimal"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn prefers(lines: &[&'static str]) -> bool {
        is_minimal(&lines.iter().map(|line| (PREFER, HeaderValue::from_static(line))).collect())
    }

    #[test]
    fn minimal_is_found_among_other_preferences() {
        assert!(prefers(&["return=minimal"]));
        assert!(prefers(&["wait=10, Return = \"minimal\"; x=y"]));
        assert!(prefers(&["respond-async", "x=\"a\\\"\",return=minimal,return=representation"]));
    }

    #[test]
    fn other_preferences_keep_the_body() {
        assert!(!prefers(&[]));
        assert!(!prefers(&["return=representation", "return=minimal"]));
        assert!(!prefers(&["x=\"a,return=minimal,b\""]));
        assert!(!prefers(&["x; return=minimal", "return", "return=minimalist"]));
    }
}

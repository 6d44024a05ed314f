//! The request headers of writes: the idempotency key and the timeout.

use std::time::Duration;

use http::HeaderMap;
use pygmy_client::api::{IDEMPOTENCY_KEY_BYTES_MAX, header};

use crate::{
    header_value::is_visible,
    problem::{ApiError, Code},
};

/// The idempotency key of a request.
pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<&str>, ApiError> {
    let mut values = headers.get_all(header::IDEMPOTENCY_KEY).iter();
    let Some(value) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        // It is unknown which of them a retry would carry.
        let detail = "The Idempotency-Key is given more than once.";
        return Err(ApiError::new(Code::Malformed, detail)
            .error("Idempotency-Key", "is given more than once"));
    }
    match str::from_utf8(value.as_bytes()) {
        Ok(key) if is_idempotency_key(key) => Ok(Some(key)),
        Ok(_) | Err(_) => Err(ApiError::new(
            Code::Malformed,
            "The Idempotency-Key must be 1 to 255 visible ASCII characters.",
        )
        .error("Idempotency-Key", "is not 1 to 255 visible ASCII characters")),
    }
}

/// The idempotency key of a write that has no other keys. A retry must have one.
pub fn write_key(headers: &HeaderMap) -> Result<Option<&str>, ApiError> {
    let key = idempotency_key(headers)?;
    if key.is_none() && headers.contains_key(header::RETRY_SINCE) {
        let detail = "Pygmy-Retry-Since needs the Idempotency-Key of the first attempt.";
        return Err(ApiError::new(Code::Malformed, detail).error("Idempotency-Key", "is missing"));
    }
    Ok(key)
}

/// Whether a string is valid as an idempotency key.
pub fn is_idempotency_key(text: &str) -> bool {
    (1..=IDEMPOTENCY_KEY_BYTES_MAX).contains(&text.len()) && is_visible(text.as_bytes())
}

/// The timeout of a write: what the request asks for, and at most `max`.
pub fn timeout(headers: &HeaderMap, max: Duration) -> Result<Duration, ApiError> {
    let Some(value) = headers.get(header::TIMEOUT_MS) else { return Ok(max) };
    match value.to_str().ok().and_then(|text| text.parse().ok()) {
        Some(millis) => Ok(max.min(Duration::from_millis(millis))),
        None => {
            let detail = "is not a number of milliseconds";
            Err(ApiError::new(Code::Malformed, format!("Pygmy-Timeout-Ms {detail}."))
                .error("Pygmy-Timeout-Ms", detail))
        }
    }
}

//! Replies, with the headers that the checks use.

use bytes::Bytes;
use http::{HeaderMap, HeaderName, header};
use pygmy_client::api::{ProblemDetails, header as names};
use serde::de::DeserializeOwned;

use crate::history::LogIndex;

/// A reply.
#[derive(Debug, Clone, Default)]
pub struct Reply {
    /// The HTTP status.
    pub status: u16,
    /// `Pygmy-Index`.
    pub index: Option<LogIndex>,
    /// Whether the reply has a `Pygmy-Node`.
    pub has_node: bool,
    /// Whether the reply has an `X-Request-Id`.
    pub has_request_id: bool,
    /// Whether `Idempotent-Replayed` is `true`.
    pub replayed: bool,
    /// `Pygmy-Staleness-Ms`.
    pub staleness_ms: Option<u64>,
    /// Whether the reply has a `Retry-After`.
    pub has_retry_after: bool,
    /// Whether the content type is `application/problem+json`.
    pub is_problem: bool,
    /// `Idempotency-Key`.
    pub key: Option<String>,
    /// `Pygmy-Retry-Since`.
    pub retry_since: Option<LogIndex>,
    /// Whether a facade has sent it, after any number of attempts.
    pub is_from_facade: bool,
    /// The body.
    pub body: Bytes,
}

impl Reply {
    pub(super) fn new(status: u16, headers: &HeaderMap, body: Bytes) -> Self {
        let text = |name: HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
        Self {
            status,
            index: text(names::INDEX).and_then(|value| value.parse().ok()),
            has_node: headers.contains_key(names::NODE),
            has_request_id: headers.contains_key(names::REQUEST_ID),
            replayed: text(names::IDEMPOTENT_REPLAYED) == Some("true"),
            staleness_ms: text(names::STALENESS_MS).and_then(|value| value.parse().ok()),
            has_retry_after: headers.contains_key(header::RETRY_AFTER),
            is_problem: text(header::CONTENT_TYPE)
                .is_some_and(|value| value.starts_with("application/problem+json")),
            key: text(names::IDEMPOTENCY_KEY).map(str::to_owned),
            retry_since: text(names::RETRY_SINCE).and_then(|value| value.parse().ok()),
            is_from_facade: false,
            body,
        }
    }

    /// Decodes the body from JSON.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        serde_json::from_slice(&self.body)
    }

    /// Whether the node refused the request with the code `overloaded`.
    pub fn is_overload(&self) -> bool {
        self.status == 503
            && self.json::<ProblemDetails>().is_ok_and(|problem| problem.code == "overloaded")
    }
}

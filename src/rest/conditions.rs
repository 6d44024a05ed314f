//! Conditional requests (RFC 9110, section 13).
//!
//! The version of an object is the log index of its last change, and the `ETag` is the version in
//! quotes. One rule differs from the RFC, in which a weak tag in `If-Match` never matches: here it
//! means its version. Proxies that compress replies make their tags weak or append the encoding,
//! and their clients could not change anything otherwise. The version does not depend on the
//! encoding of the reply.

use std::time::Instant;

use axum::response::{IntoResponse, Response};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{ETAG, IF_MATCH, IF_NONE_MATCH},
};
use pygmy_http::{
    endpoints::Mark,
    head::RequestHead,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{model::Precondition, query::View};

use serde::Serialize;

use crate::{
    node_api::{Api, ReadPoint},
    render::etag,
};

/// The condition of `If-Match`.
#[derive(Debug, PartialEq, Eq)]
enum Condition {
    /// `*`: the object exists.
    Any,
    /// The object has one of these versions. Tags that are not versions match nothing and are left
    /// out.
    Versions(Vec<u64>),
}

impl Api {
    /// The precondition of a write. `If-None-Match: *` is allowed if the request is `creatable`.
    /// `version` returns the version of the object in a view.
    pub(super) async fn precondition(
        &self,
        headers: &HeaderMap,
        creatable: bool,
        version: impl FnOnce(&View) -> Option<u64>,
    ) -> Result<Precondition, ApiError> {
        let none_match = headers.get(IF_NONE_MATCH).map(HeaderValue::as_bytes);
        let mut versions = match (if_match(headers)?, none_match) {
            (None, None) => return Ok(Precondition::None),
            (None, Some(b"*")) if creatable => return Ok(Precondition::Absent),
            (None, Some(_)) => {
                return Err(refusal(
                    "If-None-Match",
                    "can only be *, and only on a request that creates an object",
                ));
            }
            (Some(_), Some(_)) => {
                return Err(refusal("If-Match", "cannot be combined with If-None-Match"));
            }
            (Some(Condition::Any), None) => return Ok(Precondition::Exists),
            (Some(Condition::Versions(versions)), None) => versions,
        };
        versions.sort_unstable();
        if let [first, .., last] = versions.as_slice()
            && first != last
        {
            // A command carries one version: the newest of the list that the object can have had.
            // A retry with the same idempotency key finds the same one.
            let deadline = Instant::now() + self.timeout(headers)?;
            let reply = self.read_until(Freshness::Linearizable, deadline).await?;
            let current = version(&reply.view).unwrap_or(u64::MAX);
            let possible = versions.iter().rfind(|version| **version <= current);
            return Ok(Precondition::Version(*possible.unwrap_or(last)));
        }
        // Without a valid tag the condition must fail: no object ever has the version u64::MAX.
        Ok(Precondition::Version(versions.first().copied().unwrap_or(u64::MAX)))
    }

    /// The version that the order or reservation of a write must have. Without `If-Match`, the
    /// object must exist, too. `If-None-Match` is ignored, as it always was.
    pub(super) async fn required_version(
        &self,
        headers: &HeaderMap,
        version: impl FnOnce(&View) -> Option<u64>,
    ) -> Result<Option<u64>, ApiError> {
        if !headers.contains_key(IF_MATCH) {
            return Ok(None);
        }
        Ok(match Box::pin(self.precondition(headers, false, version)).await? {
            Precondition::Version(version) => Some(version),
            Precondition::None | Precondition::Exists | Precondition::Absent => None,
        })
    }
}

/// The error for a write that names versions in `If-Match`, but has no object with a version. The
/// client relies on a condition that cannot hold.
pub(super) fn unversioned(head: &RequestHead, headers: &HeaderMap) -> Option<ApiError> {
    head.has_if_match.then(|| &headers[IF_MATCH]).filter(|tags| *tags != "*")?;
    let endpoint = head.found.endpoint;
    let is_refused =
        endpoint.writes() && !endpoint.is(Mark::Versioned) && !endpoint.is(Mark::Legacy);
    let detail = "This request changes no object with a version. Send it without If-Match.";
    is_refused.then(|| ApiError::new(Code::VersionMismatch, detail))
}

impl ReadPoint {
    /// The reply with an object of this version, by the conditions of the request.
    pub(super) fn versioned<T: Serialize>(
        &self,
        headers: &HeaderMap,
        version: u64,
        body: impl FnOnce() -> T,
    ) -> Response {
        if let Err(error) = check_match(headers, version) {
            return self.error(error);
        }
        let mut response = match none_match(headers, version) {
            true => self.with_headers(StatusCode::NOT_MODIFIED.into_response()),
            false => self.json(&body()),
        };
        response.headers_mut().insert(ETAG, etag(version));
        response
    }
}

/// Refuses a read whose `If-Match` does not name this version.
fn check_match(headers: &HeaderMap, version: u64) -> Result<(), ApiError> {
    match if_match(headers)? {
        Some(Condition::Versions(versions)) if !versions.contains(&version) => {
            let detail =
                format!("The current version is {version}. If-Match names other versions only.");
            Err(ApiError::new(Code::VersionMismatch, detail).current_version(version))
        }
        Some(Condition::Any | Condition::Versions(_)) | None => Ok(()),
    }
}

/// Whether `If-None-Match` of a read names this version.
fn none_match(headers: &HeaderMap, version: u64) -> bool {
    let names = |tag: &str| {
        // `If-None-Match` uses the weak comparison (RFC 9110, section 13.1.2).
        let tag = tag.strip_prefix("W/").unwrap_or(tag);
        let tag = tag.strip_prefix('"').and_then(|tag| tag.strip_suffix('"'));
        tag.and_then(version_in) == Some(version)
    };
    headers
        .get_all(IF_NONE_MATCH)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .any(|text| text.split(',').map(str::trim).any(|tag| tag == "*" || names(tag)))
}

/// Parses all lines of `If-Match`, each with any number of tags.
fn if_match(headers: &HeaderMap) -> Result<Option<Condition>, ApiError> {
    let mut lines = headers.get_all(IF_MATCH).iter().peekable();
    if lines.peek().is_none() {
        return Ok(None);
    }
    let texts: Option<Vec<&str>> = lines.map(|line| line.to_str().ok()).collect();
    let text = texts.map(|texts| texts.join(",")).unwrap_or_default();
    let condition = match text.trim() {
        "*" => Some(Condition::Any),
        text => versions(text).map(Condition::Versions),
    };
    let wrong = || refusal("If-Match", "must be * or versions in quotes, separated by commas");
    condition.map(Some).ok_or_else(wrong)
}

/// The versions in a list of at least one entity tag. `None` if the list is malformed.
fn versions(mut text: &str) -> Option<Vec<u64>> {
    const SEPARATORS: [char; 3] = [' ', '\t', ','];
    let mut versions = Vec::new();
    loop {
        text = text.trim_start_matches(SEPARATORS);
        let tag = text.strip_prefix("W/").unwrap_or(text).strip_prefix('"')?;
        let (tag, rest) = tag.split_once('"').filter(|(tag, _)| !tag.is_empty())?;
        versions.extend(version_in(tag));
        text = rest.trim_matches(SEPARATORS);
        if text.is_empty() {
            return Some(versions);
        }
        if !rest.trim_start_matches([' ', '\t']).starts_with(',') {
            return None;
        }
    }
}

/// The version that an entity tag names. Only the exact text that an `ETag` has counts: "05" is not
/// version 5. Apache appends the encoding to the tags of replies that it compresses: "5-gzip".
fn version_in(tag: &str) -> Option<u64> {
    let text = tag.split_once('-').map_or(tag, |(version, _)| version);
    text.parse::<u64>().ok().filter(|version| version.to_string() == text)
}

fn refusal(name: &'static str, detail: &str) -> ApiError {
    ApiError::new(Code::Malformed, format!("{name} {detail}.")).error(name, detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn if_match_accepts_lists_lines_and_weak_tags() {
        let read = |lines: &[&'static str]| {
            let mut headers = HeaderMap::new();
            for line in lines {
                headers.append(IF_MATCH, HeaderValue::from_static(line));
            }
            if_match(&headers)
        };
        let named = |versions: &[u64]| Ok(Some(Condition::Versions(versions.to_vec())));
        assert_eq!(read(&[]), Ok(None));
        assert_eq!(read(&["*"]), Ok(Some(Condition::Any)));
        assert_eq!(read(&["\"5\""]), named(&[5]));
        assert_eq!(read(&["W/\"5\""]), named(&[5]));
        assert_eq!(read(&["\"5\", W/\"6\",,\"7\" ,"]), named(&[5, 6, 7]));
        assert_eq!(read(&["\"5\"", "\"6\""]), named(&[5, 6]));
        assert_eq!(read(&["\"5-gzip\", W/\"6-br\""]), named(&[5, 6]), "compressed by a proxy");
        assert_eq!(read(&["\"a,b\", \"+5\", \"05\", \"6\""]), named(&[6]));
        for wrong in ["", ",", "5", "\"5", "\"\"", "\"5\" \"6\"", "*, \"5\"", "w/\"5\""] {
            assert!(read(&[wrong]).is_err(), "{wrong}");
        }
        assert!(read(&["*", "\"5\""]).is_err());
    }
}

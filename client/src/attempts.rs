//! The rule for the outcome of a write, for each component that sends or answers one.
//!
//! An attempt counts as possibly applied from the moment it begins. Only its own [`Attempt`] can
//! clear that, so an attempt that is cancelled or forgotten leaves the outcome `unknown`. A refusal
//! clears its own attempt and no other, unless it is the outcome that the store has recorded under
//! the key of the write.

use http::{HeaderMap, HeaderName, StatusCode};
use serde::Deserialize;

use crate::api::{WriteOutcome, header};

/// The code of a refusal because the store may have forgotten the key of an earlier attempt.
pub const KEY_FORGOTTEN: &str = "idempotency_key_forgotten";

/// What is known about all attempts of one write.
#[derive(Debug, Clone)]
pub struct WriteAttempts {
    /// A log index from before each attempt that may have been applied.
    since: u64,
    /// Whether a first attempt names `since`.
    is_dated: bool,
    /// The attempts that may have reached a log.
    open: u32,
    /// Whether another process may have used the key.
    is_shared: bool,
    /// The outcome that the store has recorded.
    settled: Option<WriteOutcome>,
}

/// An attempt in flight. If it is dropped, it may have been applied.
#[derive(Debug)]
pub struct Attempt<'a>(&'a mut WriteAttempts);

/// Whether a reply is about the write, or only about the log index that the attempt named.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Answered {
    /// The reply is about the write.
    Write,
    /// The index was too old, and no attempt was applied. The next one is not refused for that.
    Outdated,
}

impl WriteAttempts {
    /// A new write. `since` is any log index that a reply has shown.
    pub fn first(since: u64) -> Self {
        Self { since, is_dated: true, open: 0, is_shared: false, settled: None }
    }

    /// A write of which an attempt may have been applied after this log index.
    pub fn retry(since: u64) -> Self {
        Self { open: 1, ..Self::first(since) }
    }

    /// A write with the caller's key, which another process may have sent before.
    pub(crate) fn shared(since: u64) -> Self {
        Self { is_shared: true, ..Self::first(since) }
    }

    /// Whether one of the known attempts may have been applied.
    pub(crate) fn is_open(&self) -> bool {
        self.open > 0 && self.settled.is_none()
    }

    /// Begins an attempt, and dates its request.
    pub fn begin(&mut self, request: &mut HeaderMap) -> Attempt<'_> {
        if self.open == 0 && self.is_dated {
            request.insert(header::SINCE, self.since.into());
        } else {
            request.remove(header::SINCE);
        }
        if self.open > 0 {
            request.insert(header::RETRY_SINCE, self.since.into());
        }
        self.open += 1;
        Attempt(self)
    }

    /// The outcome of the write.
    pub fn outcome(&self) -> WriteOutcome {
        let unsettled = if self.open > 0 || self.is_shared {
            WriteOutcome::Unknown
        } else {
            WriteOutcome::NotApplied
        };
        self.settled.unwrap_or(unsettled)
    }

    /// The value of `Pygmy-Retry-Since` for a later retry.
    pub fn since(&self) -> u64 {
        self.since
    }
}

impl Attempt<'_> {
    /// No byte of the request was sent.
    pub fn not_sent(self) {
        self.0.open -= 1;
    }

    /// The attempt got this reply from a store. The body of a success is not read.
    pub fn answered(self, status: StatusCode, headers: &HeaderMap, body: &[u8]) -> Answered {
        let write = self.0;
        if status.is_success() {
            write.settled = Some(WriteOutcome::Applied);
            return Answered::Write;
        }
        let Stated { code, outcome } = Stated::of(headers, body);
        let is_recorded = text(headers, header::RECORDED) == Some("true");
        // A store that refuses a request has not applied it, unless it says otherwise.
        match outcome.or(status.is_client_error().then_some(WriteOutcome::NotApplied)) {
            Some(WriteOutcome::Applied) => write.settled = Some(WriteOutcome::Applied),
            Some(WriteOutcome::NotApplied) if is_recorded => {
                write.settled = Some(WriteOutcome::NotApplied);
            }
            Some(WriteOutcome::NotApplied) => {
                write.open -= 1;
                write.is_shared &= !is_about_request(status, code.as_deref());
            }
            Some(WriteOutcome::Unknown) | None => {}
        }
        let index = |name| text(headers, name).and_then(|text| text.parse().ok());
        // A generated key shows the server that the attempts began earlier.
        write.since = write.since.min(index(header::RETRY_SINCE).unwrap_or(u64::MAX));
        match index(header::INDEX) {
            Some(index)
                if write.open == 0 && write.is_dated && code.as_deref() == Some(KEY_FORGOTTEN) =>
            {
                // With few keys and many writes, the new index could be too old again.
                (write.since, write.is_dated) = (index, false);
                Answered::Outdated
            }
            Some(_) | None => Answered::Write,
        }
    }
}

/// Whether a refusal is about the request itself, so that any process would have got it. The others
/// depend on the token or the moment.
fn is_about_request(status: StatusCode, code: Option<&str>) -> bool {
    status.is_client_error()
        && !matches!(status.as_u16(), 401 | 403 | 408 | 429)
        && code != Some(KEY_FORGOTTEN)
}

/// The code and the outcome that an error states, as far as it has them.
#[derive(Debug, Default, Deserialize)]
pub struct Stated {
    /// The code.
    pub code: Option<String>,
    /// The outcome.
    pub outcome: Option<WriteOutcome>,
}

impl Stated {
    /// Reads them from the problem document, or from the headers of a legacy reply.
    pub fn of(headers: &HeaderMap, body: &[u8]) -> Self {
        // Any other body has neither.
        let document: Self = serde_json::from_slice(body).unwrap_or_default();
        let outcome = match text(headers, header::OUTCOME) {
            Some("applied") => Some(WriteOutcome::Applied),
            Some("not_applied") => Some(WriteOutcome::NotApplied),
            Some("unknown") => Some(WriteOutcome::Unknown),
            Some(_) | None => None,
        };
        let code = text(headers, header::CODE).map(str::to_owned);
        Self { code: document.code.or(code), outcome: document.outcome.or(outcome) }
    }
}

/// The detail of a refusal without the sentence that nothing was changed, which holds for one
/// attempt only, and without the advice about headers, which a client gives in its own terms.
pub fn without_assurance(detail: &str) -> String {
    let is_kept = |sentence: &&str| {
        !sentence.starts_with("Nothing was ")
            && !sentence.contains("Pygmy-Retry-Since of this reply")
    };
    let kept: String = detail.split_inclusive(". ").filter(is_kept).collect();
    kept.trim_end().to_owned()
}

fn text(headers: &HeaderMap, name: HeaderName) -> Option<&str> {
    headers.get(name)?.to_str().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refuse(
        write: &mut WriteAttempts,
        status: u16,
        code: &str,
        headers: &[HeaderName],
    ) -> Answered {
        let mut headers: HeaderMap =
            headers.iter().map(|name| (name.clone(), "true".parse().unwrap())).collect();
        headers.insert(header::INDEX, 90.into());
        let body = format!(r#"{{"code":"{code}","outcome":"not_applied"}}"#);
        let status = StatusCode::from_u16(status).unwrap();
        write.begin(&mut HeaderMap::new()).answered(status, &headers, body.as_bytes())
    }

    #[test]
    fn only_recorded_refusal_settles_lost_attempt() {
        for status in 400..600 {
            let mut write = WriteAttempts::first(7);
            refuse(&mut write, status, "any", &[]);
            assert_eq!(write.outcome(), WriteOutcome::NotApplied);
            write.begin(&mut HeaderMap::new());
            refuse(&mut write, status, "any", &[]);
            write.begin(&mut HeaderMap::new()).not_sent();
            assert_eq!(write.outcome(), WriteOutcome::Unknown);
            refuse(&mut write, status, "any", &[header::RECORDED]);
            assert_eq!(write.outcome(), WriteOutcome::NotApplied);
        }
    }

    #[test]
    fn index_moves_only_before_possible_effect() {
        let (mut write, mut request) = (WriteAttempts::first(7), HeaderMap::new());
        write.begin(&mut request).not_sent();
        assert_eq!(request[header::SINCE], "7");
        assert_eq!(refuse(&mut write, 422, KEY_FORGOTTEN, &[]), Answered::Outdated);
        write.begin(&mut request);
        assert!(request.is_empty(), "{request:?}");
        write.begin(&mut request);
        assert_eq!((request.len(), &request[header::RETRY_SINCE]), (1, &90.into()));

        let mut write = WriteAttempts::retry(7);
        assert_eq!(refuse(&mut write, 422, KEY_FORGOTTEN, &[]), Answered::Write);
        assert_eq!((write.outcome(), write.since()), (WriteOutcome::Unknown, 7));
    }

    #[test]
    fn assurance_is_removed_from_detail() {
        let kept = without_assurance("It is full. Nothing was changed. Retry.");
        assert_eq!(kept, "It is full. Retry.");
        assert_eq!(without_assurance("It is closed. Nothing was changed; wait."), "It is closed.");
    }
}

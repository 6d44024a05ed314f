//! A call with its retries.
//!
//! A write is retried only with the same idempotency key. Once an attempt may have reached the log,
//! the outcome is unknown until a reply comes from the log itself.

use std::time::{Duration, Instant};

use reqwest::{
    Method, StatusCode, Url,
    header::{ACCEPT, CONTENT_TYPE, ETAG, HeaderMap, HeaderValue, RETRY_AFTER},
};

use crate::{
    addresses::Addresses,
    api::{Problem, WriteOutcome, header},
    error::{ClientError, Failure},
};

/// The longest body of a reply.
const REPLY_BYTES_MAX: usize = 64 << 20;
/// The first pause before a retry; it doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// The longest pause before a retry, whatever `Retry-After` says: the deadline bounds the sum.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// A retry needs at least this much time. With less, its likely result would be a write of unknown
/// outcome.
const ATTEMPT_MIN: Duration = Duration::from_millis(100);

/// The timeouts of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Timeouts {
    /// Establishing a connection.
    pub connect: Duration,
    /// One attempt, from sending to the last byte of the reply. Longer than the facade's own
    /// deadline, so that the facade can wait for the end of an election.
    pub attempt: Duration,
    /// All attempts together.
    pub total: Duration,
    /// All attempts together while no address accepts a connection.
    pub nobody_there: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(2),
            attempt: Duration::from_secs(12),
            total: Duration::from_secs(15),
            nobody_there: Duration::from_secs(2),
        }
    }
}

impl Timeouts {
    /// The defaults, with `total` for all attempts together and as the maximum of each part.
    pub fn within(total: Duration) -> Self {
        let default = Self::default();
        Self {
            connect: default.connect.min(total),
            attempt: default.attempt.min(total),
            nobody_there: default.nobody_there.min(total),
            total,
        }
    }
}

/// A request to send.
pub(super) struct Call {
    pub(super) method: Method,
    pub(super) url: Url,
    pub(super) headers: HeaderMap,
    pub(super) body: Option<Vec<u8>>,
    /// The idempotency key of a write; reads have none.
    pub(super) key: Option<String>,
}

/// A reply with a status of success.
pub(super) struct Reply {
    pub(super) status: StatusCode,
    /// The version in the reply's `ETag`.
    pub(super) etag: Option<u64>,
    pub(super) body: Vec<u8>,
}

/// The result of one attempt. `Option<Duration>` is the value of `Retry-After`.
pub(super) enum Verdict {
    Done(Reply),
    /// The store refused the request.
    Refused(Box<Problem>),
    /// A retry may succeed; this attempt changed nothing.
    Retry(Failure, Option<Duration>),
    /// A retry may succeed; this attempt may have changed something.
    RetryUnknown(Failure, Option<Duration>),
    /// A retry would fail too; this attempt may have changed something.
    Failed(Failure),
    /// The reply is not from a store, and nothing was changed.
    NotAStore(Failure),
}

impl Verdict {
    /// Whether another address may give a better reply.
    fn is_about_the_address(&self) -> bool {
        match self {
            Self::Retry(Failure::Problem(problem), _) => problem.status != 429,
            Self::Retry(..) | Self::RetryUnknown(..) => true,
            Self::Done(_) | Self::Refused(_) | Self::Failed(_) | Self::NotAStore(_) => false,
        }
    }
}

/// Sends a call until it has a final reply or its time is over. `on_reply` gets the headers of each
/// reply.
pub(super) async fn send(
    http: &reqwest::Client,
    timeouts: &Timeouts,
    addresses: &Addresses,
    mut call: Call,
    on_reply: impl Fn(&HeaderMap),
) -> Result<Reply, ClientError> {
    let begun = Instant::now();
    let mut attempts = 0_u32;
    let mut is_unknown = false;
    let mut was_connected = false;
    let mut pause = PAUSE_MIN;
    loop {
        attempts += 1;
        let address = addresses.choose(call.key.is_some());
        addresses.redirect(address, &mut call.url);
        let url = call.url.origin().ascii_serialization();
        let left = timeouts.total.saturating_sub(begun.elapsed());
        let verdict = attempt(http, &call, timeouts.attempt.min(left), &on_reply).await;
        was_connected |=
            !matches!(&verdict, Verdict::Retry(Failure::Transport(error), _) if error.is_connect());
        if verdict.is_about_the_address() {
            addresses.leave(address);
        }
        let (last, after) = match verdict {
            Verdict::Done(reply) => return Ok(reply),
            Verdict::Refused(problem) if !is_unknown || is_from_log(&problem) => {
                return Err(ClientError::Refused(problem));
            }
            Verdict::Refused(problem) => (Failure::Problem(problem), None),
            Verdict::Retry(last, after) => (last, Some(after)),
            Verdict::RetryUnknown(last, after) => {
                is_unknown = call.key.is_some();
                (last, Some(after))
            }
            Verdict::Failed(last) => {
                is_unknown |= call.key.is_some();
                (last, None)
            }
            Verdict::NotAStore(last) => (last, None),
        };
        let limit = if was_connected { timeouts.total } else { timeouts.nobody_there };
        let limit = limit.min(timeouts.total);
        let left = limit.saturating_sub(begun.elapsed());
        let waited_ms = begun.elapsed().as_millis();
        match (after, &call.key) {
            (Some(after), _) if left > pause_before_retry(after, pause) + ATTEMPT_MIN => {
                let jittered = pause.mul_f64(rand::random_range(0.5..1.0));
                tokio::time::sleep(pause_before_retry(after, jittered)).await;
                pause = (pause * 2).min(PAUSE_MAX);
            }
            (_, Some(key)) if is_unknown => {
                return Err(ClientError::OutcomeUnknown {
                    url,
                    key: key.clone(),
                    attempts,
                    waited_ms,
                    last,
                });
            }
            (None, _) => return Err(ClientError::Unexpected { url: call.url.into(), last }),
            _ => return Err(ClientError::Unavailable { url, attempts, waited_ms, last }),
        }
    }
}

/// The longer one of the back-off and the server's `Retry-After`, which counts up to [`PAUSE_MAX`].
fn pause_before_retry(after: Option<Duration>, pause: Duration) -> Duration {
    after.unwrap_or_default().min(PAUSE_MAX).max(pause)
}

/// Whether a refusal is the result of applying the write. Then it also holds for earlier attempts
/// with the same key.
fn is_from_log(problem: &Problem) -> bool {
    matches!(problem.status, 404 | 409 | 412 | 422)
}

async fn attempt(
    http: &reqwest::Client,
    call: &Call,
    timeout: Duration,
    on_reply: &impl Fn(&HeaderMap),
) -> Verdict {
    let mut request = http
        .request(call.method.clone(), call.url.clone())
        .timeout(timeout)
        .headers(call.headers.clone())
        .header(ACCEPT, HeaderValue::from_static("application/json"));
    if let Some(key) = &call.key {
        request = request.header(header::IDEMPOTENCY_KEY, key);
    }
    if let Some(body) = &call.body {
        request = request
            .header(CONTENT_TYPE, HeaderValue::from_static("application/json"))
            .body(body.clone());
    }
    let response = match request.send().await {
        Ok(response) => response,
        Err(error) if error.is_connect() => return Verdict::Retry(Failure::Transport(error), None),
        Err(error) if error.is_builder() => return Verdict::NotAStore(Failure::Transport(error)),
        Err(error) => return Verdict::RetryUnknown(Failure::Transport(error), None),
    };
    on_reply(response.headers());
    let status = response.status();
    let after = response
        .headers()
        .get(RETRY_AFTER)
        .and_then(|value| value.to_str().ok()?.parse().ok())
        .map(Duration::from_secs);
    let outcome = response.headers().get(header::OUTCOME).and_then(outcome_from);
    let etag = response.headers().get(ETAG).and_then(version_from);
    match read_body(response).await {
        Ok(body) if status.is_success() => Verdict::Done(Reply { status, etag, body }),
        Ok(body) => judge(status, after, outcome, &body, call.key.is_some()),
        Err(failure) => Verdict::RetryUnknown(failure, None),
    }
}

pub(super) async fn read_body(mut response: reqwest::Response) -> Result<Vec<u8>, Failure> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(Failure::Transport)? {
        if body.len() + chunk.len() > REPLY_BYTES_MAX {
            return Err(Failure::Body(format!("the reply is larger than {REPLY_BYTES_MAX} bytes")));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

/// Interprets a reply without a status of success.
pub(super) fn judge(
    status: StatusCode,
    after: Option<Duration>,
    outcome: Option<WriteOutcome>,
    body: &[u8],
    is_write: bool,
) -> Verdict {
    let problem = serde_json::from_slice::<Problem>(body).ok().map(Box::new);
    let outcome = problem.as_ref().and_then(|problem| problem.outcome).or(outcome);
    let retryable = problem.as_ref().is_none_or(|problem| problem.retryable);
    let failure = |problem: Option<Box<Problem>>| match problem {
        Some(problem) => Failure::Problem(problem),
        None => Failure::Status { status: status.as_u16(), body: excerpt(body) },
    };
    match status.as_u16() {
        429 => Verdict::Retry(failure(problem), after),
        400..=499 => match problem {
            Some(problem) => Verdict::Refused(problem),
            None => Verdict::NotAStore(failure(None)),
        },
        500..=599 => match outcome {
            Some(WriteOutcome::NotApplied) if !retryable => match problem {
                Some(problem) => Verdict::Refused(problem),
                None => Verdict::Failed(failure(None)),
            },
            Some(WriteOutcome::NotApplied) => Verdict::Retry(failure(problem), after),
            Some(WriteOutcome::Unknown | WriteOutcome::Applied) => {
                Verdict::RetryUnknown(failure(problem), after)
            }
            None if !is_write && retryable => Verdict::Retry(failure(problem), after),
            None if !is_write => match problem {
                Some(problem) => Verdict::Refused(problem),
                None => Verdict::Failed(failure(None)),
            },
            None if retryable => Verdict::RetryUnknown(failure(problem), after),
            None => Verdict::Failed(failure(problem)),
        },
        _ => Verdict::Failed(failure(problem)),
    }
}

/// The outcome in a header: replies of the legacy API have no field for it.
fn outcome_from(value: &HeaderValue) -> Option<WriteOutcome> {
    match value.as_bytes() {
        b"applied" => Some(WriteOutcome::Applied),
        b"not_applied" => Some(WriteOutcome::NotApplied),
        b"unknown" => Some(WriteOutcome::Unknown),
        _ => None,
    }
}

/// The version in an `ETag`. A proxy that compresses the reply makes the tag weak, or appends the
/// encoding: `"5-gzip"`.
fn version_from(etag: &HeaderValue) -> Option<u64> {
    let tag = etag.to_str().ok()?;
    let tag = tag.strip_prefix("W/").unwrap_or(tag);
    let tag = tag.strip_prefix('"')?.strip_suffix('"')?;
    tag.split('-').next()?.parse().ok()
}

fn excerpt(body: &[u8]) -> String {
    String::from_utf8_lossy(body).chars().take(200).collect::<String>().trim().to_owned()
}

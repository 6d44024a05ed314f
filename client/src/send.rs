//! A call with its retries.
//!
//! A write is retried only with the same idempotency key. A [`Verdict`] only says whether another
//! attempt may succeed. The outcome is that of [`WriteAttempts`](crate::attempts::WriteAttempts).

use std::time::Duration;

use reqwest::{
    Method, RequestBuilder, StatusCode, Url,
    header::{ACCEPT, CONTENT_TYPE, ETAG, HeaderMap, HeaderValue, RETRY_AFTER},
};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::{
    Client, Pending,
    api::{ProblemDetails, WriteOutcome, header},
    attempts::{Answered, Attempt, without_assurance},
    echo::{Echo, is_of_store},
    error::{ClientError, Failure},
    request_error::RequestError,
    unsettled::{PendingWrite, Succeeded},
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
    /// Establishing a connection. The first lookup of a host name precedes it, and may take
    /// `total`.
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
    /// For the last reply of a write.
    pub(super) write: Option<Succeeded>,
}

impl Reply {
    pub(super) fn json<T: DeserializeOwned>(&self) -> serde_json::Result<T> {
        serde_json::from_slice(&self.body)
    }
}

/// One request and its reply.
pub(super) struct Exchange {
    pub(super) verdict: Verdict,
    answered: Answered,
}

impl Exchange {
    fn without_reply(verdict: Verdict) -> Self {
        Self { verdict, answered: Answered::Write }
    }
}

/// The result of one attempt.
pub(super) enum Verdict {
    Done(Reply),
    /// The store refused the request.
    Refused(Box<ProblemDetails>),
    /// A retry may succeed. With the value of `Retry-After`.
    Retry(Failure, Option<Duration>),
    /// A retry would fail too, or the reply is not from a store.
    Failed(Failure),
}

impl Verdict {
    /// Whether another address may give a better reply.
    fn is_about_the_address(&self) -> bool {
        match self {
            Self::Retry(Failure::Problem(problem), _) => problem.status != 429,
            Self::Retry(..) => true,
            Self::Done(_) | Self::Refused(_) | Self::Failed(_) => false,
        }
    }

    /// The result of a call whose last attempt this was.
    pub(super) fn into_result(
        self,
        url: &Url,
        write: Option<&PendingWrite<'_>>,
        (attempts, waited_ms): (u32, u128),
    ) -> Result<Reply, ClientError> {
        let origin = || url.origin().ascii_serialization();
        let outcome = write.map(|write| (write.key, write.attempts.outcome()));
        let unknown = |key: &str, mut last| {
            if let Failure::Problem(problem) = &mut last {
                problem.detail = without_assurance(&problem.detail);
                problem.outcome = Some(WriteOutcome::Unknown);
            }
            let (url, key) = (origin(), key.to_owned());
            ClientError::OutcomeUnknown { url, key, attempts, waited_ms, last }
        };
        Err(match (self, outcome) {
            (Self::Done(reply), _) => {
                return Ok(Reply { write: write.map(PendingWrite::succeeded), ..reply });
            }
            (Self::Refused(problem), Some((key, WriteOutcome::Unknown))) => {
                unknown(key, Failure::Problem(problem))
            }
            (Self::Refused(problem), _) => ClientError::Refused(problem),
            (
                Self::Retry(last, _) | Self::Failed(last),
                Some((key, WriteOutcome::Unknown | WriteOutcome::Applied)),
            ) => unknown(key, last),
            (Self::Retry(last, _), _) => {
                ClientError::Unavailable { url: origin(), attempts, waited_ms, last }
            }
            (Self::Failed(last), _) => ClientError::Unexpected { url: url.to_string(), last },
        })
    }
}

impl Client {
    /// Sends a call until it has a final reply or its time is over.
    pub(super) async fn send_with_retries(
        &self,
        mut call: Call,
        resumed: Option<&Pending>,
    ) -> Result<Reply, RequestError> {
        let Self { timeouts, addresses, .. } = self;
        let key = call.key.take();
        let mut write = match &key {
            Some(key) => Some(self.begin_write(key, resumed).await),
            None => None,
        };
        let begun = Instant::now();
        let mut attempts = 0_u32;
        let mut was_connected = false;
        let mut pause = PAUSE_MIN;
        loop {
            attempts += 1;
            let address = addresses.choose(write.is_some());
            addresses.redirect(address, &mut call.url);
            let left = timeouts.total.saturating_sub(begun.elapsed());
            let attempt = write.as_mut().map(|write| write.begin_attempt(&mut call.headers));
            let request = self.request(&call, key.as_deref()).timeout(timeouts.attempt.min(left));
            let Exchange { verdict, answered } = self.exchange(request, attempt).await;
            if let (Answered::Outdated, Some(write)) = (answered, &mut write) {
                write.renew_date();
                continue;
            }
            was_connected |= !matches!(
                &verdict,
                Verdict::Retry(Failure::Transport(error), _) if error.is_connect()
            );
            if verdict.is_about_the_address() {
                addresses.leave(address);
            }
            let has_untried = (attempts as usize) < addresses.count();
            let limit =
                if was_connected || has_untried { timeouts.total } else { timeouts.nobody_there };
            let left = limit.min(timeouts.total).saturating_sub(begun.elapsed());
            match verdict {
                Verdict::Retry(_, after)
                    if left > pause_before_retry(after, pause) + ATTEMPT_MIN =>
                {
                    let jittered = pause.mul_f64(rand::random_range(0.5..1.0));
                    tokio::time::sleep(pause_before_retry(after, jittered)).await;
                    pause = (pause * 2).min(PAUSE_MAX);
                }
                last => {
                    let effort = (attempts, begun.elapsed().as_millis());
                    let result = last.into_result(&call.url, write.as_ref(), effort);
                    let write = write.as_ref().map(|write| (write.key, write.attempts.outcome()));
                    return result.map_err(|error| RequestError::new(error, write));
                }
            }
        }
    }

    fn request(&self, call: &Call, key: Option<&str>) -> RequestBuilder {
        let mut request = self
            .http
            .request(call.method.clone(), call.url.clone())
            .headers(call.headers.clone())
            .header(ACCEPT, HeaderValue::from_static("application/json"));
        if let Some(key) = key {
            request = request.header(header::IDEMPOTENCY_KEY, key);
        }
        if let Some(body) = &call.body {
            if !call.headers.contains_key(CONTENT_TYPE) {
                request =
                    request.header(CONTENT_TYPE, HeaderValue::from_static("application/json"));
            }
            request = request.body(body.clone());
        }
        request
    }

    /// Sends one request, which may be an attempt of a write.
    pub(super) async fn exchange(
        &self,
        request: RequestBuilder,
        attempt: Option<Attempt<'_>>,
    ) -> Exchange {
        let is_write = attempt.is_some();
        let sent = async {
            let mut request = request.build()?;
            let echo = Echo::mark(&mut request, is_write);
            self.http.execute(request).await.map(|response| (response, echo))
        };
        let (mut response, echo) = match sent.await {
            Ok(sent) => sent,
            Err(error) => {
                if let Some(attempt) = attempt.filter(|_| error.is_connect() || error.is_builder())
                {
                    attempt.not_sent();
                }
                let verdict = match error.is_builder() {
                    true => Verdict::Failed(Failure::Transport(error)),
                    false => Verdict::Retry(Failure::Transport(error), None),
                };
                return Exchange::without_reply(verdict);
            }
        };
        let (status, headers) = (response.status(), std::mem::take(response.headers_mut()));
        if echo.is_misdirected(&headers) {
            let failure = Failure::Body("the reply belongs to another request".to_owned());
            return Exchange::without_reply(Verdict::Retry(failure, None));
        }
        self.update_session(&headers);
        let body = match read_body(response).await {
            Ok(body) => body,
            Err(failure) => return Exchange::without_reply(Verdict::Retry(failure, None)),
        };
        let is_foreign = is_write && !is_of_store(status, &headers, &body);
        let answered = attempt
            .filter(|_| !is_foreign)
            .map_or(Answered::Write, |attempt| attempt.answered(status, &headers, &body));
        if status.is_success() && !is_foreign {
            let etag = headers.get(ETAG).and_then(version_from);
            let verdict = Verdict::Done(Reply { status, etag, body, write: None });
            return Exchange { verdict, answered };
        }
        let after = headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
        let verdict = judge(status, after.map(Duration::from_secs), &body);
        Exchange { verdict, answered }
    }
}

/// The longer one of the back-off and the server's `Retry-After`, which counts up to [`PAUSE_MAX`].
fn pause_before_retry(after: Option<Duration>, pause: Duration) -> Duration {
    after.unwrap_or_default().min(PAUSE_MAX).max(pause)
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

/// Interprets a reply that is not a store's success.
pub(super) fn judge(status: StatusCode, after: Option<Duration>, body: &[u8]) -> Verdict {
    let problem = serde_json::from_slice::<ProblemDetails>(body).ok().map(Box::new);
    let may_pass = status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS;
    let foreign = || Failure::Status { status: status.as_u16(), body: excerpt(body) };
    match problem {
        Some(problem) if may_pass && problem.retryable => {
            Verdict::Retry(Failure::Problem(problem), after)
        }
        Some(problem) if may_pass || status.is_client_error() => Verdict::Refused(problem),
        Some(problem) => Verdict::Failed(Failure::Problem(problem)),
        None if may_pass => Verdict::Retry(foreign(), after),
        None if status.is_success() => Verdict::Failed(Failure::Body(format!(
            "a reply that is not from a store: {}",
            foreign()
        ))),
        None => Verdict::Failed(foreign()),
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

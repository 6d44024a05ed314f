//! The key and the outcome of each write, on nodes and facades.
//!
//! Handlers state what their own attempt did. `WriteRequest` surrounds them: it gives each write
//! a key, applies the rule of [`WriteAttempts`] to the reply, and completes each `unknown` with
//! what a retry needs.

use axum::{
    body::{Body, Bytes, HttpBody},
    extract::Request,
    response::Response,
};
use futures_util::FutureExt;
use http::{
    HeaderMap, HeaderValue,
    header::{CONTENT_LENGTH, CONTENT_TYPE},
    response::Parts,
};
use http_body_util::BodyExt;
use pygmy_client::{
    api::{WriteOutcome, header},
    attempts::{KEY_FORGOTTEN, Stated, WriteAttempts, without_assurance},
};
use serde_json::{Value, json};

use crate::problem::{ApiError, CONTENT_TYPE_PROBLEM, Code};

/// The only write that a key does not make safe to repeat.
const WITHOUT_KEY: &str = "v1/cluster/members";

/// The hexadecimal digits in a generated key.
const RANDOM_DIGITS: usize = 32;

const EARLIER_ATTEMPT: &str = "An earlier attempt may have been applied.";
/// [`without_assurance`] recognizes the last sentence of each by the name of the header.
const ADVICE: &str = "Send the same request again with the Idempotency-Key and Pygmy-Retry-Since \
                      of this reply: no part of it is applied twice.";
const ADVICE_AFTER_CORRECTION: &str = "If the cause can be removed, then send the request again \
    with the Idempotency-Key and Pygmy-Retry-Since of this reply: no part of it is applied twice.";
const NO_KEY: &str = "Without an idempotency key, a retry may apply it twice.";

/// The kind of server that generates a key. The key is `NAME-RANDOM-INDEX`, so that a retry which
/// has nothing but the key still names a log index from before its first attempt.
#[derive(Debug, Clone, Copy)]
pub enum KeyMaker {
    Facade,
    Node,
}

impl KeyMaker {
    fn name(self) -> &'static str {
        match self {
            Self::Facade => "facade",
            Self::Node => "node",
        }
    }

    /// The value of `Pygmy-Key-Made`.
    pub fn mark(self) -> &'static str {
        match self {
            Self::Facade => "true",
            Self::Node => "node",
        }
    }
}

/// The log index in a generated key; `None` for the key of a client.
fn index_in(key: &str) -> Option<u64> {
    let of = |maker: KeyMaker| key.strip_prefix(maker.name())?.strip_prefix('-');
    let (random, rest) =
        of(KeyMaker::Facade).or(of(KeyMaker::Node))?.split_at_checked(RANDOM_DIGITS)?;
    let is_random = random.bytes().all(|byte| byte.is_ascii_hexdigit());
    rest.strip_prefix('-').filter(|_| is_random)?.parse().ok()
}

/// Whether a server has generated a key.
pub fn is_generated(key: &str) -> bool {
    index_in(key).is_some()
}

/// From when the attempts of a write date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Date {
    /// A log index from before the first attempt.
    pub since: u64,
    /// Whether an earlier attempt may have been applied.
    pub is_retry: bool,
}

impl Date {
    /// The date that a request names.
    pub fn of(headers: &HeaderMap) -> Result<Option<Self>, ApiError> {
        let mut found = KeyHeaders::default();
        headers.iter().for_each(|(name, value)| found.note(name.as_str(), value));
        found.date()
    }

    /// What the request says about its attempts so far.
    pub fn attempts(self) -> WriteAttempts {
        match self.is_retry {
            true => WriteAttempts::retry(self.since),
            false => WriteAttempts::first(self.since),
        }
    }
}

/// The headers with the key and the date of a write.
#[derive(Default)]
pub(crate) struct KeyHeaders<'a> {
    key: Option<&'a HeaderValue>,
    is_made: bool,
    since: Option<&'a HeaderValue>,
    retry_since: Option<&'a HeaderValue>,
}

impl<'a> KeyHeaders<'a> {
    /// Takes a header, if it is one of these, and the first of its name.
    #[inline]
    pub(crate) fn note(&mut self, name: &str, value: &'a HeaderValue) {
        match name {
            "idempotency-key" => self.key = self.key.or(Some(value)),
            "pygmy-key-made" => self.is_made = true,
            "pygmy-since" => self.since = self.since.or(Some(value)),
            "pygmy-retry-since" => self.retry_since = self.retry_since.or(Some(value)),
            _ => {}
        }
    }

    pub(crate) fn key(&self) -> Option<&'a HeaderValue> {
        self.key
    }

    /// The date, where an invalid one is no error. A retry then counts from the start of the log.
    pub(crate) fn assumed_date(&self) -> Option<Date> {
        let of_retry = || self.retry_since.map(|_| Date { since: 0, is_retry: true });
        self.date().ok().flatten().or_else(of_retry)
    }

    fn date(&self) -> Result<Option<Date>, ApiError> {
        let index = |value: Option<&HeaderValue>, shown: &str| {
            let Some(value) = value else { return Ok(None) };
            value.to_str().ok().and_then(|text| text.parse().ok()).map(Some).ok_or_else(|| {
                let detail = "is not a log index";
                ApiError::new(Code::Malformed, format!("{shown} {detail}.")).error(shown, detail)
            })
        };
        let first = index(self.since, "Pygmy-Since")?;
        // A client has a generated key only from a reply with the outcome `unknown`.
        let of_key = self.key.filter(|_| !self.is_made);
        let of_key = of_key.and_then(|key| index_in(str::from_utf8(key.as_bytes()).ok()?));
        // The header may be about later attempts only.
        let retry = index(self.retry_since, "Pygmy-Retry-Since")?.into_iter().chain(of_key).min();
        Ok(retry.or(first).map(|since| Date { since, is_retry: retry.is_some() }))
    }
}

/// What the reply to a write needs from its request.
pub(crate) struct WriteRequest {
    /// Whether a key makes a retry safe.
    takes_key: bool,
    key: Option<HeaderValue>,
    date: Date,
}

impl WriteRequest {
    /// Begins a write that names this key and this date. With a `maker`, adds a key to one that has
    /// none. `index` is a log index that the store has reached.
    pub(crate) fn begin<B>(
        request: &mut Request<B>,
        (key, date): (Option<&HeaderValue>, Option<Date>),
        (maker, index): (Option<KeyMaker>, u64),
    ) -> Self {
        let takes_key = request.uri().path().trim_matches('/') != WITHOUT_KEY;
        let headers = request.headers_mut();
        let date = date.unwrap_or(Date { since: index, is_retry: false });
        let mut key = key.filter(|_| takes_key).cloned();
        // With a new key, a retry would be another write.
        if let Some(maker) = maker.filter(|_| takes_key && key.is_none() && !date.is_retry) {
            let random = rand::random::<u128>();
            let new = format!("{}-{random:032x}-{}", maker.name(), date.since);
            let new = HeaderValue::try_from(new).expect("letters and digits are a header value");
            headers.insert(header::IDEMPOTENCY_KEY, key.insert(new).clone());
            // A batch may have keys in its body. This header gives them precedence.
            headers.insert(header::KEY_MADE, HeaderValue::from_static(maker.mark()));
        }
        Self { takes_key, key, date }
    }

    /// The reply with the outcome of the whole write.
    pub(crate) fn finish(self, response: Response) -> Response {
        if response.status().is_success() {
            return response;
        }
        let (mut head, body) = response.into_parts();
        let body = match in_memory(body) {
            Ok(body) => body,
            Err(stream) => return Response::from_parts(head, stream),
        };
        if self.key.is_none() {
            head.headers.remove(header::RECORDED);
        }
        let mut attempts = self.date.attempts();
        attempts.begin(&mut HeaderMap::new()).answered(head.status, &head.headers, &body);
        if attempts.outcome() != WriteOutcome::Unknown {
            return Response::from_parts(head, body.into());
        }
        let Some(key) = self.key else {
            return rewrite(head, &body, |_| {
                (self.takes_key && !self.date.is_retry).then_some(NO_KEY)
            });
        };
        head.headers.insert(header::IDEMPOTENCY_KEY, key);
        head.headers.entry(header::RETRY_SINCE).or_insert(self.date.since.into());
        rewrite(head, &body, |problem| match problem["retryable"].as_bool() {
            // Its own detail says what to do.
            _ if problem["code"] == KEY_FORGOTTEN => None,
            Some(false) => Some(ADVICE_AFTER_CORRECTION),
            Some(true) | None => Some(ADVICE),
        })
    }
}

/// Changes the outcome of an error to `unknown`.
pub fn as_unknown(response: Response) -> Response {
    let (head, body) = response.into_parts();
    rewrite(head, &in_memory(body).unwrap_or_default(), |_| None)
}

/// The bytes of a body of known length. Reading it neither waits nor fails.
fn in_memory(body: Body) -> Result<Bytes, Body> {
    if body.size_hint().exact().is_none() {
        return Err(body);
    }
    let collected = body.collect().now_or_never().and_then(Result::ok);
    Ok(collected.map(|collected| collected.to_bytes()).unwrap_or_default())
}

/// An error as a problem document with the outcome `unknown`. Keeps the fields of later versions.
fn rewrite(
    mut head: Parts,
    body: &[u8],
    advice: impl Fn(&Value) -> Option<&'static str>,
) -> Response {
    let Stated { code, outcome } = Stated::of(&head.headers, body);
    let document = serde_json::from_slice::<Value>(body).ok();
    // The legacy form of a refusal means that nothing was sold.
    let mut document = document.filter(|fields| fields["code"].is_string()).unwrap_or_else(|| {
        let code = code.as_deref().and_then(Code::parse).unwrap_or(Code::Timeout);
        head.status = code.status();
        json!(ApiError::new(code, format!("{}.", code.title())).to_problem())
    });
    let mut detail = without_assurance(document["detail"].as_str().unwrap_or_default());
    if outcome == Some(WriteOutcome::NotApplied) {
        detail = format!("{detail} {EARLIER_ATTEMPT}");
    }
    if let Some(advice) = advice(&document) {
        detail = format!("{detail} {advice}");
    }
    (document["detail"], document["outcome"]) = (json!(detail), json!(WriteOutcome::Unknown));
    for name in [header::OUTCOME, header::CODE, CONTENT_LENGTH] {
        head.headers.remove(name);
    }
    head.headers.insert(CONTENT_TYPE, HeaderValue::from_static(CONTENT_TYPE_PROBLEM));
    Response::from_parts(head, document.to_string().into())
}

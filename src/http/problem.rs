//! An error for a client, and its document (RFC 9457).

mod codes;

use std::time::Duration;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use http::{
    StatusCode,
    header::{CONTENT_TYPE, HeaderValue, RETRY_AFTER},
};
use pygmy_client::api::{
    Advice, FieldError, FieldLimit, ImportColumn, LineProblem, ProblemDetails, WriteOutcome, header,
};

pub use self::codes::Code;
use crate::request_id;

/// The media type of RFC 9457.
pub const CONTENT_TYPE_PROBLEM: &str = "application/problem+json";

/// The default of `Retry-After` in seconds. An election takes about one.
const RETRY_AFTER_DEFAULT_S: u64 = 1;

/// An error for a client. Boxed, so that a `Result` with it stays small.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError(Box<Fields>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Fields {
    code: Code,
    /// Whether the record of the write's key decides the refusal.
    is_recorded: bool,
    detail: String,
    outcome: Option<WriteOutcome>,
    item: Option<u64>,
    sku: Option<String>,
    line: Option<usize>,
    requested: Option<u64>,
    available: Option<u64>,
    price_cents: Option<u64>,
    lines: Vec<LineProblem>,
    current_version: Option<u64>,
    state: Option<&'static str>,
    oldest_after: Option<u64>,
    index: Option<u64>,
    errors: Vec<FieldError>,
    columns: Vec<ImportColumn>,
    limits: Vec<FieldLimit>,
    advice: Vec<Advice>,
    retry_after_s: Option<u64>,
    allow: Option<HeaderValue>,
}

impl ApiError {
    /// An error whose detail says what failed, why, and what to do.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self(Box::new(Fields {
            code,
            is_recorded: false,
            detail: detail.into(),
            outcome: None,
            item: None,
            sku: None,
            line: None,
            requested: None,
            available: None,
            price_cents: None,
            lines: Vec::new(),
            current_version: None,
            state: None,
            oldest_after: None,
            index: None,
            errors: Vec::new(),
            columns: Vec::new(),
            limits: Vec::new(),
            advice: Vec::new(),
            retry_after_s: None,
            allow: None,
        }))
    }

    /// Sets whether the write was applied.
    #[must_use]
    pub fn outcome(mut self, outcome: WriteOutcome) -> Self {
        self.0.outcome = Some(outcome);
        self
    }

    /// Sets the order line (from 0) that is out of stock, its item, and the units requested and
    /// available.
    #[must_use]
    pub fn shortage(mut self, line: usize, item: u64, requested: u64, available: u64) -> Self {
        self.0.line = Some(line);
        self.0.item = Some(item);
        self.0.requested = Some(requested);
        self.0.available = Some(available);
        self
    }

    /// Sets the item that the error is about.
    #[must_use]
    pub fn item(mut self, item: u64) -> Self {
        self.0.item = Some(item);
        self
    }

    /// Sets the order line (from 0) that the error is about.
    #[must_use]
    pub fn line(mut self, line: usize) -> Self {
        self.0.line = Some(line);
        self
    }

    /// Removes the order line, for an error of a request without lines.
    #[must_use]
    pub fn without_line(mut self) -> Self {
        self.0.line = None;
        self
    }

    /// Sets the current price of the item.
    #[must_use]
    pub fn price_cents(mut self, price_cents: u64) -> Self {
        self.0.price_cents = Some(price_cents);
        self
    }

    /// Sets all refused lines of the order. The other fields describe the first one.
    #[must_use]
    pub fn lines(mut self, lines: Vec<LineProblem>) -> Self {
        self.0.lines = lines;
        self
    }

    /// Gives each refused line the SKU that the request has at its place.
    #[must_use]
    pub fn skus(mut self, skus: &[String]) -> Self {
        self.0.sku = self.0.line.and_then(|line| skus.get(line)).cloned();
        self.0.lines.iter_mut().for_each(|one| one.sku = skus.get(one.line).cloned());
        self
    }

    /// Replaces the detail.
    #[must_use]
    pub fn detail(mut self, detail: impl Into<String>) -> Self {
        self.0.detail = detail.into();
        self
    }

    /// Sets the current state of the order or the reservation.
    pub fn state(mut self, state: &'static str) -> Self {
        self.0.state = Some(state);
        self
    }

    /// Sets the current version of the object, after a precondition that named another one.
    #[must_use]
    pub fn current_version(mut self, version: u64) -> Self {
        self.0.current_version = Some(version);
        self
    }

    /// Sets the oldest index after which changes are retained.
    #[must_use]
    pub fn oldest_after(mut self, index: u64) -> Self {
        self.0.oldest_after = Some(index);
        self
    }

    /// Sets the log index that the error reflects, for `Pygmy-Index`.
    #[must_use]
    pub fn index(mut self, index: u64) -> Self {
        self.0.index = Some(index);
        self
    }

    /// Adds an invalid part of the request.
    #[must_use]
    pub fn error(mut self, pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        self.0.errors.push(FieldError { pointer: pointer.into(), detail: detail.into() });
        self
    }

    /// Adds invalid parts of the request.
    #[must_use]
    pub fn errors(mut self, errors: impl IntoIterator<Item = FieldError>) -> Self {
        self.0.errors.extend(errors);
        self
    }

    /// Sets the columns of a table whose header is unclear.
    #[must_use]
    pub fn columns(mut self, columns: Vec<ImportColumn>) -> Self {
        self.0.columns = columns;
        self
    }

    /// Sets the time for `Retry-After`, rounded up to whole seconds.
    #[must_use]
    pub fn retry_after(mut self, after: Duration) -> Self {
        self.0.retry_after_s = Some(after.as_secs() + u64::from(after.subsec_nanos() > 0));
        self
    }

    /// Sets the methods of the route, for `Allow`; with [`Code::MethodNotAllowed`].
    #[must_use]
    pub fn allow(mut self, methods: &'static str) -> Self {
        self.0.allow = Some(HeaderValue::from_static(methods));
        self
    }

    /// Adds the ranges of fields that are outside them.
    #[must_use]
    pub fn limits(mut self, limits: impl IntoIterator<Item = FieldLimit>) -> Self {
        self.0.limits.extend(limits);
        self
    }

    /// Names parts of the detail.
    #[must_use]
    pub fn advice(mut self, advice: impl IntoIterator<Item = Advice>) -> Self {
        self.0.advice.extend(advice);
        self
    }

    /// Sets whether the record of the write's key decides the refusal.
    #[must_use]
    pub fn recorded(mut self, is_recorded: bool) -> Self {
        self.0.is_recorded = is_recorded;
        self
    }

    /// Whether the record of the write's key decides the refusal.
    pub fn is_recorded(&self) -> bool {
        self.0.is_recorded
    }

    /// The code.
    pub fn code(&self) -> Code {
        self.0.code
    }

    /// Whether the write was applied, if that is set.
    pub fn write_outcome(&self) -> Option<WriteOutcome> {
        self.0.outcome
    }

    /// The seconds for `Retry-After`: the time that was set, or the default for the statuses that
    /// need one.
    pub(crate) fn retry_after_s(&self) -> Option<u64> {
        let status = self.0.code.status();
        let wanted =
            status == StatusCode::SERVICE_UNAVAILABLE || status == StatusCode::TOO_MANY_REQUESTS;
        self.0.retry_after_s.or(wanted.then_some(RETRY_AFTER_DEFAULT_S))
    }

    /// The sentences after the first that quote a field, a route or a command, unless another
    /// advice has them. A person at a form cannot follow them.
    fn advice_for_programs(&self) -> impl Iterator<Item = Advice> {
        let sentences = self.0.detail.split_inclusive(". ").skip(1).map(str::trim_end);
        sentences
            .filter(|text| ["`", " /v1/", " --"].iter().any(|mark| text.contains(mark)))
            .filter(|text| !self.0.advice.iter().any(|named| named.text.contains(text)))
            .map(|text| Advice::new("for_programs", text))
    }

    /// The problem document. `instance` is the id of the current request, if there is one.
    pub fn to_problem(&self) -> ProblemDetails {
        let fields = &self.0;
        let mut problem = ProblemDetails::default();
        problem.kind = format!("about:blank#{}", fields.code.as_str());
        problem.title = fields.code.title().to_owned();
        problem.status = fields.code.status().as_u16();
        problem.detail.clone_from(&fields.detail);
        problem.instance = request_id::current().map(|id| id.as_str().to_owned());
        problem.code = fields.code.as_str().to_owned();
        problem.outcome = fields.outcome;
        problem.retryable = fields.code.retryable();
        problem.item = fields.item;
        problem.sku.clone_from(&fields.sku);
        problem.line = fields.line;
        problem.requested = fields.requested;
        problem.available = fields.available;
        problem.price_cents = fields.price_cents;
        problem.lines.clone_from(&fields.lines);
        problem.current_version = fields.current_version;
        problem.state = fields.state.map(str::to_owned);
        problem.oldest_after = fields.oldest_after;
        problem.errors.clone_from(&fields.errors);
        problem.columns.clone_from(&fields.columns);
        problem.limits.clone_from(&fields.limits);
        problem.advice.clone_from(&fields.advice);
        problem.advice.extend(self.advice_for_programs());
        problem
    }
}

impl std::fmt::Display for ApiError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.0.code.as_str(), self.0.detail)
    }
}

impl std::error::Error for ApiError {}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let body = serde_json::to_vec(&self.to_problem())
            .expect("a problem has string keys and plain values only");
        let mut response = Response::new(Body::from(body));
        *response.status_mut() = self.0.code.status();
        // For the metrics.
        response.extensions_mut().insert(self.0.code);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(CONTENT_TYPE_PROBLEM));
        if let Some(seconds) = self.retry_after_s() {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        if let Some(index) = self.0.index {
            headers.insert(header::INDEX, HeaderValue::from(index));
        }
        if self.0.is_recorded {
            headers.insert(header::RECORDED, HeaderValue::from_static("true"));
        }
        if self.0.code == Code::Unauthenticated {
            headers.insert(http::header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if let Some(allow) = &self.0.allow {
            headers.insert(http::header::ALLOW, allow.clone());
        }
        // For the view of the channels.
        response.extensions_mut().insert(self);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn document_omits_empty_fields() {
        let error = ApiError::new(Code::OutOfStock, "Item 5 is sold out.")
            .shortage(0, 5, 2, 1)
            .outcome(WriteOutcome::NotApplied);
        let response = error.into_response();
        assert_eq!(response.status(), 409);
        assert_eq!(response.headers()[CONTENT_TYPE], CONTENT_TYPE_PROBLEM);
        assert!(!response.headers().contains_key(RETRY_AFTER));
        let body = axum::body::to_bytes(response.into_body(), 10_000).await.unwrap();
        let json: serde_json::Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(
            json,
            serde_json::json!({
                "type": "about:blank#out_of_stock", "title": "Out of stock", "status": 409,
                "detail": "Item 5 is sold out.", "code": "out_of_stock",
                "outcome": "not_applied", "retryable": false,
                "line": 0, "item": 5, "requested": 2, "available": 1,
            })
        );
    }

    #[test]
    fn advice_names_each_sentence_once() {
        let error = ApiError::new(Code::Invalid, "`a` is bad. Send `b`. Wait. Or send `c`.");
        let advice = error.advice([Advice::new("named", "Or send `c`.")]).to_problem().advice;
        let expected = [("named", "Or send `c`."), ("for_programs", "Send `b`.")];
        assert_eq!(advice, expected.map(|(code, text)| Advice::new(code, text)));
    }

    #[test]
    fn retry_after_has_default_and_rounds_up() {
        let seconds = |error: ApiError| error.retry_after_s();
        assert_eq!(seconds(ApiError::new(Code::NoLeader, "")), Some(1));
        assert_eq!(seconds(ApiError::new(Code::RateLimited, "")), Some(1));
        assert_eq!(seconds(ApiError::new(Code::Timeout, "")), None);
        let precise = ApiError::new(Code::Overloaded, "").retry_after(Duration::from_millis(2_001));
        assert_eq!(seconds(precise), Some(3));
    }
}

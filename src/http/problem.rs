//! All errors of the HTTP interface: one enum of codes, one table, one document (RFC 9457).
//!
//! Owns the mapping from a code to its status, its title and whether a retry may succeed. Handlers
//! never set the status of an error themselves, or they would drift from the documented table.

use std::time::Duration;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use http::{
    Method, StatusCode, Uri,
    header::{CONTENT_TYPE, HeaderValue, RETRY_AFTER},
};
use pygmy_client::{
    api::{FieldError, ImportColumn, LineProblem, Problem, ProblemDetails, WriteOutcome, header},
    attempts,
};

use crate::request_id;

/// The media type of RFC 9457.
pub const CONTENT_TYPE_PROBLEM: &str = "application/problem+json";

/// The default of `Retry-After` in seconds. An election takes about one.
const RETRY_AFTER_DEFAULT_S: u64 = 1;

/// The kind of an error, on which clients branch. Its name in the interface is [`Code::as_str`] and
/// never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Code {
    /// The request does not have the documented form: no JSON, a wrong type, an unknown field.
    Malformed,
    /// The request names a log index that does not exist yet.
    IndexAhead,
    /// The token is missing or unknown.
    Unauthenticated,
    /// The token lacks the scope.
    Forbidden,
    /// The request would change something and comes from a web page of another origin.
    CrossOrigin,
    /// The item, order, reservation or route does not exist.
    NotFound,
    /// The route does not support this method.
    MethodNotAllowed,
    /// The route supports none of the media types that the client accepts.
    NotAcceptable,
    /// The body is longer than the limit.
    TooLarge,
    /// The route does not support the media type of the body.
    UnsupportedMediaType,
    /// The header section is longer than the limit.
    HeadersTooLarge,
    /// Fewer units are available than the order requests.
    OutOfStock,
    /// The order or the reservation is not in a state that allows this.
    WrongState,
    /// The price of an item is not the one that the order expects.
    PriceChanged,
    /// Another item has the SKU.
    SkuTaken,
    /// An endpoint of the legacy API that has been replaced.
    Replaced,
    /// The requested changes are older than the retained ones.
    HistoryGone,
    /// The precondition in `If-Match` or `If-None-Match` failed.
    VersionMismatch,
    /// The idempotency key belongs to another request.
    IdempotencyKeyReused,
    /// The request is well-formed, but a value is out of range.
    Invalid,
    /// The client has exceeded its rate limit.
    RateLimited,
    /// The cluster has no leader; the write was not proposed.
    NoLeader,
    /// The leader lost its leadership while the write was in flight.
    LeadershipLost,
    /// The server has reached a limit.
    Overloaded,
    /// The replica lags further behind than the client accepts.
    TooStale,
    /// The server is shutting down.
    ShuttingDown,
    /// An operator has closed the store for writes.
    Maintenance,
    /// The node has restarted and has not caught up with the state that it may have shown before.
    Recovering,
    /// No reply within the deadline.
    Timeout,
    /// The disk is full: writes are refused, reads are served.
    DiskFull,
    /// An internal error; the log has the details.
    Internal,
}

/// A row of the table: a [`Code`] in HTTP.
struct Row {
    name: &'static str,
    status: StatusCode,
    title: &'static str,
    /// Whether the same request may succeed later.
    retryable: bool,
}

const fn row(name: &'static str, status: StatusCode, title: &'static str, retryable: bool) -> Row {
    Row { name, status, title, retryable }
}

impl Code {
    /// All codes, in the order of the documented table.
    pub const ALL: [Self; 31] = [
        Self::Malformed,
        Self::IndexAhead,
        Self::Unauthenticated,
        Self::Forbidden,
        Self::CrossOrigin,
        Self::NotFound,
        Self::MethodNotAllowed,
        Self::NotAcceptable,
        Self::TooLarge,
        Self::UnsupportedMediaType,
        Self::HeadersTooLarge,
        Self::OutOfStock,
        Self::WrongState,
        Self::PriceChanged,
        Self::SkuTaken,
        Self::Replaced,
        Self::HistoryGone,
        Self::VersionMismatch,
        Self::IdempotencyKeyReused,
        Self::Invalid,
        Self::RateLimited,
        Self::NoLeader,
        Self::LeadershipLost,
        Self::Overloaded,
        Self::TooStale,
        Self::ShuttingDown,
        Self::Maintenance,
        Self::Recovering,
        Self::Timeout,
        Self::DiskFull,
        Self::Internal,
    ];

    fn row(self) -> Row {
        use StatusCode as S;
        match self {
            Self::Malformed => row("malformed", S::BAD_REQUEST, "Malformed request", false),
            Self::IndexAhead => {
                row("index_ahead", S::BAD_REQUEST, "Index beyond the end of the log", false)
            }
            Self::Unauthenticated => {
                row("unauthenticated", S::UNAUTHORIZED, "Authentication required", false)
            }
            Self::Forbidden => row("forbidden", S::FORBIDDEN, "Not allowed", false),
            Self::CrossOrigin => row("cross_origin", S::FORBIDDEN, "Cross-origin request", false),
            Self::NotFound => row("not_found", S::NOT_FOUND, "Not found", false),
            Self::MethodNotAllowed => {
                row("method_not_allowed", S::METHOD_NOT_ALLOWED, "Method not allowed", false)
            }
            Self::NotAcceptable => {
                row("not_acceptable", S::NOT_ACCEPTABLE, "Not acceptable", false)
            }
            Self::TooLarge => row("too_large", S::PAYLOAD_TOO_LARGE, "Body too large", false),
            Self::UnsupportedMediaType => row(
                "unsupported_media_type",
                S::UNSUPPORTED_MEDIA_TYPE,
                "Unsupported media type",
                false,
            ),
            Self::HeadersTooLarge => row(
                "headers_too_large",
                S::REQUEST_HEADER_FIELDS_TOO_LARGE,
                "Headers too large",
                false,
            ),
            Self::OutOfStock => row("out_of_stock", S::CONFLICT, "Out of stock", false),
            Self::WrongState => row("wrong_state", S::CONFLICT, "Wrong state", false),
            Self::PriceChanged => row("price_changed", S::CONFLICT, "Price changed", false),
            Self::SkuTaken => row("sku_taken", S::CONFLICT, "SKU taken", false),
            Self::Replaced => row("replaced", S::GONE, "Replaced", false),
            Self::HistoryGone => row("history_gone", S::GONE, "History gone", false),
            Self::VersionMismatch => {
                row("version_mismatch", S::PRECONDITION_FAILED, "Version mismatch", false)
            }
            Self::IdempotencyKeyReused => row(
                "idempotency_key_reused",
                S::UNPROCESSABLE_ENTITY,
                "Idempotency key reused",
                false,
            ),
            Self::Invalid => row("invalid", S::UNPROCESSABLE_ENTITY, "Invalid value", false),
            Self::RateLimited => {
                row("rate_limited", S::TOO_MANY_REQUESTS, "Too many requests", true)
            }
            Self::NoLeader => row("no_leader", S::SERVICE_UNAVAILABLE, "No leader", true),
            Self::LeadershipLost => {
                row("leadership_lost", S::SERVICE_UNAVAILABLE, "Leadership lost", true)
            }
            Self::Overloaded => row("overloaded", S::SERVICE_UNAVAILABLE, "Overloaded", true),
            Self::TooStale => row("too_stale", S::SERVICE_UNAVAILABLE, "Too stale", true),
            Self::ShuttingDown => {
                row("shutting_down", S::SERVICE_UNAVAILABLE, "Shutting down", true)
            }
            Self::Maintenance => row("maintenance", S::SERVICE_UNAVAILABLE, "Maintenance", true),
            Self::Recovering => row("recovering", S::SERVICE_UNAVAILABLE, "Recovering", true),
            Self::Timeout => row("timeout", S::GATEWAY_TIMEOUT, "Timeout", true),
            Self::DiskFull => row("disk_full", S::INSUFFICIENT_STORAGE, "Disk full", true),
            // Another replica, or this one after its restart, may well answer.
            Self::Internal => row("internal", S::INTERNAL_SERVER_ERROR, "Internal error", true),
        }
    }

    /// The code's name in the interface.
    pub fn as_str(self) -> &'static str {
        self.row().name
    }

    /// The HTTP status.
    pub fn status(self) -> StatusCode {
        self.row().status
    }

    /// The title of the problem.
    pub fn title(self) -> &'static str {
        self.row().title
    }

    /// Whether the same request may succeed later.
    pub fn retryable(self) -> bool {
        self.row().retryable
    }

    /// The code with this name in the interface.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|code| code.as_str() == name)
    }
}

/// A code that was added after [`Code`] was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AddedCode {
    pub name: &'static str,
    pub title: &'static str,
    /// The code whose status and retry rule it shares.
    pub like: Code,
}

impl AddedCode {
    /// The store may have forgotten the key of an earlier attempt.
    pub const KEY_FORGOTTEN: Self = Self {
        name: attempts::KEY_FORGOTTEN,
        title: "Idempotency key forgotten",
        like: Code::IdempotencyKeyReused,
    };

    /// The item is inactive.
    pub const NOT_FOR_SALE: Self =
        Self { name: "not_for_sale", title: "Item not for sale", like: Code::PriceChanged };

    /// The customer would have more units of an item than its limit allows.
    pub const CUSTOMER_LIMIT_EXCEEDED: Self = Self {
        name: "customer_limit_exceeded",
        title: "Limit for each customer exceeded",
        like: Code::PriceChanged,
    };

    pub const ALL: [Self; 3] =
        [Self::KEY_FORGOTTEN, Self::NOT_FOR_SALE, Self::CUSTOMER_LIMIT_EXCEEDED];
}

/// An error for a client. Boxed, so that a `Result` with it stays small.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError(Box<Fields>);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Fields {
    code: Code,
    /// Replaces the name and the title of `code`.
    added_code: Option<AddedCode>,
    /// Whether the record of the write's key decides the refusal.
    is_recorded: bool,
    detail: String,
    outcome: Option<WriteOutcome>,
    item: Option<u64>,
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
    retry_after_s: Option<u64>,
    allow: Option<HeaderValue>,
}

impl ApiError {
    /// An error whose detail says what failed, why, and what to do.
    pub fn new(code: Code, detail: impl Into<String>) -> Self {
        Self(Box::new(Fields {
            code,
            added_code: None,
            is_recorded: false,
            detail: detail.into(),
            outcome: None,
            item: None,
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
            retry_after_s: None,
            allow: None,
        }))
    }

    /// The name and the title of the code.
    fn names(&self) -> (&'static str, &'static str) {
        let Fields { code, added_code, .. } = *self.0;
        added_code.map_or((code.as_str(), code.title()), |added| (added.name, added.title))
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
    pub fn retry_after_s(&self) -> Option<u64> {
        let status = self.0.code.status();
        let wanted =
            status == StatusCode::SERVICE_UNAVAILABLE || status == StatusCode::TOO_MANY_REQUESTS;
        self.0.retry_after_s.or(wanted.then_some(RETRY_AFTER_DEFAULT_S))
    }

    /// The problem document with all fields.
    pub fn to_details(&self) -> ProblemDetails {
        let mut details =
            ProblemDetails::new(self.to_problem(), self.0.price_cents, self.0.lines.clone());
        details.columns.clone_from(&self.0.columns);
        details
    }

    /// The problem document. `instance` is the id of the current request, if there is one.
    pub fn to_problem(&self) -> Problem {
        let (fields, (name, title)) = (&self.0, self.names());
        Problem {
            kind: format!("about:blank#{name}"),
            title: title.to_owned(),
            status: fields.code.status().as_u16(),
            detail: fields.detail.clone(),
            instance: request_id::current().map(|id| id.as_str().to_owned()),
            code: name.to_owned(),
            outcome: fields.outcome,
            retryable: fields.code.retryable(),
            item: fields.item,
            line: fields.line,
            requested: fields.requested,
            available: fields.available,
            current_version: fields.current_version,
            state: fields.state.map(str::to_owned),
            oldest_after: fields.oldest_after,
            errors: fields.errors.clone(),
        }
    }
}

impl std::fmt::Display for ApiError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.names().0, self.0.detail)
    }
}

impl std::error::Error for ApiError {}

impl From<&ApiError> for Problem {
    fn from(error: &ApiError) -> Self {
        error.to_problem()
    }
}

// `pygmy` exports `ApiError` with all its methods, so those for the servers alone are functions.

/// [`ApiError::new`] with a code that was added later.
pub fn added(code: AddedCode, detail: impl Into<String>) -> ApiError {
    let mut error = ApiError::new(code.like, detail);
    error.0.added_code = Some(code);
    error
}

/// Sets whether the record of the write's key decides the refusal.
#[must_use]
pub fn recorded(mut error: ApiError, is_recorded: bool) -> ApiError {
    error.0.is_recorded = is_recorded;
    error
}

/// Whether the record of the write's key decides the refusal.
pub fn is_recorded(error: &ApiError) -> bool {
    error.0.is_recorded
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let body = serde_json::to_vec(&self.to_details())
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
        if let Some(allow) = self.0.allow {
            headers.insert(http::header::ALLOW, allow);
        }
        response
    }
}

/// The fallback handler of a router.
pub async fn no_route(method: Method, uri: Uri) -> ApiError {
    ApiError::new(
        Code::NotFound,
        format!("There is no route {method} {}. /openapi.json lists all routes.", uri.path()),
    )
}

/// The handler for an unsupported method of a route. axum adds `Allow`.
pub async fn wrong_method(method: Method, uri: Uri) -> ApiError {
    ApiError::new(
        Code::MethodNotAllowed,
        format!("{} does not support {method}. The Allow header lists its methods.", uri.path()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn code_names_are_unique_and_parse_back() {
        for code in Code::ALL {
            assert_eq!(Code::parse(code.as_str()), Some(code));
        }
        let mut names: Vec<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), Code::ALL.len());
        assert_eq!(Code::parse("nonsense"), None);
    }

    #[test]
    fn codes_have_their_documented_statuses() {
        let expected: &[(u16, &[&str])] = &[
            (400, &["malformed", "index_ahead"]),
            (401, &["unauthenticated"]),
            (403, &["forbidden", "cross_origin"]),
            (404, &["not_found"]),
            (405, &["method_not_allowed"]),
            (406, &["not_acceptable"]),
            (409, &["out_of_stock", "wrong_state", "price_changed", "sku_taken"]),
            (410, &["replaced", "history_gone"]),
            (412, &["version_mismatch"]),
            (413, &["too_large"]),
            (415, &["unsupported_media_type"]),
            (422, &["idempotency_key_reused", "invalid"]),
            (429, &["rate_limited"]),
            (431, &["headers_too_large"]),
            (500, &["internal"]),
            (
                503,
                &[
                    "no_leader",
                    "leadership_lost",
                    "overloaded",
                    "too_stale",
                    "shutting_down",
                    "maintenance",
                    "recovering",
                ],
            ),
            (504, &["timeout"]),
            (507, &["disk_full"]),
        ];
        let mut seen = 0;
        for (status, names) in expected {
            for name in *names {
                let code = Code::parse(name).unwrap_or_else(|| panic!("{name} is missing"));
                assert_eq!(code.status().as_u16(), *status, "{name}");
                seen += 1;
            }
        }
        assert_eq!(seen, Code::ALL.len());
    }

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
    fn retry_after_has_default_and_rounds_up() {
        let seconds = |error: ApiError| error.retry_after_s();
        assert_eq!(seconds(ApiError::new(Code::NoLeader, "")), Some(1));
        assert_eq!(seconds(ApiError::new(Code::RateLimited, "")), Some(1));
        assert_eq!(seconds(ApiError::new(Code::Timeout, "")), None);
        let precise = ApiError::new(Code::Overloaded, "").retry_after(Duration::from_millis(2_001));
        assert_eq!(seconds(precise), Some(3));
    }
}

//! Extractors for bodies, path segments and query parameters.
//!
//! Each error names its place in the request. A request with an error makes no log entry.

use std::{collections::BTreeMap, time::Duration};

use axum::extract::{FromRequest, FromRequestParts, Path, Request};
use http::{HeaderMap, HeaderName, header::CONTENT_TYPE, request::Parts};
use jiff::tz::TimeZone;
use percent_encoding::percent_decode_str;
use pygmy_client::api::{
    Consistency, FieldError, Object, PAGE_LIMIT_DEFAULT, PAGE_LIMIT_MAX, header,
};
use pygmy_http::{
    is_tracking, is_write,
    problem::{ApiError, Code},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    model::{LogTimeMs, SourceFilter},
    query::LedgerCursor,
};
use pygmy_table::locate_error;
use serde::de::DeserializeOwned;

use crate::{body, errors::not_applied, node_api::Api, timestamp};

/// Parses and validates a write. The errors say that nothing was applied.
pub(super) fn parse_write<T>(parse: impl FnOnce() -> Result<T, ApiError>) -> Result<T, ApiError> {
    parse().map_err(not_applied)
}

/// A JSON body, parsed strictly: unknown fields, wrong types and trailing bytes are errors, each
/// with a pointer to its place.
pub(super) struct Json<T>(pub(super) T);

impl<T: DeserializeOwned> FromRequest<Api> for Json<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, api: &Api) -> Result<Self, ApiError> {
        let (parts, body) = request.into_parts();
        check_content_type(&parts.headers, &["application/json"])?;
        let body = body::read(api, &parts, body).await?;
        parse_json(&body).map(Self)
    }
}

/// A JSON merge patch, parsed as strictly as [`Json`]. Its media type may also be that of JSON.
pub(super) struct MergePatch<T>(pub(super) T);

impl<T: DeserializeOwned> FromRequest<Api> for MergePatch<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, api: &Api) -> Result<Self, ApiError> {
        let (parts, body) = request.into_parts();
        let types = ["application/merge-patch+json", "application/json"];
        check_content_type(&parts.headers, &types)?;
        let body = body::read(api, &parts, body).await?;
        parse_json(&body).map(Self)
    }
}

/// An optional JSON body. An empty one gives the default value.
pub(super) struct OptionalJson<T>(pub(super) T);

impl<T: DeserializeOwned + Default> FromRequest<Api> for OptionalJson<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, api: &Api) -> Result<Self, ApiError> {
        let (parts, body) = request.into_parts();
        let body = body::read(api, &parts, body).await?;
        if body.is_empty() {
            return Ok(Self(T::default()));
        }
        check_content_type(&parts.headers, &["application/json"])?;
        parse_json(&body).map(Self)
    }
}

/// Refuses a body that has none of these media types. The error names the first one.
pub(super) fn check_content_type(headers: &HeaderMap, types: &[&str]) -> Result<(), ApiError> {
    let given = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let essence = given.split(';').next().unwrap_or_default().trim();
    if types.iter().any(|kind| essence.eq_ignore_ascii_case(kind)) {
        return Ok(());
    }
    let wanted = types.first().copied().unwrap_or_default();
    let detail = format!("The Content-Type is {given:?}. Send the body as {wanted}.");
    Err(ApiError::new(Code::UnsupportedMediaType, detail))
}

/// Parses JSON as strictly as a body.
pub(super) fn parse_json<T: DeserializeOwned>(body: &[u8]) -> Result<T, ApiError> {
    // Tracking the path costs time, so it is done in a second pass, for invalid bodies only.
    if let Ok(Object(value)) = serde_json::from_slice(body) {
        return Ok(value);
    }
    let mut deserializer = serde_json::Deserializer::from_slice(body);
    let object = serde_path_to_error::deserialize(&mut deserializer);
    let Object(value) = object.map_err(|error| {
        let pointer = json_pointer(error.path());
        let detail = without_rust_types(&error.into_inner().to_string());
        ApiError::new(Code::Malformed, format!("The body is invalid: {detail}."))
            .error(pointer, detail)
    })?;
    deserializer.end().map_err(|error| {
        ApiError::new(Code::Malformed, format!("The body continues after its JSON value: {error}."))
            .error("", error.to_string())
    })?;
    Ok(value)
}

/// Parses a JSON value that begins on this line of a file, as strictly as a body. The error has the
/// place in the value, and the line of the file.
pub fn parse_json_in_file<T: DeserializeOwned>(value: &[u8], line: u64) -> Result<T, FieldError> {
    parse_json(value).map_err(|error| {
        let document = error.to_problem();
        let whole = FieldError { pointer: String::new(), detail: document.detail };
        let FieldError { pointer, detail } = document.errors.into_iter().next().unwrap_or(whole);
        FieldError { pointer, detail: locate_error(&detail, line) }
    })
}

/// An error of the JSON parser with its Rust types in plain words.
fn without_rust_types(detail: &str) -> String {
    let unsigned = detail.replace("expected u64", "expected a whole number from 0");
    unsigned.replace("expected i64", "expected a whole number")
}

/// The path as a JSON pointer (RFC 6901).
fn json_pointer(path: &serde_path_to_error::Path) -> String {
    use serde_path_to_error::Segment;
    path.iter()
        .map(|segment| match segment {
            Segment::Seq { index } => format!("/{index}"),
            Segment::Map { key } => format!("/{}", key.replace('~', "~0").replace('/', "~1")),
            Segment::Enum { variant } => format!("/{variant}"),
            Segment::Unknown => String::new(),
        })
        .collect()
}

/// Parses a number that consists of digits only, without a sign.
pub(super) fn number(text: &str) -> Option<u64> {
    text.bytes().all(|b| b.is_ascii_digit()).then(|| text.parse().ok()).flatten()
}

/// The number in a path that begins with `/v1/{kind}/{id}`. Anything else than a number gives 404.
pub(super) struct Id(pub(super) u64);

impl<S: Send + Sync> FromRequestParts<S> for Id {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        if let Some(id) = parts.uri.path().split('/').nth(3).and_then(number) {
            return Ok(Self(id));
        }
        // It may be percent-encoded.
        let text = Path::<String>::from_request_parts(parts, state).await;
        let text = text.map(|Path(text)| text).unwrap_or_default();
        match number(&text) {
            Some(id) => Ok(Self(id)),
            None => {
                let error = ApiError::new(Code::NotFound, format!("{text:?} is not a number."));
                Err(if parts.method.is_safe() { error } else { not_applied(error) })
            }
        }
    }
}

/// The text in a path.
pub(super) struct PathText(pub(super) String);

impl<S: Send + Sync> FromRequestParts<S> for PathText {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let text = Path::<String>::from_request_parts(parts, state).await;
        text.map(|Path(text)| Self(text)).map_err(|_| not_utf8(parts))
    }
}

/// The text in a path that begins with `/v1/{kind}/{reference}`. It needs no router.
pub(super) struct Reference(pub(super) String);

impl<S: Send + Sync> FromRequestParts<S> for Reference {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        let text = percent_decode_str(parts.uri.path().split('/').nth(3).unwrap_or_default());
        text.decode_utf8().map(|text| Self(text.into_owned())).map_err(|_| not_utf8(parts))
    }
}

fn not_utf8(parts: &Parts) -> ApiError {
    let error = ApiError::new(Code::Malformed, "The path is not UTF-8.");
    match is_write(&parts.method, parts.uri.path()) {
        true => not_applied(error),
        false => error,
    }
}

/// The query parameters. Each is taken by its name; [`Params::finish`] refuses the remaining ones.
/// Tracking parameters ([`is_tracking`]) are ignored.
pub(super) struct Params {
    remaining: BTreeMap<String, String>,
    errors: Vec<FieldError>,
    /// The default of the parameter `time_zone`.
    pub(super) store_zone: TimeZone,
}

impl<S: Send + Sync> FromRequestParts<S> for Params {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, ApiError> {
        let mut params =
            Self { remaining: BTreeMap::new(), errors: Vec::new(), store_zone: TimeZone::UTC };
        let all = form_urlencoded::parse(parts.uri.query().unwrap_or("").as_bytes());
        for (name, value) in all.filter(|(name, _)| !is_tracking(name)) {
            if params.remaining.insert(name.clone().into_owned(), value.into_owned()).is_some() {
                params.refuse(&name, "is given more than once");
            }
        }
        Ok(params)
    }
}

impl Params {
    /// Records an error of a parameter.
    pub(super) fn refuse(&mut self, name: &str, detail: impl Into<String>) {
        self.errors.push(FieldError { pointer: name.to_owned(), detail: detail.into() });
    }

    /// A parameter as text.
    pub(super) fn text(&mut self, name: &str) -> Option<String> {
        self.remaining.remove(name)
    }

    /// A parameter of a search form as text. Forms also send their empty fields, which count as not
    /// given. Not for parameters whose empty value is probably a mistake of a program: without
    /// `customer`, a listing shows the orders of all customers.
    pub(super) fn form_field(&mut self, name: &str) -> Option<String> {
        self.text(name).filter(|text| !text.trim().is_empty())
    }

    /// [`Params::form_field`] without taking it.
    pub(super) fn peek(&self, name: &str) -> Option<&str> {
        self.remaining.get(name).map(String::as_str).filter(|text| !text.trim().is_empty())
    }

    /// A parameter as a number within a range.
    pub(super) fn number(
        &mut self,
        name: &str,
        range: std::ops::RangeInclusive<u64>,
    ) -> Option<u64> {
        let text = self.text(name)?;
        self.parse_number(name, &text, range)
    }

    /// [`Params::number`] for a [field of a search form](Params::form_field).
    pub(super) fn form_number(
        &mut self,
        name: &str,
        range: std::ops::RangeInclusive<u64>,
    ) -> Option<u64> {
        let text = self.form_field(name)?;
        self.parse_number(name, &text, range)
    }

    fn parse_number(
        &mut self,
        name: &str,
        text: &str,
        range: std::ops::RangeInclusive<u64>,
    ) -> Option<u64> {
        let number = text.parse().ok().filter(|number| range.contains(number));
        if number.is_none() {
            self.refuse(
                name,
                format!("{text:?} is not a number from {} to {}", range.start(), range.end()),
            );
        }
        number
    }

    /// `limit`: the number of rows of a page.
    pub(super) fn limit(&mut self) -> usize {
        let limit = self.form_number("limit", 1..=PAGE_LIMIT_MAX as u64);
        limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(PAGE_LIMIT_DEFAULT)
    }

    /// `cursor`: the number after which the page begins, from a text made by [`cursor`]. Many
    /// programs begin with an empty one.
    pub(super) fn cursor(&mut self, kind: char) -> Option<u64> {
        let text = self.form_field("cursor")?;
        let number = parse_cursor(kind, &text);
        if number.is_none() {
            self.refuse("cursor", "is not a cursor of this listing");
        }
        number
    }

    /// `cursor` of an item's ledger, from a text made by [`ledger_cursor`].
    pub(super) fn ledger_cursor(&mut self) -> Option<LedgerCursor> {
        let text = self.form_field("cursor")?;
        let read = |text: &str| {
            let (orders, ledger) = text.strip_prefix('l')?.split_once('-')?;
            let number = |hex| u64::from_str_radix(hex, 16).ok();
            Some(LedgerCursor { orders: number(orders)?, ledger: number(ledger)? })
        };
        let cursor = read(&text).filter(|cursor| ledger_cursor(*cursor) == text);
        if cursor.is_none() {
            self.refuse("cursor", "is not a cursor of this listing");
        }
        cursor
    }

    /// `time_zone`: the name of the zone in which dates begin.
    pub(super) fn time_zone(&mut self) -> TimeZone {
        let Some(name) = self.form_field("time_zone") else { return self.store_zone.clone() };
        TimeZone::get(&name).unwrap_or_else(|_| {
            self.refuse("time_zone", format!("{name:?} is not a time zone like Europe/Berlin"));
            TimeZone::UTC
        })
    }

    /// A parameter that is `true` or `false`.
    pub(super) fn form_flag(&mut self, name: &str) -> Option<bool> {
        let text = self.form_field(name)?;
        let flag = text.parse().ok();
        if flag.is_none() {
            self.refuse(name, format!("{text:?} is not true or false"));
        }
        flag
    }

    /// A time, rounded up to milliseconds. A date means its first moment in this zone.
    pub(super) fn time_in(&mut self, name: &str, zone: &TimeZone) -> Option<LogTimeMs> {
        let text = self.form_field(name)?;
        let Some(time) = timestamp::parse_in(&text, zone) else {
            let detail = format!("{text:?} is not a time like 2025-01-31T09:30:00Z or 2025-01-31");
            self.refuse(name, detail);
            return None;
        };
        let millis = u64::try_from(time.as_millisecond()).unwrap_or(0);
        Some(millis + u64::from(time.subsec_nanosecond() % 1_000_000 > 0))
    }

    /// The required freshness of a read, from the parameters or the headers of the same meaning.
    pub(super) fn freshness(&mut self, headers: &HeaderMap, default: Consistency) -> Freshness {
        let level = |text: &str| match text {
            "linearizable" => Some(Consistency::Linearizable),
            "session" => Some(Consistency::Session),
            "stale" => Some(Consistency::Stale),
            _ => None,
        };
        let wrong = "is not one of linearizable, session, stale";
        let given = self.param_or_header(headers, "consistency", header::CONSISTENCY, level, wrong);
        let min_index = self.number_or_header(headers, "min_index", header::MIN_INDEX);
        let bound = self.number_or_header(headers, "max_staleness_ms", header::MAX_STALENESS_MS);
        let consistency = given.unwrap_or(default);
        match consistency {
            Consistency::Linearizable => Freshness::Linearizable,
            // A session begins without an index: any state is new enough.
            Consistency::Session => Freshness::AtIndex(min_index.unwrap_or(0)),
            Consistency::Stale => Freshness::Stale(bound.map(Duration::from_millis)),
        }
    }

    /// A query parameter, or else the header of the same meaning. Both must be valid.
    fn param_or_header<T>(
        &mut self,
        headers: &HeaderMap,
        name: &str,
        header: HeaderName,
        read: impl Fn(&str) -> Option<T>,
        wrong: &str,
    ) -> Option<T> {
        let parameter = self.text(name);
        let from_header =
            headers.get(header).map(|value| String::from_utf8_lossy(value.as_bytes()));
        let mut read = |place: &str, text: &str| {
            let value = read(text);
            if value.is_none() {
                self.refuse(place, format!("{text:?} {wrong}"));
            }
            value
        };
        let from_header = from_header.map(|text| read(name, &text));
        let parameter = parameter.map(|text| read(name, &text));
        parameter.or(from_header).flatten()
    }

    fn number_or_header(
        &mut self,
        headers: &HeaderMap,
        name: &str,
        header: HeaderName,
    ) -> Option<u64> {
        self.param_or_header(headers, name, header, |text| text.parse().ok(), "is not a number")
    }

    /// A parameter with a fixed set of values. The first is the default.
    pub(super) fn choice(&mut self, name: &str, values: &[&'static str]) -> &'static str {
        let text = self.text(name);
        self.choose(name, text, values)
    }

    /// [`Params::choice`] for a [field of a search form](Params::form_field).
    pub(super) fn form_choice(&mut self, name: &str, values: &[&'static str]) -> &'static str {
        let text = self.form_field(name);
        self.choose(name, text, values)
    }

    fn choose(
        &mut self,
        name: &str,
        text: Option<String>,
        values: &[&'static str],
    ) -> &'static str {
        let default = values.first().copied().unwrap_or_default();
        let Some(text) = text else { return default };
        values.iter().copied().find(|value| *value == text).unwrap_or_else(|| {
            self.refuse(name, format!("{text:?} is not one of {}", values.join(", ")));
            default
        })
    }

    /// Returns an error that lists all invalid and unknown parameters, if there are any.
    pub(super) fn finish(mut self) -> Result<(), ApiError> {
        for name in std::mem::take(&mut self.remaining).into_keys() {
            self.refuse(&name, "is not a parameter of this request");
        }
        match self.errors.first() {
            None => Ok(()),
            Some(first) => {
                let detail = format!("The parameter {} {}.", first.pointer, first.detail);
                Err(ApiError::new(Code::Malformed, detail).errors(self.errors))
            }
        }
    }

    /// The parameters `actor` and `channel`.
    pub(super) fn source(&mut self) -> SourceFilter {
        let mut filter = SourceFilter::default();
        [filter.actor, filter.channel] =
            ["actor", "channel"].map(|name| self.form_field(name).map(Into::into));
        filter
    }

    /// The same with `location`.
    pub(super) fn located_source(&mut self) -> SourceFilter {
        let mut filter = self.source();
        filter.location = self.form_field("location").map(Into::into);
        filter
    }

    /// The parameters `from` and `to`, with their `time_zone`.
    pub(super) fn period(&mut self) -> (std::ops::Range<LogTimeMs>, TimeZone) {
        let zone = self.time_zone();
        let from_ms = self.time_in("from", &zone).unwrap_or(0);
        (from_ms..self.time_in("to", &zone).unwrap_or(LogTimeMs::MAX), zone)
    }
}

/// The cursor of a listing. Opaque to clients. It names the last row of the page and not a
/// position, so it stays valid while rows change.
pub(super) fn cursor(kind: char, after: Option<u64>) -> Option<String> {
    after.map(|number| format!("{kind}{number:x}"))
}

/// The number in a text made by [`cursor`].
pub(super) fn parse_cursor(kind: char, text: &str) -> Option<u64> {
    let number = text.strip_prefix(kind).and_then(|hex| u64::from_str_radix(hex, 16).ok())?;
    (cursor(kind, Some(number)).as_deref() == Some(text)).then_some(number)
}

/// The cursor of an item's ledger.
pub(super) fn ledger_cursor(before: LedgerCursor) -> String {
    format!("l{:x}-{:x}", before.orders, before.ledger)
}

//! Extractors for bodies, path segments and query parameters.
//!
//! Each error names its place in the request. A request with an error makes no log entry.

use std::{collections::BTreeMap, time::Duration};

use axum::extract::{FromRequest, FromRequestParts, Path, Request};
use http::{HeaderMap, HeaderName, header::CONTENT_TYPE, request::Parts};
use jiff::tz::TimeZone;
use percent_encoding::percent_decode_str;
use pygmy_client::api::{Consistency, FieldError, Object, PAGE_LIMIT_DEFAULT, header};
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

use crate::{
    body,
    errors::not_applied,
    node_api::Api,
    openapi::{CONSISTENCY, Location, MAX_STALENESS_MS, MIN_INDEX, Page, Period, Source},
    query::{Kind, Parameter, Text},
    timestamp,
};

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

/// The query parameters. Each is taken through its [`Parameter`]; [`Params::finish`] refuses the
/// remaining ones. Tracking parameters ([`is_tracking`]) are ignored.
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
                params.refuse_name(&name, "is given more than once");
            }
        }
        Ok(params)
    }
}

impl Params {
    /// Takes a parameter. Returns its default if it is not given, or if it is invalid, which
    /// [`Params::finish`] then reports.
    pub(super) fn get<K: Kind>(&mut self, parameter: &Parameter<K>) -> Option<K::Value> {
        let text = self.remaining.remove(parameter.name).filter(|text| parameter.is_given(text));
        text.and_then(|text| self.parse(parameter, &text)).or_else(|| parameter.kind.default())
    }

    /// The text of a parameter, without taking it.
    pub(super) fn peek(&self, parameter: &Parameter<Text>) -> Option<&str> {
        let text = self.remaining.get(parameter.name)?;
        parameter.is_given(text).then_some(text)
    }

    fn parse<K: Kind>(&mut self, parameter: &Parameter<K>, text: &str) -> Option<K::Value> {
        parameter.kind.parse(text).map_err(|detail| self.refuse(parameter, detail)).ok()
    }

    /// Records an error of a parameter.
    pub(super) fn refuse<K>(&mut self, parameter: &Parameter<K>, detail: impl Into<String>) {
        self.refuse_name(parameter.name, detail);
    }

    /// Records an error of a header, or of a name that may be no parameter.
    pub(super) fn refuse_name(&mut self, name: &str, detail: impl Into<String>) {
        self.errors.push(FieldError { pointer: name.to_owned(), detail: detail.into() });
    }

    /// `limit`: the number of rows of a page.
    pub(super) fn limit(&mut self) -> usize {
        let limit = self.get(&Page::LIMIT);
        limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(PAGE_LIMIT_DEFAULT)
    }

    /// `cursor`, in the form that `parse` reads. Many programs begin with an empty one.
    pub(super) fn cursor_with<T>(&mut self, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let cursor = parse(&self.get(&Page::CURSOR.form_field())?);
        if cursor.is_none() {
            self.refuse(&Page::CURSOR, "is not a cursor of this listing");
        }
        cursor
    }

    /// `cursor`: the number after which the page begins, from a text made by [`cursor`].
    pub(super) fn cursor(&mut self, kind: char) -> Option<u64> {
        self.cursor_with(|text| parse_cursor(kind, text))
    }

    /// `cursor` of an item's ledger, from a text made by [`ledger_cursor`].
    pub(super) fn ledger_cursor(&mut self) -> Option<LedgerCursor> {
        self.cursor_with(|text| {
            let (orders, ledger) = text.strip_prefix('l')?.split_once('-')?;
            let number = |hex| u64::from_str_radix(hex, 16).ok();
            let cursor = LedgerCursor { orders: number(orders)?, ledger: number(ledger)? };
            (ledger_cursor(cursor) == text).then_some(cursor)
        })
    }

    /// `time_zone`: the name of the zone in which dates begin.
    pub(super) fn time_zone(&mut self) -> TimeZone {
        let Some(name) = self.get(&Period::TIME_ZONE) else { return self.store_zone.clone() };
        TimeZone::get(&name).unwrap_or_else(|_| {
            let detail = format!("{name:?} is not a time zone like Europe/Berlin");
            self.refuse(&Period::TIME_ZONE, detail);
            TimeZone::UTC
        })
    }

    /// A time, rounded up to milliseconds. A date means its first moment in this zone.
    pub(super) fn time_in(
        &mut self,
        parameter: &Parameter<Text>,
        zone: &TimeZone,
    ) -> Option<LogTimeMs> {
        let text = self.get(parameter)?;
        let Some(time) = timestamp::parse_in(&text, zone) else {
            let detail = format!("{text:?} is not a time like 2025-01-31T09:30:00Z or 2025-01-31");
            self.refuse(parameter, detail);
            return None;
        };
        let millis = u64::try_from(time.as_millisecond()).unwrap_or(0);
        Some(millis + u64::from(time.subsec_nanosecond() % 1_000_000 > 0))
    }

    /// The required freshness of a read, from the parameters or the headers of the same meaning.
    pub(super) fn freshness(&mut self, headers: &HeaderMap, default: Consistency) -> Freshness {
        let given = self.get_or_header(&CONSISTENCY, headers, header::CONSISTENCY);
        let min_index = self.get_or_header(&MIN_INDEX, headers, header::MIN_INDEX);
        let bound = self.get_or_header(&MAX_STALENESS_MS, headers, header::MAX_STALENESS_MS);
        match given.unwrap_or(default.as_str()) {
            // A session begins without an index: any state is new enough.
            "session" => Freshness::AtIndex(min_index.unwrap_or(0)),
            "stale" => Freshness::Stale(bound.map(Duration::from_millis)),
            _ => Freshness::Linearizable,
        }
    }

    /// A query parameter, or else the header of the same meaning. Both must be valid.
    fn get_or_header<K: Kind>(
        &mut self,
        parameter: &Parameter<K>,
        headers: &HeaderMap,
        header: HeaderName,
    ) -> Option<K::Value> {
        let text = headers.get(header).map(|value| String::from_utf8_lossy(value.as_bytes()));
        let from_header = text.and_then(|text| self.parse(parameter, &text));
        self.get(parameter).or(from_header)
    }

    /// Returns an error that lists all invalid and unknown parameters, if there are any.
    pub(super) fn finish(mut self) -> Result<(), ApiError> {
        for name in std::mem::take(&mut self.remaining).into_keys() {
            self.refuse_name(&name, "is not a parameter of this request");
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
        SourceFilter {
            actor: self.get(&Source::ACTOR).map(Into::into),
            channel: self.get(&Source::CHANNEL).map(Into::into),
            ..SourceFilter::default()
        }
    }

    /// The same with `location`.
    pub(super) fn located_source(&mut self) -> SourceFilter {
        let mut filter = self.source();
        filter.location = self.get(&Location::LOCATION).map(Into::into);
        filter
    }

    /// The parameters `from` and `to`, with their `time_zone`.
    pub(super) fn period(&mut self) -> (std::ops::Range<LogTimeMs>, TimeZone) {
        let zone = self.time_zone();
        let from_ms = self.time_in(&Period::FROM, &zone).unwrap_or(0);
        (from_ms..self.time_in(&Period::TO, &zone).unwrap_or(LogTimeMs::MAX), zone)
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

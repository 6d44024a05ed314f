//! Renders replies: converts the types of the state to those of the interface, and these to JSON.

mod orders;

use std::sync::Arc;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CONTENT_TYPE, ETAG, LOCATION},
};
use jiff::fmt::temporal::DateTimePrinter;
use pygmy_client::api::{self, header};
use pygmy_http::{
    frames::REPLY_BODY_MAX,
    header_value, prefer,
    problem::{ApiError, Code},
    request_id,
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::{
    model::{ChangeRow, Currency, Item, LogTimeMs, Metadata, Prices, Source},
    query::Movement,
};
use serde::Serialize;

pub(super) use self::orders::{lines_bytes, order, order_bytes, reservation};

/// The approximate maximum size of a page. It is below [`REPLY_BODY_MAX`], so that a page fits into
/// the reply to a frame: for a longer one a facade must send the request again over HTTP.
const PAGE_BYTES_MAX: usize = 768 << 10;
const _: () = assert!((PAGE_BYTES_MAX as u64) < REPLY_BODY_MAX);
/// The first capacity of a reply whose size is not estimated.
/// An item, an order or a cart fits.
const OBJECT_BYTES: usize = 1024;
/// The JSON size of an entry in the `locations` of an item, without its name.
const SHELF_BYTES: usize = 90;
/// Enough for the headers that handler and middleware add to a reply.
const HEADERS: usize = 12;

/// A JSON reply.
pub(super) fn json_reply(status: StatusCode, body: &impl Serialize) -> Response {
    sized_json_reply(status, body, OBJECT_BYTES)
}

/// A JSON reply of about this size. A buffer that grows to a long reply takes up to three times its
/// memory.
pub(super) fn sized_json_reply(status: StatusCode, body: &impl Serialize, size: usize) -> Response {
    let mut bytes = Vec::with_capacity(size);
    match serde_json::to_writer(&mut bytes, body) {
        Ok(()) => {
            let mut response = reply_of(status, Body::from(bytes));
            let json = HeaderValue::from_static("application/json");
            response.headers_mut().insert(CONTENT_TYPE, json);
            response
        }
        Err(error) => {
            tracing::error!(%error, request = request_id::text(), "encoding a reply failed");
            ApiError::new(Code::Internal, "The reply could not be encoded.").into_response()
        }
    }
}

fn reply_of(status: StatusCode, body: Body) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().reserve(HEADERS);
    response
}

/// Adds the headers that every reply to a write has.
pub(super) fn with_write_headers(reply: &Reply, mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(header::INDEX, header_value::number(reply.applied.index));
    if reply.applied.replayed {
        headers.insert(header::IDEMPOTENT_REPLAYED, HeaderValue::from_static("true"));
    }
    response
}

/// Adds the path of a created object.
pub(super) fn with_location(mut response: Response, parent: &'static str, id: u64) -> Response {
    response.headers_mut().insert(LOCATION, header_value::number_between(parent, id, ""));
    response
}

/// The entity tag of a version: the version in quotes.
pub(super) fn etag(version: u64) -> HeaderValue {
    header_value::number_between("\"", version, "\"")
}

/// The reply to a write that shows an object with a version. The object is not rendered for a
/// request that prefers a minimal reply.
pub(super) fn versioned_reply<T: Serialize>(
    (request, reply): (&HeaderMap, &Reply),
    status: StatusCode,
    version: u64,
    body: impl FnOnce() -> T,
) -> Response {
    let mut response = match prefer::is_minimal(request) {
        true => reply_of(status, Body::empty()),
        false => json_reply(status, &body()),
    };
    response.headers_mut().insert(ETAG, etag(version));
    with_write_headers(reply, response)
}

/// The number of rows that fit on a page, at least one, by their estimated JSON sizes.
pub(super) fn rows_of_page(sizes: impl Iterator<Item = usize>) -> usize {
    let mut bytes = 0;
    let fitting = sizes.take_while(|size| {
        bytes += size;
        bytes <= PAGE_BYTES_MAX
    });
    fitting.count().max(1)
}

/// The JSON size of metadata.
pub(super) fn metadata_bytes(metadata: &Metadata) -> usize {
    metadata.entries().map(|(key, value)| key.len() + value.len() + 6).sum()
}

/// Log time in RFC 3339, always with milliseconds, so that times sort as text. Later times than the
/// format allows become its last one.
pub fn time(ms: LogTimeMs) -> String {
    let ms = i64::try_from(ms).unwrap_or(i64::MAX);
    let time = jiff::Timestamp::from_millisecond(ms).unwrap_or(jiff::Timestamp::MAX);
    DateTimePrinter::new().precision(Some(3)).timestamp_to_string(&time)
}

/// The number of items that fit on a page, at least one. Only metadata, codes and locations count:
/// without them, a page has as many rows as were requested.
pub(super) fn items_of_page(items: &[Arc<Item>]) -> usize {
    let mut bytes = 0;
    let fitting = items.iter().take_while(|item| {
        let shelves = item.stored_shelves().iter().map(|one| one.location.len() + SHELF_BYTES);
        let codes = item.further_codes().iter().map(|code| code.len() + 3);
        bytes += item.metadata.bytes() + shelves.chain(codes).sum::<usize>();
        bytes <= PAGE_BYTES_MAX
    });
    fitting.count().max(1)
}

/// The time of this machine. Log time stands still while the cluster is idle.
pub(super) fn wall_clock_ms() -> LogTimeMs {
    jiff::Timestamp::now().as_millisecond().unsigned_abs()
}

/// The beginning of a title. It keeps the report of a whole shelf within the limit of a reply.
pub(super) fn short_title(item: &Item) -> String {
    item.title.chars().take(60).collect()
}

/// The decimals of a currency in a reply. Two are left out, because released clients may refuse
/// unknown fields.
pub(super) fn currency_decimals(currency: Option<Currency>) -> Option<u8> {
    Some(Currency::decimals_of(currency)).filter(|decimals| *decimals != Currency::DECIMALS_DEFAULT)
}

/// A change.
pub(super) fn change(change: &ChangeRow) -> api::ChangeDetails {
    let mut details = api::ChangeDetails::default();
    (details.index, details.id) = (change.index, change.id);
    details.kind = change.kind.as_str().to_owned();
    details.what = change.action.as_str().to_owned();
    [details.actor, details.channel, _, details.location] =
        change.source.as_deref().map(source).unwrap_or_default();
    details.former_sku = change.former_sku.as_deref().cloned();
    details.event = change.event.map(|event| event.as_str().to_owned());
    details
}

/// The price history of an item.
pub(super) fn prices(prices: &Prices) -> api::PricesDetails {
    let each = prices.prices.iter().map(|price| api::Price {
        price_cents: price.price_cents,
        from: time(price.from_ms),
        to: price.to_ms.map(time),
    });
    let mut details = api::PricesDetails::default();
    details.prices = each.collect();
    details.lowest_30_days_cents = prices.lowest_30_days_cents;
    details.lowest_before_reduction_cents = prices.lowest_before_reduction_cents;
    details
}

/// The fields `actor`, `channel`, `happened_at` and `location`.
pub(super) fn source(source: &Source) -> [Option<String>; 4] {
    [
        source.actor.as_deref().map(str::to_owned),
        source.channel.as_deref().map(str::to_owned),
        source.happened_ms.map(time),
        source.location.as_deref().map(str::to_owned),
    ]
}

/// A row of the ledger.
pub(super) fn movement(row: &Movement) -> api::LedgerRowDetails {
    let mut shown = api::LedgerRowDetails::default();
    (shown.delta, shown.counted) = (row.delta, row.counted);
    shown.reason = row.reason.as_str().to_owned();
    shown.reference = row.reference.as_deref().map(str::to_owned);
    (shown.order, shown.reservation) = (row.order, row.reservation);
    (shown.index, shown.at) = (row.index, time(row.at_ms));
    [shown.actor, shown.channel, shown.happened_at, shown.location] = source(&row.source);
    shown.note = row.note.as_deref().map(str::to_owned);
    shown.other_location = row.other_location.as_deref().map(str::to_owned);
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_have_fixed_width() {
        for (ms, text) in
            [(0, "1970-01-01T00:00:00.000Z"), (1_545_128_523_210, "2018-12-18T10:22:03.210Z")]
        {
            assert_eq!(time(ms), text);
        }
        assert_eq!(time(u64::MAX).len(), 24);
    }
}

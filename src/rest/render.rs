//! Renders replies: converts the types of the state to those of the interface, and these to JSON.

use std::sync::Arc;

use axum::{
    body::Body,
    response::{IntoResponse, Response},
};
use http::{
    HeaderValue, StatusCode,
    header::{CONTENT_TYPE, LOCATION},
};
use pygmy_client::api::{self, header};
use pygmy_http::{
    frames::REPLY_BODY_MAX,
    problem::{ApiError, Code},
    request_id,
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::{
    amendments::Amendment,
    catalog::Item,
    changes::Change,
    charges::Charged,
    ids::LogTimeMs,
    ledger::Movement,
    metadata::Metadata,
    orders::{Cancellation, Order, OrderLine, OrderStatus},
    prices::Prices,
    reservations::Reservation,
};
use serde::Serialize;

/// The approximate maximum size of a page. It is below [`REPLY_BODY_MAX`], so that a page fits into
/// the reply to a frame: for a longer one a facade must send the request again over HTTP.
const PAGE_BYTES_MAX: usize = 768 << 10;
const _: () = assert!((PAGE_BYTES_MAX as u64) < REPLY_BODY_MAX);
/// The first capacity of a reply whose size is not estimated.
const SHORT_REPLY_BYTES: usize = 128;
/// The estimated JSON size of an order or a reservation without its lines.
const ROW_BYTES: usize = 256;
/// The estimated JSON size of an order line without its title.
const LINE_BYTES: usize = 112;
/// The estimated JSON size of the amounts that the shop gave: those of the order, and of one line.
const CHARGED_BYTES: usize = 160;
const CHARGED_LINE_BYTES: usize = 96;
/// The estimated JSON size of a return without its lines, and of one of them.
const RETURN_BYTES: usize = 200;
const RETURNED_LINE_BYTES: usize = 40;

/// A JSON reply.
pub(super) fn json_reply(status: StatusCode, body: &impl Serialize) -> Response {
    sized_json_reply(status, body, SHORT_REPLY_BYTES)
}

/// A JSON reply of about this size. A buffer that grows to a long reply takes up to three times its
/// memory.
pub(super) fn sized_json_reply(status: StatusCode, body: &impl Serialize, size: usize) -> Response {
    let mut bytes = Vec::with_capacity(size);
    match serde_json::to_writer(&mut bytes, body) {
        Ok(()) => {
            let mut response = Response::new(Body::from(bytes));
            *response.status_mut() = status;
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

/// Adds the headers that every reply to a write has.
pub(super) fn with_write_headers(reply: &Reply, mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(header::INDEX, HeaderValue::from(reply.applied.index));
    if reply.applied.replayed {
        headers.insert(header::IDEMPOTENT_REPLAYED, HeaderValue::from_static("true"));
    }
    response
}

/// Adds the path of a created object.
pub(super) fn with_location(mut response: Response, path: &str) -> Response {
    let path = HeaderValue::from_str(path).expect("an ASCII path");
    response.headers_mut().insert(LOCATION, path);
    response
}

/// The entity tag of a version: the version in quotes.
pub(super) fn etag(version: u64) -> HeaderValue {
    HeaderValue::from_str(&format!("\"{version}\"")).expect("digits in quotes are a header value")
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

/// The estimated JSON size of an order or a reservation with these lines.
pub(super) fn lines_bytes(lines: &[OrderLine]) -> usize {
    let titles: usize = lines.iter().map(|line| line.title.len()).sum();
    ROW_BYTES + lines.len() * LINE_BYTES + titles
}

/// The estimated JSON size of an order.
pub(super) fn order_bytes(order: &Order, amendment: Option<&Amendment>) -> usize {
    let charged = match order.charged {
        Some(_) => CHARGED_BYTES + order.lines.len() * CHARGED_LINE_BYTES,
        None => 0,
    };
    let metadata = amendment.and_then(|amendment| amendment.metadata.as_ref());
    let amended = amendment.map_or(0, |amendment| {
        let lines: usize = amendment.returns.iter().map(|one| one.lines.len()).sum();
        amendment.returns.len() * RETURN_BYTES + lines * RETURNED_LINE_BYTES
    });
    let metadata = metadata_bytes(metadata.unwrap_or(&order.metadata));
    lines_bytes(&order.lines) + charged + metadata + amended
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
    format!("{time:.3}")
}

/// An item.
pub(super) fn item(item: &Item) -> api::ItemDetails {
    let mut details = api::ItemDetails::default();
    details.id = item.id;
    details.title = item.title.to_string();
    details.topic = item.topic.to_string();
    details.price_cents = item.price_cents;
    details.stock = item.stock;
    details.reserved = item.reserved;
    details.available = item.available();
    details.version = item.version;
    details.created_at = time(item.created_ms);
    details.updated_at = time(item.updated_ms);
    details.sku = item.sku.as_deref().map(str::to_owned);
    details.metadata = item.metadata.entries().collect();
    details.backorder_limit = item.backorder_limit.unwrap_or(0);
    details.backordered = item.backordered();
    details
}

/// The number of items that fit on a page, at least one. Only metadata counts: without it, a page
/// has as many rows as were requested.
pub(super) fn items_of_page(items: &[Arc<Item>]) -> usize {
    let mut bytes = 0;
    let fitting = items.iter().take_while(|item| {
        bytes += item.metadata.bytes();
        bytes <= PAGE_BYTES_MAX
    });
    fitting.count().max(1)
}

/// An order, with its cancellation and its other changes if it has any.
pub(super) fn order(
    order: &Order,
    cancellation: Option<&Cancellation>,
    amendment: Option<&Amendment>,
) -> api::OrderDetails {
    let status = match cancellation {
        Some(_) => OrderStatus::Cancelled,
        None => OrderStatus::Placed,
    };
    let mut details = api::OrderDetails::default();
    details.id = order.id;
    details.total_cents = order.total_cents;
    details.status = status.as_str().to_owned();
    details.customer = order.customer.as_deref().map(str::to_owned);
    details.reference = order.reference.as_deref().map(str::to_owned);
    details.placed_at = time(order.placed_ms);
    details.index = order.index;
    details.reservation = order.reservation;
    details.cancelled_at = cancellation.map(|cancellation| time(cancellation.at_ms));
    details.cancel_reason = cancellation.and_then(|c| c.reason.as_deref()).map(str::to_owned);
    details.lines = order.lines.iter().map(line).collect();
    details.currency = order.currency.map(|currency| currency.as_str().to_owned());
    details.metadata = order.metadata.entries().collect();
    if let Some(charged) = &order.charged {
        add_charged(&mut details, charged);
    }
    if let Some(amendment) = amendment {
        add_amendment(&mut details, amendment);
    }
    details
}

/// Adds the changes after the sale.
fn add_amendment(order: &mut api::OrderDetails, amendment: &Amendment) {
    order.label = amendment.label.as_deref().map(str::to_owned);
    if let Some(metadata) = &amendment.metadata {
        order.metadata = metadata.entries().collect();
    }
    if amendment.returns.is_empty() {
        return;
    }
    order.refunded_cents = Some(amendment.refunded_cents());
    for line in &mut order.lines {
        line.returned = Some(amendment.returned(line.item)).filter(|units| *units > 0);
    }
    let returns = amendment.returns.iter().map(|one| {
        let lines = one.lines.iter().map(|&(item, units)| api::OrderReturnLine::new(item, units));
        let (lines, at) = (lines.collect(), time(one.at_ms));
        let mut shown = api::OrderReturn::new(lines, one.restocked, one.refund_cents, at);
        shown.reason = one.reason.as_deref().map(str::to_owned);
        shown
    });
    order.returns = returns.collect();
}

/// Adds the amounts that the shop gave. Those of the catalog get fields of their own.
fn add_charged(order: &mut api::OrderDetails, charged: &Charged) {
    order.catalog_total_cents = Some(order.total_cents);
    order.total_cents = charged.total_cents;
    order.discount_cents = Some(charged.order.discount_cents);
    order.shipping_cents = Some(charged.order.shipping_cents);
    order.tax_cents = Some(charged.order.tax_cents);
    order.tax_included = Some(charged.order.tax_included);
    for (line, charged) in order.lines.iter_mut().zip(&charged.lines) {
        line.catalog_price_cents = Some(line.unit_price_cents);
        line.unit_price_cents = charged.unit_price_cents;
        line.discount_cents = Some(charged.discount_cents);
        line.total_cents = charged.total_cents(line.quantity);
    }
}

fn line(line: &OrderLine) -> api::OrderLineDetails {
    let mut details = api::OrderLineDetails::default();
    details.item = line.item;
    details.title = line.title.to_string();
    details.quantity = line.quantity;
    details.unit_price_cents = line.unit_price_cents;
    details
}

/// A reservation.
pub(super) fn reservation(reservation: &Reservation) -> api::ReservationDetails {
    let mut details = api::ReservationDetails::default();
    details.id = reservation.id;
    details.lines = reservation.lines.iter().map(line).collect();
    details.total_cents = reservation.total_cents;
    details.status = reservation.status.as_str().to_owned();
    details.order = reservation.status.order();
    details.customer = reservation.customer.as_deref().map(str::to_owned);
    details.reference = reservation.reference.as_deref().map(str::to_owned);
    details.created_at = time(reservation.created_ms);
    details.expires_at = time(reservation.expires_ms);
    details.ended_at = reservation.ended.map(|(_, at_ms)| time(at_ms));
    details.index = reservation.index;
    details.metadata = reservation.metadata.entries().collect();
    details
}

/// A change.
pub(super) fn change(change: &Change) -> api::Change {
    api::Change {
        index: change.index,
        kind: change.kind.as_str().to_owned(),
        id: change.id,
        what: change.action.as_str().to_owned(),
    }
}

/// A movement of an item's stock.
pub(super) fn movement(movement: &Movement) -> api::LedgerRow {
    api::LedgerRow {
        delta: movement.delta,
        reason: movement.reason.as_str().to_owned(),
        reference: movement.reference.as_deref().map(str::to_owned),
        order: movement.order,
        reservation: movement.reservation,
        index: movement.index,
        at: time(movement.at_ms),
    }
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

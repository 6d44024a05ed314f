//! Erasure of personal data: that of a customer, one part in each request, or that of an order.

use std::{sync::Arc, time::Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, REFERENCE_BYTES_MAX, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    model::{Command, Erase, OrderId, Outcome, PersonalFields},
    query::View,
};

use super::orders::no_such_order;
use crate::{
    blocking::read_blocking,
    errors::{self, not_applied},
    extract::{self, Id, Json, OptionalJson, Params, parse_write},
    node_api::{Api, remaining},
    openapi,
    render::{json_reply, with_write_headers},
    validation::Validator,
};

/// The kind of the cursors.
const CURSOR: char = 'e';

/// `POST /v1/customers/erase`
#[utoipa::path(
    post,
    path = paths::CUSTOMERS_ERASE,
    operation_id = "erase_customer",
    tag = "orders",
    summary = "Erases a customer's personal data from orders and reservations",
    description = "Removes `customer`, `reference`, `metadata` and `reasons` from the customer's \
        orders and reservations and from the stored replies to idempotency keys. An order's \
        reference leaves a hash, by which a repeated sale is still recognized. Lines, amounts and \
        times stay. An order that is still to be shipped, or a reservation that is still held, \
        gets 409, unless `unshipped` is true. One request changes about 1,000 orders at most: \
        repeat it with `cursor` until `next_cursor` is null. A repeated request erases what is \
        left, with any Idempotency-Key. The store then starts a purge of its files, at most one an \
        hour; existing backups keep the data.",
    params(openapi::Write),
    request_body = api::EraseCustomer,
    responses(
        (status = 200, description = "The number of changed records", body = api::ErasedCustomer),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn erase(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::EraseCustomer>, ApiError>,
) -> Result<Response, ApiError> {
    let (request, after) = parse_write(|| {
        params.finish()?;
        let Json(request) = body?;
        let mut validator = Validator::default();
        validator.check_text(&request.customer, 1, REFERENCE_BYTES_MAX, "/customer");
        let cursor = request.cursor.as_deref();
        let after = cursor.and_then(|text| extract::parse_cursor(CURSOR, text));
        validator.check(after.is_some() == cursor.is_some(), "/cursor", "is not a `next_cursor`");
        validator.finish()?;
        Ok((request, after))
    })?;
    let api::EraseCustomer { customer, reference, metadata, reasons, unshipped, .. } = request;
    let fields = PersonalFields { customer: true, reference, metadata, reasons };
    let plan = move |view: &View, after| view.plan_erasure(&customer, fields, after).map(Some);
    erase_all(&api, &headers, after, unshipped, plan).await
}

/// `POST /v1/orders/{id}/erase`
#[utoipa::path(
    post,
    path = paths::ORDER_ERASE,
    operation_id = "erase_order",
    tag = "orders",
    summary = "Erases personal data from an order and its reservation",
    description = "Like `POST /v1/customers/erase`, for an order without a customer or whose \
        customer was erased before. The body is optional.",
    params(("id" = u64, Path, description = "The order number"), openapi::Write),
    request_body = Option<api::EraseOrder>,
    responses(
        (status = 200, description = "The number of changed records", body = api::ErasedCustomer),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn erase_order(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<OptionalJson<api::EraseOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let api::EraseOrder { reference, metadata, reasons, unshipped, .. } = parse_write(|| {
        params.finish()?;
        let OptionalJson(request) = body?;
        Ok(request)
    })?;
    let fields = PersonalFields { customer: true, reference, metadata, reasons };
    let plan = move |view: &View, _| {
        let Some(row) = view.full_order(id)? else { return Ok(None) };
        Ok(Some((view.plan_order_erasure(&row, fields)?, None)))
    };
    erase_all(&api, &headers, Some(id), unshipped, plan).await
}

/// Refuses an erasure that would leave a parcel without its address.
fn check_finished(view: &View, erase: &Erase) -> Result<(), ApiError> {
    let cause = if let Some(order) = view.first_unshipped(erase) {
        format!("Order {order} is still to be shipped. Erase it after its shipment or cancellation")
    } else if let Some(id) = view.first_held(erase) {
        format!("Reservation {id} is still held, and may become an order. Erase it after its end")
    } else {
        return Ok(());
    };
    let detail = format!("{cause}, or insist with \"unshipped\": true (--unshipped).");
    Err(ApiError::new(Code::WrongState, detail))
}

/// A command, and the number of the order after which a later one must continue. `None` if the
/// order to begin with does not exist.
type Planned = pygmy_storage::Result<Option<(Erase, Option<OrderId>)>>;

/// Plans and writes until a plan finds nothing, or leaves a part for the next request. One plan is
/// not enough: a confirmation can copy the data into a new order before the command is applied.
async fn erase_all(
    api: &Api,
    headers: &HeaderMap,
    mut after: Option<OrderId>,
    erases_unshipped: bool,
    plan: impl Fn(&View, Option<OrderId>) -> Planned + Clone + Send + 'static,
) -> Result<Response, ApiError> {
    // Parts are erased without a key, because each one can be repeated.
    idempotency_key(headers).map_err(not_applied)?;
    let deadline = Instant::now() + api.timeout(headers).map_err(not_applied)?;
    let (mut erased, mut last): (_, Option<Reply>) = (api::ErasedCustomer::default(), None);
    loop {
        let outcome = if last.is_some() { WriteOutcome::Unknown } else { WriteOutcome::NotApplied };
        let failed = |error: ApiError| error.outcome(outcome);
        let found = api.read_until(Freshness::Linearizable, deadline).await.map_err(failed)?;
        let (view, plan) = (Arc::clone(&found.view), plan.clone());
        let Some((erase, next)) =
            read_blocking(move || plan(&view, after)).await.map_err(failed)?
        else {
            return Ok(found.error(failed(no_such_order(after.unwrap_or(0)))));
        };
        if !erases_unshipped && let Err(refusal) = check_finished(&found.view, &erase) {
            return Ok(found.error(failed(refusal)));
        }
        erased.next_cursor = extract::cursor(CURSOR, next);
        let planned = erase.orders.len() as u64;
        if planned == 0 && erase.reservations.is_empty() && erase.keys.is_empty() {
            return Ok(match last {
                Some(reply) => with_write_headers(&reply, json_reply(StatusCode::OK, &erased)),
                None => found.json(&erased),
            });
        }
        let erased_before = erased.orders;
        for part in erase.parts(&found.view.state) {
            let written =
                api.write_within(headers, None, Command::Erase(part), remaining(deadline));
            let is_first = last.is_none();
            let unknown = |error: ApiError| error.outcome(WriteOutcome::Unknown);
            let reply =
                written.await.map_err(|error| if is_first { error } else { unknown(error) })?;
            let Outcome::Erased { orders, reservations } = reply.applied.outcome else {
                return match &reply.applied.outcome {
                    Outcome::Rejected(why) if !is_first => Err(unknown(errors::rejection(why))),
                    _ => Ok(errors::refused(&reply)),
                };
            };
            erased.orders += orders;
            erased.reservations += reservations;
            last = Some(reply);
        }
        // Otherwise another request has changed some of the orders meanwhile.
        if erased.orders - erased_before == planned {
            if let Some(reply) = last.as_ref().filter(|_| next.is_some()) {
                return Ok(with_write_headers(reply, json_reply(StatusCode::OK, &erased)));
            }
            after = Some(found.view.state.next_order_number() - 1);
        }
    }
}

//! `POST /v1/customers/erase`: removes a customer's personal data, one part in each request.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, REFERENCE_BYTES_MAX};
use pygmy_http::{problem::ApiError, request_headers::idempotency_key};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    command::{Command, Outcome},
    erasure::PersonalFields,
};

use crate::{
    blocking::read_blocking,
    errors::{self, not_applied},
    extract::{self, Json, Params, parse_write},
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
    path = "/v1/customers/erase",
    operation_id = "erase_customer",
    tag = "orders",
    summary = "Erases a customer's personal data from orders and reservations",
    description = "Removes `customer`, and on request `reference` and `metadata`, from the \
        customer's orders and reservations and from the stored replies to idempotency keys. Lines, \
        amounts and times stay. One request changes up to 1,000 orders: repeat it with `cursor` \
        until `next_cursor` is null. A repeated request erases what is left, with any \
        Idempotency-Key. Data is removed from the disks within minutes; logs and backups lose it \
        with their age.",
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
    let (request, after, timeout) = parse_write(|| {
        params.finish()?;
        let Json(request) = body?;
        let mut validator = Validator::default();
        validator.check_text(&request.customer, 1, REFERENCE_BYTES_MAX, "/customer");
        let cursor = request.cursor.as_deref();
        let after = cursor.and_then(|text| extract::parse_cursor(CURSOR, text));
        validator.check(after.is_some() == cursor.is_some(), "/cursor", "is not a `next_cursor`");
        validator.finish()?;
        // Parts are erased without a key, because each one can be repeated.
        idempotency_key(&headers)?;
        Ok((request, after, api.timeout(&headers)?))
    })?;
    let deadline = Instant::now() + timeout;
    let found = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    let view = found.view.clone();
    let plan = move || {
        let api::EraseCustomer { customer, reference, metadata, .. } = request;
        let fields = PersonalFields { customer: true, reference, metadata };
        view.plan_erasure(&customer, fields, after)
    };
    let (erase, next) = read_blocking(plan).await.map_err(not_applied)?;
    let planned = erase.orders.len() as u64;
    if planned == 0 && erase.reservations.is_empty() && erase.keys.is_empty() {
        let next_cursor = extract::cursor(CURSOR, next);
        return Ok(found.json(&api::ErasedCustomer::new(0, 0, next_cursor)));
    }
    let reply =
        api.write_within(&headers, None, Command::Erase(erase), remaining(deadline)).await?;
    let Outcome::Erased { orders, reservations } = reply.applied.outcome else {
        return Ok(errors::refused(&reply));
    };
    // Another request has changed some of the orders meanwhile: begin again at the same place.
    let next = if orders < planned { after.or(Some(0)) } else { next };
    let erased = api::ErasedCustomer::new(orders, reservations, extract::cursor(CURSOR, next));
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &erased)))
}

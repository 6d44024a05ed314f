//! `/v1/returns`: goods that come back without a receipt.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api;
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::model::{
    Command, Credit, PlaceOrder, PlaceOrderLine, RecordedSale, RefundAmounts,
};

use super::{amendments::check_refund, orders::sale_reply};
use crate::{
    checkout::Customer,
    errors::not_applied,
    extract::{Json, Params, parse_write},
    line_names,
    node_api::Api,
    openapi,
    validation::Validator,
};

/// `POST /v1/returns`
#[utoipa::path(
    post,
    path = paths::RETURNS,
    operation_id = "return_without_order",
    tag = "orders",
    summary = "Records a return whose sale is unknown",
    description = "It becomes an order with a total of 0, whose units are all returned. The \
        journal has only its refund.",
    params(openapi::Write),
    request_body = api::NewReturn,
    responses(
        (status = 201, description = "The order", body = api::OrderDetails, headers(
            ("ETag" = String, description = "Its version, in quotes"),
            ("Location" = String, description = "The path of the order"),
        )),
        openapi::NotFoundErrors,
        openapi::FactConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::NewReturn>, ApiError>,
) -> Result<Response, ApiError> {
    let unique_reference = body.as_ref().ok().and_then(|Json(body)| body.unique_reference);
    let order = parse_write(|| params.finish().and_then(|()| to_command(body?.0)))?;
    let deadline = Instant::now() + api.timeout(&headers).map_err(not_applied)?;
    let reply = api.write_fact(&headers, Command::PlaceOrder(order), unique_reference).await?;
    Ok(sale_reply(&api, (&headers, &reply), Customer::Shown, deadline).await)
}

fn to_command(body: api::NewReturn) -> Result<PlaceOrder, ApiError> {
    let (mut validator, mut credit) = (Validator::default(), Credit::default());
    line_names::with_units(&body.lines, &mut validator);
    let has_items = !body.lines.is_empty() && body.lines.iter().all(|one| one.line.is_none());
    validator.check(has_items, "/lines", "must name the items, each by `item` or `sku`");
    check_refund(RefundAmounts::new(Some(body.refund_cents), body.tax_cents), None, &mut validator);
    validator.check(
        body.tax_cents <= Some(body.refund_cents),
        "/tax_cents",
        "must not exceed `refund_cents`",
    );
    let is_unique = body.unique_reference == Some(true);
    validator.check_reference(body.reference.as_deref(), is_unique, "");
    validator.check_channel(body.channel.as_deref(), "");
    validator.check_location(body.location.as_deref(), "");
    let happened_ms = validator.happened_ms(body.happened_at.as_deref(), "");
    validator.finish()?;
    credit.restock = body.restock;
    (credit.refund.cents, credit.refund.tax_cents) =
        (body.refund_cents, body.tax_cents.unwrap_or(0));
    let lines = body.lines.into_iter().map(|line| PlaceOrderLine {
        item: line.item.unwrap_or_default(),
        quantity: line.quantity,
        expected_price_cents: None,
        sku: line.sku,
    });
    Ok(PlaceOrder {
        lines: lines.collect(),
        reference: body.reference,
        recorded: Some(RecordedSale::HandedOver),
        unique: is_unique.then(Default::default),
        channel: body.channel,
        location: body.location,
        happened_ms,
        credit: Some(Box::new(credit)),
        ..PlaceOrder::default()
    })
}

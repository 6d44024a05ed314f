//! `/v1/orders`.

use std::{sync::Arc, time::Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{
    self, AMOUNT_MAX, CANCEL_REASON_BYTES_MAX, Consistency, ORDER_LINES_MAX, QUANTITY_MAX,
    REFERENCE_BYTES_MAX, SKU_BYTES_MAX,
};
use pygmy_http::{
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    command::{CancelOrder, Command, Outcome, PlaceOrder, PlaceOrderLine},
    ids::OrderId,
    orders::{Order, OrderStatus},
    query::{OrderFilter, OrderLocation},
};

use crate::{
    blocking::read_blocking,
    charges,
    errors::{self, not_applied},
    extract::{self, Id, Json, OptionalJson, Params, parse_write},
    node_api::{Api, ReadReply, remaining},
    openapi,
    render::{self, json_reply, with_location, with_write_headers},
    validation::Validator,
};

/// `POST /v1/orders`
#[utoipa::path(
    post,
    path = "/v1/orders",
    operation_id = "place_order",
    tag = "orders",
    summary = "Places an order: all lines or none",
    description = "The reply shows the order as it was placed, also when it is replayed for the \
        same idempotency key. A shop can give the amounts that it charges. They must add up: the \
        total of a line is `quantity` × `unit_price_cents` − `discount_cents`, and the total of \
        the order is the sum of its lines − `discount_cents` + `shipping_cents` + `tax_cents`, \
        unless `tax_included` is true.",
    params(openapi::Write),
    request_body = api::NewOrderBody,
    responses(
        (status = 201, description = "Placed", body = api::OrderDetails,
            headers(("Location" = String, description = "The path of the order"))),
        openapi::NotFoundErrors,
        openapi::OrderConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::NewOrderBody>, ApiError>,
) -> Result<Response, ApiError> {
    let command = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let mut validator = Validator::default();
        check_order(&body, "", &mut validator);
        validator.finish()?;
        Ok(Command::PlaceOrder(to_command(body)))
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(order_reply(&reply))
}

/// The reply to a write that places one order. It shows the order as it was placed, also when it is
/// replayed: later changes are in `GET /v1/orders/{id}` only.
pub(super) fn order_reply(reply: &Reply) -> Response {
    match (&reply.applied.outcome, reply.orders.first()) {
        (Outcome::Ordered(id), Some(order)) => {
            let response = json_reply(StatusCode::CREATED, &render::order(order, None, None));
            with_write_headers(reply, with_location(response, &format!("/v1/orders/{id}")))
        }
        _ => errors::refused(reply),
    }
}

/// `POST /v1/orders/{id}/cancel`
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/cancel",
    operation_id = "cancel_order",
    tag = "orders",
    summary = "Cancels an order and returns its units to the stock",
    description = "Units that the customer has returned before stay as they are, and those of an \
        item that has been deleted are not returned. The body is optional.",
    params(("id" = u64, Path, description = "The order number"), openapi::Write),
    request_body = Option<api::CancelOrder>,
    responses(
        (status = 200, description = "The order, cancelled", body = api::OrderDetails),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn cancel(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<OptionalJson<api::CancelOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let (reason, timeout) = parse_write(|| {
        params.finish()?;
        let OptionalJson(api::CancelOrder { reason }) = body?;
        let mut validator = Validator::default();
        if let Some(reason) = &reason {
            validator.check_text(reason, 1, CANCEL_REASON_BYTES_MAX, "/reason");
        }
        validator.finish()?;
        idempotency_key(&headers)?;
        Ok((reason, api.timeout(&headers)?))
    })?;
    let deadline = Instant::now() + timeout;
    // The lines of an order never change, so the command can be built from any view that has it.
    let found = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    let Some(order) = find(&found, id).await.map_err(not_applied)? else {
        return Ok(found.error(not_applied(no_such_order(id))));
    };
    let command = Command::CancelOrder(CancelOrder::of(&order, reason));
    let claim = api.claim(&headers, &command).map_err(not_applied)?;
    let reply = api.write_within(&headers, claim, command, remaining(deadline)).await?;
    Ok(match &reply.applied.outcome {
        Outcome::Cancelled(cancellation) => {
            let amendment = found.view.state.amendment(id).map(|amendment| &**amendment);
            let order = render::order(&order, Some(cancellation), amendment);
            with_write_headers(&reply, json_reply(StatusCode::OK, &order))
        }
        _ => errors::refused(&reply),
    })
}

/// An order of the interface as a command.
pub(super) fn to_command(order: api::NewOrderBody) -> PlaceOrder {
    let entries = order.metadata.iter().flat_map(|metadata| metadata.iter());
    PlaceOrder {
        charges: charges::of_order(&order),
        expected_total_cents: order.expected_total_cents,
        metadata: entries.map(|(key, value)| (key.as_str(), value.as_str())).collect(),
        lines: to_command_lines(order.lines),
        customer: order.customer,
        reference: order.reference,
    }
}

/// Order lines of the interface as those of a command.
pub(super) fn to_command_lines(lines: Vec<api::NewOrderLineBody>) -> Vec<PlaceOrderLine> {
    let lines = lines.into_iter().map(|line| PlaceOrderLine {
        item: line.item.unwrap_or_default(),
        quantity: line.quantity,
        expected_price_cents: line.expected_price_cents,
        sku: line.sku,
    });
    lines.collect()
}

/// Checks an order. `place` is its JSON pointer in the body.
pub(super) fn check_order(order: &api::NewOrderBody, place: &str, validator: &mut Validator) {
    check_lines(&order.lines, place, validator);
    let (customer, reference) = (order.customer.as_deref(), order.reference.as_deref());
    check_customer_and_reference(customer, reference, place, validator);
    charges::check_order(order, place, validator);
    if let Some(metadata) = &order.metadata {
        validator.check_metadata(metadata, format_args!("{place}/metadata"));
    }
}

/// Checks the lines of the order or reservation at `place`.
pub(super) fn check_lines(lines: &[api::NewOrderLineBody], place: &str, validator: &mut Validator) {
    let count = lines.len();
    validator.check(
        (1..=ORDER_LINES_MAX).contains(&count),
        format_args!("{place}/lines"),
        format_args!("must have 1 to {ORDER_LINES_MAX} lines, not {count}"),
    );
    for (n, line) in lines.iter().enumerate().take(ORDER_LINES_MAX) {
        validator.check(
            line.item.is_some() != line.sku.is_some(),
            format_args!("{place}/lines/{n}"),
            "needs either `item` or `sku`",
        );
        if let Some(sku) = &line.sku {
            validator.check_text(sku, 1, SKU_BYTES_MAX, format_args!("{place}/lines/{n}/sku"));
        }
        validator.check(
            (1..=QUANTITY_MAX).contains(&line.quantity),
            format_args!("{place}/lines/{n}/quantity"),
            format_args!("must be from 1 to {QUANTITY_MAX}"),
        );
        validator.check(
            line.expected_price_cents.unwrap_or(0) <= AMOUNT_MAX,
            format_args!("{place}/lines/{n}/expected_price_cents"),
            format_args!("must be at most {AMOUNT_MAX}"),
        );
    }
}

/// Checks the customer and the client's reference of the order or reservation at `place`.
pub(super) fn check_customer_and_reference(
    customer: Option<&str>,
    reference: Option<&str>,
    place: &str,
    validator: &mut Validator,
) {
    for (text, name) in [(customer, "customer"), (reference, "reference")] {
        if let Some(text) = text {
            let pointer = format_args!("{place}/{name}");
            validator.check_text(text, 1, REFERENCE_BYTES_MAX, pointer);
        }
    }
}

/// `GET /v1/orders/{id}`
#[utoipa::path(
    get,
    path = "/v1/orders/{id}",
    operation_id = "get_order",
    tag = "orders",
    summary = "Returns an order",
    params(("id" = u64, Path, description = "The order number"), openapi::Read),
    responses(
        (status = 200, description = "The order", body = api::OrderDetails),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let Some(order) = find(&reply, id).await? else {
        return Ok(reply.error(no_such_order(id)));
    };
    Ok(reply.json(&shown(&reply, &order).await?))
}

/// An order of a view with its later changes.
pub(super) async fn shown(reply: &ReadReply, order: &Order) -> Result<api::OrderDetails, ApiError> {
    let id = order.id;
    let cancellation = match reply.view.state.status_of(order) {
        OrderStatus::Placed => None,
        OrderStatus::Cancelled => {
            let view = reply.view.clone();
            read_blocking(move || view.cancellation(id)).await?
        }
    };
    let amendment = reply.view.state.amendment(id).map(|amendment| &**amendment);
    Ok(render::order(order, cancellation.as_deref(), amendment))
}

/// Finds an order in the view of a read. Older orders are packed and may be on disk.
pub(super) async fn find(reply: &ReadReply, id: OrderId) -> Result<Option<Arc<Order>>, ApiError> {
    Ok(match reply.view.state.find_order(id) {
        OrderLocation::Missing => None,
        OrderLocation::InMemory(order) => Some(order),
        packed @ OrderLocation::InHistory { .. } => {
            let history = reply.view.history.clone();
            read_blocking(move || packed.load(&history)).await?
        }
    })
}

pub(super) fn no_such_order(id: OrderId) -> ApiError {
    ApiError::new(Code::NotFound, format!("There is no order {id}."))
}

/// `GET /v1/orders`
#[utoipa::path(
    get,
    path = "/v1/orders",
    operation_id = "list_orders",
    tag = "orders",
    summary = "Lists orders by number",
    params(openapi::Orders, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::OrderDetailsPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let newest_first = params.form_choice("sort", &["id", "-id"]) == "-id";
    let kind = if newest_first { 'n' } else { 'o' };
    let (limit, after) = (params.limit(), params.cursor(kind));
    let filter = order_filter(&mut params);
    params.finish()?;
    let reply = api.read(freshness).await?;
    let view = reply.view.clone();
    // Rendering is part of the blocking read: a page of long orders would delay the other requests
    // on this thread.
    let read = move || {
        let mut page = match newest_first {
            true => view.newest_orders(&filter, after, limit)?,
            false => view.orders(&filter, after, limit)?,
        };
        let amendment = |order: &Order| view.state.amendment(order.id).map(|found| &**found);
        let sizes = page.rows.iter().map(|order| render::order_bytes(order, amendment(order)));
        let fitting = render::rows_of_page(sizes.clone());
        let size = sizes.take(fitting).sum();
        if fitting < page.rows.len() {
            page.rows.truncate(fitting);
            page.next_after = page.rows.last().map(|order| order.id);
        }
        let cancellations = view.cancellations_of(&page.rows)?;
        let rows = page.rows.iter().zip(&cancellations);
        let orders = rows
            .map(|(order, cancelled)| render::order(order, cancelled.as_deref(), amendment(order)));
        let next_cursor = extract::cursor(kind, page.next_after);
        let page = api::OrderDetailsPage::new(orders.collect(), next_cursor);
        Ok(render::sized_json_reply(StatusCode::OK, &page, size))
    };
    Ok(reply.with_headers(read_blocking(read).await?))
}

fn order_filter(params: &mut Params) -> OrderFilter {
    let status = params.form_field("status").and_then(|name| {
        let status = OrderStatus::parse(&name);
        if status.is_none() {
            let names = OrderStatus::NAMES.join(", ");
            params.refuse("status", format!("{name:?} is not one of {names}"));
        }
        status
    });
    OrderFilter {
        item: params.number("item", 0..=u64::MAX),
        customer: params.text("customer"),
        reference: params.text("reference"),
        status,
        label: params.text("label"),
        from_ms: params.time("from"),
        to_ms: params.time("to"),
    }
}

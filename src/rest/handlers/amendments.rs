//! Changes of an order after its sale: `PATCH /v1/orders/{id}` and `POST /v1/orders/{id}/return`.

use std::time::{Duration, Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{
    self, AMOUNT_MAX, CANCEL_REASON_BYTES_MAX, LABEL_BYTES_MAX, ORDER_LINES_MAX,
    RETURNED_UNITS_MAX, WriteOutcome,
};
use pygmy_http::{problem::ApiError, request_headers::idempotency_key};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    command::{AmendOrder, Command, Outcome, ReturnUnits},
    ids::OrderId,
    orders::Order,
    refunds::Sold,
};

use super::orders::{find, no_such_order, shown};
use crate::{
    errors::{self, not_applied},
    extract::{Id, Json, MergePatch, Params, parse_write},
    node_api::{Api, remaining},
    openapi,
    render::{json_reply, with_write_headers},
    validation::Validator,
};

/// `PATCH /v1/orders/{id}`
#[utoipa::path(
    patch,
    path = "/v1/orders/{id}",
    operation_id = "patch_order",
    tag = "orders",
    summary = "Changes the label and the metadata of an order",
    description = "A JSON merge patch (RFC 7396). The label is for the shop's own state of the \
        order, such as `shipped`. Cancelled orders can be changed, too. The reply shows the order \
        as it is now.",
    params(("id" = u64, Path, description = "The order number"), openapi::Write),
    request_body(content(
        (api::PatchOrder = "application/merge-patch+json"),
        (api::PatchOrder = "application/json"),
    )),
    responses(
        (status = 200, description = "The order after the change", body = api::OrderDetails),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn patch(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<MergePatch<api::PatchOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let (patch, request) = parse_write(|| {
        params.finish()?;
        let MergePatch(patch) = body?;
        let mut validator = Validator::default();
        if let Some(Some(label)) = &patch.label {
            validator.check_text(label, 1, LABEL_BYTES_MAX, "/label");
        }
        if let Some(Some(entries)) = &patch.metadata {
            validator.check_metadata_patch(entries, "/metadata");
        }
        validator.finish()?;
        Ok((patch, Request::new(&api, id, &headers)?))
    })?;
    let amend = |order: &Order| {
        Command::AmendOrder(AmendOrder {
            order: id,
            label: patch.label,
            metadata: patch.metadata.map(|patch| patch.map(Into::into)),
            sold: order.metadata.clone(),
        })
    };
    change(&api, request, amend).await
}

/// `POST /v1/orders/{id}/return`
#[utoipa::path(
    post,
    path = "/v1/orders/{id}/return",
    operation_id = "return_order",
    tag = "orders",
    summary = "Records units that a customer has returned",
    description = "The units go back to the stock (`restock: true`) or are written off as damaged. \
        An order can have several returns, up to the units that were sold; `cancel` returns the \
        rest. Without `refund_cents`, the refund is the returned share of what the customer paid \
        for the goods: for each line its total × returned units / sold units, with the same share \
        of the order's discount and of a tax that was added. Shipping is not refunded. All refunds \
        together cannot exceed the total. The reply shows the order as it is now.",
    params(("id" = u64, Path, description = "The order number"), openapi::Write),
    request_body = api::ReturnOrder,
    responses(
        (status = 200, description = "The order after the return", body = api::OrderDetails),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn return_units(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ReturnOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let (returned, request) = parse_write(|| {
        params.finish()?;
        let Json(returned) = body?;
        check_return(&returned)?;
        Ok((returned, Request::new(&api, id, &headers)?))
    })?;
    let give_back = |order: &Order| {
        Command::ReturnUnits(ReturnUnits {
            order: id,
            lines: returned.lines.iter().map(|line| (line.item, line.quantity)).collect(),
            restock: returned.restock,
            refund_cents: returned.refund_cents,
            reason: returned.reason,
            sold: Sold::of(order),
        })
    };
    change(&api, request, give_back).await
}

fn check_return(returned: &api::ReturnOrder) -> Result<(), ApiError> {
    let mut validator = Validator::default();
    let count = returned.lines.len();
    let detail = format_args!("must have 1 to {ORDER_LINES_MAX} lines, not {count}");
    validator.check((1..=ORDER_LINES_MAX).contains(&count), "/lines", detail);
    for (n, line) in returned.lines.iter().enumerate().take(ORDER_LINES_MAX) {
        validator.check(
            (1..=RETURNED_UNITS_MAX).contains(&line.quantity),
            format_args!("/lines/{n}/quantity"),
            format_args!("must be from 1 to {RETURNED_UNITS_MAX}"),
        );
    }
    let detail = format_args!("must be at most {AMOUNT_MAX}");
    validator.check(returned.refund_cents.unwrap_or(0) <= AMOUNT_MAX, "/refund_cents", detail);
    if let Some(reason) = &returned.reason {
        validator.check_text(reason, 1, CANCEL_REASON_BYTES_MAX, "/reason");
    }
    validator.finish()
}

/// The parts of a request that do not depend on the change.
struct Request<'a> {
    headers: &'a HeaderMap,
    order: OrderId,
    timeout: Duration,
}

impl<'a> Request<'a> {
    fn new(api: &Api, order: OrderId, headers: &'a HeaderMap) -> Result<Self, ApiError> {
        idempotency_key(headers)?;
        Ok(Self { headers, order, timeout: api.timeout(headers)? })
    }
}

/// Writes a command that needs the record of the order, and replies with the order after it.
async fn change(
    api: &Api,
    Request { headers, order: id, timeout }: Request<'_>,
    command: impl FnOnce(&Order) -> Command,
) -> Result<Response, ApiError> {
    let deadline = Instant::now() + timeout;
    // The facts of a sale never change, so the command can be built from any view that has it.
    let found = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    let Some(order) = find(&found, id).await.map_err(not_applied)? else {
        return Ok(found.error(not_applied(no_such_order(id))));
    };
    let command = command(&order);
    let claim = api.claim(headers, &command).map_err(not_applied)?;
    let reply = api.write_within(headers, claim, command, remaining(deadline)).await?;
    let Outcome::Amended(_) = reply.applied.outcome else { return Ok(errors::refused(&reply)) };
    // The log has decided the change. After an error, only the reply is lost.
    let lost = |error: ApiError| error.outcome(WriteOutcome::Unknown);
    let changed = Freshness::AtIndex(reply.applied.index);
    let changed = api.read_until(changed, deadline).await.map_err(lost)?;
    let order = find(&changed, id).await.map_err(lost)?.unwrap_or(order);
    let order = shown(&changed, &order).await.map_err(lost)?;
    Ok(with_write_headers(&reply, json_reply(StatusCode::OK, &order)))
}

//! `/v1/orders/{id}/edit`: an order gets further units, and loses others.

use axum::{extract::State, response::Response};
use http::HeaderMap;
use pygmy_client::api;
use pygmy_http::{endpoints::paths, problem::ApiError};
use pygmy_storage::model::{ChangeOrder, EditOrder, OrderChange, OrderId, RefundAmounts};

use super::{
    amendments::{ChangeRequest, check_refund, is_dry_run, preview_or_write},
    orders::{check_lines, to_command_lines},
};
use crate::{
    charges::{self, check_amount},
    extract::{Id, Json, Params, parse_write},
    line_names,
    node_api::Api,
    openapi,
    validation::Validator,
};

/// `POST /v1/orders/{id}/edit`
#[utoipa::path(
    post,
    path = paths::ORDER_EDIT,
    operation_id = "edit_order",
    tag = "orders",
    summary = "Adds units to an order and removes unshipped ones: all, or nothing",
    description = "Added units become further lines, and raise the total. Removed ones are \
        cancelled and refunded. The journal gets a `sale` and a `refund` for them.",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatch,
        openapi::DryRun,
        openapi::Write,
    ),
    request_body = api::EditOrder,
    responses(
        (status = 200, description = "The order after the edit", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::SaleConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn edit(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
    body: Result<Json<api::EditOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let is_preview = is_dry_run(&mut params);
    let request = parse_write(|| params.finish().and_then(|()| to_command(id, body?.0)))?;
    preview_or_write(&api, &headers, request, is_preview).await
}

fn to_command(id: OrderId, body: api::EditOrder) -> Result<ChangeRequest, ApiError> {
    let (mut validator, mut edit) = (Validator::default(), EditOrder::default());
    edit.charges = validator.with_lines_named("add", |validator| {
        if !body.add.is_empty() {
            check_lines(&body.add, "", validator);
        }
        charges::of_edit(&body, validator)
    });
    edit.has_tax = body.tax_cents.is_some() || body.add.iter().any(|line| line.tax_cents.is_some());
    edit.remove = validator
        .with_lines_named("remove", |validator| line_names::with_units(&body.remove, validator));
    let is_change = !(body.add.is_empty() && body.remove.is_empty()) || edit.charges.is_some();
    validator.check(is_change, "", "must have `add`, `remove` or an amount");
    edit.refund = RefundAmounts::new(body.refund_cents, body.refund_tax_cents);
    let describes_removal = edit.refund != RefundAmounts::default() || body.reason.is_some();
    validator.check(
        !describes_removal || !body.remove.is_empty(),
        "/remove",
        "must have the units that the refund or the reason is for",
    );
    check_refund(
        RefundAmounts::new(body.refund_cents, None),
        body.reason.as_deref(),
        &mut validator,
    );
    check_amount(body.refund_tax_cents, format_args!("/refund_tax_cents"), &mut validator);
    let is_unique = body.unique_reference == Some(true);
    validator.check_reference(body.reference.as_deref(), is_unique, "");
    validator.finish()?;
    (edit.add, edit.reason) = (to_command_lines(body.add), body.reason);
    (edit.reservation, edit.is_recorded) = (body.reservation, body.already_sold);
    let mut change = ChangeOrder::new(id, None, OrderChange::Edit(Box::new(edit)));
    (change.reference, change.is_unique) = (body.reference, is_unique);
    Ok(ChangeRequest { change, unique_reference: body.unique_reference })
}

//! Changes of an order after its sale. Each reply shows the order as that change has left it, also
//! when it is replayed.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, CANCEL_REASON_BYTES_MAX, LABEL_BYTES_MAX, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
    request_headers::idempotency_key,
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    model::{
        ChangeOrder, Command, FullOrder, OrderChange, OrderId, Outcome, Proposal, RefundAmounts,
        Rejection, WrongState,
    },
    query::View,
};

use super::orders::{check_customer_and_reference, find, no_such_order};
use crate::{
    blocking::read_blocking,
    charges::check_amount,
    errors::{self, not_applied},
    extract::{Id, Json, MergePatch, OptionalJson, Params, parse_write},
    facts::confine,
    line_names,
    node_api::{Api, remaining},
    openapi,
    render::{self, versioned_reply},
    validation::Validator,
};

/// `PATCH /v1/orders/{id}`
#[utoipa::path(
    patch,
    path = paths::ORDER,
    operation_id = "patch_order",
    tag = "orders",
    summary = "Changes the label, metadata, customer, reference and pickup location of an order",
    description = "A JSON merge patch (RFC 7396). The label is for the shop's own state of the \
        order, such as `paid`. Cancelled orders can be changed, too.",
    params(("id" = u64, Path, description = "The order number"), openapi::IfMatch, openapi::Write),
    request_body(content(
        (api::PatchOrder = "application/merge-patch+json"),
        (api::PatchOrder = "application/json"),
    )),
    responses(
        (status = 200, description = "The order after the change", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::PatchConflictErrors,
        openapi::PreconditionErrors,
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
    let change = parse_write(|| {
        params.finish()?;
        let MergePatch(body) = body?;
        let mut validator = Validator::default();
        let api::PatchOrder { label, metadata, customer, reference, pickup_location, .. } = body;
        if let Some(Some(label)) = &label {
            validator.check_text(label, 1, LABEL_BYTES_MAX, "/label");
        }
        if let Some(Some(entries)) = &metadata {
            validator.check_metadata_patch(entries, "/metadata");
        }
        let [name, text] = [&customer, &reference].map(|text| text.as_ref()?.as_deref());
        check_customer_and_reference(name, text, "", &mut validator);
        validator.check_pickup(pickup_location.as_ref().and_then(Option::as_deref), "");
        validator.finish()?;
        let metadata = metadata.map(|patch| patch.map(Into::into));
        let patch = OrderChange::Patch { label, metadata, customer, reference };
        let mut change = ChangeOrder::new(id, None, patch);
        change.pickup_location = pickup_location;
        Ok(change)
    })?;
    write(&api, &headers, ChangeRequest { change, unique_reference: None }).await
}

/// `POST /v1/orders/{id}/ship`
#[utoipa::path(
    post,
    path = paths::ORDER_SHIP,
    operation_id = "ship_order",
    tag = "orders",
    summary = "Ships units of an order: they leave the shelf",
    description = "Units that wait for stock need `already_shipped`. The body is optional. The \
        last of `shipments` is this one.",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatch,
        openapi::DryRun,
        openapi::Write,
    ),
    request_body = Option<api::ShipOrder>,
    responses(
        (status = 200, description = "The order after the shipment", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::StockConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn ship(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
    body: Result<OptionalJson<api::ShipOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let is_preview = is_dry_run(&mut params);
    let request = parse_write(|| {
        params.finish()?;
        let OptionalJson(body) = body?;
        let mut validator = Validator::default();
        let lines = line_names::with_units(&body.lines, &mut validator);
        let fact = Fact::check(
            &body.reference,
            body.unique_reference,
            (&body.happened_at, body.location),
            &mut validator,
        );

        validator.finish()?;
        let change = match body.already_shipped || fact.happened_ms.is_some() {
            true => OrderChange::RecordShipment { lines, reference: body.reference },
            false => OrderChange::Ship { lines, reference: body.reference },
        };
        Ok(fact.about(id, change, None))
    })?;
    preview_or_write(&api, &headers, request, is_preview).await
}

/// `POST /v1/orders/{id}/unship`
#[utoipa::path(
    post,
    path = paths::ORDER_UNSHIP,
    operation_id = "unship_order",
    tag = "orders",
    summary = "Takes a shipment back: its units are on the shelf again, and still to ship",
    description = "Returned units stay shipped. Refused if the order is cancelled.",
    params(("id" = u64, Path, description = "The order number"), openapi::IfMatch, openapi::Write),
    request_body = api::UnshipOrder,
    responses(
        (status = 200, description = "The order after the change", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn unship(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::UnshipOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let change = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        Ok(ChangeOrder::new(id, None, OrderChange::Unship { shipment: body.shipment }))
    })?;
    write(&api, &headers, ChangeRequest { change, unique_reference: None }).await
}

/// `POST /v1/orders/{id}/cancel`
#[utoipa::path(
    post,
    path = paths::ORDER_CANCEL,
    operation_id = "cancel_order",
    tag = "orders",
    summary = "Cancels an order: its unshipped units go back to the stock, and are refunded",
    description = "An order without `commit_until_shipped` gives back all units that were not \
        returned before. Those of an item that has been deleted are not restocked. The body is \
        optional. With `lines`, their refund is the last of `returns`.",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatch,
        openapi::DryRun,
        openapi::Write,
    ),
    request_body = Option<api::CancelBody>,
    responses(
        (status = 200, description = "The order after the change", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::FactConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn cancel(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
    body: Result<OptionalJson<api::CancelBody>, ApiError>,
) -> Result<Response, ApiError> {
    let is_preview = is_dry_run(&mut params);
    let request = parse_write(|| {
        params.finish()?;
        let OptionalJson(body) = body?;
        let mut validator = Validator::default();
        let refund = RefundAmounts::new(body.refund_cents, body.tax_cents);
        check_refund(refund, body.reason.as_deref(), &mut validator);
        let lines = body.lines.map(|lines| line_names::with_units(&lines, &mut validator));
        let detail = "must have a line; leave it out to cancel the whole order";
        validator.check(!lines.as_ref().is_some_and(Vec::is_empty), "/lines", detail);
        let fact = Fact::check(
            &body.reference,
            body.unique_reference,
            (&body.happened_at, body.location),
            &mut validator,
        );
        validator.finish()?;
        let change = match lines {
            Some(lines) => OrderChange::CancelUnits { lines, refund, reason: body.reason },
            None => OrderChange::Cancel { refund, reason: body.reason },
        };
        Ok(fact.about(id, change, body.reference))
    })?;
    preview_or_write(&api, &headers, request, is_preview).await
}

/// `POST /v1/orders/{id}/return`
#[utoipa::path(
    post,
    path = paths::ORDER_RETURN,
    operation_id = "return_order",
    tag = "orders",
    summary = "Records units that a customer has returned, or a refund without any",
    description = "The units go back to the stock (`restock: true`) or are written off as damaged. \
        An order can have several returns, up to the units that left the shelf. Without \
        `refund_cents`, the refund is the returned share of what the customer paid for the goods: \
        for each line its total × returned units / sold units, with the same share of the order's \
        discount and of the tax. Shipping is not refunded. All refunds together cannot exceed the \
        total. The last of `returns` is this one.",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatch,
        openapi::DryRun,
        openapi::Write,
    ),
    request_body = api::ReturnBody,
    responses(
        (status = 200, description = "The order after the return", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::FactConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn return_units(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
    body: Result<Json<api::ReturnBody>, ApiError>,
) -> Result<Response, ApiError> {
    let is_preview = is_dry_run(&mut params);
    let request = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let mut validator = Validator::default();
        if body.restock.is_none() && !body.lines.is_empty() {
            let detail = "missing field `restock`";
            let error = ApiError::new(Code::Malformed, format!("The body is invalid: {detail}."));
            return Err(error.error("", detail));
        }
        let lines = line_names::with_units(&body.lines, &mut validator);
        let detail = "must have a line, unless `refund_cents` is at least 1";
        validator.check(!lines.is_empty() || body.refund_cents > Some(0), "/lines", detail);
        let refund = RefundAmounts::new(body.refund_cents, body.tax_cents);
        check_refund(refund, body.reason.as_deref(), &mut validator);
        let fact = Fact::check(
            &body.reference,
            body.unique_reference,
            (&body.happened_at, body.location),
            &mut validator,
        );
        validator.finish()?;
        let restock = body.restock == Some(true) && !lines.is_empty();
        Ok(fact.about(
            id,
            OrderChange::Return { lines, restock, refund, reason: body.reason },
            body.reference,
        ))
    })?;
    preview_or_write(&api, &headers, request, is_preview).await
}

/// `POST /v1/orders/{id}/refund`
#[utoipa::path(
    post,
    path = paths::ORDER_REFUND,
    operation_id = "refund_order",
    tag = "orders",
    summary = "Pays back units or the shipping with their tax, and moves no goods",
    description = "A later return or cancellation of these units does not refund them again.",
    params(
        ("id" = u64, Path, description = "The order number"),
        openapi::IfMatch,
        openapi::DryRun,
        openapi::Write,
    ),
    request_body = api::RefundOrder,
    responses(
        (status = 200, description = "The order after the refund", body = api::OrderDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::FactConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn refund(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
    body: Result<Json<api::RefundOrder>, ApiError>,
) -> Result<Response, ApiError> {
    let is_preview = is_dry_run(&mut params);
    let request = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let api::RefundOrder { shipping: has_shipping, reference, reason, .. } = body;
        let mut validator = Validator::default();
        let lines = line_names::with_units(&body.lines, &mut validator);
        let refund = RefundAmounts::new(body.refund_cents, body.tax_cents);
        // The lines and the shipping have amounts of their own.
        let cents = refund.cents.unwrap_or(u64::from(has_shipping || !lines.is_empty()));
        let detail = "must be at least 1; it may be left out with `lines` or `shipping`";
        validator.check_range(cents.min(1), 1..=api::AMOUNT_MAX, "/refund_cents", detail);
        check_refund(refund, reason.as_deref(), &mut validator);
        let fact = Fact::check(
            &reference,
            body.unique_reference,
            (&body.happened_at, body.location),
            &mut validator,
        );

        validator.finish()?;
        Ok(fact.about(
            id,
            OrderChange::Refund { lines, has_shipping, reference, refund, reason },
            None,
        ))
    })?;
    preview_or_write(&api, &headers, request, is_preview).await
}

/// A change of an order, and the `unique_reference` of its request.
pub(super) struct ChangeRequest {
    pub(super) change: ChangeOrder,
    pub(super) unique_reference: Option<bool>,
}

/// Whether a change is booked once for its reference, and when and where it has happened.
struct Fact {
    unique_reference: Option<bool>,
    happened_ms: Option<u64>,
    location: Option<String>,
}

impl Fact {
    fn check(
        reference: &Option<String>,
        unique_reference: Option<bool>,
        (happened_at, location): (&Option<String>, Option<String>),
        validator: &mut Validator,
    ) -> Self {
        validator.check_reference(reference.as_deref(), unique_reference == Some(true), "");
        validator.check_location(location.as_deref(), "");
        Self {
            unique_reference,
            location,
            happened_ms: validator.happened_ms(happened_at.as_deref(), ""),
        }
    }

    /// `reference` is for a change that has no field for it.
    fn about(self, id: OrderId, change: OrderChange, reference: Option<String>) -> ChangeRequest {
        let mut change = ChangeOrder::new(id, None, change);
        change.reference = reference;
        change.is_unique = self.unique_reference == Some(true);
        change.happened_ms = self.happened_ms;
        change.location = self.location;
        ChangeRequest { change, unique_reference: self.unique_reference }
    }
}

pub(super) fn check_refund(refund: RefundAmounts, reason: Option<&str>, validator: &mut Validator) {
    check_amount(refund.cents, format_args!("/refund_cents"), validator);
    check_amount(refund.tax_cents, format_args!("/tax_cents"), validator);
    if let Some(reason) = reason {
        validator.check_text(reason, 1, CANCEL_REASON_BYTES_MAX, "/reason");
    }
}

pub(super) fn is_dry_run(params: &mut Params) -> bool {
    params.get(&openapi::DryRun::DRY_RUN) == Some(true)
}

pub(super) async fn preview_or_write(
    api: &Api,
    headers: &HeaderMap,
    request: ChangeRequest,
    is_preview: bool,
) -> Result<Response, ApiError> {
    match is_preview {
        // Boxed, so that it does not enlarge the future of each shipment.
        true => Box::pin(preview(api, headers, request)).await.map_err(not_applied),
        false => write(api, headers, request).await,
    }
}

/// Replies with the order as a change would leave it.
async fn preview(
    api: &Api,
    headers: &HeaderMap,
    ChangeRequest { mut change, unique_reference }: ChangeRequest,
) -> Result<Response, ApiError> {
    let id = change.order;
    let current = |view: &View| Some(view.full_order(id).ok()??.version());
    change.version = api.required_version(headers, current).await?;
    let (author, mut command) = (api.author(headers)?, Command::ChangeOrder(change));
    api.apply_unique_default(&mut command, unique_reference);
    confine(&author, &mut None, &mut command)?;
    let reply = api.read(Freshness::Linearizable).await?;
    let (view, stamp_ms) = (reply.view.clone(), render::wall_clock_ms());
    let proposal = Proposal { stamp_ms, key: None, command, author };
    match read_blocking(move || view.preview_change(id, &proposal)).await? {
        (Outcome::Rejected(why), _) => Err(api.explained(&why, None).recorded(false)),
        (_, after) => Ok(reply.json(&render::order(&after.ok_or_else(|| no_such_order(id))?))),
    }
}

/// Writes a change of an order, and replies with the order after it.
pub(super) async fn write(
    api: &Api,
    headers: &HeaderMap,
    ChangeRequest { mut change, unique_reference }: ChangeRequest,
) -> Result<Response, ApiError> {
    let id = change.order;
    idempotency_key(headers).map_err(not_applied)?;
    let deadline = Instant::now() + api.timeout(headers).map_err(not_applied)?;
    let current = |view: &View| Some(view.full_order(id).ok()??.version());
    change.version = api.required_version(headers, current).await.map_err(not_applied)?;

    let is_plan = matches!(change.change, OrderChange::Ship { .. });
    let is_move = change.pickup_location.is_some();
    let is_shipment = is_plan || matches!(change.change, OrderChange::RecordShipment { .. });
    let mut command = Command::ChangeOrder(change);
    let claim = api.claim(headers, &command).map_err(not_applied)?;
    api.apply_unique_default(&mut command, unique_reference);
    let reply = api.write_within(headers, claim, command, remaining(deadline)).await?;
    let revision = match &reply.applied.outcome {
        Outcome::OrderChanged(revision) => Some(revision),
        // The stored outcomes of earlier levels do not have the texts of their time.
        Outcome::Amended(_) | Outcome::Cancelled(_) => None,
        Outcome::Rejected(why @ Rejection::WrongState(WrongState::OrderCancelled { .. }))
            if is_plan =>
        {
            let advice = "If its parcel has left, ship it with `already_shipped` and its time.";
            return Ok(errors::refused_with(&reply, why, advice));
        }
        Outcome::Rejected(
            why @ (Rejection::AlreadyBooked(()) | Rejection::ReferenceReused(())),
        ) if is_shipment => {
            let advice = "For a further parcel with this reference, or one that leaves after its \
                          shipment was taken back, set `unique_reference` to false.";
            return Ok(errors::refused_with(&reply, why, advice));
        }
        Outcome::Rejected(why @ Rejection::OutOfStock { .. }) if is_move => {
            let advice = "The order stays where it is. Transfer the goods to the new place first.";
            return Ok(errors::refused_with(&reply, why, advice));
        }
        Outcome::Rejected(why @ Rejection::UnknownOrder { .. })
            if api
                .author(headers)
                .is_ok_and(|it| it.is_confined && !it.is_branch && it.location.is_some()) =>
        {
            let advice = "Of other channels, this token can only ship the orders that wait at its \
                          location.";
            return Ok(errors::refused_with(&reply, why, advice));
        }
        _ => return Ok(api.refused_units(&reply, None)),
    };
    let row = changed_order(api, &reply, id, deadline).await?;
    let row = match revision {
        Some(revision) => row.at(revision),
        None => row.until(reply.applied.index),
    };
    Ok(versioned_reply((headers, &reply), StatusCode::OK, row.version(), || render::order(&row)))
}

/// Reads an order that a write has changed. It may have later changes, too.
pub(super) async fn changed_order(
    api: &Api,
    reply: &Reply,
    id: OrderId,
    deadline: Instant,
) -> Result<FullOrder, ApiError> {
    // The log has decided the change. After an error, only the reply is lost.
    let lost = |error: ApiError| error.outcome(WriteOutcome::Unknown);
    let changed = Freshness::AtIndex(reply.applied.index);
    api.await_fresh(changed, deadline).await.map_err(lost)?;
    let row = match api.node.peek(|state| state.recent_order(id)) {
        Ok(Some(recent)) => Some(recent),
        _ => {
            find(&api.read_until(changed, deadline).await.map_err(lost)?, id).await.map_err(lost)?
        }
    };
    row.ok_or_else(|| lost(errors::unexpected_outcome(reply)))
}

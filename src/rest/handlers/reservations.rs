//! `/v1/reservations`.

use std::time::Instant;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use pygmy_client::api::{self, Consistency};
use pygmy_http::{
    changed_items,
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::{
    model::{
        Command, Outcome, ReplaceLines, ReservationChange, ReservationId, ReservationStatus,
        Reserve,
    },
    query::{ReservationFilter, View},
};

use super::{locations::Located, orders};
use crate::{
    blocking::compute,
    charges,
    checkout::{self, Customer},
    errors::not_applied,
    extract::{self, Id, Json, OptionalJson, Params, parse_write},
    facts::{confine_filter, confine_location},
    node_api::Api,
    openapi,
    query::{Choice, Custom, Flag, Text, choice, custom, flag, query_parameters, schema, text},
    render::{self, json_reply, versioned_reply, with_location},
    validation::Validator,
};

/// `POST /v1/reservations`
#[utoipa::path(
    post,
    path = paths::RESERVATIONS,
    operation_id = "reserve",
    tag = "reservations",
    summary = "Reserves units for a limited time: all lines or none",
    description = "Reserved units stay in stock, but cannot be sold to others until the \
        reservation is released or expires. A replayed reply shows the reservation as it was \
        created.",
    params(openapi::Write),
    request_body = api::NewReservationBody,
    responses(
        (status = 201, description = "Reserved", body = api::ReservationDetails,
            headers(
                ("ETag" = String, description = "Its version, in quotes"),
                ("Location" = String, description = "The path of the reservation"),
            )),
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
    body: Result<Json<api::NewReservationBody>, ApiError>,
) -> Result<Response, ApiError> {
    let command = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        check(&body)?;
        Ok(Command::Reserve(Reserve {
            lines: orders::to_command_lines(body.lines),
            // The policy limits the time. The store refuses a longer one and names the limit.
            ttl_ms: body.ttl_seconds.saturating_mul(1000),
            customer: body.customer,
            reference: body.reference,
            metadata: body.metadata.unwrap_or_default().into_iter().collect(),
            separate_lines: body.separate_lines,
            channel: body.channel,
            pickup_location: body.pickup_location,
        }))
    })?;
    let reply = api.write(&headers, command).await?;
    Ok(reservation_reply(&api, (&headers, &reply), StatusCode::CREATED, Customer::Shown))
}

fn check(new: &api::NewReservationBody) -> Result<(), ApiError> {
    let mut validator = Validator::default();
    orders::check_lines(&new.lines, "", &mut validator);
    charges::refuse_for_reservation(&new.lines, &mut validator);
    let (customer, reference) = (new.customer.as_deref(), new.reference.as_deref());
    orders::check_customer_and_reference(customer, reference, "", &mut validator);
    validator.check_channel(new.channel.as_deref(), "");
    validator.check_pickup(new.pickup_location.as_deref(), "");
    validator.check(new.ttl_seconds >= 1, "/ttl_seconds", "must be at least 1");
    if let Some(metadata) = &new.metadata {
        validator.check_metadata(metadata, "/metadata");
    }
    validator.finish()
}

/// The reply to a write that creates, changes or releases a reservation.
fn reservation_reply(
    api: &Api,
    (headers, reply): (&HeaderMap, &Reply),
    status: StatusCode,
    customer: Customer,
) -> Response {
    match &reply.applied.outcome {
        Outcome::Reservation(reservation) => {
            let shown = || customer.in_reservation(render::reservation(reservation));
            let response = versioned_reply((headers, reply), status, reservation.version(), shown);
            match status == StatusCode::CREATED {
                true => with_location(response, "/v1/reservations/", reservation.id),
                false => response,
            }
        }
        _ => api.refused_units(reply, None),
    }
}

/// The version that the request expects of a reservation.
async fn required_version(
    api: &Api,
    headers: &HeaderMap,
    id: ReservationId,
) -> Result<Option<u64>, ApiError> {
    let current = |view: &View| view.reservation(id).map(|row| row.version());
    api.required_version(headers, current).await.map_err(not_applied)
}

/// Writes a change of a reservation, under the condition of the request.
async fn write(
    api: &Api,
    headers: &HeaderMap,
    id: ReservationId,
    change: ReservationChange,
) -> Result<Reply, ApiError> {
    let version = required_version(api, headers, id).await?;
    api.write(headers, change.into_command(id, version)).await
}

/// `POST /v1/reservations/{id}/confirm`
#[utoipa::path(
    post,
    path = paths::RESERVATION_CONFIRM,
    operation_id = "confirm_reservation",
    tag = "reservations",
    summary = "Sells the reserved units at the prices of the reservation",
    description = "The body is optional. It has customer, reference, and the amounts that the shop \
        charges, with the rules of `POST /v1/orders`. A reservation is sold once. If it was \
        confirmed before with another key or without one, the reply is 409 `wrong_state` with \
        `state: confirmed`, and the member `order` has that order.",
    params(
        ("id" = u64, Path, description = "The reservation number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    request_body = Option<api::ConfirmBody>,
    responses(
        (status = 201, description = "The order", body = api::OrderDetails,
            headers(
                ("ETag" = String, description = "Its version, in quotes"),
                ("Location" = String, description = "The path of the order"),
            )),
        openapi::NotFoundErrors,
        openapi::ConfirmConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn confirm(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<OptionalJson<api::ConfirmBody>, ApiError>,
) -> Result<Response, ApiError> {
    let confirm = parse_write(|| {
        params.finish()?;
        let OptionalJson(body) = body?;
        let mut validator = Validator::default();
        let (customer, reference) = (body.customer.as_deref(), body.reference.as_deref());
        orders::check_customer_and_reference(customer, None, "", &mut validator);
        validator.check_reference(reference, body.unique_reference, "");
        if let Some(metadata) = &body.metadata {
            validator.check_metadata(metadata, "/metadata");
        }
        let switches =
            [("after_expiry", body.after_expiry), ("unique_reference", body.unique_reference)];
        checkout::check_switches(&api, &headers, switches)?;
        let confirm = charges::confirmation(id, body, &mut validator);
        validator.finish()?;
        checkout::check_prices(&api, &headers, confirm.charges.as_ref())?;
        Ok(Box::new(confirm))
    })?;
    let deadline = Instant::now() + api.timeout(&headers).map_err(not_applied)?;
    let reply = write(&api, &headers, id, ReservationChange::Confirm(confirm)).await?;
    Ok(orders::sale_reply(&api, (&headers, &reply), Customer::for_client(&api, &headers), deadline)
        .await)
}

/// `POST /v1/reservations/{id}/extend`
#[utoipa::path(
    post,
    path = paths::RESERVATION_EXTEND,
    operation_id = "extend_reservation",
    tag = "reservations",
    summary = "Prolongs a reservation",
    description = "It expires `ttl_seconds` from now on, but never earlier than before. The body \
        is optional.",
    params(
        ("id" = u64, Path, description = "The reservation number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    request_body = Option<api::ExtendReservation>,
    responses(
        (status = 200, description = "The reservation", body = api::ReservationDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn extend(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<OptionalJson<api::ExtendReservation>, ApiError>,
) -> Result<Response, ApiError> {
    let change = parse_write(|| {
        params.finish()?;
        let OptionalJson(api::ExtendReservation { ttl_seconds, .. }) = body?;
        let mut validator = Validator::default();
        validator.check(ttl_seconds >= 1, "/ttl_seconds", "must be at least 1");
        validator.finish()?;
        Ok(ReservationChange::Extend { ttl_ms: ttl_seconds.saturating_mul(1000) })
    })?;
    let reply = write(&api, &headers, id, change).await?;
    Ok(reservation_reply(
        &api,
        (&headers, &reply),
        StatusCode::OK,
        Customer::for_client(&api, &headers),
    ))
}

/// `PUT /v1/reservations/{id}/lines`
#[utoipa::path(
    put,
    path = paths::RESERVATION_LINES,
    operation_id = "replace_reservation_lines",
    tag = "reservations",
    summary = "Replaces the lines of a reservation in one step",
    description = "The lines are checked like those of a new reservation, and all get the current \
        prices. Units that the reservation holds already are available to it. A refusal keeps the \
        old lines. The time of expiry stays.",
    params(
        ("id" = u64, Path, description = "The reservation number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    request_body = api::ReservationLines,
    responses(
        (status = 200, description = "The reservation", body = api::ReservationDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::OrderConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn replace_lines(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ReservationLines>, ApiError>,
) -> Result<Response, ApiError> {
    let mut replace = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        let mut validator = Validator::default();
        orders::check_lines(&body.lines, "", &mut validator);
        charges::refuse_for_reservation(&body.lines, &mut validator);
        validator.finish()?;
        let mut replace = ReplaceLines::new(id, orders::to_command_lines(body.lines));
        replace.separate_lines = body.separate_lines;
        Ok(replace)
    })?;
    replace.version = required_version(&api, &headers, id).await?;
    let reply = api.write(&headers, Command::ReplaceLines(replace)).await?;
    let response = reservation_reply(
        &api,
        (&headers, &reply),
        StatusCode::OK,
        Customer::for_client(&api, &headers),
    );
    Ok(with_changed_items(&api, &reply, response))
}

/// Names the old and the new items of a reservation, for the cache of a facade.
fn with_changed_items(
    api: &Api,
    Reply { applied, .. }: &Reply,
    mut response: Response,
) -> Response {
    let listed = match &applied.outcome {
        Outcome::Rejected(_) => None,
        _ => api
            .node
            .peek(|state| changed_items::encode(state.items_changed_by(applied.index)?))
            .unwrap_or(None),
    };
    if let Some(listed) = listed {
        response.headers_mut().insert(changed_items::HEADER, listed);
    }
    response
}

/// `DELETE /v1/reservations/{id}`
#[utoipa::path(
    delete,
    path = paths::RESERVATION,
    operation_id = "release_reservation",
    tag = "reservations",
    summary = "Releases a reservation: its units can be sold again",
    params(
        ("id" = u64, Path, description = "The reservation number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    responses(
        (status = 200, description = "The reservation, released", body = api::ReservationDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::PreconditionErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn release(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    params.finish().map_err(not_applied)?;
    let reply = write(&api, &headers, id, ReservationChange::Release).await?;
    Ok(reservation_reply(
        &api,
        (&headers, &reply),
        StatusCode::OK,
        Customer::for_client(&api, &headers),
    ))
}

/// `GET /v1/reservations/{id}`
#[utoipa::path(
    get,
    path = paths::RESERVATION,
    operation_id = "get_reservation",
    tag = "reservations",
    summary = "Returns a reservation",
    description = "Of the reservations that have ended, the newest are kept; the policy sets their \
        number.",
    params(
        ("id" = u64, Path, description = "The reservation number"),
        openapi::IfMatchRead,
        openapi::IfNoneMatch,
        openapi::Read,
    ),
    responses(
        (status = 200, description = "The reservation", body = api::ReservationDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        (status = 304, description = "The reservation still has the version that the client has",
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::PreconditionErrors,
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
    let author = api.author(&headers)?;
    let found = reply.view.reservation(id).filter(|row| {
        author.has(&row.source, row.reference.as_deref())
            || (row.ended.is_none() || author.is_branch) && author.serves(row.pickup_location())
    });
    Ok(match found {
        Some(row) => reply.versioned(&headers, row.version(), || render::reservation(row)),
        None => {
            let detail = format!("There is no reservation {id}.");
            reply.error(ApiError::new(Code::NotFound, detail))
        }
    })
}

query_parameters! {
    /// The filters of a list of reservations.
    ReservationQuery {
        /// Only reservations of exactly this customer.
        CUSTOMER: Text = text("customer");
        /// Only reservations with exactly this reference.
        REFERENCE: Text = text("reference");
        /// The reservation with this number, and those whose customer or reference contains each
        /// word of this text. Case and accents are ignored.
        SEARCH: Custom<String> =
            custom("q", super::orders::parse_name_part, || schema::text().min_length(Some(1)));
        /// Only reservations that are bound to this location; without `status` or `q`, only the
        /// held ones.
        PICKUP_LOCATION: Text = openapi::PICKUP_LOCATION;
        /// Only reservations that have lost units, or only the others.
        SHORT: Flag = flag("short");
        /// Only reservations with this status.
        STATUS: Choice = choice("status", &ReservationStatus::NAMES).form_field();
    }
}

/// `GET /v1/reservations`
#[utoipa::path(
    get,
    path = paths::RESERVATIONS,
    operation_id = "list_reservations",
    tag = "reservations",
    summary = "Lists reservations by number",
    params(ReservationQuery, openapi::Source, openapi::Page, openapi::Read),
    responses(
        (status = 200, description = "A page", body = api::ReservationDetailsPage),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn list(
    State(api): State<Api>,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let (limit, after) = (params.limit(), params.cursor('r'));
    let mut filter = ReservationFilter {
        source: params.source(),
        pickup_location: params.get(&ReservationQuery::PICKUP_LOCATION).map(Into::into),
        customer: params.get(&ReservationQuery::CUSTOMER),
        reference: params.get(&ReservationQuery::REFERENCE),
        is_short: params.get(&ReservationQuery::SHORT),
        status: params.get(&ReservationQuery::STATUS).map(str::to_owned),
        text: params.get(&ReservationQuery::SEARCH),
    };
    params.finish()?;
    let (reply, author) = (api.read(freshness).await?, api.author(&headers)?);
    let held = ReservationStatus::Held.as_str();
    if filter.pickup_location.is_some() && filter.text.is_none() {
        filter.status.get_or_insert_with(|| held.to_owned());
    }
    if author.is_branch {
        confine_location(&author, &mut filter.pickup_location)?;
    } else {
        // A till sees the customers of other channels only while they wait at its location.
        let waiting_at = filter.pickup_location.as_ref();
        let waiting_at = waiting_at.filter(|_| filter.status.as_deref() == Some(held));
        confine_filter(&author, &mut filter.source, (waiting_at, filter.reference.as_deref()))?;
    }
    let view = reply.view.clone();
    let read = move || {
        let mut page = view.list_reservations(&filter, after, limit);
        let sizes = page
            .rows
            .iter()
            .map(|row| render::lines_bytes(&row.lines) + render::metadata_bytes(&row.metadata));
        let fitting = render::rows_of_page(sizes);
        if fitting < page.rows.len() {
            page.rows.truncate(fitting);
            page.next_after = page.rows.last().map(|row| row.id);
        }
        let reservations = page.rows.iter().map(|row| render::reservation(row)).collect();
        let next_cursor = extract::cursor('r', page.next_after);
        let page = api::ReservationDetailsPage::new(reservations, next_cursor);
        json_reply(StatusCode::OK, &page)
    };
    Ok(reply.with_headers(compute(read).await?))
}

//! `/v1/channel-orders`: the stock of orders that another system keeps.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Instant,
};

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode};
use pygmy_client::api::{
    self, Consistency, LINES_MAX, QUANTITY_MAX, REFERENCE_BYTES_MAX,
    RESERVATION_TTL_SECONDS_DEFAULT, ReportStatus,
};
use pygmy_http::{
    changed_items,
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::{node::Freshness, proposal::Reply};
use pygmy_storage::{
    model::{
        ChannelCall, ChannelOrder, Command, FullOrder, Outcome, Rejection, ReportedUnits, code_key,
    },
    query::Aftermath,
};
use serde::Serialize;

use super::{
    amendments::changed_order,
    orderable::stock_after,
    orders::{check_customer_and_reference, is_seen},
};
use crate::{
    blocking::read_blocking,
    errors::{self, not_applied},
    extract::{Json, Params, Reference, parse_write},
    node_api::Api,
    openapi,
    render::{self, json_reply, with_write_headers},
    validation::{Validator, drop_final_key},
};

/// A higher revision is a negative number that has wrapped around, and no report could follow it.
const REVISION_MAX: u64 = i64::MAX.unsigned_abs();

/// `PUT /v1/channel-orders/{reference}/hold`
#[utoipa::path(
    put,
    path = paths::CHANNEL_ORDER_HOLD,
    operation_id = "hold_channel_order",
    tag = "orders",
    summary = "Reserves the units that an order of another system lacks",
    description = "Creates, replaces or renews the only reservation of this reference, or is \
        refused as a whole, also if that reservation has lost units.",
    params(
        ("reference" = String, Path, description = "The order's name in its own system"),
        openapi::Write,
    ),
    request_body = api::ChannelHold,
    responses(
        (status = 200, description = "The units are held", body = api::ChannelHoldResult),
        openapi::NotFoundErrors,
        openapi::HoldConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn hold(
    State(api): State<Api>,
    Reference(reference): Reference,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ChannelHold>, ApiError>,
) -> Result<Response, ApiError> {
    let request = parse_write(|| params.finish().and_then(|()| to_hold(&reference, body?.0)))?;
    let location = match &request.pickup_location {
        None if request.is_in_hand => api
            .author(&headers)
            .map_err(errors::not_applied)?
            .location
            .as_deref()
            .map(str::to_owned),
        named => named.clone().flatten(),
    };
    let deadline = Instant::now() + api.timeout(&headers).map_err(not_applied)?;
    let skus = request.call.skus();
    let mut reply = api.write(&headers, Command::ChannelOrder(request)).await?;
    let mut shown = api::ChannelHoldResult::default();
    shown.reference = reference;
    shown.reservation = match &reply.applied.outcome {
        Outcome::Reservation(hold) => Some(render::reservation(hold)),
        Outcome::NothingHeld(()) => None,
        Outcome::Rejected(why) if is_about_lines(why) => {
            let error = api.explained_with_skus(why, location.as_deref(), &skus);
            return Ok(with_write_headers(&reply, error.into_response()));
        }
        _ => return Ok(refused(&reply)),
    };
    let aftermath = aftermath_of(&api, &headers, &mut reply, skus, deadline).await;
    let changed = aftermath.as_ref().and_then(changed_items_of);
    shown.stock = aftermath.and_then(|aftermath| stock_after(&api, aftermath));
    Ok(success(&reply, &shown, changed))
}

/// `PUT /v1/channel-orders/{reference}`
#[utoipa::path(
    put,
    path = paths::CHANNEL_ORDER,
    operation_id = "report_channel_order",
    tag = "orders",
    summary = "Reports the present state of an order of another system",
    description = "The store books the difference from the last report, and never refuses it for \
        stock. An older or repeated revision books nothing twice, so it needs no idempotency key.",
    params(
        ("reference" = String, Path, description = "The order's name in its own system"),
        openapi::Write,
    ),
    request_body = api::ChannelReport,
    responses(
        (status = 200, description = "The stored state", body = api::ChannelOrder),
        openapi::ReportConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(crate) async fn report(
    State(api): State<Api>,
    Reference(reference): Reference,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ChannelReport>, ApiError>,
) -> Result<Response, ApiError> {
    let request = parse_write(|| params.finish().and_then(|()| to_report(&reference, body?.0)))?;
    let deadline = Instant::now() + api.timeout(&headers).map_err(not_applied)?;
    let skus = request.call.skus();
    let mut reply = api.write(&headers, Command::ChannelOrder(request)).await?;
    let (Outcome::Amended(id) | Outcome::ReportIgnored(id)) = reply.applied.outcome else {
        return Ok(refused(&reply));
    };
    let mut aftermath = aftermath_of(&api, &headers, &mut reply, skus, deadline).await;
    let row = match aftermath.as_mut().and_then(|aftermath| aftermath.order.take()) {
        Some(recent) => recent,
        None => Box::pin(changed_order(&api, &reply, id, deadline)).await?,
    };
    let mut shown = shown(&row, reference);
    let is_whole = shown.unknown_skus.is_empty() && shown.lines.iter().all(|it| it.waiting == 0);
    shown.status = Some(match reply.applied.outcome {
        Outcome::ReportIgnored(_) => ReportStatus::Superseded,
        _ if is_whole => ReportStatus::Booked,
        _ => ReportStatus::BookedInPart,
    });
    let changed = aftermath.as_ref().and_then(changed_items_of);
    shown.stock = aftermath.and_then(|aftermath| stock_after(&api, aftermath));
    Ok(success(&reply, &shown, changed))
}

/// `None` if this replica does not apply the write in time, which takes nothing from its success.
async fn aftermath_of(
    api: &Api,
    headers: &HeaderMap,
    reply: &mut Reply,
    skus: Vec<String>,
    deadline: Instant,
) -> Option<Aftermath> {
    api.await_fresh(Freshness::AtIndex(reply.applied.index), deadline).await.ok()?;
    if let Some(of_leader) = reply.aftermath.take() {
        return Some(*of_leader);
    }
    let channel = api.author(headers).ok()?.channel;
    api.node.peek(|state| state.aftermath(&reply.applied, skus, &channel)).ok()
}

fn changed_items_of(aftermath: &Aftermath) -> Option<HeaderValue> {
    changed_items::encode(aftermath.changed_items.as_ref()?.iter().copied())
}

fn success(reply: &Reply, shown: &impl Serialize, changed: Option<HeaderValue>) -> Response {
    let mut response = with_write_headers(reply, json_reply(StatusCode::OK, shown));
    if let Some(items) = changed {
        response.headers_mut().insert(changed_items::HEADER, items);
    }
    response
}

fn is_about_lines(why: &Rejection) -> bool {
    use Rejection::{CustomerLimit, Lines, NotForSale, OutOfStock, UnknownSku};
    matches!(
        why,
        OutOfStock { .. }
            | NotForSale { .. }
            | CustomerLimit { .. }
            | UnknownSku { .. }
            | Lines { .. }
    )
}

/// `GET /v1/channel-orders/{reference}`
#[utoipa::path(
    get,
    path = paths::CHANNEL_ORDER,
    operation_id = "get_channel_order",
    tag = "orders",
    summary = "Shows what is booked for an order of another system",
    params(
        ("reference" = String, Path, description = "The order's name in its own system"),
        openapi::Read,
    ),
    responses(
        (status = 200, description = "The stored state", body = api::ChannelOrder),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get(
    State(api): State<Api>,
    Reference(reference): Reference,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let (reply, author) = (api.read(freshness).await?, api.author(&headers)?);
    let (view, wanted) = (Arc::clone(&reply.view), reference.clone());
    let found = read_blocking(move || view.channel_order(&wanted)).await?;
    Ok(match found.filter(|row| is_seen(&author, row)) {
        Some(row) => reply.json(&shown(&row, reference)),
        None => reply.error(ApiError::new(Code::NotFound, "No report has had this reference.")),
    })
}

fn refused(reply: &Reply) -> Response {
    let Outcome::Rejected(why) = &reply.applied.outcome else { return errors::refused(reply) };
    with_write_headers(reply, errors::channel_rejection(why).into_response())
}

pub(super) fn shown(row: &FullOrder, reference: String) -> api::ChannelOrder {
    let mut shown = api::ChannelOrder::default();
    (shown.reference, shown.order) = (reference, row.order.id);
    shown.pickup_location = row.pickup_location().map(str::to_owned);
    if let Some(report) = row.amendment.as_ref().and_then(|amendment| amendment.report()) {
        shown.revision = report.revision;
        shown.created_at = report.created_ms.map(render::time);
        shown.unknown_skus = report.unknown_skus().map(str::to_owned).collect();
        for (booked, progress) in report.lines.iter().zip(row.progress()) {
            let (mut line, units) = (api::ChannelOrderLine::default(), booked.units);
            (line.sku, line.item) = (booked.sold.sku().unwrap_or("").to_owned(), booked.sold.item);
            [line.quantity, line.shipped, line.restocked, line.waiting] =
                [units.quantity, units.shipped, units.restocked, progress.waiting];
            shown.lines.push(line);
        }
    }
    shown
}

/// Checks what both calls have.
fn check<'a>(
    reference: &str,
    customer: Option<&str>,
    lines: impl ExactSizeIterator<Item = (&'a str, [u64; 3])>,
) -> Result<Validator, ApiError> {
    if reference.len() > REFERENCE_BYTES_MAX
        || reference.is_empty()
        || reference.contains(char::is_control)
    {
        let limit = format_args!("1 to {REFERENCE_BYTES_MAX} bytes without control characters");
        return Err(ApiError::new(Code::Invalid, format!("The reference must have {limit}.")));
    }
    let (mut validator, count) = (Validator::default(), lines.len());
    check_customer_and_reference(customer, None, "", &mut validator);
    validator.check(
        count <= LINES_MAX,
        "/lines",
        format_args!("must have at most {LINES_MAX} lines, not {count}"),
    );
    for (n, (sku, numbers)) in lines.enumerate().take(LINES_MAX) {
        validator.check_scan(sku, format_args!("/lines/{n}/sku"));
        for (units, name) in numbers.into_iter().zip(["quantity", "shipped", "restocked"]) {
            validator.check(
                units <= QUANTITY_MAX,
                format_args!("/lines/{n}/{name}"),
                format_args!("must be at most {QUANTITY_MAX}"),
            );
        }
    }
    Ok(validator)
}

fn check_revision(validator: &mut Validator, revision: u64) {
    let range = format_args!("must be from 1 to {REVISION_MAX}");
    validator.check((1..=REVISION_MAX).contains(&revision), "/revision", range);
}

fn to_hold(reference: &str, mut body: api::ChannelHold) -> Result<ChannelOrder, ApiError> {
    body.lines.iter_mut().for_each(|line| drop_final_key(&mut line.sku));
    let lines = body.lines.iter().map(|line| (&*line.sku, [line.quantity, 0, 0]));
    let mut validator = check(reference, body.customer.as_deref(), lines)?;
    let ttl_ms = body.ttl_seconds.unwrap_or(RESERVATION_TTL_SECONDS_DEFAULT).saturating_mul(1000);
    validator.check(ttl_ms > 0, "/ttl_seconds", "must be at least 1");
    body.revision.inspect(|revision| check_revision(&mut validator, *revision));
    validator.check_pickup(body.pickup_location.as_ref().and_then(Option::as_deref), "");
    let created_ms = validator.time_ms(body.created_at.as_deref(), "", "created_at");
    validator.finish()?;
    let mut backorders = BTreeMap::new();
    for (line, is_accepted) in body.lines.iter().filter_map(|it| Some((it, it.backorder?))) {
        *backorders.entry(line.sku.clone()).or_insert(true) &= is_accepted;
    }
    let lines = body.lines.into_iter().map(|line| (line.sku, line.quantity)).collect();
    let mut request = ChannelOrder::new(reference.to_owned(), ChannelCall::Hold { lines, ttl_ms });
    (request.customer, request.created_ms) = (body.customer, created_ms);
    (request.pickup_location, request.reservation) = (body.pickup_location, body.reservation);
    (request.is_in_hand, request.backorders) = (body.in_hand, backorders);
    request.hold_revision = body.revision;
    Ok(request)
}

/// Gives a line of returned units the text of their sale, if it has another form of that text.
fn name_returns_as_sales(body: &mut api::ChannelReport) {
    if body.lines.iter().all(|line| line.restocked <= line.shipped) {
        return;
    }
    let sold = body.lines.iter().filter(|line| line.shipped > 0);
    let sold = BTreeSet::from_iter(sold.map(|line| line.sku.clone()));
    let by_key = BTreeMap::from_iter(sold.iter().map(|sku| (code_key(sku), sku)));
    for line in body.lines.iter_mut().filter(|it| it.restocked > 0 && !sold.contains(&it.sku)) {
        if let Some(sku) = by_key.get(&*code_key(&line.sku)) {
            line.sku.clone_from(sku);
        }
    }
}

fn to_report(reference: &str, mut body: api::ChannelReport) -> Result<ChannelOrder, ApiError> {
    body.lines.iter_mut().for_each(|line| drop_final_key(&mut line.sku));
    name_returns_as_sales(&mut body);
    let given =
        body.lines.iter().map(|one| (&*one.sku, [one.quantity, one.shipped, one.restocked]));
    let mut validator = check(reference, body.customer.as_deref(), given.clone())?;
    check_revision(&mut validator, body.revision);
    let mut lines: BTreeMap<String, ReportedUnits> = BTreeMap::new();
    for (sku, [quantity, shipped, restocked]) in given.clone().take(LINES_MAX) {
        lines
            .entry(sku.to_owned())
            .or_default()
            .add(ReportedUnits::new(quantity, shipped, restocked));
    }
    for (n, (sku, _)) in given.enumerate().take(LINES_MAX) {
        validator.check(
            lines[sku].is_consistent(),
            format_args!("/lines/{n}"),
            "must have `restocked` ≤ `shipped` ≤ `quantity`; returned units stay in all three",
        );
    }
    validator.check_location(body.location.as_deref(), "");
    validator.check_pickup(body.pickup_location.as_ref().and_then(Option::as_deref), "");
    let mut dated = Vec::new();
    for (n, line) in body.lines.iter().enumerate().take(LINES_MAX) {
        if let Some(text) = &line.happened_at {
            let at_ms = validator.happened_ms(Some(text), &format!("/lines/{n}"));
            dated.extend(at_ms.map(|at_ms| (line, at_ms)));
        }
        if let Some(name) = &line.location {
            validator.check_location(Some(name), &format!("/lines/{n}"));
        }
    }
    let happened_ms = validator.happened_ms(body.happened_at.as_deref(), "");
    let created_ms = validator.time_ms(body.created_at.as_deref(), "", "created_at");
    validator.finish()?;
    let call = ChannelCall::Report { revision: body.revision, lines, is_baseline: body.baseline };
    let mut request = ChannelOrder::new(reference.to_owned(), call);
    (request.customer, request.happened_ms) = (body.customer, happened_ms);
    (request.location, request.created_ms) = (body.location, created_ms);
    (request.pickup_location, request.reservation) = (body.pickup_location, body.reservation);
    request.ends_hold = body.end_hold;
    for (line, at_ms) in dated {
        let units = ReportedUnits::new(line.quantity, line.shipped, line.restocked);
        request.add_dated(&line.sku, line.location.as_deref(), at_ms, units);
    }
    for line in body.lines {
        let Some(name) = line.location else { continue };
        // The limits of lines and units keep each sum within 32 bits.
        let [shipped, restocked] = [line.shipped, line.restocked]
            .map(|units| i32::try_from(units).expect("it was checked"));
        *request.gone.entry(line.sku).or_default().entry(name.into()).or_default() +=
            shipped - restocked;
    }
    Ok(request)
}

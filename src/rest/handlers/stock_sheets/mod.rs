//! Deliveries, counts, transfers, safety stocks and minimums: many items in one log entry.

mod catalog;
mod count;
mod notes;
mod parameters;
mod read;
mod rebooking;
mod report;
mod resolve;
mod resolved;
mod saved_count;
mod shortages;

use std::{sync::Arc, time::Instant};

use axum::{
    extract::{Request, State},
    response::{IntoResponse, Response},
};
use http::HeaderMap;
use pygmy_client::api::{self, WriteOutcome};
use pygmy_http::{endpoints::paths, problem::ApiError, request_headers::write_key};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    model::{Author, Command, KeyClaim, Outcome, Rejection, StockBooked},
    query::View,
};
use pygmy_table::stock::Purpose;

use self::{
    parameters::{Correction, Count, Delivery, File, Goods, Place, Route},
    read::Sheet,
    report::report,
    resolved::Resolved,
};
use crate::{
    blocking::{compute, read_blocking},
    errors::{self, not_applied},
    extract::Params,
    facts::confine_sheet,
    node_api::{Api, remaining},
    openapi,
    render::{wall_clock_ms, with_write_headers},
};

/// `POST /v1/deliveries`
#[utoipa::path(
    post,
    path = paths::DELIVERIES,
    operation_id = "book_delivery",
    tag = "items",
    summary = "Adds the units of a delivery to the stock: all lines or none",
    description = "The body is JSON, or the supplier's file. Each item is booked once for the \
        reference, so the request can be repeated at any time. No sale refuses it. `replace` \
        and `undo` correct it at its own time. `expected` enters goods that are on order, and \
        `order` names the order that a delivery fulfils.",
    params(openapi::DryRun, File, Place, Correction, Delivery, Goods, openapi::Write),
    request_body(content((api::StockSheet = "application/json"), (String = "text/csv"))),
    responses(
        (status = 200, description = "The result for each item", body = api::StockReport),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn receive(
    State(api): State<Api>,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    book(&api, Purpose::Delivery, params, request).await
}

/// `POST /v1/counts`
#[utoipa::path(
    post,
    path = paths::COUNTS,
    operation_id = "book_count",
    tag = "items",
    summary = "Sets the units on hand to those that were counted: all lines or none",
    description = "Like `POST /v1/deliveries`. Movements after `happened_at` are kept, and so is \
        the stock of the items that the count does not name, unless it is `full`. A `part` waits \
        until a request has `finish`. With `full` or `finish`, one request books 10,000 items, and \
        its reply has a `next_cursor` for the others.",
    params(openapi::DryRun, File, Place, Count, Goods, openapi::Write),
    request_body(content((api::StockSheet = "application/json"), (String = "text/csv"))),
    responses(
        (status = 200, description = "The result for each item", body = api::StockReport),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn count(
    State(api): State<Api>,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    book(&api, Purpose::Count, params, request).await
}

/// `POST /v1/transfers`
#[utoipa::path(
    post,
    path = paths::TRANSFERS,
    operation_id = "book_transfer",
    tag = "items",
    summary = "Moves units from one location to another: all lines or none",
    description = "Like `POST /v1/deliveries`. Unless the goods have moved, it is refused if \
        `from` lacks them, or if a reservation or an order would newly wait.",
    params(openapi::DryRun, File, Route, Correction, openapi::Write),
    request_body(content((api::Transfer = "application/json"), (String = "text/csv"))),
    responses(
        (status = 200, description = "The result for each item", body = api::StockReport),
        openapi::NotFoundErrors,
        openapi::ConflictErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn transfer(
    State(api): State<Api>,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    book(&api, Purpose::Transfer, params, request).await
}

/// `POST /v1/safety-stocks`
#[utoipa::path(
    post,
    path = paths::SAFETY_STOCKS,
    operation_id = "set_safety_stocks",
    tag = "items",
    summary = "Sets the units that a location keeps out of `available`: all lines or none",
    description = "Like `POST /v1/counts`, without a reference or a time. 0 removes one.",
    params(openapi::DryRun, File, Place, openapi::Write),
    request_body(content((api::StockSheet = "application/json"), (String = "text/csv"))),
    responses(
        (status = 200, description = "The result for each item", body = api::StockReport),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn set_safety(
    State(api): State<Api>,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    book(&api, Purpose::Safety, params, request).await
}

/// `POST /v1/minimums`
#[utoipa::path(
    post,
    path = paths::MINIMUMS,
    operation_id = "set_minimums",
    tag = "items",
    summary = "Sets the units that a location should have available: all lines or none",
    description = "Like `POST /v1/safety-stocks`. A minimum keeps no unit from a customer. It \
        decides what `GET /v1/items` lists with `location` and `reorder`.",
    params(openapi::DryRun, File, Place, openapi::Write),
    request_body(content((api::StockSheet = "application/json"), (String = "text/csv"))),
    responses(
        (status = 200, description = "The result for each item", body = api::StockReport),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn set_minimums(
    State(api): State<Api>,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    book(&api, Purpose::Minimum, params, request).await
}

async fn book(
    api: &Api,
    purpose: Purpose,
    mut params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let dry_run = params.get(&openapi::DryRun::DRY_RUN) == Some(true);
    let sheet =
        Sheet::read(api, (purpose, dry_run), params, &parts, body).await.map_err(not_applied)?;
    let deadline = Instant::now() + api.timeout(&parts.headers).map_err(not_applied)?;
    let before = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    api.require_level(sheet.level(), &before.view).map_err(not_applied)?;
    let author = api.author(&parts.headers).map_err(not_applied)?;
    let (view, own) = (Arc::clone(&before.view), author.location.clone());
    let resolve = move || (sheet.unknown_location(&view), sheet.resolve(&view, own));
    let (mut unknown, sheet) = compute(resolve).await.map_err(not_applied)?;
    let mut explained = |error| not_applied(unknown.take().unwrap_or(error));
    let (view, own, sheet) =
        (Arc::clone(&before.view), author.clone(), sheet.map_err(&mut explained)?);
    confine_sheet(&author, &sheet.request).map_err(not_applied)?;
    let finish = sheet.steps.finishes.then(|| Command::BookStock(sheet.request.clone()));
    let completed =
        read_blocking(move || complete(&view, sheet, &own)).await.map_err(not_applied)?;
    let sheet = completed.map_err(not_applied)?;
    let Some(command) = sheet.command().filter(|_| !dry_run) else {
        let view = Arc::clone(&before.view);
        let previewed = read_blocking(move || preview(&view, sheet, &author)).await;
        return Ok(before.with_headers(previewed.map_err(not_applied)?.map_err(explained)?));
    };
    let claim = match finish {
        Some(sent) => claim_of_page(api, &parts.headers, &sheet, &sent),
        // The lines or the time of such a sheet follow from the state, so those of a retry can
        // differ. Its reference books each item once.
        None => (api.claim(&parts.headers, &command))
            .map(|claim| claim.filter(|_| !sheet.steps.follows_state())),
    };
    let claim = claim.map_err(not_applied)?;
    let reply = api.write_within(&parts.headers, claim, command, remaining(deadline)).await?;
    let Outcome::StockBooked(booked) = reply.applied.outcome.clone() else {
        return Ok(match (&reply.applied.outcome, unknown) {
            (Outcome::Rejected(Rejection::Location(_)), Some(error)) => {
                let error = not_applied(error).recorded(true);
                with_write_headers(&reply, error.into_response())
            }
            (Outcome::Rejected(why), _) if shortages::is_shortage(why) => {
                let (view, why) = (Arc::clone(&before.view), why.clone());
                let explain = move || shortages::explain(&view, &sheet, &author, &why);
                match read_blocking(explain).await {
                    Ok(error) => with_write_headers(&reply, error.without_line().into_response()),
                    Err(_) => errors::refused_item(&reply),
                }
            }
            _ => errors::refused_item(&reply),
        });
    };
    // The log has decided. After an error, only the reply is lost.
    let lost = |error: ApiError| error.outcome(WriteOutcome::Unknown);
    let after =
        api.read_until(Freshness::AtIndex(reply.applied.index), deadline).await.map_err(lost)?;
    let is_replayed = before.view.index() >= reply.applied.index;
    let response =
        read_blocking(move || report([&before.view, &after.view], sheet, (&booked, is_replayed)))
            .await
            .map_err(lost)?;
    Ok(with_write_headers(&reply, response))
}

/// The claim of a `finish`, as it was `sent`. Each page has a key of its own, because a retry must
/// not get the outcome of other items.
fn claim_of_page(
    api: &Api,
    headers: &HeaderMap,
    Resolved { steps, report, .. }: &Resolved,
    sent: &Command,
) -> Result<Option<KeyClaim>, ApiError> {
    let (key, terms) = (write_key(headers)?, api.key_terms(headers)?);
    Ok(key.map(|key| {
        let page = format!("{key}\n{:?} {:?} {}", steps.after, report.next_cursor, steps.is_full);
        terms.applied_to(key, KeyClaim::new(&page, sent))
    }))
}

/// Adds what the history says about the reference of a sheet.
fn complete(
    view: &View,
    mut sheet: Resolved,
    author: &Author,
) -> pygmy_storage::Result<Result<Resolved, ApiError>> {
    let checked = match sheet.purpose {
        Purpose::Count if sheet.steps.is_saved => match saved_count::complete(view, &mut sheet)? {
            Ok(()) => count::complete(view, &mut sheet)?,
            refused => refused,
        },
        Purpose::Count => count::complete(view, &mut sheet)?,
        Purpose::Delivery => {
            rebooking::keep_first_time(view, &mut sheet)?;
            sheet.check_correction(view, author)?
        }
        _ => sheet.check_correction(view, author)?,
    };
    sheet.record_coverage(view);
    Ok(checked.map(|()| sheet))
}

/// The reply to a request that writes nothing.
fn preview(
    view: &View,
    sheet: Resolved,
    author: &Author,
) -> pygmy_storage::Result<Result<Response, ApiError>> {
    if !matches!(sheet.command(), Some(Command::BookStock(_))) {
        return report([view, view], sheet, (&StockBooked::default(), false)).map(Ok);
    }
    match view.preview_stock((&sheet.request, author), wall_clock_ms())? {
        Ok((booked, after)) => report([view, &after], sheet, (&booked, false)).map(Ok),
        Err(why) => Ok(Err(shortages::explain(view, &sheet, author, &why)?.recorded(false))),
    }
}

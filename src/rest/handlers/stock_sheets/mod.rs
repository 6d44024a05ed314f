//! `/v1/deliveries` and `/v1/counts`: the units of many items, booked by one log entry.

mod read;

use std::{sync::Arc, time::Instant};

use axum::{
    extract::{Request, State},
    response::Response,
};
use http::StatusCode;
use pygmy_client::api::{self, WriteOutcome};
use pygmy_http::{
    endpoints::paths,
    problem::{self, ApiError},
};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::level::FACTS,
    model::{Command, Outcome, StockBooked, StockChange},
    query::View,
};
use pygmy_table::stock::Purpose;

use self::read::{NAMED_ROWS_MAX, Resolved, Sheet};
use crate::{
    blocking::{compute, read_blocking},
    errors::{self, not_applied},
    extract::Params,
    node_api::{Api, remaining},
    openapi,
    render::{json_reply, with_write_headers},
};

/// Keeps the report of a whole shelf within the limit of a reply.
const TITLE_CHARS_MAX: usize = 60;

/// `POST /v1/deliveries`
#[utoipa::path(
    post,
    path = paths::DELIVERIES,
    operation_id = "book_delivery",
    tag = "items",
    summary = "Adds the units of a delivery to the stock: all lines or none",
    description = "The body is JSON, or the supplier's file. Each item is booked once for the \
        reference, so the request can be repeated at any time. No sale refuses it.",
    params(openapi::DryRun, openapi::Sheet, openapi::Write),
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
        the stock of the items that the count does not name.",
    params(openapi::DryRun, openapi::Sheet, openapi::Write),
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

async fn book(
    api: &Api,
    purpose: Purpose,
    mut params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let dry_run = params.choice("dry_run", &["false", "true"]) == "true";
    let sheet =
        Sheet::read(api, (purpose, dry_run), params, &parts, body).await.map_err(not_applied)?;
    let deadline = Instant::now() + api.timeout(&parts.headers).map_err(not_applied)?;
    let before = api.read_until(Freshness::Linearizable, deadline).await.map_err(not_applied)?;
    api.require_level(FACTS, Some(&before.view)).map_err(not_applied)?;
    let view = Arc::clone(&before.view);
    let sheet = compute(move || sheet.resolve(&view)).await.flatten().map_err(not_applied)?;
    if dry_run {
        let view = Arc::clone(&before.view);
        return Ok(before.with_headers(
            read_blocking(move || preview(&view, sheet)).await.flatten().map_err(not_applied)?,
        ));
    }
    let command = Command::BookStock(sheet.request.clone());
    let claim = api.claim(&parts.headers, &command).map_err(not_applied)?;
    let reply = api.write_within(&parts.headers, claim, command, remaining(deadline)).await?;
    let Outcome::StockBooked(booked) = reply.applied.outcome.clone() else {
        return Ok(errors::refused_item(&reply));
    };
    // The log has decided. After an error, only the reply is lost.
    let lost = |error: ApiError| error.outcome(WriteOutcome::Unknown);
    let after =
        api.read_until(Freshness::AtIndex(reply.applied.index), deadline).await.map_err(lost)?;
    let response =
        read_blocking(move || report(&after.view, sheet, &booked)).await.map_err(lost)?;
    Ok(with_write_headers(&reply, response))
}

fn preview(view: &View, sheet: Resolved) -> pygmy_storage::Result<Result<Response, ApiError>> {
    let now_ms = jiff::Timestamp::now().as_millisecond().unsigned_abs();
    match view.preview_stock(&sheet.request, now_ms)? {
        Ok((booked, after)) => report(&after, sheet, &booked).map(Ok),
        Err(why) => Ok(Err(problem::recorded(errors::rejection(&why), false))),
    }
}

fn report(
    view: &View,
    Resolved { request, happened_ms, mut report }: Resolved,
    booked: &StockBooked,
) -> pygmy_storage::Result<Response> {
    let (differences, mut overdrawn) = (view.stock_differences(booked)?, Vec::new());
    for (id, change) in request.lines {
        let (mut line, item) =
            (api::StockReportLine::default(), view.item(id).cloned().unwrap_or_default());
        (line.item, line.sku) = (id, item.sku.as_deref().map(str::to_owned));
        line.title = item.title.chars().take(TITLE_CHARS_MAX).collect();
        line.quantity = match change {
            StockChange::Delta(units) => units.unsigned_abs(),
            StockChange::Set(units) => units,
        };
        line.difference = differences.get(&id).copied().unwrap_or(0);
        line.status = String::from(match differences.get(&id) {
            None => "already_booked",
            Some(0) if happened_ms.is_some() && happened_ms < item.counted_ms => "before_count",
            Some(_) => "booked",
        });
        (line.on_hand, line.committed, line.available) =
            (item.on_hand(), item.committed(), item.available());
        if line.difference < 0 && item.unbooked > 0 {
            overdrawn.push(line.sku.clone().unwrap_or_else(|| format!("item {id}")));
        }
        report.lines.push(line);
    }
    if !overdrawn.is_empty() {
        let more = if overdrawn.len() > NAMED_ROWS_MAX { " and others" } else { "" };
        overdrawn.truncate(NAMED_ROWS_MAX);
        report.notes.push(format!(
            "More units of {}{more} have left since the count than it has found. Enter the \
             missing delivery, or count again.",
            overdrawn.join(", ")
        ));
    }
    (report.waiting_count, report.waiting_orders) = booked.waiting.clone();
    (report.ready_count, report.ready_orders) = booked.ready.clone();
    Ok(json_reply(StatusCode::OK, &report))
}

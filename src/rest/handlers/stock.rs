//! The stock of an item, its ledger, and the stock policy.

use std::sync::Arc;

use axum::{extract::State, response::Response};
use http::{HeaderMap, StatusCode};
use jiff::tz::TimeZone;
use pygmy_client::api::{self, AMOUNT_MAX, Consistency, policy_range};
use pygmy_http::{endpoints::paths, prefer, problem::ApiError};
use pygmy_raft::node::Freshness;
use pygmy_storage::{
    disk::level::LOSS_REASONS,
    model::{
        ChangeStock, Command, Dismissal, Outcome, Precondition, StockChange, StockFact,
        StockPolicy, StockReason,
    },
    query::View,
};

use super::{
    broken_promises, doubled,
    items::{changed_reply, check_sku_in_path, no_such_item},
    write_off_undo::{self, Change},
};
use crate::{
    blocking::read_blocking,
    errors,
    extract::{self, Id, Json, Params, PathText, parse_write},
    facts::{confine_location, is_name},
    handlers::locations::Located,
    item_fields,
    node_api::Api,
    openapi,
    query::{Switch, Text, query_parameters, schema, switch, text, time},
    render::{self, json_reply, versioned_reply, with_write_headers},
    validation::Validator,
};

/// `POST /v1/items/{id}/stock`
#[utoipa::path(
    post,
    path = paths::ITEM_STOCK,
    operation_id = "change_stock",
    tag = "items",
    summary = "Changes the stock of an item",
    description = "Send either `delta`, the units to add or remove, or `set`, the units on hand \
        after a count. `received` and `returned` need a positive delta, a loss a negative one; \
        `set` needs `count` or `correction`. A delta cannot remove reserved or committed units. A \
        count can be lower: then the missing units are `backordered`. Arriving units serve the \
        oldest orders that wait for them. `undo` takes a mistaken write-off back.",
    params(
        ("id" = u64, Path, description = "The item number"),
        openapi::IfMatch,
        openapi::Write,
    ),
    request_body = api::ChangeStockBody,
    responses(
        (status = 200, description = "Changed", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::StockConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn change(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ChangeStockBody>, ApiError>,
) -> Result<Response, ApiError> {
    parse_write(|| params.finish())?;
    let body = write_off_undo::resolve(&api, body, |_| Some(id)).await?;
    let (unique_reference, is_undo) = (body.sent.unique_reference, body.is_undo);
    let version = |view: &View| view.item(id).map(|item| item.version);
    let precondition = api.precondition(&headers, false, version).await;
    let change = parse_write(|| to_command(id, body, precondition))?;
    book(&api, &headers, None, change, unique_reference, is_undo).await
}

/// `POST /v1/skus/{sku}/stock`
#[utoipa::path(
    post,
    path = paths::SKU_STOCK,
    operation_id = "change_stock_of_sku",
    tag = "items",
    summary = "Changes the stock of the item with a SKU",
    description = "Like `POST /v1/items/{id}/stock`.",
    params(("sku" = String, Path, description = "The SKU"), openapi::IfMatch, openapi::Write),
    request_body = api::ChangeStockBody,
    responses(
        (status = 200, description = "Changed", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::StockConflictErrors,
        openapi::PreconditionErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn change_of_sku(
    State(api): State<Api>,
    PathText(sku): PathText,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::ChangeStockBody>, ApiError>,
) -> Result<Response, ApiError> {
    parse_write(|| check_sku_in_path(&sku).and_then(|()| params.finish()))?;
    let item = |view: &View| view.state.item_with_sku_or_barcode(&sku).map(|item| item.id);
    let body = write_off_undo::resolve(&api, body, item).await?;
    let (unique_reference, is_undo) = (body.sent.unique_reference, body.is_undo);
    let version = |view: &View| view.state.item_with_sku_or_barcode(&sku).map(|item| item.version);
    let precondition = api.precondition(&headers, false, version).await;
    let change = parse_write(|| to_command(0, body, precondition))?;
    book(&api, &headers, Some(sku), change, unique_reference, is_undo).await
}

async fn book(
    api: &Api,
    headers: &HeaderMap,
    sku: Option<String>,
    change: ChangeStock,
    unique_reference: Option<bool>,
    is_undo: bool,
) -> Result<Response, ApiError> {
    // The log of an earlier level has no other loss.
    if change.reason.is_loss() && change.reason != StockReason::Damaged {
        let view = api.read(Freshness::Linearizable).await.map_err(errors::not_applied)?.view;
        api.require_level(LOSS_REASONS, &view).map_err(errors::not_applied)?;
    }
    let is_unique = unique_reference.unwrap_or(change.reference.is_some());
    let may_lower = matches!(change.change, StockChange::Set(_) | StockChange::Delta(..0));
    let before = api.node.peek(|state| {
        let item =
            sku.as_ref().map_or(state.item(change.item), |sku| state.item_with_sku_or_barcode(sku));
        let is_note = change.reason == StockReason::Received && is_unique;
        let may_need_advice = is_note || may_lower || state.locations().are_several();
        item.filter(|_| may_need_advice && !prefer::is_minimal(headers)).cloned()
    });
    let before = before.ok().flatten();
    let view_before = (may_lower && before.is_some()).then(|| api.node.view());
    let earlier = before.map(|item| {
        let mut booked = change.clone();
        booked.fact.is_unique = is_unique;
        (item, booked)
    });
    let is_delivery = change.reason == StockReason::Received;
    let command = match sku {
        Some(sku) => Command::ChangeStockOfSku { sku, change },
        None => Command::ChangeStock(change),
    };
    let reply = api.write_fact(headers, command, unique_reference).await?;
    if is_delivery && matches!(reply.applied.outcome, Outcome::Rejected(_)) {
        return Ok(errors::refused_delivery(&reply));
    }
    if is_undo && matches!(reply.applied.outcome, Outcome::Rejected(_)) {
        return Ok(errors::refused_undo(&reply));
    }
    let (Outcome::Item(item), Some((before, change))) = (&reply.applied.outcome, earlier) else {
        return Ok(changed_reply(headers, &reply));
    };
    let mut shown = item_fields::details(item);
    // The change is booked, so a failed read loses only the advice.
    let entry = reply.applied.index;
    if let Ok(after) = api.read(Freshness::AtIndex(entry)).await {
        let (before, item) = ((!reply.applied.replayed).then_some(before), Arc::clone(item));
        let read = move || {
            let items = (before.as_deref(), &*item);
            let mut advice = doubled::of_one((&after.view, entry), items, &change)?;
            if let Some(before) = view_before {
                advice.extend(broken_promises::of_one([&before, &after.view], entry, &item)?);
            }
            Ok(advice)
        };
        shown.advice = read_blocking(read).await.unwrap_or_default();
    }
    Ok(versioned_reply((headers, &reply), StatusCode::OK, item.version, || shown))
}

fn to_command(
    item: u64,
    Change { sent: body, is_undo }: Change,
    precondition: Result<Precondition, ApiError>,
) -> Result<ChangeStock, ApiError> {
    let (change, reason, fact) = check_change(&body, is_undo)?;
    Ok(ChangeStock {
        item,
        change,
        reason,
        reference: body.reference,
        precondition: precondition?,
        fact,
    })
}

/// Checks a change of stock: its reason, and whether the reason allows this kind of change.
fn check_change(
    change: &api::ChangeStockBody,
    is_undo: bool,
) -> Result<(StockChange, StockReason, StockFact), ApiError> {
    let mut validator = Validator::default();
    let reason = StockReason::parse(&change.reason);
    let names = StockReason::OF_CLIENTS.map(StockReason::as_str).join(", ");
    validator.check(reason.is_some(), "/reason", format_args!("must be one of {names}"));
    let is_unique = change.unique_reference == Some(true);
    validator.check_reference(change.reference.as_deref(), is_unique, "");
    validator.check_location(change.location.as_deref(), "");
    let mut fact =
        StockFact::new(validator.happened_ms(change.happened_at.as_deref(), ""), is_unique);
    (fact.location, fact.new_goods) = (change.location.clone(), change.new_goods);
    if let Some(note) = &change.note {
        validator.check_text(note, 1, api::REFERENCE_BYTES_MAX, "/note");
    }
    fact.note.clone_from(&change.note);
    let kind = match (change.delta, change.set) {
        (Some(delta), None) => {
            validator.check(delta != 0, "/delta", "must not be 0");
            let detail = format_args!("must be from -{AMOUNT_MAX} to {AMOUNT_MAX}");
            validator.check(delta.unsigned_abs() <= AMOUNT_MAX, "/delta", detail);
            let arrives = matches!(reason, Some(StockReason::Received | StockReason::Returned));
            let detail = "must be positive for this reason; units that leave are damaged, stolen, \
                          sent_back (to the supplier) or given_away";
            validator.check(!arrives || delta > 0, "/delta", detail);
            let leaves = reason.is_some_and(StockReason::is_loss) && !is_undo;
            let detail = "must be negative for a loss; `undo` takes a write-off back";
            validator.check(!leaves || delta < 0, "/delta", detail);
            StockChange::Delta(delta)
        }
        (None, Some(set)) => {
            let detail = format_args!("must be at most {AMOUNT_MAX}");
            validator.check(set <= AMOUNT_MAX, "/set", detail);
            let allows_set =
                matches!(reason, Some(StockReason::Count | StockReason::Correction) | None);
            validator.check(
                allows_set,
                "/reason",
                "must be count or correction for a change with set",
            );
            StockChange::Set(set)
        }
        (Some(_), Some(_)) | (None, None) => {
            validator.check(false, "", "must have either delta or set");
            StockChange::Delta(0)
        }
    };
    validator.finish()?;
    // An unknown reason was refused above.
    Ok((kind, reason.unwrap_or(StockReason::Correction), fact))
}

query_parameters! {
    /// One of the counts that withhold units of an item.
    WhichCount {
        /// The `location` of the count, as in `withheld_by`.
        LOCATION: Text = text("location")
            .with_schema(|| schema::text().pattern(Some("^[A-Za-z0-9_-]{1,64}$")))
            .form_field();
        /// Its `happened_at`.
        HAPPENED_AT: Text = time("happened_at");
    }
}

/// `DELETE /v1/items/{id}/withheld`
#[utoipa::path(
    delete,
    path = paths::ITEM_WITHHELD,
    operation_id = "dismiss_withheld",
    tag = "items",
    summary = "Offers the units again that a count has withheld",
    description = "A count can withhold the units that its shelf lacked in the books, since they \
        may have come from another shelf. Send this if they are new goods. If the item's \
        `withheld_by` has several counts, the parameters must select one.",
    params(
        ("id" = u64, Path, description = "The item number"),
        WhichCount,
        openapi::Write,
    ),
    responses(
        (status = 200, description = "That count withholds no units", body = api::ItemDetails,
            headers(("ETag" = String, description = "Its version, in quotes"))),
        openapi::NotFoundErrors,
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn dismiss_withheld(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let mut which = Dismissal::from(id);
    which.location = params.get(&WhichCount::LOCATION);
    which.counted_ms = params.time_in(&WhichCount::HAPPENED_AT, &TimeZone::UTC);
    if which.location.as_deref().is_some_and(|name| !is_name(name)) {
        params.refuse(&WhichCount::LOCATION, "is not the name of a location");
    }
    let own = parse_write(|| params.finish().and_then(|()| api.author(&headers)))?.location;
    which.location = which.location.or(own.as_deref().map(str::to_owned));
    let reply = api.write(&headers, Command::DismissWithheld(which)).await?;
    Ok(changed_reply(&headers, &reply))
}

query_parameters! {
    /// The rows of an item's ledger.
    LedgerQuery {
        /// `false`: leave out the rows of sales.
        SALES: Switch = switch("sales", true);
    }
}

/// `GET /v1/items/{id}/ledger`
#[utoipa::path(
    get,
    path = paths::ITEM_LEDGER,
    operation_id = "get_item_ledger",
    tag = "items",
    summary = "Lists the stock movements of an item, newest first; also of a deleted item",
    params(
        ("id" = u64, Path, description = "The item number"),
        LedgerQuery, openapi::Source, openapi::Location, openapi::Page, openapi::Read,
    ),
    responses(
        (status = 200, description = "A page", body = api::LedgerDetailsPage),
        openapi::NotFoundErrors,
        openapi::ReadErrors,
    ),
)]
pub(super) async fn ledger(
    State(api): State<Api>,
    Id(id): Id,
    headers: HeaderMap,
    Located(mut params): Located,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    let (limit, before) = (params.limit(), params.ledger_cursor());
    let mut source = params.located_source();
    let has_sales = params.get(&LedgerQuery::SALES) == Some(true);
    params.finish()?;
    confine_location(&api.author(&headers)?, &mut source.location)?;
    let read = if has_sales { View::ledger } else { View::ledger_without_sales };
    let reply = api.read(freshness).await?;
    let view = reply.view.clone();
    let page = read_blocking(move || read(&view, (id, &source), before, limit)).await?;
    let has_no_rows = page.rows.is_empty() && page.next.is_none() && before.is_none();
    if has_no_rows && reply.view.item(id).is_none() {
        return Ok(reply.error(no_such_item(id)));
    }
    let mut shown = api::LedgerDetailsPage::default();
    shown.rows = page.rows.iter().map(render::movement).collect();
    shown.next_cursor = page.next.map(extract::ledger_cursor);
    Ok(reply.json(&shown))
}

/// `GET /v1/policy/stock`
#[utoipa::path(
    get,
    path = paths::POLICY_STOCK,
    operation_id = "get_stock_policy",
    tag = "cluster",
    summary = "Returns when sold units leave the shelf",
    params(openapi::Read),
    responses(
        (status = 200, description = "The current stock policy", body = api::StockPolicy),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn get_policy(
    State(api): State<Api>,
    headers: HeaderMap,
    mut params: Params,
) -> Result<Response, ApiError> {
    let freshness = params.freshness(&headers, Consistency::Linearizable);
    params.finish()?;
    let reply = api.read(freshness).await?;
    Ok(reply.json(&shown(reply.view.state.stock_policy())))
}

/// `PUT /v1/policy/stock`
#[utoipa::path(
    put,
    path = paths::POLICY_STOCK,
    operation_id = "put_stock_policy",
    tag = "cluster",
    summary = "Sets when the units of new orders leave the shelf",
    description = "Existing orders keep the policy of their sale. Also possible during \
        maintenance.",
    params(openapi::Write),
    request_body = api::StockPolicy,
    responses(
        (status = 200, description = "The current stock policy", body = api::StockPolicy),
        openapi::WrongStateErrors,
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn put_policy(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::StockPolicy>, ApiError>,
) -> Result<Response, ApiError> {
    let policy = parse_write(|| {
        params.finish()?;
        let Json(wanted) = body?;
        let mut policy = StockPolicy::default();
        policy.commits = wanted.commit_until_shipped;
        policy.open_order_limit = wanted.open_order_limit.unwrap_or(policy.open_order_limit);
        let (mut validator, range) = (Validator::default(), policy_range::OPEN_ORDER_LIMIT);
        let detail = format_args!("must be from {} to {}", range.start(), range.end());
        validator.check(range.contains(&policy.open_order_limit), "/open_order_limit", detail);
        validator.finish()?;
        Ok(policy)
    })?;
    let reply = api.write(&headers, Command::SetStockPolicy(policy)).await?;
    Ok(match &reply.applied.outcome {
        Outcome::PolicySet => {
            with_write_headers(&reply, json_reply(StatusCode::OK, &shown(policy)))
        }
        _ => errors::refused(&reply),
    })
}

fn shown(policy: StockPolicy) -> api::StockPolicy {
    let mut shown = api::StockPolicy::new(policy.commits);
    shown.open_order_limit = Some(policy.open_order_limit);
    shown
}

//! The legacy API: endpoints for the clients of the system that Pygmy replaces.
//!
//! Their replies are fixed byte for byte. Values are JSON strings, and an unknown item is `{}`.

use axum::{
    extract::State,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_TYPE},
};
use pygmy_client::api::Consistency;
use pygmy_http::{
    endpoints::paths, legacy_removed, problem::ApiError, request_headers::idempotency_key,
    request_id,
};
use pygmy_raft::{node::Freshness, production, proposal::Reply};
use pygmy_storage::{
    model::{Command, Currency, Item, Outcome, PlaceOrder, PlaceOrderLine, Rejection},
    query::View,
};
use pygmy_table::amount;
use serde_json::{Map, Value, json};

use crate::{
    errors::{self, not_applied, rejection},
    extract::{Params, PathText, parse_write},
    node_api::{Api, ReadReply},
    openapi,
    render::{json_reply, with_write_headers},
};

/// The maximum number of items in the reply to a search.
const SEARCH_MAX: usize = 10_000;
const WELCOME: &str = "Welcome to Pygmy.com, the world's smallest book store!";

/// `GET /`
#[utoipa::path(
    get,
    path = paths::WELCOME,
    operation_id = "welcome",
    tag = "original",
    summary = "Returns a welcome text",
    responses((status = 200, description = "The text", body = String), openapi::StatelessErrors),
)]
pub(super) async fn welcome() -> Response {
    let mut response = (StatusCode::OK, WELCOME).into_response();
    let text = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, text);
    response
}

/// `GET /search/{topic}/`
#[utoipa::path(
    get,
    path = paths::SEARCH,
    operation_id = "search",
    tag = "original",
    summary = "Lists the items of a topic",
    description = "Titles are the keys, so only one of several items with the same title is \
        listed, and at most 10,000 items are read. `GET /v1/items?topic=` lists all. Default \
        consistency: `stale` on a node; on a facade `session` at its newest write, or `stale` if \
        no replica reaches that in time.",
    params(("topic" = String, Path, description = "The exact topic"), openapi::ReadStale),
    responses(
        (status = 200, description = "Item numbers by title", body = openapi::Found),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn search(
    State(api): State<Api>,
    PathText(topic): PathText,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let reply = read(&api, &headers, params).await?;
    let page = reply.view.items(Some(&topic), None, SEARCH_MAX);
    let items: Map<String, Value> =
        page.rows.iter().map(|item| (item.title.to_string(), json!(item.id.to_string()))).collect();
    Ok(reply.json(&json!({ "items": items })))
}

/// `GET /lookup/{n}/`
#[utoipa::path(
    get,
    path = paths::LOOKUP,
    operation_id = "lookup",
    tag = "original",
    summary = "Returns an item",
    description = "Default consistency: `stale` on a node; on a facade `session` at its newest \
        write, or `stale` if no replica reaches that in time.",
    params(("n" = String, Path, description = "The item number"), openapi::ReadStale),
    responses(
        (status = 200, description = "The item, or an empty object", body = openapi::Lookup),
        openapi::ReadErrors,
    ),
)]
pub(super) async fn lookup(
    State(api): State<Api>,
    PathText(n): PathText,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let reply = read(&api, &headers, params).await?;
    let item = n.parse().ok().and_then(|id| reply.view.item(id));
    Ok(reply.json(&Value::Object(item.map(|item| fields(item, &reply.view)).unwrap_or_default())))
}

/// Reads with the default consistency of the legacy API, `stale`.
async fn read(api: &Api, headers: &HeaderMap, mut params: Params) -> Result<ReadReply, ApiError> {
    let freshness = params.freshness(headers, Consistency::Stale);
    params.finish()?;
    api.read(freshness).await
}

fn fields(item: &Item, view: &View) -> Map<String, Value> {
    let decimals = Currency::decimals_of(view.state.policy().currency);
    let now = httpdate::fmt_http_date(std::time::SystemTime::now());
    [
        ("ItemNumber", item.id.to_string()),
        ("Title", item.title.to_string()),
        ("Topic", item.topic.to_string()),
        ("Cost", cost(item.price_cents, decimals)),
        ("Stock", item.stock.saturating_sub(item.kept()).to_string()),
        ("Time", now),
    ]
    .into_iter()
    .map(|(name, value)| (name.to_owned(), Value::String(value)))
    .collect()
}

/// `GET /buy/{n}/`
#[utoipa::path(
    get,
    path = paths::BUY,
    operation_id = "buy",
    tag = "original",
    summary = "Buys one unit of an item",
    description = "For legacy clients only, because this GET request changes the store; others use \
        `POST /v1/orders`. Unless the configuration enables it, the reply has status 410. \
        `HEAD` is refused with 405 and buys nothing.",
    params(("n" = String, Path, description = "The item number"), openapi::Write),
    responses(
        (status = 200, description = "The item after the sale. `Result` is `0` if it is sold out",
            body = openapi::Bought),
        openapi::GoneErrors,
        openapi::ConflictErrors,
        openapi::BuyErrors,
    ),
)]
pub(super) async fn buy(
    State(api): State<Api>,
    PathText(n): PathText,
    headers: HeaderMap,
    params: Params,
) -> Response {
    let mut response = match sell(&api, &n, &headers, params).await {
        Ok(response) => response,
        Err(error) => legacy_removed::buy_unavailable(error),
    };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

async fn sell(
    api: &Api,
    n: &str,
    headers: &HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    if !api.settings.legacy_get_buy {
        return Err(legacy_removed::buy_switched_off());
    }
    parse_write(|| {
        params.finish()?;
        // Invalid headers are an error for an unknown item, too.
        idempotency_key(headers)?;
        api.timeout(headers)
    })?;
    let Ok(item) = n.parse() else { return Ok(json_reply(StatusCode::OK, &json!({}))) };
    let command = Command::PlaceOrder(PlaceOrder {
        lines: vec![PlaceOrderLine { item, quantity: 1, ..PlaceOrderLine::default() }],
        ..PlaceOrder::default()
    });
    let reply = api.write(headers, command).await?;
    Ok(match &reply.applied.outcome {
        Outcome::Ordered(order) => sold(api, &reply, *order, item).await,
        Outcome::Rejected(
            Rejection::OutOfStock { .. }
            | Rejection::NotForSale { .. }
            | Rejection::CustomerMissing { .. },
        ) => with_write_headers(&reply, json_reply(StatusCode::OK, &json!({ "Result": "0" }))),
        Outcome::Rejected(Rejection::UnknownItem { .. }) => {
            with_write_headers(&reply, json_reply(StatusCode::OK, &json!({})))
        }
        // In maintenance this is the legacy reply, as for a request without a key.
        Outcome::Rejected(why) => {
            with_write_headers(&reply, legacy_removed::buy_unavailable(rejection(why)))
        }
        _ => errors::refused(&reply),
    })
}

/// The reply to a sale: the item as read by this replica after it has applied the sale. The
/// client's next lookup at this node therefore reflects the sale, too. Title and cost are those of
/// the order, also in a replay.
async fn sold(api: &Api, reply: &Reply, order: u64, item: u64) -> Response {
    let mut body = Map::new();
    body.insert("Result".to_owned(), json!("1"));
    match api.read(Freshness::AtIndex(reply.applied.index)).await {
        Ok(read) => {
            let item = read.view.item(item);
            body.extend(item.into_iter().flat_map(|item| fields(item, &read.view)));
            if item.is_some_and(|item| item.version != reply.applied.index)
                && let Ok(Some(sale)) = super::orders::find(&read, order).await
                && let [line] = &sale.order.lines[..]
            {
                let cost = cost(line.unit_price_cents, Currency::decimals_of(sale.order.currency));
                body.insert("Title".to_owned(), json!(&*line.title));
                body.insert("Cost".to_owned(), json!(cost));
            }
        }
        // The sale is confirmed even if this replica cannot return the item.
        Err(error) => tracing::warn!(
            ?error,
            request = request_id::text(),
            "the item of a legacy sale could not be read"
        ),
    }
    with_write_headers(reply, json_reply(StatusCode::OK, &Value::Object(body)))
}

/// `DELETE /invalidate/{n}/`. A node has no cache, so it only replies.
#[utoipa::path(
    delete,
    path = paths::INVALIDATE,
    operation_id = "invalidate",
    tag = "original",
    summary = "Evicts an item from the cache of a facade",
    params(("n" = String, Path, description = "The item number")),
    responses(
        (status = 200, description = "Evicted", body = openapi::Invalidated),
        openapi::StatelessErrors,
        openapi::CrossOriginErrors,
    ),
)]
pub(super) async fn invalidate(_: PathText) -> Response {
    json_reply(StatusCode::OK, &json!({ "invalidated": true }))
}

/// `POST /restock/`
#[utoipa::path(
    post,
    path = paths::RESTOCK,
    operation_id = "restock",
    tag = "original",
    summary = "Restocks every item that is sold out",
    description = "Unless the configuration enables it, the reply has status 410.",
    params(openapi::Write),
    responses(
        (status = 200, description = "Whether any item was restocked", body = openapi::Restocked),
        openapi::GoneErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn restock(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    if !api.settings.legacy_restock {
        return Err(legacy_removed::restock_switched_off());
    }
    params.finish().map_err(not_applied)?;
    let reply = api.write(&headers, Command::Restock).await?;
    Ok(match &reply.applied.outcome {
        Outcome::Restocked(items) => with_write_headers(
            &reply,
            json_reply(StatusCode::OK, &json!({ "Restocked": *items > 0 })),
        ),
        _ => errors::refused(&reply),
    })
}

/// `GET /heartbeat/`
#[utoipa::path(
    get,
    path = paths::HEARTBEAT,
    operation_id = "heartbeat",
    tag = "original",
    summary = "Shows which members are up",
    responses(
        (status = 200, description = "For each member 1 if it is up, or 0", body = openapi::Flags),
        openapi::StatelessErrors,
    ),
)]
pub(super) async fn heartbeat(State(api): State<Api>) -> Response {
    let status = production::cluster_status(&api.node).await;
    let flags: Map<String, Value> = status
        .members
        .iter()
        .map(|(m, up)| (m.member.name.clone(), Value::from(u8::from(*up))))
        .collect();
    let mut response = json_reply(StatusCode::OK, &Value::Object(flags));
    let no_store = HeaderValue::from_static("no-store");
    response.headers_mut().insert(CACHE_CONTROL, no_store);
    response
}

/// A price in whole units, with the decimals of the currency only if needed: `12` or `12.50`.
fn cost(cents: u64, decimals: u8) -> String {
    let text = amount::format(cents, decimals);
    match text.split_once('.') {
        Some((whole, part)) if part.bytes().all(|digit| digit == b'0') => whole.to_owned(),
        Some(_) | None => text,
    }
}

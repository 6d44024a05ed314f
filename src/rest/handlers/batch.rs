//! `POST /v1/orders/batch`.
//!
//! There are three kinds of failures. An invalid request is refused as a whole, without a log
//! entry, and the error names the places. A failure of the store is the error of the whole request
//! and says whether it was applied. The refusal of an order is part of that order's result.

use std::{collections::BTreeMap, slice, sync::Arc, time::Instant};

use axum::{extract::State, response::Response};
use http::{HeaderMap, HeaderValue, StatusCode};
use pygmy_client::api::{self, BATCH_LINES_MAX, OrderResultStatus, WriteOutcome, header};
use pygmy_http::{
    endpoints::paths,
    outcome::is_generated,
    problem::{ApiError, Code},
    request_headers::{idempotency_key, is_idempotency_key, write_key},
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::model::{
    BatchOrder, BatchOutcome, BatchResult, Command, FullOrder, KeyClaim, Order, Outcome,
    PlaceOrder, PlaceOrders, Rejection,
};
use tokio::sync::OwnedSemaphorePermit;

use super::orders;
use crate::{
    blocking::compute,
    errors::{self, rejection},
    extract::{Json, Params, parse_write},
    node_api::{Api, KeyTerms, remaining},
    openapi,
    render::{self, sized_json_reply},
    validation::Validator,
};

/// Validation stops after this number of errors.
const ERRORS_MAX: usize = 100;

/// Replies with more order lines are rendered on a blocking thread. For shorter ones the change of
/// threads would cost more than the rendering.
const INLINE_LINES_MAX: usize = 250;

/// A valid batch.
struct Batch {
    atomic: bool,
    /// The idempotency key of the whole batch.
    key: Option<String>,
    terms: KeyTerms,
    orders: PlaceOrders,
    /// The `unique_reference` of each order.
    unique_references: Vec<Option<bool>>,
}

/// `POST /v1/orders/batch`
#[utoipa::path(
    post,
    path = paths::ORDERS_BATCH,
    operation_id = "place_orders",
    tag = "orders",
    summary = "Places many orders",
    description = "With `atomic` all orders are placed or none, in one log entry; otherwise each \
        order is decided independently. Either the header has an idempotency key for the whole \
        batch, or each order has its own key, as if it were sent alone. A batch has at most 10,000 \
        lines in total.",
    params(openapi::Write),
    request_body = api::NewOrderBatchBody,
    responses(
        (status = 200, description = "The results, in the order of the request",
            body = api::OrderBatchDetails),
        openapi::BodyErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn create(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
    body: Result<Json<api::NewOrderBatchBody>, ApiError>,
) -> Result<Response, ApiError> {
    let batch = parse_write(|| {
        params.finish()?;
        let Json(body) = body?;
        parse(&api, body, &headers)
    })?;
    let deadline = Instant::now() + api.timeout(&headers).map_err(errors::not_applied)?;
    let turn = match line_count(&batch.orders) {
        ..=INLINE_LINES_MAX => None,
        lines => Some(wait_for_turn(&api, lines, deadline).await.map_err(errors::not_applied)?),
    };
    match batch.atomic {
        true => place_atomically(&api, &headers, batch, deadline, turn).await,
        false => place_independently(&api, &headers, batch, deadline, turn).await,
    }
}

/// The lines of a long batch, counted towards [`LINES_IN_FLIGHT_MAX`] until this is dropped.
type Turn = OwnedSemaphorePermit;

/// Waits until the lines of a long batch fit into [`LINES_IN_FLIGHT_MAX`], for half of the time
/// until the deadline.
async fn wait_for_turn(api: &Api, lines: usize, deadline: Instant) -> Result<Turn, ApiError> {
    let lines = u32::try_from(lines).unwrap_or(u32::MAX);
    let turn = Arc::clone(&api.batch_lines).acquire_many_owned(lines);
    // The other half is for the write: one that times out has an unknown outcome.
    let Ok(Ok(turn)) = tokio::time::timeout(remaining(deadline) / 2, turn).await else {
        let detail = "This node is at its limit of lines in long batches. Nothing was changed. \
                      Retry later.";
        return Err(ApiError::new(Code::Overloaded, detail));
    };
    Ok(turn)
}

/// Places all orders or none, in one log entry.
async fn place_atomically(
    api: &Api,
    headers: &HeaderMap,
    batch: Batch,
    deadline: Instant,
    turn: Option<Turn>,
) -> Result<Response, ApiError> {
    let command = Command::PlaceOrders(batch.orders);
    let claim = batch.key.map(|key| batch.terms.applied_to(&key, KeyClaim::new(&key, &command)));
    let reply = api.write_within(headers, claim, command, remaining(deadline)).await?;
    let api = api.clone();
    let render = move || match &reply.applied.outcome {
        Outcome::Batch(outcome) => {
            batch_reply(atomic_results(&api, outcome, &reply), slice::from_ref(&reply))
        }
        // A batch is refused as a whole because of a key, and in maintenance.
        _ => errors::refused(&reply),
    };
    render_inline_or_blocking(turn, render).await
}

fn line_count(orders: &PlaceOrders) -> usize {
    orders.orders.iter().map(|order| order.order.lines.len()).sum()
}

/// Renders a reply, that of a long batch on a blocking thread: it may have 10 MB.
async fn render_inline_or_blocking(
    turn: Option<Turn>,
    render: impl FnOnce() -> Response + Send + 'static,
) -> Result<Response, ApiError> {
    let Some(turn) = turn else { return Ok(render()) };
    // The thread holds the turn, because it outlasts a cancelled request.
    let rendered = compute(move || (render(), turn)).await;
    // The log has decided the orders; only the reply is lost.
    rendered.map(|(response, _)| response).map_err(|error| error.outcome(WriteOutcome::Unknown))
}

fn atomic_results(
    api: &Api,
    outcome: &BatchOutcome,
    reply: &Reply,
) -> Vec<api::OrderResultDetails> {
    let batch_replayed = reply.applied.replayed;
    let mut orders = reply.orders.iter();
    let results = outcome.results().map(|result| match result {
        BatchResult::Ordered(_) => placed(orders.next(), batch_replayed),
        BatchResult::Replayed(_) => placed(orders.next(), true),
        BatchResult::Refused(refusal) => {
            refused(api, &refusal.reason, None, batch_replayed || refusal.replayed)
        }
        BatchResult::NotApplied => {
            api::OrderResultDetails::new(OrderResultStatus::NotApplied, batch_replayed)
        }
    });
    results.collect()
}

/// Places each order with a log entry of its own. The entries are in flight together.
async fn place_independently(
    api: &Api,
    headers: &HeaderMap,
    batch: Batch,
    deadline: Instant,
    turn: Option<Turn>,
) -> Result<Response, ApiError> {
    let mut commands = batch.orders.into_single_orders(batch.key.as_deref());
    if let Some(key) = &batch.key {
        for claim in commands.iter_mut().flat_map(|(claim, _)| claim) {
            *claim = batch.terms.applied_to(key, *claim);
        }
    }
    for ((_, command), unique_reference) in commands.iter_mut().zip(batch.unique_references) {
        api.apply_unique_default(command, unique_reference);
    }
    let KeyTerms { since, is_retry, .. } = batch.terms;
    // Orders with keys of their own may have been placed in any order.
    let kept = (since.is_some() && (!is_retry || batch.key.is_some())).then(|| commands.clone());
    let mut replies = api.write_many(headers, commands, remaining(deadline)).await?;
    if let Some(commands) = kept {
        place_outdated(api, headers, commands, (&mut replies, is_retry), deadline).await?;
    }
    if let Some(reply) = refusal_of_all(&replies, batch.key.is_some(), is_retry) {
        let placed = replies.iter().filter(|reply| reason(reply).is_none()).count();
        let Some(why) = reason(reply).filter(|_| placed > 0) else {
            return Ok(errors::refused(reply));
        };
        let (error, count) = (rejection(why), replies.len());
        let detail =
            format!("{} Of the {count} orders, {placed} are placed.", error.to_problem().detail);
        return Err(error.detail(detail).index(reply.applied.index));
    }
    let api = api.clone();
    render_inline_or_blocking(turn, move || independent_results(&api, &replies)).await
}

fn reason(reply: &Reply) -> Option<&Rejection> {
    match &reply.applied.outcome {
        Outcome::Rejected(why) => Some(why),
        _ => None,
    }
}

/// Whether this entry has decided its order.
fn is_new(reply: &Reply) -> bool {
    !reply.applied.replayed
        && reason(reply).is_none_or(|why| why.is_recorded() && *why != Rejection::KeyReused)
}

/// Places the orders whose date became too old during the batch, as when its own keys displace
/// others. A new order shows that the request was in time, and that earlier attempts have ended
/// before it.
async fn place_outdated(
    api: &Api,
    headers: &HeaderMap,
    commands: Vec<(Option<KeyClaim>, Command)>,
    (replies, is_retry): (&mut [Reply], bool),
    deadline: Instant,
) -> Result<(), ApiError> {
    let is_outdated = |reply: &Reply| matches!(reason(reply), Some(Rejection::KeyForgotten { .. }));
    match (replies.iter().position(is_new), replies.iter().position(is_outdated)) {
        (Some(new), Some(outdated)) if new < outdated || !is_retry => {}
        _ => return Ok(()),
    }
    let outdated = commands.into_iter().zip(replies).filter(|(_, reply)| is_outdated(reply));
    let undated = |claim| KeyClaim { since: None, ..claim };
    let (commands, places): (Vec<_>, Vec<_>) =
        outdated.map(|((claim, command), place)| ((claim.map(undated), command), place)).unzip();
    let written = api.write_many(headers, commands, remaining(deadline)).await;
    // The other orders are decided.
    let written = written.map_err(|error| error.outcome(WriteOutcome::Unknown))?;
    places.into_iter().zip(written).for_each(|(place, reply)| *place = reply);
    Ok(())
}

/// The reply whose refusal is the error of the whole request, if there is one.
fn refusal_of_all(replies: &[Reply], has_key: bool, is_retry: bool) -> Option<&Reply> {
    let is_undecided = |reply: &&Reply| reason(reply).is_some_and(|why| !why.is_recorded());
    let Some(undecided) = replies.iter().find(is_undecided) else {
        let is_reused = |reply: &Reply| reason(reply) == Some(&Rejection::KeyReused);
        return replies.first().filter(|_| has_key && replies.iter().all(is_reused));
    };
    // A result cannot say that an earlier attempt may have placed its order. Without a retry, it
    // says correctly that maintenance has refused it, and shows the orders that are placed.
    let is_whole = match reason(undecided) {
        Some(Rejection::Maintenance) => replies.iter().all(|reply| is_undecided(&reply)),
        _ => !replies.iter().any(is_new),
    };
    (is_retry || is_whole).then_some(undecided)
}

fn independent_results(api: &Api, replies: &[Reply]) -> Response {
    let mut results = Vec::with_capacity(replies.len());
    for reply in replies {
        results.push(match &reply.applied.outcome {
            Outcome::Ordered(_) => placed(reply.orders.first(), reply.applied.replayed),
            Outcome::Rejected(why) => {
                refused(api, why, reply.orders.first(), reply.applied.replayed)
            }
            _ => return errors::refused(reply),
        });
    }
    batch_reply(results, replies)
}

fn placed(order: Option<&Arc<Order>>, replayed: bool) -> api::OrderResultDetails {
    let mut result = api::OrderResultDetails::new(OrderResultStatus::Placed, replayed);
    result.order = order.map(|order| render::order(&FullOrder::as_placed(Arc::clone(order))));
    result
}

/// `earlier` is the order that has booked the same sale.
fn refused(
    api: &Api,
    why: &Rejection,
    earlier: Option<&Arc<Order>>,
    replayed: bool,
) -> api::OrderResultDetails {
    let mut result = api::OrderResultDetails::new(OrderResultStatus::Refused, replayed);
    result.problem.insert(api.explained(why, None).to_problem()).order =
        placed(earlier, replayed).order;
    result
}

fn batch_reply(results: Vec<api::OrderResultDetails>, replies: &[Reply]) -> Response {
    let index = replies.iter().map(|reply| reply.applied.index).max().unwrap_or(0);
    let orders = replies.iter().flat_map(|reply| &reply.orders);
    let size =
        orders.map(|order| render::order_bytes(&FullOrder::as_placed(Arc::clone(order)))).sum();
    let replayed = results.iter().all(|result| result.replayed);
    let mut response =
        sized_json_reply(StatusCode::OK, &api::OrderBatchDetails::new(results), size);
    let headers = response.headers_mut();
    headers.insert(header::INDEX, HeaderValue::from(index));
    if replayed {
        headers.insert(header::IDEMPOTENT_REPLAYED, HeaderValue::from_static("true"));
    }
    response
}

/// Validates a batch as far as this is possible without the state.
fn parse(api: &Api, body: api::NewOrderBatchBody, headers: &HeaderMap) -> Result<Batch, ApiError> {
    let orders_max = api.settings.max_batch_orders;
    let mut size = Validator::default();
    let count = body.orders.len();
    let detail = format_args!("must have 1 to {orders_max} orders, not {count}");
    size.check((1..=orders_max).contains(&count), "/orders", detail);
    let lines: usize = body.orders.iter().map(|order| order.lines.len()).sum();
    let detail = format_args!("must have at most {BATCH_LINES_MAX} lines in total, not {lines}");
    size.check(lines <= BATCH_LINES_MAX, "/orders", detail);
    size.finish()?;
    let key = batch_key(&body.orders, headers)?;
    let terms = api.key_terms(headers)?;
    let mut validator = Validator::default();
    let unique_references = body.orders.iter().map(|order| order.unique_reference).collect();
    let mut orders = Vec::with_capacity(count);
    for (position, order) in body.orders.into_iter().enumerate() {
        if validator.error_count() >= ERRORS_MAX {
            break;
        }
        let (order, idempotency_key) = order.into_parts();
        orders::check_order(&order, &format!("/orders/{position}"), &mut validator);
        validator.check(
            !(body.atomic && (order.already_sold || order.unique_reference == Some(true))),
            format_args!("/orders/{position}"),
            "has `already_sold` or `unique_reference`, which need a batch that is not atomic",
        );
        let order = orders::to_command(order);
        let key = idempotency_key.map(|key| terms.applied_to(&key, claim(&key, &order)));
        orders.push(BatchOrder { key, order });
    }
    validator.finish()?;
    Ok(Batch { atomic: body.atomic, key, terms, orders: PlaceOrders { orders }, unique_references })
}

/// The claim of an order with its own key: the same as for the order sent alone.
fn claim(key: &str, order: &PlaceOrder) -> KeyClaim {
    KeyClaim::new(key, &Command::PlaceOrder(order.clone()))
}

/// The key of the whole batch. Alternatively every order has its own, different key.
fn batch_key(
    orders: &[api::NewBatchOrderBody],
    headers: &HeaderMap,
) -> Result<Option<String>, ApiError> {
    if orders.iter().all(|order| order.idempotency_key.is_none()) {
        return Ok(write_key(headers)?.map(str::to_owned));
    }
    let given = idempotency_key(headers)?;
    let refuse = |position: usize, what: &str| {
        let pointer = format!("/orders/{position}/idempotency_key");
        let detail = format!("{pointer} {what}.");
        Err(ApiError::new(Code::Malformed, detail).error(pointer, what))
    };
    // Servers add a generated key to each request without one. The keys of the orders win.
    let is_of_server = headers.contains_key(header::KEY_MADE) || given.is_some_and(is_generated);
    let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
    for (position, order) in orders.iter().enumerate() {
        let Some(key) = order.idempotency_key.as_deref() else {
            return refuse(position, "is missing, although other orders have one");
        };
        if given.is_some() && !is_of_server {
            return refuse(position, "cannot be combined with the header Idempotency-Key");
        }
        if !is_idempotency_key(key) {
            return refuse(position, "is not 1 to 255 visible ASCII characters");
        }
        if let Some(first) = seen.insert(key, position) {
            return refuse(position, &format!("is also the key of order {first}"));
        }
    }
    Ok(None)
}

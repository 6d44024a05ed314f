//! Orders, batches and cancellations.

use std::collections::HashMap;

use axum::{
    Json, Router,
    extract::{Path, Query, State},
    http::{HeaderMap, StatusCode},
    response::Response,
    routing::{get, post},
};
use jiff::Timestamp;
use pygmy_client::api::{
    CancelBody, NewBatchOrderBody, NewOrderBatchBody, NewOrderBody, NewOrderLineBody,
    OrderBatchDetails, OrderDetails, OrderDetailsPage, OrderLineDetails, OrderResultDetails,
    OrderResultStatus,
};

use super::{
    Bug, Node, TIME,
    state::{Store, not_found, position, problem, respond, wrong_state},
};

pub(super) fn router() -> Router<Node> {
    Router::new()
        .route("/v1/orders", get(list).post(buy))
        .route("/v1/orders/batch", post(batch))
        .route("/v1/orders/{id}", get(read))
        .route("/v1/orders/{id}/cancel", post(cancel))
}

impl Store {
    fn sell(&mut self, bug: Bug, request: &NewOrderBody) -> (StatusCode, String) {
        self.purchases += 1;
        if let Err(refusal) = self.check_stock(bug, &request.lines) {
            return refusal;
        }
        let order = self.new_order(self.order_lines(&request.lines), request.reference.clone());
        let body = serde_json::to_string(&order).unwrap();
        if bug != Bug::LosesOrders || !self.purchases.is_multiple_of(50) {
            self.place(order);
        }
        (StatusCode::CREATED, body)
    }

    /// Errors: the refusal, if fewer units are available than requested.
    pub(super) fn check_stock(
        &self,
        bug: Bug,
        lines: &[NewOrderLineBody],
    ) -> Result<(), (StatusCode, String)> {
        let oversold = i64::from(bug == Bug::Oversells);
        for (position, line) in lines.iter().enumerate() {
            let item = line.item.unwrap();
            let available = self.counts.available(item);
            if available + oversold < line.quantity as i64 {
                let mut refusal = problem(409, "out_of_stock");
                refusal.item = Some(item);
                refusal.line = Some(position);
                refusal.requested = Some(line.quantity);
                refusal.available = Some(available.max(0) as u64);
                return Err((StatusCode::CONFLICT, serde_json::to_string(&refusal).unwrap()));
            }
        }
        Ok(())
    }

    pub(super) fn order_lines(&self, lines: &[NewOrderLineBody]) -> Vec<OrderLineDetails> {
        let lines = lines.iter().map(|line| {
            let mut sold = OrderLineDetails::default();
            sold.item = line.item.unwrap();
            sold.title = format!("Item {}", sold.item);
            sold.quantity = line.quantity;
            sold.unit_price_cents = self.prices[&sold.item];
            sold
        });
        lines.collect()
    }

    /// The next order, which is not placed yet.
    pub(super) fn new_order(
        &self,
        lines: Vec<OrderLineDetails>,
        reference: Option<String>,
    ) -> OrderDetails {
        let mut order = OrderDetails::default();
        order.id = self.orders.len() as u64 + 1;
        order.total_cents = total_cents(&lines);
        order.lines = lines;
        order.status = "placed".into();
        order.reference = reference;
        order.placed_at = TIME.into();
        order.index = self.index;
        order
    }

    pub(super) fn place(&mut self, order: OrderDetails) {
        for line in &order.lines {
            self.change_stock(line.item, -(line.quantity as i64), "sold", Some(order.id));
        }
        self.orders.push(order);
    }

    fn cancel(&mut self, bug: Bug, id: u64) -> (StatusCode, String) {
        let Some(order) = self.orders.get(position(id)) else {
            return not_found();
        };
        if order.status == "cancelled" {
            return wrong_state("cancelled");
        }
        self.cancellations += 1;
        let mut cancelled = order.clone();
        cancelled.status = "cancelled".into();
        cancelled.cancelled_at = Some(Timestamp::now().to_string());
        let body = serde_json::to_string(&cancelled).unwrap();
        if bug == Bug::LosesCancellations && self.cancellations.is_multiple_of(5) {
            return (StatusCode::OK, body);
        }
        let times = if bug == Bug::ReturnsTwice { 2 } else { 1 };
        for line in cancelled.lines.iter().cycle().take(cancelled.lines.len() * times) {
            self.change_stock(line.item, line.quantity as i64, "cancelled", Some(id));
        }
        self.orders[position(id)] = cancelled;
        (StatusCode::OK, body)
    }
}

pub(super) fn total_cents(lines: &[OrderLineDetails]) -> u64 {
    lines.iter().map(|line| line.quantity * line.unit_price_cents).sum()
}

async fn buy(State(node): State<Node>, headers: HeaderMap, body: String) -> Response {
    let request: NewOrderBody = serde_json::from_str(&body).unwrap();
    let mut store = node.store.lock().unwrap();
    if node.bug == Bug::ErrorsWithoutOutcome {
        store.purchases += 1;
        if store.purchases.is_multiple_of(100) {
            let mut problem = problem(504, "timeout");
            problem.outcome = None;
            return respond(&node, StatusCode::GATEWAY_TIMEOUT, store.index, &problem);
        }
    }
    let encoded = encode(&request);
    store.reply_once(&node, &headers, encoded, |store| store.sell(node.bug, &request))
}

/// The form in which requests are compared, so that a key of a batch can be repeated alone.
fn encode(request: &NewOrderBody) -> String {
    serde_json::to_string(request).unwrap()
}

/// Places each order independently.
async fn batch(State(node): State<Node>, Json(batch): Json<NewOrderBatchBody>) -> Response {
    let mut store = node.store.lock().unwrap();
    let mut results = Vec::new();
    for NewBatchOrderBody { lines, customer, reference, idempotency_key, .. } in batch.orders {
        let mut request = NewOrderBody::new(lines);
        request.customer = customer;
        request.reference = reference;
        let (encoded, key) = (encode(&request), idempotency_key.unwrap());
        let applied =
            store.apply_once(node.bug, &key, encoded, |store| store.sell(node.bug, &request));
        let (reply, replayed) = applied.unwrap();
        let is_placed = reply.status.is_success();
        let mut result = OrderResultDetails::default();
        result.status =
            if is_placed { OrderResultStatus::Placed } else { OrderResultStatus::Refused };
        result.replayed = replayed;
        result.order = is_placed.then(|| serde_json::from_str(&reply.body).unwrap());
        result.problem = (!is_placed).then(|| serde_json::from_str(&reply.body).unwrap());
        results.push(result);
    }
    respond(&node, StatusCode::OK, store.index, &OrderBatchDetails::new(results))
}

async fn read(State(node): State<Node>, Path(id): Path<u64>) -> Response {
    let store = node.store.lock().unwrap();
    match store.orders.get(position(id)) {
        Some(order) => respond(&node, StatusCode::OK, store.index, order),
        None => {
            let problem = problem(404, "not_found");
            respond(&node, StatusCode::NOT_FOUND, store.index, &problem)
        }
    }
}

async fn list(State(node): State<Node>, Query(query): Query<HashMap<String, String>>) -> Response {
    let limit: usize = query["limit"].parse().unwrap();
    // The cursor begins with characters that clients must encode.
    let from = query.get("cursor").map_or(0, |cursor| cursor[2..].parse::<usize>().unwrap());
    let store = node.store.lock().unwrap();
    let orders: Vec<OrderDetails> = store.orders.iter().skip(from).take(limit).cloned().collect();
    let until = from + orders.len();
    let next_cursor = (until < store.orders.len()).then(|| format!("&={until}"));
    respond(&node, StatusCode::OK, store.index, &OrderDetailsPage::new(orders, next_cursor))
}

async fn cancel(
    State(node): State<Node>,
    Path(id): Path<u64>,
    headers: HeaderMap,
    Json(_): Json<CancelBody>,
) -> Response {
    let mut store = node.store.lock().unwrap();
    let bug = node.bug;
    store.reply_once(&node, &headers, format!("cancel {id}"), |store| store.cancel(bug, id))
}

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
    CancelOrder, NewBatchOrder, NewOrder, NewOrderBatch, NewOrderLine, Order, OrderBatch,
    OrderLine, OrderPage, OrderResult, OrderResultStatus, Problem,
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
    fn sell(&mut self, bug: Bug, request: &NewOrder) -> (StatusCode, String) {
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
        lines: &[NewOrderLine],
    ) -> Result<(), (StatusCode, String)> {
        let oversold = i64::from(bug == Bug::Oversells);
        for (position, line) in lines.iter().enumerate() {
            let available = self.counts.available(line.item);
            if available + oversold < line.quantity as i64 {
                let refusal = Problem {
                    item: Some(line.item),
                    line: Some(position),
                    requested: Some(line.quantity),
                    available: Some(available.max(0) as u64),
                    ..problem(409, "out_of_stock")
                };
                return Err((StatusCode::CONFLICT, serde_json::to_string(&refusal).unwrap()));
            }
        }
        Ok(())
    }

    pub(super) fn order_lines(&self, lines: &[NewOrderLine]) -> Vec<OrderLine> {
        let lines = lines.iter().map(|line| OrderLine {
            item: line.item,
            title: format!("Item {}", line.item),
            quantity: line.quantity,
            unit_price_cents: self.prices[&line.item],
        });
        lines.collect()
    }

    /// The next order, which is not placed yet.
    pub(super) fn new_order(&self, lines: Vec<OrderLine>, reference: Option<String>) -> Order {
        Order {
            id: self.orders.len() as u64 + 1,
            total_cents: total_cents(&lines),
            lines,
            status: "placed".into(),
            customer: None,
            reference,
            placed_at: TIME.into(),
            index: self.index,
            reservation: None,
            cancelled_at: None,
            cancel_reason: None,
        }
    }

    pub(super) fn place(&mut self, order: Order) {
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
        let cancelled = Order {
            status: "cancelled".into(),
            cancelled_at: Some(Timestamp::now().to_string()),
            ..order.clone()
        };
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

pub(super) fn total_cents(lines: &[OrderLine]) -> u64 {
    lines.iter().map(|line| line.quantity * line.unit_price_cents).sum()
}

async fn buy(State(node): State<Node>, headers: HeaderMap, body: String) -> Response {
    let request: NewOrder = serde_json::from_str(&body).unwrap();
    let mut store = node.store.lock().unwrap();
    if node.bug == Bug::ErrorsWithoutOutcome {
        store.purchases += 1;
        if store.purchases.is_multiple_of(100) {
            let problem = Problem { outcome: None, ..problem(504, "timeout") };
            return respond(&node, StatusCode::GATEWAY_TIMEOUT, store.index, &problem);
        }
    }
    let encoded = encode(&request);
    store.reply_once(&node, &headers, encoded, |store| store.sell(node.bug, &request))
}

/// The form in which requests are compared, so that a key of a batch can be repeated alone.
fn encode(request: &NewOrder) -> String {
    serde_json::to_string(request).unwrap()
}

/// Places each order independently.
async fn batch(State(node): State<Node>, Json(batch): Json<NewOrderBatch>) -> Response {
    let mut store = node.store.lock().unwrap();
    let mut results = Vec::new();
    for NewBatchOrder { lines, customer, reference, idempotency_key } in batch.orders {
        let request = NewOrder { lines, customer, reference };
        let (encoded, key) = (encode(&request), idempotency_key.unwrap());
        let applied =
            store.apply_once(node.bug, &key, encoded, |store| store.sell(node.bug, &request));
        let (reply, replayed) = applied.unwrap();
        let is_placed = reply.status.is_success();
        results.push(OrderResult {
            status: if is_placed { OrderResultStatus::Placed } else { OrderResultStatus::Refused },
            replayed,
            order: is_placed.then(|| serde_json::from_str(&reply.body).unwrap()),
            problem: (!is_placed).then(|| serde_json::from_str(&reply.body).unwrap()),
        });
    }
    respond(&node, StatusCode::OK, store.index, &OrderBatch { results })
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
    let orders: Vec<Order> = store.orders.iter().skip(from).take(limit).cloned().collect();
    let until = from + orders.len();
    let next_cursor = (until < store.orders.len()).then(|| format!("&={until}"));
    respond(&node, StatusCode::OK, store.index, &OrderPage { orders, next_cursor })
}

async fn cancel(
    State(node): State<Node>,
    Path(id): Path<u64>,
    headers: HeaderMap,
    Json(_): Json<CancelOrder>,
) -> Response {
    let mut store = node.store.lock().unwrap();
    let bug = node.bug;
    store.reply_once(&node, &headers, format!("cancel {id}"), |store| store.cancel(bug, id))
}

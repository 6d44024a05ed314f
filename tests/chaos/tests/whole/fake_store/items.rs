//! Items, changes of stock and ledgers.

use std::collections::HashMap;

use axum::{
    Json, Router,
    extract::{Path, Query, State},
    http::{HeaderMap, StatusCode},
    response::Response,
    routing::{get, post},
};
use pygmy_client::api::{
    ChangeStockBody, ItemDetails, ItemDetailsPage, LedgerDetailsPage, PutItemBody,
};

use super::{
    Node, TIME,
    state::{Counts, Store, problem, respond},
};

pub(super) fn router() -> Router<Node> {
    Router::new()
        .route("/v1/items", get(list))
        .route("/v1/items/{id}", get(read).put(put))
        .route("/v1/items/{id}/stock", post(change_stock))
        .route("/v1/items/{id}/ledger", get(ledger))
}

impl Store {
    fn item_with(&self, id: u64, counts: &Counts) -> ItemDetails {
        let stock = counts.stock[&id].max(0) as u64;
        let reserved = stock.saturating_sub(counts.available(id).max(0) as u64);
        let mut item = ItemDetails::default();
        item.id = id;
        item.title = format!("Item {id}");
        item.topic = "Misc".into();
        item.price_cents = self.prices[&id];
        item.stock = stock;
        item.reserved = reserved;
        item.available = stock - reserved;
        item.version = counts.versions[&id];
        item.created_at = TIME.into();
        item.updated_at = TIME.into();
        item
    }

    fn item(&self, id: u64) -> ItemDetails {
        self.item_with(id, &self.counts)
    }
}

async fn put(
    State(node): State<Node>,
    Path(id): Path<u64>,
    headers: HeaderMap,
    Json(put): Json<PutItemBody>,
) -> Response {
    let mut store = node.store.lock().unwrap();
    store.reply_once(&node, &headers, format!("{put:?}"), |store| {
        store.prices.insert(id, put.price_cents);
        store.change_stock(id, put.stock.unwrap_or(0) as i64, "received", None);
        (StatusCode::CREATED, serde_json::to_string(&store.item(id)).unwrap())
    })
}

async fn change_stock(
    State(node): State<Node>,
    Path(id): Path<u64>,
    headers: HeaderMap,
    Json(change): Json<ChangeStockBody>,
) -> Response {
    let delta = change.delta.unwrap();
    let mut store = node.store.lock().unwrap();
    store.reply_once(&node, &headers, format!("{id} {change:?}"), |store| {
        if store.counts.available(id) + delta < 0 {
            let refusal = serde_json::to_string(&problem(409, "out_of_stock")).unwrap();
            return (StatusCode::CONFLICT, refusal);
        }
        store.change_stock(id, delta, &change.reason, None);
        (StatusCode::OK, serde_json::to_string(&store.item(id)).unwrap())
    })
}

async fn read(
    State(node): State<Node>,
    Path(id): Path<u64>,
    Query(query): Query<HashMap<String, String>>,
) -> Response {
    let mut store = node.store.lock().unwrap();
    store.expire_reservations(node.bug);
    store.reads += 1;
    let is_linearizable = query.get("consistency").is_none_or(|level| level == "linearizable");
    let past = store.past.len().checked_sub(50);
    if is_linearizable
        && store.reads.is_multiple_of(20)
        && let Some((index, counts)) = past.map(|position| store.past[position].clone())
        // A state without the item would be another bug.
        && counts.stock.contains_key(&id)
    {
        return respond(&node, StatusCode::OK, index, &store.item_with(id, &counts));
    }
    respond(&node, StatusCode::OK, store.index, &store.item(id))
}

async fn list(State(node): State<Node>) -> Response {
    let mut store = node.store.lock().unwrap();
    store.expire_reservations(node.bug);
    let items = store.counts.stock.keys().map(|id| store.item(*id)).collect();
    respond(&node, StatusCode::OK, store.index, &ItemDetailsPage::new(items, None))
}

async fn ledger(State(node): State<Node>, Path(id): Path<u64>) -> Response {
    let store = node.store.lock().unwrap();
    let rows = store.ledger.iter().rev().filter(|(item, _)| *item == id);
    let mut page = LedgerDetailsPage::default();
    page.rows = rows.map(|(_, row)| row.clone()).collect();
    respond(&node, StatusCode::OK, store.index, &page)
}

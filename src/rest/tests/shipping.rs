//! Committed stock: shipments, counts, waiting orders, and items that are not sold from a stock.

use std::sync::Arc;

use pygmy_client::api::{LINES_MAX, WriteOutcome};
use pygmy_http::problem::Code;
use pygmy_storage::{
    disk::MemoryVolume,
    model::{Command, StockPolicy},
};
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TIMEOUT, TestRequest, buy, post, put, request, settings};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// A store on which nothing is set.
pub(super) async fn committing() -> Store {
    let store = Store::start_new(Arc::new(MemoryVolume::new()), settings()).await;
    store.add_items().await;
    store
}

pub(super) async fn ok(store: &Store, request: TestRequest) -> Value {
    let reply = store.send(request).await;
    assert!(reply.status.is_success(), "{}", reply.text());
    reply.json()
}

pub(super) fn patch(path: &str, body: &Value) -> TestRequest {
    request("PATCH", path).json(&body.to_string())
}

pub(super) fn count(item: u64, units: u64) -> TestRequest {
    post(&format!("/v1/items/{item}/stock"), &json!({ "on_hand": units, "reason": "count" }))
}

/// On hand, committed, reserved and available.
pub(super) async fn units(store: &Store, id: u64) -> [u64; 4] {
    let item = store.item(id).await;
    assert_eq!(item["stock"], item["on_hand"]);
    ["on_hand", "committed", "reserved", "available"].map(|name| item[name].as_u64().unwrap())
}

pub(super) async fn ids(store: &Store, path: &str) -> Vec<u64> {
    let page = store.get(path).await.json();
    let rows = ["orders", "items", "reservations"].iter().find_map(|name| page[name].as_array());
    rows.unwrap_or_else(|| panic!("{page}")).iter().map(|row| row["id"].as_u64().unwrap()).collect()
}

#[tokio::test]
async fn count_before_shipment_invents_no_units() {
    let store = committing().await;
    assert_eq!(ok(&store, buy(1, 3)).await["fulfillment"], "ready");
    ok(&store, count(1, 10)).await;
    assert_eq!(units(&store, 1).await, [10, 3, 0, 7]);
    let part = json!({ "lines": [{ "item": 1, "quantity": 2 }], "reference": "parcel" });
    let order = ok(&store, post("/v1/orders/1/ship", &part)).await;
    assert_eq!(order["shipments"][0]["lines"], json!([{ "line": 0, "item": 1, "quantity": 2 }]));
    assert_eq!(units(&store, 1).await, [8, 1, 0, 7]);
    let further = json!({ "lines": part["lines"] });
    let refused = store.send(post("/v1/orders/1/ship", &further)).await;
    assert_eq!(refused.problem(Code::WrongState, NOT_APPLIED).line, Some(0));
    store.send(request("DELETE", "/v1/items/1")).await.problem(Code::WrongState, NOT_APPLIED);

    let order = ok(&store, request("POST", "/v1/orders/1/cancel")).await;
    assert_eq!((&order["cancel_refund_cents"], &order["fulfillment"]), (&json!(100), &Value::Null));
    assert_eq!(units(&store, 1).await, [8, 0, 0, 8]);
    let back = json!({ "lines": [{ "line": 0, "quantity": 2 }], "restock": true });
    assert_eq!(ok(&store, post("/v1/orders/1/return", &back)).await["refunded_cents"], 200);
    assert_eq!(units(&store, 1).await, [10, 0, 0, 10]);
}

#[tokio::test]
async fn count_keeps_owed_units_without_policy() {
    let store = Store::start().await;
    ok(&store, patch("/v1/items/3", &json!({ "backorder_limit": 10 }))).await;
    assert_eq!(ok(&store, buy(3, 10)).await["lines"][0]["backordered"], 10);
    ok(&store, count(3, 1)).await;
    assert_eq!(units(&store, 3).await, [0, 9, 0, 0]);
    assert_eq!(store.get("/v1/orders/1").await.json()["lines"][0]["backordered"], 9);
    store.send(request("POST", "/v1/orders/1/ship")).await.problem(Code::WrongState, NOT_APPLIED);
    ok(&store, request("POST", "/v1/orders/1/cancel")).await;
    assert_eq!(units(&store, 3).await, [1, 0, 0, 1]);
}

#[tokio::test]
async fn arrivals_serve_oldest_order_and_tell_feed() {
    let store = committing().await;
    ok(&store, post("/v1/reservations", &json!({ "lines": [{ "item": 1, "quantity": 5 }] }))).await;
    ok(&store, buy(1, 4)).await;
    ok(&store, count(1, 0)).await;
    let confirm = || request("POST", "/v1/reservations/1/confirm").key("k");
    let confirmed = ok(&store, confirm()).await;
    assert_eq!(confirmed["lines"][0]["backordered"], 5);
    assert_eq!(ids(&store, "/v1/orders?fulfillment=waiting&sort=-id").await, [2, 1]);
    let after = store.position().0;
    ok(&store, count(1, 6)).await;
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready").await, [1]);
    assert_eq!(store.get("/v1/orders/2").await.json()["lines"][0]["backordered"], 3);
    assert_eq!(ok(&store, confirm()).await, confirmed);
    let page = store.get(&format!("/v1/changes?after={after}")).await.json();
    let changes = page["changes"].as_array().unwrap().iter();
    let events: Value = changes.map(|one| json!([one["id"], one["what"], one["event"]])).collect();
    let expected = [(1, "ready"), (2, "allocated"), (1, "stock_changed")];
    assert_eq!(events, json!(expected.map(|(id, event)| json!([id, "changed", event]))));
}

#[tokio::test]
async fn item_sent_back_has_changed_stock() {
    let store = committing().await;
    ok(&store, buy(1, 3)).await;
    for (name, value) in [("price_cents", 10), ("stock", 12), ("on_hand", 14)] {
        let mut item = store.item(1).await;
        item[name] = json!(value);
        ok(&store, put("/v1/items/1", &item)).await;
        assert_eq!(units(&store, 1).await, [value, 3, 0, value - 3]);
    }
}

#[tokio::test]
async fn open_orders_are_limited() {
    let store = Store::start().await;
    let policy = json!({ "commit_until_shipped": true, "open_order_limit": 1 });
    assert_eq!(ok(&store, put("/v1/policy/stock", &policy)).await, policy);
    ok(&store, buy(1, 1)).await;
    store.send(buy(1, 1)).await.problem(Code::WrongState, NOT_APPLIED);
    assert_eq!(ok(&store, request("POST", "/v1/orders/1/ship")).await["fulfillment"], "shipped");
    ok(&store, buy(1, 1)).await;
    store.send(request("POST", "/v1/orders/1/cancel")).await.problem(Code::WrongState, NOT_APPLIED);
}

#[tokio::test]
async fn inactive_item_is_refused_and_untracked_one_is_sold() {
    let store = committing().await;
    ok(&store, patch("/v1/items/1", &json!({ "active": false }))).await;
    ok(&store, patch("/v1/items/3", &json!({ "track_stock": false }))).await;
    let refused = store.send(buy(1, 1)).await;
    assert_eq!((refused.status.as_u16(), &refused.json()["code"]), (409, &json!("not_for_sale")));
    assert_eq!(ids(&store, "/v1/items?active=true&in_stock=true").await, [2, 3]);
    assert_eq!(ids(&store, "/v1/items?active=true&limit=1&sort=title").await, [2]);
    assert_eq!(ids(&store, "/v1/items?active=false").await, [1]);
    assert_eq!(ok(&store, buy(3, 500)).await["fulfillment"], "shipped");
    let back = json!({ "lines": [{ "item": 3, "quantity": 1 }], "restock": true });
    let order = ok(&store, post("/v1/orders/1/return", &back)).await;
    assert_eq!(order["returns"][0]["lines"][0]["restocked"], false);
    assert_eq!(units(&store, 3).await, [0; 4]);
    assert_eq!(store.get("/v1/verify").await.json()["ok"], true);
}

#[tokio::test]
async fn sku_names_item_everywhere() {
    let store = committing().await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "A,1/x" }))).await;
    ok(&store, patch("/v1/items/2", &json!({ "sku": "B" }))).await;
    assert_eq!(ids(&store, "/v1/items?skus=B,none,A%252C1/x,B").await, [2, 1]);
    assert_eq!(ids(&store, "/v1/items?ids=3,9,1").await, [3, 1]);
    store.get("/v1/items?ids=1&topic=A").await.problem(Code::Malformed, None);
    assert_eq!(ids(&store, "/v1/items?q=A,1/x").await, [1]);
    let received = json!({ "delta": 1, "reason": "received" });
    assert_eq!(ok(&store, post("/v1/skus/A,1%2Fx/stock", &received)).await["stock"], 11);
    ok(&store, post("/v1/reservations", &json!({ "lines": [{ "sku": "B", "quantity": 1 }] })))
        .await;
    let paid = json!({ "lines": [{ "sku": "B", "unit_price_cents": 5 }], "reference": "pay-1" });
    let order = ok(&store, post("/v1/reservations/1/confirm", &paid)).await;
    assert_eq!((&order["lines"][0]["sku"], &order["total_cents"]), (&json!("B"), &json!(5)));
    assert_eq!(ids(&store, "/v1/orders?sku=B&reference=pay-1").await, [1]);
    // The order keeps the SKU of its sale.
    ok(&store, patch("/v1/items/2", &json!({ "sku": "C" }))).await;
    let ship =
        |sku| post("/v1/orders/1/ship", &json!({ "lines": [{ "sku": sku, "quantity": 1 }] }));
    let refused = store.send(ship("D")).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(refused.errors[0].pointer, "/lines/0");
    ok(&store, ship("B")).await;
}

#[tokio::test]
async fn deleted_number_is_not_assigned_again() {
    let store = Store::start().await;
    let item = json!({ "title": "New", "topic": "A", "price_cents": 1 });
    ok(&store, put("/v1/items/5", &item)).await;
    for id in [1, 3, 5] {
        assert_eq!(store.send(request("DELETE", &format!("/v1/items/{id}"))).await.status, 204);
    }
    for id in [4, 6] {
        assert_eq!(ok(&store, post("/v1/items", &item)).await["id"], id);
    }
}

#[tokio::test]
async fn long_order_is_limited_in_bytes() {
    let lines = vec![json!({ "item": 3, "quantity": 1 }); LINES_MAX];
    let long = || post("/v1/orders", &json!({ "lines": lines, "separate_lines": true }));
    let store = Store::start().await;
    ok(&store, count(3, 5000)).await;
    assert_eq!(ok(&store, long()).await["lines"].as_array().unwrap().len(), LINES_MAX);
    ok(&store, patch("/v1/items/3", &json!({ "title": "x".repeat(121) }))).await;
    store.send(long()).await.problem(Code::Invalid, NOT_APPLIED);
}

#[tokio::test]
async fn shipment_is_taken_back_once() {
    let store = committing().await;
    ok(&store, buy(1, 3)).await;
    let ship = || request("POST", "/v1/orders/1/ship");
    let shipped = ok(&store, ship().key("k")).await;
    let unship = |order: &Value| {
        post("/v1/orders/1/unship", &json!({ "shipment": order["shipments"][0]["index"] }))
    };
    let order = ok(&store, unship(&shipped)).await;
    assert_eq!(
        json!([order["fulfillment"], order["shipments"], order["lines"][0]["to_ship"]]),
        json!(["ready", null, 3])
    );
    assert!(order["shipments_taken_back"][0]["taken_back_at"].is_string());
    assert_eq!(ok(&store, ship().key("k")).await, shipped);
    store.send(unship(&shipped)).await.problem(Code::WrongState, NOT_APPLIED);
    ok(&store, count(1, 10)).await;
    assert_eq!(units(&store, 1).await, [10, 3, 0, 7]);

    let shipped = ok(&store, ship()).await;
    ok(
        &store,
        post(
            "/v1/orders/1/return",
            &json!({ "lines": [{ "item": 1, "quantity": 1 }], "restock": true }),
        ),
    )
    .await;
    let line = &ok(&store, unship(&shipped)).await["lines"][0];
    assert_eq!([&line["shipped"], &line["returned"], &line["to_ship"]], [1, 1, 2]);
    assert_eq!(units(&store, 1).await, [10, 2, 0, 8]);
}

#[tokio::test]
async fn counting_and_packing_are_independent() {
    let store = committing().await;
    ok(&store, patch("/v1/items/1", &json!({ "requires_shipping": false }))).await;
    let read = ok(
        &store,
        patch("/v1/items/3", &json!({ "track_stock": false, "requires_shipping": true })),
    )
    .await;
    ok(&store, put("/v1/items/3", &read)).await;
    assert_eq!(ok(&store, buy(1, 2)).await["fulfillment"], "shipped");
    assert_eq!(ok(&store, buy(3, 2)).await["lines"][0]["to_ship"], 2);
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready").await, [2]);
    assert_eq!(ok(&store, request("POST", "/v1/orders/2/ship")).await["fulfillment"], "shipped");
    assert_eq!([units(&store, 1).await, units(&store, 3).await], [[8, 0, 0, 8], [0; 4]]);
    let unset = ok(&store, patch("/v1/items/1", &json!({ "requires_shipping": null }))).await;
    assert_eq!(unset.get("requires_shipping"), None);
}

#[tokio::test]
async fn parcel_that_has_left_is_recorded_after_count() {
    let store = committing().await;
    ok(&store, buy(1, 3)).await;
    ok(&store, count(1, 1)).await;
    let order = ok(&store, post("/v1/orders/1/ship", &json!({ "already_shipped": true }))).await;
    assert_eq!(order["fulfillment"], "shipped");
    assert_eq!(units(&store, 1).await, [0, 2, 0, 0]);
    // A count settles the units that the books did not have, and its dry run says so.
    for query in ["&dry_run=true", ""] {
        let file = request("POST", &format!("/v1/import?stock=set{query}"))
            .header("content-type", "text/csv")
            .body("id,stock\n1,0\n");
        assert_eq!(ok(&store, file).await["replaced"], 1);
    }
    assert_eq!(units(&store, 1).await, [0; 4]);
}

#[tokio::test]
async fn undecided_store_warns_and_refuses_found_units() {
    let store = Store::start().await;
    ok(&store, buy(1, 3)).await;
    let upgraded = StockPolicy { is_undecided: true, ..StockPolicy::default() };
    store.node.write(None, Command::SetStockPolicy(upgraded), TIMEOUT).await.unwrap();
    let warnings = || async { store.get("/v1/cluster").await.json()["warnings"].to_string() };
    assert!(warnings().await.contains("commit_until_shipped"));
    let refusal = store.send(count(1, 10)).await.problem(Code::WrongState, NOT_APPLIED);
    assert!(refusal.detail.contains("commit_until_shipped"), "{refusal:?}");

    ok(&store, put("/v1/policy/stock", &json!({ "commit_until_shipped": false }))).await;
    assert!(!warnings().await.contains("commit_until_shipped"));
    ok(&store, count(1, 10)).await;
}

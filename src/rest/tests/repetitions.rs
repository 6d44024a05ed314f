//! A used reference: `reference_taken` for a repetition, `reference_reused` for another fact.

use serde_json::{Value, json};

use super::{
    edits::{clothes, some},
    facts::{minutes_ago, of, table},
    former_skus::rename,
    shipping::ok,
};
use crate::fixtures::store::{Store, TestRequest, buy, post, request};

const TAKEN: &str = "reference_taken";
const REUSED: &str = "reference_reused";

fn unique(mut body: Value) -> Value {
    (body["reference"], body["unique_reference"]) = ("1001".into(), true.into());
    body
}

fn receipt(lines: &Value, at: Option<&str>) -> Value {
    unique(json!({ "lines": lines, "already_sold": true, "handed_over": true, "happened_at": at }))
}

fn sale(sku: &str, quantity: u64) -> TestRequest {
    post("/v1/orders", &receipt(&some(sku, quantity), None))
}

async fn code(store: &Store, request: TestRequest) -> Value {
    let before = store.contents().await;
    let reply = store.send(request).await;
    assert_eq!(reply.status, 409, "{}", reply.text());
    assert_eq!(store.contents().await, before);
    reply.json()["code"].take()
}

#[tokio::test]
async fn sale_is_compared_by_units_and_time() {
    // The second till's clock is ahead.
    for at in [minutes_ago(60), minutes_ago(-3)] {
        let (store, at) = (clothes().await, Some(at.as_str()));
        ok(&store, post("/v1/orders", &receipt(&some("M", 2), at))).await;
        for (body, expected) in [
            (receipt(&some("M", 2), at), TAKEN),
            (receipt(&json!([some("M", 1)[0], { "item": 1, "quantity": 1 }]), None), TAKEN),
            (receipt(&some("M", 1), at), REUSED),
            (receipt(&some("L", 2), at), REUSED),
            (receipt(&json!([some("M", 2)[0], some("UNKNOWN", 1)[0]]), at), REUSED),
            (receipt(&some("M", 2), Some(&minutes_ago(30))), REUSED),
            (receipt(&some("M", 2), Some(&minutes_ago(-30))), REUSED),
        ] {
            assert_eq!(code(&store, post("/v1/orders", &body)).await, expected, "{body}");
            let batch = post("/v1/orders/batch", &json!({ "atomic": false, "orders": [body] }));
            assert_eq!(ok(&store, batch).await["results"][0]["problem"]["code"], expected);
        }
    }
}

#[tokio::test]
async fn repetition_outlasts_changes_of_item_and_order() {
    let store = clothes().await;
    ok(&store, rename(1, "N")).await;
    for change in [
        sale("M", 2),
        post("/v1/orders/1/edit", &json!({ "add": some("COAT", 1) })),
        super::shipping::patch("/v1/items/2?take=true", &json!({ "sku": "M" })),
        request("DELETE", "/v1/items/1"),
    ] {
        assert!(store.send(change).await.status.is_success());
        assert_eq!(code(&store, sale("M", 2)).await, TAKEN);
    }
    let edited = receipt(&json!([some("COAT", 1)[0], some("M", 2)[0]]), None);
    assert_eq!(code(&store, post("/v1/orders", &edited)).await, TAKEN);
}

#[tokio::test]
async fn repetition_finds_its_namesake() {
    let store = clothes().await;
    let delivery = |delta| json!({ "delta": delta, "reason": "received", "reference": "1001" });
    for units in 1..=3 {
        ok(&store, post("/v1/orders", &of(units, json!({ "reference": "1001" })))).await;
        let mut further = delivery(units);
        further["unique_reference"] = json!(false);
        ok(&store, post("/v1/items/1/stock", &further)).await;
    }
    assert_eq!(store.send(sale("M", 2)).await.json()["order"]["id"], 2);
    for (units, expected) in [(2, TAKEN), (4, REUSED)] {
        assert_eq!(code(&store, sale("M", units)).await, expected);
        let again = post("/v1/items/1/stock", &unique(delivery(units)));
        assert_eq!(code(&store, again).await, expected);
    }
}

#[tokio::test]
async fn imported_sale_is_compared_loosely() {
    let store = clothes().await;
    let at = minutes_ago(3000);
    let order = json!({ "number": "1", "reference": "1001", "placed_at": at, "lines": [
        { "sku": "NEW", "quantity": 2, "unit_price_cents": 5 },
        { "title": "Coat", "quantity": 1, "unit_price_cents": 5 },
    ] });
    ok(&store, post("/v1/orders/import", &json!({ "orders": [order] }))).await;
    ok(&store, rename(1, "NEW")).await;
    for (coats, minutes, expected) in [(1, 2900, TAKEN), (2, 2900, REUSED), (1, 5, REUSED)] {
        let lines = json!([{ "item": 1, "quantity": 2 }, some("COAT", coats)[0]]);
        let body = receipt(&lines, Some(&minutes_ago(minutes)));
        assert_eq!(code(&store, post("/v1/orders", &body)).await, expected);
    }
}

#[tokio::test]
async fn confirmation_is_compared_by_its_reservation() {
    let store = clothes().await;
    ok(&store, sale("M", 1)).await;
    for (id, expected) in [(1, TAKEN), (2, REUSED)] {
        ok(&store, post("/v1/reservations", &of(id, json!({})))).await;
        let confirm = post(&format!("/v1/reservations/{id}/confirm"), &unique(json!({})));
        assert_eq!(code(&store, confirm).await, expected);
    }
}

#[tokio::test]
async fn each_fact_is_compared_with_its_repetition() {
    type Body = fn(u64) -> Value;
    let facts: [(&str, Body); 9] = [
        ("orders", |units| of(units, json!({}))),
        ("returns", |units| of(units, json!({ "restock": true, "refund_cents": 1 }))),
        ("orders/1/return", |units| of(units, json!({ "restock": true }))),
        ("orders/1/cancel", |units| of(units, json!({}))),
        ("orders/1/refund", |units| of(units, json!({}))),
        ("orders/1/refund", |cents| json!({ "refund_cents": cents })),
        ("orders/1/edit", |units| json!({ "add": [{ "item": 1, "quantity": units }] })),
        ("items/1/stock", |units| json!({ "delta": units, "reason": "received" })),
        ("items/1/stock", |units| json!({ "set": units, "reason": "count" })),
    ];
    for (path, body) in facts {
        let fact = |units| post(&format!("/v1/{path}"), &unique(body(units)));
        let store = Store::start().await;
        ok(&store, buy(1, 5)).await;
        ok(&store, fact(1)).await;
        let codes = [code(&store, fact(1)).await, code(&store, fact(2)).await];
        assert_eq!(codes, [TAKEN, REUSED], "{path}");
    }
}

#[tokio::test]
async fn other_amount_or_condition_is_no_repetition() {
    for (path, field, other) in [
        ("returns", "refund_cents", json!(2)),
        ("returns", "restock", json!(false)),
        ("orders/1/return", "refund_cents", json!(2)),
        ("orders/1/return", "restock", json!(false)),
        ("orders/1/cancel", "refund_cents", json!(2)),
        ("orders/1/refund", "refund_cents", json!(2)),
    ] {
        let store = Store::start().await;
        ok(&store, buy(1, 5)).await;
        let mut body = unique(of(1, json!({ "refund_cents": 1 })));
        if path.contains("return") {
            body["restock"] = json!(true);
        }
        let path = format!("/v1/{path}");
        ok(&store, post(&path, &body)).await;
        assert_eq!(code(&store, post(&path, &body)).await, TAKEN, "{path}");
        body[field] = other;
        assert_eq!(code(&store, post(&path, &body)).await, REUSED, "{path} {field}");
    }
}

#[tokio::test]
async fn second_parcel_needs_its_own_reference() {
    let store = clothes().await;
    let ship = |body| post("/v1/orders/1/ship", &unique(body));
    ok(&store, buy(1, 5)).await;
    ok(&store, ship(of(1, json!({})))).await;
    for (body, expected) in [
        (json!({ "lines": [{ "line": 0, "quantity": 1 }] }), TAKEN),
        (of(2, json!({})), REUSED),
        (json!({}), REUSED),
    ] {
        assert_eq!(code(&store, ship(body)).await, expected);
    }
}

#[tokio::test]
async fn facts_are_booked_once_by_default() {
    let store = clothes().await;
    ok(&store, post("/v1/orders", &json!({ "lines": some("M", 6) }))).await;
    let one = some("M", 1);
    for (path, mut body) in [
        ("/v1/orders", json!({ "lines": some("L", 1), "already_sold": true })),
        ("/v1/returns", json!({ "lines": one, "restock": true, "refund_cents": 1 })),
        ("/v1/orders/1/ship", json!({ "lines": some("M", 2) })),
        ("/v1/orders/1/return", json!({ "lines": one, "restock": true })),
        ("/v1/orders/1/refund", json!({ "refund_cents": 500 })),
        ("/v1/orders/1/cancel", json!({ "lines": one })),
        ("/v1/orders/1/edit", json!({ "add": some("L", 1) })),
        ("/v1/items/1/stock", json!({ "delta": 5, "reason": "received" })),
        ("/v1/skus/L/stock", json!({ "delta": -1, "reason": "damaged" })),
    ] {
        body["reference"] = json!(path);
        ok(&store, post(path, &body)).await;
        let before = store.contents().await;
        assert_eq!(store.send(post(path, &body)).await.json()["code"], "reference_taken", "{path}");
        assert_eq!(store.contents().await, before, "{path}");
        body["unique_reference"] = json!(false);
        ok(&store, post(path, &body)).await;
        assert_ne!(store.contents().await, before, "{path}");
    }
}

#[tokio::test]
async fn batch_repeats_orders_but_no_receipt() {
    let store = clothes().await;
    let receipt = json!({ "lines": some("M", 1), "reference": "1", "already_sold": true });
    let order = json!({ "lines": some("M", 1), "reference": "2" });
    let batch = json!({ "atomic": false, "orders": [receipt, order] });
    for expected in [["placed", "placed"], ["refused", "placed"]] {
        let reply = ok(&store, post("/v1/orders/batch", &batch)).await;
        assert_eq!(table(&reply["results"], "status"), expected);
    }
}

/// A member of 0.7.0 proposes a request without `unique_reference` as one with `false`.
#[tokio::test]
async fn default_keeps_fingerprint_of_request() {
    let store = clothes().await;
    let mut body = json!({ "delta": 5, "reason": "received", "reference": "DN-7" });
    let retry = post("/v1/items/1/stock", &body).key("first");
    body["unique_reference"] = json!(false);
    ok(&store, post("/v1/items/1/stock", &body).key("first")).await;
    assert!(store.send(retry).await.replayed());
}

#[tokio::test]
async fn note_of_write_off_may_recur() {
    let store = clothes().await;
    let loss = json!({ "delta": -1, "reason": "damaged", "note": "dropped" });
    for _ in 0..2 {
        ok(&store, post("/v1/items/1/stock", &loss)).await;
    }
    let ledger = store.get("/v1/items/1/ledger?limit=2").await.json();
    assert_eq!(table(&ledger["rows"], "delta note"), ["-1 dropped"; 2]);
}

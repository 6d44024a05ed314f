//! Cancelled units, and refunds that name lines or the shipping.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{assert_consistent, clothes},
    shipping::{committing, ok, patch, units},
};
use crate::fixtures::store::{Store, buy, post, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn lines(line: u64, quantity: u64) -> Value {
    json!([{ "line": line, "quantity": quantity }])
}

/// Changes the first order, and returns the amount and the tax of its refund.
async fn paid_back(store: &Store, verb: &str, body: Value) -> [u64; 2] {
    let order = ok(store, post(&format!("/v1/orders/1/{verb}"), &body)).await;
    let own = order["returns"].as_array().unwrap().last().unwrap();
    ["refund_cents", "tax_cents"].map(|name| own[name].as_u64().unwrap_or(0))
}

/// Two units with 19 % tax, one with 7 %, and shipping without any.
async fn taxed() -> Store {
    let store = committing().await;
    let first = json!({ "item": 1, "quantity": 2, "unit_price_cents": 1000, "tax_cents": 380 });
    let second = json!({ "item": 2, "quantity": 1, "unit_price_cents": 1000, "tax_cents": 70 });
    ok(&store, post("/v1/orders", &json!({ "lines": [first, second], "shipping_cents": 500 })))
        .await;
    store
}

#[tokio::test]
async fn cancelled_backorder_leaves_rest_ready() {
    let store = committing().await;
    ok(&store, patch("/v1/items/3", &json!({ "backorder_limit": 1, "customer_limit": 1 }))).await;
    let both = json!([{ "item": 1, "quantity": 2 }, { "item": 3, "quantity": 1 }]);
    let place = || post("/v1/orders", &json!({ "lines": both, "customer": "ada" }));
    assert_eq!(ok(&store, place()).await["fulfillment"], "waiting");
    let cancel = || post("/v1/orders/1/cancel", &json!({ "lines": lines(1, 1) }));
    let order = ok(&store, cancel()).await;
    assert_eq!([&order["status"], &order["fulfillment"]], ["placed", "ready"]);
    assert_eq!(order["returns"][0]["cancelled_lines"][0]["item"], 3);
    assert_eq!(order["refunded_cents"], order["lines"][1]["unit_price_cents"]);
    assert_eq!(store.get("/v1/journal").await.json()["rows"][1]["id"], "refund-1-1");
    assert_eq!(store.send(cancel()).await.problem(Code::WrongState, NOT_APPLIED).item, Some(3));
    assert_eq!(ok(&store, request("POST", "/v1/orders/1/ship")).await["fulfillment"], "shipped");
    // Both limits are free again.
    ok(&store, place()).await;
}

#[tokio::test]
async fn cancellation_of_no_lines_is_refused() {
    let store = committing().await;
    ok(&store, buy(1, 2)).await;
    for (lines, code) in [(json!([]), Code::Invalid), (Value::Null, Code::Malformed)] {
        store
            .send(post("/v1/orders/1/cancel", &json!({ "lines": lines })))
            .await
            .problem(code, NOT_APPLIED);
    }
    assert_eq!(units(&store, 1).await, [10, 2, 0, 8]);
}

#[tokio::test]
async fn refund_of_shipping_leaves_taxes_of_lines() {
    let (store, shipping) = (taxed().await, json!({ "shipping": true }));
    assert_eq!(paid_back(&store, "refund", shipping.clone()).await, [500, 0]);
    store.send(post("/v1/orders/1/refund", &shipping)).await.problem(Code::WrongState, NOT_APPLIED);
    assert_eq!(paid_back(&store, "cancel", json!({ "lines": lines(0, 2) })).await, [2380, 380]);
    assert_eq!(paid_back(&store, "cancel", json!({ "lines": lines(1, 1) })).await, [1070, 70]);
    assert_eq!(store.get("/v1/orders/1").await.json().get("fulfillment"), None);
}

#[tokio::test]
async fn goods_and_money_in_separate_steps_pay_once() {
    let store = taxed().await;
    let given = |line, cents| json!({ "lines": lines(line, 1), "refund_cents": cents });
    assert_eq!(paid_back(&store, "cancel", given(1, 0)).await, [0, 0]);
    assert_eq!(paid_back(&store, "refund", given(1, 1070)).await, [1070, 70]);

    assert_eq!(paid_back(&store, "refund", given(0, 119)).await, [119, 19]);
    ok(&store, post("/v1/orders/1/ship", &json!({ "lines": lines(0, 1) }))).await;
    assert_eq!(
        ok(&store, request("POST", "/v1/orders/1/cancel")).await["cancel_refund_cents"],
        1071
    );
    assert_eq!(paid_back(&store, "refund", given(0, 238)).await, [238, 38]);
    assert_eq!(
        paid_back(&store, "return", json!({ "lines": lines(0, 1), "restock": true })).await,
        [952, 152]
    );
}

#[tokio::test]
async fn refunds_of_single_units_add_up() {
    let store = committing().await;
    let line = json!({ "item": 1, "quantity": 3, "unit_price_cents": 400, "tax_cents": 100 });
    let order = json!({ "lines": [line], "discount_cents": 300, "shipping_cents": 500 });
    ok(&store, post("/v1/orders", &order)).await;
    for (verb, expected) in
        [("refund", [333, 33]), ("cancel", [0, 0]), ("cancel", [333, 33]), ("refund", [334, 34])]
    {
        assert_eq!(paid_back(&store, verb, json!({ "lines": lines(0, 1) })).await, expected);
    }
}

#[tokio::test]
async fn erasure_removes_reference_of_refund() {
    let store = taxed().await;
    let refund = || {
        post("/v1/orders/1/refund", &json!({ "refund_cents": 5, "reference": "ada-7" })).key("k")
    };
    assert_eq!(ok(&store, refund()).await["returns"][0]["reference"], "ada-7");
    ok(&store, post("/v1/orders/1/erase", &json!({ "unshipped": true }))).await;
    assert!(!ok(&store, refund()).await.to_string().contains("ada-7"));
}

#[tokio::test]
async fn parts_and_fees_of_one_unit_leave_other_unit() {
    let (one, given) = (
        || json!({ "lines": lines(0, 1) }),
        |cents| json!({ "lines": lines(0, 1), "refund_cents": cents }),
    );
    let store = taxed().await;
    paid_back(&store, "cancel", given(0)).await;
    paid_back(&store, "refund", given(119)).await;
    assert_eq!(paid_back(&store, "refund", one()).await, [1071, 171]);

    let store = taxed().await;
    paid_back(&store, "cancel", given(595)).await;
    assert_eq!(paid_back(&store, "refund", one()).await, [1190, 190]);
    assert_eq!(paid_back(&store, "cancel", one()).await, [0, 0]);

    let store = taxed().await;
    paid_back(&store, "refund", given(119)).await;
    assert_eq!(paid_back(&store, "refund", given(1190)).await, [1190, 190]);
    assert_eq!(paid_back(&store, "cancel", json!({ "lines": lines(0, 2) })).await, [1071, 171]);
}

#[tokio::test]
async fn return_keeps_added_tax_of_shipping() {
    let store = committing().await;
    let lamps = json!([{ "item": 1, "quantity": 2, "unit_price_cents": 5000 }]);
    let order = json!({ "lines": lamps, "shipping_cents": 1000, "tax_cents": 2090 });
    ok(&store, post("/v1/orders", &order)).await;
    ok(&store, post("/v1/orders/1/ship", &json!({ "lines": lines(0, 1) }))).await;
    let returned = json!({ "lines": lines(0, 1), "restock": true });
    assert_eq!(paid_back(&store, "return", returned).await, [5950, 950]);
    assert_eq!(paid_back(&store, "cancel", json!({ "lines": lines(0, 1) })).await, [5950, 950]);
    assert_eq!(paid_back(&store, "refund", json!({ "shipping": true })).await, [1190, 190]);
}

#[tokio::test]
async fn return_of_imported_order_restocks() {
    let store = clothes().await;
    let line = |sku: &str| json!({ "sku": sku, "quantity": 3, "unit_price_cents": 1000 });
    let sold = [line("M"), line("HAT"), line("GONE")];
    let order = json!({ "number": "1", "placed_at": "2025-03-01T10:00:00Z", "lines": sold });
    ok(&store, post("/v1/orders/import", &json!({ "orders": [order] }))).await;
    let hat = json!({ "title": "Hat", "topic": "A", "sku": "HAT", "price_cents": 1, "stock": 5 });
    ok(&store, post("/v1/items", &hat)).await;

    let damaged = json!({ "lines": lines(0, 1), "restock": false });
    ok(&store, post("/v1/orders/1/return", &damaged)).await;
    for (line, quantity, restocked) in
        [(0, 2, Value::Null), (1, 1, Value::Null), (2, 1, json!(false))]
    {
        let body = json!({ "lines": lines(line, quantity), "restock": true });
        let order = ok(&store, post("/v1/orders/1/return", &body)).await;
        let own = order["returns"].as_array().unwrap().last().unwrap();
        assert_eq!(own["lines"][0]["restocked"], restocked, "{own}");
    }
    assert_eq!(units(&store, 1).await, [12, 0, 0, 12]);
    assert_eq!(units(&store, 4).await, [6, 0, 0, 6]);
    assert_consistent(&store);
}

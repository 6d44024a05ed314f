//! An order grows.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    facts::{of, table},
    shipping::{committing, count, ids, ok, patch, units},
};
use crate::fixtures::store::{Store, TestRequest, buy, post, put};

pub(super) const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// Items 1 to 3 are `M`, `L` and `COAT`, with 10 units each.
pub(super) async fn clothes() -> Store {
    let store = committing().await;
    for (id, sku, cents) in [(1, "M", 2490), (2, "L", 2490), (3, "COAT", 9900)] {
        let item = json!({ "title": sku, "topic": "A", "sku": sku, "price_cents": cents });
        ok(&store, put(&format!("/v1/items/{id}"), &item)).await;
        ok(&store, count(id, 10)).await;
    }
    store
}

pub(super) fn some(sku: &str, quantity: u64) -> Value {
    json!([{ "sku": sku, "quantity": quantity }])
}

pub(super) async fn rows(store: &Store, path: &str, fields: &str) -> Vec<String> {
    table(&store.get(path).await.json()["rows"], fields)
}

pub(super) fn assert_consistent(store: &Store) {
    for check in pygmy_storage::persist::verify::verify(&store.node.view()).unwrap() {
        assert!(check.mismatches.is_empty(), "{check:?}");
    }
}

fn edit(body: &Value) -> TestRequest {
    post("/v1/orders/1/edit", body)
}

fn swap(added: &str) -> TestRequest {
    edit(&json!({ "remove": some("M", 1), "add": some(added, 1) }))
}

#[tokio::test]
async fn swap_keeps_discount_and_tax() {
    for (included, paid) in [(true, 2241), (false, 2599)] {
        let store = clothes().await;
        let amounts = json!({ "discount_cents": 249, "tax_cents": 358, "tax_included": included });
        ok(&store, post("/v1/orders", &of(1, amounts))).await;
        let order = ok(&store, swap("L")).await;
        assert_eq!(table(&order["lines"], "sku cancelled to_ship"), ["M 1 null", "L null 1"]);
        assert_eq!([&order["total_cents"], &order["refunded_cents"]], [2 * paid, paid]);
        assert_eq!(
            [units(&store, 1).await, units(&store, 2).await],
            [[10, 0, 0, 10], [10, 1, 0, 9]]
        );
        ok(&store, post("/v1/orders/1/ship", &json!({}))).await;
        let back = json!({ "lines": some("L", 1), "restock": true });
        ok(&store, post("/v1/orders/1/return", &back)).await;
        assert_eq!(
            rows(&store, "/v1/journal", "id kind amount_cents tax_cents").await,
            [
                format!("sale-1 sale {paid} 358"),
                format!("refund-1-1 refund -{paid} -358"),
                format!("sale-1-2 sale {paid} 358"),
                format!("return-1-2 return -{paid} -358")
            ]
        );
        assert_eq!(ids(&store, "/v1/orders?sku=L").await, [1]);
        assert_consistent(&store);
    }
}

#[tokio::test]
async fn swapped_gift_pays_only_for_its_worth() {
    let store = clothes().await;
    ok(&store, post("/v1/orders", &of(1, json!({ "discount_cents": 2490 })))).await;
    let body = json!({ "remove": some("M", 1), "add": some("COAT", 1), "shipping_cents": 300 });
    assert_eq!(ok(&store, edit(&body)).await["total_cents"], 9900 - 2490 + 300);
}

#[tokio::test]
async fn refused_edit_changes_nothing() {
    let store = clothes().await;
    let order = ok(&store, buy(1, 1)).await;
    for (body, code) in [
        (json!({ "remove": some("M", 1), "add": some("L", 11) }), Code::OutOfStock),
        (json!({ "remove": some("M", 2), "add": some("L", 1) }), Code::WrongState),
        (json!({ "remove": some("M", 1), "add": some("XL", 1) }), Code::NotFound),
        (
            json!({ "remove": some("M", 1), "add": some("L", 1), "refund_cents": 2491 }),
            Code::Invalid,
        ),
        (json!({ "add": some("L", 1), "refund_cents": 1 }), Code::Invalid),
        (json!({}), Code::Invalid),
    ] {
        store.send(edit(&body)).await.problem(code, NOT_APPLIED);
        assert_eq!(store.get("/v1/orders/1").await.json(), order, "{body}");
        assert_eq!(units(&store, 2).await, [10, 0, 0, 10]);
    }
    let refused = store.send(edit(&json!({ "add": some("L", 0) }))).await.json();
    assert_eq!(refused["errors"][0]["pointer"], "/add/0/quantity");
}

#[tokio::test]
async fn edit_is_booked_once() {
    let store = clothes().await;
    ok(&store, buy(1, 1)).await;
    let body = json!({ "add": some("L", 1), "reference": "call", "unique_reference": true });
    let first = ok(&store, edit(&body).key("a")).await;
    ok(&store, swap("COAT")).await;
    assert_eq!(ok(&store, edit(&body).key("a")).await, first);
    assert_eq!(store.send(edit(&body)).await.json()["code"], "reference_taken");
    assert_eq!(units(&store, 2).await, [10, 1, 0, 9]);
}

#[tokio::test]
async fn added_units_queue_behind_later_orders() {
    let store = clothes().await;
    for request in [buy(1, 1), buy(2, 1), swap("L"), buy(2, 1)] {
        ok(&store, request).await;
    }
    for (on_hand, waiting) in
        [(2, &[3][..]), (1, &[1, 3]), (0, &[1, 2, 3]), (1, &[1, 3]), (2, &[3])]
    {
        ok(&store, count(2, on_hand)).await;
        assert_eq!(ids(&store, "/v1/orders?fulfillment=waiting").await, waiting);
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn item_names_its_first_and_added_lines() {
    let store = clothes().await;
    ok(&store, buy(1, 2)).await;
    ok(&store, edit(&json!({ "add": some("M", 3) }))).await;
    ok(&store, post("/v1/orders/1/cancel", &of(1, json!({})))).await;
    store
        .send(post("/v1/orders/1/ship", &of(5, json!({}))))
        .await
        .problem(Code::WrongState, NOT_APPLIED);
    ok(&store, post("/v1/orders/1/ship", &of(4, json!({})))).await;
    let order = ok(&store, post("/v1/orders/1/return", &of(3, json!({ "restock": true })))).await;
    assert_eq!(table(&order["lines"], "cancelled shipped returned"), ["null 2 2", "1 2 1"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn edit_takes_last_units_from_its_reservation() {
    let store = clothes().await;
    ok(&store, buy(1, 1)).await;
    ok(&store, post("/v1/reservations", &json!({ "lines": some("L", 10) }))).await;
    store.send(swap("L")).await.problem(Code::OutOfStock, NOT_APPLIED);
    for (taken, left, status) in [(4, 6, "held"), (6, 0, "confirmed")] {
        ok(&store, edit(&json!({ "add": some("L", taken), "reservation": 1 }))).await;
        assert_eq!(units(&store, 2).await, [10, 10 - left, left, 0]);
        assert_eq!(store.get("/v1/reservations/1").await.json()["status"], status);
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn added_units_count_against_customer_limit() {
    let store = clothes().await;
    ok(&store, patch("/v1/items/1", &json!({ "customer_limit": 2 }))).await;
    ok(&store, post("/v1/orders", &of(1, json!({ "customer": "ada" })))).await;
    let more = || edit(&json!({ "add": some("M", 1) }));
    ok(&store, more()).await;
    assert_eq!(store.send(more()).await.json()["code"], "customer_limit_exceeded");
    assert_consistent(&store);
}

#[tokio::test]
async fn cancellation_frees_item_newer_than_its_order() {
    let store = clothes().await;
    ok(&store, buy(1, 1)).await;
    let item = json!({ "title": "XL", "topic": "A", "sku": "XL", "price_cents": 5, "stock": 1 });
    ok(&store, put("/v1/items/99", &item)).await;
    ok(&store, swap("XL")).await;
    assert_eq!(ok(&store, post("/v1/orders/1/cancel", &json!({}))).await["cancel_refund_cents"], 5);
    assert_eq!(units(&store, 99).await, [1, 0, 0, 1]);
    assert_eq!(
        rows(&store, "/v1/items/99/ledger", "delta reason").await,
        ["1 cancelled", "-1 sold", "1 received"]
    );
    assert_eq!(rows(&store, "/v1/sales", "sku sold returned").await, ["M 1 1", "XL 1 1"]);
}

#[tokio::test]
async fn swap_keeps_goodwill_and_ignores_markdown() {
    let of_line = |cents| json!({ "refund_cents": cents, "lines": some("M", 1) });
    for (earlier, cents) in [
        (post("/v1/orders/1/refund", &json!({ "refund_cents": 500 })), 1990),
        (post("/v1/orders/1/refund", &of_line(500)), 1990),
        (post("/v1/orders/1/refund", &of_line(2490)), 2490),
        (patch("/v1/items/1", &json!({ "price_cents": 1000 })), 2490),
    ] {
        let store = clothes().await;
        ok(&store, buy(1, 1)).await;
        ok(&store, earlier).await;
        assert_eq!(ok(&store, swap("L")).await["additions"][0]["total_cents"], cents);
    }
}

#[tokio::test]
async fn taxed_shipping_raises_no_rate() {
    let store = clothes().await;
    ok(&store, post("/v1/orders", &of(1, json!({ "shipping_cents": 510, "tax_cents": 570 }))))
        .await;
    let order = ok(&store, edit(&json!({ "add": some("COAT", 1) }))).await;
    assert_eq!(order["additions"][0]["tax_cents"], 1881);
}

#[tokio::test]
async fn import_recognizes_exported_grown_order() {
    let store = clothes().await;
    ok(&store, buy(1, 1)).await;
    let order = ok(&store, edit(&json!({ "add": some("M", 1) }))).await;
    ok(&store, swap("L")).await;
    let exported = json!({
        "number": "1", "placed_at": order["placed_at"], "exported_index": order["index"],
        "lines": [{ "item": 1, "quantity": 2, "unit_price_cents": 2490 }],
        "expected_total_cents": 4980,
    });
    let report = ok(&store, post("/v1/orders/import", &json!({ "orders": [exported] }))).await;
    assert_eq!(report["existing"], 1, "{report}");
}

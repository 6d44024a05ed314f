//! Sales of tills and marketplaces, late payments, the shop's own names, and the whole ledger.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::shipping::{committing, count, ids, ok, patch, units};
use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn sale(quantity: u64, mut fields: Value) -> Value {
    fields["lines"] = json!([{ "item": 1, "quantity": quantity }]);
    fields
}

fn till(quantity: u64) -> TestRequest {
    post("/v1/orders", &sale(quantity, json!({ "already_sold": true, "handed_over": true })))
}

fn unique(reference: &str) -> Value {
    json!({ "reference": reference, "unique_reference": true })
}

#[tokio::test]
async fn till_takes_from_reservations_and_then_orders() {
    let store = committing().await;
    ok(&store, buy(1, 4)).await;
    for reference in ["a", "b"] {
        ok(&store, post("/v1/reservations", &sale(2, json!({ "reference": reference })))).await;
    }
    ok(&store, patch("/v1/items/1", &json!({ "active": false, "customer_limit": 1 }))).await;
    let after = store.position().0;
    assert_eq!(ok(&store, till(3)).await["already_sold"], true);
    assert_eq!(ids(&store, "/v1/reservations?short=true").await, [2]);
    let found = store.get("/v1/reservations?reference=b&status=held").await.json();
    assert_eq!(found["reservations"][0]["lines"][0]["short"], 1);
    let page = store.get(&format!("/v1/changes?after={after}&kinds=reservation")).await.json();
    assert_eq!(page["changes"][0]["event"], "waiting");

    ok(&store, till(9)).await;
    assert_eq!(ids(&store, "/v1/orders?fulfillment=waiting").await, [1]);
    assert_eq!(units(&store, 1).await, [0, 6, 4, 0]);
    // Two units of this delivery were sold before it was entered.
    ok(&store, post("/v1/items/1/stock", &json!({ "delta": 10, "reason": "received" }))).await;
    assert_eq!(units(&store, 1).await, [8, 4, 4, 0]);
    assert!(ids(&store, "/v1/reservations?short=true").await.is_empty());
}

#[tokio::test]
async fn late_payment_is_sold_once_or_refunded() {
    let store = Store::start().await;
    let fields = json!({ "ttl_seconds": 1, "metadata": { "cart": "7" } });
    let mut after = Value::Null;
    for _ in 0..2 {
        after =
            ok(&store, post("/v1/reservations", &sale(5, fields.clone()))).await["index"].take();
    }
    while store.item(1).await["reserved"] != 0 {
        after =
            store.get(&format!("/v1/changes?after={after}&wait_ms=100")).await.json()["next_after"]
                .take();
        ok(&store, count(2, 1)).await;
    }
    ok(&store, patch("/v1/items/1", &json!({ "price_cents": 900 }))).await;
    ok(&store, buy(1, 1)).await;
    let body = json!({ "after_expiry": true, "metadata": { "payment": "p" } });
    let confirm = |id: u64| post(&format!("/v1/reservations/{id}/confirm"), &body);
    let order = ok(&store, confirm(1)).await;
    assert_eq!(order["total_cents"], 500);
    assert_eq!(order["metadata"], json!({ "cart": "7", "payment": "p" }));
    assert_eq!(store.send(confirm(1)).await.json()["order"], order);
    let refused = store.send(confirm(2)).await.json();
    assert_eq!(refused["code"], "refund_required");
    assert_eq!(
        [&refused["status"], &refused["item"], &refused["lines"][0]["available"]],
        [409, 1, 4]
    );
}

#[tokio::test]
async fn unique_reference_is_booked_once() {
    let store = Store::start().await;
    ok(&store, post("/v1/reservations", &sale(4, json!({})))).await;
    let place = || post("/v1/orders", &sale(4, unique("a")));
    let order = ok(&store, place().key("k")).await;
    assert_eq!(ok(&store, place().key("k")).await, order);
    for again in [place(), post("/v1/reservations/1/confirm", &unique("a"))] {
        let refused = store.send(again).await.json();
        assert_eq!((&refused["code"], &refused["order"]), (&json!("reference_taken"), &order));
    }
    let orders = [("a", 4), ("b", 1), ("b", 1)].map(|(name, units)| sale(units, unique(name)));
    let batch = |atomic| post("/v1/orders/batch", &json!({ "atomic": atomic, "orders": orders }));
    store.send(batch(true)).await.problem(Code::Invalid, NOT_APPLIED);
    for _ in 0..2 {
        let results = &ok(&store, batch(false).key("b")).await["results"];
        assert_eq!(
            [&results[0]["problem"], &results[1], &results[2]["problem"]]
                .map(|one| &one["order"]["id"]),
            [1, 2, 2]
        );
    }
    for half in ["unique_reference", "handed_over"] {
        store
            .send(post("/v1/orders", &sale(1, json!({ half: true }))))
            .await
            .problem(Code::Invalid, NOT_APPLIED);
    }
}

#[tokio::test]
async fn item_is_changed_by_sku() {
    let store = Store::start().await;
    let mut item = ok(&store, patch("/v1/items/2", &json!({ "sku": "A/1" }))).await;
    item["price_cents"] = json!(7);
    assert_eq!(ok(&store, patch("/v1/skus/A%2F1", &item)).await["price_cents"], 7);
    store.send(patch("/v1/skus/A%2F1", &item)).await.problem(Code::VersionMismatch, NOT_APPLIED);
    store.send(patch("/v1/skus/B", &item)).await.problem(Code::NotFound, NOT_APPLIED);
}

#[tokio::test]
async fn cart_keeps_units_of_inactive_item() {
    let store = Store::start().await;
    ok(&store, post("/v1/reservations", &sale(3, json!({})))).await;
    ok(&store, patch("/v1/items/1", &json!({ "active": false }))).await;
    let replace = |units| put("/v1/reservations/1/lines", &sale(units, json!({})));
    ok(&store, replace(2)).await;
    assert_eq!(store.send(replace(3)).await.json()["code"], "not_for_sale");
}

#[tokio::test]
async fn ledger_export_has_movements_of_period() {
    let store = Store::start().await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "A" }))).await;
    ok(&store, post("/v1/orders", &sale(3, json!({ "reference": "=1" })))).await;
    ok(&store, request("POST", "/v1/orders/1/cancel")).await;
    let export = async |query: &str| -> Vec<String> {
        let file = store.get(&format!("/v1/export?what=ledger&{query}")).await;
        let cells = |line: &str| line.split(',').collect::<Vec<_>>()[2..8].join(",");
        file.text().lines().map(cells).filter(|row| !row.starts_with('2')).collect()
    };
    let header = "item,sku,delta,reason,reference,order";
    assert_eq!(
        export("from=2020-01-01").await,
        [header, "1,A,10,received,,", "1,A,-3,sold,=1,1", "1,A,3,cancelled,,1"]
    );
    assert_eq!(export("for=spreadsheet").await[2], "1,A,-3,sold,'=1,1");
    for outside in ["to=2020-01-01", "from=2999-01-01"] {
        assert_eq!(export(outside).await, [header]);
    }
}

#[tokio::test]
async fn line_can_give_its_total() {
    let store = Store::start().await;
    ok(&store, post("/v1/reservations", &sale(3, json!({})))).await;
    let mut listed =
        json!({ "item": 1, "quantity": 3, "unit_price_cents": 400, "total_cents": 1000 });
    for (path, line, expected) in [
        ("/v1/reservations/1/confirm", json!({ "item": 1, "total_cents": 1000 }), [334, 2, 1000]),
        ("/v1/orders", listed.clone(), [400, 200, 1000]),
    ] {
        let line = &ok(&store, post(path, &json!({ "lines": [line] }))).await["lines"][0];
        assert_eq!(
            ["unit_price_cents", "discount_cents", "total_cents"].map(|name| &line[name]),
            expected
        );
    }
    listed["discount_cents"] = json!(200);
    store
        .send(post("/v1/orders", &json!({ "lines": [listed] })))
        .await
        .problem(Code::Invalid, NOT_APPLIED);
}

#[tokio::test]
async fn exported_ledger_has_sku_of_deleted_item() {
    let store = Store::start().await;
    for sku in ["OLD", "NEW"] {
        let item = json!({ "title": "T", "topic": "A", "sku": sku, "price_cents": 5, "stock": 1 });
        ok(&store, request("PUT", "/v1/items/99").json(&item.to_string())).await;
        ok(&store, post("/v1/orders", &json!({ "lines": [{ "sku": sku, "quantity": 1 }] }))).await;
        assert!(store.send(request("DELETE", "/v1/items/99")).await.status.is_success());
    }
    let file = store.get("/v1/export?what=ledger&format=csv").await;
    let rows = |sku: &str| file.text().matches(&format!(",99,{sku},")).count();
    assert_eq!(["OLD", "NEW", ""].map(rows), [2, 2, 0], "{}", file.text());
}

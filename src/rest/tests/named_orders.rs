//! Deliveries that keep the supplier's number, and name their order. Each store has 5 lamps at
//! `main`, and expects 10 more as `PO-7`.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{of, table},
    locations::{lamps, refused},
    shipping::{ok, patch},
    stock_sheets::file,
};
use crate::fixtures::store::{Store, TestRequest, post};

fn deliver(reference: &str, quantity: u64, mut fields: Value) -> TestRequest {
    fields["reference"] = reference.into();
    post("/v1/deliveries", &of(quantity, fields))
}

async fn expecting() -> Store {
    let store = lamps().await;
    ok(&store, deliver("PO-7", 10, json!({ "expected": true }))).await;
    store
}

#[tokio::test]
async fn delivery_is_told_its_order_and_attached() {
    let store = expecting().await;
    let report = ok(&store, deliver("DN-1", 6, json!({}))).await;
    assert_eq!(report["open_orders"], json!(["PO-7"]));
    assert_eq!(table(&report["advice"], "code"), ["open_order"]);
    assert_eq!(store.item(1).await["incoming"], 10);

    for expected in ["attached 11 4", "already_booked 11 4"] {
        let report = ok(&store, deliver("DN-1", 6, json!({ "order": "PO-7" }))).await;
        assert_eq!(table(&report["lines"], "status on_hand incoming"), [expected]);
        assert_eq!(report["open_orders"], Value::Null);
    }
    ok(&store, file("/v1/deliveries?reference=DN-2&order=PO-7", "SKU,Quantity\nL,4\n")).await;
    assert_eq!(store.item(1).await["incoming"], Value::Null);
    assert_consistent(&store);
}

#[tokio::test]
async fn change_of_one_item_is_told_its_order() {
    let store = expecting().await;
    let change = json!({ "delta": 6, "reason": "received", "reference": "DN-1" });
    let item = ok(&store, post("/v1/items/1/stock", &change)).await;
    assert_eq!(table(&item["advice"], "code"), ["open_order"]);
}

#[tokio::test]
async fn order_must_exist_and_needs_a_delivery() {
    let store = expecting().await;
    refused(&store, deliver("DN-1", 6, json!({ "order": "PO-9" })), Code::NotFound).await;
    let count = of(1, json!({ "reference": "C", "order": "PO-7" }));
    refused(&store, post("/v1/counts", &count), Code::Invalid).await;
}

/// The store also has mugs, of which `order` expects 10.
async fn expecting_mugs(order: &str) -> Store {
    let store = expecting().await;
    ok(&store, patch("/v1/items/2", &json!({ "sku": "M" }))).await;
    ok(&store, rows(&format!("reference={order}&expected=true"), "M,10")).await;
    store
}

fn rows(query: &str, rows: &str) -> TestRequest {
    file(&format!("/v1/deliveries?{query}"), &format!("SKU,Quantity\n{rows}"))
}

#[tokio::test]
async fn added_line_counts_for_order_of_delivery() {
    let store = expecting_mugs("PO-7").await;
    ok(&store, rows("reference=DN-1&order=PO-7", "L,4")).await;
    let report = ok(&store, rows("reference=DN-1&replace=true", "L,3\nM,5")).await;
    assert_eq!(table(&report["lines"], "sku incoming"), ["L 7", "M 5"]);
}

#[tokio::test]
async fn replacement_spares_delivery_of_other_order() {
    let store = expecting_mugs("PO-8").await;
    ok(&store, rows("reference=1001&order=PO-7", "L,5")).await;
    ok(&store, rows("reference=1001&order=PO-8", "M,5")).await;
    refused(&store, rows("reference=1001&replace=true", "M,4"), Code::WrongState).await;
    ok(&store, rows("reference=1001&replace=true", "L,5\nM,4")).await;
    assert_eq!([&store.item(1).await["incoming"], &store.item(2).await["incoming"]], [5, 6]);
}

#[tokio::test]
async fn open_order_takes_further_units_of_complete_line() {
    let store = expecting_mugs("PO-7").await;
    ok(&store, rows("reference=DN-1&order=PO-7", "L,10\nM,5")).await;
    ok(&store, rows("reference=DN-2&order=PO-7", "L,1\nM,5")).await;
    refused(&store, rows("reference=DN-3&order=PO-7", "M,5"), Code::WrongState).await;
}

//! The report of what has sold.

use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    facts::{minutes_ago, of, table, till},
    shipping::ok,
};
use crate::fixtures::store::{Store, get, post, request};

async fn week() -> Store {
    let store = Store::start().await;
    let lines = json!([{ "item": 1, "quantity": 4 }, { "item": 2, "quantity": 1 }]);
    let web =
        json!({ "lines": lines, "channel": "web", "discount_cents": 60, "shipping_cents": 49 });
    ok(&store, post("/v1/orders", &web)).await;
    ok(&store, post("/v1/orders/1/return", &of(1, json!({ "restock": true })))).await;
    ok(&store, till(2, &minutes_ago(3 * 24 * 60))).await;
    store
}

async fn report(store: &Store, query: &str) -> Vec<String> {
    let page = ok(store, get(&format!("/v1/sales?{query}"))).await;
    table(&page["rows"], "item channel sold returned amount_cents available")
}

#[tokio::test]
async fn report_groups_units_and_money() {
    let store = week().await;
    assert_eq!(
        report(&store, "").await,
        ["1 null 6 1 470 5", "2 null 1 0 180 0", "null null 0 0 49 null"]
    );
    assert_eq!(
        report(&store, "by=channel").await,
        ["null web 5 1 499 null", "null null 2 0 200 null"]
    );
    assert_eq!(report(&store, &format!("to={}", minutes_ago(60))).await, ["1 null 2 0 200 5"]);
    ok(&store, request("POST", "/v1/orders/1/cancel")).await;
    assert_eq!(
        report(&store, "channel=web").await,
        ["1 null 4 4 0 8", "2 null 1 1 0 1", "null null 0 0 0 null"]
    );
}

#[tokio::test]
async fn pages_and_export_have_all_rows() {
    let store = week().await;
    let first = store.get("/v1/sales?limit=2").await.json();
    assert_eq!(first["totals"][0]["amount_cents"], 699);
    let rest = format!("cursor={}", first["next_cursor"].as_str().unwrap());
    assert_eq!(report(&store, &rest).await.len(), 1);
    let file = store.get("/v1/export?what=sales&by=item,channel&for=spreadsheet").await;
    let rows: Vec<_> = file.text().lines().collect();
    assert_eq!((rows.len(), rows[1]), (5, ",web,1,,Title 1,4,1,3.60,-0.90,2.70,0.00,,2,5,"));
    store.get("/v1/sales?by=colour").await.problem(Code::Malformed, None);
}

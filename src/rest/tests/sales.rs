//! The report of what has sold.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, of, table, till},
    locations::lamps,
    shipping::{count, ok, patch},
};
use crate::fixtures::store::{Store, get, post, put, request};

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

#[tokio::test]
async fn sale_between_pages_moves_no_row() {
    let store = week().await;
    ok(&store, count(2, 20)).await;
    let first = ok(&store, get("/v1/sales?limit=1")).await;
    assert_eq!(table(&first["rows"], "item sold"), ["1 6"]);
    ok(&store, post("/v1/orders", &json!({ "lines": [{ "item": 2, "quantity": 9 }] }))).await;
    let cursor = first["next_cursor"].as_str().unwrap();
    let second = ok(&store, get(&format!("/v1/sales?limit=1&cursor={cursor}"))).await;
    assert_eq!(table(&second["rows"], "item sold"), ["2 1"]);
    assert_eq!(second["totals"], first["totals"]);
}

/// The first stock of an item lacks these units, so the ledger has no sale of them.
#[tokio::test]
async fn sale_before_its_item_counts() {
    let store = Store::start().await;
    let send = async |reference: &str, revision: u64, restocked: u64, is_baseline: bool| {
        let lines = json!([{ "sku": "NEW", "quantity": 2, "shipped": 2, "restocked": restocked }]);
        let body = json!({ "revision": revision, "lines": lines, "baseline": is_baseline });
        ok(&store, put(&format!("/v1/channel-orders/{reference}"), &body)).await;
    };
    send("shop:old", 1, 0, true).await;
    send("shop:new", 1, 0, false).await;
    let item = json!({ "title": "N", "topic": "T", "sku": "NEW", "price_cents": 5, "stock": 50 });
    ok(&store, put("/v1/items/45", &item)).await;
    // A repeated report books what the background task may not have booked yet.
    send("shop:old", 1, 0, true).await;
    send("shop:new", 1, 0, false).await;
    assert_eq!(report(&store, "location=main").await, ["45 null 2 0 0 50"]);
    send("shop:new", 2, 1, false).await;
    assert_eq!(report(&store, "").await, ["45 null 2 1 0 51"]);
    assert_consistent(&store);
}

/// A system that joins reports an older order as a baseline, and then its return.
#[tokio::test]
async fn returned_baseline_of_untracked_item_is_no_sale() {
    let store = Store::start().await;
    let item =
        json!({ "title": "A", "topic": "A", "sku": "W", "price_cents": 1, "track_stock": false });
    ok(&store, put("/v1/items/45", &item)).await;
    let send = async |revision: u64, units: u64, restocked: u64| {
        let line =
            json!({ "sku": "W", "quantity": units, "shipped": units, "restocked": restocked });
        let body = json!({ "revision": revision, "lines": [line], "baseline": true });
        ok(&store, put("/v1/channel-orders/shop:old", &body)).await;
        report(&store, "").await
    };
    assert_eq!(send(1, 3, 1).await, [""; 0]);
    assert_eq!(send(2, 3, 2).await, [""; 0]);
    assert_eq!(send(3, 3, 0).await, [""; 0]);
    assert_eq!(send(4, 5, 2).await, ["45 null 2 0 0 null"]);
    assert_eq!(send(5, 5, 4).await, ["45 null 2 1 0 null"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn later_report_keeps_sale_of_deleted_item() {
    for (field, value) in [("track_stock", json!(false)), ("stock", json!(50))] {
        let store = Store::start().await;
        let create = async |title: &str| {
            let item =
                json!({ "title": title, "topic": "A", "sku": "W", "price_cents": 1, field: value });
            ok(&store, put("/v1/items/45", &item)).await;
        };
        let send = async |revision: u64, units: u64| {
            let line = json!({ "sku": "W", "quantity": units, "shipped": units });
            let body = json!({ "revision": revision, "lines": [line] });
            ok(&store, put("/v1/channel-orders/shop:1", &body)).await;
            table(&ok(&store, get("/v1/sales")).await["rows"], "item sku title sold")
        };
        create("A").await;
        assert_eq!(send(1, 4).await, ["45 W A 4"]);
        assert_eq!(store.send(request("DELETE", "/v1/items/45")).await.status, 204);
        assert_eq!(send(2, 4).await, ["45 W A 4"]);
        create("B").await;
        assert_eq!(send(3, 5).await, ["45 W A 4", "45 W B 1"]);
        assert_consistent(&store);
    }
}

/// The line becomes a new one, which books the units that are still open.
#[tokio::test]
async fn sale_stays_when_its_item_begins_to_count() {
    let store = Store::start().await;
    let item =
        json!({ "title": "A", "topic": "A", "sku": "W", "price_cents": 1, "track_stock": false });
    ok(&store, put("/v1/items/45", &item)).await;
    let send = async |revision: u64, shipped: u64| {
        let line = json!({ "sku": "W", "quantity": 4, "shipped": shipped });
        let body = json!({ "revision": revision, "lines": [line] });
        ok(&store, put("/v1/channel-orders/shop:1", &body)).await;
        table(&ok(&store, get("/v1/sales")).await["rows"], "item sold")
    };
    assert_eq!(send(1, 3).await, ["45 4"]);
    ok(&store, patch("/v1/items/45", &json!({ "track_stock": true }))).await;
    assert_eq!(send(2, 4).await, ["45 4"]);
    assert_consistent(&store);
}

/// The journal has the day of the booking, and so cannot give the orders of a past week.
#[tokio::test]
async fn orders_count_at_time_of_sale() {
    let store = week().await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "L" }))).await;
    let lines = json!([{ "sku": "L", "quantity": 1, "shipped": 1 }]);
    let sold = json!({ "revision": 1, "lines": lines, "happened_at": minutes_ago(2 * 24 * 60) });
    ok(&store, put("/v1/channel-orders/shop:1", &sold)).await;
    let past = ok(&store, get(&format!("/v1/sales?by=day&to={}", minutes_ago(60)))).await;
    assert_eq!(table(&past["rows"], "orders sold sales_cents"), ["1 2 200", "1 1 0"]);
    assert_eq!(table(&past["totals"], "orders sold sales_cents"), ["2 3 200"]);
    assert_eq!(past["channel_orders"], 1);
}

#[tokio::test]
async fn units_count_where_they_have_left() {
    let store = lamps().await;
    let report = |revision, shipped, location: Option<&str>| {
        let line = json!({ "sku": "L", "quantity": 1, "shipped": shipped, "location": location });
        put("/v1/channel-orders/shop:1", &json!({ "revision": revision, "lines": [line] }))
    };
    let places = async |query: &str| {
        let page = ok(&store, get(&format!("/v1/sales?by=location&{query}"))).await;
        table(&page["rows"], "location sold returned amount_cents")
    };
    ok(&store, report(1, 0, None)).await;
    assert_eq!(places("").await, ["null 1 0 0"]);
    ok(&store, report(2, 1, Some("town"))).await;
    assert_eq!(places("").await, ["town 1 0 0"]);
    ok(&store, report(3, 1, Some("outlet"))).await;
    assert_eq!(places("").await, ["outlet 1 0 0"]);

    let lines = json!([{ "item": 1, "quantity": 3 }]);
    ok(&store, post("/v1/orders", &json!({ "lines": lines, "shipping_cents": 49 }))).await;
    ok(&store, post("/v1/orders/2/ship", &of(1, json!({ "location": "main" })))).await;
    ok(&store, post("/v1/orders/2/ship", &json!({ "location": "town" }))).await;
    let back = json!({ "restock": true, "location": "van" });
    ok(&store, post("/v1/orders/2/return", &of(1, back))).await;
    assert_eq!(places("").await, ["town 2 0 249", "main 1 1 0", "outlet 1 0 0"]);
    assert_eq!(places("location=town").await, ["town 2 0 249"]);
}

#[tokio::test]
async fn deleted_item_keeps_its_title() {
    let store = week().await;
    assert_eq!(store.send(request("DELETE", "/v1/items/2")).await.status, 204);
    let page = ok(&store, get("/v1/sales")).await;
    assert_eq!(table(&page["rows"], "item title available")[1], "2 Title 2 null");
}

/// A line of `L` that has left a location some days ago, or with negative units has come back.
fn parcel(units: i64, location: &str, days: i64) -> Value {
    let (quantity, restocked) = (units.max(0), (-units).max(0));
    json!({
        "sku": "L", "quantity": quantity, "shipped": quantity, "restocked": restocked,
        "location": location, "happened_at": minutes_ago(days * 24 * 60),
    })
}

async fn send_report(store: &Store, revision: u64, lines: &[Value]) {
    let report = json!({ "revision": revision, "lines": lines });
    ok(store, put("/v1/channel-orders/shop:1", &report)).await;
}

async fn by_location(store: &Store) -> Vec<String> {
    table(&ok(store, get("/v1/sales?by=location")).await["rows"], "location sold returned")
}

#[tokio::test]
async fn return_counts_for_earlier_parcel() {
    let store = lamps().await;
    let exchange = [parcel(1, "town", 3), parcel(-1, "outlet", 2), parcel(1, "outlet", 1)];
    send_report(&store, 1, &exchange[..1]).await;
    send_report(&store, 2, &exchange).await;
    assert_eq!(by_location(&store).await, ["outlet 1 0", "town 1 1"]);
}

#[tokio::test]
async fn corrected_place_moves_all_units_and_is_no_paper() {
    let (store, back) = (lamps().await, parcel(-1, "outlet", 1));
    send_report(&store, 1, &[parcel(2, "town", 3), back.clone()]).await;
    send_report(&store, 2, &[parcel(2, "outlet", 3), back]).await;
    assert_eq!(by_location(&store).await, ["outlet 2 1"]);
    assert_eq!(ok(&store, get("/v1/transfers")).await["papers"], json!([]));
    let ledger = ok(&store, get("/v1/items/1/ledger?location=town")).await;
    assert!(table(&ledger["rows"], "reason order").contains(&"transfer 1".to_owned()), "{ledger}");
    assert_consistent(&store);
}

#[tokio::test]
async fn baseline_gives_no_place_to_later_units() {
    let (store, old) = (lamps().await, parcel(2, "town", 3));
    let lines = json!([old, { "sku": "L", "quantity": 1 }]);
    let baseline = json!({ "revision": 1, "baseline": true, "lines": lines });
    ok(&store, put("/v1/channel-orders/shop:1", &baseline)).await;
    send_report(&store, 2, &[old, parcel(1, "outlet", 0)]).await;
    assert_eq!(by_location(&store).await, ["outlet 1 0"]);
}

#[tokio::test]
async fn channel_order_counts_units_without_stock() {
    let store = lamps().await;
    let item =
        json!({ "title": "A", "topic": "A", "sku": "W", "price_cents": 1, "track_stock": false });
    ok(&store, put("/v1/items/9", &item)).await;
    send_report(&store, 1, &[parcel(1, "town", 0), json!({ "sku": "W", "quantity": 2 })]).await;
    assert_eq!(by_location(&store).await, ["town 3 0"]);
}

//! What the office reads in the morning: open orders, parcels, losses, and what a branch lacks.

use serde_json::{Value, json};

use super::{
    facts::{minutes_ago, of, table},
    locations::{at, lamps, shelves},
    shipping::{ids, ok, patch},
};
use crate::fixtures::store::{Store, TestRequest, buy, get, post, put};

fn report(reference: &str, revision: u64, lines: &Value) -> TestRequest {
    let body = json!({ "revision": revision, "lines": lines });
    put(&format!("/v1/channel-orders/{reference}"), &body)
}

fn lamp(quantity: u64) -> Value {
    json!([{ "sku": "L", "quantity": quantity }])
}

#[tokio::test]
async fn open_orders_include_channel_orders() {
    let store = lamps().await;
    let from_town = json!({ "revision": 1, "location": "town", "lines": lamp(1) });
    for request in [
        report("web:1050", 1, &lamp(1)),
        buy(1, 1),
        post("/v1/orders", &of(1, json!({ "pickup_location": "town" }))),
        put("/v1/channel-orders/north:7:1050", &from_town),
        report("web:1051", 1, &lamp(1)),
        report("web:1051", 2, &lamp(0)),
    ] {
        ok(&store, request).await;
    }
    let groups = &ok(&store, get("/v1/open-orders")).await["groups"];
    let expected = ["to_ship main 2", "to_ship town 1", "to_collect town 1"];
    assert_eq!(table(groups, "fulfillment fulfillment_location orders"), expected);
    for (filter, expected) in [
        ("fulfillment=open", &[1, 2, 3, 4][..]),
        ("fulfillment=to_ship", &[1, 2, 4]),
        ("fulfillment=to_collect", &[3]),
        ("fulfillment=ready", &[2]),
        ("fulfillment_location=town", &[3, 4]),
        ("shop_number=1050", &[1, 4]),
        ("shop_number=105", &[]),
        ("id=3", &[3]),
        ("id=3&fulfillment=to_ship", &[]),
        ("cancelled=true", &[5]),
        ("cancelled=false", &[1, 2, 3, 4]),
    ] {
        assert_eq!(ids(&store, &format!("/v1/orders?{filter}")).await, expected, "{filter}");
    }
}

#[tokio::test]
async fn order_without_progress_is_not_cancelled() {
    let store = Store::start().await;
    ok(&store, put("/v1/policy/stock", &json!({ "commit_until_shipped": false }))).await;
    for request in [buy(1, 1), buy(1, 1), post("/v1/orders/2/cancel", &json!({}))] {
        ok(&store, request).await;
    }
    assert_eq!(ids(&store, "/v1/orders?cancelled=false").await, [1]);
    assert_eq!(ids(&store, "/v1/orders?cancelled=true").await, [2]);
}

#[tokio::test]
async fn late_report_is_listed_by_its_sale() {
    let store = lamps().await;
    let late = json!({ "revision": 1, "happened_at": minutes_ago(90), "lines": lamp(1) });
    ok(&store, put("/v1/channel-orders/till:1", &late)).await;
    ok(&store, buy(1, 1)).await;
    let hour = minutes_ago(60);
    assert_eq!(ids(&store, &format!("/v1/orders?sold_to={hour}")).await, [1]);
    assert_eq!(ids(&store, &format!("/v1/orders?sold_from={hour}")).await, [2]);
    assert_eq!(ids(&store, &format!("/v1/orders?from={hour}")).await, [1, 2]);
}

#[tokio::test]
async fn channel_order_shows_parcels_and_returns() {
    let store = lamps().await;
    let (first, second) = (minutes_ago(4), minutes_ago(2));
    let line = |units: u64, location: &str, at: &str| {
        json!({
            "sku": "L", "quantity": units, "shipped": units, "location": location, "happened_at": at
        })
    };
    let mut lines = json!([line(2, "town", &first), line(1, "main", &second)]);
    ok(&store, report("web:1", 1, &lines)).await;
    lines[1]["restocked"] = json!(1);
    ok(&store, report("web:1", 2, &lines)).await;
    let parcels = ok(&store, get("/v1/orders/1/parcels")).await;
    let expected = [format!("{first} town"), format!("{second} main")];
    assert_eq!(table(&parcels["shipped"], "at location"), expected);
    assert_eq!(table(&parcels["shipped"][0]["lines"], "item quantity"), ["1 2"]);
    assert_eq!(table(&parcels["returned"], "location"), ["main"]);
}

#[tokio::test]
async fn dry_run_shows_shelves_and_money() {
    let store = lamps().await;
    let price = ok(&store, buy(1, 6)).await["lines"][0]["unit_price_cents"].clone();
    let before = store.position();
    let shipped = ok(&store, post("/v1/orders/1/ship?dry_run=true", &json!({}))).await;
    assert_eq!(table(&shipped["shipments"][0]["origins"], "location quantity"), ["town 1"]);
    let one = of(1, json!({ "restock": true }));
    let early = store.send(post("/v1/orders/1/return?dry_run=true", &one)).await.json();
    assert_eq!(early["outcome"], "not_applied");
    assert_eq!(store.position(), before);
    ok(&store, post("/v1/orders/1/ship", &json!({}))).await;
    for path in ["/v1/orders/1/return?dry_run=true", "/v1/orders/1/return"] {
        assert_eq!(ok(&store, post(path, &one)).await["refunded_cents"], price, "{path}");
    }
}

#[tokio::test]
async fn losses_add_up_by_reason_and_location() {
    let store = lamps().await;
    for (reason, location, minutes) in [
        ("stolen", "town", 1),
        ("stolen", "town", 2),
        ("stolen", "town", 120),
        ("sent_back", "main", 1),
        ("given_away", "main", 1),
        ("damaged", "outlet", 1),
        ("correction", "outlet", 1),
    ] {
        let mut loss = json!({ "delta": -1, "reason": reason, "location": location });
        loss["happened_at"] = json!(minutes_ago(minutes));
        ok(&store, post("/v1/items/1/stock", &loss)).await;
    }
    let rows = &ok(&store, get(&format!("/v1/losses?from={}", minutes_ago(60)))).await["rows"];
    let expected = ["damaged outlet 1", "given_away main 1", "sent_back main 1", "stolen town 2"];
    assert_eq!(table(rows, "reason location units"), expected);
    let ledger = ok(&store, get("/v1/items/1/ledger?location=town")).await;
    assert_eq!(ledger["rows"][0]["reason"], "stolen");
}

/// What each location should send to town.
async fn refill(store: &Store) -> Vec<String> {
    let page = ok(store, get("/v1/items?location=town&reorder=true&refill_from=main")).await;
    let items = page["items"].as_array().unwrap().iter();
    items
        .flat_map(|item| table(&item["locations"], "location refill").into_iter().take(1))
        .collect()
}

#[tokio::test]
async fn refill_goes_by_minimums_and_spares_the_depot() {
    let store = lamps().await;
    ok(&store, patch("/v1/items/1", &json!({ "reorder_point": 20 }))).await;
    assert_eq!(ids(&store, "/v1/items?location=town&reorder=true").await, [0; 0]);
    let minimums = |file: &str| {
        let request = crate::fixtures::store::request("POST", "/v1/minimums");
        request.header("content-type", "text/csv").body(format!("SKU;Location;Min\n{file}"))
    };
    for (file, expected) in [
        ("L;town;3", &[][..]),
        ("L;town;5", &["main 2"]),
        ("L;town;50", &["main 4"]),
        ("L;main;2", &["main 3"]),
        ("L;town;0", &[]),
    ] {
        ok(&store, minimums(file)).await;
        assert_eq!(refill(&store).await, expected, "{file}");
    }
    assert_eq!(store.item(1).await["available"], 8);
}

#[tokio::test]
async fn waiting_customer_needs_no_minimum() {
    let store = lamps().await;
    ok(&store, post("/v1/orders", &of(3, json!({ "pickup_location": "town" })))).await;
    assert_eq!(refill(&store).await, [""; 0]);
    let loss = json!({ "set": 1, "reason": "count", "location": "town" });
    ok(&store, post("/v1/items/1/stock", &loss)).await;
    // The customer lacks 2, and a branch should have a unit to sell.
    assert_eq!(refill(&store).await, ["main 3"]);
    ok(&store, post("/v1/minimums", &of(9, json!({ "location": "town" })))).await;
    assert_eq!(refill(&store).await, ["main 4"]);
    let route = json!({ "from": "main", "to": "town", "reference": "T-1" });
    ok(&store, post("/v1/transfers", &of(4, route))).await;
    assert_eq!(shelves(&store).await, "main 1, outlet 4, town 5");
}

#[tokio::test]
async fn count_names_reservations_that_it_leaves_short() {
    let store = lamps().await;
    for _ in 0..3 {
        ok(&store, post("/v1/reservations", &of(1, json!({ "pickup_location": "town" })))).await;
    }
    for (query, units, expected) in [
        ("?dry_run=true", 1, "result, reservation 2 lacks 1 of L, reservation 3 lacks 1 of L."),
        ("", 2, "result, reservation 3 lacks 1 of L."),
        ("", 1, "result, reservation 2 lacks 1 of L."),
    ] {
        let count = of(units, json!({ "location": "town", "reference": format!("C-{units}") }));
        let report = ok(&store, post(&format!("/v1/counts{query}"), &count)).await;
        let advice = table(&report["advice"], "code text");
        let named = advice.iter().find(|one| one.starts_with("short_reservations"));
        assert!(named.is_some_and(|text| text.ends_with(expected)), "{advice:?}");
    }
}

#[tokio::test]
async fn change_of_one_item_names_broken_promises() {
    let loss = json!({ "delta": -3, "reason": "damaged", "happened_at": minutes_ago(1) });
    for mut change in [json!({ "set": 0, "reason": "count" }), loss] {
        let store = lamps().await;
        ok(&store, post("/v1/orders", &of(1, json!({ "pickup_location": "town" })))).await;
        ok(&store, post("/v1/reservations", &of(2, json!({ "pickup_location": "town" })))).await;
        change["location"] = json!("town");
        let item = ok(&store, post("/v1/items/1/stock", &change)).await;
        let expected = [
            "short_reservations As a result, reservation 1 lacks 2 of L.",
            "waiting_orders Waiting for stock as a result: order 1.",
        ];
        assert_eq!(table(&item["advice"], "code text"), expected);
    }
}

#[tokio::test]
async fn list_of_location_judges_its_shelves() {
    let store = lamps().await;
    let second = json!({ "delta": 4, "reason": "received", "location": "town" });
    ok(&store, post("/v1/items/2/stock", &second)).await;
    let by_shelf = "/v1/items?location=town&limit=1&sort=-available";
    let first = ok(&store, get(by_shelf)).await;
    let next = format!("{by_shelf}&cursor={}", first["next_cursor"].as_str().unwrap());
    assert_eq!((&first["items"][0]["id"], ids(&store, &next).await), (&json!(2), vec![1]));
    ok(&store, super::locations::till("town", 4)).await;
    assert_eq!(ids(&store, "/v1/items?location=town&below_zero=true").await, [1]);
    assert_eq!(ids(&store, "/v1/items?location=main&below_zero=true").await, [0; 0]);
}

/// The note is booked at the depot by mistake, and town counts the goods before it is corrected.
#[tokio::test]
async fn rebooked_delivery_keeps_its_first_time() {
    let store = lamps().await;
    let note = |location: &str| json!({ "reference": "DN-1", "location": location });
    let mut mistake = of(6, note("main"));
    mistake["happened_at"] = json!(minutes_ago(30));
    ok(&store, post("/v1/deliveries", &mistake)).await;
    ok(&store, at("counts", "town", 9)).await;
    ok(&store, post("/v1/deliveries", &json!({ "reference": "DN-1", "undo": true }))).await;
    for _ in 0..2 {
        ok(&store, post("/v1/deliveries", &of(6, note("town"))).key("again")).await;
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 9");
    let at_depot = ok(&store, get("/v1/deliveries?location=main&reference=DN-1")).await;
    assert_eq!(table(&at_depot["papers"], "status elsewhere"), ["undone [town]"]);
}

#[tokio::test]
async fn papers_are_searched_and_show_their_lines() {
    let store = lamps().await;
    for (path, fields) in [
        ("deliveries", json!({ "reference": "PO-10", "expected": true })),
        ("deliveries", json!({ "reference": "DN-400", "order": "PO-10" })),
        ("counts", json!({ "reference": "Spring", "location": "town" })),
    ] {
        ok(&store, post(&format!("/v1/{path}"), &of(2, fields))).await;
    }
    for (path, fields, expected) in [
        ("deliveries?q=dn-4", "reference order", &["DN-400 PO-10"][..]),
        ("deliveries?q=x", "reference", &[]),
        ("deliveries?open=true", "reference", &[]),
        ("deliveries?orders=true", "reference is_order deliveries", &["PO-10 true [DN-400]"]),
    ] {
        let page = ok(&store, get(&format!("/v1/{path}"))).await;
        assert_eq!(table(&page["papers"], fields), expected, "{path}");
    }
    let count = ok(&store, get("/v1/counts?reference=Spring")).await;
    assert_eq!(table(&count["papers"][0]["lines"], "sku quantity difference"), ["L 2 -1"]);
}

#[tokio::test]
async fn export_is_named_by_its_filters() {
    let store = lamps().await;
    ok(&store, super::locations::till("town", 1)).await;
    let reply =
        store.get("/v1/export?what=sales&by=location&from=2020-12-01&for=spreadsheet").await;
    let name = "attachment; filename=\"sales-by-location-from-2020-12-01.csv\"";
    assert_eq!(reply.header("content-disposition"), name);
    assert!(reply.text().trim_start_matches('\u{feff}').starts_with("location,"));
}

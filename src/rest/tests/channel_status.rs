//! What the store shows of each token that sells, and what narrow and ended tokens get.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, table, token},
    locations::lamps,
    shipping::{committing, ids, ok, units},
};
use crate::{
    Settings,
    fixtures::store::{Store, TIMEOUT, TestRequest, buy, get, post, put, request, settings},
};

fn sale(number: u64, sku: &str, minutes: i64) -> TestRequest {
    let lines = json!([{ "sku": sku, "quantity": 1, "shipped": 1 }]);
    let body = json!({ "revision": 1, "lines": lines, "happened_at": minutes_ago(minutes) });
    put(&format!("/v1/channel-orders/till:{number}"), &body)
}

/// Waits until the rows of the view fit.
async fn channels(store: &Store, fits: impl Fn(&Value) -> bool) -> Value {
    let fitting = async {
        loop {
            let reply = store.get("/v1/channels").await;
            if fits(&reply.json()["channels"]) {
                return reply.json()["channels"].take();
            }
            let _ = store.node.read_views().wait_past(reply.index()).await;
        }
    };
    tokio::time::timeout(TIMEOUT, fitting).await.expect("the view fits")
}

#[tokio::test]
async fn faults_are_shown_and_answers_are_not() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    let _idle = token(&store, "idle", "channel", Some("web")).await;
    let office = token(&store, "office", "stock", None).await;
    ok(&store, till(sale(1, "L", 1))).await;
    for request in [
        till(buy(1, 999)),
        till(post("/v1/orders/1/return?dry_run=true", &json!({ "lines": 1 }))),
        office(post("/v1/items", &json!({}))),
        till(sale(2, "L", -60)),
        till(sale(3, "L", -60)),
    ] {
        assert!(store.send(request).await.status.is_client_error());
    }
    let rows = channels(&store, |rows| rows[0]["refusals"][0]["count"] == 2).await;
    assert_eq!(table(&rows, "channel token"), ["town till", "web idle"]);
    assert_eq!(table(&rows[0]["refusals"], "code"), ["invalid"]);
    assert!(rows[0]["last_report_at"].is_string() && rows[1]["last_report_at"].is_null());
    let metrics = store.get("/metrics").await;
    assert!(metrics.text().contains(r#"refusals_total{channel="town",token="till"} 2"#));
}

fn receipt(sku: &str, minutes: i64) -> Value {
    let lines = json!([{ "sku": sku, "quantity": 1 }]);
    json!({ "lines": lines, "already_sold": true, "happened_at": minutes_ago(minutes) })
}

fn batch(orders: &[Value]) -> TestRequest {
    post("/v1/orders/batch", &json!({ "orders": orders, "atomic": false }))
}

#[tokio::test]
async fn each_refused_receipt_counts() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    let office = token(&store, "unnamed", "order", None).await;
    let mut repeated = receipt("L", 1);
    repeated["reference"] = "r".into();
    assert_eq!(store.send(till(post("/v1/orders", &receipt("X", 1)))).await.status, 404);
    let reset_clock = receipt("L", 600_000);
    let orders = [receipt("X", 1), receipt("Y", 1), reset_clock, repeated.clone(), repeated];
    ok(&store, till(batch(&orders))).await;
    let back = json!({ "lines": [{ "sku": "L", "quantity": 9 }], "restock": true });
    assert_eq!(store.send(till(post("/v1/orders/1/return", &back))).await.status, 409);
    ok(&store, office(batch(&[receipt("X", 1)]))).await;
    let rows = channels(&store, |rows| rows[0]["token"] == "unnamed").await;
    let mut refusals = table(&rows[1]["refusals"], "code count");
    refusals.sort();
    assert_eq!(refusals, ["invalid 1", "not_found 3", "wrong_state 1"]);
    assert!(rows[1]["refusals"].to_string().contains(r#"SKU \"Y\""#), "{rows}");
}

#[tokio::test]
async fn shop_that_meets_a_taken_sku_is_shown() {
    let store = lamps().await;
    let shop = token(&store, "north", "shop", Some("north")).await;
    ok(&store, post("/v1/items/1/codes", &json!({ "codes": ["2040"] }))).await;
    let item = json!({ "title": "Pen", "topic": "A", "price_cents": 1, "sku": "2040" });
    assert_eq!(store.send(shop(post("/v1/items", &item))).await.status, 409);
    channels(&store, |rows| rows[0]["refusals"][0]["code"] == "sku_taken").await;
}

#[tokio::test]
async fn refused_late_booking_says_why() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    let policy = json!({ "commit_until_shipped": true, "open_order_limit": 1 });
    let report = json!({ "revision": 1, "lines": [{ "sku": "L1", "quantity": 1 }] });
    let code = post("/v1/items/1/codes", &json!({ "codes": ["L1"] }));
    let report = till(put("/v1/channel-orders/till:1", &report));
    for request in [put("/v1/policy/stock", &policy), buy(1, 1), report, code] {
        ok(&store, request).await;
    }
    let rows = channels(&store, |rows| rows[0]["refusals"][0].is_object()).await;
    assert_eq!(table(&rows[0]["unknown_skus"], "sku item"), ["L1 1"]);
    assert_eq!(rows[0]["refusals"][0]["code"], "late_booking");
    assert!(rows[0]["refusals"][0]["detail"].to_string().contains("order 2"), "{rows}");
}

#[tokio::test]
async fn office_dismisses_waiting_sales() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    for (number, sku) in [(1, "GIFT-1"), (2, "GIFT-2"), (3, "TYPO"), (4, "MUG ")] {
        ok(&store, till(sale(number, sku, 1))).await;
    }
    let dismiss = |query: &str| request("DELETE", &format!("/v1/unknown-skus?{query}"));
    assert_eq!(store.send(till(dismiss("sku=*"))).await.status, 403);
    assert_eq!(store.send(dismiss("token=till")).await.status, 400);
    for (query, orders) in [("sku=*&token=web", 0), ("sku=GIFT-*&token=till", 2), ("sku=MUG", 1)] {
        assert_eq!(ok(&store, dismiss(query)).await["orders"], orders, "{query}");
    }
    assert_eq!(ids(&store, "/v1/orders?unknown_sku=*").await, [3]);
    assert_consistent(&store);
}

#[tokio::test]
async fn stored_refusal_quotes_nothing_personal() {
    let store = lamps().await;
    let shop = token(&store, "north", "shop", Some("north")).await;
    let lines = json!([{ "sku": "L", "quantity": 1 }]);
    for body in [
        json!({ "lines": lines, "reference": "ada@example.com" }),
        json!({ "lines": lines, "metadata": { "ada@example.com": "\n" } }),
        json!({ "lines": lines, "ada@example.com": 1 }),
    ] {
        let refused = store.send(shop(post("/v1/orders", &body))).await;
        assert!(refused.text().contains("ada@"), "the client learns what is wrong: {refused:?}");
    }
    let rows = channels(&store, |rows| rows[0]["refusals"][2].is_object()).await.to_string();
    assert!(!rows.contains("ada@") && rows.contains("for the shop north"), "{rows}");
}

#[tokio::test]
async fn open_store_refuses_ended_and_unknown_tokens() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    assert_eq!(store.send(request("DELETE", "/v1/tokens/till")).await.status, 204);
    assert_eq!(store.get("/v1/channels").await.json()["channels"], json!([]));
    assert_eq!(store.send(till(sale(1, "L", 1))).await.json()["code"], "unauthenticated");
    let rows = channels(&store, |rows| rows[0].is_object()).await;
    assert_eq!(table(&rows, "channel token token_ended"), ["town till true"]);
    for (number, secret) in [(2, "none".to_owned()), (3, format!("pygmy_{:064}", 0))] {
        let mistyped = sale(number, "L", 1).header("authorization", format!("Bearer {secret}"));
        assert_eq!(store.send(mistyped).await.status, 401);
    }
}

#[tokio::test]
async fn code_books_the_waiting_sales() {
    let store = lamps().await;
    let till = token(&store, "till", "channel", Some("town")).await;
    for (number, sku) in [(1, "L1"), (2, "L"), (3, "L1"), (4, "X")] {
        ok(&store, till(sale(number, sku, 1))).await;
    }
    let rows = channels(&store, |_| true).await;
    assert_eq!(table(&rows[0]["unknown_skus"], "sku orders units"), ["L1 2 2", "X 1 1"]);
    assert_eq!(ids(&store, "/v1/orders?unknown_sku=L1&sort=-id").await, [3, 1]);
    assert_eq!(ids(&store, "/v1/orders?unknown_sku=*").await, [1, 3, 4]);
    assert_eq!(store.get("/v1/orders/4").await.json()["unknown_skus"], json!(["X"]));
    ok(&store, post("/v1/items/1/codes", &json!({ "codes": ["L1"] }))).await;
    channels(&store, |rows| rows[0]["unknown_orders"] == 1).await;
    ok(&store, till(sale(1, "L1", 1))).await;
    assert_eq!(units(&store, 1).await[0], 9);
}

#[tokio::test]
async fn sales_have_unpriced_units_apart() {
    let store = lamps().await;
    ok(&store, buy(1, 2)).await;
    let export = async || store.get("/v1/export?what=sales").await.text().to_owned();
    assert!(!export().await.contains("unpriced"));
    ok(&store, sale(1, "L", 1)).await;
    let report = store.get("/v1/sales").await.json();
    assert_eq!(table(&report["totals"], "sold unpriced_sold unpriced_returned"), ["3 1 null"]);
    assert_eq!(report["channel_orders"], 1);
    let lines: Vec<_> = export().await.lines().map(str::to_owned).collect();
    assert!(lines[0].ends_with(",unpriced_sold,unpriced_returned") && lines[1].ends_with(",1,0"));
}

#[tokio::test]
async fn spreadsheet_has_no_amounts_for_unpriced_sales() {
    let store = lamps().await;
    ok(&store, sale(1, "L", 1)).await;
    let sheet = store.get("/v1/export?what=sales&for=spreadsheet").await.text().to_owned();
    assert!(sheet.contains(",1,0,,,,,") && !sheet.contains("0.00"), "{sheet}");
}

#[tokio::test]
async fn catalog_token_follows_items_without_authors() {
    let store = lamps().await;
    let shop = token(&store, "hidden", "channel", Some("hidden")).await;
    let relay = token(&store, "relay", "catalog", None).await;
    let after = store.position().0;
    ok(&store, shop(buy(1, 1))).await;
    let store = store.with_settings(Settings { require_token: true, ..settings() });
    let feed = |query: &str| store.send(relay(get(&format!("/v1/changes?after={after}{query}"))));
    let page = feed("&kinds=item").await;
    assert_eq!(table(&page.json()["changes"], "kind id"), ["item 1"]);
    assert!(!page.text().contains("hidden"));
    for query in ["", "&kinds=item,order", "&kinds=item&kind%73=order", "&kinds=item&channel=a"] {
        feed(query).await.problem(Code::Forbidden, None);
    }
}

#[tokio::test]
async fn item_without_first_stock_loses_earlier_sales() {
    let store = committing().await;
    let item = |sku: &str| json!({ "title": sku, "topic": "A", "sku": sku, "price_cents": 1 });
    let mut sold_out = item("SOLD-OUT");
    sold_out["stock"] = json!(0);
    let file = request("POST", "/v1/import").header("content-type", "text/csv");
    for (id, sku, creation, expected) in [
        (4, "POSTED", post("/v1/items", &item("POSTED")), 8),
        (5, "PUT", put("/v1/items/5", &item("PUT")), 8),
        (6, "ROW", file.body("sku,title,topic,price_cents\nROW,Row,A,1\n"), 8),
        (7, "SOLD-OUT", post("/v1/items", &sold_out), 10),
    ] {
        let sale = json!({ "revision": 1, "lines": [{ "sku": sku, "quantity": 2, "shipped": 2 }] });
        let report = || put(&format!("/v1/channel-orders/till:{id}"), &sale);
        ok(&store, report()).await;
        ok(&store, creation).await;
        // The repetition books the waiting sale, unless the leader has done so.
        assert_eq!(ok(&store, report()).await["unknown_skus"], json!([]));
        let delivery = json!({ "delta": 10, "reason": "received", "happened_at": minutes_ago(60) });
        ok(&store, post(&format!("/v1/items/{id}/stock"), &delivery)).await;
        assert_eq!(units(&store, id).await, [expected, 0, 0, expected], "{sku}");
    }
    assert_consistent(&store);
}

//! Who has done something, that it is booked once, and when it has happened.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::shipping::{committing, count, ids, ok, patch, units};
use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// A body with units of item 1.
pub(super) fn of(quantity: u64, mut fields: Value) -> Value {
    fields["lines"] = json!([{ "item": 1, "quantity": quantity }]);
    fields
}

pub(super) fn minutes_ago(minutes: i64) -> String {
    format!("{:.3}", jiff::Timestamp::now() - jiff::SignedDuration::from_mins(minutes))
}

pub(super) fn till(quantity: u64, at: &str) -> TestRequest {
    let fields = json!({ "already_sold": true, "handed_over": true, "happened_at": at });
    post("/v1/orders", &of(quantity, fields))
}

pub(super) async fn token(
    store: &Store,
    name: &str,
    scope: &str,
    channel: Option<&str>,
) -> impl Fn(TestRequest) -> TestRequest + use<> {
    let body = json!({ "name": name, "scopes": [scope], "channel": channel, "location": "any" });
    let created = ok(store, post("/v1/tokens", &body)).await;
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    move |request| request.header("authorization", &bearer)
}

/// Some fields of each row, separated by spaces.
pub(super) fn table(rows: &Value, fields: &str) -> Vec<String> {
    let cells =
        |row: &Value| fields.split(' ').map(|name| row[name].to_string()).collect::<Vec<_>>();
    rows.as_array().unwrap().iter().map(|row| cells(row).join(" ").replace('"', "")).collect()
}

#[tokio::test]
async fn books_name_actor_and_channel() {
    let store = committing().await;
    let (web, ada) = (
        token(&store, "shop", "checkout", Some("web")).await,
        token(&store, "ada", "admin", None).await,
    );
    let after = store.position().0;
    ok(&store, web(post("/v1/reservations", &of(2, json!({}))))).await;
    ok(&store, web(request("POST", "/v1/reservations/1/confirm"))).await;
    let import = request("POST", "/v1/import?stock=set").header("content-type", "text/csv");
    ok(&store, ada(import.body("id,stock\n1,1\n"))).await;
    assert_eq!(
        ok(&store, ada(request("POST", "/v1/orders/1/cancel"))).await["cancel_actor"],
        "ada"
    );
    let feed = format!("/v1/changes?after={after}&kinds=order&channel=web");
    for (path, list, fields, rows) in [
        ("/v1/items/1/ledger?actor=ada", "rows", "delta channel", &["2 web", "-9 null"][..]),
        ("/v1/items/1/ledger?channel=web", "rows", "delta actor", &["2 ada", "-2 shop"]),
        ("/v1/journal?channel=web", "rows", "kind actor", &["sale shop", "cancellation ada"]),
        ("/v1/journal/days?actor=ada", "days", "amount_cents", &["-200"]),
        ("/v1/orders?actor=shop", "orders", "id channel", &["1 web"]),
        ("/v1/orders?channel=town", "orders", "id", &[]),
        (&feed, "changes", "event actor", &["placed shop", "waiting ada", "cancelled ada"]),
    ] {
        assert_eq!(table(&store.get(path).await.json()[list], fields), rows, "{path}");
    }
    for what in ["orders", "journal", "ledger"] {
        let file = store.get(&format!("/v1/export?what={what}&actor=shop")).await;
        let [header, row] = file.text().lines().collect::<Vec<_>>()[..] else { panic!("{what}") };
        assert!(header.ends_with(",actor,channel,happened_at") && row.ends_with(",shop,web,"));
    }
}

#[tokio::test]
async fn ledger_can_leave_out_sales() {
    let store = committing().await;
    for request in [buy(1, 1), count(1, 7), buy(1, 2)] {
        ok(&store, request).await;
    }
    let path = "/v1/items/1/ledger?sales=false&limit=1";
    let first = store.get(path).await.json();
    assert_eq!(table(&first["rows"], "delta reason"), ["-3 count"]);
    let cursor = first["next_cursor"].as_str().unwrap();
    let last = store.get(&format!("{path}&cursor={cursor}")).await.json();
    assert_eq!(table(&last["rows"], "delta reason"), ["10 received"]);
    assert!(last["next_cursor"].is_null());
}

#[tokio::test]
async fn imported_order_keeps_its_channel() {
    let store = committing().await;
    let lines = json!([{ "item": 1, "quantity": 2, "unit_price_cents": 100 }]);
    let order =
        json!({ "number": "1", "placed_at": minutes_ago(9), "channel": "ebay", "lines": lines });
    ok(&store, post("/v1/orders/import", &json!({ "orders": [order] }))).await;
    ok(&store, post("/v1/orders/1/refund", &json!({ "refund_cents": 5 }))).await;
    let journal = store.get("/v1/journal?channel=ebay").await.json();
    assert_eq!(table(&journal["rows"], "amount_cents"), ["200", "-5"]);
    let feed = store.get("/v1/changes?after=0&channel=ebay").await.json();
    assert_eq!(table(&feed["changes"], "event"), ["imported", "refunded"]);
}

/// Imports the receipt 1 of a day, and returns the created and the refused orders.
async fn import_receipt(
    store: &Store,
    (channel, time, is_refunded): (Option<&str>, &str, bool),
    numbers_repeat: bool,
) -> Value {
    let refund = is_refunded.then(|| json!({ "at": "2025-02-09T10:00:00Z", "refund_cents": 5 }));
    let order = json!({
        "number": "1", "placed_at": format!("2025-02-02T{time}:00Z"), "channel": channel,
        "lines": [{ "item": 1, "quantity": 1, "unit_price_cents": 100 }],
        "refunds": refund.as_slice(),
    });
    let body = json!({ "orders": [order], "numbers_repeat": numbers_repeat });
    let reply = ok(store, post("/v1/orders/import", &body)).await;
    json!([reply["created"], reply["refused"]])
}

#[tokio::test]
async fn imports_of_two_channels_can_share_numbers() {
    for channel_of_refund in [Some("north"), None] {
        let store = committing().await;
        for (receipt, numbers_repeat, expected) in [
            ((Some("north"), "10:00", false), false, [1, 0]),
            ((Some("typo"), "10:00", false), false, [0, 1]),
            ((Some("typo"), "10:00", false), true, [0, 1]),
            ((Some("south"), "12:15", false), false, [0, 1]),
            ((Some("south"), "12:07", false), true, [1, 0]),
            ((Some("south"), "12:07", false), false, [0, 0]),
            ((channel_of_refund, "10:00", true), false, [1, 0]),
            ((Some("north"), "10:00", true), true, [0, 0]),
        ] {
            let counts = import_receipt(&store, receipt, numbers_repeat).await;
            assert_eq!(counts, json!(expected), "{receipt:?} {numbers_repeat}");
        }
        let rows = table(&store.get("/v1/journal").await.json()["rows"], "amount_cents channel");
        assert_eq!(rows, ["100 north", "100 south", "-5 north"]);
    }
}

#[tokio::test]
async fn refund_in_other_channel_is_booked_once() {
    let store = Store::start().await;
    import_receipt(&store, (Some("web"), "10:00", false), false).await;
    let at = "2025-02-09T10:00:00Z";
    let note = json!({
        "number": "1", "placed_at": at, "channel": "town", "credit_note": true,
        "lines": [{ "title": "Refund", "quantity": 1, "unit_price_cents": 0 }],
        "refunds": [{ "at": at, "refund_cents": 5 }],
    });
    ok(&store, post("/v1/orders/import", &json!({ "orders": [note] }))).await;
    for numbers_repeat in [false, true] {
        import_receipt(&store, (Some("web"), "10:00", true), numbers_repeat).await;
    }
    let rows = table(&store.get("/v1/journal").await.json()["rows"], "amount_cents channel");
    assert_eq!(rows, ["100 web", "-5 town"]);
}

#[tokio::test]
async fn reported_receipt_blocks_no_other_channel() {
    let store = Store::start().await;
    ok(&store, post("/v1/orders", &of(1, json!({ "reference": "1", "channel": "town" })))).await;
    for (channel, numbers_repeat, expected) in
        [("town", true, [0, 1]), ("south", false, [0, 1]), ("south", true, [1, 0])]
    {
        let counts = import_receipt(&store, (Some(channel), "10:00", false), numbers_repeat).await;
        assert_eq!(counts, json!(expected), "{channel} {numbers_repeat}");
    }
}

#[tokio::test]
async fn repeated_file_changes_nothing() {
    let store = committing().await;
    ok(&store, buy(1, 6)).await;
    let file = [
        ("/v1/orders/1/ship", of(3, json!({}))),
        ("/v1/orders/1/return", of(1, json!({ "restock": true }))),
        ("/v1/orders/1/refund", json!({ "refund_cents": 5 })),
        ("/v1/orders/1/cancel", of(1, json!({}))),
        ("/v1/orders/1/cancel", json!({})),
        ("/v1/orders", of(1, json!({ "already_sold": true }))),
        ("/v1/returns", of(1, json!({ "restock": true, "refund_cents": 80 }))),
        ("/v1/items/1/stock", json!({ "delta": 4, "reason": "received" })),
        ("/v1/items/1/stock", json!({ "delta": -1, "reason": "damaged" })),
        ("/v1/items/1/stock", json!({ "set": 12, "reason": "count" })),
    ];
    for code in [Value::Null, json!("reference_taken")] {
        for (path, mut body) in file.clone() {
            (body["reference"], body["unique_reference"]) = (json!("receipt 1"), json!(true));
            assert_eq!(store.send(post(path, &body)).await.json()["code"], code, "{path} {body}");
        }
        assert_eq!(units(&store, 1).await, [12, 1, 0, 11]);
        let rows = table(&store.get("/v1/journal").await.json()["rows"], "amount_cents");
        assert_eq!(rows, ["600", "-100", "-5", "-100", "-200", "100", "-80"]);
    }
}

#[tokio::test]
async fn sale_before_count_leaves_shelf_alone() {
    let (store, at) = (committing().await, minutes_ago(60));
    ok(&store, count(1, 7)).await;
    ok(&store, till(2, &at)).await;
    assert_eq!(units(&store, 1).await, [7, 0, 0, 7]);
    let ledger = store.get("/v1/items/1/ledger").await.json();
    assert_eq!(
        table(&ledger["rows"], "delta reason order"),
        ["-2 sold 1", "2 count 1", "-3 count null", "10 received null"]
    );
    let row = &store.get("/v1/journal").await.json()["rows"][0];
    assert!(row["happened_at"] == at && row["at"].as_str() > Some(&at), "{row}");
}

#[tokio::test]
async fn count_absorbs_no_sale_of_counted_goods() {
    for store in [Store::start().await, committing().await] {
        let at = minutes_ago(60);
        ok(&store, count(1, 7)).await;
        ok(&store, post("/v1/orders", &of(2, json!({ "already_sold": true, "happened_at": at }))))
            .await;
        assert_eq!(units(&store, 1).await[3], 5);
        ok(&store, post("/v1/orders/1/cancel", &json!({ "happened_at": at }))).await;
        assert_eq!(units(&store, 1).await, [7, 0, 0, 7]);
    }
}

/// The delivery has served a back-order, whose units have left with no record of their own.
#[tokio::test]
async fn late_count_keeps_served_backorder() {
    let (store, at) = (Store::start().await, minutes_ago(1));
    ok(&store, patch("/v1/items/3", &json!({ "backorder_limit": 5 }))).await;
    ok(&store, buy(3, 2)).await;
    ok(&store, post("/v1/items/3/stock", &json!({ "delta": 6, "reason": "received" }))).await;
    let body = json!({ "set": 0, "reason": "count", "happened_at": at });
    assert_eq!(ok(&store, post("/v1/items/3/stock", &body)).await["on_hand"], 4);
}

#[tokio::test]
async fn impossible_time_is_refused() {
    let store = committing().await;
    ok(&store, buy(1, 1)).await;
    let old_count = json!({ "set": 1, "reason": "count", "happened_at": minutes_ago(60_000) });
    for (request, why) in [
        (till(1, &minutes_ago(-60)), "in the future"),
        (till(1, "1970-01-01T00:00:00Z"), "at most 366"),
        (till(1, "2026-12-18T09:30:00"), "with its offset"),
        (post("/v1/orders", &of(1, json!({ "happened_at": minutes_ago(1) }))), "already_sold"),
        (post("/v1/orders/1/ship", &json!({ "happened_at": minutes_ago(60) })), "before the sale"),
        (post("/v1/items/1/stock", &old_count), "at most 31"),
    ] {
        let problem = store.send(request).await.problem(Code::Invalid, NOT_APPLIED);
        assert!(
            problem.detail.contains(why) && problem.errors[0].pointer == "/happened_at",
            "{problem:?}"
        );
    }
    let order = ok(&store, till(1, &minutes_ago(-2))).await;
    assert_eq!(order["happened_at"], order["placed_at"], "a clock may be a little fast");
}

#[tokio::test]
async fn paid_order_keeps_place_before_newer_cart() {
    let store = committing().await;
    for _ in 0..3 {
        ok(&store, post("/v1/reservations", &of(1, json!({})))).await;
    }
    ok(&store, count(1, 1)).await;
    ok(&store, request("POST", "/v1/reservations/2/confirm")).await;
    ok(&store, request("DELETE", "/v1/reservations/1")).await;
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready").await, [1]);
    assert_eq!(ids(&store, "/v1/reservations?short=true").await, [3]);
}

#[tokio::test]
async fn unship_gives_taken_unit_back() {
    let store = committing().await;
    for request in [buy(1, 1), buy(1, 1), count(1, 1)] {
        ok(&store, request).await;
    }
    let shipped = ok(&store, post("/v1/orders/2/ship", &json!({ "already_shipped": true }))).await;
    ok(&store, post("/v1/orders/2/unship", &json!({ "shipment": shipped["version"] }))).await;
    assert_eq!(ids(&store, "/v1/orders?fulfillment=ready").await, [1]);
}

#[tokio::test]
async fn cancellation_keeps_reduction_and_fee() {
    let store = committing().await;
    let change = |id: u64, kind: &str, body| post(&format!("/v1/orders/{id}/{kind}"), &body);
    for (id, cents) in [(1, 20), (2, 100)] {
        ok(&store, buy(1, 2)).await;
        ok(&store, change(id, "ship", of(1, json!({})))).await;
        ok(&store, change(id, "refund", of(1, json!({ "refund_cents": cents })))).await;
    }
    assert_eq!(ok(&store, change(1, "cancel", of(1, json!({})))).await["refunded_cents"], 120);
    let unclear = store.send(change(2, "cancel", json!({}))).await;
    assert_eq!(unclear.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/refund_cents");
    ok(&store, change(2, "cancel", json!({ "refund_cents": 100 }))).await;
    ok(&store, buy(1, 2)).await;
    ok(&store, change(3, "cancel", of(1, json!({ "refund_cents": 75 })))).await;
    assert_eq!(ok(&store, change(3, "cancel", json!({}))).await["cancel_refund_cents"], 100);
}

#[tokio::test]
async fn both_skus_name_line_of_renamed_item() {
    let store = committing().await;
    let rename = |sku| patch("/v1/items/1", &json!({ "sku": sku }));
    for request in [rename("VASE"), buy(1, 2), rename("VASE-1")] {
        ok(&store, request).await;
    }
    for sku in ["VASE", "VASE-1"] {
        let lines = json!([{ "sku": sku, "quantity": 1 }]);
        ok(&store, post("/v1/orders/1/ship", &json!({ "lines": lines }))).await;
    }
    assert_eq!(units(&store, 1).await, [8, 0, 0, 8]);
}

#[tokio::test]
async fn import_refuses_sale_that_was_reported() {
    let store = Store::start().await;
    ok(&store, post("/v1/orders", &of(1, json!({ "reference": "M-1" })))).await;
    for (cents, dry_run, refused) in [(100, true, 1), (100, false, 1), (999, false, 0)] {
        let lines = [json!({ "item": 1, "quantity": 1, "unit_price_cents": cents })];
        let orders = [json!({ "number": "M-1", "placed_at": "2019-05-02", "lines": lines })];
        let path = format!("/v1/orders/import?dry_run={dry_run}");
        assert_eq!(ok(&store, post(&path, &json!({ "orders": orders }))).await["refused"], refused);
    }
}

#[tokio::test]
async fn return_without_order_is_no_new_sale() {
    let store = Store::start().await;
    let path = format!("/v1/changes?kinds=order&after={}", store.position().0);
    ok(&store, post("/v1/returns", &of(1, json!({ "restock": true, "refund_cents": 80 })))).await;
    assert_eq!(
        table(&store.get(&path).await.json()["changes"], "what event"),
        ["changed credited"]
    );
    store.send(request("POST", "/v1/orders/1/cancel")).await.problem(Code::WrongState, NOT_APPLIED);
    assert_eq!(store.get("/v1/items/1/ledger").await.json()["rows"][0]["order"], 1);
}

#[tokio::test]
async fn edit_with_unchanged_stock_is_no_count() {
    let store = committing().await;
    let item = json!({ "title": "New", "topic": "A", "price_cents": 120, "stock": 10 });
    let import = request("POST", "/v1/import?stock=set").header("content-type", "text/csv");
    for request in [
        put("/v1/items/1", &item),
        import.body("id,price,stock\n1,1.30,10\n"),
        till(2, &minutes_ago(1)),
    ] {
        ok(&store, request).await;
    }
    assert_eq!(units(&store, 1).await, [8, 0, 0, 8]);
}

#[tokio::test]
async fn receipt_may_have_number_of_web_order() {
    let store = committing().await;
    ok(&store, post("/v1/orders", &of(1, json!({ "reference": "1001" })))).await;
    let mut receipt = of(1, json!({ "reference": "1001", "unique_reference": true }));
    (receipt["already_sold"], receipt["channel"]) = (json!(true), json!("town"));
    assert_eq!(ok(&store, post("/v1/orders", &receipt)).await["id"], 2);
}

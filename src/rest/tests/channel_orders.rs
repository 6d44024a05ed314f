//! The two calls for orders that another system keeps.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{NOT_APPLIED, assert_consistent, clothes, rows, some},
    facts::{minutes_ago, of, table, till, token},
    shipping::{count, ids, ok, patch, units},
};
use crate::fixtures::store::{TestRequest, buy, post, put, request};

const PATH: &str = "/v1/channel-orders/north:7";

fn hold(lines: &Value) -> TestRequest {
    put(&format!("{PATH}/hold"), &json!({ "lines": lines }))
}

fn state(revision: u64, sku: &str, [quantity, shipped, back]: [u64; 3]) -> Value {
    let line = json!({ "sku": sku, "quantity": quantity, "shipped": shipped, "restocked": back });
    json!({ "revision": revision, "lines": [line] })
}

fn report(revision: u64, numbers: [u64; 3]) -> TestRequest {
    put(PATH, &state(revision, "M", numbers))
}

#[tokio::test]
async fn hold_reserves_what_the_order_lacks() {
    let store = clothes().await;
    for (request, expected) in [
        (hold(&some("M", 2)), [10, 0, 2, 8]),
        (hold(&some("M", 4)), [10, 0, 4, 6]),
        (report(1, [3, 0, 0]), [10, 3, 1, 6]),
        (hold(&some("M", 5)), [10, 3, 2, 5]),
        (report(2, [5, 2, 1]), [9, 3, 0, 6]),
        (hold(&some("M", 5)), [9, 3, 0, 6]),
        (hold(&some("M", 6)), [9, 3, 1, 5]),
        (hold(&json!([])), [9, 3, 0, 6]),
    ] {
        ok(&store, request).await;
        assert_eq!(units(&store, 1).await, expected);
    }
    let refused = store.send(hold(&json!([some("M", 5)[0], some("L", 11)[0]]))).await;
    assert_eq!(table(&json!([refused.json()]), "code line"), ["out_of_stock 1"]);
    assert_eq!(
        rows(&store, "/v1/items/1/ledger?limit=3", "delta reason reference").await,
        ["1 returned north:7", "-2 sold north:7", "-3 sold north:7"]
    );
    assert!(rows(&store, "/v1/journal", "id").await.is_empty());
    assert_eq!(rows(&store, "/v1/sales", "sku sold returned").await, ["M 5 1"]);
    assert_consistent(&store);
}

fn wait_for(reference: &str, quantity: u64, backorder: Option<bool>) -> TestRequest {
    let line = json!({ "sku": "M", "quantity": quantity, "backorder": backorder });
    put(&format!("/v1/channel-orders/{reference}/hold"), &json!({ "lines": [line] }))
}

#[tokio::test]
async fn back_order_of_one_hold_opens_no_other() {
    let store = clothes().await;
    ok(&store, wait_for("first", 9, Some(true))).await;
    for quantity in [3, 4] {
        let held = ok(&store, wait_for("north:7", quantity, Some(true))).await;
        assert_eq!(held["reservation"]["lines"][0]["backordered"], quantity - 1);
    }
    for backorder in [None, Some(false)] {
        store.send(wait_for("other", 1, backorder)).await.problem(Code::OutOfStock, NOT_APPLIED);
    }
    ok(&store, wait_for("first", 9, Some(false))).await;
    store.send(wait_for("north:7", 4, Some(false))).await.problem(Code::OutOfStock, NOT_APPLIED);
    assert_eq!(ok(&store, report(1, [4, 0, 0])).await["lines"][0]["waiting"], 3);
    ok(&store, wait_for("first", 9, Some(false))).await;
    assert_consistent(&store);
}

#[tokio::test]
async fn limit_of_item_binds_an_accepting_line() {
    let store = clothes().await;
    ok(&store, patch("/v1/items/1", &json!({ "backorder_limit": 2 }))).await;
    for (quantity, backorder) in [(11, false), (13, true)] {
        let refused = store.send(wait_for("a", quantity, Some(backorder))).await;
        refused.problem(Code::OutOfStock, NOT_APPLIED);
        ok(&store, wait_for("a", quantity - 1, Some(backorder))).await;
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn revision_that_has_wrapped_is_refused() {
    let store = clothes().await;
    store.send(report(u64::MAX, [1, 0, 0])).await.problem(Code::Invalid, NOT_APPLIED);
    ok(&store, report(u64::MAX / 2, [1, 0, 0])).await;
}

#[tokio::test]
async fn hold_names_its_old_and_new_items() {
    let store = clothes().await;
    let none = json!([]);
    for (lines, items) in [(&some("M", 2), "1"), (&some("L", 1), "1,2"), (&none, "2"), (&none, "")]
    {
        assert_eq!(store.send(hold(lines)).await.headers["pygmy-items"], items);
    }
}

#[tokio::test]
async fn lost_units_refuse_hold_but_no_report() {
    let store = clothes().await;
    ok(&store, hold(&some("M", 2))).await;
    ok(&store, till(9, &minutes_ago(-1))).await;
    store.send(hold(&some("M", 2))).await.problem(Code::OutOfStock, NOT_APPLIED);
    assert_eq!(ok(&store, report(1, [2, 0, 0])).await["lines"][0]["waiting"], 1);
    assert_eq!(ids(&store, "/v1/orders?fulfillment=waiting").await, [2]);
    assert_consistent(&store);
}

#[tokio::test]
async fn only_higher_revision_changes_the_order() {
    let store = clothes().await;
    let stored = ok(&store, report(2, [3, 0, 0])).await;
    let split = json!({ "revision": 2, "lines": [some("M", 1)[0], some("M", 2)[0]] });
    assert_eq!(ok(&store, report(1, [9, 9, 0])).await["lines"], stored["lines"]);
    for again in [put(PATH, &split), request("GET", PATH)] {
        let again = ok(&store, again).await;
        assert_eq!([&again["revision"], &again["lines"]], [&stored["revision"], &stored["lines"]]);
    }
    assert_eq!(store.send(report(2, [4, 0, 0])).await.json()["code"], "revision_conflict");
    store.send(report(3, [1, 2, 0])).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(units(&store, 1).await, [10, 3, 0, 7]);
}

#[tokio::test]
async fn cancellation_before_its_sale_books_nothing() {
    let store = clothes().await;
    ok(&store, put(PATH, &json!({ "revision": 2, "lines": [] }))).await;
    ok(&store, report(1, [3, 0, 0])).await;
    assert_eq!(units(&store, 1).await, [10, 0, 0, 10]);
    assert!(ids(&store, "/v1/orders").await.is_empty());
}

#[tokio::test]
async fn other_routes_change_no_units() {
    let store = clothes().await;
    ok(&store, hold(&some("M", 3))).await;
    ok(&store, report(1, [2, 1, 0])).await;
    for request in [
        post("/v1/orders/1/ship", &json!({})),
        post("/v1/orders/1/cancel", &json!({})),
        post("/v1/orders/1/return", &of(1, json!({ "restock": true }))),
        post("/v1/orders/1/edit", &json!({ "add": some("L", 1) })),
        patch("/v1/orders/1", &json!({ "reference": null })),
        post("/v1/reservations/1/confirm", &json!({})),
    ] {
        store.send(request).await.problem(Code::WrongState, NOT_APPLIED);
    }
    let order = ok(&store, patch("/v1/orders/1", &json!({ "label": "seen" }))).await;
    assert_eq!(table(&order["lines"], "sku quantity shipped to_ship"), ["M 2 1 1"]);
    assert!(ids(&store, "/v1/orders?fulfillment=ready").await.is_empty());
}

#[tokio::test]
async fn line_follows_renamed_new_and_deleted_item() {
    let store = clothes().await;
    let send = |revision, sku, numbers| put(PATH, &state(revision, sku, numbers));
    assert_eq!(ok(&store, send(1, "XL", [3, 1, 0])).await["unknown_skus"], json!(["XL"]));
    assert_eq!(table(&store.get("/v1/orders/1").await.json()["lines"], "item sku"), ["0 XL"]);
    let item = json!({ "title": "XL", "topic": "A", "sku": "XL", "price_cents": 5, "stock": 4 });
    ok(&store, put("/v1/items/99", &item)).await;
    ok(&store, hold(&some("XL", 3))).await;
    assert_eq!(units(&store, 99).await, [4, 2, 0, 2]);
    ok(&store, send(1, "XL", [3, 1, 0])).await;
    assert_eq!(units(&store, 99).await, [4, 2, 0, 2]);
    ok(&store, patch("/v1/items/99", &json!({ "sku": "XXL" }))).await;
    ok(&store, send(3, "XL", [3, 2, 0])).await;
    ok(&store, send(4, "XXL", [3, 3, 0])).await;
    assert_eq!(units(&store, 99).await, [2, 0, 0, 2]);
    assert_eq!(rows(&store, "/v1/sales", "sku available").await, ["XXL 2"]);
    assert!(store.send(request("DELETE", "/v1/items/99")).await.status.is_success());
    assert_eq!(ok(&store, send(5, "XXL", [3, 3, 1])).await["unknown_skus"], json!(["XXL"]));
    assert_consistent(&store);
}

#[tokio::test]
async fn count_has_seen_units_of_late_report() {
    let store = clothes().await;
    ok(&store, count(1, 8)).await;
    let mut late = state(1, "M", [2, 2, 0]);
    late["happened_at"] = minutes_ago(5).into();
    ok(&store, put(PATH, &late)).await;
    assert_eq!(units(&store, 1).await, [8, 0, 0, 8]);
    assert_consistent(&store);
}

#[tokio::test]
async fn reported_units_queue_from_their_report() {
    let store = clothes().await;
    for request in [report(1, [1, 0, 0]), buy(1, 1), report(2, [2, 0, 0]), count(1, 2)] {
        ok(&store, request).await;
    }
    assert_eq!(ids(&store, "/v1/orders?fulfillment=waiting").await, [1]);
    ok(&store, count(1, 1)).await;
    assert_eq!(store.get(PATH).await.json()["lines"][0]["waiting"], 1);
}

#[tokio::test]
async fn foreign_reference_is_refused() {
    let store = clothes().await;
    let north = token(&store, "north", "channel", Some("north")).await;
    let south = token(&store, "south", "order", Some("south")).await;
    let town = token(&store, "town", "channel", Some("town")).await;
    for own in [hold(&some("M", 1)), report(1, [1, 0, 0])] {
        ok(&store, north(own)).await;
        for foreign in
            [south(report(9, [5, 0, 0])), town(report(9, [5, 0, 0])), town(hold(&json!([])))]
        {
            assert_eq!(store.send(foreign).await.json()["code"], "reference_reused");
        }
    }
    assert_eq!(store.send(town(request("GET", PATH))).await.status, 404);
    ok(&store, post("/v1/orders", &of(1, json!({ "reference": "web" })))).await;
    let refused = store.send(put("/v1/channel-orders/web", &state(1, "M", [1, 0, 0]))).await;
    assert_eq!(refused.json()["code"], "reference_reused");
    assert_eq!(units(&store, 1).await, [10, 2, 0, 8]);
}

#[tokio::test]
async fn sku_renamed_during_payment_is_booked() {
    let store = clothes().await;
    let rename = patch("/v1/items/1", &json!({ "sku": "N" }));
    for request in [hold(&some("M", 2)), rename, hold(&some("M", 2)), report(1, [2, 0, 0])] {
        ok(&store, request).await;
    }
    assert_eq!(units(&store, 1).await, [10, 2, 0, 8]);
}

#[tokio::test]
async fn order_without_customer_stays_within_limit() {
    let store = clothes().await;
    ok(&store, patch("/v1/items/1", &json!({ "customer_limit": 2 }))).await;
    ok(&store, report(1, [2, 2, 1])).await;
    ok(&store, hold(&some("M", 3))).await;
    let refused = store.send(hold(&json!([some("L", 1)[0], some("M", 4)[0]]))).await;
    assert_eq!(table(&json!([refused.json()]), "code line"), ["customer_limit_exceeded 1"]);
}

#[tokio::test]
async fn ledger_without_sales_omits_channel_orders() {
    let store = clothes().await;
    ok(&store, count(1, 9)).await;
    ok(&store, report(1, [2, 2, 0])).await;
    let path = "/v1/items/1/ledger?sales=false&limit=1";
    assert_eq!(rows(&store, path, "reason delta").await, ["count -1"]);
}

#[tokio::test]
async fn foreign_reference_is_never_called_booked() {
    let store = clothes().await;
    let north = token(&store, "north", "channel", Some("north")).await;
    let town = token(&store, "town", "channel", Some("town")).await;
    ok(&store, north(report(1, [1, 0, 0]))).await;
    ok(&store, town(post("/v1/orders", &of(1, json!({ "reference": "web" }))))).await;
    for path in [PATH, "/v1/channel-orders/web"] {
        for at in [None, Some(minutes_ago(1))] {
            let mut body = state(2, "L", [1, 1, 0]);
            body["created_at"] = at.into();
            let reply = store.send(town(put(path, &body))).await;
            assert_eq!(reply.json()["code"], "reference_reused");
            assert!(!reply.text().contains("booked"), "{}", reply.text());
        }
    }
}

#[tokio::test]
async fn second_till_cannot_undo_receipt() {
    let (store, [first, second]) = (clothes().await, [20, 10].map(minutes_ago));
    let receipt = |revision, sku, created_at: &str| {
        let mut body = state(revision, sku, [2, 2, 0]);
        body["created_at"] = created_at.into();
        put(PATH, &body)
    };
    assert_eq!(ok(&store, receipt(2, "M", &first)).await["created_at"], first);
    let cart = json!({ "lines": some("M", 1), "created_at": second });
    let reports = [1, 2, 3].map(|revision| receipt(revision, "L", &second));
    for other in reports.into_iter().chain([put(&format!("{PATH}/hold"), &cart)]) {
        assert_eq!(store.send(other).await.json()["code"], "reference_reused");
    }
    assert_eq!([units(&store, 1).await, units(&store, 2).await], [[8, 0, 0, 8], [10, 0, 0, 10]]);
    assert_eq!(ok(&store, report(3, [2, 2, 1])).await["created_at"], first);
    let conflict = store.send(report(3, [1, 1, 0])).await;
    assert!(conflict.text().contains("a reference of its own"), "{}", conflict.text());
}

#[tokio::test]
async fn wrong_times_name_their_fields() {
    let mut body = state(1, "M", [1, 1, 0]);
    (body["created_at"], body["lines"][0]["happened_at"]) = ("today".into(), "9:30".into());
    let refused = clothes().await.send(put(PATH, &body)).await.json();
    assert_eq!(table(&refused["errors"], "pointer"), ["/lines/0/happened_at", "/created_at"]);
}

/// Holds and reports bypass the router, and must read a path as it does for `GET`.
#[tokio::test]
async fn encoded_reference_names_one_order() {
    let store = clothes().await;
    let (lines, paid) = (json!({ "lines": some("M", 1) }), state(1, "M", [1, 0, 0]));
    for (encoded, text) in [("a%2Fb+%C3%A4%25", "a/b+\u{e4}%"), ("hold", "hold"), ("7%", "7%")] {
        let path = format!("/v1/channel-orders/{encoded}");
        for call in [put(&format!("{path}/hold"), &lines), put(&path, &paid)] {
            assert_eq!(store.send(call).await.json()["reference"], text);
        }
        assert_eq!(store.send(request("GET", &path)).await.json()["reference"], text);
    }
    let paths = ["%FF", "%FF/hold", "", "a/", "a/hold/", "a/other"];
    let codes = ["malformed", "malformed", "not_found", "not_found", "not_found", "not_found"];
    for (path, code) in paths.into_iter().zip(codes) {
        let refused = store.send(put(&format!("/v1/channel-orders/{path}"), &paid)).await.json();
        assert_eq!([&refused["code"], &refused["outcome"]], [code, "not_applied"], "{path}");
    }
    assert_eq!(units(&store, 1).await, [10, 3, 0, 7]);
}

/// A reinstalled till sells other goods under the number of a receipt for 2 of `M`.
#[tokio::test]
async fn reused_receipt_number_is_refused() {
    let store = clothes().await;
    ok(&store, report(5, [2, 2, 0])).await;
    let other_sale = |revision| put(PATH, &state(revision, "L", [4, 4, 0]));
    for request in [other_sale(1), other_sale(9), hold(&some("L", 4))] {
        assert_eq!(store.send(request).await.json()["code"], "reference_reused");
    }
    assert_eq!([units(&store, 1).await[0], units(&store, 2).await[0]], [8, 10]);

    let mut exchange = state(6, "L", [4, 4, 0]);
    exchange["lines"].as_array_mut().unwrap().push(json!({ "sku": "M", "quantity": 0 }));
    ok(&store, put(PATH, &exchange)).await;
    assert_eq!([units(&store, 1).await[0], units(&store, 2).await[0]], [10, 6]);
    ok(&store, put(PATH, &json!({ "revision": 7, "lines": [] }))).await;
    assert_eq!(units(&store, 2).await[0], 10);
}

#[tokio::test]
async fn created_at_allows_any_change_of_goods() {
    let store = clothes().await;
    let dated = |mut body: Value| {
        body["created_at"] = json!("2027-01-04T09:12:44Z");
        body
    };
    ok(&store, put(PATH, &dated(state(1, "M", [2, 2, 0])))).await;
    ok(&store, put(PATH, &dated(state(2, "L", [10, 10, 0])))).await;
    ok(&store, put(&format!("{PATH}/hold"), &dated(json!({ "lines": some("L", 10) })))).await;
    assert_eq!([units(&store, 1).await[0], units(&store, 2).await[0]], [10, 0]);
}

#[tokio::test]
async fn hold_of_finished_order_needs_stock() {
    let store = clothes().await;
    ok(&store, report(1, [10, 0, 0])).await;
    // The order has these units.
    ok(&store, hold(&some("M", 10))).await;
    ok(&store, report(2, [10, 10, 0])).await;
    assert_eq!(store.send(hold(&some("M", 1))).await.json()["code"], "reference_reused");
    ok(&store, hold(&json!([]))).await;
    ok(&store, count(1, 10)).await;
    ok(&store, hold(&some("M", 10))).await;
}

/// The revisions of a restored shop have fallen back.
#[tokio::test]
async fn ignored_report_says_so_and_is_counted() {
    let store = clothes().await;
    ok(&store, report(3, [2, 0, 0])).await;
    for repetition in [report(3, [2, 0, 0]), report(1, [2, 0, 0])] {
        assert_eq!(ok(&store, repetition).await["status"], "booked");
    }
    let cancellation = ok(&store, report(2, [0, 0, 0])).await;
    assert_eq!(table(&json!([cancellation]), "status revision"), ["superseded 3"]);
    assert_eq!(units(&store, 1).await, [10, 2, 0, 8]);
    let channels = store.get("/v1/channels").await.json();
    assert_eq!(channels["channels"][0]["ignored_reports"]["count"], 1);
    assert_consistent(&store);
}

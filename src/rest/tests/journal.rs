//! Refunds and their taxes, and `/v1/journal`.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::shipping::{ok, patch};
use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn give_back(line: u32) -> TestRequest {
    let lines = json!([{ "line": line, "quantity": 1 }]);
    post("/v1/orders/1/return", &json!({ "lines": lines, "restock": true }))
}

/// Identity, amount and tax of each row, read two at a time.
async fn rows(store: &Store) -> Value {
    let (mut rows, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(text) = cursor {
        let page = store.get(&format!("/v1/journal?limit=2&cursor={text}")).await.json();
        let shown = page["rows"].as_array().unwrap().iter();
        rows.extend(shown.map(|row| json!([row["id"], row["amount_cents"], row["tax_cents"]])));
        cursor = page["next_cursor"].as_str().map(str::to_owned);
    }
    rows.into()
}

#[tokio::test]
async fn each_payment_is_row_with_own_tax() {
    let store = Store::start().await;
    let line = |item, tax| {
        json!({
            "item": item, "quantity": 1, "unit_price_cents": 10_000, "tax_cents": tax,
        })
    };
    let sale =
        json!({ "lines": [line(1, 0), line(2, 2000)], "shipping_cents": 500, "tax_cents": 2100 });
    ok(&store, post("/v1/orders", &sale)).await;
    let first = ok(&store, give_back(0).key("k")).await;
    let refund =
        |cents| post("/v1/orders/1/return", &json!({ "refund_cents": cents, "tax_cents": 50 }));
    ok(&store, refund(300)).await;
    store.send(refund(12_301)).await.problem(Code::Invalid, NOT_APPLIED);
    let cancelled = ok(&store, request("POST", "/v1/orders/1/cancel")).await;
    assert_eq!(
        (&cancelled["refunded_cents"], &cancelled["cancel_refund_cents"]),
        (&json!(10_300), &json!(12_300))
    );
    assert_eq!(ok(&store, give_back(0).key("k")).await, first);
    assert_eq!(first["returns"][0]["id"], "return-1-1");
    let expected = json!([
        ["sale-1", 22_600, 2100],
        ["return-1-1", -10_000, 0],
        ["refund-1-2", -300, -50],
        ["cancellation-1", -12_300, -2050],
    ]);
    assert_eq!(rows(&store).await, expected);
}

#[tokio::test]
async fn separate_lines_refund_their_own_price() {
    let store = Store::start().await;
    let lines =
        json!([{ "item": 1, "quantity": 1 }, { "item": 1, "quantity": 1, "unit_price_cents": 0 }]);
    ok(&store, post("/v1/orders", &json!({ "lines": lines, "separate_lines": true }))).await;
    let by_item = json!({ "lines": [{ "item": 1, "quantity": 1 }], "restock": true });
    let refused = store.send(post("/v1/orders/1/return", &by_item)).await;
    assert_eq!(refused.problem(Code::Invalid, NOT_APPLIED).line, Some(0));
    assert_eq!(ok(&store, give_back(1)).await["refunded_cents"], 0);
    assert_eq!(ok(&store, give_back(0)).await["refunded_cents"], 100);
    assert_eq!(store.get("/v1/items/1/ledger").await.json()["rows"][2]["delta"], -2);
}

#[tokio::test]
async fn impossible_tax_is_refused() {
    let store = Store::start().await;
    let line = |tax| json!([{ "item": 1, "quantity": 1, "tax_cents": tax }]);
    for sale in [
        json!({ "lines": [{ "item": 1, "quantity": 1 }], "tax_cents": 101, "tax_included": true }),
        json!({ "lines": line(101), "shipping_cents": 500, "tax_included": true }),
        json!({ "lines": line(20), "tax_cents": 19 }),
    ] {
        store.send(post("/v1/orders", &sale)).await.problem(Code::Invalid, NOT_APPLIED);
    }
    assert_eq!(
        ok(&store, post("/v1/orders", &json!({ "lines": line(20) }))).await["total_cents"],
        120
    );
    let refund = json!({ "refund_cents": 60, "tax_cents": 21 });
    store.send(post("/v1/orders/1/return", &refund)).await.problem(Code::Invalid, NOT_APPLIED);
}

#[tokio::test]
async fn days_follow_time_zone_and_currency() {
    let store = Store::start().await;
    let placed_at = ok(&store, buy(1, 2)).await["placed_at"].as_str().unwrap().to_owned();
    ok(&store, give_back(0)).await;
    ok(&store, put("/v1/policy/currency", &json!({ "currency": "EUR" }))).await;
    ok(&store, buy(1, 5)).await;
    // In one of these zones, the date differs from that in UTC.
    for zone in ["Pacific/Kiritimati", "Pacific/Pago_Pago"] {
        let date = placed_at.parse::<jiff::Timestamp>().unwrap().in_tz(zone).unwrap().date();
        let days = async |query: String| {
            store.get(&format!("/v1/journal/days?time_zone={zone}&{query}")).await.json()["days"]
                .clone()
        };
        let found = days(format!("from={date}")).await;
        assert_eq!(found[0]["date"], date.to_string());
        let sum = |currency: Value| -> i64 {
            let days = found.as_array().unwrap().iter().filter(|day| day["currency"] == currency);
            days.map(|day| day["amount_cents"].as_i64().unwrap()).sum()
        };
        assert_eq!((sum(Value::Null), sum(json!("EUR"))), (100, 500));
        assert_eq!(days(format!("to={date}")).await, json!([]));
    }
    store.get("/v1/journal?time_zone=Mars").await.problem(Code::Malformed, None);
}

#[tokio::test]
async fn order_is_corrected_and_erased_by_number() {
    let store = Store::start().await;
    let hold = json!({ "lines": [{ "item": 1, "quantity": 2 }], "reference": "secret 1" });
    let hold = || post("/v1/reservations", &hold).key("hold");
    let correct = || patch("/v1/orders/1", &json!({ "customer": "secret 2" })).key("patch");
    ok(&store, hold()).await;
    ok(&store, request("POST", "/v1/reservations/1/confirm")).await;
    assert_eq!(ok(&store, correct()).await["customer"], "secret 2");
    ok(&store, post("/v1/orders/1/cancel", &json!({ "reason": "secret 3" }))).await;
    let before = rows(&store).await;
    let erase = |id| post(&format!("/v1/orders/{id}/erase"), &json!({ "unshipped": true }));
    store.send(erase(2)).await.problem(Code::NotFound, NOT_APPLIED);
    let erased = ok(&store, erase(1)).await;
    assert_eq!(erased, json!({ "orders": 1, "reservations": 1, "next_cursor": null }));
    for read in
        [hold(), correct(), request("GET", "/v1/orders"), request("GET", "/v1/reservations")]
    {
        let shown = ok(&store, read).await.to_string();
        assert!(!shown.contains("secret"), "{shown}");
    }
    assert_eq!(rows(&store).await, before);
    assert_eq!(store.get("/v1/verify").await.json()["ok"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn confirmation_during_erasure_keeps_no_name() {
    let store = Store::start().await;
    ok(&store, post("/v1/items/1/stock", &json!({ "set": 100, "reason": "count" }))).await;
    for id in 1..=50 {
        let hold = json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": "ada" });
        ok(&store, post("/v1/reservations", &hold)).await;
        let confirm = async {
            for _ in 0..id % 10 {
                tokio::task::yield_now().await;
            }
            ok(&store, request("POST", &format!("/v1/reservations/{id}/confirm"))).await
        };
        tokio::join!(
            ok(
                &store,
                post("/v1/customers/erase", &json!({ "customer": "ada", "unshipped": true }))
            ),
            confirm
        );
        assert_eq!(store.get(&format!("/v1/orders/{id}")).await.json().get("customer"), None);
    }
}

//! Currencies with zero or three decimals.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, buy, post, put, request};

const PATH: &str = "/v1/policy/money";
const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// Deletes all items, and sets the currency.
async fn switch(store: &Store, currency: &Value) {
    for id in 1..=3 {
        store.send(request("DELETE", &format!("/v1/items/{id}"))).await;
    }
    assert_eq!(store.send(put(PATH, currency)).await.json(), *currency);
}

async fn import(store: &Store, file: &str) -> Value {
    let import = request("POST", "/v1/import").header("content-type", "text/csv");
    store.send(import.body(file.to_owned())).await.json()
}

#[tokio::test]
async fn decimals_change_only_without_items() {
    let store = Store::start().await;
    for wrong in
        [json!({ "currency": "JPY", "decimals": 1 }), json!({ "currency": null, "decimals": 0 })]
    {
        let problem = store.send(put(PATH, &wrong)).await.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, "/decimals");
    }
    let two = store.send(put(PATH, &json!({ "currency": "JPY", "decimals": 2 }))).await;
    assert_eq!(two.json(), json!({ "currency": "JPY", "decimals": 2 }));
    let yen = json!({ "currency": "JPY", "decimals": 0 });
    let problem = store.send(put(PATH, &yen)).await.problem(Code::WrongState, NOT_APPLIED);
    assert!(problem.detail.contains("from 2 to 0") && problem.detail.contains("Export the items"));
    switch(&store, &yen).await;
    store.add_items().await;
    for other in [json!({ "currency": null }), json!({ "currency": "EUR" })] {
        store.send(put(PATH, &other)).await.problem(Code::WrongState, NOT_APPLIED);
    }
    assert_eq!(store.get(PATH).await.json(), yen);
    assert_eq!(store.get("/v1/policy/currency").await.json(), json!({ "currency": "JPY" }));
}

#[tokio::test]
async fn currency_without_hundredths_needs_decimals() {
    let store = Store::start().await;
    for path in [PATH, "/v1/policy/currency"] {
        let reply = store.send(put(path, &json!({ "currency": "JPY" }))).await;
        let error = &reply.problem(Code::Invalid, NOT_APPLIED).errors[0];
        assert!(error.pointer == "/decimals" && error.detail.contains("JPY has 0"), "{error:?}");
    }
    assert_eq!(store.get(PATH).await.json(), json!({ "currency": null }));

    let line = json!({ "sku": "A", "title": "Tea", "quantity": 1, "unit_price_cents": 1200 });
    let order = json!({
        "number": "1", "placed_at": "2020-01-01T00:00:00Z", "lines": [line], "currency": "KWD",
    });
    let report = store.send(post("/v1/orders/import", &json!({ "orders": [order] }))).await.json();
    assert!(report.to_string().contains("KWD has 3"), "{report}");
}

#[tokio::test]
async fn files_orders_and_legacy_prices_follow_decimals() {
    let store = Store::start().await;
    assert!(store.send(buy(1, 1)).await.json().get("currency_decimals").is_none());
    for (code, decimals, written, cents, shown) in
        [("JPY", 0, "1,200", 1200, "1200"), ("KWD", 3, "1.250", 1250, "1.250")]
    {
        switch(&store, &json!({ "currency": code, "decimals": decimals })).await;
        let file = format!("id;title;topic;price;stock\n1;T;A;{written};5\n2;U;A;7;5\n");
        let report = import(&store, &file).await;
        assert_eq!(
            (&report["created"], &report["currency_decimals"]),
            (&json!(2), &json!(decimals))
        );
        assert_eq!(store.item(1).await["price_cents"], cents);
        assert_eq!(store.get("/lookup/1/").await.json()["Cost"], shown);
        assert_eq!(store.get("/lookup/2/").await.json()["Cost"], "7");
        let items = store.get("/v1/export?for=spreadsheet").await;
        assert!(items.text().contains(&format!("1,T,A,{shown},5")), "{}", items.text());
        assert_eq!(import(&store, items.text()).await["unchanged"], 2);

        let wanted = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
        let held = store.send(post("/v1/reservations", &wanted)).await.json();
        assert_eq!(held["currency_decimals"], decimals);
        let confirm = request("POST", &format!("/v1/reservations/{}/confirm", held["id"]));
        assert_eq!(store.send(confirm).await.json()["currency_decimals"], decimals);
    }
    let orders = store.get("/v1/export?what=orders&for=spreadsheet&decimal=comma").await;
    let ends: Vec<_> =
        orders.text().lines().map(|row| row.splitn(13, ';').last().unwrap()).collect();
    assert_eq!(
        ends,
        ["line_total;currency;currency_decimals", "1,00;;2", "1200;JPY;0", "1,250;KWD;3"]
    );
}

//! Amounts that the shop gives for its orders, and the currency.

use pygmy_client::api::{AMOUNT_MAX, WriteOutcome};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// An order of 3 units for 100 cents each in the catalog: 3 × 90 − 20 − 50 + 490 cents.
fn sale() -> Value {
    json!({
        "lines": [{ "item": 1, "quantity": 3, "unit_price_cents": 90, "discount_cents": 20 }],
        "discount_cents": 50, "shipping_cents": 490, "tax_cents": 110, "tax_included": true,
        "expected_total_cents": 690,
    })
}

#[tokio::test]
async fn order_shows_amounts_beside_catalog() {
    let store = Store::start().await;
    let mut body = sale();
    body["metadata"] = json!({ "gift": "yes" });
    let placed = store.send(post("/v1/orders", &body)).await;
    assert_eq!(placed.status, 201, "{placed:?}");
    let order = placed.json();
    assert_eq!(
        order,
        json!({
            "id": 1, "total_cents": 690, "catalog_total_cents": 300, "discount_cents": 50,
            "shipping_cents": 490, "tax_cents": 110, "tax_included": true, "status": "placed",
            "metadata": { "gift": "yes" }, "placed_at": order["placed_at"],
            "index": placed.index(), "version": placed.index(),
            "lines": [{
                "item": 1, "title": "Title 1", "quantity": 3, "unit_price_cents": 90,
                "catalog_price_cents": 100, "discount_cents": 20, "total_cents": 250,
            }],
        })
    );
    assert_eq!(store.get("/v1/orders/1").await.json(), order);
    assert_eq!(store.get("/v1/orders").await.json()["orders"], json!([order]));
    // A tax that is not included is added.
    body["tax_included"] = json!(false);
    body["expected_total_cents"] = json!(800);
    let batch = json!({ "atomic": true, "orders": [body] });
    let results = store.send(post("/v1/orders/batch", &batch)).await.json();
    assert_eq!(results["results"][0]["order"]["total_cents"], 800, "{results}");
}

#[tokio::test]
async fn amounts_that_do_not_add_up_are_refused() {
    let store = Store::start().await;
    for (field, value, place, numbers) in [
        ("expected_total_cents", 689, "/expected_total_cents", ["690", "689"]),
        ("discount_cents", 741, "/discount_cents", ["741", "740"]),
    ] {
        let mut body = sale();
        body[field] = json!(value);
        let before = store.contents().await;
        let problem =
            store.send(post("/v1/orders", &body)).await.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, place);
        assert!(numbers.iter().all(|number| problem.detail.contains(number)), "{problem:?}");
        assert_eq!(store.contents().await, before);
    }
    let mut body = sale();
    body["lines"][0]["discount_cents"] = json!(271);
    let problem = store.send(post("/v1/orders", &body)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(problem.item, Some(1));
    let plain = json!({ "lines": [{ "item": 1, "quantity": 1 }], "expected_total_cents": 100 });
    let placed = store.send(post("/v1/orders", &plain)).await.json();
    assert!(placed.get("catalog_total_cents").is_none(), "no amounts were given: {placed}");
}

#[tokio::test]
async fn amounts_have_limits() {
    let store = Store::start().await;
    let with = |place: &str, value: u64| -> TestRequest {
        let mut body = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
        match place.strip_prefix("/lines/0/") {
            Some(field) => body["lines"][0][field] = json!(value),
            None => body[&place[1..]] = json!(value),
        }
        post("/v1/orders", &body)
    };
    for place in ["/lines/0/unit_price_cents", "/shipping_cents", "/tax_cents"] {
        assert_eq!(store.send(with(place, AMOUNT_MAX)).await.status, 201, "{place}");
    }
    for place in [
        "/lines/0/unit_price_cents",
        "/lines/0/discount_cents",
        "/discount_cents",
        "/shipping_cents",
        "/tax_cents",
    ] {
        let refused = store.send(with(place, AMOUNT_MAX + 1)).await;
        let problem = refused.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!((problem.errors.len(), &*problem.errors[0].pointer), (1, place));
    }
}

#[tokio::test]
async fn reservation_is_confirmed_for_amounts() {
    let store = Store::start().await;
    let lines = json!([{ "item": 1, "quantity": 2 }, { "item": 2, "quantity": 1 }]);
    assert_eq!(store.send(post("/v1/reservations", &json!({ "lines": lines }))).await.status, 201);
    let early = json!({ "lines": [{ "item": 1, "quantity": 1, "unit_price_cents": 5 }] });
    let refused = store.send(post("/v1/reservations", &early)).await;
    let problem = refused.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(problem.errors[0].pointer, "/lines/0/unit_price_cents");

    let confirm = |body: Value| post("/v1/reservations/1/confirm", &body);
    let twice = json!({ "lines": [{ "item": 1 }, { "item": 1 }] });
    let problem = store.send(confirm(twice)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(problem.errors[0].pointer, "/lines/1/item");
    let other = json!({ "lines": [{ "item": 3, "unit_price_cents": 1 }] });
    let problem = store.send(confirm(other)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(problem.item, Some(3));
    let unknown = json!({ "colour": "red" });
    store.send(confirm(unknown)).await.problem(Code::Malformed, NOT_APPLIED);

    let paid = json!({
        "lines": [{ "item": 2, "unit_price_cents": 150 }], "shipping_cents": 490,
        "expected_total_cents": 840,
    });
    let order = store.send(confirm(paid.clone()).key("k")).await;
    assert_eq!(order.status, 201, "{order:?}");
    let shown = order.json();
    assert_eq!((&shown["total_cents"], &shown["catalog_total_cents"]), (&json!(840), &json!(400)));
    assert_eq!(shown["reservation"], 1);
    let again = store.send(confirm(paid).key("k")).await;
    assert!(again.replayed() && again.json() == shown, "{again:?}");
}

#[tokio::test]
async fn currency_is_shown_in_later_orders() {
    let store = Store::start().await;
    let path = "/v1/policy/currency";
    assert_eq!(store.get(path).await.json(), json!({ "currency": null }));
    assert!(store.send(buy(1, 1)).await.json().get("currency").is_none());
    for wrong in [json!({ "currency": "euro" }), json!({ "currency": "eur" })] {
        let problem = store.send(put(path, &wrong)).await.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, "/currency");
    }
    // A missing field does not remove the currency.
    store.send(put(path, &json!({}))).await.problem(Code::Malformed, NOT_APPLIED);
    let euro = json!({ "currency": "EUR" });
    assert_eq!(store.send(put(path, &euro)).await.json(), euro);
    assert_eq!(store.send(buy(1, 1)).await.json()["currency"], "EUR");
    // Programs of earlier versions read the policy without it, and keep it when they replace it.
    let policy = store.get("/v1/policy").await.json();
    assert!(policy.get("currency").is_none(), "{policy}");
    assert_eq!(store.send(put("/v1/policy", &policy)).await.status, 200);
    assert_eq!(store.get(path).await.json(), euro);
    let none = json!({ "currency": null });
    assert_eq!(store.send(put(path, &none)).await.json(), none);
    assert_eq!(store.get("/v1/orders/2").await.json()["currency"], "EUR");
    assert_eq!(store.send(request("DELETE", path)).await.status, 405);
}

/// The rows of an export of orders, with its header.
async fn exported(store: &Store, query: &str) -> Vec<Vec<String>> {
    let csv = store.get(&format!("/v1/export?what=orders{query}")).await;
    assert_eq!(csv.status, 200, "{csv:?}");
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(&csv.body[..]);
    let rows = reader.records().map(|row| row.unwrap().iter().map(str::to_owned).collect());
    rows.collect()
}

#[tokio::test]
async fn order_export_has_columns_that_are_used() {
    let store = Store::start().await;
    let two = json!({ "lines": [{ "item": 1, "quantity": 2 }, { "item": 2, "quantity": 1 }] });
    let first = store.send(post("/v1/orders", &two)).await.json();
    let plain = exported(&store, "").await;
    assert_eq!(plain[0].len(), 13);
    assert_eq!(plain[0][12], "line_total_cents");
    assert_eq!((&*plain[1][12], &*plain[2][12], &*plain[1][10]), ("200", "200", "400"));

    assert_eq!(store.send(post("/v1/orders", &sale())).await.status, 201);
    store.send(put("/v1/policy/currency", &json!({ "currency": "EUR" }))).await;
    let gift = json!({ "lines": [{ "item": 1, "quantity": 1 }], "metadata": { "gift": "yes" } });
    let last = store.send(post("/v1/orders", &gift)).await.json();
    let rows = exported(&store, "").await;
    assert_eq!(
        rows[0][13..],
        [
            "line_discount_cents",
            "catalog_price_cents",
            "discount_cents",
            "shipping_cents",
            "tax_cents",
            "tax_included",
            "order_total_cents",
            "currency",
            "metadata",
        ]
    );
    assert_eq!(rows[1][12..], ["200", "0", "100", "0", "0", "0", "false", "400", "", ""]);
    assert_eq!(rows[2][12..], ["200", "0", "200", "", "", "", "", "", "", ""]);
    assert_eq!(rows[3][12..], ["250", "20", "100", "50", "490", "110", "true", "690", "", ""]);
    let values = ["100", "0", "100", "0", "0", "0", "false", "100", "EUR", r#"{"gift":"yes"}"#];
    assert_eq!(rows[4][12..], values);
    let total = |column: usize| -> u64 {
        rows[1..].iter().map(|row| row[column].parse::<u64>().unwrap_or(0)).sum()
    };
    assert_eq!(total(19), 400 + 690 + 100, "the column can be added up");

    // Times select orders.
    let (first, last) = (first["placed_at"].as_str().unwrap(), last["placed_at"].as_str().unwrap());
    assert_eq!(exported(&store, &format!("&from={first}")).await.len(), 5);
    assert_eq!(exported(&store, &format!("&to={first}")).await.len(), 1);
    assert_eq!(exported(&store, &format!("&from={last}")).await.last(), rows.last());
    assert_eq!(exported(&store, "&from=2020-01-01&to=2020-02-01").await.len(), 1);
}

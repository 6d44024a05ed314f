//! Replaced lines of reservations, and limits for each customer.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::shipping::{ok, patch};
use crate::fixtures::store::{Store, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn lines(lines: &[(u64, u64)]) -> Value {
    lines.iter().map(|(item, units)| json!({ "item": item, "quantity": units })).collect()
}

fn replace(new: &[(u64, u64)]) -> TestRequest {
    put("/v1/reservations/1/lines", &json!({ "lines": lines(new) }))
}

fn limit(item: u64, units: Option<u64>) -> TestRequest {
    patch(&format!("/v1/items/{item}"), &json!({ "customer_limit": units }))
}

fn for_ada(path: &str, wanted: &[(u64, u64)]) -> TestRequest {
    post(path, &json!({ "lines": lines(wanted), "customer": "ada" }))
}

/// A store with enough units of item 2.
async fn stocked() -> Store {
    let store = Store::start().await;
    ok(&store, post("/v1/items/2/stock", &json!({ "set": 9, "reason": "count" }))).await;
    store
}

#[tokio::test]
async fn replaced_lines_are_shown_and_held() {
    let store = stocked().await;
    let all = store.item(1).await["available"].as_u64().unwrap();
    let first = ok(&store, for_ada("/v1/reservations", &[(1, all)])).await;
    let short = store.send(replace(&[(2, 1), (1, all + 1)])).await;
    let short = short.problem(Code::OutOfStock, NOT_APPLIED);
    assert_eq!((short.line, short.available), (Some(1), Some(all)));
    store.send(replace(&[])).await.problem(Code::Invalid, NOT_APPLIED);
    let priced = json!({ "lines": [{ "item": 1, "quantity": 1, "unit_price_cents": 1 }] });
    store.send(put("/v1/reservations/1/lines", &priced)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(store.get("/v1/reservations/1").await.json(), first);
    let apart = json!({ "lines": lines(&[(2, 1), (2, 1)]), "separate_lines": true });
    let second = ok(&store, put("/v1/reservations/1/lines", &apart)).await;
    assert_eq!(store.get("/v1/reservations/1").await.json(), second);
    assert_eq!(
        (&second["lines"][1]["item"], &second["expires_at"]),
        (&json!(2), &first["expires_at"])
    );
    assert_eq!(store.item(1).await["reserved"], 0);
    assert_eq!(store.item(2).await["reserved"], 2);
}

#[tokio::test]
async fn exceeded_limit_names_its_lines() {
    let store = stocked().await;
    for item in [1, 2] {
        assert_eq!(ok(&store, limit(item, Some(1))).await["customer_limit"], 1);
    }
    ok(&store, for_ada("/v1/orders", &[(1, 1)])).await;
    let refused = store.send(for_ada("/v1/reservations", &[(2, 1), (1, 1)])).await;
    let shown = ["status", "code", "line", "item", "requested", "available", "outcome"];
    assert_eq!(
        json!(shown.map(|name| refused.json()[name].clone())),
        json!([409, "customer_limit_exceeded", 1, 1, 1, 0, "not_applied"])
    );
    let both = store.send(for_ada("/v1/orders", &[(2, 2), (1, 1)])).await.json();
    let code = "customer_limit_exceeded";
    let second = json!({ "line": 1, "item": 1, "code": code, "requested": 1, "available": 0 });
    assert_eq!(both["lines"][1], second);
    let nameless = store.send(buy(1, 1)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!((nameless.item, &*nameless.errors[0].pointer), (Some(1), "/customer"));
    assert_eq!(store.get("/buy/1/").await.json(), json!({ "Result": "0" }));
    ok(&store, post("/v1/customers/erase", &json!({ "customer": "ada", "unshipped": true }))).await;
    ok(&store, for_ada("/v1/orders", &[(1, 1)])).await;
    assert_eq!(ok(&store, limit(1, None)).await.get("customer_limit"), None);
    ok(&store, buy(1, 1)).await;
}

#[tokio::test]
async fn limit_survives_replacement_and_files() {
    let store = Store::start().await;
    ok(&store, limit(1, Some(4))).await;
    let bare = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    let item = ok(&store, put("/v1/items/1", &bare)).await;
    assert_eq!(ok(&store, put("/v1/items/1", &item)).await["customer_limit"], 4);
    let file = store.get("/v1/export?what=items&format=csv").await;
    let copy = Store::start().await;
    let import = request("POST", "/v1/import").header("content-type", "text/csv");
    ok(&copy, import.body(file.text().to_owned())).await;
    assert_eq!(copy.item(1).await["customer_limit"], 4);
    assert_eq!(copy.item(2).await.get("customer_limit"), None);
}

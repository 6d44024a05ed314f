//! `Prefer: return=minimal`.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::json;

use crate::fixtures::store::{Store, TestRequest, buy, get, post, put, request};

fn minimal(request: TestRequest) -> TestRequest {
    request.header("prefer", "return=minimal")
}

#[tokio::test]
async fn minimal_checkout_needs_only_headers() {
    let store = Store::start().await;
    let policy = put("/v1/policy/stock", &json!({ "commit_until_shipped": true }));
    assert!(store.send(policy).await.status.is_success());
    let cart = json!({ "lines": [{ "item": 1, "quantity": 4 }] });
    for (write, status, object) in [
        (post("/v1/reservations", &cart), 201, "/v1/reservations/1"),
        (request("POST", "/v1/reservations/1/confirm"), 201, "/v1/orders/1"),
        (request("POST", "/v1/orders/1/ship"), 204, "/v1/orders/1"),
        (
            post("/v1/items/1/stock", &json!({ "delta": 1, "reason": "received" })),
            204,
            "/v1/items/1",
        ),
    ] {
        let reply = store.send(minimal(write)).await;
        assert_eq!((reply.status.as_u16(), reply.text()), (status, ""), "{reply:?}");
        assert_eq!(reply.header("preference-applied"), "return=minimal");
        assert!(!reply.headers.contains_key("content-type"), "{reply:?}");
        assert!(status != 201 || reply.header("location") == object, "{reply:?}");
        assert_eq!(reply.header("etag"), store.get(object).await.header("etag"));
    }
    assert_eq!(store.item(1).await["stock"], 7);
}

#[tokio::test]
async fn retry_may_prefer_another_reply() {
    let store = Store::start().await;
    let first = store.send(minimal(buy(1, 1).key("k"))).await;
    let whole = store.send(buy(1, 1).key("k")).await;
    assert!(whole.replayed() && !whole.headers.contains_key("preference-applied"), "{whole:?}");
    assert_eq!((&whole.json()["id"], whole.index()), (&json!(1), first.index()));
    let again = store.send(minimal(buy(1, 1).key("k"))).await;
    assert!(again.replayed() && again.text().is_empty(), "{again:?}");
    assert_eq!(again.header("location"), "/v1/orders/1");
}

#[tokio::test]
async fn refusals_reads_and_results_keep_their_bodies() {
    let store = Store::start().await;
    let refused = store.send(minimal(buy(2, 2))).await;
    refused.problem(Code::OutOfStock, Some(WriteOutcome::NotApplied));
    assert_eq!(store.send(minimal(get("/v1/items/1"))).await.json()["id"], 1);
    let orders = json!({ "orders": [{ "lines": [{ "item": 2, "quantity": 2 }] }] });
    let batch = store.send(minimal(post("/v1/orders/batch", &orders))).await;
    assert_eq!(batch.json()["results"][0]["problem"]["code"], "out_of_stock");
    let token = post("/v1/tokens", &json!({ "name": "web", "scopes": ["read"] }));
    assert!(store.send(minimal(token)).await.json()["secret"].is_string());
}

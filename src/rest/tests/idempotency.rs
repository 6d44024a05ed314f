//! Idempotency keys: a repeated request gets the first reply and changes nothing.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::json;

use crate::fixtures::store::{Store, TestRequest, buy, get, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

/// Creates the same request again.
type Again = fn() -> TestRequest;

#[tokio::test]
async fn repeated_write_gets_the_first_reply() {
    let store = Store::start().await;
    let requests: [(&str, Again); 5] = [
        ("order", || buy(1, 2)),
        ("create", || {
            let item = json!({ "title": "T", "topic": "A", "price_cents": 1, "stock": 5 });
            put("/v1/items/9", &item).header("if-none-match", "*")
        }),
        ("stock", || post("/v1/items/1/stock", &json!({ "delta": 5, "reason": "received" }))),
        ("restock", || request("POST", "/restock/")),
        ("buy", || get("/buy/1/")),
    ];
    for (key, request) in requests {
        let first = store.send(request().key(key)).await;
        assert!(first.status.is_success() && !first.replayed(), "{key}: {first:?}");
        // Another write comes in between.
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
        let before = store.contents().await;
        for _ in 0..2 {
            let again = store.send(request().key(key)).await;
            assert!(again.replayed(), "{key}: {again:?}");
            assert_eq!(again.status, first.status, "{key}");
            assert_eq!(again.index(), first.index(), "{key}: the index of the first request");
            for name in ["location", "etag"] {
                assert_eq!(again.header(name), first.header(name), "{key}");
            }
            // The legacy reply shows the current stock.
            if key != "buy" {
                assert_eq!(again.json(), first.json(), "{key}");
            } else {
                assert_eq!(again.json()["Result"], "1");
            }
            assert_eq!(store.contents().await, before, "{key}");
        }
    }
}

#[tokio::test]
async fn refusal_is_replayed_after_its_reason_ends() {
    let store = Store::start().await;
    let refused: [(&str, Code, Again); 4] = [
        ("sold out", Code::OutOfStock, || buy(3, 1)),
        ("unknown", Code::NotFound, || buy(50, 1)),
        ("exists", Code::VersionMismatch, || {
            let item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
            put("/v1/items/60", &item).header("if-match", "*")
        }),
        ("price", Code::PriceChanged, || {
            let line = json!({ "item": 1, "quantity": 1, "expected_price_cents": 7 });
            post("/v1/orders", &json!({ "lines": [line] }))
        }),
    ];
    let key = |name: &str| name.replace(' ', "-");
    let mut first = Vec::new();
    for (name, code, request) in &refused {
        let reply = store.send(request().key(&key(name))).await;
        let problem = reply.problem(*code, NOT_APPLIED);
        assert!(!reply.replayed());
        first.push((problem, reply.index()));
    }
    // The missing items are created, and the price becomes the expected one.
    assert_eq!(store.send(request("POST", "/restock/")).await.json(), json!({ "Restocked": true }));
    for id in [1, 50, 60] {
        let item = json!({ "title": "T", "topic": "A", "price_cents": 7, "stock": 5 });
        assert!(store.send(put(&format!("/v1/items/{id}"), &item)).await.status.is_success());
    }
    let before = store.contents().await;
    for ((name, code, request), (problem, index)) in refused.iter().zip(first) {
        let again = store.send(request().key(&key(name))).await;
        assert!(again.replayed(), "{name}: {again:?}");
        assert_eq!(again.index(), index, "{name}");
        let mut problem_again = again.problem(*code, NOT_APPLIED);
        // Each request has its own id.
        problem_again.instance.clone_from(&problem.instance);
        assert_eq!(problem_again, problem, "{name}");
    }
    assert_eq!(store.contents().await, before);
    // With a new key the same request succeeds.
    assert_eq!(store.send(buy(3, 1).key("another")).await.status, 201);
}

#[tokio::test]
async fn key_of_another_request_is_refused() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 1).key("k")).await.status, 201);
    let before = store.contents().await;
    let item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    let customer = json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": "ada" });
    for other in [
        buy(1, 2),
        buy(2, 1),
        post("/v1/orders", &customer),
        put("/v1/items/9", &item),
        post("/v1/items/1/stock", &json!({ "delta": 1, "reason": "received" })),
        request("POST", "/restock/"),
    ] {
        let reply = store.send(other.key("k")).await;
        reply.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
        assert!(!reply.replayed());
        assert_eq!(store.contents().await, before);
    }
    // A legacy sale also gets a problem document, which no client takes for a sale.
    let reply = store.send(get("/buy/2/").key("k")).await;
    reply.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
    // The key still replays the first request.
    assert!(store.send(buy(1, 1).key("k")).await.replayed());
    // The order of fields does not matter.
    let same = r#" { "lines" : [ {"quantity":1, "item":1} ] } "#;
    assert!(store.send(request("POST", "/v1/orders").json(same).key("k")).await.replayed());
}

#[tokio::test]
async fn invalid_request_does_not_use_its_key() {
    let store = Store::start().await;
    let bad = post("/v1/orders", &json!({ "lines": [] })).key("k");
    store.send(bad).await.problem(Code::Invalid, NOT_APPLIED);
    let good = store.send(buy(1, 1).key("k")).await;
    assert_eq!((good.status.as_u16(), good.replayed()), (201, false));
}

#[tokio::test]
async fn concurrent_requests_with_one_key_apply_once() {
    let store = Store::start().await;
    let replies = futures_util::future::join_all((0..20).map(|_| store.send(buy(1, 1).key("k"))));
    let replies = replies.await;
    assert!(replies.iter().all(|reply| reply.status == 201));
    assert!(replies.iter().all(|reply| reply.json() == replies[0].json()));
    assert_eq!(replies.iter().filter(|reply| !reply.replayed()).count(), 1);
    assert_eq!(store.item(1).await["stock"], 9);
}

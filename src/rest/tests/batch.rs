//! `/v1/orders/batch`: atomic and independent batches, idempotency keys, refusals.

use std::sync::Arc;

use axum::body::Body;
use futures_util::{StreamExt, future::join_all, poll};
use http::Request;
use pygmy_client::api::{ProblemDetails, WriteOutcome, header};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::disk::PausableVolume;
use crate::fixtures::store::{Store, TestReply, TestRequest, buy, post, put, request, settings};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn batch(atomic: bool, orders: &[Value]) -> TestRequest {
    post("/v1/orders/batch", &json!({ "atomic": atomic, "orders": orders }))
}

fn order(item: u64, quantity: u64) -> Value {
    json!({ "lines": [{ "item": item, "quantity": quantity }] })
}

fn keyed(key: &str, item: u64, quantity: u64) -> Value {
    json!({ "lines": [{ "item": item, "quantity": quantity }], "idempotency_key": key })
}

/// The results of a reply in short: the order's number, the error code, or the status.
fn results(reply: &TestReply) -> Vec<String> {
    assert_eq!(reply.status, 200, "{reply:?}");
    let body = reply.json();
    let short = |result: &Value| match result["status"].as_str().unwrap() {
        "placed" => result["order"]["id"].to_string(),
        "refused" => result["problem"]["code"].as_str().unwrap().to_owned(),
        other => other.to_owned(),
    };
    body["results"].as_array().unwrap().iter().map(short).collect()
}

#[tokio::test]
async fn atomic_batch_is_one_log_entry() {
    let store = Store::start().await;
    let before = store.position().0;
    let two = json!({
        "lines": [{ "item": 2, "quantity": 1, "expected_price_cents": 200 },
            { "item": 1, "quantity": 1 }],
        "customer": "ada", "reference": "4711",
    });
    let reply = store.send(batch(true, &[order(1, 4), two, order(1, 5)])).await;
    assert_eq!(results(&reply), ["1", "2", "3"]);
    assert_eq!((reply.index(), store.position().0), (before + 1, before + 1));
    let body = reply.json();
    for (position, id) in [(0, 1), (1, 2), (2, 3)] {
        let read = store.get(&format!("/v1/orders/{id}")).await.json();
        assert_eq!(body["results"][position]["order"], read);
        assert_eq!(
            (&read["index"], &body["results"][position]["replayed"]),
            (&json!(before + 1), &json!(false))
        );
    }
    assert_eq!(body["results"][1]["order"]["customer"], "ada");
    assert_eq!(store.item(1).await["stock"], 0);

    // One change for each order and each item, all at one index and on one page.
    let changes = store.get(&format!("/v1/changes?after={before}&limit=1")).await.json();
    let seen: Vec<_> = changes["changes"]
        .as_array()
        .unwrap()
        .iter()
        .map(|change| {
            assert_eq!(change["index"], before + 1);
            (change["kind"].as_str().unwrap(), change["id"].as_u64().unwrap())
        })
        .collect();
    assert_eq!(seen, [("item", 1), ("item", 2), ("order", 1), ("order", 2), ("order", 3)]);
    assert_eq!(changes["next_after"], before + 1);
}

#[tokio::test]
async fn refused_atomic_batch_changes_nothing() {
    let store = Store::start().await;
    let before = store.contents().await;
    let orders = [order(1, 6), order(1, 5), order(2, 1), order(50, 1)];
    let reply = store.send(batch(true, &orders)).await;
    assert_eq!(results(&reply), ["not_applied", "out_of_stock", "not_applied", "not_found"]);
    assert_eq!(store.contents().await, before);
    let problem = reply.json()["results"][1]["problem"].clone();
    let problem: ProblemDetails = serde_json::from_value(problem).unwrap();
    assert_eq!((problem.line, problem.item, problem.outcome), (Some(0), Some(1), NOT_APPLIED));
    assert_eq!((problem.requested, problem.available), (Some(5), Some(4)), "the remaining units");
    // The problem is the same as for the order sent alone.
    let alone = store.send(buy(50, 1)).await.problem(Code::NotFound, NOT_APPLIED);
    let mut in_batch: ProblemDetails =
        serde_json::from_value(reply.json()["results"][3]["problem"].clone()).unwrap();
    in_batch.instance.clone_from(&alone.instance);
    assert_eq!(in_batch, alone);
}

#[tokio::test]
async fn independent_orders_succeed_beside_refused_ones() {
    let store = Store::start().await;
    let before = store.position().0;
    let orders = [order(1, 6), order(1, 5), order(2, 1), order(50, 1), order(1, 4)];
    let reply = store.send(batch(false, &orders)).await;
    assert_eq!(results(&reply), ["1", "out_of_stock", "2", "not_found", "3"]);
    assert_eq!(reply.index(), before + 5, "the index of the last entry");
    assert_eq!(store.item(1).await["stock"], 0);
    // The largest batch: 1,000 orders.
    let orders: Vec<_> = (0..1000).map(|_| order(3, 1)).collect();
    let stock = json!({ "delta": 700, "reason": "received" });
    assert_eq!(store.send(post("/v1/items/3/stock", &stock)).await.status, 200);
    let reply = store.send(batch(false, &orders)).await;
    let placed = results(&reply);
    let expected = (4..704).map(|id| id.to_string());
    assert!(placed[..700].iter().cloned().eq(expected), "{placed:?}");
    assert!(placed[700..].iter().all(|result| result == "out_of_stock"));
}

#[tokio::test]
async fn batch_key_replays_the_whole_batch() {
    let store = Store::start().await;
    for (atomic, key) in [(true, "together"), (false, "separately")] {
        let orders = [order(1, 1), order(1, 2), order(3, 1)];
        let orders = if atomic { &orders[..2] } else { &orders[..] };
        let first = store.send(batch(atomic, orders).key(key)).await;
        assert!(!first.replayed());
        let before = store.contents().await;
        let again = store.send(batch(atomic, orders).key(key)).await;
        assert!(again.replayed());
        assert_eq!((results(&again), again.index()), (results(&first), first.index()));
        assert_eq!(store.contents().await, before);
        // Every other request with the same key is refused.
        let more: Vec<_> = orders.iter().cloned().chain([order(1, 1)]).collect();
        for other in [
            batch(!atomic, orders),
            batch(atomic, &orders[..1]),
            batch(atomic, &more),
            batch(!atomic, &more),
            buy(1, 1),
        ] {
            let reply = store.send(other.key(key)).await;
            reply.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
            assert_eq!(store.contents().await, before);
        }
    }
    // A batch cannot use the key of a single order.
    assert_eq!(store.send(buy(1, 1).key("single")).await.status, 201);
    for atomic in [true, false] {
        let reply = store.send(batch(atomic, &[order(1, 1), order(1, 1)]).key("single")).await;
        reply.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
    }
    // A refusal is replayed, too.
    let refused = [order(1, 1), order(3, 1)];
    let first = store.send(batch(true, &refused).key("refused")).await;
    assert_eq!(results(&first), ["not_applied", "out_of_stock"]);
    assert_eq!(store.send(request("POST", "/restock/")).await.status, 200);
    let again = store.send(batch(true, &refused).key("refused")).await;
    assert!(again.replayed());
    assert_eq!(results(&again), results(&first));
}

#[tokio::test]
async fn order_key_is_valid_across_batches() {
    for atomic in [true, false] {
        let store = Store::start().await;
        let alone = store.send(buy(1, 1).key("b")).await.json();
        let orders = [keyed("a", 1, 2), keyed("b", 1, 1), keyed("c", 1, 3)];
        let reply = store.send(batch(atomic, &orders)).await;
        assert_eq!(results(&reply), ["2", "1", "3"]);
        assert!(!reply.replayed());
        let body = reply.json();
        assert_eq!(
            (&body["results"][1]["order"], &body["results"][1]["replayed"]),
            (&alone, &json!(true))
        );
        let before = store.contents().await;
        let again = store.send(batch(!atomic, &orders)).await;
        assert!(again.replayed());
        assert_eq!(results(&again), ["2", "1", "3"]);
        // Another order with one of the keys.
        let other = [keyed("new", 1, 1), keyed("a", 1, 1)];
        let reply = store.send(batch(true, &other)).await;
        assert_eq!(results(&reply), ["not_applied", "idempotency_key_reused"]);
        assert_eq!(store.contents().await, before);
        // A key that a facade has generated for the request does not replace the orders' keys.
        let made = batch(atomic, &orders).key("made").header(header::KEY_MADE, "true");
        assert_eq!(results(&store.send(made).await), ["2", "1", "3"]);
    }
}

#[tokio::test]
async fn invalid_batch_is_refused_with_its_places() {
    let store = Store::start().await;
    let before = store.position();
    let good = order(1, 1);
    let many = vec![good.clone(); 1001];
    let lines = vec![json!({ "lines": vec![json!({ "item": 1, "quantity": 1 }); 100] }); 101];
    let mut deep = vec![good.clone(); 20];
    deep[17] = order(1, 0);
    let named = json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": "" });
    let odd = json!({ "lines": [{ "item": 1, "quantity": 1, "colour": 1 }] });
    let mut settings = settings();
    settings.body_limit_bytes = 8 << 20;
    let roomy = store.with_settings(settings);
    for (orders, code, pointer) in [
        (&[][..], Code::Invalid, "/orders"),
        (&many[..], Code::Invalid, "/orders"),
        (&lines[..], Code::Invalid, "/orders"),
        (&deep[..], Code::Invalid, "/orders/17/lines/0/quantity"),
        (&[good.clone(), json!({ "lines": [] })], Code::Invalid, "/orders/1/lines"),
        (&[named], Code::Invalid, "/orders/0/customer"),
        (&[good.clone(), odd], Code::Malformed, "/orders/1/lines/0/colour"),
        (&[json!([[]])], Code::Malformed, "/orders/0"),
        (&[keyed("a", 1, 1), good.clone()], Code::Malformed, "/orders/1/idempotency_key"),
        (&[keyed("a", 1, 1), keyed("a", 1, 2)], Code::Malformed, "/orders/1/idempotency_key"),
        (&[keyed("a b", 1, 1)], Code::Malformed, "/orders/0/idempotency_key"),
    ] {
        for atomic in [true, false] {
            let problem = roomy.send(batch(atomic, orders)).await.problem(code, NOT_APPLIED);
            assert_eq!(problem.errors[0].pointer, pointer, "{problem:?}");
        }
    }
    let both = batch(true, &[keyed("a", 1, 1)]).key("k");
    let problem = store.send(both).await.problem(Code::Malformed, NOT_APPLIED);
    assert_eq!(problem.errors[0].pointer, "/orders/0/idempotency_key");
    let bad = batch(true, std::slice::from_ref(&good)).key("a b");
    store.send(bad).await.problem(Code::Malformed, NOT_APPLIED);
    let wrong = vec![order(1, 0); 1000];
    let problem = store.send(batch(true, &wrong)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(problem.errors.len(), 100, "validation stops after 100 errors");
    for other in [request("GET", "/v1/orders/batch"), put("/v1/orders/batch", &json!({}))] {
        assert_eq!(store.send(other).await.status, 405);
    }
    assert_eq!(store.position(), before);
}

#[tokio::test]
async fn batch_is_not_atomic_by_default() {
    let store = Store::start().await;
    let orders = json!({ "orders": [order(1, 1), order(1, 1_000)] });
    let reply = store.send(post("/v1/orders/batch", &orders)).await;
    assert_eq!(results(&reply), ["1", "out_of_stock"]);
}

#[tokio::test]
async fn batch_size_limit_is_configurable() {
    let store = Store::start().await;
    let mut settings = settings();
    settings.max_batch_orders = 2;
    let store = store.with_settings(settings);
    assert_eq!(results(&store.send(batch(false, &[order(1, 1), order(1, 1)])).await), ["1", "2"]);
    let three = store.send(batch(true, &[order(1, 1), order(1, 1), order(1, 1)])).await;
    let problem = three.problem(Code::Invalid, NOT_APPLIED);
    assert!(problem.errors[0].detail.contains("1 to 2 orders, not 3"), "{problem:?}");
}

#[tokio::test]
async fn batch_without_leader_fails_as_a_whole() {
    let store = Store::without_cluster(
        std::sync::Arc::new(pygmy_storage::disk::MemoryVolume::new()),
        settings(),
    )
    .await;
    for atomic in [true, false] {
        let short = batch(atomic, &[order(1, 1), order(1, 1)]).header(header::TIMEOUT_MS, "50");
        store.send(short).await.problem(Code::NoLeader, NOT_APPLIED);
    }
}

#[tokio::test]
async fn batch_without_turn_is_not_applied() {
    let volume = PausableVolume::default();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    let item = json!({ "title": "t", "topic": "t", "price_cents": 1, "stock": 100_000 });
    let before = store.send(put("/v1/items/1", &item)).await.index();
    let long = json!({ "lines": vec![json!({ "item": 1, "quantity": 1 }); 100] });
    let late = |atomic| batch(atomic, &vec![long.clone(); 3]).key("late");

    // Two batches with the most lines take all turns, and keep them while the disk hangs.
    volume.pause_syncs();
    let longest = || store.send(batch(true, &vec![long.clone(); 100]));
    let mut first = join_all([longest(), longest()]);
    let is_pending = poll!(&mut first).is_pending();
    let refused = [true, false].map(|atomic| late(atomic).header(header::TIMEOUT_MS, "100"));
    let refused = join_all(refused.map(|request| store.send(request))).await;
    volume.resume_syncs();
    assert!(is_pending);
    for reply in refused {
        reply.problem(Code::Overloaded, NOT_APPLIED);
    }
    assert!(first.await.iter().all(|reply| reply.status == 200));
    assert_eq!(store.item(1).await["stock"], 80_000);
    assert_eq!(store.position().0, before + 2);

    let again = store.send(late(true)).await;
    assert_eq!(results(&again), ["201", "202", "203"]);
    assert!(!again.replayed());
}

/// The budget for replies counts lengths, so a buffer must not be much longer than its reply.
#[tokio::test]
async fn long_replies_have_little_spare_capacity() {
    let store = Store::start().await;
    let item = json!({ "title": "t".repeat(1000), "topic": "t", "price_cents": 1, "stock": 100 });
    assert_eq!(store.send(put("/v1/items/4", &item)).await.status, 201);
    let body = json!({ "atomic": true, "orders": vec![order(4, 1); 17] }).to_string();
    let place = Request::post("/v1/orders/batch").header("content-type", "application/json");
    for request in [place.body(Body::from(body)), Request::get("/v1/orders").body(Body::empty())] {
        let reply = store.app.answer(request.unwrap()).await;
        assert_eq!(reply.status(), 200);
        let bytes = reply.into_body().into_data_stream().next().await.unwrap().unwrap();
        let (length, capacity) = (bytes.len(), bytes.try_into_mut().unwrap().capacity());
        assert!(capacity < length + length / 4, "{capacity} bytes for {length}");
    }
}

//! Retries that come late, or that meet a refusal, and writes of several entries.

use std::fmt::Write;

use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestReply, TestRequest, buy, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);
const UNKNOWN: Option<WriteOutcome> = Some(WriteOutcome::Unknown);

/// A store with enough units of item 1, which keeps this many keys.
async fn with_key_limit(limit: u64) -> Store {
    let store = Store::start().await;
    let mut policy = store.get("/v1/policy").await.json();
    policy["key_limit"] = limit.into();
    assert_eq!(store.send(put("/v1/policy", &policy)).await.status, 200);
    let stock = json!({ "set": 1000, "reason": "count" });
    assert_eq!(store.send(post("/v1/items/1/stock", &stock)).await.status, 200);
    store
}

async fn use_keys(store: &Store, count: u64) {
    for _ in 0..count {
        let key = format!("other-{}", store.position().0);
        assert_eq!(store.send(buy(1, 1).key(&key)).await.status, 201);
    }
}

async fn set_maintenance(store: &Store, on: bool) {
    let switch = post("/v1/cluster/maintenance", &json!({ "on": on }));
    assert_eq!(store.send(switch).await.status, 200);
}

/// The key that a facade generates at a log index.
fn generated(number: u64, index: u64) -> String {
    format!("facade-{number:032x}-{index}")
}

fn retry(request: TestRequest, since: u64) -> TestRequest {
    request.header(header::RETRY_SINCE, since.to_string())
}

fn batch(atomic: bool, keys: &[Option<&str>]) -> TestRequest {
    let order = |key| json!({ "lines": [{ "item": 1, "quantity": 1 }], "idempotency_key": key });
    let orders: Vec<Value> = keys.iter().map(order).collect();
    post("/v1/orders/batch", &json!({ "atomic": atomic, "orders": orders }))
}

fn import(query: &str, file: &str) -> TestRequest {
    let import = request("POST", &format!("/v1/import{query}"));
    import.header("content-type", "text/csv").body(file.to_owned())
}

/// A file of this many rows, with the items from 100 on.
fn catalog(rows: u64, price_cents: u64) -> String {
    let mut file = "id,title,topic,price_cents,stock\n".to_owned();
    (100..100 + rows).for_each(|id| writeln!(file, "{id},T,A,{price_cents},5").unwrap());
    file
}

#[track_caller]
fn expect_forgotten(reply: &TestReply, outcome: &str) {
    let problem = reply.json();
    assert_eq!(reply.status, 422, "{problem}");
    assert_eq!(problem["code"], "idempotency_key_forgotten");
    assert_eq!((&problem["outcome"], reply.header(header::RECORDED)), (&json!(outcome), ""));
    assert!(problem["detail"].as_str().unwrap().contains("GET /v1/orders"), "{problem}");
}

#[tokio::test]
async fn late_retry_is_refused_as_unknown() {
    let writes: [fn() -> TestRequest; 6] = [
        || buy(1, 1).key("k"),
        || batch(true, &[None, None]).key("k"),
        || batch(false, &[None, None]).key("k"),
        || batch(true, &[Some("a"), Some("b")]),
        || batch(false, &[Some("a"), Some("b")]),
        || import("?stock=set", "id,title,topic,price_cents,stock\n1,T,A,5,500\n").key("k"),
    ];
    for write in writes {
        let store = with_key_limit(4).await;
        let since = store.position().0;
        assert!(store.send(write()).await.status.is_success());
        // Some records of a batch are pruned before the others.
        for is_kept in [true, false, false] {
            let before = store.contents().await;
            let again = store.send(retry(write(), since)).await;
            match is_kept {
                true => assert!(again.replayed(), "{again:?}"),
                false if again.replayed() => {}
                false => expect_forgotten(&again, "unknown"),
            }
            assert_eq!(store.contents().await, before);
            use_keys(&store, 3).await;
        }
        expect_forgotten(&store.send(retry(write(), since)).await, "unknown");
    }
}

#[tokio::test]
async fn delayed_first_attempt_is_refused() {
    let store = with_key_limit(2).await;
    let since = store.position().0.to_string();
    use_keys(&store, 3).await;
    let before = store.contents().await;
    let late = store.send(buy(1, 1).key("k").header(header::SINCE, since)).await;
    expect_forgotten(&late, "not_applied");
    assert_eq!(store.contents().await, before);
    let again = buy(1, 1).key("k").header(header::SINCE, late.index().to_string());
    assert_eq!(store.send(again).await.status, 201);
}

#[tokio::test]
async fn batch_may_displace_its_own_keys() {
    for date in [header::SINCE, header::RETRY_SINCE] {
        let store = with_key_limit(2).await;
        let first = batch(false, &[None; 6]).key("k");
        let reply = store.send(first.header(date, store.position().0.to_string())).await;
        let placed = reply.text().matches(r#""status":"placed","replayed":false"#).count();
        assert_eq!((placed, &store.item(1).await["stock"]), (6, &json!(994)), "{reply:?}");
    }
}

#[tokio::test]
async fn keyless_writes_displace_no_key() {
    let store = with_key_limit(3).await;
    assert_eq!(store.send(buy(1, 1).key("k")).await.status, 201);
    for n in 0..10 {
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
        let of_facade = buy(1, 1).key(&generated(n, 1)).header(header::KEY_MADE, "true");
        assert_eq!(store.send(of_facade).await.status, 201);
    }
    assert!(store.send(buy(1, 1).key("k")).await.replayed());
}

#[tokio::test]
async fn generated_key_is_protected_however_it_returns() {
    let store = with_key_limit(3).await;
    let since = store.position().0;
    let key = generated(1, since);
    let first = buy(1, 1).key(&key).header(header::KEY_MADE, "true");
    assert_eq!(store.send(first).await.status, 201);
    for _ in 0..5 {
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
    }
    for again in [
        buy(1, 1).key(&key),
        retry(buy(1, 1).key(&key), store.position().0),
        retry(batch(false, &[Some(&key)]), since),
    ] {
        expect_forgotten(&store.send(again).await, "unknown");
    }
}

#[tokio::test]
async fn retry_is_settled_by_recorded_refusal_only() {
    let store = Store::start().await;
    let sold_out = store.send(retry(buy(3, 1).key("k"), 1)).await;
    sold_out.problem(Code::OutOfStock, NOT_APPLIED);
    assert_eq!(sold_out.header(header::RECORDED), "true");
    store.send(retry(buy(1, 1), 1)).await.problem(Code::Malformed, UNKNOWN);
    let foreign = retry(buy(1, 1).key("o"), 1).header("sec-fetch-site", "cross-site");
    store.send(foreign).await.problem(Code::CrossOrigin, UNKNOWN);
    set_maintenance(&store, true).await;
    for write in [buy(1, 1), request("GET", "/buy/1/")] {
        let closed = store.send(retry(write.key("m"), 1)).await;
        let problem = closed.problem(Code::Maintenance, UNKNOWN);
        assert!(!problem.detail.contains("Nothing"), "{problem:?}");
        assert_eq!(closed.header(header::IDEMPOTENCY_KEY), "m");
        assert_eq!(closed.header(header::RETRY_SINCE), "1");
    }
}

/// The first attempt may still place the other order.
#[tokio::test]
async fn retried_batch_shows_no_unrecorded_refusal() {
    let store = Store::start().await;
    assert_eq!(store.send(batch(false, &[Some("a")])).await.status, 200);
    set_maintenance(&store, true).await;
    let both = || batch(false, &[Some("a"), Some("b")]);
    assert_eq!(store.send(both()).await.json()["results"][1]["status"], "refused");
    let problem = store.send(retry(both(), 1)).await.problem(Code::Maintenance, UNKNOWN);
    assert!(problem.detail.contains("Of the 2 orders, 1 are placed."), "{problem:?}");
}

#[tokio::test]
async fn import_with_used_key_stores_no_row() {
    let store = Store::start().await;
    assert_eq!(store.send(import("", &catalog(2000, 1))).await.status, 200);
    // The second file differs in its first entry, and in its second one.
    for (key, first) in [("one", catalog(1, 1)), ("two", catalog(501, 1))] {
        assert_eq!(store.send(import("", &first).key(key)).await.status, 200);
        let changes = store.node.view().state.change_count();
        let file = catalog(500, 1) + catalog(2000, 2).split_once("\n599,T,A,2,5\n").unwrap().1;
        let refused = store.send(import("", &file).key(key)).await;
        refused.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
        assert_eq!(store.node.view().state.change_count(), changes);
    }
}

#[tokio::test]
async fn incomplete_import_continues_with_returned_key() {
    let store = Store::start().await;
    let file = catalog(4000, 1);
    let chunks = [Ok(file.clone() + &"\n".repeat(200_000)), Err(std::io::Error::other("lost"))];
    let broken = axum::body::Body::from_stream(futures_util::stream::iter(chunks));
    let reply = store.send(import("?stock=set", "").body(broken)).await;
    let problem = reply.problem(Code::Malformed, UNKNOWN);
    assert!(problem.detail.contains("up to line 2001 are stored: 2000"), "{problem:?}");
    assert_eq!(store.send(buy(100, 5)).await.status, 201);
    let again = import("?stock=set", &file).key(reply.header(header::IDEMPOTENCY_KEY));
    assert_eq!(store.send(again).await.json()["created"], 4000);
    assert_eq!(store.item(100).await["stock"], 0, "the sale is undone");
}

#[tokio::test]
async fn retry_of_new_token_says_applied() {
    let store = Store::start().await;
    let create = || post("/v1/tokens", &json!({ "name": "shop", "scopes": ["read"] })).key("k");
    assert_eq!(store.send(create()).await.status, 201);
    let again = store.send(create()).await;
    again.problem(Code::WrongState, Some(WriteOutcome::Applied));
}

//! Compares the outcome in the error of a write with the state afterwards, for every error code.

use std::{
    collections::BTreeSet,
    num::NonZeroU32,
    sync::Arc,
    time::{Duration, Instant},
};

use pygmy_client::api::{ProblemDetails, WriteOutcome, header};
use pygmy_http::{
    problem::Code,
    rate_limit::{self, RateLimit},
};
use pygmy_raft::production;
use pygmy_storage::disk::{MemoryVolume, Space};
use serde_json::{Value, json};

use super::disk::PausableVolume;
use crate::fixtures::store::{
    Store, TIMEOUT, TestReply, TestRequest, get, post, put, request, settings,
};

const NOT_APPLIED: WriteOutcome = WriteOutcome::NotApplied;
const UNKNOWN: WriteOutcome = WriteOutcome::Unknown;

/// Codes that other tests cover, or that writes never get.
const NOT_HERE: [(Code, &str); 18] = [
    (Code::Unauthenticated, "there are no tokens yet"),
    (Code::Forbidden, "there are no tokens yet"),
    (Code::CrossOrigin, "see origins"),
    (Code::HeadersTooLarge, "from the listener: see limits"),
    (Code::IndexAhead, "of reads only"),
    (Code::HistoryGone, "of reads only"),
    (Code::TooStale, "of reads only"),
    (Code::Recovering, "of reads only"),
    (Code::NeedsOperator, "of reads only"),
    (Code::Internal, "a bug"),
    (Code::Replaced, "see refusals"),
    (Code::KeyForgotten, "see retries"),
    (Code::NotForSale, "see shipping"),
    (Code::CustomerLimitExceeded, "see carts"),
    (Code::RefundRequired, "see channels"),
    (Code::ReferenceTaken, "see channels"),
    (Code::ReferenceReused, "see repetitions"),
    (Code::RevisionConflict, "see channel_orders"),
];

/// All kinds of writes. Each succeeds on the items of [`Store::add_items`] and changes them.
const WRITES: [fn() -> TestRequest; 7] = [
    || post("/v1/orders", &order(1)),
    || post("/v1/orders/batch", &json!({ "atomic": true, "orders": [order(1), order(1)] })),
    || post("/v1/orders/batch", &json!({ "atomic": false, "orders": [order(1), order(1)] })),
    || put("/v1/items/1", &json!({ "title": "New", "topic": "A", "price_cents": 7 })),
    || post("/v1/items/1/stock", &json!({ "delta": 5, "reason": "received" })),
    || request("POST", "/restock/"),
    || get("/buy/1/"),
];

fn order(quantity: u64) -> Value {
    json!({ "lines": [{ "item": 1, "quantity": quantity }] })
}

/// The code and the outcome of an error. A legacy reply has them in its headers.
fn code_and_outcome(reply: &TestReply) -> (Code, WriteOutcome) {
    assert!(!reply.status.is_success(), "{reply:?}");
    if reply.header(header::CODE).is_empty() {
        let problem: ProblemDetails = serde_json::from_slice(&reply.body).unwrap();
        let code = Code::parse(&problem.code).unwrap();
        reply.problem(code, problem.outcome);
        return (code, problem.outcome.expect("an error of a write has an outcome"));
    }
    assert_eq!(reply.text(), r#"{"Result": "0"}"#);
    assert_eq!(reply.header(header::OUTCOME), "not_applied");
    (Code::parse(reply.header(header::CODE)).unwrap(), NOT_APPLIED)
}

/// Sends a write that must fail with this code, and checks that nothing was changed.
async fn expect_nothing(sent_to: &Store, open: &Store, request: TestRequest, code: Code) -> Code {
    let before = open.contents().await;
    let reply = sent_to.send(request).await;
    assert_eq!(code_and_outcome(&reply), (code, NOT_APPLIED), "{reply:?}");
    assert_eq!(open.contents().await, before, "{code:?}");
    code
}

fn one_request() -> RateLimit {
    let (per_second, burst) = (NonZeroU32::MIN, NonZeroU32::MIN);
    let limit = rate_limit::Settings { per_second, burst, trusted_proxies: Vec::new() };
    // The clock does not advance, so only the first request is accepted.
    RateLimit::with_clock(limit, || Duration::ZERO)
}

/// The node or the client is at its limit.
async fn refused_by_limits() -> Vec<Code> {
    let open = Store::start().await;
    let (mut full, mut limited) = (settings(), settings());
    full.max_in_flight = 0;
    limited.rate_limit = Some(one_request());
    let (full, limited) = (open.with_settings(full), open.with_settings(limited));
    assert_eq!(limited.get("/v1/topics").await.status, 200);
    let mut seen = Vec::new();
    for write in WRITES {
        seen.push(expect_nothing(&full, &open, write(), Code::Overloaded).await);
        seen.push(expect_nothing(&limited, &open, write(), Code::RateLimited).await);
    }
    seen
}

/// The request is invalid.
async fn refused_as_invalid() -> Vec<Code> {
    let open = Store::start().await;
    let mut small = settings();
    small.body_limit_bytes = 10;
    let small = open.with_settings(small);
    let mut seen = Vec::new();
    for write in WRITES {
        let bad_key = write().key("two words");
        seen.push(expect_nothing(&open, &open, bad_key, Code::Malformed).await);
        let (path, has_body) = (write().path().to_owned(), write().has_body());
        let wrong_method = if path == "/v1/items/1" { "POST" } else { "DELETE" };
        let wrong_method = request(wrong_method, &path);
        seen.push(expect_nothing(&open, &open, wrong_method, Code::MethodNotAllowed).await);
        if has_body {
            seen.push(expect_nothing(&small, &open, write(), Code::TooLarge).await);
            let text = write().without("content-type").header("content-type", "text/plain");
            seen.push(expect_nothing(&open, &open, text, Code::UnsupportedMediaType).await);
            let html = write().header("accept", "text/html");
            seen.push(expect_nothing(&open, &open, html, Code::NotAcceptable).await);
            let broken = write().body("{");
            seen.push(expect_nothing(&open, &open, broken, Code::Malformed).await);
        }
    }
    seen
}

/// The store refuses the command.
async fn refused_by_the_store() -> Vec<Code> {
    let open = Store::start().await;
    let first = post("/v1/orders", &order(1)).key("used");
    assert_eq!(open.send(first).await.status, 201);
    let item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    let other_price = json!({ "lines": [{ "item": 1, "quantity": 1, "expected_price_cents": 1 }] });
    let with_sku = json!({ "title": "T", "topic": "A", "price_cents": 1, "sku": "RR-1" });
    assert_eq!(open.send(put("/v1/items/2", &with_sku)).await.status, 200);
    let reservation = json!({ "lines": [{ "item": 2, "quantity": 1 }] });
    assert_eq!(open.send(post("/v1/reservations", &reservation)).await.status, 201);
    let less = json!({ "delta": -100, "reason": "damaged" });
    let nowhere = json!({ "lines": [{ "item": 1, "quantity": 1 }, { "item": 50, "quantity": 1 }] });
    let mut seen = Vec::new();
    for (request, code) in [
        (post("/v1/orders", &order(100)), Code::OutOfStock),
        (post("/v1/items/1/stock", &less), Code::OutOfStock),
        (post("/v1/orders", &other_price), Code::PriceChanged),
        (request("DELETE", "/v1/items/2"), Code::WrongState),
        (post("/v1/orders", &nowhere), Code::NotFound),
        (post("/v1/items/50/stock", &json!({ "set": 1, "reason": "count" })), Code::NotFound),
        (put("/v1/items/1", &item).header("if-match", "\"1\""), Code::VersionMismatch),
        (put("/v1/items/1", &item).header("if-none-match", "*"), Code::VersionMismatch),
        (put("/v1/items/1", &with_sku), Code::SkuTaken),
        (post("/v1/orders", &order(2)).key("used"), Code::IdempotencyKeyReused),
        (put("/v1/items/1", &item).key("used"), Code::IdempotencyKeyReused),
        (post("/v1/orders", &order(0)), Code::Invalid),
    ] {
        seen.push(expect_nothing(&open, &open, request, code).await);
    }
    seen
}

/// Maintenance is on. With a key the log decides, without one the handler.
async fn maintenance() -> Vec<Code> {
    let open = Store::start().await;
    let on = post("/v1/cluster/maintenance", &json!({ "on": true }));
    assert_eq!(open.send(on).await.status, 200);
    let mut seen = Vec::new();
    for (n, write) in WRITES.into_iter().enumerate() {
        seen.push(expect_nothing(&open, &open, write(), Code::Maintenance).await);
        let keyed = write().key(&format!("key-{n}"));
        seen.push(expect_nothing(&open, &open, keyed, Code::Maintenance).await);
    }
    seen
}

/// There is no leader. Once there is one, the refused writes are still not applied.
async fn no_leader() -> Vec<Code> {
    let store = Store::without_cluster(Arc::new(MemoryVolume::new()), settings()).await;
    let mut seen = Vec::new();
    for write in WRITES {
        let reply = store.send(write().header(header::TIMEOUT_MS, "20")).await;
        assert_eq!(code_and_outcome(&reply), (Code::NoLeader, NOT_APPLIED), "{reply:?}");
        seen.push(Code::NoLeader);
    }
    production::establish(&store.node).await.unwrap();
    store.add_items().await;
    let (items, orders) = store.contents().await;
    assert_eq!(orders["orders"], json!([]));
    assert_eq!(
        (&items["items"][0]["stock"], &items["items"][0]["title"]),
        (&json!(10), &json!("Title 1"))
    );
    seen
}

/// The node is shutting down.
async fn shutting_down() -> Vec<Code> {
    let store = Store::start().await;
    store.node.stop().await;
    let before = store.position();
    let mut seen = Vec::new();
    for write in WRITES {
        let reply = store.send(write()).await;
        assert_eq!(code_and_outcome(&reply), (Code::ShuttingDown, NOT_APPLIED), "{reply:?}");
        seen.push(Code::ShuttingDown);
    }
    assert_eq!(store.position(), before);
    seen
}

/// The write is not confirmed in time, but is applied. A retry with the same key replays it.
async fn timeout() -> Vec<Code> {
    let volume = PausableVolume::default();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    store.add_items().await;
    let mut seen = Vec::new();
    for (n, write) in WRITES.into_iter().enumerate() {
        let key = format!("key {n}").replace(' ', "-");
        let before = store.contents().await;
        volume.pause_syncs();
        let reply = store.send(write().key(&key).header(header::TIMEOUT_MS, "20")).await;
        assert_eq!(code_and_outcome(&reply), (Code::Timeout, UNKNOWN), "{reply:?}");
        volume.resume_syncs();
        let again = store.send(write().key(&key)).await;
        assert!(again.status.is_success() && again.replayed(), "{again:?}");
        let after = store.contents().await;
        assert_ne!(after, before, "write {n} was applied");
        assert!(store.send(write().key(&key)).await.replayed());
        assert_eq!(store.contents().await, after, "write {n} was applied once");
        seen.push(Code::Timeout);
    }
    seen
}

/// The disk is full. Reads and health checks succeed, and writes do after space is freed.
async fn disk_full() -> Vec<Code> {
    let volume = MemoryVolume::new();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    store.add_items().await;
    let (free_bytes, total_bytes) = (1 << 20, 1 << 30);
    volume.set_space(Some(Space { free_bytes, total_bytes }));
    let deadline = Instant::now() + TIMEOUT;
    let disk = loop {
        let disk = store.get("/readyz?verbose").await.json()["disk"].clone();
        if disk["room"] == "full" {
            break disk;
        }
        assert!(Instant::now() < deadline, "{disk}");
        tokio::task::yield_now().await;
    };
    assert_eq!((&disk["free_bytes"], &disk["total_bytes"]), (&json!(1 << 20), &json!(1 << 30)));
    let mut seen = Vec::new();
    for write in WRITES {
        seen.push(expect_nothing(&store, &store, write(), Code::DiskFull).await);
    }
    assert_eq!(store.get("/clusterz").await.status, 200);
    volume.set_space(None);
    while !store.send(post("/v1/orders", &order(1))).await.status.is_success() {
        assert!(Instant::now() < deadline, "writes are still refused");
        tokio::task::yield_now().await;
    }
    seen
}

/// A sync of the leader fails: only a restart shows whether the entry is in the log.
async fn leadership_lost() -> Vec<Code> {
    let mut seen = Vec::new();
    for write in WRITES {
        let volume = MemoryVolume::new();
        let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
        store.add_items().await;
        let before = store.position();
        volume.engine("log").unwrap().fail_next_syncs(1);
        let reply = store.send(write().key("k")).await;
        assert_eq!(code_and_outcome(&reply), (Code::LeadershipLost, UNKNOWN), "{reply:?}");
        assert_eq!(store.position(), before, "an unconfirmed write is visible");
        seen.push(Code::LeadershipLost);
    }
    seen
}

#[tokio::test]
async fn write_errors_report_the_true_outcome() {
    let seen = [
        refused_by_limits().await,
        refused_as_invalid().await,
        refused_by_the_store().await,
        maintenance().await,
        no_leader().await,
        shutting_down().await,
        timeout().await,
        leadership_lost().await,
        disk_full().await,
    ];
    let seen: BTreeSet<_> = seen.iter().flatten().map(|code| code.as_str()).collect();
    let elsewhere: BTreeSet<_> = NOT_HERE.iter().map(|(code, _)| code.as_str()).collect();
    assert!(seen.is_disjoint(&elsewhere));
    let all: BTreeSet<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
    let missing: Vec<_> =
        all.iter().filter(|c| !seen.contains(*c) && !elsewhere.contains(*c)).collect();
    assert!(missing.is_empty(), "no write got {missing:?}");
}

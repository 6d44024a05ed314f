//! Replies of a node that is overloaded, slow, without a leader, shutting down, or failed.

use std::{sync::Arc, time::Duration};

use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::problem::Code;
use pygmy_raft::production;
use pygmy_storage::disk::MemoryVolume;

use super::disk::PausableVolume;
use crate::fixtures::store::{Store, TIMEOUT, TestRequest, buy, get, request, settings};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);
const UNKNOWN: Option<WriteOutcome> = Some(WriteOutcome::Unknown);

/// Long enough for a successful request, and short for one that times out.
const SHORT_TIMEOUT: Duration = Duration::from_millis(250);

#[tokio::test]
async fn overloaded_node_answers_health_checks() {
    let store = Store::start().await;
    let mut full = settings();
    full.max_in_flight = 0;
    let full = store.with_settings(full);
    let before = store.position();
    for path in ["/v1/items", "/v1/orders/1", "/v1/cluster", "/search/A/", "/heartbeat/", "/"] {
        full.get(path).await.problem(Code::Overloaded, None);
    }
    full.send(buy(1, 1)).await.problem(Code::Overloaded, NOT_APPLIED);
    for path in ["/livez", "/readyz", "/clusterz"] {
        assert_eq!(full.get(path).await.status, 200, "{path}");
    }
    assert_eq!(store.position(), before);
}

#[tokio::test]
async fn request_over_the_limit_is_refused_at_once() {
    let volume = PausableVolume::default();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    store.add_items().await;
    let mut one = settings();
    one.max_in_flight = 1;
    let one = store.with_settings(one);
    volume.pause_syncs();
    let second = async {
        // Until the first request is in flight, this one can succeed.
        loop {
            let reply = one.get("/v1/cluster").await;
            if reply.status == 503 {
                break reply;
            }
            tokio::task::yield_now().await;
        }
    };
    let first = one.send(buy(1, 1));
    let (first, second) = tokio::join!(first, async {
        let second = second.await;
        let also = one.send(buy(1, 1)).await;
        also.problem(Code::Overloaded, NOT_APPLIED);
        assert_eq!(one.get("/livez").await.status, 200);
        volume.resume_syncs();
        second
    });
    second.problem(Code::Overloaded, None);
    assert_eq!(first.status, 201);
    assert_eq!(one.send(buy(1, 1)).await.status, 201, "the permit is free again");
    assert_eq!(store.item(1).await["stock"], 8);
}

#[tokio::test]
async fn retry_with_key_finds_unknown_outcome() {
    let volume = PausableVolume::default();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    store.add_items().await;
    let mut short = settings();
    short.request_timeout = SHORT_TIMEOUT;
    let short = store.with_settings(short);
    volume.pause_syncs();
    short.send(buy(1, 1).key("k")).await.problem(Code::Timeout, UNKNOWN);
    // The legacy form has no way to say `unknown`, so the reply is a problem document.
    short.send(get("/buy/1/").key("l")).await.problem(Code::Timeout, UNKNOWN);
    volume.resume_syncs();
    let again = store.send(buy(1, 1).key("k")).await;
    assert_eq!((again.status.as_u16(), again.replayed()), (201, true));
    assert_eq!(store.get("/buy/1/").await.status, 200);
    let bought = store.send(get("/buy/1/").key("l")).await;
    assert!(bought.replayed(), "{bought:?}");
    assert_eq!(store.item(1).await["stock"], 7);
}

#[tokio::test]
async fn node_without_cluster_refuses_reads_and_writes() {
    let mut short = settings();
    short.request_timeout = SHORT_TIMEOUT;
    let store = Store::without_cluster(Arc::new(MemoryVolume::new()), short).await;
    store.send(buy(1, 1)).await.problem(Code::NoLeader, NOT_APPLIED);
    let bought = store.get("/buy/1/").await;
    assert_eq!((bought.status.as_u16(), bought.text()), (503, r#"{"Result": "0"}"#));
    assert_eq!(bought.header(header::CODE), "no_leader");
    for path in ["/v1/items/1", "/v1/orders", "/clusterz"] {
        let reply = store.get(path).await;
        assert_eq!(reply.status, 503, "{path}: {reply:?}");
        let code = reply.json()["code"].as_str().and_then(Code::parse).unwrap();
        assert!(matches!(code, Code::NoLeader | Code::Recovering), "{path}: {reply:?}");
        reply.problem(code, None);
    }
    let stale = "/v1/items/1?consistency=stale&max_staleness_ms=60000";
    assert_eq!(store.get(stale).await.status, 503, "the node never had contact with a leader");
    assert_eq!(store.get("/livez").await.status, 200);
    let cluster = store.get("/v1/cluster").await.json();
    assert_eq!(
        (&cluster["leader"], &cluster["cluster_id"]),
        (&serde_json::Value::Null, &"".into())
    );

    production::establish(&store.node).await.unwrap();
    let formed = store.with_settings(settings());
    assert_eq!(formed.get("/v1/items").await.status, 200);
    assert_eq!(formed.get("/clusterz").await.status, 200);
    assert_eq!(store.get("/readyz").await.status, 200);
}

#[tokio::test]
async fn request_for_another_cluster_is_refused() {
    let store = Store::start().await;
    let own = store.node.cluster().unwrap().to_string();
    let named = |request: TestRequest, id: &str| request.header(header::CLUSTER_ID, id);
    let before = store.position();
    for id in [&"0".repeat(32), "shop", ""] {
        store.send(named(buy(1, 1), id)).await.problem(Code::NoLeader, NOT_APPLIED);
        store.send(named(get("/v1/items/1"), id)).await.problem(Code::NoLeader, None);
    }
    assert_eq!(store.position(), before);
    assert_eq!(store.send(named(buy(1, 1), &own)).await.status, 201);
}

/// The request timeout of the node is much longer.
#[tokio::test]
async fn clusterz_fails_within_a_second() {
    let store = Store::without_cluster(Arc::new(MemoryVolume::new()), settings()).await;
    let answer = tokio::time::timeout(Duration::from_secs(1), store.get("/clusterz")).await;
    assert_eq!(answer.map(|reply| reply.status.as_u16()), Ok(503));
}

#[tokio::test]
async fn request_timeout_header_is_respected() {
    // The request timeout of the node is longer than the timeout of the test.
    let store = Store::without_cluster(Arc::new(MemoryVolume::new()), settings()).await;
    let with_timeout = |request: TestRequest| request.header(header::TIMEOUT_MS, "50");
    store.send(with_timeout(buy(1, 1))).await.problem(Code::NoLeader, NOT_APPLIED);
    let bought = store.send(with_timeout(get("/buy/1/"))).await;
    assert_eq!((bought.status.as_u16(), bought.text()), (503, r#"{"Result": "0"}"#));
    let bad = buy(1, 1).header(header::TIMEOUT_MS, "soon");
    let problem = store.send(bad).await.problem(Code::Malformed, NOT_APPLIED);
    assert_eq!(problem.errors[0].pointer, "Pygmy-Timeout-Ms");
}

#[tokio::test]
async fn stopped_node_refuses_requests() {
    let store = Store::start().await;
    assert_eq!(store.get("/readyz").await.status, 200);
    store.node.stop().await;
    store.send(buy(1, 1)).await.problem(Code::ShuttingDown, NOT_APPLIED);
    store.get("/v1/items/1").await.problem(Code::ShuttingDown, None);
    store.get("/readyz").await.problem(Code::ShuttingDown, None);
    assert_eq!(store.get("/readyz?exclude=not_draining").await.status, 200);
    assert_eq!(store.get("/livez").await.status, 200);
}

#[tokio::test]
async fn failed_sync_confirms_nothing() {
    let volume = MemoryVolume::new();
    let store = Store::start_empty(Arc::new(volume.clone()), settings()).await;
    store.add_items().await;
    volume.engine("log").unwrap().fail_next_syncs(1);
    let reply = store.send(buy(1, 1).key("k")).await;
    reply.problem(Code::LeadershipLost, UNKNOWN);
    // The node stops with an error. Until then it confirms nothing.
    let reason = tokio::time::timeout(TIMEOUT, store.node.stopped()).await.unwrap();
    assert!(reason.contains("injected I/O error"), "{reason}");
    let again = store.send(buy(1, 1)).await;
    assert_eq!(again.status, 503, "{again:?}");
    let read = store.with_settings({
        let mut short = settings();
        short.request_timeout = SHORT_TIMEOUT;
        short
    });
    assert_eq!(read.get("/v1/items/1").await.status, 503);
    assert_eq!(read.send(request("GET", "/livez")).await.status, 200);
}

//! Graceful shutdown of nodes and of the facade: no request fails.

use futures_util::stream::{FuturesUnordered, StreamExt};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    load::Buyers,
};
use serde_json::json;
use tokio::task::LocalSet;

#[tokio::test]
async fn rolling_restart_fails_no_request() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three()).await;
        let change = json!({ "delta": 1_000_000, "reason": "received" });
        let url = cluster.facade("/v1/items/1/stock");
        assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);
        let buyers = Buyers::start(6, &[cluster.facade("")], &[1]);
        buyers.await_confirmed(50).await;
        for _ in 0..3 {
            let leader = cluster.leader().await;
            let from = cluster.log(&leader).len();
            let status = cluster.stop(&leader).await;
            assert!(status.success(), "{status}");
            let log = cluster.log(&leader)[from..].to_owned();
            assert!(log.contains("transferred leadership"), "{log}");
            let next = cluster.leader().await;
            assert_ne!(next, leader);
            buyers.await_confirmed(50).await;
            cluster.start_node(&leader);
            cluster.await_node(&leader).await;
            buyers.await_confirmed(20).await;
        }
        // The same for the followers.
        let leader = cluster.leader().await;
        for name in cluster.names().iter().filter(|name| **name != leader) {
            assert!(cluster.stop(name).await.success());
            buyers.await_confirmed(20).await;
            cluster.start_node(name);
            cluster.await_node(name).await;
        }
        let outcomes = buyers.stop().await;
        assert!(outcomes.not_applied.borrow().is_empty(), "{:?}", outcomes.not_applied);
        assert!(outcomes.unknown.borrow().is_empty(), "{:?}", outcomes.unknown);
        outcomes.check(&cluster.http, &cluster.facade("")).await;
        cluster.verify().await;
    };
    LocalSet::new().run_until(test).await;
}

#[tokio::test]
async fn stopped_facade_finishes_requests_in_flight() {
    let spec = Spec::three().with_facade_settings("max_in_flight = 2");
    let mut cluster = Cluster::start(spec).await;
    for name in cluster.names() {
        cluster.process(&name).pause();
    }
    // The paused nodes do not reply to the facade. It keeps two orders in flight and refuses the
    // others.
    let (url, order) =
        (cluster.facade("/v1/orders"), json!({ "lines": [{ "item": 1, "quantity": 1 }] }));
    let http = cluster.http.clone();
    let mut orders: FuturesUnordered<_> = (0..6).map(|_| http.post(&url, &order, None)).collect();
    for _ in 0..4 {
        let refused = orders.next().await.unwrap();
        assert_eq!(refused.json()["code"], "overloaded", "{refused:?}");
    }
    cluster.process("facade").terminate();
    for name in cluster.names() {
        cluster.process(&name).resume();
    }
    for _ in 0..2 {
        let placed = orders.next().await.unwrap();
        assert_eq!(placed.status, 201, "{placed:?}");
    }
    assert!(cluster.await_end("facade").await.success());
    cluster.start_facade();
    cluster.await_serving().await;
    let stock = cluster.http.get(&cluster.facade("/v1/items/1")).await.json()["stock"].clone();
    assert_eq!(stock, 998);
}

//! The clock of the harness determines the log time of a started node. A running node follows a
//! jump of its clock only after some minutes.

use std::time::Duration;

use jiff::Timestamp;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
};
use serde_json::{Value, json};

#[tokio::test]
async fn started_node_follows_clock() {
    let mut cluster = Cluster::prepare(Spec::one());
    let start: Timestamp = "2031-02-03T04:05:06Z".parse().unwrap();
    cluster.set_clocks(start);
    cluster.start_all();
    cluster.await_serving().await;
    let catalog = pygmy_harness::cluster::CATALOG;
    pygmy_ok(&["load", catalog, "--url", &cluster.facade("")]).await;
    let order = json!({ "lines": [{ "item": 5, "quantity": 1 }] });
    let (http, orders) = (cluster.http.clone(), cluster.facade("/v1/orders"));
    let place = async |key| {
        let reply = http.post(&orders, &order, Some(key)).await;
        assert_eq!(reply.status, 201, "{reply:?}");
        reply.json()
    };
    let placed_at =
        |order: &Value| -> Timestamp { order["placed_at"].as_str().unwrap().parse().unwrap() };
    let first = place("key").await;
    assert!((start..=cluster.clock("node1").now()).contains(&placed_at(&first)), "{first}");
    assert_eq!(place("key").await, first);

    // The monotonic clock contradicts the jump, until a restart leaves only the wall clock. Keys
    // last 24 hours, but age neither by a jump nor by the time before a start.
    cluster.clock("node1").advance(Duration::from_secs(25 * 3600));
    assert_eq!(place("key").await, first);
    assert!(cluster.stop("node1").await.success());
    cluster.start_node("node1");
    cluster.await_serving().await;
    let jumped = cluster.clock("node1").now();
    assert_eq!(place("key").await, first);
    let second = place("another").await;
    assert_ne!(second["id"], first["id"]);
    let place_time = placed_at(&second);
    assert!((jumped..=cluster.clock("node1").now()).contains(&place_time), "{second}");
}

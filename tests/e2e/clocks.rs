//! Members with a wrong wall clock: no outcome depends on a single clock.

use std::time::Duration;

use jiff::Timestamp;
use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    process::pygmy_ok,
    until,
};
use serde_json::{Value, json};

/// Longer than the retention of idempotency keys and the hold time of the reservation.
const JUMP: Duration = Duration::from_secs(25 * 3600);

/// The leader's clock is a day ahead during two writes: the old key still replays, the reservation
/// is still held, and the new order has the right date.
#[tokio::test]
async fn leader_with_wrong_clock_changes_no_outcome() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    let item = json!({"title": "T", "topic": "t", "price_cents": 100, "stock": 10});
    let url = cluster.facade("/v1/items/5");
    let put = cluster.http.send(reqwest::Method::PUT, &url, Some(&item), None).await.unwrap();
    assert_eq!(put.status, 201, "{put:?}");
    let order = json!({"lines": [{"item": 5, "quantity": 1}]});
    let place = async |key: &str| -> Value {
        let reply = cluster.http.post(&cluster.facade("/v1/orders"), &order, Some(key)).await;
        assert_eq!(reply.status, 201, "{reply:?}");
        reply.json()
    };
    let held = json!({"lines": [{"item": 5, "quantity": 2}], "ttl_seconds": 600});
    let reserved = cluster.http.post(&cluster.facade("/v1/reservations"), &held, Some("r")).await;
    let reservation = format!("/v1/reservations/{}", reserved.json()["id"]);
    let first = place("pay-1").await;

    let leader = cluster.leader().await;
    cluster.clock(&leader).advance(JUMP);
    let second = place("pay-2").await;
    assert_eq!(place("pay-1").await, first);
    let placed: Timestamp = second["placed_at"].as_str().unwrap().parse().unwrap();
    let off = placed.duration_since(Timestamp::now()).unsigned_abs();
    assert!(off < Duration::from_secs(60), "{second}");
    let reply = cluster.http.get(&cluster.facade(&reservation)).await;
    assert_eq!(reply.json()["status"], "held", "{reply:?}");

    // The leader detects its wrong clock and transfers the leadership.
    cluster.await_log(&leader, 0, "clock is off").await;
    until("another member leads", async || (cluster.leader().await != leader).then_some(())).await;
    let warning = format!("the clock of {leader} is off");
    until("the status has a warning", async || {
        let cluster = cluster.http.get(&cluster.facade("/v1/cluster")).await;
        cluster.body.contains(&warning).then_some(())
    })
    .await;
    assert_eq!(place("pay-1").await, first);
}

/// The members share their time source, which is a day ahead for some seconds.
#[tokio::test]
async fn glitch_of_all_clocks_changes_no_outcome() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    let order = json!({"lines": [{"item": 5, "quantity": 1}]});
    let place = async |key: &str| -> Value {
        let reply = cluster.http.post(&cluster.facade("/v1/orders"), &order, Some(key)).await;
        assert_eq!(reply.status, 201, "{reply:?}");
        reply.json()
    };
    let first = place("pay-1").await;
    cluster.names().iter().for_each(|name| cluster.clock(name).advance(JUMP));
    for name in cluster.names() {
        cluster.await_log(&name, 0, "clock is off").await;
    }
    let second = place("pay-2").await;
    let placed: Timestamp = second["placed_at"].as_str().unwrap().parse().unwrap();
    assert!(placed.duration_since(Timestamp::now()).as_secs() < 60, "{second}");
    cluster.names().iter().for_each(|name| cluster.clock(name).set(Timestamp::now()));
    assert_eq!(place("pay-1").await, first);
}

/// The host of all members sleeps for a weekend.
#[tokio::test]
async fn dates_are_right_after_sleep() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    let (url, held) =
        (cluster.facade("/v1/reservations"), json!({"lines": [{"item": 5, "quantity": 1}]}));
    assert_eq!(cluster.http.post(&url, &held, Some("friday")).await.status, 201);
    for name in cluster.names() {
        cluster.process(&name).pause();
    }
    cluster.names().iter().for_each(|name| cluster.clock(name).sleep(JUMP * 2));
    for name in cluster.names() {
        cluster.process(&name).resume();
    }

    let new = cluster.http.post(&url, &held, Some("monday")).await.json();
    let expires: Timestamp = new["expires_at"].as_str().unwrap().parse().unwrap();
    let left = expires.duration_since(cluster.clock("node1").now());
    assert!((14..=15).contains(&left.as_mins()), "{new}");
    assert_eq!(cluster.http.get(&format!("{url}/1")).await.json()["status"], "expired");
    assert_eq!(cluster.http.post(&url, &held, Some("monday")).await.json(), new);
}

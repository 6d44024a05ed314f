//! Reservations, cancellations and idempotency keys survive a fail-over, a restart of all nodes and
//! a snapshot.

use pygmy::client::api::header;
use pygmy_harness::{
    cluster::{Cluster, SMALL_STORAGE, Spec},
    http::Reply,
    load::Buyers,
    until,
};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::task::LocalSet;

/// The hold time of reservations that must not expire during a test.
const LONG_S: u64 = 3_600;

/// A write request and its reply.
struct Write {
    method: Method,
    path: String,
    body: Option<Value>,
    key: String,
    reply: Reply,
}

impl Write {
    async fn send(&self, cluster: &Cluster, node: &str) -> Reply {
        let (url, body) = (cluster.node(node, &self.path), self.body.as_ref());
        cluster.http.send(self.method.clone(), &url, body, Some(&self.key)).await.unwrap()
    }

    /// The parts of a reply that a replay repeats: all except the id of the request.
    fn replayed_parts(reply: &Reply) -> (u16, Value) {
        let mut body = reply.json();
        body.as_object_mut().unwrap().remove("instance");
        (reply.status, body)
    }

    /// Sends the request again. The node must replay the reply and mark it as replayed.
    async fn expect_replay(&self, cluster: &Cluster, node: &str) {
        let again = self.send(cluster, node).await;
        let [replay, first] = [&again, &self.reply].map(Self::replayed_parts);
        assert_eq!(replay, first, "{} at {node}", self.key);
        assert_eq!(again.header(header::IDEMPOTENT_REPLAYED), "true", "{again:?}");
        assert_eq!(again.header(header::INDEX), self.reply.header(header::INDEX), "{again:?}");
    }
}

async fn write(
    cluster: &Cluster,
    node: &str,
    method: Method,
    path: &str,
    body: Option<Value>,
    key: &str,
) -> Write {
    let (path, key) = (path.to_owned(), key.to_owned());
    let url = cluster.node(node, &path);
    let reply = cluster.http.send(method.clone(), &url, body.as_ref(), Some(&key)).await.unwrap();
    Write { method, path, body, key, reply }
}

fn lines(item: u64, quantity: u64) -> Value {
    json!([{ "item": item, "quantity": quantity }])
}

async fn reserve(cluster: &Cluster, node: &str, item: u64, ttl_s: u64, key: &str) -> Write {
    let body = json!({ "lines": lines(item, 2), "ttl_seconds": ttl_s });
    let held = write(cluster, node, Method::POST, "/v1/reservations", Some(body), key).await;
    assert_eq!(held.reply.status, 201, "{:?}", held.reply);
    held
}

async fn confirm(cluster: &Cluster, node: &str, reservation: &Write, key: &str) -> Write {
    let path = format!("{}/confirm", path_of(reservation));
    write(cluster, node, Method::POST, &path, None, key).await
}

/// The path of the order or reservation that a write created.
fn path_of(write: &Write) -> &str {
    write.reply.header("location")
}

async fn get(cluster: &Cluster, node: &str, path: &str) -> Value {
    let reply = cluster.http.get(&cluster.node(node, path)).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.json()
}

/// The stock and the reserved units of an item.
async fn units(cluster: &Cluster, node: &str, item: u64) -> (u64, u64) {
    let item = get(cluster, node, &format!("/v1/items/{item}")).await;
    (item["stock"].as_u64().unwrap(), item["reserved"].as_u64().unwrap())
}

/// Waits until a reservation has expired, and returns it.
async fn await_expired(cluster: &Cluster, node: &str, path: &str) -> Value {
    until(&format!("{path} has expired"), async || {
        let reply = cluster.http.try_get(&cluster.node(node, path)).await?;
        let has_expired = reply.status == 200 && reply.json()["status"] == "expired";
        has_expired.then(|| reply.json())
    })
    .await
}

#[tokio::test]
async fn reservations_keep_expiry_time_after_fail_over() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let before = (units(&cluster, &leader, 5).await.0, units(&cluster, &leader, 7).await.0);
    let kept = reserve(&cluster, &leader, 5, LONG_S, "kept").await;
    let brief = reserve(&cluster, &leader, 7, 5, "brief").await;
    assert_eq!(units(&cluster, &leader, 5).await, (before.0, 2));
    cluster.kill(&leader);

    let next = cluster.leader().await;
    let other = cluster.names().into_iter().find(|name| ![&leader, &next].contains(&name)).unwrap();
    cluster.await_node(&next).await;
    cluster.await_node(&other).await;
    // The reservation is unchanged, including its expiry time.
    assert_eq!(get(&cluster, &next, path_of(&kept)).await, kept.reply.json());
    assert_eq!(units(&cluster, &next, 5).await, (before.0, 2));
    kept.expect_replay(&cluster, &other).await;

    // It is confirmed once, independent of the node and the key.
    let sold = confirm(&cluster, &next, &kept, "sell").await;
    let order = sold.reply.json();
    assert_eq!((sold.reply.status, &order["reservation"]), (201, &kept.reply.json()["id"]));
    for node in [&next, &other] {
        sold.expect_replay(&cluster, node).await;
        let twice = confirm(&cluster, node, &kept, &format!("sell-at-{node}")).await;
        let problem = twice.reply.json();
        assert_eq!((twice.reply.status, &problem["state"]), (409, &json!("confirmed")));
    }
    let orders = get(&cluster, &next, "/v1/orders").await;
    assert_eq!(orders["orders"], json!([order]));
    assert_eq!(units(&cluster, &next, 5).await, (before.0 - 2, 0));

    // The other reservation expires under the new leader, not before its original expiry time.
    let expired = await_expired(&cluster, &next, path_of(&brief)).await;
    let time = |field: &str| expired[field].as_str().unwrap().parse::<jiff::Timestamp>().unwrap();
    assert_eq!(expired["expires_at"], brief.reply.json()["expires_at"]);
    assert!(time("ended_at") >= time("expires_at"), "{expired}");
    assert_eq!(units(&cluster, &next, 7).await, (before.1, 0));
    let late = confirm(&cluster, &other, &brief, "late").await;
    assert_eq!((late.reply.status, &late.reply.json()["state"]), (409, &json!("expired")));
    late.expect_replay(&cluster, &next).await;
    assert_eq!(units(&cluster, &next, 7).await, (before.1, 0));

    cluster.start_all();
    cluster.await_serving().await;
    assert_eq!(get(&cluster, &leader, path_of(&brief)).await, expired);
    cluster.verify().await;
}

/// Places and cancels an order, and makes a held, a confirmed and a released reservation. Also
/// sends two writes that fail: a second cancellation, and a confirmation after the release.
async fn write_each_kind(cluster: &Cluster, node: &str) -> Vec<Write> {
    let body = Some(json!({ "lines": lines(5, 1), "reference": "one of each" }));
    let order = write(cluster, node, Method::POST, "/v1/orders", body, "order").await;
    assert_eq!(order.reply.status, 201, "{:?}", order.reply);
    let path = format!("{}/cancel", path_of(&order));
    let why = Some(json!({ "reason": "too late" }));
    let cancel = write(cluster, node, Method::POST, &path, why, "cancel").await;
    assert_eq!(cancel.reply.status, 200, "{:?}", cancel.reply);
    let again = write(cluster, node, Method::POST, &path, None, "cancel-again").await;
    assert_eq!(again.reply.status, 409, "{:?}", again.reply);
    let held = reserve(cluster, node, 5, LONG_S, "held").await;
    let to_sell = reserve(cluster, node, 5, LONG_S, "to-sell").await;
    let sold = confirm(cluster, node, &to_sell, "sold").await;
    assert_eq!(sold.reply.status, 201, "{:?}", sold.reply);
    let to_release = reserve(cluster, node, 5, LONG_S, "to-release").await;
    let path = path_of(&to_release);
    let released = write(cluster, node, Method::DELETE, path, None, "released").await;
    assert_eq!(released.reply.status, 200, "{:?}", released.reply);
    let late = confirm(cluster, node, &to_release, "too-late").await;
    assert_eq!(late.reply.status, 409, "{:?}", late.reply);
    vec![order, cancel, again, held, to_sell, sold, to_release, released, late]
}

/// The order, all reservations, all items and a ledger, as a node shows them.
async fn contents(cluster: &Cluster, node: &str) -> Vec<Value> {
    let mut all = Vec::new();
    let paths = ["/v1/orders/1", "/v1/reservations?limit=1000", "/v1/items?limit=1000"];
    for path in paths.iter().chain(&["/v1/items/5/ledger?limit=1000"]) {
        all.push(get(cluster, node, path).await);
    }
    all
}

#[tokio::test]
async fn writes_are_replayed_after_full_restart() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let writes = write_each_kind(&cluster, &leader).await;
    let before = contents(&cluster, &leader).await;
    assert_eq!(before[0]["status"], "cancelled");
    assert_eq!(before[0]["cancel_reason"], "too late");

    cluster.kill_all();
    cluster.start_all();
    cluster.await_serving().await;
    for name in cluster.names() {
        assert_eq!(contents(&cluster, &name).await, before, "{name}");
        for write in &writes {
            write.expect_replay(&cluster, &name).await;
        }
    }
    // The replays have changed nothing.
    assert_eq!(contents(&cluster, &leader).await, before);
    cluster.verify().await;
}

#[tokio::test]
async fn snapshot_contains_reservations_and_keys() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three().with_node_sections(SMALL_STORAGE)).await;
        let stock = json!({ "delta": 1_000_000, "reason": "received" });
        let reply = cluster.http.post(&cluster.facade("/v1/items/1/stock"), &stock, None).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        let leader = cluster.leader().await;
        let offline = cluster.names().into_iter().find(|name| *name != leader).unwrap();
        let brief = reserve(&cluster, &leader, 7, 2, "brief").await;
        let last = cluster.readiness(&offline).await["last_log_index"].as_u64().unwrap();
        cluster.kill(&offline);

        let writes = write_each_kind(&cluster, &leader).await;
        await_expired(&cluster, &leader, path_of(&brief)).await;
        let buyers = Buyers::start(8, &[cluster.node(&leader, "")], &[1]);
        until("the leader has purged entries that the follower lacks", async || {
            let purged = cluster.readiness(&leader).await["purged_index"].as_u64()?;
            (purged > last + 200).then_some(())
        })
        .await;
        buyers.stop().await;

        let from = cluster.log(&offline).len();
        cluster.start_node(&offline);
        cluster.await_node(&offline).await;
        let log = cluster.log(&offline)[from..].to_owned();
        assert!(log.contains("received a snapshot"), "{log}");
        assert_eq!(contents(&cluster, &offline).await, contents(&cluster, &leader).await);
        for write in &writes {
            write.expect_replay(&cluster, &offline).await;
        }
        // The held reservation can still be confirmed once, and the expired one cannot.
        let held = writes.iter().find(|write| write.key == "held").unwrap();
        let sold = confirm(&cluster, &offline, held, "sold-at-last").await;
        assert_eq!(sold.reply.status, 201, "{:?}", sold.reply);
        sold.expect_replay(&cluster, &leader).await;
        let late = confirm(&cluster, &offline, &brief, "late").await;
        assert_eq!(late.reply.json()["state"], "expired", "{:?}", late.reply);
        cluster.verify().await;
    };
    LocalSet::new().run_until(test).await;
}

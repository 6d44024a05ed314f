//! The replicated policy decides the outcome of commands, even if the configurations of the members
//! differ and the leader changes.

use std::fs;

use pygmy::client::request::{GetItem, ListOrders};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::{pygmy, pygmy_ok},
    until,
};
use reqwest::Method;
use serde_json::{Value, json};

/// The further sections of each configuration: different policies, and different storage settings.
const SECTIONS: [&str; 2] = [
    "[policy]\nkey_limit = 1000\nkey_retention_hours = 10\nrestock = false\nrestock_quantity = 11\n\
     change_history = 500\nprice_history = 3\nreservation_limit = 3\nreservation_history = 1\n\
     reservation_ttl_max_s = 1000\n\n\
     [storage]\ncheckpoint_interval_ms = 100\ncheckpoint_entries = 10\nsnapshot_entries = 20\n\
     keep_log_entries = 5\n",
    "[policy]\nkey_limit = 4\nkey_retention_hours = 20\nrestock = true\nrestock_quantity = 22\n\
     restock_interval_s = 1\nchange_history = 50000\nprice_history = 5\nreservation_limit = 5\n\
     reservation_history = 200\nreservation_ttl_max_s = 2000\n",
];

async fn policy(cluster: &Cluster, name: &str) -> Value {
    cluster.http.get(&cluster.node(name, "/v1/policy")).await.json()
}

/// The index that a node has verified, and its state hash there.
async fn hash(cluster: &Cluster, name: &str) -> (Value, Value) {
    let report = cluster.http.get(&cluster.node(name, "/v1/verify")).await.json();
    assert_eq!(report["ok"], true, "{report}");
    (report["index"].clone(), report["state_hash"].clone())
}

/// Both nodes have the same state hash at the same index. There must be no writes meanwhile.
async fn expect_same_hash(cluster: &Cluster) {
    until("both nodes verify the same index", async || {
        let (one, other) = (hash(cluster, "node1").await, hash(cluster, "node2").await);
        (one.0 == other.0).then(|| assert_eq!(one, other))
    })
    .await;
}

/// Sends commands that depend on the policy to a node. Returns the status and the error code of
/// each reply, and the number of retained prices.
async fn outcomes(cluster: &Cluster, node: &str, round: usize) -> Vec<(u16, Value)> {
    let mut outcomes = Vec::new();
    let mut send = async |method, path: &str, body: Value| {
        let key = format!("{round}-{}", outcomes.len());
        let url = cluster.node(node, path);
        let reply = cluster.http.send(method, &url, Some(&body), Some(&key)).await.unwrap();
        outcomes.push((reply.status, reply.json()["code"].clone()));
        reply.json()
    };
    // `reservation_ttl_max_s` and `reservation_limit`.
    for ttl_seconds in [500, 1_500, 2_500] {
        let body = json!({ "lines": [{ "item": 5, "quantity": 1 }], "ttl_seconds": ttl_seconds });
        send(Method::POST, "/v1/reservations", body).await;
    }
    let mut held = Vec::new();
    for _ in 0..6 {
        let body = json!({ "lines": [{ "item": 5, "quantity": 1 }], "ttl_seconds": 400 });
        held.push(send(Method::POST, "/v1/reservations", body).await["id"].clone());
    }
    // `reservation_history`: confirming a released reservation fails differently once it is pruned.
    let page = cluster.http.get(&cluster.node(node, "/v1/reservations?status=held")).await.json();
    for reservation in page["reservations"].as_array().unwrap() {
        let path = format!("/v1/reservations/{}", reservation["id"]);
        send(Method::DELETE, &path, json!({})).await;
    }
    for id in held.iter().filter(|id| id.is_u64()) {
        send(Method::POST, &format!("/v1/reservations/{id}/confirm"), json!({})).await;
    }
    // `price_history`.
    for price_cents in 0..10 {
        let body = json!({ "price_cents": 100 + price_cents });
        send(Method::PATCH, "/v1/items/7", body).await;
    }
    let prices = cluster.http.get(&cluster.node(node, "/v1/items/7/prices")).await.json();
    outcomes.push((200, json!(prices["prices"].as_array().unwrap().len())));
    outcomes
}

#[tokio::test]
async fn replicated_policy_overrides_different_configurations() {
    let mut spec = Spec::three();
    spec.members.pop();
    let mut cluster = Cluster::prepare(spec);
    for (name, sections) in cluster.names().iter().zip(SECTIONS) {
        let file = cluster.config(name);
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, text + sections).unwrap();
    }
    cluster.start_all();
    cluster.await_serving().await;
    let item = json!({ "title": "T", "topic": "Misc", "price_cents": 99, "stock": 1_000 });
    for id in [5, 7] {
        let url = cluster.node("node1", &format!("/v1/items/{id}"));
        let reply = cluster.http.send(Method::PUT, &url, Some(&item), None).await.unwrap();
        assert_eq!(reply.status, 201, "{reply:?}");
    }

    // The first leader proposes the policy of its configuration as the initial one.
    let initial = until("the initial policy is replicated", async || {
        let policy = policy(&cluster, "node1").await;
        [11, 22].map(Value::from).contains(&policy["restock_quantity"]).then_some(policy)
    })
    .await;
    assert_eq!(policy(&cluster, "node2").await, initial);

    let mut rounds = Vec::new();
    for round in 0..2 {
        let leader = cluster.leader().await;
        let follower = cluster.names().into_iter().find(|name| *name != leader).unwrap();
        for (n, node) in [&leader, &follower].into_iter().enumerate() {
            rounds.push(outcomes(&cluster, node, 2 * round + n).await);
        }
        expect_same_hash(&cluster).await;
        // The leadership is transferred to the other node, whose configuration has another policy.
        assert!(cluster.stop(&leader).await.success());
        cluster.start_node(&leader);
        cluster.await_serving().await;
        assert_eq!(policy(&cluster, &follower).await, initial);
    }
    for later in &rounds[1..] {
        assert_eq!(later, &rounds[0]);
    }
    cluster.verify().await;
}

/// A store that keeps two keys forgets that of a write before its retry.
#[tokio::test]
async fn forgotten_key_places_no_second_order() {
    let cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    pygmy_ok(&["policy", "set", "key_limit=2", "--url", &url]).await;
    let idle = pygmy::client::Client::new(&url).unwrap();
    idle.execute(GetItem::new(1)).await.unwrap();
    let since = idle.session_index().to_string();
    for key in ["first", "second", "third"] {
        pygmy_ok(&["buy", "1", "--key", key, "--url", &url]).await;
    }
    let retry = ["buy", "1", "--key", "first", "--since", &since, "--url", &url];
    let refused = pygmy(&retry).await;
    let message = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(refused.status.code(), Some(4), "{message}");
    assert!(message.contains("look for") && !message.contains("again"), "{message}");
    // The index of this client is too old as well, but its write is new.
    idle.buy(1).await.unwrap();
    assert_eq!(idle.execute(ListOrders::new(&Default::default())).await.unwrap().orders.len(), 4);
}

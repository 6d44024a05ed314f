//! Batches of orders through the leader, a follower, the facade and the command line, also across a
//! fail-over.

use std::fs;

use pygmy_harness::{
    cluster::{Cluster, Spec},
    http::Reply,
    process::pygmy,
};
use serde_json::{Value, json};

fn order(item: u64, quantity: u64) -> Value {
    json!({ "lines": [{ "item": item, "quantity": quantity }] })
}

/// Sends a batch to a node or the facade.
async fn send(
    cluster: &Cluster,
    url: &str,
    atomic: bool,
    orders: &[Value],
    key: Option<&str>,
) -> Reply {
    let body = json!({ "atomic": atomic, "orders": orders });
    cluster.http.post(&format!("{url}/v1/orders/batch"), &body, key).await
}

/// Each result as a string: the order's id, the error code, or the status.
fn results(reply: &Reply) -> Vec<String> {
    assert_eq!(reply.status, 200, "{reply:?}");
    let short = |result: &Value| match result["status"].as_str().unwrap() {
        "placed" => result["order"]["id"].to_string(),
        "refused" => result["problem"]["code"].as_str().unwrap().to_owned(),
        other => other.to_owned(),
    };
    reply.json()["results"].as_array().unwrap().iter().map(short).collect()
}

async fn stock(cluster: &Cluster, item: u64) -> u64 {
    let url = cluster.facade(&format!("/v1/items/{item}"));
    cluster.http.get(&url).await.json()["stock"].as_u64().unwrap()
}

#[tokio::test]
async fn batches_are_replayed_by_every_node() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let follower = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    let urls = [cluster.node(&leader, ""), cluster.node(&follower, ""), cluster.facade("")];
    let before = (stock(&cluster, 5).await, stock(&cluster, 7).await);
    let mut placed = 0;
    for (round, url) in urls.iter().enumerate() {
        // An atomic batch.
        let orders = [order(5, 2), order(7, 1), order(5, 1)];
        let key = format!("atomic-{round}");
        let first = send(&cluster, url, true, &orders, Some(&key)).await;
        let numbers: Vec<String> = (placed + 1..=placed + 3).map(|id| id.to_string()).collect();
        assert_eq!(results(&first), numbers, "{url}");
        placed += 3;
        // An atomic batch that requests more than the stock: no order is placed.
        let left = stock(&cluster, 7).await;
        let orders = [order(5, 1), order(7, left), order(7, 1)];
        let refused = send(&cluster, url, true, &orders, None).await;
        assert_eq!(results(&refused), ["not_applied", "not_applied", "out_of_stock"], "{url}");
        assert_eq!(stock(&cluster, 7).await, left);
        // A non-atomic batch.
        let mut orders: Vec<Value> = (0..20).map(|_| order(5, 1)).collect();
        orders.insert(10, order(99, 1));
        let key = format!("mixed-{round}");
        let mixed = send(&cluster, url, false, &orders, Some(&key)).await;
        let mixed = results(&mixed);
        assert_eq!((mixed.len(), mixed[10].as_str()), (21, "not_found"), "{url}");
        placed += 20;
        assert_eq!(mixed[20], placed.to_string());
        // Every node replays it.
        for other in &urls {
            let again = send(&cluster, other, false, &orders, Some(&key)).await;
            assert_eq!(results(&again), mixed, "{other}");
            assert_eq!(again.header("idempotent-replayed"), "true");
        }
        // Orders with one key each. The facade adds a key for the request.
        let keyed: Vec<Value> = (0..2)
            .map(|n| {
                let lines = json!([{ "item": 5, "quantity": 1 }]);
                json!({ "lines": lines, "idempotency_key": format!("own-{round}-{n}") })
            })
            .collect();
        let first = send(&cluster, url, true, &keyed, None).await;
        placed += 2;
        for (atomic, other) in [(true, &urls[2]), (false, &urls[0]), (false, &urls[2])] {
            let again = send(&cluster, other, atomic, &keyed, None).await;
            assert_eq!(results(&again), results(&first), "{other}");
        }
    }
    assert_eq!(stock(&cluster, 5).await, before.0 - 3 * (3 + 20 + 2));
    assert_eq!(stock(&cluster, 7).await, before.1 - 3);

    // The facade places a batch across the fail-over, and the new leader replays earlier ones.
    let orders = [order(5, 1), order(5, 1)];
    cluster.kill(&leader);
    let after = send(&cluster, &urls[2], true, &orders, Some("after")).await;
    assert_eq!(results(&after), [placed + 1, placed + 2].map(|id| id.to_string()));
    let orders = [order(5, 2), order(7, 1), order(5, 1)];
    let again = send(&cluster, &urls[2], true, &orders, Some("atomic-0")).await;
    assert_eq!(results(&again), ["1", "2", "3"]);
    cluster.start_all();
    cluster.await_serving().await;
    cluster.verify().await;
}

#[tokio::test]
async fn order_batch_command_continues_large_table() {
    let cluster = Cluster::start(Spec::three()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("orders.csv"));
    let table = |last: u64| format!("item,quantity\n{}2,{last}\n", "1,1\n".repeat(1_000));
    let line = ["order-batch", file.to_str().unwrap(), "--key", "mine", "--json", "--url", &url];
    fs::write(&file, table(0)).unwrap();
    let stopped = pygmy(&line).await;
    assert_eq!(stopped.status.code(), Some(4), "{stopped:?}");
    let message = String::from_utf8(stopped.stderr).unwrap();
    assert!(message.contains("the first 1000 orders"), "{message}");
    let (_, since) = message.trim_end().split_once("--key mine --since ").expect(&message);
    fs::write(&file, table(1)).unwrap();
    let continued = pygmy(&[&line[..], &["--since", since]].concat()).await;
    assert_eq!(continued.status.code(), Some(0), "{:?}", String::from_utf8(continued.stderr));
    let reply: Value = serde_json::from_slice(&continued.stdout).unwrap();
    let [replayed, new] = [999, 1_000].map(|place| &reply["results"][place]);
    assert_eq!((&replayed["replayed"], &new["order"]["id"]), (&json!(true), &json!(1_001)));
}

#[tokio::test]
async fn order_batch_command_places_file() {
    let cluster = Cluster::start(Spec::three()).await;
    let (url, file) = (cluster.facade(""), cluster.directory().join("orders.jsonl"));
    let lines = [order(5, 1), order(7, 1_000), order(2, 1)].map(|order| order.to_string());
    fs::write(&file, lines.join("\n")).unwrap();
    let file = file.to_str().unwrap();
    let atomic = pygmy(&["order-batch", file, "--atomic", "--url", &url]).await;
    assert_eq!(atomic.status.code(), Some(1), "{atomic:?}");
    assert!(String::from_utf8(atomic.stdout).unwrap().contains("1000 requested"));
    let line = ["order-batch", file, "--key", "mine", "--json", "--url", &url];
    let first = pygmy(&line).await;
    assert_eq!(first.status.code(), Some(1), "{first:?}");
    let first: Value = serde_json::from_slice(&first.stdout).unwrap();
    assert_eq!(
        (&first["results"][0]["order"]["id"], &first["results"][2]["order"]["id"]),
        (&json!(1), &json!(2))
    );
    assert_eq!(first["results"][1]["problem"]["code"], "out_of_stock");
    let again: Value = serde_json::from_slice(&pygmy(&line).await.stdout).unwrap();
    assert_eq!(again["results"][2]["order"], first["results"][2]["order"]);
    assert_eq!(again["results"][2]["replayed"], true);
}

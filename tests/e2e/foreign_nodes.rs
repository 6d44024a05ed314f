//! A second process on the same data, nodes of another cluster, and nodes with a wrong secret.

use std::fs;

use pygmy_harness::{
    cluster::{Cluster, SLOW_ELECTIONS, Spec},
    ports::free_port,
    process::{pygmy, pygmy_ok},
    until,
};
use serde_json::json;

#[tokio::test]
async fn second_process_on_same_data_is_refused() {
    let cluster = Cluster::start(Spec::three()).await;
    let config = cluster.config("node1");
    let (api, peer) = (free_port(), free_port());
    let second = pygmy(&[
        "serve",
        "--config",
        config.to_str().unwrap(),
        "--set",
        &format!("api.listen=127.0.0.1:{api}"),
        "--set",
        &format!("peer.listen=127.0.0.1:{peer}"),
    ])
    .await;
    assert_eq!(second.status.code(), Some(1), "{second:?}");
    let error = String::from_utf8(second.stderr).unwrap();
    let last = error.lines().last().unwrap();
    assert!(last.contains(cluster.data("node1").to_str().unwrap()), "{error}");
    assert!(last.contains("another process"), "{error}");
    // With the unchanged configuration, the ports are in use.
    let same = pygmy(&["serve", "--config", config.to_str().unwrap()]).await;
    assert_eq!(same.status.code(), Some(1), "{same:?}");
    assert!(
        String::from_utf8(same.stderr).unwrap().contains("cannot listen on"),
        "{:?}",
        same.stdout
    );
    cluster.verify().await;
}

/// Rewrites a node's configuration.
fn edit(cluster: &Cluster, name: &str, from: &str, to: &str) {
    let path = cluster.config(name);
    let text = fs::read_to_string(&path).unwrap();
    assert!(text.contains(from), "{text}");
    fs::write(path, text.replace(from, to)).unwrap();
}

/// Restarts a follower with a changed configuration. The leader refuses it, both log `text`, and
/// the follower recovers with its old configuration.
async fn expect_refused(from: &str, to: &str, text: &str) {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let foreign = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    assert!(cluster.stop(&foreign).await.success());
    edit(&cluster, &foreign, from, to);
    let marks = [cluster.log(&leader).len(), cluster.log(&foreign).len()];
    cluster.start_node(&foreign);
    cluster.await_log(&leader, marks[0], text).await;
    cluster.await_log(&foreign, marks[1], text).await;
    let url = cluster.facade("/heartbeat/");
    until("the foreign node counts as down", async || {
        (cluster.http.get(&url).await.json()[&foreign] == 0).then_some(())
    })
    .await;
    assert_eq!(cluster.http.get(&cluster.facade("/buy/1/")).await.json()["Result"], "1");
    cluster.kill(&foreign);
    edit(&cluster, &foreign, to, from);
    cluster.start_node(&foreign);
    cluster.await_node(&foreign).await;
    cluster.verify().await;
}

/// One member is restored from a backup, and the others keep their old data.
#[tokio::test]
async fn facade_uses_neither_of_two_clusters() {
    let mut cluster = Cluster::start(Spec::three().with_node_sections(SLOW_ELECTIONS)).await;
    let backup = cluster.directory().join("store.backup");
    let backup = backup.to_str().unwrap();
    pygmy_ok(&["backup", backup, "--url", &cluster.facade("")]).await;
    cluster.stop_all().await;
    fs::rename(cluster.data("node1"), cluster.directory().join("old")).unwrap();
    let config = cluster.config("node1");
    pygmy_ok(&["restore", "--config", config.to_str().unwrap(), backup]).await;
    cluster.names().iter().for_each(|name| cluster.start_node(name));
    let mut ids = Vec::new();
    for name in cluster.names() {
        cluster.await_node(&name).await;
        let url = cluster.node(&name, "/v1/cluster");
        ids.push(cluster.http.get(&url).await.json()["cluster_id"].as_str().unwrap().to_owned());
    }
    assert!(ids[0] != ids[1] && ids[1] == ids[2], "{ids:?}");
    // A facade waits only a second for seeds that are starting, and then takes the first cluster.
    cluster.start_facade();
    until("the facade names both clusters", async || {
        let reply = cluster.http.try_get(&cluster.facade("/readyz")).await?;
        ids.iter().all(|id| reply.status == 503 && reply.body.contains(id)).then_some(())
    })
    .await;
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let refused = cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await;
    assert_eq!((refused.status, &refused.json()["outcome"]), (503, &json!("not_applied")));

    // The facade serves the remaining cluster without a restart.
    assert!(cluster.stop("node1").await.success());
    fs::remove_dir_all(cluster.data("node1")).unwrap();
    cluster.start_node_with("node1", &["--join"]);
    cluster.await_serving().await;
    assert_eq!(cluster.status().await.cluster_id, ids[1]);
    assert_eq!(cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await.status, 201);
    cluster.verify().await;
}

#[tokio::test]
async fn node_with_wrong_secret_is_refused() {
    let (right, wrong) = ("only for tests on loopback", "another secret for tests on loopback");
    expect_refused(right, wrong, "refused").await;
}

#[tokio::test]
async fn node_with_other_cluster_name_is_refused() {
    expect_refused("name = \"e2e\"", "name = \"another\"", "refused").await;
}

#[tokio::test]
async fn node_with_data_of_other_cluster_is_refused() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let mut other = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let foreign = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    // The node gets the data directory of a node of the other cluster, which has the same name.
    assert!(cluster.stop(&foreign).await.success());
    assert!(other.stop(&foreign).await.success());
    let kept = cluster.directory().join("kept");
    fs::rename(cluster.data(&foreign), &kept).unwrap();
    fs::rename(other.data(&foreign), cluster.data(&foreign)).unwrap();
    let marks = [cluster.log(&leader).len(), cluster.log(&foreign).len()];
    cluster.start_node(&foreign);
    for (name, from) in [(&leader, marks[0]), (&foreign, marks[1])] {
        cluster.await_log(name, from, &other.status().await.cluster_id).await;
        cluster.await_log(name, from, &cluster.status().await.cluster_id).await;
    }
    let url = cluster.node(&leader, "");
    until("the status has a warning", async || {
        let status = pygmy(&["cluster", "status", "--url", &url]).await;
        let status = String::from_utf8(status.stdout).unwrap();
        (status.contains("WARNING") && status.contains("two clusters")).then_some(())
    })
    .await;
    let verified = pygmy(&["verify", "--url", &cluster.node(&leader, "")]).await;
    assert_eq!(verified.status.code(), Some(1), "{verified:?}");
    assert_eq!(cluster.http.get(&cluster.facade("/buy/1/")).await.json()["Result"], "1");
    cluster.kill(&foreign);
    fs::remove_dir_all(cluster.data(&foreign)).unwrap();
    fs::rename(&kept, cluster.data(&foreign)).unwrap();
    cluster.start_node(&foreign);
    cluster.await_node(&foreign).await;
    cluster.verify().await;
}

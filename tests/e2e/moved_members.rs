//! Members that start at other addresses with their data.

use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::{Process, pygmy_ok},
    until,
};

use super::membership::{copy_config, copy_directory};

/// Waits until all members are up at their configured addresses, and sells an item.
async fn expect_recorded(cluster: &mut Cluster) {
    cluster.await_serving().await;
    until("the membership has the configured addresses", async || {
        let members = cluster.status().await.members;
        let mut pairs = members.iter().zip(&cluster.members);
        pairs.all(|(a, b)| a.up && (a.id, &a.api, &a.peer) == (b.id, &b.api, &b.peer)).then_some(())
    })
    .await;
    pygmy_ok(&["buy", "1", "--url", &cluster.facade("")]).await;
    cluster.verify().await;
}

#[tokio::test]
async fn one_member_moves_and_then_all_at_once() {
    let mut cluster = Cluster::start(Spec::three()).await;
    cluster.stop("node3").await;
    cluster.configure("node3");
    cluster.start_node("node3");
    expect_recorded(&mut cluster).await;

    cluster.stop_all().await;
    for name in cluster.names() {
        cluster.configure(&name);
    }
    cluster.start_all();
    expect_recorded(&mut cluster).await;
    assert_eq!(cluster.http.get(&cluster.facade("/v1/orders/2")).await.status, 200);
}

#[tokio::test]
async fn copy_of_directory_does_not_replace_running_member() {
    let mut cluster = Cluster::start(Spec::three()).await;
    cluster.stop("node3").await;
    copy_directory(&cluster.data("node3"), &cluster.directory().join("copied"));
    cluster.start_node("node3");
    cluster.await_node("node3").await;
    let log = cluster.directory().join("copied.log");
    let _copy = Process::start(["serve", "--config", &copy_config(&cluster, "node3")], &log);
    // After an election the original has newer entries, and the copy is refused for that.
    let reasons = ["stop one of the two", "older than what this node has acknowledged"];
    until("the copy is refused", async || {
        let log = pygmy_harness::process::output(&log);
        reasons.iter().any(|reason| log.contains(reason)).then_some(())
    })
    .await;
    expect_recorded(&mut cluster).await;
}

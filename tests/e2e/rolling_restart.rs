//! `pygmy cluster drain`, `resume` and `restart`.

use std::fs;

use pygmy_harness::{
    cluster::{Cluster, SLOW_ELECTIONS, Spec},
    load::Buyers,
    process::{if_successful, pygmy, pygmy_ok},
    sweep, until,
};
use tokio::task::LocalSet;

use super::member_changes::{change, expect_refusal};

fn stops(cluster: &Cluster, name: &str) -> usize {
    cluster.log(name).matches("signal=\"restart\"").count()
}

#[tokio::test]
async fn rolling_restarts_under_load_fail_no_order() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    pygmy_ok(&["stock", "1", "--delta", "10000000", "--url", &url]).await;
    let rounds = sweep(2, 20);
    let scenario = async {
        let buyers = Buyers::start(2, std::slice::from_ref(&url), &[1]);
        for _ in 0..rounds {
            change(&url, "restart").await;
            buyers.await_confirmed(2).await;
        }
        let outcomes = buyers.stop().await;
        assert_eq!((outcomes.not_applied.take(), outcomes.unknown.take()), Default::default());
        outcomes.check(&cluster.http, &url).await;
    };
    LocalSet::new().run_until(scenario).await;
    assert!(cluster.names().iter().all(|name| stops(&cluster, name) >= rounds));
    cluster.verify().await;
    // The pids are the same.
    cluster.stop_all().await;
}

#[tokio::test]
async fn unsafe_restart_is_refused() {
    let cluster = Cluster::start(Spec::one()).await;
    let (url, config) = (cluster.facade(""), cluster.config("node1"));
    expect_refusal(&url, "restart", "no quorum").await;
    let valid = fs::read_to_string(&config).unwrap();
    fs::write(&config, valid.replace("[api]", "[api]\nmax_feed = 1")).unwrap();
    expect_refusal(&url, "restart --force", "max_feed").await;
    assert_eq!(stops(&cluster, "node1"), 0);
    fs::write(&config, valid.replace("legacy_get_buy = true", "")).unwrap();
    change(&url, "restart --force").await;
    assert_eq!(cluster.http.get(&cluster.node("node1", "/buy/1/")).await.status, 410);
}

#[tokio::test]
async fn drained_member_gets_no_requests_until_resumed() {
    let cluster = Cluster::start(Spec::three().with_node_sections(SLOW_ELECTIONS)).await;
    let url = cluster.facade("");
    let is_used = async || {
        let mut is_used = false;
        for _ in 0..12 {
            is_used |= cluster.http.get(&cluster.facade("/v1/orders")).await.node() == "node1";
        }
        is_used
    };
    change(&url, "transfer node1").await;
    change(&url, "drain node1").await;
    assert_eq!(cluster.http.get(&cluster.node("node1", "/readyz")).await.status, 503);
    until("the facade avoids node1", async || (!is_used().await).then_some(())).await;
    until("the status shows the drain", async || {
        let status = if_successful(pygmy(&["cluster", "status", "--url", &url]).await)?;
        status.lines().find(|line| line.contains("drained") && line.contains("voter")).map(drop)
    })
    .await;
    expect_refusal(&url, "transfer node1", "is drained").await;
    expect_refusal(&url, "restart node2", "no quorum").await;
    change(&url, "resume node1").await;
    until("the facade uses node1", async || is_used().await.then_some(())).await;
}

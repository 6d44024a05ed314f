//! What the status and the metrics say about the members right after a change of the leader.

use pygmy::client::api::ClusterStatus;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::{if_successful, pygmy, pygmy_ok},
    single::Single,
    until,
};

#[tokio::test]
async fn transfer_reports_each_member_as_heard() {
    let cluster = Cluster::start(Spec::three()).await;
    for name in cluster.names().iter().cycle().take(12) {
        let transfer = ["cluster", "transfer", name, "--json", "--url", &cluster.node(name, "")];
        let reply = until("the transfer", async || if_successful(pygmy(&transfer).await)).await;
        let status: ClusterStatus = serde_json::from_str(&reply).unwrap();
        assert!(status.members.iter().all(|member| member.last_heard_ms.is_some()), "{reply}");
    }
}

#[tokio::test]
async fn dead_leader_has_no_lag() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let dead = cluster.leader().await;
    cluster.kill(&dead);
    let metrics = until("the new leader reports it", async || {
        let leader = cluster.status().await.leader.filter(|leader| *leader != dead)?;
        let text = cluster.http.get(&cluster.node(&leader, "/metrics")).await.body;
        text.contains(&format!("pygmy_member_up{{member=\"{dead}\"}} 0")).then_some(text)
    })
    .await;
    assert!(metrics.contains("pygmy_member_lag_entries{"), "{metrics}");
    assert!(!metrics.contains(&format!("pygmy_member_lag_entries{{member=\"{dead}\"}}")));
}

/// The restore gives the node the default address, and the drill starts it at another one.
#[tokio::test]
async fn drill_lists_own_address_at_once() {
    let (source, drill) = (Single::prepare(), Single::prepare());
    let directory = tempfile::tempdir().unwrap();
    let backup = directory.path().join("store.backup").display().to_string();
    let _source = source.start().await;
    pygmy_ok(&["backup", &backup, "--url", &source.url]).await;
    pygmy_ok(&["restore", "--single", "--data", drill.data.to_str().unwrap(), &backup]).await;
    let _drill = drill.start().await;
    let status = pygmy_ok(&["cluster", "status", "--json", "--url", &drill.url]).await;
    let status: ClusterStatus = serde_json::from_str(&status).unwrap();
    assert_eq!(format!("http://{}", status.members[0].api), drill.url);
}

//! Backups that a node writes to `backup_dir`.

use std::fs;

use crate::harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    until,
};

#[tokio::test]
async fn newest_backups_are_kept_and_missing_directory_is_reported() {
    let parent = tempfile::tempdir().unwrap();
    let target = parent.path().join("backups");
    let keys =
        format!("[storage]\nbackup_dir = {target:?}\nbackup_interval_s = 1\nbackup_keep = 2");
    let mut cluster = Cluster::start(Spec::one().with_node_sections(&keys)).await;
    let url = cluster.facade("");
    until("the status reports the missing directory", async || {
        let status = pygmy_ok(&["cluster", "status", "--url", &url]).await;
        status.contains("WARNING: node1 cannot write its backup").then_some(())
    })
    .await;
    fs::create_dir(&target).unwrap();
    let of_other_cluster = target.join(format!("node1-{:032}-{:020}.backup", 0, 1));
    fs::write(&of_other_cluster, "").unwrap();
    let id = cluster.status().await.cluster_id;
    let mut files = Vec::new();
    for _ in 0..3 {
        let bought = cluster.http.get(&cluster.facade("/buy/1/")).await;
        let name = format!("node1-{id}-{:0>20}.backup", bought.header("pygmy-index"));
        cluster.await_log("node1", 0, &name).await;
        files.push(target.join(name));
    }
    cluster.stop_all().await;
    assert!(of_other_cluster.exists() && !files[0].exists());
    for (file, orders) in [(&files[1], " 2 orders"), (&files[2], " 3 orders")] {
        assert!(pygmy_ok(&["backup", "--check", file.to_str().unwrap()]).await.contains(orders));
    }
}

//! Backups that a node writes to `backup_dir` or `backup_url`.

use std::{fs, path::Path};

use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    ports::free_port,
    process::pygmy_ok,
    skipped, until,
};
use tokio::process::Command;

#[tokio::test]
async fn newest_backups_are_kept_and_missing_directory_is_reported() {
    let parent = tempfile::tempdir().unwrap();
    let target = parent.path().join("backups");
    let keys =
        format!("[storage]\nbackup_dir = {target:?}\nbackup_interval_s = 1\nbackup_keep = 2");
    let cluster = Cluster::start(Spec::one().with_node_sections(&keys)).await;
    await_status(&cluster, "WARNING: node1 cannot write its backup").await;
    check_retention(cluster, &target).await;
}

/// rclone serves the directories of its root as buckets, and checks signatures.
#[tokio::test]
async fn newest_backups_are_kept_in_s3() {
    let help = Command::new("rclone").args(["serve", "s3", "--help"]).output().await;
    if !help.is_ok_and(|help| String::from_utf8_lossy(&help.stdout).contains("--auth-key")) {
        return skipped::report("newest_backups_are_kept_in_s3", "it needs rclone 1.65 or newer");
    }
    let (root, address) = (tempfile::tempdir().unwrap(), format!("127.0.0.1:{}", free_port()));
    let mut server = Command::new("rclone");
    server.args([
        "serve",
        "s3",
        "-q",
        "--dir-cache-time=0",
        "--auth-key=shopbackup,only-for-tests",
    ]);
    server.args(["--addr", &address]).arg(root.path()).kill_on_drop(true);
    let _server = server.spawn().unwrap();
    let keys = "[storage]\nbackup_url = 's3://shop/hourly'\nbackup_interval_s = 1\nbackup_keep = 2";
    let mut cluster = Cluster::prepare(Spec::one().with_node_sections(keys));
    cluster.set_variable("AWS_ENDPOINT", &format!("http://{address}"));
    cluster.set_variable("AWS_ALLOW_HTTP", "true");
    cluster.set_variable("AWS_SECRET_ACCESS_KEY", "only-for-tests");
    cluster.set_variable("NO_PROXY", "127.0.0.1");
    for (key, warning) in [("wrong", "InvalidAccessKeyId"), ("shopbackup", "NoSuchBucket")] {
        cluster.stop_all().await;
        cluster.set_variable("AWS_ACCESS_KEY_ID", key);
        cluster.start_all();
        cluster.await_serving().await;
        await_status(&cluster, &format!("s3://shop/hourly: {warning}")).await;
    }
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    check_retention(cluster, &root.path().join("shop/hourly")).await;
}

async fn await_status(cluster: &Cluster, text: &str) {
    until(text, async || {
        let status = pygmy_ok(&["cluster", "status", "--url", &cluster.facade("")]).await;
        status.contains(text).then_some(())
    })
    .await;
}

/// Creates the target of a node that keeps two backups, and waits for three.
async fn check_retention(mut cluster: Cluster, target: &Path) {
    fs::create_dir_all(target).unwrap();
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
    await_status(&cluster, "ago, by node1").await;
    cluster.stop_all().await;
    assert!(of_other_cluster.exists() && !files[0].exists());
    for (file, orders) in [(&files[1], " 2 orders"), (&files[2], " 3 orders")] {
        assert!(pygmy_ok(&["backup", "--check", file.to_str().unwrap()]).await.contains(orders));
    }
}

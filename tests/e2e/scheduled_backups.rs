//! Backups that a node writes to `backup_dir` or `backup_url`, and a cluster to `backup_to`.

use std::{fs, path::Path, time::SystemTime};

use http::{Method, StatusCode};
use jiff::{SignedDuration, Timestamp};
use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    process::{if_successful, pygmy, pygmy_ok, pygmy_with},
    until,
};

use super::s3_server::S3Server;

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

#[tokio::test]
async fn newest_backups_are_kept_in_s3() {
    let Some(s3) = S3Server::start("newest_backups_are_kept_in_s3").await else { return };
    let keys = "[storage]\nbackup_url = 's3://shop/hourly'\nbackup_interval_s = 1\nbackup_keep = 2";
    let mut cluster = Cluster::prepare(Spec::one().with_node_sections(keys));
    s3.configure(&mut cluster);
    let mut environment = s3.environment();
    environment.set_variable("AWS_ENDPOINT", "127.0.0.1:1");
    let config = cluster.config("node1");
    let check = ["serve", "--check", "--config", config.to_str().unwrap()];
    let checked = pygmy_with(&check, &environment).await;
    assert_eq!(checked.status.code(), Some(2), "{checked:?}");
    for (key, warning) in [
        ("shopbackup\n", "AWS_ACCESS_KEY_ID has a space"),
        ("wrong", "InvalidAccessKeyId"),
        ("shopbackup", "NoSuchBucket"),
    ] {
        cluster.stop_all().await;
        cluster.set_variable("AWS_ACCESS_KEY_ID", key);
        cluster.start_all();
        cluster.await_serving().await;
        await_status(&cluster, &format!("s3://shop/hourly: {warning}")).await;
    }
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    check_retention(cluster, &s3.directory("shop/hourly")).await;
}

#[tokio::test]
async fn refused_delete_is_no_failed_backup() {
    let Some(s3) = S3Server::start("refused_delete_is_no_failed_backup").await else { return };
    fs::create_dir_all(s3.directory("shop")).unwrap();
    let keys = "[storage]\nbackup_url = 's3://shop/hourly'\nbackup_interval_s = 1\nbackup_keep = 1";
    let mut cluster = Cluster::prepare(Spec::one().with_node_sections(keys));
    s3.configure(&mut cluster);
    let without_deletes = s3.proxy(|method, uri| {
        assert_ne!(uri.query(), Some("delete"), "some stores lack the bulk call");
        (method == Method::DELETE).then_some((StatusCode::FORBIDDEN, "<Code>AccessDenied</Code>"))
    });
    cluster.set_variable("AWS_ENDPOINT", &without_deletes.await);
    cluster.start_all();
    cluster.await_log("node1", 0, "wrote a backup").await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    await_status(&cluster, "cannot delete old backups in s3://shop/hourly: AccessDenied").await;
    let log = cluster.log("node1");
    assert!(log.matches("wrote a backup").count() >= 2 && !log.contains("cannot write"), "{log}");
}

#[tokio::test]
async fn backups_of_replaced_member_do_not_end_silently() {
    let target = tempfile::tempdir().unwrap();
    let (path, mut cluster) = (target.path().to_str().unwrap(), Cluster::prepare(Spec::three()));
    cluster.start_node_with("node1", &["--set", &format!("storage.backup_dir={path}")]);
    cluster.start_all();
    cluster.await_serving().await;
    await_status(&cluster, "ago, by node1").await;
    cluster.kill("node1");
    fs::remove_dir_all(cluster.data("node1")).unwrap();
    cluster.start_node_with("node1", &["--join"]);
    await_status(&cluster, "scheduled backups have ended").await;

    // The schedule of the cluster deletes its own backups by age, and outlives the leader.
    let id = cluster.status().await.cluster_id;
    let backup = |cluster: &str, index: u64, days: i64| {
        let time = Timestamp::now() - SignedDuration::from_hours(24 * days);
        let time = time.strftime("%Y%m%dT%H%M%S%.3fZ");
        let file = target.path().join(format!("{cluster}-{index:020}-{time}-o0-r0.backup"));
        // The age is that in the name, whatever a clock has said when the file was written.
        fs::File::create(&file).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        file
    };
    let old = backup(&id, 1, 3);
    let kept = [backup(&id, 2, 1), backup(&format!("{:032}", 0), 1, 3)];
    set(&cluster, &[&format!("backup_to={path}"), "backup_interval_s=1", "keep_days=2", NO_KEY])
        .await;
    until("the old backup is deleted", async || (!old.exists()).then_some(())).await;
    let leader = cluster.leader().await;
    cluster.stop(&leader).await;
    let successor = cluster.leader().await;
    await_status(&cluster, &format!("ago, by {successor}")).await;
    assert!(kept.iter().all(|file| file.exists()));
    let metrics = cluster.http.get(&cluster.node(&successor, "/metrics")).await.body;
    assert!(metrics.contains("\npygmy_last_backup_timestamp_seconds 1"), "{metrics}");
}

/// Changes settings of the cluster.
/// The setting with which a target needs no key.
pub(crate) const NO_KEY: &str = "encrypt_to=none";

pub(crate) async fn set(cluster: &Cluster, settings: &[&str]) {
    let url = cluster.facade("");
    let mut args = vec!["cluster", "settings", "--url", &url];
    args.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    pygmy_ok(&args).await;
}

pub(crate) async fn await_status(cluster: &Cluster, text: &str) {
    until(text, async || {
        let status = pygmy(&["cluster", "status", "--url", &cluster.facade("")]).await;
        if_successful(status)?.contains(text).then_some(())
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

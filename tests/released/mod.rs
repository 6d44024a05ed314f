//! The current version opens data of released versions and shows the same content.
//!
//! Each `*.tar.zst` in this directory was written by the version in its name. It contains
//! - `node1/data` to `node3/data`: the data directories of a stopped cluster;
//! - `store.backup`: a backup of the same state;
//! - `expected/`: the replies to `GET` requests, with the pages of each list joined, and requests
//!   with an idempotency key.
//!
//! Those of single feature levels have one node, and some no backup; `scripts/build/store-level.py`
//! writes them. The others are packed by `tar --sort=name -cf - * | zstd -19 --long=27`, which
//! stores data that the members have in common only once. `archive-*.tar.zst` has the archive of a
//! log in `archive/`, in place of data directories and backup.
//!
//! The wall clock of the processes is set to the time at which the data was written, because
//! idempotency keys and reservations expire.

mod clocks;
mod content;
mod newer_format;
mod release;

use std::fs;

use content::{expect_content, expect_keys_replay, expect_writes_replay};
use futures_util::{StreamExt, stream};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    sweep,
};
use release::{Archive, LEVELS, LOG_ARCHIVES, RELEASES, Release};
use serde_json::{Value, json};

/// Clusters that one test runs at a time. With all at once, reads on two CPUs miss their deadline.
const CLUSTERS_MAX: usize = 2;

/// The sample is the oldest and the newest archive.
fn chosen(archives: &[Archive]) -> impl Iterator<Item = &Archive> {
    archives.iter().step_by(sweep(archives.len() - 1, 1))
}

/// Checks that a cluster shows all data of a release and accepts new writes.
async fn expect_release(cluster: &Cluster, release: &Release, next_order: u64) {
    // Older data is raised at once, but the newest level waits for its hour.
    let level = release.expected_if_any("level").unwrap_or(json!(16));
    assert_eq!(level, cluster.status().await.level, "{}", release.name);
    expect_content(cluster, release).await;
    expect_keys_replay(cluster, release).await;
    expect_writes_replay(cluster, release).await;
    cluster.verify().await;
    expect_new_writes(cluster, release, next_order).await;
    cluster.verify().await;
}

/// Sends new writes for stored orders, items and reservations. The id of the new order also proves
/// that no replayed request has placed an order.
async fn expect_new_writes(cluster: &Cluster, release: &Release, next_order: u64) {
    let post = async |path: &str, body: Value, status: u16| {
        let reply = cluster.http.post(&cluster.facade(path), &body, None).await;
        assert_eq!(reply.status, status, "POST {path}: {reply:?}");
        reply.json()
    };
    if let Some(Value::Array(imports)) = release.expected_if_any("imports") {
        for orders in imports {
            let report = post("/v1/orders/import", json!({ "orders": orders }), 200).await;
            assert_eq!(report["existing"], orders.as_array().unwrap().len(), "{report}");
        }
        // This customer has an order in each import, whose hash changes.
        post("/v1/customers/erase", json!({ "customer": "c78" }), 200).await;
    }
    let order = json!({ "lines": [{ "item": 800, "quantity": 1 }] });
    assert_eq!(post("/v1/orders", order, 201).await["id"], next_order);
    let cancelled = post("/v1/orders/1/cancel", json!({}), 200).await;
    assert_eq!((&cancelled["id"], &cancelled["status"]), (&json!(1), &json!("cancelled")));
    let confirmed = post("/v1/reservations/1/confirm", json!({}), 201).await;
    assert_eq!(confirmed["id"], next_order + 1);
    let received =
        post("/v1/items/800/stock", json!({ "delta": 5, "reason": "received" }), 200).await;
    assert_eq!(received["available"], 6 - 1 + 5);
}

#[tokio::test]
async fn released_data_directories_open() {
    stream::iter(chosen(&RELEASES)).for_each_concurrent(CLUSTERS_MAX, open_data_directories).await;
}

#[tokio::test]
async fn data_directories_of_each_level_open() {
    stream::iter(chosen(&LEVELS)).for_each_concurrent(CLUSTERS_MAX, open_data_directories).await;
}

async fn open_data_directories(archive: &Archive) {
    let mut cluster = Cluster::prepare(archive.spec());
    let release = archive.unpack(cluster.directory());
    cluster.redirect_ports(release.ports);
    cluster.set_clocks(release.time);
    cluster.start_all();
    cluster.await_serving().await;
    let next_order = u64::try_from(release.count("orders")).unwrap() + 1;
    expect_release(&cluster, &release, next_order).await;

    // A member without a state database rebuilds it from the released snapshot and log.
    let last = cluster.names().pop().unwrap();
    assert!(cluster.stop(&last).await.success());
    // A purge of erased data gives the database another number.
    let databases = fs::read_dir(cluster.data(&last).join("db")).unwrap();
    let mut states = Vec::from_iter(databases.map(|entry| entry.unwrap().path()));
    states.retain(|path| path.file_name().unwrap().to_str().unwrap().starts_with("state-"));
    assert!(!states.is_empty());
    states.iter().for_each(|path| fs::remove_dir_all(path).unwrap());
    cluster.start_node(&last);
    cluster.await_serving().await;
    cluster.verify().await;
}

#[tokio::test]
async fn majority_of_older_cluster_opens() {
    let archive = &RELEASES[1];
    let mut cluster = Cluster::prepare(archive.spec());
    let release = archive.unpack(cluster.directory());
    cluster.redirect_ports(release.ports);
    cluster.set_clocks(release.time);
    cluster.start_node("node1");
    cluster.start_node("node2");
    cluster.start_facade();
    cluster.await_serving().await;
    expect_content(&cluster, &release).await;
    expect_new_writes(&cluster, &release, release.count("orders") as u64 + 1).await;

    cluster.start_node("node3");
    cluster.await_serving().await;
    cluster.verify().await;
}

#[tokio::test]
async fn released_backup_restores() {
    stream::iter(chosen(&RELEASES)).for_each_concurrent(CLUSTERS_MAX, restore_backup).await;
}

async fn restore_backup(archive: &Archive) {
    let mut cluster = Cluster::prepare(Spec::one());
    let release = archive.unpack(cluster.directory());
    fs::remove_dir_all(cluster.data("node1")).unwrap();
    let backup = release.backup();
    let backup = backup.to_str().unwrap();
    let checked = pygmy_ok(&["backup", "--check", backup]).await;
    let counts = format!("{} orders, {} items", release.count("orders"), release.count("items"));
    assert!(checked.contains(&counts), "{checked}");
    expect_backup_restores(&mut cluster, &release).await;
}

async fn expect_backup_restores(cluster: &mut Cluster, release: &Release) {
    let (config, backup) = (cluster.config("node1"), release.backup());
    let (config, backup) = (config.to_str().unwrap(), backup.to_str().unwrap());
    let report = pygmy_ok(&["restore", "--json", "--config", config, backup]).await;
    let report: Value = serde_json::from_str(&report).unwrap();
    cluster.set_clocks(release.time);
    cluster.start_all();
    cluster.await_serving().await;
    expect_release(cluster, release, report["next_order"].as_u64().unwrap()).await;
}

/// The replay compares its state hashes with those of the release, so this also proves that the
/// released entries keep their effect.
#[tokio::test]
async fn released_log_archive_restores() {
    stream::iter(&LOG_ARCHIVES).for_each_concurrent(CLUSTERS_MAX, restore_log_archive).await;
}

async fn restore_log_archive(stored: &Archive) {
    let mut cluster = Cluster::prepare(Spec::one());
    let release = stored.unpack(cluster.directory());
    let archive = cluster.directory().join("archive");
    let drill = cluster.directory().join("drill");
    let drill = drill.to_str().unwrap();
    // A single node, because a cluster would continue the archive at its recorded path.
    let restore = ["restore", "--single", "--skip-orders", "0", "--json", "--data", drill];
    let report = pygmy_ok(&[&restore[..], &[archive.to_str().unwrap()]].concat()).await;
    let report: Value = serde_json::from_str(&report).unwrap();
    assert_eq!(report["point"]["verified_index"], report["point"]["index"], "{report}");
    pygmy_ok(&["backup", "--data", drill, release.backup().to_str().unwrap()]).await;
    expect_backup_restores(&mut cluster, &release).await;
}

//! Damaged, lost and replaced files: a node repairs them, rebuilds them, or stops and names the
//! next step.

use std::{
    collections::BTreeMap,
    fs,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use pygmy_harness::{
    cluster::{Cluster, SMALL_STORAGE, Spec},
    load::Buyers,
    preload::Preload,
    process::{pygmy, pygmy_ok, pygmy_with},
    until,
};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde_json::json;
use tokio::task::LocalSet;

/// Overwrites a file with random bytes.
fn damage(path: &Path) {
    let bytes = fs::metadata(path).unwrap().len();
    assert!(bytes > 0, "{} is empty", path.display());
    let mut noise = vec![0; usize::try_from(bytes).unwrap()];
    StdRng::seed_from_u64(bytes).fill(&mut noise[..]);
    fs::write(path, noise).unwrap();
}

/// The entries of a directory whose names begin with a prefix.
fn entries(dir: &Path, prefix: &str) -> Vec<PathBuf> {
    let all = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    all.filter(|path| path.file_name().unwrap().to_str().unwrap().starts_with(prefix)).collect()
}

/// Damages all state databases of a node.
fn damage_state(data: &Path) {
    let states = entries(&data.join("db"), "state-");
    assert!(!states.is_empty());
    for state in states {
        damage(&state.join("db"));
    }
}

fn damage_snapshots(data: &Path) {
    let snapshots = entries(&data.join("files"), "snapshot-");
    assert!(!snapshots.is_empty());
    snapshots.iter().for_each(|path| damage(path));
}

/// Starts a cluster, places some orders and stops a follower. Returns the follower's name too.
async fn with_stopped_follower(spec: Spec) -> (Cluster, String) {
    let mut cluster = Cluster::start(spec).await;
    for _ in 0..20 {
        assert_eq!(cluster.http.get(&cluster.facade("/buy/1/")).await.json()["Result"], "1");
    }
    let leader = cluster.leader().await;
    let stopped = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    assert!(cluster.stop(&stopped).await.success());
    (cluster, stopped)
}

/// The node is ready, has applied the newest write, and its state equals that of the others.
async fn expect_recovered(cluster: &mut Cluster, name: &str) {
    cluster.await_node(name).await;
    let bought = cluster.http.get(&cluster.facade("/buy/1/")).await;
    assert_eq!(bought.json()["Result"], "1");
    let index = bought.header("pygmy-index").parse().unwrap();
    cluster.await_applied(name, index).await;
    cluster.verify().await;
}

#[tokio::test]
async fn damaged_state_is_rebuilt_from_log() {
    let (mut cluster, down) = with_stopped_follower(Spec::three()).await;
    damage_state(&cluster.data(&down));
    cluster.start_node(&down);
    expect_recovered(&mut cluster, &down).await;
    // The rebuilt state survives a restart.
    assert!(cluster.stop(&down).await.success());
    cluster.start_node(&down);
    expect_recovered(&mut cluster, &down).await;
}

/// Like `with_stopped_follower`, but the follower has purged the beginning of its log.
async fn purged_with_stopped_follower() -> (Cluster, String) {
    let spec = Spec::three().with_node_sections(SMALL_STORAGE);
    let (mut cluster, down) = with_stopped_follower(spec).await;
    cluster.start_node(&down);
    cluster.await_node(&down).await;
    let change = json!({ "delta": 1_000_000, "reason": "received" });
    let url = cluster.facade("/v1/items/1/stock");
    assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);
    let buyers = Buyers::start(8, &[cluster.facade("")], &[1]);
    until("the log is purged", async || {
        let readiness = cluster.readiness(&down).await;
        (readiness["purged_index"].as_u64()? > 50).then_some(())
    })
    .await;
    buyers.stop().await;
    assert!(cluster.stop(&down).await.success());
    (cluster, down)
}

#[tokio::test]
async fn damaged_state_is_rebuilt_from_snapshot_after_purge() {
    let test = async {
        let (mut cluster, down) = purged_with_stopped_follower().await;
        damage_state(&cluster.data(&down));
        let from = cluster.log(&down).len();
        cluster.start_node(&down);
        expect_recovered(&mut cluster, &down).await;
        cluster.await_log(&down, from, "the state was rebuilt from the newest snapshot").await;
    };
    LocalSet::new().run_until(test).await;
}

#[tokio::test]
async fn damaged_snapshot_loses_no_data() {
    let test = async {
        let (mut cluster, down) = purged_with_stopped_follower().await;
        damage_snapshots(&cluster.data(&down));
        cluster.start_node(&down);
        expect_recovered(&mut cluster, &down).await;
    };
    LocalSet::new().run_until(test).await;
}

/// The node stops and logs the reason and the next step, which then works: join with an empty
/// directory.
async fn expect_rejoin(mut cluster: Cluster, down: &str, reason: &[&str]) {
    let from = cluster.log(down).len();
    cluster.start_node(down);
    let status = cluster.await_end(down).await;
    assert_eq!(status.code(), Some(1), "{status}");
    let log = cluster.log(down)[from..].to_owned();
    for text in reason.iter().chain(&["--join", cluster.data(down).to_str().unwrap()]) {
        assert!(log.contains(text), "{text:?} is missing in: {log}");
    }
    // An empty directory without `--join` is refused too: the majority of a write may include what
    // this member had stored.
    fs::rename(cluster.data(down), cluster.directory().join("damaged")).unwrap();
    let from = cluster.log(down).len();
    cluster.start_node(down);
    let status = cluster.await_end(down).await;
    assert_eq!(status.code(), Some(1), "{status}");
    let log = cluster.log(down)[from..].to_owned();
    let reason = format!("{} has no data of {down}", cluster.data(down).display());
    assert!(log.contains(&reason) && log.contains("--join"), "{log}");

    fs::remove_dir_all(cluster.data(down)).unwrap();
    cluster.start_node_with(down, &["--join"]);
    expect_recovered(&mut cluster, down).await;
    let old = cluster.member(down).id;
    let member = until("the member is a voter with a new id", async || {
        let members = cluster.status().await.members;
        let mut same: Vec<_> = members.into_iter().filter(|member| member.name == down).collect();
        let member = same.pop()?;
        (same.is_empty() && member.kind == "voter").then_some(member)
    })
    .await;
    assert!(member.id > old, "{member:?}");
    // It can restart like any other member.
    assert!(cluster.stop(down).await.success());
    cluster.start_node(down);
    expect_recovered(&mut cluster, down).await;
    // Its vote counts: it forms a majority with one other member.
    let leader = cluster.leader().await;
    let third = cluster.names().into_iter().find(|name| *name != leader && name != down).unwrap();
    cluster.kill(&third);
    assert_eq!(cluster.http.get(&cluster.facade("/buy/1/")).await.json()["Result"], "1");
}

#[tokio::test]
async fn node_with_damaged_log_must_rejoin() {
    let (cluster, down) = with_stopped_follower(Spec::three()).await;
    let segments = entries(&cluster.data(&down).join("db/log"), "0");
    assert!(!segments.is_empty());
    segments.iter().for_each(|segment| damage(segment));
    expect_rejoin(cluster, &down, &["the log of this node is damaged"]).await;
}

#[tokio::test]
async fn node_without_state_and_snapshot_must_rejoin() {
    let test = async {
        let (cluster, down) = purged_with_stopped_follower().await;
        damage_state(&cluster.data(&down));
        damage_snapshots(&cluster.data(&down));
        expect_rejoin(cluster, &down, &["every snapshot", "are lost"]).await;
    };
    LocalSet::new().run_until(test).await;
}

/// The files are open, so every sync still succeeds. The node detects the loss by checking the
/// directory.
#[tokio::test]
async fn node_stops_without_its_data_directory() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let (removed, moved) = ("node2", "node3");
    fs::remove_dir_all(cluster.data(removed)).unwrap();
    fs::rename(cluster.data(moved), cluster.directory().join("moved")).unwrap();
    for name in [removed, moved] {
        assert!(!cluster.await_end(name).await.success());
        let log = cluster.log(name);
        let last = log.lines().last().unwrap();
        assert!(last.contains("was deleted, moved, replaced or unmounted"), "{log}");
    }
    fs::rename(cluster.directory().join("moved"), cluster.data(moved)).unwrap();
    cluster.start_node(moved);
    cluster.start_node_with(removed, &["--join"]);
    cluster.await_serving().await;
    cluster.verify().await;
}

#[tokio::test]
async fn diverged_node_gives_reads_and_writes_same_advice() {
    let (mut cluster, down) = with_stopped_follower(Spec::three()).await;
    fs::write(cluster.data(&down).join("files/diverged"), "its state differs").unwrap();
    cluster.start_node(&down);
    let item = cluster.node(&down, "/v1/items/1");
    let read = until("the node answers", async || cluster.http.try_get(&item).await).await;
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
    let write = cluster.http.post(&cluster.node(&down, "/v1/orders"), &order, None).await;
    for reply in [&read, &write] {
        assert_eq!(reply.status, 503);
        assert_eq!(reply.json()["detail"], "Send the request to another node: its state differs.");
    }
    assert_eq!(write.json()["outcome"], "not_applied");
}

/// Flips one bit of a file that is in use.
fn flip_bit(path: &Path, offset: u64) {
    let (file, mut byte) = (fs::File::options().read(true).write(true).open(path).unwrap(), [0]);
    file.read_exact_at(&mut byte, offset).unwrap();
    file.write_all_at(&[byte[0] ^ 1], offset).unwrap();
}

/// The offsets of a text in the bytes of a file.
fn offsets(bytes: &[u8], text: &str) -> impl Iterator<Item = usize> {
    (0..bytes.len()).filter(move |at| bytes[*at..].starts_with(text.as_bytes()))
}

const DAMAGED_TITLE: &str = "the title in a damaged entry";

/// Starts a cluster whose members have all applied an entry with that title.
async fn with_entry_to_damage() -> Cluster {
    let mut cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("/v1/items/99");
    let item = json!({"title": DAMAGED_TITLE, "topic": "t", "price_cents": 100, "stock": 10});
    let put = cluster.http.send(reqwest::Method::PUT, &url, Some(&item), None).await.unwrap();
    assert_eq!(put.status, 201, "{put:?}");
    expect_recovered(&mut cluster, "node2").await;
    cluster
}

/// Damages that entry in the log of node2, and lets `verify` find it.
async fn damage_running_log(cluster: &Cluster) {
    let segment = entries(&cluster.data("node2").join("db/log"), "0").remove(0);
    let entry = until("the entry is written", async || {
        offsets(&fs::read(&segment).unwrap(), DAMAGED_TITLE).next()
    })
    .await;
    flip_bit(&segment, entry as u64);

    let report = cluster.http.get(&cluster.node("node2", "/v1/verify")).await.json();
    assert_eq!(report["ok"], false, "{report}");
}

/// The kill comes while the repair waits for its snapshot. The store then needs that member.
#[tokio::test]
async fn member_killed_during_log_repair_starts() {
    let mut cluster = with_entry_to_damage().await;
    cluster.kill("node3");
    damage_running_log(&cluster).await;
    cluster.await_log("node2", 0, "saved the intact part of the log").await;
    assert_eq!(cluster.http.get(&cluster.facade("/buy/99/")).await.json()["Result"], "1");
    ["node2", "node1"].iter().for_each(|name| cluster.kill(name));

    // Only node2 has that sale, so it must lead, and node3 needs entries that it has dropped.
    ["node2", "node3"].iter().for_each(|name| cluster.start_node(name));
    cluster.await_node("node3").await;
    assert_eq!(cluster.http.get(&cluster.node("node3", "/v1/items/99")).await.json()["stock"], 9);
    cluster.start_node("node1");
    cluster.await_node("node1").await;
    cluster.verify().await;
}

/// Afterwards all members are killed, and the store needs the repaired one.
#[tokio::test]
async fn damaged_log_is_reported_and_replaced() {
    let mut cluster = with_entry_to_damage().await;
    damage_running_log(&cluster).await;
    until("the status has a warning", async || {
        let status = cluster.http.get(&cluster.facade("/v1/cluster")).await;
        status.body.contains("the log of node2 is damaged").then_some(())
    })
    .await;
    cluster.await_log("node2", 0, "replaced the damaged log").await;
    cluster.verify().await;

    cluster.names().iter().for_each(|name| cluster.kill(name));
    ["node1", "node2"].iter().for_each(|name| cluster.start_node(name));
    cluster.await_node("node2").await;
    assert_eq!(cluster.http.get(&cluster.node("node2", "/buy/99/")).await.json()["Result"], "1");
}

/// sled's own recovery reads only the end of a large database that it has opened before.
#[tokio::test]
async fn unreadable_sector_of_state_is_rebuilt() {
    let mut cluster = Cluster::start(Spec::one()).await;
    let rows = (10_000..20_000).map(|id| format!("{id},mark {id} {},t,100,1\n", "x".repeat(480)));
    let catalog = cluster.directory().join("large.csv");
    fs::write(&catalog, format!("id,title,topic,price_cents,stock\n{}", String::from_iter(rows)))
        .unwrap();
    pygmy_ok(&["import", catalog.to_str().unwrap(), "--url", &cluster.facade("")]).await;
    assert!(cluster.stop("node1").await.success());
    cluster.start_node("node1");
    cluster.await_node("node1").await;
    assert!(cluster.stop("node1").await.success());

    let file = entries(&cluster.data("node1").join("db"), "state-").remove(0).join("db");
    let bytes = fs::read(&file).unwrap();
    let last_copies: BTreeMap<_, _> =
        offsets(&bytes, "mark ").map(|at| (&bytes[at..at + 10], at)).collect();
    let sector = format!("{}:{}", last_copies.values().min().unwrap(), file.display());
    cluster.set_variable("TEST_BAD_SECTOR", &sector);
    cluster.start_node("node1");
    expect_recovered(&mut cluster, "node1").await;
    assert_eq!(cluster.http.get(&cluster.facade("/v1/items/19999")).await.status, 200);
}

/// The log cannot replace the state, whose sector is readable again at the second try.
#[tokio::test]
async fn unreadable_sector_erases_no_state() {
    let mut cluster = Cluster::start(Spec::one()).await;
    assert!(cluster.stop("node1").await.success());
    let (data, backup) = (cluster.data("node1"), cluster.directory().join("saved.backup"));
    flip_bit(&entries(&data.join("db/log"), "0")[0], 50);
    let file = entries(&data.join("db"), "state-")[0].join("db");
    let mut preload = Preload::default();
    preload.set_variable("TEST_BAD_SECTOR", &format!("600:{}", file.display()));
    let save = ["backup", "--data", data.to_str().unwrap(), backup.to_str().unwrap()];
    assert!(!pygmy_with(&save, &preload).await.status.success());
    pygmy(&save).await;
    assert!(pygmy_ok(&["backup", "--check", save[3]]).await.contains("7 items"));
}

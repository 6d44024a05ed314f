//! `pygmy purge`: searches the raw and the unpacked bytes of all data directories for erased data.

use std::{
    collections::BTreeSet,
    fs,
    io::Read,
    path::{Path, PathBuf},
};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    load::Buyers,
    process::{pygmy, pygmy_ok},
    until,
};
use pygmy_storage::{
    disk::{DirVolume, Engine, KEY_BYTES, Key, MemoryEngine, Volume, blob},
    persist::snapshot,
};
use serde_json::{Value, json};
use tokio::task::LocalSet;

use super::scheduled_backups::{NO_KEY, await_status, set};

/// All planted strings begin with this.
const PREFIX: &str = "zq7-";
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];
const CUSTOMER: &str = "zq7-customer-of-all";
/// The customer that is not erased.
const KEPT: &str = "zq7-kept-customer";
/// The records with erased data: an order that leaves memory, a recent one, a reservation.
const RECORDS: [&str; 3] = ["packed", "recent", "reserved"];

fn erased_strings() -> BTreeSet<String> {
    let fields = RECORDS.iter().flat_map(|r| ["reference", "metadata"].map(|f| planted(r, f)));
    fields.chain([CUSTOMER.to_owned()]).collect()
}

fn planted(record: &str, field: &str) -> String {
    format!("{PREFIX}{field}-{record}")
}

fn personal(record: &str) -> Value {
    json!({
        "lines": [{ "item": 1, "quantity": 1 }],
        "customer": CUSTOMER,
        "reference": planted(record, "reference"),
        "metadata": { "address": planted(record, "metadata") },
    })
}

/// Adds the planted strings in some bytes, and in each zstd frame that begins in them.
fn search(bytes: &[u8], found: &mut BTreeSet<String>) {
    let zeros = [0; 4096];
    for (block, start) in bytes.chunks(zeros.len()).zip((0..).step_by(zeros.len())) {
        if block == zeros {
            continue;
        }
        for rest in (start..start + block.len()).map(|at| &bytes[at..]) {
            if rest.starts_with(PREFIX.as_bytes()) {
                let known = erased_strings().into_iter().chain([KEPT.to_owned()]);
                found.extend(known.filter(|text| rest.starts_with(text.as_bytes())));
            } else if rest.starts_with(&ZSTD_MAGIC) {
                let mut unpacked = Vec::new();
                // A part of a frame ends with an error, after its complete blocks.
                let _ = zstd::Decoder::new(rest).unwrap().single_frame().read_to_end(&mut unpacked);
                search(&unpacked, found);
            }
        }
    }
}

/// Searches the joined parts of each record.
fn search_records(engine: &dyn Engine, found: &mut BTreeSet<String>) {
    for pair in engine.scan(&([0; KEY_BYTES]..=[0xff; KEY_BYTES])) {
        if let Some((key, 0)) = Key::decode(&pair.unwrap().0) {
            search(&blob::get(engine, key).unwrap().unwrap().bytes, found);
        }
    }
}

fn files(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// The planted strings in the directory of a stopped node: in its log, its state database, and all
/// other files.
fn search_directory(dir: &Path) -> [BTreeSet<String>; 3] {
    let [mut log, mut state, mut other] = <[BTreeSet<String>; 3]>::default();
    for path in files(dir) {
        let found = match &path {
            path if path.starts_with(dir.join("db/log")) => &mut log,
            path if path.starts_with(dir.join("db")) => &mut state,
            _ => &mut other,
        };
        search(&fs::read(&path).unwrap(), found);
    }
    let volume = DirVolume::open(dir, 8 << 20).unwrap();
    for name in volume.engines().unwrap().iter().filter(|name| name.starts_with("state-")) {
        search_records(&*volume.open_engine(name).unwrap(), &mut state);
    }
    for name in volume.files().unwrap().iter().filter(|name| name.starts_with("snapshot-")) {
        let engine = MemoryEngine::new();
        snapshot::import(&mut volume.open_file(name).unwrap().0, &engine, &mut || ()).unwrap();
        search_records(&engine, &mut other);
    }
    [log, state, other]
}

async fn post(cluster: &Cluster, path: &str, body: &Value, key: &str) -> Value {
    let reply = until(&format!("POST {path} gets an answer"), async || {
        let reply = cluster.http.post(&cluster.facade(path), body, Some(key)).await;
        (reply.status < 500).then_some(reply)
    })
    .await;
    assert!(reply.status < 300, "{reply:?}");
    reply.json()
}

/// Places orders and a reservation with personal data. The first order leaves memory.
async fn plant(cluster: &Cluster) {
    let stock = json!({ "set": 1_000_000, "reason": "count" });
    post(cluster, "/v1/items/1/stock", &stock, "stock").await;
    let lines = json!([{ "item": 1, "quantity": 1 }]);
    post(cluster, "/v1/orders", &json!({ "lines": lines, "customer": KEPT }), "kept").await;
    post(cluster, "/v1/orders", &personal("packed"), "packed").await;
    let batch = json!({ "atomic": true, "orders": vec![json!({ "lines": lines }); 500] });
    for number in 0..11 {
        post(cluster, "/v1/orders/batch", &batch, &format!("batch-{number}")).await;
    }
    post(cluster, "/v1/orders", &personal("recent"), "recent").await;
    post(cluster, "/v1/reservations", &personal("reserved"), "reserved").await;
}

/// Runs `pygmy purge`. Returns its exit code and its output.
async fn purge(cluster: &Cluster, flags: &[&str]) -> (Option<i32>, String) {
    let output = pygmy(&[&["purge", "--url", &cluster.facade("")], flags].concat()).await;
    (output.status.code(), String::from_utf8(output.stdout).unwrap())
}

#[tokio::test]
async fn purge_removes_erased_data_from_all_files() {
    let spec = Spec::three().with_node_sections("[storage]\ncheckpoint_interval_ms = 100\n");
    let mut cluster = Cluster::start(spec).await;
    let url = cluster.facade("");
    assert_eq!(purge(&cluster, &["--status"]).await, (Some(1), String::new()));
    plant(&cluster).await;
    // Writes all data into snapshots. Later entries put it into the log again.
    let all_done = (Some(0), "node1: done\nnode2: done\nnode3: done\n".to_owned());
    assert_eq!(purge(&cluster, &[]).await, all_done);
    for record in RECORDS {
        post(&cluster, "/v1/reservations", &personal(record), &format!("again-{record}")).await;
    }
    pygmy_ok(&["erase-customer", CUSTOMER, "--unshipped", "--url", &url]).await;
    assert_eq!(purge(&cluster, &["--status"]).await, (Some(1), String::new()));
    cluster.verify().await;

    cluster.stop_all().await;
    for name in cluster.names() {
        for found in search_directory(&cluster.data(&name)) {
            assert!(found.is_superset(&erased_strings()), "{name} has only {found:?}");
        }
    }
    cluster.start_node("node1");
    cluster.start_node("node2");
    cluster.start_facade();
    cluster.await_serving().await;

    let under_load = async {
        let buyers = Buyers::start(2, std::slice::from_ref(&url), &[1]);
        buyers.await_confirmed(20).await;
        let one_down = (Some(1), "node1: done\nnode2: done\nnode3: down\n".to_owned());
        assert_eq!(purge(&cluster, &[]).await, one_down);
        buyers.await_confirmed(20).await;
        cluster.start_node("node3");
        until("all members have finished", async || {
            (purge(&cluster, &["--status"]).await == all_done).then_some(())
        })
        .await;
        buyers.stop().await
    };
    let outcomes = LocalSet::new().run_until(under_load).await;
    cluster.verify().await;

    cluster.kill_all();
    let kept = BTreeSet::from([KEPT.to_owned()]);
    for name in cluster.names() {
        let expected = [BTreeSet::new(), kept.clone(), kept.clone()];
        assert_eq!(search_directory(&cluster.data(&name)), expected, "{name}");
    }
    cluster.start_all();
    cluster.await_serving().await;
    cluster.verify().await;
    outcomes.check(&cluster.http, &url).await;
}

#[tokio::test]
async fn erasure_starts_purge_once_archive_is_reachable() {
    let mut cluster = Cluster::start(Spec::one()).await;
    let archive = cluster.directory().join("archive");
    set(&cluster, &[&format!("archive_to={}", archive.display()), NO_KEY]).await;
    post(&cluster, "/v1/orders", &personal("recent"), "recent").await;
    pygmy_ok(&["erase-customer", CUSTOMER, "--unshipped", "--url", &cluster.facade("")]).await;
    await_status(&cluster, "until the archive has caught up").await;
    assert_eq!(purge(&cluster, &["--status"]).await, (Some(1), String::new()));
    fs::create_dir(&archive).unwrap();
    until("the store has purged its files", async || {
        (purge(&cluster, &["--status"]).await.0 == Some(0)).then_some(())
    })
    .await;
    cluster.kill_all();
    assert_eq!(search_directory(&cluster.data("node1")), <[BTreeSet<String>; 3]>::default());
}

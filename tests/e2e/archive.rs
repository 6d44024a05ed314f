//! The archive of the log, and restores to a point in time.

mod second_faults;

use std::{
    collections::BTreeMap,
    fs,
    io::Write,
    os::unix::fs::{MetadataExt, chown},
    path::{Path, PathBuf},
    process::{Command, Output},
    sync::Arc,
};

use age::secrecy::ExposeSecret;
use jiff::{SignedDuration, Timestamp};
use pygmy_harness::{
    cluster::{CATALOG, Cluster, SMALL_STORAGE, Spec},
    launch,
    load::Buyers,
    preload::Preload,
    process::{pygmy, pygmy_ok, pygmy_with, successful},
    skipped, until,
};
use pygmy_storage::{
    disk::DirVolume,
    persist::{store::StateStore, verify::verify},
    query::View,
};
use rand::seq::IteratorRandom;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::task::LocalSet;

use super::{
    s3_server::S3Server,
    scheduled_backups::{NO_KEY, await_status, set},
};

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Writes a private key to a file, and returns the setting with its public key.
#[expect(deprecated, reason = "older versions of the program age know no other kind")]
fn new_key(file: &Path) -> String {
    let key = age::x25519::Identity::generate();
    fs::write(file, key.to_string().expose_secret()).unwrap();
    format!("encrypt_to={}", key.to_public())
}

/// The files below a directory, sorted.
fn files(directory: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut all: Vec<_> =
        paths.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect();
    all.sort();
    all
}

/// Waits until the status of a node shows an index as restorable, and returns its time.
async fn await_archived(cluster: &Cluster, name: &str, index: u64) -> String {
    until(&format!("index {index} is archived"), async || {
        let status = cluster.http.try_get(&cluster.node(name, "/v1/cluster")).await?.json();
        let time = status["archive"]["restorable_time"].as_str()?.to_owned();
        (status["archive"]["restorable_index"].as_u64()? >= index).then_some(time)
    })
    .await
}

async fn buy(cluster: &Cluster, customer: &str) -> Value {
    let order = json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": customer });
    let reply = cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await;
    assert_eq!(reply.status, 201, "{reply:?}");
    reply.json()
}

fn index(of: &Value) -> u64 {
    of["index"].as_u64().unwrap()
}

/// Buys, and waits for the segment. Returns the order.
async fn buy_archived(cluster: &Cluster, customer: &str) -> Value {
    let order = buy(cluster, customer).await;
    await_archived(cluster, "node1", index(&order)).await;
    order
}

/// Restores single nodes from one source.
struct Drill {
    args: Vec<String>,
    environment: Preload,
}

impl Drill {
    fn new(args: &[&str]) -> Self {
        Self { args: args.iter().map(|&arg| arg.into()).collect(), environment: Preload::default() }
    }

    async fn run(&self, data: &Path, flags: &[&str]) -> Output {
        let mut args = vec!["restore", "--single", "--json", "--data", text(data)];
        args.extend(self.args.iter().map(String::as_str).chain(flags.iter().copied()));
        pygmy_with(&args, &self.environment).await
    }

    /// The report and the verified store.
    async fn restore(&self, flags: &[&str]) -> (Value, View) {
        self.restore_with_exit(flags, 0).await
    }

    async fn restore_with_exit(&self, flags: &[&str], code: i32) -> (Value, View) {
        let data = TempDir::new().unwrap();
        let output = self.run(data.path(), flags).await;
        assert_eq!(output.status.code(), Some(code), "{flags:?}: {output:?}");
        let volume = Arc::new(DirVolume::open(data.path(), 8 << 20).unwrap());
        let view = StateStore::open(volume).unwrap().1;
        let checks = verify(&view).unwrap();
        assert!(checks.iter().all(|check| check.mismatches.is_empty()), "{checks:?}");
        (serde_json::from_slice(&output.stdout).unwrap(), view)
    }

    async fn expect_refused(&self, flags: &[&str], words: &[&str]) {
        self.expect_failed(flags, 1, words).await;
    }

    /// Returns the error.
    async fn expect_failed(&self, flags: &[&str], code: i32, words: &[&str]) -> String {
        let parent = TempDir::new().unwrap();
        let output = self.run(&parent.path().join("data"), flags).await;
        let error = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(code), "{error}");
        assert!(words.iter().all(|word| error.contains(word)), "{words:?}: {error}");
        assert_eq!(parent.path().read_dir().unwrap().count(), 0, "nothing was changed");
        error
    }
}

fn customers(view: &View) -> Vec<Option<String>> {
    let orders = view.list_orders(&Default::default(), None, 100).unwrap().rows;
    orders.iter().map(|row| row.order.customer.as_deref().map(str::to_owned)).collect()
}

/// Load, two killed leaders and a purge; then all data directories are deleted.
#[tokio::test]
async fn archive_restores_any_index_after_total_loss() {
    let Some(s3) = S3Server::start("archive_restores_any_index_after_total_loss").await else {
        return;
    };
    fs::create_dir(s3.directory("shop")).unwrap();
    let mut cluster = Cluster::prepare(Spec::three().with_node_sections(SMALL_STORAGE));
    s3.configure(&mut cluster);
    cluster.start_all();
    cluster.await_serving().await;
    let url = cluster.facade("");
    pygmy_ok(&["load", CATALOG, "--url", &url]).await;
    let stock = json!({ "delta": 1_000_000, "reason": "received" });
    cluster.http.post(&cluster.facade("/v1/items/1/stock"), &stock, None).await;
    let key = cluster.directory().join("key.txt");
    set(&cluster, &["archive_to=s3://shop/archive", &new_key(&key)]).await;
    await_archived(&cluster, "node1", 0).await;

    let mut hashes = BTreeMap::new();
    let sell = async {
        let buyers = Buyers::start(4, std::slice::from_ref(&url), &[1]);
        for round in 0..3 {
            let leader = cluster.leader().await;
            for _ in 0..10 {
                buyers.await_confirmed(20).await;
                let state = cluster.http.get(&cluster.node(&leader, "/v1/verify")).await.json();
                hashes.insert(index(&state), state["state_hash"].clone());
            }
            if round == 0 {
                pygmy_ok(&["purge", "--url", &url]).await;
            }
            if round < 2 {
                cluster.kill(&leader);
                buyers.await_confirmed(20).await;
                cluster.start_node(&leader);
                cluster.await_node(&leader).await;
            }
        }
        let leader = cluster.leader().await;
        let follower = cluster.names().into_iter().find(|name| *name != leader).unwrap();
        await_archived(&cluster, &follower, *hashes.keys().last().unwrap()).await;
        buyers.await_confirmed(20).await;
        cluster.kill_all();
        (Timestamp::now(), buyers.stop().await)
    };
    let (lost_at, outcomes) = LocalSet::new().run_until(sell).await;
    cluster.names().iter().for_each(|name| fs::remove_dir_all(cluster.data(name)).unwrap());
    let s3 = s3.restarted().await;
    let bases = files(&s3.directory("shop")).into_iter().filter(|f| text(f).contains("/base/"));
    assert_eq!(bases.count(), 1, "a second base would hide a gap");

    let drill = Drill::new(&["s3://shop/archive", "--identity", text(&key)]);
    let drill = Drill { environment: s3.environment(), ..drill };
    let confirmed = outcomes.confirmed.take();
    let number = |order: &Value| order["id"].as_u64().unwrap();
    let (newest, _) = drill.restore(&[]).await;
    let end = index(&newest["point"]);
    let (archived, lost): (Vec<_>, Vec<_>) = confirmed.values().partition(|o| index(o) <= end);
    for order in lost {
        let placed: Timestamp = order["placed_at"].as_str().unwrap().parse().unwrap();
        assert!(lost_at.duration_since(placed) < SignedDuration::from_secs(5), "lost {order}");
    }
    let highest = archived.iter().map(|order| number(order)).max().unwrap();
    let points = hashes.iter().sample(&mut rand::rng(), 20);
    assert_eq!(points.len(), 20);
    for (at, hash) in points {
        let (report, view) = drill.restore(&["--index", &at.to_string()]).await;
        let point = json!({ "index": at, "state_hash": hash, "verified_index": at });
        assert_eq!(report["point"], point);
        assert!(view.state.next_order_number() > highest, "{report}");
        for (reference, order) in &confirmed {
            let found = view.order(number(order)).unwrap();
            let found = found.as_ref().and_then(|order| order.reference.as_deref());
            assert_eq!(found, (index(order) <= *at).then_some(&**reference), "at {at}: {order}");
        }
    }
}

#[tokio::test]
async fn restore_to_time_repeats_erasures_and_refuses_bad_input() {
    let (mut cluster, target) = (Cluster::start(Spec::one()).await, TempDir::new().unwrap());
    let (url, archive) = (cluster.facade(""), text(target.path()));
    let [key, other_key] = ["key.txt", "other.txt"].map(|name| cluster.directory().join(name));
    new_key(&other_key);
    for name in ["shop", "leaked"] {
        pygmy_ok(&["token", "create", name, "--scope", "read", "--url", &url]).await;
    }
    set(&cluster, &[&format!("archive_to={archive}"), &new_key(&key)]).await;
    await_archived(&cluster, "node1", 0).await;
    buy(&cluster, "ada").await;
    let good = buy_archived(&cluster, "bob").await;
    let good_time = good["placed_at"].as_str().unwrap();
    await_status(&cluster, &format!("archive: restorable to {good_time}")).await;
    let late = buy_archived(&cluster, "ada").await;
    pygmy_ok(&["erase-customer", "ada", "--unshipped", "--url", &url]).await;
    pygmy_ok(&["token", "revoke", "leaked", "--url", &url]).await;
    // A shutdown archives the last entries.
    cluster.stop_all().await;

    let drill = Drill::new(&[archive, "--identity", text(&key)]);
    let (report, view) = drill.restore(&["--time", good_time, "--skip-orders", "0"]).await;
    assert_eq!(customers(&view), [None, Some("bob".to_owned())]);
    assert_eq!((&report["tokens"], &report["next_order"]), (&json!(["shop"]), &json!(4)));
    let settings = &view.state.registry().get("settings").unwrap().value;
    assert!(!settings.contains(archive), "a drill would write to the archive: {settings}");
    let unused = cluster.directory().join("unused");
    let dry_run = successful(&[], drill.run(&unused, &["--dry-run", "--skip-orders", "96"]).await);
    assert!(dry_run.contains("\"next_order\":100") && !unused.exists(), "{dry_run}");

    Drill::new(&[archive]).expect_refused(&[], &["is encrypted", "--identity"]).await;
    Drill::new(&[archive, "--identity", text(&other_key)])
        .expect_refused(&[], &["other keys"])
        .await;
    drill.expect_refused(&["--time", "2020-01-01"], &["the archive begins at"]).await;
    drill.expect_refused(&["--index", "9999"], &["the archive ends at"]).await;
    let (before, late) = (files(target.path()), format!("-{:020}-", index(&late)));
    let segment = before.iter().find(|file| text(file).contains(&late)).unwrap();
    let (whole, advice) = (fs::read(segment).unwrap(), format!("--index {}", index(&good)));
    fs::write(segment, &whole[..whole.len() - 1]).unwrap();
    drill.expect_refused(&[], &["truncated", good_time, &advice]).await;
    fs::remove_file(segment).unwrap();
    drill.expect_refused(&[], &["are missing", good_time, &advice]).await;
    let (report, view) = drill.restore_with_exit(&["--index", &index(&good).to_string()], 4).await;
    assert_eq!(
        (customers(&view)[0].clone(), report["unread"].as_array().unwrap().len()),
        (None, 1)
    );
    fs::write(segment, whole).unwrap();

    // A restored cluster continues the archive in a folder of its own.
    let (data, config) = (cluster.data("node1"), cluster.config("node1"));
    fs::remove_dir_all(&data).unwrap();
    fs::create_dir(&data).unwrap();
    let is_root = chown(&data, Some(12345), None).is_ok();
    let source = [archive, "--identity", text(&key), "--time", good_time];
    pygmy_ok(&[&["restore", "--config", text(&config)], &source[..]].concat()).await;
    assert!(!is_root || files(&data).iter().all(|file| file.metadata().unwrap().uid() == 12345));
    cluster.start_all();
    cluster.await_serving().await;
    assert!(buy_archived(&cluster, "eve").await["id"].as_u64() > Some(1_000_000));
    cluster.verify().await;
    assert!(before.iter().all(|file| file.exists()));
    drill.expect_refused(&[], &["several clusters", &cluster.status().await.cluster_id]).await;

    let decrypted = Command::new("age").args(["-d", "-i", text(&key), text(&before[0])]).output();
    match decrypted {
        Ok(output) => assert!(output.stdout.starts_with(b"PYGMYSN1"), "{output:?}"),
        Err(_) => skipped::report("the decryption with the program age", "it is missing"),
    }
}

#[tokio::test]
async fn new_leader_warns_of_hanging_archive() {
    let Some(s3) = S3Server::start("new_leader_warns_of_hanging_archive").await else { return };
    fs::create_dir(s3.directory("shop")).unwrap();
    let mut cluster = Cluster::prepare(Spec::three());
    s3.configure(&mut cluster);
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    set(&cluster, &["archive_to=s3://shop/archive", NO_KEY]).await;
    for name in cluster.names() {
        await_archived(&cluster, &name, 0).await;
    }
    s3.pause();
    cluster.kill(&cluster.leader().await);
    pygmy_ok(&["buy", "1", "--url", &cluster.facade("")]).await;
    await_status(&cluster, "is more than 5 s behind").await;
}

#[tokio::test]
async fn archive_follows_old_copy_of_the_data() {
    let (mut cluster, target) = (Cluster::start(Spec::one()).await, TempDir::new().unwrap());
    let (data, copy) = (cluster.data("node1"), cluster.directory().join("copy"));
    let (archive, hidden) = (target.path().join("archive"), target.path().join("hidden"));
    let restart = async |cluster: &mut Cluster, meanwhile: &dyn Fn()| {
        cluster.stop_all().await;
        meanwhile();
        cluster.start_all();
        cluster.await_serving().await;
    };
    fs::create_dir(&archive).unwrap();
    set(&cluster, &[&format!("archive_to={}", archive.display()), NO_KEY]).await;
    buy_archived(&cluster, "ada").await;
    let save =
        || assert!(Command::new("cp").arg("-a").args([&data, &copy]).status().unwrap().success());
    restart(&mut cluster, &save).await;
    let abandoned = buy_archived(&cluster, "bob").await;
    let put_back = || {
        fs::remove_dir_all(&data).unwrap();
        fs::rename(&copy, &data).unwrap();
        fs::rename(&archive, &hidden).unwrap();
    };
    restart(&mut cluster, &put_back).await;
    while index(&buy(&cluster, "cy").await) < index(&abandoned) + 2 {}
    restart(&mut cluster, &|| fs::rename(&hidden, &archive).unwrap()).await;
    let last = buy_archived(&cluster, "di").await;
    let (drill, unused) = (Drill::new(&[text(&archive)]), target.path().join("unused"));
    until("the end can be restored", async || {
        drill.run(&unused, &["--dry-run"]).await.status.success().then_some(())
    })
    .await;
    assert_eq!(drill.restore(&[]).await.0["orders"], last["id"]);
}

#[tokio::test]
async fn archive_begins_again_after_loss_and_gap() {
    let (cluster, parent) = (Cluster::start(Spec::one()).await, TempDir::new().unwrap());
    let (url, target) = (cluster.facade(""), parent.path().join("archive"));
    let setting = format!("archive_to={}", target.display());
    fs::create_dir(&target).unwrap();
    set(&cluster, &[&setting, NO_KEY]).await;
    buy_archived(&cluster, "ada").await;
    fs::remove_dir_all(&target).unwrap();
    buy(&cluster, "bob").await;
    await_status(&cluster, "node1 cannot write to the archive").await;
    fs::create_dir(&target).unwrap();
    await_status(&cluster, "has lost files").await;
    let before_gap = buy_archived(&cluster, "cy").await;

    // Without an archive, a purge removes entries that it lacks.
    set(&cluster, &["archive_to=none"]).await;
    let in_gap = buy(&cluster, "ada").await;
    pygmy_ok(&["erase-customer", "ada", "--unshipped", "--url", &url]).await;
    pygmy_ok(&["purge", "--url", &url]).await;
    set(&cluster, &[&setting, "keep_days=33"]).await;
    await_status(&cluster, "has a gap after").await;
    buy_archived(&cluster, "di").await;

    let drill = Drill::new(&[text(&target)]);
    assert_eq!(drill.restore(&[]).await.0["orders"], 5);
    let last_good = format!("last good time is {}", before_gap["placed_at"].as_str().unwrap());
    drill.expect_refused(&["--index", &index(&in_gap).to_string()], &[&last_good]).await;
    let point = index(&before_gap).to_string();
    let (report, view) = drill.restore(&["--index", &point, "--skip-orders", "0"]).await;
    assert_eq!(customers(&view), [None, Some("bob".into()), Some("cy".into())], "{report}");
    assert_eq!((&report["next_order"], &report["unread"]), (&json!(6), &Value::Null));

    // Later settings are kept: from the base after a gap, and from the log.
    let settings = |view: &View| view.state.registry().get("settings").unwrap().value.clone();
    assert!(settings(&view).contains(r#""keep_days":33"#));
    let point = index(&buy_archived(&cluster, "ed").await).to_string();
    set(&cluster, &["keep_days=44"]).await;
    buy_archived(&cluster, "fe").await;
    assert!(settings(&drill.restore(&["--index", &point]).await.1).contains(r#""keep_days":44"#));
}

#[tokio::test]
async fn backup_is_restored_from_gzip_input_and_s3() {
    let cluster = Cluster::start(Spec::one()).await;
    buy(&cluster, "ada").await;
    let backup = pygmy(&["backup", "-", "--url", &cluster.facade("")]).await.stdout;
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&backup).unwrap();
    let (gzip, file) = (gzip.finish().unwrap(), cluster.directory().join("store.gz"));
    fs::write(&file, &gzip[..gzip.len() - 1]).unwrap();
    Drill::new(&[text(&file)]).expect_refused(&[], &["truncated"]).await;
    fs::write(&file, &gzip).unwrap();
    assert!(pygmy_ok(&["backup", "--check", text(&file)]).await.contains(" 1 orders"));
    let (_, view) = Drill::new(&[text(&file)]).restore(&["--skip-orders", "1000"]).await;
    assert_eq!((view.state.order_count(), view.state.next_order_number()), (1, 1002));

    let (mut command, data) = (launch::command(&launch::program()), TempDir::new().unwrap());
    command.args(["restore", "--single", "--data", text(data.path()), "-"]);
    let output = command.stdin(fs::File::open(&file).unwrap()).output().unwrap();
    assert!(successful(&[], output).contains(" 1 orders"));

    let Some(s3) = S3Server::start("the restore of a backup from S3").await else { return };
    fs::create_dir(s3.directory("shop")).unwrap();
    fs::write(s3.directory("shop/store.gz"), gzip).unwrap();
    let drill = Drill { environment: s3.environment(), ..Drill::new(&["s3://shop/store.gz"]) };
    assert_eq!(drill.restore(&[]).await.0["orders"], 1);
}

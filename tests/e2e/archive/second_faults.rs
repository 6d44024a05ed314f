//! The archive and the restore beside a second event: trouble at S3, a wrong clock, a member
//! without access, another key, a refused write.

use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering::Relaxed},
    },
    time::Duration,
};

use age::secrecy::ExposeSecret;
use http::{Method, StatusCode};
use jiff::Timestamp;
use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    process::{pygmy, pygmy_ok},
    until,
};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{
    Drill, NO_KEY, S3Server, await_archived, await_status, buy_archived, customers, files, index,
    new_key, set, text,
};

#[tokio::test]
async fn restore_takes_no_trouble_of_s3_for_damage() {
    let Some(s3) = S3Server::start("restore_takes_no_trouble_of_s3_for_damage").await else {
        return;
    };
    let (mut cluster, target) = (Cluster::start(Spec::one()).await, s3.directory("shop/archive"));
    fs::create_dir_all(&target).unwrap();
    set(&cluster, &[&format!("archive_to={}", target.display()), NO_KEY]).await;
    await_archived(&cluster, "node1", 0).await;
    let point = index(&buy_archived(&cluster, "ada").await).to_string();
    pygmy_ok(&["erase-customer", "ada", "--unshipped", "--url", &cluster.facade("")]).await;
    cluster.stop_all().await;

    let refusals = Arc::new(AtomicU32::new(0));
    let (left, last) = (refusals.clone(), files(&target).pop().unwrap());
    let last = last.file_name().unwrap().to_str().unwrap().to_owned();
    let proxy = s3.proxy(move |_, uri| {
        let is_refused = uri.path().ends_with(&last)
            && left.try_update(Relaxed, Relaxed, |left| left.checked_sub(1)).is_ok();
        is_refused.then_some((StatusCode::SERVICE_UNAVAILABLE, "<Code>SlowDown</Code>"))
    });
    let mut drill = Drill { environment: s3.environment(), ..Drill::new(&["s3://shop/archive"]) };
    drill.environment.set_variable("AWS_ENDPOINT", &proxy.await);
    // The library makes four requests for each attempt.
    refusals.store(12, Relaxed);
    assert_eq!(customers(&drill.restore(&["--index", &point]).await.1), [None]);
    refusals.store(u32::MAX, Relaxed);
    for flags in [&["--timeout=1"][..], &["--timeout=1", "--index", &point]] {
        let error = drill.expect_failed(flags, 3, &["SlowDown", "repeat the command"]).await;
        assert!(!error.contains("--index"), "{error}");
    }
}

/// The later key is a post-quantum one.
#[tokio::test]
async fn restore_needs_key_of_later_erasures() {
    let (mut cluster, target) = (Cluster::start(Spec::one()).await, TempDir::new().unwrap());
    let [old, new] = ["old.txt", "new.txt"].map(|name| cluster.directory().join(name));
    set(&cluster, &[&format!("archive_to={}", text(target.path())), &new_key(&old)]).await;
    await_archived(&cluster, "node1", 0).await;
    let point = index(&buy_archived(&cluster, "ada").await).to_string();
    let key = age::pq::Identity::generate();
    fs::write(&new, key.to_string().expose_secret()).unwrap();
    set(&cluster, &[&format!("encrypt_to={}", key.to_public())]).await;
    pygmy_ok(&["erase-customer", "ada", "--unshipped", "--url", &cluster.facade("")]).await;
    buy_archived(&cluster, "bob").await;
    cluster.stop_all().await;

    let drill = Drill::new(&[text(target.path()), "--index", &point, "--identity", text(&old)]);
    drill.expect_refused(&[], &["--identity", "--lost-key"]).await;
    let (report, view) = drill.restore_with_exit(&["--lost-key"], 4).await;
    assert_eq!(customers(&view), [Some("ada".to_owned())], "{report}");
    assert_eq!(customers(&drill.restore(&["--identity", text(&new)]).await.1), [None]);
}

#[tokio::test]
async fn restore_keeps_only_applied_changes_of_settings() {
    let (cluster, target) = (Cluster::start(Spec::one()).await, TempDir::new().unwrap());
    set(&cluster, &[&format!("archive_to={}", text(target.path())), NO_KEY]).await;
    await_archived(&cluster, "node1", 0).await;
    let point = index(&buy_archived(&cluster, "ada").await).to_string();
    let patch = async |keep_days: u64, name: &str, value: &str| {
        let request = cluster.http.request(Method::PATCH, &cluster.facade("/v1/cluster/settings"));
        let request = request.header(name, value).json(&json!({ "keep_days": keep_days }));
        request.send().await.unwrap().status().as_u16()
    };
    assert_eq!(patch(11, "idempotency-key", "first").await, 200);
    assert_eq!(patch(22, "idempotency-key", "second").await, 200);
    // The retry names the current version, and has no effect either.
    assert_eq!(patch(11, "idempotency-key", "first").await, 200);
    assert_eq!(patch(33, "if-match", "\"999999\"").await, 412);
    buy_archived(&cluster, "bob").await;
    let expect_settings = async || {
        let (_, view) = Drill::new(&[text(target.path())]).restore(&["--index", &point]).await;
        let settings = &view.state.registry().get("settings").unwrap().value;
        assert_eq!(serde_json::from_str::<Value>(settings).unwrap()["keep_days"], 22);
    };
    expect_settings().await;
    // The segments have all changes, so a damaged later base loses none.
    let newest = until("a later base", async || {
        let mut bases = files(target.path());
        bases.retain(|file| text(file).ends_with(".backup"));
        bases.sort();
        bases.pop().filter(|_| !bases.is_empty())
    });
    fs::write(newest.await, "damaged").unwrap();
    expect_settings().await;
}

/// The clock of the only voter jumps, which log time ignores for minutes.
#[tokio::test]
async fn wrong_clock_deletes_no_base() {
    let (mut cluster, target) = (Cluster::prepare(Spec::one()), TempDir::new().unwrap());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    let archive_to = format!("archive_to={}", text(target.path()));
    // Each change begins with the retention, and writes a base.
    for days in 7..11 {
        if days == 9 {
            cluster.clock("node1").advance(Duration::from_secs(30 * 24 * 3600));
        }
        let from = cluster.log("node1").len();
        set(&cluster, &[&archive_to, NO_KEY, &format!("keep_days={days}")]).await;
        cluster.await_log("node1", from, "wrote a base of the archive").await;
    }
    let bases = files(target.path()).into_iter().filter(|file| text(file).ends_with(".backup"));
    assert_eq!(bases.count(), 4);
}

#[tokio::test]
async fn member_without_access_is_reported_and_hands_over() {
    let Some(s3) = S3Server::start("member_without_access_is_reported_and_hands_over").await else {
        return;
    };
    fs::create_dir(s3.directory("shop")).unwrap();
    let mut cluster = Cluster::prepare(Spec::three());
    s3.configure(&mut cluster);
    cluster.start_node("node1");
    cluster.start_node("node2");
    cluster.set_variable("AWS_ACCESS_KEY_ID", "wrong");
    cluster.start_all();
    cluster.await_serving().await;
    let url = cluster.facade("");
    pygmy_ok(&["load", CATALOG, "--url", &url]).await;
    set(&cluster, &["archive_to=s3://shop/archive", "backup_to=s3://shop/backups", NO_KEY]).await;
    for key in ["archive_to=s3://shop/archive", "backup_to=s3://shop/backups"] {
        await_status(&cluster, &format!("node3 fails the test of {key}: InvalidAccessKeyId")).await;
    }
    await_archived(&cluster, "node1", 0).await;

    let term = cluster.status().await.term;
    until("node3 has led", async || {
        pygmy(&["cluster", "transfer", "node3", "--url", &url]).await;
        (cluster.status().await.term > term).then_some(())
    })
    .await;
    buy_archived(&cluster, "ada").await;
}

//! A single node without a configuration file.

use std::{
    fs::{self, File},
    time::{Duration, SystemTime},
};

use pygmy_harness::{
    cluster::CATALOG,
    preload::Preload,
    process::{Process, pygmy, pygmy_ok, pygmy_with},
    single::Single,
    until,
};
use serde_json::Value;

#[tokio::test]
async fn single_node_serves_all_client_commands() {
    let node = Single::prepare();
    let process = node.start().await;
    let url = ["--url", &node.url];
    let ask = async |line: &[&str]| pygmy_ok(&[line, &url].concat()).await;

    ask(&["load", CATALOG]).await;
    let found = ask(&["search", "DistributedSystems"]).await;
    assert!(found.contains("RPCs for Dummies") && found.contains('2'), "{found}");
    let bought = ask(&["buy", "5", "--quantity", "2", "--json", "--key", "mine"]).await;
    let order: Value = serde_json::from_str(&bought).unwrap();
    assert_eq!(order["id"], 1, "{bought}");
    let again = ask(&["buy", "5", "--quantity", "2", "--json", "--key", "mine"]).await;
    assert_eq!(serde_json::from_str::<Value>(&again).unwrap()["id"], 1);
    assert!(ask(&["lookup", "5"]).await.contains("98"));
    let refused = pygmy(&["buy", "7", "--quantity", "6", url[0], url[1]]).await;
    assert_eq!(refused.status.code(), Some(1), "{refused:?}");
    assert!(ask(&["cluster", "status"]).await.contains("leader"));
    ask(&["verify"]).await;

    // The data survives a restart, and loading the catalog again changes nothing.
    let ended = process.stop().await;
    assert!(ended.success(), "{ended}");
    let process = node.start().await;
    ask(&["load", CATALOG]).await;
    assert!(ask(&["lookup", "5"]).await.contains("98"));
    assert_eq!(
        serde_json::from_str::<Value>(&ask(&["order", "1", "--json"]).await).unwrap(),
        order
    );
    ask(&["verify"]).await;
    process.kill();
    let gone = pygmy(&["lookup", "5", url[0], url[1], "--timeout", "1"]).await;
    assert_eq!(gone.status.code(), Some(3), "{gone:?}");
}

/// The log is often on the same disk as the data.
#[tokio::test]
async fn node_serves_without_disk_space_for_its_log() {
    let node = Single { log: "/dev/full".into(), ..Single::prepare() };
    let process = node.start().await;
    pygmy_ok(&["load", CATALOG, "--url", &node.url]).await;
    assert!(process.stop().await.success());
}

#[tokio::test]
async fn counted_file_keeps_sales_since_its_saving() {
    let node = Single::prepare();
    let (_process, url) = (node.start().await, node.url.as_str());
    let run = async |line: &str| {
        let words: Vec<_> = line.split(' ').chain(["--url", url]).collect();
        pygmy(&words).await
    };
    let available = async || {
        let item: Value = serde_json::from_slice(&run("item sku:L --json").await.stdout).unwrap();
        item["available"].as_u64().unwrap()
    };
    let save = |name: &str, saved: SystemTime| {
        let path = node.directory.path().join(name);
        fs::write(&path, "SKU,Counted\nL,10\n").unwrap();
        File::open(&path).unwrap().set_modified(saved).unwrap();
        format!("count {}", path.display())
    };
    let now = SystemTime::now;
    let original = save("count.csv", now() - Duration::from_secs(60));
    run("create-item --sku L --title Lamp --topic T --price 1 --stock 10").await;
    assert!(run("buy sku:L:3 --already-sold --handed-over").await.status.success());
    assert!(run(&original).await.status.success());
    assert_eq!(available().await, 7);

    let copy = save("copy.csv", now());
    assert_eq!(run(&copy).await.status.code(), Some(1));
    assert_eq!(available().await, 7);
    assert!(run(&format!("{copy} --happened-at now")).await.status.success());
    assert_eq!(available().await, 10);
}

#[tokio::test]
async fn new_store_takes_zone_of_its_machine() {
    let node = Single::prepare();
    let mut environment = Preload::default();
    environment.set_variable("TZ", "Asia/Tokyo");
    let (listen, data) = (node.url.trim_start_matches("http://"), node.data.to_str().unwrap());
    let serve = ["serve", "--single", "--listen", listen, "--data", data];
    let _process = Process::start_with(serve, &node.log, &environment);
    let run = async |line: &[&str]| pygmy_ok(&[line, &["--url", &node.url]].concat()).await;
    run(&["wait"]).await;
    until("the store has a zone", async || {
        run(&["policy", "show"]).await.contains("Asia/Tokyo").then_some(())
    })
    .await;

    run(&["load", CATALOG]).await;
    let sale = ["buy", "5", "--already-sold", "--json", "--happened-at", "2027-01-01 00:30"];
    let order: Value = serde_json::from_str(&run(&sale).await).unwrap();
    assert_eq!(order["happened_at"], "2026-12-31T15:30:00.000Z");
    let report = run(&["sales", "--by", "day", "--from", "2027-01-01"]).await;
    assert!(report.contains("Asia/Tokyo") && report.contains("2027-01-01"), "{report}");
}

#[tokio::test]
async fn export_by_dates_needs_a_zone() {
    let node = Single::prepare();
    let _process = node.start().await;
    let mut in_berlin = Preload::default();
    in_berlin.set_variable("TZ", "Europe/Berlin");
    let export = async |flags: &[&str]| {
        let line = ["export", "--what", "journal", "--url", &node.url, "--from"];
        pygmy_with(&[&line, flags].concat(), &in_berlin).await
    };

    let refused = export(&["2026-12-01"]).await;
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("time_zone=Europe/Berlin"));
    assert!(export(&["2026-12-01", "--time-zone", "UTC"]).await.status.success());
    assert!(export(&["2026-12-01T00:00:00+01:00"]).await.status.success());
    pygmy_ok(&["policy", "set", "time_zone=Europe/Berlin", "--url", &node.url]).await;
    assert!(export(&["2026-12-01"]).await.status.success());
}

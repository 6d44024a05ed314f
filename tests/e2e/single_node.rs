//! A single node without a configuration file.

use std::{
    fs::{self, File},
    time::{Duration, SystemTime},
};

use pygmy_harness::{
    cluster::CATALOG,
    process::{pygmy, pygmy_ok},
    single::Single,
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

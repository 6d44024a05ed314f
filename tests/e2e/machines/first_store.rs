//! The settings and the token that `pygmy cluster init` gives a store, and its repetition.

use std::fs;

use pygmy_harness::{process::pygmy_ok, until};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::{Site, refused, words};

#[tokio::test]
async fn init_gives_settings_and_shop_token_once() {
    let outside = TempDir::new().unwrap();
    let [archive, key, token] = ["archive", "key.txt", "shop.token"]
        .map(|name| outside.path().join(name).display().to_string());
    let flags = ["--currency=jpy", "--time-zone=Asia/Tokyo", "--archive", &archive, "--key", &key];
    let empty = Site { root: TempDir::new().unwrap(), lines: Vec::new() };
    refused(&[empty.arguments("init", "node1", None), words(&flags)].concat(), "Create the").await;
    assert!(!empty.dir("node1").exists() && !fs::exists(&key).unwrap());

    fs::create_dir(&archive).unwrap();
    let (site, node) = Site::init(&flags).await;
    let policy = async || -> Value {
        let all: Value =
            serde_json::from_str(&site.ok("node1", &["policy", "show", "--json"]).await).unwrap();
        json!([all["currency"], all["currency_decimals"], all["time_zone"]])
    };
    assert_eq!(policy().await, json!(["JPY", 0, "Asia/Tokyo"]));
    let log = site.log("node1");
    fs::write(&token, log.lines().find(|line| line.starts_with("  pygmy_")).unwrap().trim())
        .unwrap();
    let create = ["create-item", "--sku=A", "--title=A", "--topic=A", "--price=100", "--stock=1"];
    site.ok("node1", &[&create[..], &["--token-file", &token]].concat()).await;
    let drill = outside.path().join("drill").display().to_string();
    pygmy_ok(&["restore", "--single", "--data", &drill, "--identity", &key, &archive]).await;

    site.ok("node1", &["policy", "set", "time_zone=UTC"]).await;
    fs::remove_file(&key).unwrap();
    let repeated = [&["cluster", "init"], &flags[..]].concat();
    let beside_running = site.ok("node1", &repeated).await;
    assert!(beside_running.contains("time_zone stays UTC"), "{beside_running}");
    assert!(beside_running.contains("key.txt is not on this machine"), "{beside_running}");
    assert!(!beside_running.contains("pygmy_") && !fs::exists(&key).unwrap());

    node.stop().await;
    let arguments = [site.arguments("init", "node1", None), words(&flags)].concat();
    let _node = site.start("node1", &arguments, "was set up before").await;
    assert_eq!(policy().await, json!(["JPY", 0, "UTC"]));
    site.ok("node1", &["item", "sku:A", "--token-file", &token]).await;
}

#[tokio::test]
async fn missing_backup_warns_until_declined() {
    let (site, _node) = Site::init(&[]).await;
    let warnings = async || site.status("node1").await.warnings.concat();
    assert!(warnings().await.contains("the store has no backup"));
    site.ok("node1", &["cluster", "settings", "--set=require_backup=false"]).await;
    until("no warning", async || (!warnings().await.contains("backup")).then_some(())).await;
}

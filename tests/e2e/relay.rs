//! `pygmy relay` between a store and receivers of webhooks.

mod fixture;
mod own_sales;
mod stock;

use std::{fs, io, slice, time::Duration};

use axum::{Json, Router, body::Body};
use http::{Method, StatusCode, Uri};
use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    http::Http,
    ports::free_port,
    process::{Process, pygmy_ok},
    single::Single,
    until,
};
use serde_json::{Value, json};

use self::fixture::{Attempt, Receiver, Relay, SECRETS, serve};
use super::tls::{add, https, secure};

/// A node with the catalog, and a relay for it that has no receiver yet.
async fn single() -> (Single, Process, Relay) {
    let store = Single::prepare();
    let node = store.start().await;
    pygmy_ok(&["load", CATALOG, "--url", &store.url]).await;
    let relay = Relay::new(slice::from_ref(&store.url), "");
    (store, node, relay)
}

/// Sells a unit of item 1, which makes two changes.
async fn buy(url: &str) {
    pygmy_ok(&["buy", "1", "--url", url, "--timeout", "50"]).await;
}

fn ids(attempts: &[Attempt]) -> Vec<&str> {
    attempts.iter().map(|attempt| attempt.id.as_str()).collect()
}

fn changes(attempts: &[Attempt]) -> Value {
    attempts.iter().map(|attempt| attempt.body["data"].clone()).collect()
}

/// All metrics of a relay for a store.
pub(super) async fn metrics(url: String) -> String {
    let relay = Relay::new(&[url], "").with("shop", &Receiver::dead(), "");
    let relay = relay.with("stock", &Receiver::dead(), "mode = 'stock'");
    relay.expect(&["--set-position", "shop=now"], 0, "").await;
    let _process = relay.spawn();
    relay.await_gauge("lag_entries", "shop", |_| true).await;
    relay.metrics().await.unwrap()
}

#[tokio::test]
async fn kills_of_relay_and_leader_lose_nothing() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let (url, leader, mut names) = (cluster.facade(""), cluster.leader().await, cluster.names());
    names.sort_by_key(|name| *name != leader);
    let nodes: Vec<_> = names.iter().map(|name| cluster.node(name, "")).collect();
    let shop = Receiver::start().await;
    let relay = Relay::new(&nodes, "").with("shop", &shop, "timeout_ms = 600000");
    let process = relay.start().await;
    let start = relay.await_gauge("position", "shop", |_| true).await;

    // The relay dies between the two changes of the second order.
    shop.then(()).then(()).then(()).then_hang();
    buy(&url).await;
    buy(&url).await;
    let before = shop.messages(4).await;
    until("the first order is saved as delivered", async || {
        let saved: Value = serde_json::from_str(&relay.read("data/positions.json")).unwrap();
        (saved["shop"]["after"].as_u64() >= before[0].body["data"]["index"].as_u64()).then_some(())
    })
    .await;
    process.kill();
    buy(&url).await;
    let _process = relay.start().await;
    shop.messages(6).await;
    assert_eq!(ids(&shop.attempts()[4..6]), ids(&before[2..]));

    cluster.kill(&leader);
    buy(&url).await;
    let all = shop.messages(8).await;
    cluster.await_applied(&names[1], all[7].body["data"]["index"].as_u64().unwrap()).await;
    let feed = format!("{}/v1/changes?after={start}", nodes[1]);
    assert_eq!(changes(&all), cluster.http.get(&feed).await.json()["changes"]);
    let sold = all.iter().rfind(|message| message.body["type"] == "item.sold").unwrap();
    assert_eq!(sold.body["item"]["available"], 996);

    // The last member still serves empty pages.
    cluster.kill(&names[2]);
    relay.await_gauge("lag_seconds", "shop", |lag| lag > 5.0).await;
    cluster.start_node(&names[2]);
    relay.await_gauge("lag_seconds", "shop", |lag| lag < 5.0).await;
}

#[tokio::test]
async fn stuck_and_dead_receivers_delay_no_other() {
    let cluster = Cluster::start(Spec::one()).await;
    let url = cluster.facade("");
    let (stuck, dead, shop) = (Receiver::start().await, Receiver::dead(), Receiver::start().await);
    let relay = Relay::new(slice::from_ref(&url), "")
        .with("stuck", stuck.then_hang(), "timeout_ms = 600000")
        .with("dead", &dead, "kinds = ['item']")
        .with("shop", &shop, "");
    let process = relay.start().await;
    let lines = [1, 2].map(|item| json!({ "item": item, "quantity": 1 }));
    let order = json!({ "lines": lines, "customer": "Ada Lovelace" });
    assert_eq!(cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await.status, 201);
    relay.await_gauge("failed_attempts", "dead", |count| count >= 2.0).await;
    buy(&url).await;
    pygmy_ok(&["delete-item", "3", "--url", &url]).await;
    let mut all = shop.messages(6).await;
    assert!(!format!("{all:?}").contains("Lovelace"), "{all:?}");
    assert_eq!(all[5].body["type"], "item.deleted");
    assert_eq!(all[5].body.get("item"), Some(&Value::Null));
    assert_eq!(stuck.messages(1).await.len(), 1);
    relay.await_gauge("lag_entries", "stuck", |count| count >= 3.0).await;
    relay.await_gauge("lag_entries", "shop", |count| count == 0.0).await;

    // An attempt that is in flight may have read the item before the second sale.
    let failed = relay.await_gauge("failed_attempts", "dead", |_| true).await;
    relay.await_gauge("failed_attempts", "dead", |count| count > failed).await;
    let late = dead.listen().await.messages(4).await;
    all.retain(|message| message.body["data"]["kind"] == "item");
    assert_eq!(ids(&late), ids(&all));
    assert_eq!(late[0].body["item"]["available"], 998);
    assert!(process.stop().await.success());
    let log = relay.read("log");
    assert!(log.contains("refused") && !log.contains("hidden") && !log.contains("whsec"), "{log}");
}

#[tokio::test]
async fn only_status_of_success_confirms() {
    let (store, _node, relay) = single().await;
    let (shop, slow) = (Receiver::start().await, Receiver::start().await);
    let endless = futures_util::stream::repeat_with(|| io::Result::Ok(vec![0_u8; 4096]));
    let silent = futures_util::stream::pending::<io::Result<Vec<u8>>>();
    shop.then(Body::from_stream(endless))
        .then((StatusCode::TOO_MANY_REQUESTS, [("retry-after", "1")]))
        .then((StatusCode::TEMPORARY_REDIRECT, [("location", "/elsewhere")]))
        .then((StatusCode::GONE, "hidden"))
        .then(Body::from_stream(silent));
    let relay = relay.with("shop", &shop, "timeout_ms = 600000");
    let relay = relay.with("slow", slow.then_hang(), "timeout_ms = 1000");
    let _process = relay.start().await;
    buy(&store.url).await;
    buy(&store.url).await;
    let (all, attempts) = (shop.messages(4).await, shop.attempts());
    assert_eq!(ids(&attempts), [0, 1, 1, 1, 1, 2, 3].map(|place| ids(&all)[place]));
    assert!(attempts[2].time - attempts[1].time >= Duration::from_secs(1));
    assert!(attempts.iter().all(|attempt| attempt.uri == "/hook?key=hidden"));
    assert_eq!(ids(&slow.messages(4).await), ids(&all));
    assert_eq!(slow.attempts()[1].id, all[0].id);
    assert!(!relay.read("log").contains("hidden"));
}

#[tokio::test]
async fn retry_after_may_be_date() {
    let ((store, _node, relay), shop) = (single().await, Receiver::start().await);
    shop.then((StatusCode::TOO_MANY_REQUESTS, [("retry-after", "Fri, 01 Jan 2100 00:00:00 GMT")]));
    let relay = relay.with("shop", &shop, "timeout_ms = 600000");
    let _process = relay.start().await;
    buy(&store.url).await;
    relay.await_log(&["status 429", "retry_in_ms", "600000"]).await;
}

#[tokio::test]
async fn skip_keeps_other_messages_of_index() {
    let ((store, _node, relay), shop) = (single().await, Receiver::start().await);
    shop.refuse(Some("\"id\":2,"));
    let relay = relay.with("shop", &shop, "kinds = ['item']");
    let process = relay.start().await;
    let lines = [1, 2, 3].map(|item| json!({ "item": item, "quantity": 1 }));
    Http::new().post(&format!("{}/v1/orders", store.url), &json!({ "lines": lines }), None).await;
    let refused = shop.messages(2).await.remove(1);
    assert!(refused.is_refused);
    process.kill();
    let config = format!("{}skip = ['{}']", relay.read("relay.toml"), refused.id);
    fs::write(relay.file("relay.toml"), config).unwrap();
    let _process = relay.start().await;
    assert_eq!(shop.messages(3).await[2].body["item"]["id"], 3);
    relay.await_log(&["is skipped", &refused.id]).await;
}

#[tokio::test]
async fn renamed_and_deleted_items_name_former_sku() {
    let ((store, node, relay), shop) = (single().await, Receiver::start().await);
    let relay = relay.with("shop", &shop, "");
    relay.expect(&["--set-position", "shop=now"], 0, "").await;
    let url = format!("{}/v1/items/1", store.url);
    for patch in [json!({ "sku": "A" }), json!({ "title": "Lamp" }), json!({ "sku": "B" })] {
        Http::new().send(Method::PATCH, &url, Some(&patch), None).await.unwrap();
    }
    pygmy_ok(&["delete-item", "1", "--url", &store.url]).await;
    assert!(node.stop().await.success());
    let _processes = (store.start().await, relay.start().await);
    let all = shop.messages(4).await;
    let skus: Value = all.iter().map(|each| each.body["data"]["former_sku"].clone()).collect();
    assert_eq!(skus, json!([null, null, "A", "B"]));
}

#[tokio::test]
async fn relay_without_position_does_not_start() {
    let ((store, _node, relay), shop) = (single().await, Receiver::start().await);
    let relay = relay.with("shop", &shop, "");
    let process = relay.start().await;
    let back = format!("shop={}", relay.await_gauge("position", "shop", |_| true).await);
    process.kill();
    fs::remove_dir_all(relay.file("data")).unwrap();
    buy(&store.url).await;

    let relay = relay.with("stock", &Receiver::dead(), "mode = 'stock'");
    assert_eq!(relay.spawn().wait().await.code(), Some(1));
    relay.await_log(&["no position for shop, so", "--set-position"]).await;
    relay.expect(&["--set-position", &back], 0, "").await;
    let _process = relay.spawn();
    shop.messages(2).await;
}

#[tokio::test]
async fn replay_repeats_ids_and_needs_stopped_relay() {
    let ((store, node, relay), shop) = (single().await, Receiver::start().await);
    let relay = relay.with("shop", &shop, "");
    let process = relay.start().await;
    let back = format!("shop={}", relay.await_gauge("position", "shop", |_| true).await);
    buy(&store.url).await;
    let index = shop.messages(2).await[1].body["data"]["index"].as_f64().unwrap();
    relay.await_gauge("position", "shop", |after| after >= index).await;
    relay.expect(&[], 1, "another relay is using").await;
    relay.expect(&["--set-position", &back], 1, "another relay is using").await;
    assert!(process.stop().await.success());

    let saved = relay.read("data/positions.json");
    relay.expect(&["--set-position", "till=now"], 2, "the receivers are shop").await;
    relay.expect(&["--set-position", &back, "--set-position", "shop=9999"], 1, "ends before").await;
    assert_eq!(relay.read("data/positions.json"), saved);
    relay.expect(&["--set-position", &back], 0, "shop continues after").await;
    let process = relay.start().await;
    buy(&store.url).await;
    let all = shop.messages(4).await;
    assert_eq!(ids(&shop.attempts()), [0, 1, 0, 1, 2, 3].map(|place| ids(&all)[place]));

    process.kill();
    node.kill();
    relay.expect(&["--set-position", &back], 3, "nothing was changed").await;
    fs::write(relay.file("data/positions.json"), "").unwrap();
    relay.expect(&[], 1, "is damaged").await;
}

#[tokio::test]
async fn pruned_position_is_reported_and_kept() {
    let ((store, _node, relay), shop) = (single().await, Receiver::start().await);
    let relay = relay.with("shop", &shop, "");
    relay.expect(&["--set-position", "shop=now"], 0, "").await;
    let saved = relay.read("data/positions.json");
    pygmy_ok(&["policy", "set", "change_history=1", "--url", &store.url]).await;
    // The history is pruned in chunks of 1,024 changes.
    let rows: String = (100..1_200).map(|id| format!("{id},Book,Topic,1.00,1\n")).collect();
    let file = relay.file("items.csv");
    fs::write(&file, format!("ItemNumber,Title,Topic,Cost,Stock\n{rows}")).unwrap();
    pygmy_ok(&["import", &file, "--url", &store.url]).await;
    buy(&store.url).await;

    let process = relay.start().await;
    relay.await_gauge("position_lost", "shop", |is_lost| is_lost == 1.0).await;
    relay.await_gauge("failed_attempts", "shop", |count| count >= 3.0).await;
    relay.await_log(&["ERROR", "left the history", "--set-position"]).await;
    assert!(process.stop().await.success());
    assert!(shop.attempts().is_empty());
    assert_eq!(relay.read("data/positions.json"), saved);

    relay.expect(&["--set-position", "shop=0"], 1, "left the history").await;
    relay.expect(&["--set-position", "shop=oldest"], 0, "").await;
    let _process = relay.start().await;
    let (http, feed) = (Http::new(), format!("{}/v1/changes?limit=1000&after=", store.url));
    let oldest = &http.get(&format!("{feed}0")).await.json()["oldest_after"];
    let kept = &http.get(&format!("{feed}{oldest}")).await.json()["changes"];
    assert!(kept[1].is_object());
    assert_eq!(&changes(&shop.messages(kept.as_array().unwrap().len()).await), kept);
}

#[tokio::test]
async fn restored_store_is_reported_and_has_new_ids() {
    let ((store, node, relay), shop) = (single().await, Receiver::start().await);
    let relay = relay.with("shop", &shop, "");
    let process = relay.start().await;
    let back = format!("shop={}", relay.await_gauge("position", "shop", |_| true).await);
    buy(&store.url).await;
    shop.messages(2).await;
    let backup = relay.file("store.backup");
    pygmy_ok(&["backup", &backup, "--url", &store.url]).await;
    node.kill();
    fs::remove_dir_all(&store.data).unwrap();
    pygmy_ok(&["restore", "--single", "--data", store.data.to_str().unwrap(), &backup]).await;
    let _node = store.start().await;
    // The new log has the position too, so only the cluster id reveals the restore.
    buy(&store.url).await;
    relay.await_gauge("position_lost", "shop", |is_lost| is_lost == 1.0).await;
    relay.await_log(&["ERROR", "restored or replaced"]).await;
    process.kill();
    let process = relay.start().await;
    relay.await_gauge("position_lost", "shop", |is_lost| is_lost == 1.0).await;
    process.kill();
    assert_eq!(shop.attempts().len(), 2);

    relay.expect(&["--set-position", &back], 0, "").await;
    let _process = relay.start().await;
    let all = shop.messages(6).await;
    assert_eq!(changes(&all[..2]), changes(&all[2..4]));
    assert_ne!(all[0].body["cluster_id"], all[2].body["cluster_id"]);
}

#[tokio::test]
async fn unknown_kinds_and_fields_are_passed_on() {
    let mut sent = vec![json!({ "index": 2, "kind": "pallet", "id": "P-1", "event": "moved" })];
    // More changes of one log index than the relay decodes together.
    let counted = json!({ "index": 2, "kind": "item", "id": 1, "what": "changed", "bins": [4] });
    sent.extend(vec![counted; 120]);
    let item = json!({ "id": 1, "available": 3, "weight": 5 });
    let full = json!({ "changes": sent, "next_after": 2, "items": [item] });
    let newer_store = move |uri: Uri| async move {
        let is_done = uri.query().is_some_and(|query| query.contains("after=2"));
        let body = if is_done { json!({ "changes": [], "next_after": 2 }) } else { full };
        ([("pygmy-cluster-id", "c"), ("pygmy-index", "1")], Json(body))
    };
    let url = serve(free_port(), Router::new().fallback(newer_store)).await;
    let shop = Receiver::start().await;
    let relay = Relay::new(&[url], "").with("shop", &shop, "");
    let _process = relay.start().await;
    let all = shop.messages(sent.len()).await;
    assert_eq!(changes(&all), json!(sent));
    assert_eq!([&all[0].id, &all[120].id], ["msg_c_2_pallet_1", "msg_c_2_item_120"]);
    assert_eq!([&all[0].body["type"], &all[1].body["type"]], ["pallet.moved", "item.changed"]);
    assert_eq!(all[120].body["item"], item);
}

#[tokio::test]
async fn relay_uses_tls_and_current_token() {
    let mut cluster = Cluster::prepare(Spec::one());
    let ca = secure(&cluster).await;
    let other_ca = super::tls::Authority::new(&cluster, "other").await;
    add(&cluster, "node1", "api", "require_token = true");
    let (url, token_file) = (https(&cluster.node("node1", "")), ca.file("token"));
    let [trusted, other] = [&ca, &other_ca].map(|ca| format!("ca_file = '{}'", ca.file("ca.pem")));
    // The node also stands for a receiver with TLS, which refuses each message.
    let relay =
        Relay::new(slice::from_ref(&url), &format!("{trusted}\ntoken_file = '{token_file}'"))
            .with_url("known", &format!("{url}/hook"), &trusted)
            .with_url("foreign", &format!("{url}/hook"), &other);
    cluster.start_node("node1");
    ca.run(&url, &["wait", "--timeout", "60"]).await;
    let config = cluster.config("node1").display().to_string();
    let create_token = async |scope: &str| {
        let create = ["token", "create", scope, "--scope", scope, "--config", &config];
        pygmy_ok(&[&create[..], &["--ca-file", &ca.file("ca.pem")]].concat()).await
    };
    fs::write(ca.file("admin"), create_token("admin").await).unwrap();
    fs::copy(ca.file("admin"), &token_file).unwrap();
    relay.expect(&["--set-position", "known=now", "--set-position", "foreign=now"], 0, "").await;

    fs::write(&token_file, "revoked").unwrap();
    let _process = relay.spawn();
    relay.await_log(&["unauthenticated"]).await;
    relay.await_gauge("lag_seconds", "known", |lag| lag > 0.2).await;
    fs::write(&token_file, create_token("read").await).unwrap();
    ca.run(&url, &["load", CATALOG, "--token-file", &ca.file("admin")]).await;
    relay.await_log(&["known", "_item_1: status 4"]).await;
    relay.await_log(&["foreign", "_item_1", "certificate"]).await;
}

#[tokio::test]
async fn configuration_is_checked_without_showing_secrets() {
    let relay =
        Relay::new(&[], "").with_url("shop", "ftp://ada:hidden@127.0.0.1", "mode = 'stok'").with(
            "shop",
            &Receiver::dead(),
            "secret = 'hidden'\nca_file = 'ca.pem'\nmode = 'stock'\nskip = ['19']",
        );
    fs::write(relay.file("secret"), "whsec_hiddenAA").unwrap();
    let text = relay.expect(&["--check", "--set", "relay.listen=0.0.0.0:8090"], 2, "").await;
    let problems = [
        "relay.store: must have 1 to",
        "relay.insecure = true",
        "[0].url: must be a URL",
        "24 to 64 bytes",
        "the name of another receiver",
        "[1].secret: unknown key",
        "[0].mode: must be changes or stock",
        "[1].skip: has no effect",
        "[1].skip: must have ids",
        "http:// is not encrypted",
    ];
    assert!(problems.iter().all(|part| text.contains(part)) && !text.contains("hidden"), "{text}");

    fs::write(relay.file("secret"), SECRETS[0]).unwrap();
    let example = include_str!("../../config/relay/relay.toml");
    let example = example.replace("/etc/pygmy/shop.secret", &relay.file("secret"));
    let is_key = |line: &&str| line.split(' ').nth(1) == Some("=");
    let lines = example.lines().map(|line| line.strip_prefix("# ").filter(is_key).unwrap_or(line));
    fs::write(relay.file("relay.toml"), lines.collect::<Vec<_>>().join("\n")).unwrap();
    relay.expect(&["--check"], 0, "is valid").await;
}

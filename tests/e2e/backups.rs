//! Backups that are taken under load, and clusters that are restored from them.

use std::fs;

use pygmy_harness::{
    cluster::{CATALOG, Cluster, SMALL_STORAGE, Spec},
    load::Buyers,
    process::{pygmy, pygmy_ok},
    single::Single,
    until,
};
use serde_json::{Value, json};
use tokio::task::LocalSet;

/// Writes before the backup: an order with its idempotency key and reply, and a held reservation.
struct Marks {
    order: Value,
    key: &'static str,
    reply: Value,
    reservation: u64,
}

/// Adds stock for the load, and writes the marks that each restored state must contain.
async fn prepare(cluster: &Cluster) -> Marks {
    for item in [1, 2] {
        let change = json!({ "delta": 1_000_000, "reason": "received" });
        let url = cluster.facade(&format!("/v1/items/{item}/stock"));
        assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);
    }
    let order = json!({ "lines": [{ "item": 5, "quantity": 2 }], "customer": "ada" });
    let key = "before-the-backup";
    let placed = cluster.http.post(&cluster.facade("/v1/orders"), &order, Some(key)).await;
    assert_eq!(placed.status, 201, "{placed:?}");
    let cart = json!({ "lines": [{ "item": 7, "quantity": 3 }], "ttl_seconds": 3600 });
    let held = cluster.http.post(&cluster.facade("/v1/reservations"), &cart, None).await;
    assert_eq!(held.status, 201, "{held:?}");
    let reservation = held.json()["id"].as_u64().unwrap();
    Marks { order, key, reply: placed.json(), reservation }
}

/// The key still replays its order, and the reservation is still held.
async fn expect_marks(cluster: &Cluster, marks: &Marks) {
    let url = cluster.facade("/v1/orders");
    let again = cluster.http.post(&url, &marks.order, Some(marks.key)).await;
    assert_eq!((again.status, again.header("idempotent-replayed")), (201, "true"), "{again:?}");
    assert_eq!(again.json(), marks.reply);
    let url = cluster.facade(&format!("/v1/reservations/{}", marks.reservation));
    assert_eq!(cluster.http.get(&url).await.json()["status"], "held");
}

#[tokio::test]
async fn backup_under_load_restores_cluster() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three().with_node_sections(SMALL_STORAGE)).await;
        let marks = prepare(&cluster).await;
        let old_id = cluster.status().await.cluster_id;
        let changes = cluster.http.get(&cluster.facade("/v1/changes")).await;
        assert_eq!(changes.header("pygmy-cluster-id"), old_id);
        let stores: Vec<_> = cluster.names().iter().map(|name| cluster.node(name, "")).collect();
        let buyers = Buyers::start(8, &stores, &[1, 2]);
        // Enough for snapshots and purges of the log.
        buyers.await_confirmed(600).await;
        let file = cluster.directory().join("store.backup");
        let path = file.to_str().unwrap();
        let backup = pygmy_ok(&["backup", path, "--json", "--url", &cluster.facade("")]).await;
        let backup: Value = serde_json::from_str(&backup).unwrap();
        let index = backup["index"].as_u64().unwrap();
        let orders = backup["orders"].as_u64().unwrap();
        assert!(orders > 600, "{backup}");
        assert_eq!(backup["bytes"], fs::metadata(&file).unwrap().len());
        buyers.await_confirmed(100).await;
        cluster.kill_all();
        let outcomes = buyers.stop().await;
        // The backup does not contain the orders that were confirmed after it.
        let in_backup = |order: &Value| order["index"].as_u64().unwrap() <= index;
        let confirmed = outcomes.confirmed.borrow().len();
        outcomes.confirmed.borrow_mut().retain(|_, order| in_backup(order));
        let kept = outcomes.confirmed.borrow().len();
        assert!((600..=confirmed - 100).contains(&kept), "{kept} of {confirmed}");
        for name in cluster.names() {
            fs::rename(cluster.data(&name), cluster.directory().join(format!("old-{name}")))
                .unwrap();
        }

        // Restored on another member than the first of the configuration.
        let config = cluster.config("node2");
        let restore = ["restore", "--config", config.to_str().unwrap(), path, "--json"];
        let report: Value = serde_json::from_str(&pygmy_ok(&restore).await).unwrap();
        assert_eq!(report["point"]["index"], backup["index"]);
        assert_eq!(report["orders"], backup["orders"]);
        let again = pygmy(&restore).await;
        assert_eq!(again.status.code(), Some(1), "{again:?}");
        let error = String::from_utf8(again.stderr).unwrap();
        assert!(error.contains("is not empty"), "{error}");
        cluster.start_node("node2");
        cluster.start_facade();
        cluster.await_serving().await;
        outcomes.check(&cluster.http, &cluster.node("node2", "")).await;
        expect_marks(&cluster, &marks).await;
        let members = cluster.status().await;
        assert_eq!(Value::from(members.cluster_id.clone()), report["cluster_id"]);
        assert_ne!(members.cluster_id, old_id);
        assert_eq!(members.members.len(), 1);

        let names = ["node1", "node3"];
        for name in names {
            cluster.start_node_with(name, &["--join"]);
        }
        cluster.await_serving().await;
        until("all three members are voters", async || {
            let members = cluster.status().await.members;
            let voters = members.iter().filter(|member| member.kind == "voter").count();
            (members.len() == 3 && voters == 3).then_some(())
        })
        .await;
        for name in names {
            assert!(
                cluster.log(name).contains("received a snapshot"),
                "{name} installed no snapshot"
            );
            outcomes.check(&cluster.http, &cluster.node(name, "")).await;
        }
        expect_marks(&cluster, &marks).await;

        // New orders continue the indexes of the backup.
        let order = json!({ "lines": [{ "item": 1, "quantity": 1 }] });
        let new = cluster.http.post(&cluster.facade("/v1/orders"), &order, None).await;
        assert_eq!(new.status, 201, "{new:?}");
        assert_eq!(new.json()["id"], report["next_order"]);
        assert!(new.json()["index"].as_u64().unwrap() > index, "{new:?}");
        let buyers = Buyers::start(4, &stores, &[1, 2]);
        buyers.await_confirmed(100).await;
        let later = buyers.stop().await;
        outcomes.confirmed.borrow_mut().append(&mut later.confirmed.borrow_mut());
        cluster.verify().await;

        // The restored cluster survives a crash of all processes.
        cluster.kill_all();
        cluster.start_all();
        cluster.await_serving().await;
        outcomes.check(&cluster.http, &cluster.facade("")).await;
        expect_marks(&cluster, &marks).await;
        let confirm = format!("/v1/reservations/{}/confirm", marks.reservation);
        let sold = cluster.http.post(&cluster.facade(&confirm), &json!({}), None).await;
        assert!([200, 201].contains(&sold.status), "{sold:?}");
        cluster.verify().await;
    };
    LocalSet::new().run_until(test).await;
}

#[tokio::test]
async fn single_node_restores_backup() {
    let mut node = Single::prepare();
    let (process, url) = (node.start().await, node.url.clone());
    pygmy_ok(&["load", CATALOG, "--url", &url]).await;
    pygmy_ok(&["buy", "5", "--key", "mine", "--url", &url]).await;
    let file = node.directory.path().join("store.backup");
    let file = file.to_str().unwrap();
    pygmy_ok(&["backup", file, "--url", &url]).await;
    assert!(process.stop().await.success());
    let checked = pygmy_ok(&["backup", "--check", file]).await;
    assert!(checked.contains("1 orders"), "{checked}");

    // A restore that was interrupted at its very end is refused until it is repeated.
    node.data.set_file_name("new");
    let new = &node.data;
    let output = pygmy_ok(&["restore", "--single", "--data", new.to_str().unwrap(), file]).await;
    assert!(output.contains("pygmy serve --single"), "{output}");
    fs::write(new.join("files/restoring"), "").unwrap();
    let mut refused = node.spawn(&[]);
    assert_eq!(refused.wait().await.code(), Some(1));
    let log = fs::read_to_string(&node.log).unwrap();
    assert!(log.contains("`pygmy restore`") && log.contains("Run it again"), "{log}");
    pygmy_ok(&["restore", "--single", "--data", new.to_str().unwrap(), file]).await;
    let process = node.start().await;
    let again = pygmy_ok(&["buy", "5", "--key", "mine", "--json", "--url", &url]).await;
    let again: Value = serde_json::from_str(&again).unwrap();
    assert_eq!(again["id"], 1, "{again}");
    assert!(process.stop().await.success());
}

/// A phone may have used the link after the backup.
#[tokio::test]
async fn restore_revives_no_link() {
    let node = Single::prepare();
    let (process, url) = (node.start().await, node.url.clone());
    let create = ["token", "create", "--scope", "read", "--url", &url];
    pygmy_ok(&[&create[..], &["office"]].concat()).await;
    pygmy_ok(&[&create[..], &["phone", "--link", &url]].concat()).await;
    let file = node.directory.path().join("store.backup");
    let file = file.to_str().unwrap();
    pygmy_ok(&["backup", file, "--url", &url]).await;
    assert!(process.stop().await.success());
    for skipped in ["0", "10"] {
        let data = node.directory.path().join(skipped);
        let restore = ["restore", "--single", "--data", data.to_str().unwrap(), file, "--json"];
        let report = pygmy_ok(&[&restore[..], &["--skip-orders", skipped]].concat()).await;
        assert_eq!(serde_json::from_str::<Value>(&report).unwrap()["tokens"], json!(["office"]));
    }
}

/// The shop may still cancel a lost order, or release a lost reservation, by its number.
#[tokio::test]
async fn repeated_restore_gives_no_number_twice() {
    let node = Single::prepare();
    let (mut process, url) = (node.start().await, node.url.clone());
    let file = node.directory.path().join("store.backup");
    let file = file.to_str().unwrap();
    pygmy_ok(&["load", CATALOG, "--url", &url]).await;
    pygmy_ok(&["backup", file, "--url", &url]).await;
    let new_number = async |command: &str| {
        let printed = pygmy_ok(&[command, "5", "--json", "--url", &url]).await;
        serde_json::from_str::<Value>(&printed).unwrap()["id"].as_u64().unwrap()
    };
    let mut lost_order = new_number("buy").await;
    let mut lost_reservation = new_number("reserve").await;
    for _ in 0..2 {
        process.kill();
        fs::remove_dir_all(&node.data).unwrap();
        pygmy_ok(&["restore", "--single", "--data", node.data.to_str().unwrap(), file]).await;
        process = node.start().await;
        let order = new_number("buy").await;
        let reservation = new_number("reserve").await;
        assert!(order > lost_order, "order {order} follows {lost_order}");
        assert!(reservation > lost_reservation, "{reservation} follows {lost_reservation}");
        let cancelled = pygmy(&["cancel", &lost_order.to_string(), "--url", &url]).await;
        assert_eq!(cancelled.status.code(), Some(1), "{cancelled:?}");
        lost_order = order;
        lost_reservation = reservation;
    }
}

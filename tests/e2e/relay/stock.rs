//! Receivers with `mode = "stock"`.

use std::{fs, ops::Range};

use http::{Method, StatusCode};
use pygmy_harness::{
    http::Http,
    process::{Process, pygmy_ok},
    single::Single,
    until,
};
use serde_json::{Value, json};

use super::fixture::{Receiver, Relay};

pub(super) struct Scene {
    pub(super) store: Single,
    pub(super) relay: Relay,
    pub(super) shop: Receiver,
}

impl Scene {
    /// The items from 1 on have the SKUs from `S1` on, and five units each.
    async fn new(items: u64) -> (Self, Process) {
        Self::with(items, "").await
    }

    pub(super) async fn with(items: u64, keys: &str) -> (Self, Process) {
        let (store, shop) = (Single::prepare(), Receiver::start().await);
        let node = store.start().await;
        let keys = format!("mode = 'stock'\ntimeout_ms = 600000\n{keys}");
        let relay = Relay::new(std::slice::from_ref(&store.url), "").with("shop", &shop, &keys);
        let scene = Self { store, relay, shop };
        scene.import(1..items + 1, 100, 5).await;
        (scene, node)
    }

    async fn import(&self, numbers: Range<u64>, cents: u64, stock: u64) {
        self.import_with("", numbers, cents, stock).await;
    }

    async fn import_with(&self, query: &str, numbers: Range<u64>, cents: u64, stock: u64) {
        let rows: Vec<_> = numbers.map(|n| format!("S{n},Lamp,Lamps,{cents},{stock}\n")).collect();
        let url = format!("{}/v1/import{query}", self.store.url);
        let request = Http::new().request(Method::POST, &url);
        let file = format!("sku,title,topic,price_cents,stock\n{}", rows.concat());
        let reply = request.header("content-type", "text/csv").body(file).send().await.unwrap();
        assert_eq!(reply.status(), 200);
    }

    pub(super) async fn write(&self, method: Method, path: &str, body: Option<Value>) {
        let url = format!("{}/v1/{path}", self.store.url);
        let reply = Http::new().send(method, &url, body.as_ref(), None).await.unwrap();
        assert!((200..300).contains(&reply.status), "{reply:?}");
    }

    async fn sell(&self, item: u64, quantity: u64) {
        let order = json!({ "lines": [{ "item": item, "quantity": quantity }] });
        self.write(Method::POST, "orders", Some(order)).await;
    }

    async fn patch(&self, item: u64, patch: Value) {
        self.write(Method::PATCH, &format!("items/{item}"), Some(patch)).await;
    }

    /// The lines of all calls that were not refused for their content.
    pub(super) fn whole_lines(&self) -> Vec<Value> {
        let calls = self.shop.attempts().into_iter().filter(|call| !call.is_refused);
        calls.flat_map(|call| call.body["items"].as_array().unwrap().clone()).collect()
    }

    /// The same without their indexes.
    fn lines(&self) -> Vec<Value> {
        let mut lines = self.whole_lines();
        lines.iter_mut().for_each(|line| drop(line.as_object_mut().unwrap().remove("index")));
        lines
    }

    /// Waits until this is the last line with its SKU.
    async fn await_line(&self, line: Value) {
        until(&format!("the shop has {line}"), async || {
            self.lines().into_iter().rfind(|last| last["sku"] == line["sku"]).filter(|l| *l == line)
        })
        .await;
    }

    async fn await_items(&self, gauge: &str, count: u32) {
        self.relay.await_gauge(gauge, "shop", |value| value == f64::from(count)).await;
    }

    /// Waits until all is sent, and checks the number of lines since the start of the test.
    pub(super) async fn await_total(&self, count: usize) {
        until("all lines have arrived", async || (self.lines().len() >= count).then_some(())).await;
        self.await_items("waiting_items", 0).await;
        assert_eq!(self.lines().len(), count);
    }
}

fn offer(sku: &str, available: u64) -> Value {
    json!({ "sku": sku, "available": available, "orderable": available > 0 })
}

fn deleted(sku: &str) -> Value {
    json!({ "sku": sku, "available": 0, "orderable": false, "deleted": true })
}

#[tokio::test]
async fn sell_out_overtakes_first_pass_and_prices() {
    let (scene, _node) = Scene::new(900).await;
    scene.import(901..1_101, 100, 0).await;
    let held = scene.shop.hold().await;
    let _process = scene.relay.spawn();
    scene.shop.messages(1).await;
    scene.await_items("waiting_items", 1_100).await;
    scene.import(1..901, 200, 5).await;
    for (item, quantity) in [(800, 1), (800, 1), (900, 5)] {
        scene.sell(item, quantity).await;
    }
    // The relay reads this new item after the sales.
    scene.import(1_101..1_102, 100, 5).await;
    scene.await_items("waiting_items", 1_101).await;
    drop(held);
    scene.await_total(1_101).await;
    assert_eq!(scene.lines()[100..102], [offer("S900", 0), offer("S800", 3)]);
    assert_eq!(scene.shop.attempts().len(), 12);
}

#[tokio::test]
async fn refused_item_is_retried_and_stops_no_other() {
    let (scene, _node) = Scene::new(20).await;
    scene.shop.refuse(Some("\"S3\""));
    let _process = scene.relay.spawn();
    scene.await_items("refused_items", 1).await;
    scene.await_items("waiting_items", 1).await;
    assert_eq!(scene.lines().len(), 19);
    scene.relay.await_log(&["an item is refused", "S3", "422"]).await;
    scene.sell(3, 1).await;
    scene.sell(4, 5).await;
    scene.await_line(offer("S4", 0)).await;
    scene.shop.refuse(None);
    scene.await_line(offer("S3", 4)).await;
    scene.await_items("refused_items", 0).await;
}

#[tokio::test]
async fn sell_out_overtakes_imported_zeros() {
    let (scene, _node) = Scene::with(20, "batch_items = 2").await;
    let _process = scene.relay.spawn();
    scene.await_total(20).await;
    let held = scene.shop.hold().await;
    scene.import_with("?stock=set", 1..20, 100, 0).await;
    // The first two zeros must be on their way before the sale.
    scene.shop.messages(11).await;
    scene.await_items("waiting_items", 19).await;
    scene.sell(20, 5).await;
    scene.await_items("waiting_items", 20).await;
    drop(held);
    scene.await_total(40).await;
    assert_eq!(scene.lines()[22], offer("S20", 0));
}

#[tokio::test]
async fn outage_splits_no_batch() {
    let (scene, _node) = Scene::new(4).await;
    scene.shop.then(StatusCode::SERVICE_UNAVAILABLE);
    let _process = scene.relay.spawn();
    scene.await_total(8).await;
    assert_eq!(scene.shop.attempts().len(), 2);
}

#[tokio::test]
async fn deleted_and_inactive_items_are_withdrawn() {
    let (scene, _node) = Scene::new(6).await;
    let _process = scene.relay.spawn();
    scene.await_total(6).await;
    scene.write(Method::DELETE, "items/1", None).await;
    scene.patch(2, json!({ "active": false })).await;
    scene.patch(5, json!({ "sku": null })).await;
    scene.write(Method::PATCH, "items/4?take=true", Some(json!({ "sku": "S5" }))).await;
    scene.sell(4, 1).await;
    scene.patch(6, json!({ "backorder_limit": 1 })).await;
    scene.sell(6, 5).await;
    for line in [deleted("S1"), offer("S2", 0), offer("S4", 4), offer("S5", 4)] {
        scene.await_line(line).await;
    }
    scene.await_line(json!({ "id": 5, "available": 5, "orderable": true })).await;
    scene.await_line(json!({ "sku": "S6", "available": 0, "orderable": true })).await;
}

#[tokio::test]
async fn killed_relay_sends_only_differences() {
    let (scene, _node) = Scene::new(9).await;
    let process = scene.relay.spawn();
    scene.await_total(9).await;
    scene.shop.then_hang();
    scene.sell(1, 5).await;
    scene.await_line(offer("S1", 0)).await;
    scene.sell(2, 5).await;
    scene.await_items("waiting_items", 2).await;
    process.kill();
    // Item 1 is as the shop has last confirmed it, but the shop has applied the call that hangs.
    scene.write(Method::POST, "orders/1/cancel", Some(json!({}))).await;
    scene.write(Method::DELETE, "items/3", None).await;
    let _process = scene.relay.spawn();
    scene.await_total(13).await;
    assert_eq!(scene.lines()[10..], [offer("S2", 0), deleted("S3"), offer("S1", 5)]);
}

#[tokio::test]
async fn resend_damage_and_loss_repeat_all_items() {
    let (scene, _node) = Scene::new(3).await;
    let relay = &scene.relay;
    let run = async |total| {
        let process = relay.spawn();
        scene.await_total(total).await;
        relay.expect(&["--resend", "shop"], 1, "another relay is using").await;
        process.kill();
    };
    run(3).await;
    relay.expect(&["--set-position", "shop=now"], 2, "--resend").await;
    relay.expect(&["--resend", "shop"], 0, "all items").await;
    run(6).await;
    let file = "data/stock-shop.jsonl";
    fs::write(relay.file(file), relay.read(file) + "[{\"sk").unwrap();
    run(9).await;
    fs::remove_dir_all(relay.file("data")).unwrap();
    run(12).await;
}

#[tokio::test]
async fn restore_and_pruned_feed_need_no_operator() {
    let (scene, node) = Scene::new(2).await;
    let (store, backup) = (&scene.store, scene.relay.file("store.backup"));
    pygmy_ok(&["backup", &backup, "--url", &store.url]).await;
    scene.sell(1, 5).await;
    scene.import(3..4, 100, 5).await;
    let process = scene.relay.spawn();
    scene.await_total(3).await;
    node.kill();
    fs::remove_dir_all(&store.data).unwrap();
    pygmy_ok(&["restore", "--single", "--data", store.data.to_str().unwrap(), &backup]).await;
    let _node = store.start().await;
    scene.await_total(5).await;
    assert_eq!(scene.lines()[3..], [deleted("S3"), offer("S1", 5)]);

    process.kill();
    pygmy_ok(&["policy", "set", "change_history=1", "--url", &store.url]).await;
    scene.write(Method::DELETE, "items/2", None).await;
    // The history is pruned in chunks of 1,024 changes.
    scene.import(10..1_110, 100, 5).await;
    scene.sell(1, 5).await;
    let _process = scene.relay.spawn();
    for line in [offer("S1", 0), deleted("S2"), offer("S10", 5)] {
        scene.await_line(line).await;
    }
}

#[tokio::test]
async fn transfer_reaches_receiver_with_locations() {
    let (scene, _node) = Scene::with(1, "locations = true").await;
    let _process = scene.relay.spawn();
    let at = |name: &str, units: u64| {
        // Nothing is bound, so each location has all of its units available.
        json!({ "location": name, "pooled": true, "on_hand": units, "available": units })
    };
    let mut line = offer("S1", 5);
    line["locations"] = json!([at("main", 5)]);
    scene.await_line(line.clone()).await;
    scene.write(Method::PUT, "policy/stock", Some(json!({ "commit_until_shipped": true }))).await;
    scene.write(Method::PUT, "locations/town", Some(json!({ "pooled": true }))).await;
    let lines = json!([{ "sku": "S1", "quantity": 2 }]);
    let transfer = json!({ "from": "main", "to": "town", "reference": "T", "lines": lines });
    scene.write(Method::POST, "transfers", Some(transfer)).await;
    line["locations"] = json!([at("main", 3), at("town", 2)]);
    scene.await_line(line).await;
}

#[tokio::test]
async fn each_text_hears_the_item_that_it_means() {
    let (scene, _node) = Scene::new(2).await;
    scene.patch(1, json!({ "sku": "LAMP", "codes": ["LAMP-2024", "036000291452"] })).await;
    let _process = scene.relay.spawn();
    scene.await_line(offer("LAMP-2024", 5)).await;
    scene.sell(1, 5).await;
    for text in ["LAMP", "LAMP-2024", "S1", "036000291452", "0036000291452"] {
        scene.await_line(offer(text, 0)).await;
    }
    let code = Some(json!({ "codes": ["LAMP-2024"] }));
    scene.write(Method::POST, "items/2/codes?take=true", code).await;
    scene.patch(1, json!({ "codes": null })).await;
    scene.await_line(deleted("0036000291452")).await;
    scene.await_line(offer("LAMP-2024", 5)).await;
}

//! A receiver of stock that subtracts its own sales, as Shopify, WooCommerce and Square do.

use http::Method;
use pygmy_harness::{http::Http, process::pygmy_ok, until};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use serde_json::{Value, json};

use super::stock::Scene;

const ITEMS: usize = 3;

/// Each message replaces its numbers, and each sale or cancellation changes them at once.
struct Shop<'a> {
    scene: &'a Scene,
    offered: [i64; ITEMS],
    applied_lines: usize,
    /// The item and the units of each order.
    orders: Vec<(usize, u64)>,
    /// Each is an order, its revision and its units.
    unsent: Vec<(usize, u64, u64)>,
}

fn lines(item: usize, quantity: u64) -> Value {
    json!([{ "sku": format!("S{}", item + 1), "quantity": quantity }])
}

impl<'a> Shop<'a> {
    fn new(scene: &'a Scene) -> Self {
        let (offered, applied_lines, orders, unsent) = Default::default();
        Self { scene, offered, applied_lines, orders, unsent }
    }

    fn receive(&mut self) {
        for line in self.scene.whole_lines().split_off(self.applied_lines) {
            let number: usize = line["sku"].as_str().unwrap()[1..].parse().unwrap();
            self.offered[number - 1] = line["available"].as_i64().unwrap();
            self.applied_lines += 1;
        }
    }

    /// Asks for the unit of the next order. A refusal is no reason not to sell it.
    async fn hold(&self, item: usize) {
        let (url, order) = (&self.scene.store.url, self.orders.len());
        let url = format!("{url}/v1/channel-orders/shop:{order}/hold");
        let body = json!({ "lines": lines(item, 1) });
        Http::new().send(Method::PUT, &url, Some(&body), None).await.unwrap();
    }

    fn sell(&mut self, item: usize) {
        self.receive();
        self.offered[item] -= 1;
        self.unsent.push((self.orders.len(), 1, 1));
        self.orders.push((item, 1));
    }

    fn cancel(&mut self, order: usize) {
        self.receive();
        if let Some((item, units @ 1..)) = self.orders.get_mut(order) {
            (self.offered[*item], *units) = (self.offered[*item] + 1, 0);
            self.unsent.push((order, 2, 0));
        }
    }

    async fn report(&mut self) {
        for (order, revision, units) in std::mem::take(&mut self.unsent) {
            let body = json!({ "revision": revision, "lines": lines(self.orders[order].0, units) });
            self.scene
                .write(Method::PUT, &format!("channel-orders/shop:{order}"), Some(body))
                .await;
        }
    }

    /// Waits until it has the newest state of each item, and compares the numbers.
    async fn assert_right(&mut self, kept_back: i64) {
        let page = Http::new().get(&format!("{}/v1/items", self.scene.store.url)).await.json();
        let items = page["items"].as_array().unwrap();
        until("the shop has the last change of each item", async || {
            let lines = self.scene.whole_lines();
            let has = |item: &Value| {
                lines
                    .iter()
                    .any(|line| line["index"] == item["version"] && line["sku"] == item["sku"])
            };
            items.iter().all(has).then_some(())
        })
        .await;
        self.receive();
        let right =
            items.iter().map(|item| (item["available"].as_i64().unwrap() - kept_back).max(0));
        assert_eq!(self.offered.to_vec(), Vec::from_iter(right));
    }
}

#[tokio::test]
async fn held_sale_is_corrected_after_restart() {
    let (scene, _node) = Scene::with(ITEMS as u64, "").await;
    let (process, mut shop) = (scene.relay.spawn(), Shop::new(&scene));
    scene.await_total(ITEMS).await;
    shop.hold(0).await;
    scene.await_total(ITEMS + 1).await;
    process.kill();
    shop.sell(0);
    shop.report().await;
    assert_eq!(shop.offered, [3, 5, 5]);
    let _process = scene.relay.spawn();
    shop.assert_right(0).await;
    assert_eq!(shop.offered, [4, 5, 5]);
}

#[tokio::test]
async fn random_sales_end_with_right_numbers() {
    for (seed, kept_back) in [(1, 0), (2, 2)] {
        let (scene, _node) = Scene::with(ITEMS as u64, &format!("keep_back = {kept_back}")).await;
        let (_process, mut shop) = (scene.relay.spawn(), Shop::new(&scene));
        let (mut random, mut delay) = (StdRng::seed_from_u64(seed), None);
        for step in 1..=120 {
            let item = random.random_range(0..ITEMS);
            match random.random_range(0..8) {
                0 => shop.sell(item),
                1 => {
                    shop.hold(item).await;
                    shop.sell(item);
                }
                2 | 3 => shop.cancel(random.random_range(0..=shop.orders.len())),
                4 => shop.report().await,
                5 if delay.take().is_none() => delay = Some(scene.shop.hold().await),
                6 => {
                    let (path, till) = (format!("channel-orders/till:{step}"), lines(item, 1));
                    scene
                        .write(Method::PUT, &path, Some(json!({ "revision": 1, "lines": till })))
                        .await;
                }
                _ => {
                    let delivery = json!({ "delta": 1, "reason": "received" });
                    scene
                        .write(Method::POST, &format!("items/{}/stock", item + 1), Some(delivery))
                        .await;
                }
            }
            if step % 10 == 0 {
                delay = None;
                shop.report().await;
                shop.assert_right(kept_back).await;
            }
        }
    }
}

#[tokio::test]
async fn stock_mode_needs_only_the_catalog() {
    let (scene, _node) = Scene::with(1, "").await;
    let (url, relay) = (&scene.store.url, &scene.relay);
    for scope in ["catalog", "admin"] {
        let token = pygmy_ok(&["token", "create", scope, "--scope", scope, "--url", url]).await;
        std::fs::write(relay.file(scope), token).unwrap();
    }
    let as_admin = ["--url", url, "--token-file", &relay.file("admin")];
    pygmy_ok(&[&["cluster", "settings", "--set", "require_token=true"][..], &as_admin].concat())
        .await;
    let with_token = format!("[relay]\ntoken_file = '{}'", relay.file("catalog"));
    std::fs::write(
        relay.file("relay.toml"),
        relay.read("relay.toml").replace("[relay]", &with_token),
    )
    .unwrap();
    let _process = relay.spawn();
    scene.await_total(1).await;
    pygmy_ok(&[&["buy", "1"][..], &as_admin].concat()).await;
    scene.await_total(2).await;
}

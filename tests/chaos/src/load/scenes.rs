//! The requests of each [`Plot`]. `check/scenes.rs` has the replies that they must get.

use std::time::Duration;

use http::Method;
use rand::RngExt;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::{OPERATION_TIMEOUT, stage::Stage};
use crate::{
    history::{ItemId, Plot, Scene},
    protocol::exported_movements,
};

/// The pause between two scenes, and between two polls.
const PAUSE: Duration = Duration::from_millis(100);

/// Plays a plot until the load ends, at least once.
pub(super) async fn run(stage: Stage, plot: Plot) -> Vec<Scene> {
    let mut scenes: Vec<Scene> = Vec::new();
    while scenes.is_empty() || !stage.shared.has_ended() {
        let item = stage.shared.scene_item.replace(stage.shared.scene_item.get() + 2);
        let units = stage.rng.borrow_mut().random_range(3..9);
        let spare = match plot {
            Plot::RecordedSales => 2,
            // With spare units, no lack of stock hides a second sale.
            Plot::LatePayment if stage.rng.borrow_mut().random() => 20,
            Plot::LateFacts => stage.rng.borrow_mut().random_range(0..2),
            _ => 0,
        };
        let scene = Scene { plot, item, units, spare, answers: Vec::new() };
        // The check reports a scene that ends early.
        play(&stage, &scene, scenes.first().unwrap_or(&scene)).await;
        scenes.push(Scene { answers: stage.answers.take(), ..scene });
        sleep(PAUSE.max(stage.shared.pause)).await;
    }
    scenes
}

async fn play(stage: &Stage, scene: &Scene, first: &Scene) -> Option<Value> {
    let &Scene { item, units, spare, .. } = scene;
    let created = create(stage, item, json!({"stock": units + spare})).await?;
    match scene.plot {
        Plot::Refunds => refunds(stage, item, units).await,
        Plot::RecordedSales => recorded_sales(stage, item, units).await,
        Plot::LatePayment => late_payment(stage, item, units).await,
        Plot::OwnNames => own_names(stage, item, first.item).await,
        Plot::Unshipping => unshipping(stage, item, units).await,
        Plot::Locations => locations(stage, item, units).await,
        Plot::ChannelOrder => channel_order(stage, item, units, first).await,
        Plot::LedgerSpan => ledger_span(stage, item, created["created_at"].as_str()?).await,
        Plot::LateFacts => {
            late_facts(stage, scene, created["created_at"].as_str()?, first.item).await
        }
    }
}

async fn create(stage: &Stage, item: ItemId, mut body: Value) -> Option<Value> {
    (body["title"], body["topic"]) = (json!("Prop"), json!("Scenes"));
    (body["sku"], body["price_cents"]) = (json!(format!("S{item}")), json!(1000));
    stage.write("create", Method::PUT, &format!("items/{item}"), &body).await
}

/// A body with one line, and with these other fields.
fn with_line(item: ItemId, units: i64, mut body: Value) -> Value {
    body["lines"] = json!([{"item": item, "quantity": units}]);
    body
}

async fn refunds(stage: &Stage, item: ItemId, units: i64) -> Option<Value> {
    let mut sale = with_line(item, units, json!({"shipping_cents": 500}));
    sale["lines"][0]["tax_cents"] = json!(190 * units);
    let order = format!("orders/{}", stage.post("sale", "orders", &sale).await?["id"]);
    let [cancel, refund] = ["cancel", "refund"].map(|action| format!("{order}/{action}"));
    stage.race("cancel", &cancel, &with_line(item, units - 1, json!({}))).await?;
    stage.race("refund shipping", &refund, &json!({"shipping": true})).await?;
    stage.post("refund last", &refund, &with_line(item, 1, json!({}))).await?;
    stage.post("cancel last", &cancel, &with_line(item, 1, json!({}))).await?;
    stage.get("order", &order).await
}

async fn recorded_sales(stage: &Stage, item: ItemId, units: i64) -> Option<Value> {
    let hold = |units| with_line(item, units, json!({"reference": format!("cart{item}")}));
    let older = stage.post("hold", "reservations", &hold(1)).await?;
    let newer = stage.post("hold", "reservations", &hold(units)).await?;
    let till = with_line(item, 2, json!({"already_sold": true, "handed_over": true}));
    let market = with_line(item, units - 2, json!({"already_sold": true}));
    let sold =
        tokio::join!(stage.post("sale", "orders", &till), stage.post("sale", "orders", &market));
    sold.0.and(sold.1)?;
    stage.get("short", &format!("reservations?reference=cart{item}&short=true")).await?;
    for hold in [newer, older] {
        stage.post("confirm", &format!("reservations/{}/confirm", hold["id"]), &json!({})).await?;
    }
    stage.post("sale", "orders", &till).await
}

async fn late_payment(stage: &Stage, item: ItemId, units: i64) -> Option<Value> {
    let cart = with_line(item, units, json!({"ttl_seconds": 1}));
    let hold = format!("reservations/{}", stage.post("hold", "reservations", &cart).await?["id"]);
    let dearer = json!({"price_cents": 1500});
    stage.write("patch", Method::PATCH, &format!("skus/S{item}"), &dearer).await?;
    let deadline = Instant::now() + OPERATION_TIMEOUT;
    while stage.peek(&hold).await?.json::<Value>().ok()?["status"] == "held" {
        (Instant::now() < deadline).then(|| sleep(PAUSE))?.await;
    }
    let late = json!({"after_expiry": true, "metadata": {"paid": "late"}});
    let (confirm, rival) = (format!("{hold}/confirm"), with_line(item, 1, json!({})));
    let sold =
        tokio::join!(stage.post("rival", "orders", &rival), stage.race("confirm", &confirm, &late));
    sold.0.and(sold.1)
}

/// It also reports the sale of the `first` scene again, which has been through all faults since.
async fn own_names(stage: &Stage, item: ItemId, first: ItemId) -> Option<Value> {
    let [sale, old_sale] = [item, first].map(|item| {
        with_line(item, 1, json!({"reference": format!("sale{item}"), "unique_reference": true}))
    });
    let (path, renamed) =
        (format!("skus/S{item}"), json!({"sku": format!("T{item}"), "price_cents": 1500}));
    let patch = || stage.write("patch", Method::PATCH, &path, &renamed);
    let patched = tokio::join!(patch(), patch());
    patched.0.and(patched.1)?;
    let sold = tokio::join!(stage.report("report", &sale), stage.report("report", &sale));
    sold.0.and(sold.1)?;
    stage.report("old report", &old_sale).await
}

async fn unshipping(stage: &Stage, item: ItemId, units: i64) -> Option<Value> {
    create(stage, item + 1, json!({"track_stock": false, "requires_shipping": true})).await?;
    let lines = json!([{"item": item, "quantity": units}, {"item": item + 1, "quantity": 1}]);
    let order = stage.post("sale", "orders", &json!({"lines": lines})).await?;
    let [ship, unship] =
        ["ship", "unship"].map(|action| format!("orders/{}/{action}", order["id"]));
    let shipped = stage.post("ship", &ship, &json!({})).await?;
    stage.race("unship", &unship, &json!({"shipment": shipped["shipments"][0]["index"]})).await?;
    stage.get("item", &format!("items/{item}")).await?;
    stage.post("ship again", &ship, &json!({})).await?;
    stage.get("item", &format!("items/{item}")).await
}

async fn ledger_span(stage: &Stage, item: ItemId, from: &str) -> Option<Value> {
    let count = json!({"set": 20, "reason": "count"});
    stage.post("count", &format!("items/{item}/stock"), &count).await?;
    let order = stage.post("sale", "orders", &with_line(item, 2, json!({}))).await?;
    let to =
        order["placed_at"].as_str()?.parse::<jiff::Timestamp>().ok()? + Duration::from_millis(1);
    let mut reply =
        stage.peek(&format!("export?what=ledger&format=csv&from={from}&to={to}")).await?;
    // The rows of other clients would fill the memory.
    let own = exported_movements(&reply.body)?.into_iter().filter(|row| row.item == item);
    let deltas: Vec<_> = own.map(|row| row.delta).collect();
    reply.body = json!({"deltas": deltas}).to_string().into();
    stage.record("export", &reply)
}

/// A till sells two units before a count and one after it. With a spare unit, the earlier sale is
/// also reported first. The times are derived from log time, because the clocks have faults.
async fn late_facts(
    stage: &Stage,
    scene: &Scene,
    created_at: &str,
    first: ItemId,
) -> Option<Value> {
    let &Scene { item, units, spare, .. } = scene;
    let created: jiff::Timestamp = created_at.parse().ok()?;
    let [sold_at, counted_at] = [2, 1].map(|ms| (created - Duration::from_millis(ms)).to_string());
    let named = |step: &str, item, units, mut body: Value| {
        body["reference"] = json!(format!("{step} {item}"));
        body["unique_reference"] = json!(true);
        with_line(item, units, body)
    };
    let book = async |step: &'static str, path: &str, units, body| {
        let body = named(step, item, units, body);
        let sent =
            tokio::join!(stage.upload("race", path, &body), stage.upload("race", path, &body));
        sent.0.and(sent.1)?;
        stage.upload(step, path, &body).await
    };
    let till = format!("till{item}");
    let sale = |at: &str| {
        json!({
            "already_sold": true, "handed_over": true, "channel": till, "happened_at": at,
        })
    };
    book("delivery", "deliveries", 10, json!({})).await?;
    let taken = book("sale", "orders", 1, sale(created_at)).await?;
    let mut late = [
        ("count", "counts", units + spare - 2, json!({"happened_at": counted_at})),
        ("early sale", "orders", 2, sale(&sold_at)),
    ];
    late.rotate_left(usize::from(spare > 0));
    for (step, path, units, body) in late {
        book(step, path, units, body).await?;
    }
    let path = format!("orders/{}/return", taken["order"]["id"]);
    book("return", &path, 1, json!({"restock": true})).await?;
    let credit = json!({"restock": true, "refund_cents": 700, "channel": till});
    book("credit", "returns", 1, credit).await?;
    stage.upload("old delivery", "deliveries", &named("delivery", first, 10, json!({}))).await?;
    stage.get("item", &format!("items/{item}")).await?;
    stage.get("report", &format!("sales?channel={till}&from={sold_at}")).await
}

/// Only this plot uses these locations, and its scenes do not overlap.
async fn locations(stage: &Stage, item: ItemId, units: i64) -> Option<Value> {
    set_pooled(stage, "town", true).await?;
    set_pooled(stage, "van", false).await?;
    let (path, reference) = (format!("items/{item}"), format!("note {item}"));
    let in_town =
        |units| with_line(item, units, json!({"location": "town", "reference": reference}));
    let [load, reload] = ["main", "town"]
        .map(|from| with_line(item, 2, json!({"from": from, "to": "van", "reference": reference})));
    stage.upload("delivery", "deliveries", &in_town(5)).await?;
    stage.race("race", "transfers", &load).await?;
    stage.upload("transfer", "transfers", &load).await?;
    stage.post("safety", "safety-stocks", &with_line(item, 1, json!({"location": "town"}))).await?;
    stage.get("item", &path).await?;
    stage.post("too many", "orders", &with_line(item, units + 3, json!({}))).await?;
    let sale = stage.post("sale", "orders", &with_line(item, units + 2, json!({}))).await?;
    let order = format!("orders/{}", sale["id"]);
    stage.post("promised", "transfers", &reload).await?;
    let till = json!({"already_sold": true, "handed_over": true, "location": "town"});
    stage.post("till", "orders", &with_line(item, 6, till)).await?;
    stage.get("item", &path).await?;
    stage.get("order", &order).await?;
    stage.upload("count", "counts", &in_town(2)).await?;
    stage.get("order", &order).await?;
    set_pooled(stage, "van", true).await?;
    stage.get("order", &order).await?;
    stage.post("ship", &format!("{order}/ship"), &json!({})).await?;
    stage.get("item", &path).await
}

/// The port ships two units before their transfer is entered, and one comes back. It also repeats
/// the last report of the `first` scene, which an earlier version may have booked.
async fn channel_order(stage: &Stage, item: ItemId, units: i64, first: &Scene) -> Option<Value> {
    set_pooled(stage, "port", true).await?;
    let report = async |step: &'static str, (item, units): (ItemId, i64), revision: usize| {
        let (shipped, restocked) = [(0, 0), (2, 0), (2, 1)][revision - 1];
        let body = json!({"revision": revision, "lines": [{
            "sku": format!("S{item}"), "quantity": units, "shipped": shipped,
            "restocked": restocked, "location": "port",
        }]});
        stage.write(step, Method::PUT, &format!("channel-orders/web{item}"), &body).await
    };
    let (own, cart) =
        ((item, units), json!({"lines": [{"sku": format!("S{item}"), "quantity": units}]}));
    stage.write("hold", Method::PUT, &format!("channel-orders/web{item}/hold"), &cart).await?;
    stage.post("rival", "orders", &with_line(item, 1, json!({}))).await?;
    let sent = tokio::join!(report("race", own, 2), report("race", own, 2));
    sent.0.and(sent.1)?;
    report("overtaken", own, 1).await?;
    let transfer =
        json!({"from": "main", "to": "port", "reference": "late", "already_moved": true});
    stage.upload("transfer", "transfers", &with_line(item, 2, transfer)).await?;
    report("return", own, 3).await?;
    report("old report", (first.item, first.units), 3).await?;
    stage.get("item", &format!("items/{item}")).await
}

/// Returns when the change has reached all items.
async fn set_pooled(stage: &Stage, name: &str, pooled: bool) -> Option<()> {
    let path = format!("locations/{name}");
    stage.write("location", Method::PUT, &path, &json!({"pooled": pooled})).await?;
    let deadline = Instant::now() + OPERATION_TIMEOUT;
    loop {
        let all = stage.peek("locations").await?.json::<Value>().ok()?;
        if all["locations"].as_array()?.iter().all(|one| one["pending"].is_null()) {
            return Some(());
        }
        (Instant::now() < deadline).then(|| sleep(PAUSE))?.await;
    }
}

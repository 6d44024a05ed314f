//! Compares the content of a store with the replies of a release.

use std::collections::BTreeMap;

use pygmy_harness::{cluster::Cluster, process::pygmy_ok, until};
use serde_json::Value;

use super::release::Release;

/// Reads everything in `expected/` again and compares it.
pub(crate) async fn expect_content(cluster: &Cluster, release: &Release) {
    let lists = [
        ("items", "/v1/items", "items"),
        ("orders", "/v1/orders", "orders"),
        ("reservations", "/v1/reservations", "reservations"),
        ("ledger-4", "/v1/items/4/ledger", "rows"),
    ];
    for (name, path, field) in lists {
        let found = read_list(cluster, path, field).await;
        let expected = if name == "items" { raised_items(release) } else { release.expected(name) };
        expect_contains(&found, &expected, &format!("{}: {path}", release.name));
    }
    let documents = [
        ("policy", "/v1/policy"),
        ("prices-1", "/v1/items/1/prices"),
        ("changes", "/v1/changes?limit=1000&after=0"),
    ];
    for (name, path) in documents {
        let found = read(cluster, path).await;
        expect_contains(&found, &release.expected(name), &format!("{}: {path}", release.name));
    }
    if let Some(journal) = release.expected_if_any("journal") {
        let found = read_list(cluster, "/v1/journal", "rows").await;
        expect_contains(&found, &journal, &format!("{}: /v1/journal", release.name));
    }
    if let Some(settings) = release.expected_if_any("settings") {
        let found = read(cluster, "/v1/cluster/settings").await;
        expect_contains(&found, &settings, &format!("{}: /v1/cluster/settings", release.name));
    }
    if let Some(Value::Object(reads)) = release.expected_if_any("reads") {
        for (path, expected) in reads {
            let mut replies = [read(cluster, &path).await, expected];
            if path.starts_with("/v1/sales") {
                replies.iter_mut().for_each(join_locations);
            }
            expect_contains(&replies[0], &replies[1], &format!("{}: {path}", release.name));
        }
    }
    if let Some(tokens) = release.expected_if_any("tokens") {
        // The secret in a node's configuration has the scope `admin`.
        let (config, url) = (cluster.config("node1"), cluster.node("node1", ""));
        let list = ["token", "list", "--json", "--config", config.to_str().unwrap(), "--url", &url];
        let found = serde_json::from_str(&pygmy_ok(&list).await).unwrap();
        expect_contains(&found, &tokens, &format!("{}: /v1/tokens", release.name));
    }
}

/// Adds up the rows of a report of sales that differ only in their location. A release has counted
/// units where their order was placed, and they now count where they have left.
fn join_locations(report: &mut Value) {
    let mut sums = BTreeMap::<String, i64>::new();
    for row in report["rows"].as_array().unwrap() {
        for (field, value) in row.as_object().unwrap() {
            let name = format!("{} {} {field}", row["channel"], row["currency"]);
            if let Some(number) = value.as_i64().filter(|_| field != "currency_decimals") {
                *sums.entry(name).or_default() += number;
            }
        }
    }
    report["rows"] = serde_json::to_value(sums).unwrap();
}

/// The items of a release after the raise to level 16. The van of `bcdcb34` has sold 2 shirts that
/// its books lack, and such a shelf now lowers the offer, which is a change of the item.
fn raised_items(release: &Release) -> Value {
    let mut items = release.expected("items");
    if release.name == "bcdcb34.tar.zst" {
        let shirt = items.as_array_mut().unwrap().iter_mut().find(|item| item["sku"] == "SHIRT-M");
        let shirt = shirt.and_then(Value::as_object_mut).unwrap();
        shirt["available"] = (shirt["available"].as_u64().unwrap() - 2).into();
        shirt.retain(|field, _| !["updated_at", "version"].contains(&field.as_str()));
    }
    items
}

/// Repeats each request that had an idempotency key. The reply must be the original order.
pub(crate) async fn expect_keys_replay(cluster: &Cluster, release: &Release) {
    let orders = release.expected("orders");
    let keys = release.expected("keys");
    let keys = keys.as_object().unwrap();
    assert!(!keys.is_empty());
    for (key, request) in keys {
        let url = cluster.facade("/v1/orders");
        let reply = cluster.http.post(&url, &request["body"], Some(key)).await;
        assert_eq!(request["status"], reply.status, "{key}: {reply:?}");
        assert_eq!(reply.header("idempotent-replayed"), "true", "{key}: {reply:?}");
        let order = usize::try_from(request["order"].as_u64().unwrap()).unwrap();
        expect_contains(
            &reply.json(),
            &as_placed(&orders[order - 1]),
            &format!("{}: {key}", release.name),
        );
    }
}

/// Repeats the other writes with a key. A key is recognized by the hash of the encoded command, and
/// answered from the stored outcome, so this holds the formats of both.
pub(crate) async fn expect_writes_replay(cluster: &Cluster, release: &Release) {
    let Some(Value::Object(writes)) = release.expected_if_any("writes") else { return };
    for (key, write) in writes {
        let (method, path) = write["request"].as_str().unwrap().split_once(' ').unwrap();
        let (url, body) = (cluster.facade(path), Some(&write["body"]).filter(|it| !it.is_null()));
        let reply = cluster.http.send(method.parse().unwrap(), &url, body, Some(&key)).await;
        let (reply, place) = (reply.unwrap(), format!("{}: {method} {path}", release.name));
        assert_eq!(write["status"], reply.status, "{place}: {reply:?}");
        assert_eq!(reply.header("idempotent-replayed"), "true", "{place}: {reply:?}");
        if !write["reply"].is_null() {
            expect_contains(&reply.json(), &write["reply"], &place);
        }
    }
}

/// An order without the fields that its later changes have set.
fn as_placed(order: &Value) -> Value {
    const CHANGED: [&str; 13] = [
        "returns",
        "returned",
        "refunded_cents",
        "version",
        "status",
        "fulfillment",
        "backordered",
        "shipments",
        "shipped",
        "to_ship",
        "cancelled_at",
        "cancel_refund_cents",
        "cancel_tax_cents",
    ];
    // Orders have a version from feature level 8 on. Earlier ones with keys have only returns.
    let changed: &[&str] = match order.get("version") {
        Some(version) if *version == order["index"] => &[],
        Some(_) => &CHANGED[..],
        None => &CHANGED[..3],
    };
    let remove = |value: &mut Value| {
        value.as_object_mut().unwrap().retain(|name, _| !changed.contains(&name.as_str()));
    };
    let mut order = order.clone();
    remove(&mut order);
    order["lines"].as_array_mut().unwrap().iter_mut().for_each(remove);
    order
}

async fn read(cluster: &Cluster, path: &str) -> Value {
    let reply = until("a read ends within its deadline", async || {
        Some(cluster.http.get(&cluster.facade(path)).await).filter(|reply| reply.status != 504)
    })
    .await;
    assert_eq!(reply.status, 200, "GET {path}: {reply:?}");
    reply.json()
}

/// Reads all pages of a list.
async fn read_list(cluster: &Cluster, path: &str, field: &str) -> Value {
    let mut rows = Vec::new();
    let mut cursor = String::new();
    loop {
        let mut page = read(cluster, &format!("{path}?limit=1000{cursor}")).await;
        rows.append(page[field].as_array_mut().unwrap());
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return Value::Array(rows),
        }
    }
}

/// Checks that a value contains the expected one. Objects may have further fields, because later
/// versions add some.
fn expect_contains(found: &Value, expected: &Value, place: &str) {
    match (found, expected) {
        (Value::Object(found), Value::Object(expected)) => {
            for (field, expected) in expected {
                let place = format!("{place} {field}");
                let found = found.get(field).unwrap_or_else(|| panic!("{place} is missing"));
                expect_contains(found, expected, &place);
            }
        }
        (Value::Array(found), Value::Array(expected)) => {
            assert_eq!(found.len(), expected.len(), "the length of {place}");
            for (row, (found, expected)) in found.iter().zip(expected).enumerate() {
                expect_contains(found, expected, &format!("{place} [{row}]"));
            }
        }
        // The first sentence of a warning says what has happened. Its remedy follows the version.
        (Value::String(found), Value::String(expected))
            if place.contains(" advice [") || place.contains(" notes [") =>
        {
            assert_eq!(first_sentence(found), first_sentence(expected), "{place}");
        }
        _ => {
            let (found, expected) = (without_zeros(found), without_zeros(expected));
            assert_eq!(found, expected, "{place}, as found and as expected");
        }
    }
}

/// Without its full stop.
fn first_sentence(text: &str) -> &str {
    text.split_once(". ").map_or(text, |(first, _)| first).trim_end_matches('.')
}

/// Removes the zeros at the end of a time with fractions of a second. Version 1 left them out.
fn without_zeros(value: &Value) -> Value {
    match value.as_str().and_then(|text| text.strip_suffix('Z')?.rsplit_once('.')) {
        Some((seconds, fraction)) if seconds.contains('T') => {
            let time = format!("{seconds}.{}", fraction.trim_end_matches('0'));
            Value::String(format!("{}Z", time.trim_end_matches('.')))
        }
        _ => value.clone(),
    }
}

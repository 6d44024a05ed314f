//! Creating, patching and deleting items, and their price history.

use http::header::{CONTENT_TYPE, ETAG, LOCATION};
use pygmy_client::api::{
    METADATA_ENTRIES_MAX, METADATA_KEY_BYTES_MAX, METADATA_VALUE_BYTES_MAX, WriteOutcome,
};
use pygmy_http::problem::Code;
use pygmy_storage::model::{Command, PlaceOrderLine, Reserve};
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TIMEOUT, TestRequest, buy, get, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn patch(path: &str, body: &Value) -> TestRequest {
    request("PATCH", path)
        .header(CONTENT_TYPE.as_str(), "application/merge-patch+json")
        .body(body.to_string())
}

fn new(title: &str) -> Value {
    json!({ "title": title, "topic": "C", "price_cents": 250, "stock": 4 })
}

#[tokio::test]
async fn item_number_is_never_reused() {
    let store = Store::start().await;
    let reply = store.send(post("/v1/items", &new("T")).key("k")).await;
    assert_eq!((reply.status.as_u16(), reply.header(LOCATION.as_str())), (201, "/v1/items/4"));
    assert_eq!(reply.header(ETAG.as_str()), format!("\"{}\"", reply.index()));
    let created = reply.json();
    assert_eq!((&created["id"], &created["stock"]), (&json!(4), &json!(4)));
    assert_eq!(store.item(4).await, created);
    let ledger = store.get("/v1/items/4/ledger").await.json();
    assert_eq!(ledger["rows"][0]["reason"], "received");

    let again = store.send(post("/v1/items", &new("T")).key("k")).await;
    assert!(again.replayed() && again.status == 201, "{again:?}");
    assert_eq!((again.json(), again.header(LOCATION.as_str())), (created, "/v1/items/4"));
    let other = store.send(post("/v1/items", &new("U")).key("k")).await;
    other.problem(Code::IdempotencyKeyReused, NOT_APPLIED);

    assert_eq!(store.send(request("DELETE", "/v1/items/4")).await.status, 204);
    let no_stock = json!({ "title": "U", "topic": "C", "price_cents": 0 });
    let reply = store.send(post("/v1/items", &no_stock)).await.json();
    assert_eq!((&reply["id"], &reply["stock"]), (&json!(5), &json!(0)), "4 was deleted");
}

#[tokio::test]
async fn patch_changes_named_attributes_only() {
    let store = Store::start().await;
    let before = store.item(1).await;
    let reply = store.send(patch("/v1/items/1", &json!({ "price_cents": 120 }))).await;
    let mut expected = before.clone();
    expected["price_cents"] = json!(120);
    expected["version"] = json!(reply.index());
    expected["updated_at"] = reply.json()["updated_at"].clone();
    assert_eq!((reply.status.as_u16(), reply.json()), (200, expected.clone()));
    assert_eq!(reply.header(ETAG.as_str()), format!("\"{}\"", reply.index()));
    assert_eq!(store.item(1).await, expected);

    // Without a new value the version stays, and the reply never says that the item was created.
    for (id, body) in [(1, json!({ "price_cents": 120 })), (2, json!({}))] {
        let before = store.item(id).await;
        let reply = store.send(patch(&format!("/v1/items/{id}"), &body)).await;
        assert_eq!((reply.status.as_u16(), reply.header(LOCATION.as_str())), (200, ""));
        assert_eq!(reply.json(), before);
        assert_eq!(reply.header(ETAG.as_str()), format!("\"{}\"", before["version"]));
    }
    // The media type of a patch may also be that of JSON.
    let body = json!({ "title": "New", "topic": "Z" });
    let reply = store.send(request("PATCH", "/v1/items/1").json(&body.to_string())).await;
    assert_eq!((&reply.json()["title"], &reply.json()["topic"]), (&json!("New"), &json!("Z")));
    let found = store.get("/v1/items?topic=Z").await.json();
    assert_eq!(found["items"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn sku_finds_its_item() {
    let store = Store::start().await;
    let found = async |sku: &str| {
        let page = store.get(&format!("/v1/items?sku={sku}")).await.json();
        let items = page["items"].as_array().unwrap();
        items.iter().map(|item| item["id"].as_u64().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(store.item(1).await.get("sku"), None);
    let mut body = new("T");
    body["sku"] = json!("RR-1");
    let created = store.send(post("/v1/items", &body)).await;
    assert_eq!((created.status.as_u16(), &created.json()["sku"]), (201, &json!("RR-1")));
    assert_eq!((found("RR-1").await, found("rr-1").await), (vec![4], vec![]));
    let other_topic = store.get("/v1/items?sku=RR-1&topic=A").await.json();
    assert_eq!(other_topic["items"], json!([]));

    // A client that does not know the field replaces the item: the SKU stays.
    for sku in [json!({}), json!({ "sku": null })] {
        let mut body = new("U");
        body.as_object_mut().unwrap().extend(sku.as_object().unwrap().clone());
        assert_eq!(store.send(put("/v1/items/4", &body)).await.json()["sku"], "RR-1");
    }
    for request in [
        post("/v1/items", &body),
        put("/v1/items/2", &body),
        patch("/v1/items/2", &json!({ "sku": "RR-1" })),
    ] {
        let problem = store.send(request).await.problem(Code::SkuTaken, NOT_APPLIED);
        assert_eq!((problem.status, problem.item), (409, Some(4)));
    }
    let empty = store.send(patch("/v1/items/2", &json!({ "sku": "" }))).await;
    assert_eq!(empty.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/sku");

    let removed = store.send(patch("/v1/items/4", &json!({ "sku": null }))).await;
    assert_eq!((removed.status.as_u16(), removed.json().get("sku")), (200, None));
    assert_eq!(store.send(put("/v1/items/2?take=true", &body)).await.status, 200);
    assert_eq!(found("RR-1").await, [2]);
}

#[tokio::test]
async fn deleted_item_stays_in_its_orders() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 2)).await.status, 201);
    let order = store.get("/v1/orders/1").await.json();
    let reply = store.send(request("DELETE", "/v1/items/1").key("gone")).await;
    assert_eq!((reply.status.as_u16(), reply.body.len()), (204, 0));
    let index = reply.index();
    store.get("/v1/items/1").await.problem(Code::NotFound, None);
    assert_eq!(store.get("/v1/orders/1").await.json(), order);
    // The remaining stock is removed with a movement of its own.
    let rows = store.get("/v1/items/1/ledger").await.json();
    assert_eq!(
        (&rows["rows"][0]["delta"], &rows["rows"][0]["reason"]),
        (&json!(-8), &json!("deleted"))
    );
    let again = store.send(request("DELETE", "/v1/items/1").key("gone")).await;
    assert!(again.replayed() && again.status == 204 && again.index() == index, "{again:?}");
    let problem =
        store.send(request("DELETE", "/v1/items/1")).await.problem(Code::NotFound, NOT_APPLIED);
    assert_eq!(problem.item, Some(1));
    let patched = store.send(patch("/v1/items/1", &json!({}))).await;
    patched.problem(Code::NotFound, NOT_APPLIED);
}

#[tokio::test]
async fn reserved_item_cannot_be_deleted() {
    let store = Store::start().await;
    let reserve = Command::Reserve(Reserve {
        lines: vec![PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() }],
        ttl_ms: 3_600_000,
        ..Reserve::default()
    });
    store.node.write(None, reserve, TIMEOUT).await.unwrap();
    let reply = store.send(request("DELETE", "/v1/items/1")).await;
    assert_eq!(reply.problem(Code::WrongState, NOT_APPLIED).item, Some(1));
    assert_eq!(store.item(1).await["reserved"], 1);
    let release = Command::ReleaseReservation { id: 1 };
    store.node.write(None, release, TIMEOUT).await.unwrap();
    assert_eq!(store.send(request("DELETE", "/v1/items/1")).await.status, 204);
}

#[tokio::test]
async fn outdated_version_refuses_patch_and_deletion() {
    let store = Store::start().await;
    let version = store.item(1).await["version"].as_u64().unwrap();
    let ways: [fn() -> TestRequest; 2] =
        [|| patch("/v1/items/1", &json!({ "title": "N" })), || request("DELETE", "/v1/items/1")];
    for way in ways {
        let before = store.contents().await;
        let reply = store.send(way().header("if-match", format!("\"{}\"", version - 1))).await;
        let problem = reply.problem(Code::VersionMismatch, NOT_APPLIED);
        assert_eq!(problem.current_version, Some(version));
        let creating = store.send(way().header("if-none-match", "*")).await;
        creating.problem(Code::Malformed, NOT_APPLIED);
        assert_eq!(store.contents().await, before);
    }
    let reply = store.send(ways[0]().header("if-match", format!("\"{version}\""))).await;
    let tag = reply.header(ETAG.as_str()).to_owned();
    assert_eq!(reply.status, 200);
    assert_eq!(store.send(ways[1]().header("if-match", tag)).await.status, 204);
}

#[tokio::test]
async fn invalid_item_is_refused_with_its_places() {
    let store = Store::start().await;
    let long = "x".repeat(1001);
    let most = 1_000_000_000_000_u64;
    let before = store.position();
    for (way, body, code, at) in [
        ("POST", json!({ "topic": "A", "price_cents": 1 }), Code::Malformed, &[""][..]),
        ("POST", json!({ "id": 7 }), Code::Malformed, &["/id"]),
        (
            "POST",
            json!({ "title": "", "topic": "", "price_cents": most + 1, "stock": most + 1 }),
            Code::Invalid,
            &["/title", "/topic", "/price_cents", "/stock"],
        ),
        ("PATCH", json!([]), Code::Malformed, &[""]),
        ("PATCH", json!({ "title": null }), Code::Malformed, &["/title"]),
        ("PATCH", json!({ "topic": null }), Code::Malformed, &["/topic"]),
        ("PATCH", json!({ "price_cents": null }), Code::Malformed, &["/price_cents"]),
        ("PATCH", json!({ "price_cents": -1 }), Code::Malformed, &["/price_cents"]),
        ("PATCH", json!({ "stock": 5 }), Code::Invalid, &["/stock"]),
        ("PATCH", json!({ "title": long, "topic": "a\tb" }), Code::Invalid, &["/title", "/topic"]),
        ("PATCH", json!({ "price_cents": most + 1 }), Code::Invalid, &["/price_cents"]),
    ] {
        let request = match way {
            "POST" => post("/v1/items", &body),
            _ => patch("/v1/items/1", &body),
        };
        let problem = store.send(request).await.problem(code, NOT_APPLIED);
        let places: Vec<_> = problem.errors.iter().map(|error| error.pointer.as_str()).collect();
        assert_eq!(places, at, "{way} {body}");
    }
    for (request, kind) in [
        (request("PATCH", "/v1/items/1"), "application/json-patch+json"),
        (request("POST", "/v1/items"), "application/merge-patch+json"),
    ] {
        let request = request.header(CONTENT_TYPE.as_str(), kind).body("{}");
        store.send(request).await.problem(Code::UnsupportedMediaType, NOT_APPLIED);
    }
    assert_eq!(store.position(), before, "the log has no new entry");
    let largest = json!({
        "title": "x".repeat(1000), "topic": "x".repeat(200), "price_cents": most, "stock": most,
    });
    assert_eq!(store.send(post("/v1/items", &largest)).await.status, 201);
}

#[tokio::test]
async fn price_history_lists_each_price() {
    let store = Store::start().await;
    let created = store.item(1).await["created_at"].clone();
    let alone = store.get("/v1/items/1/prices").await;
    let price = json!({ "price_cents": 100, "from": created, "to": null });
    assert_eq!(alone.json(), json!({ "prices": [price], "lowest_30_days_cents": 100 }));

    let cheaper = store.send(patch("/v1/items/1", &json!({ "price_cents": 80 }))).await.json();
    let item = json!({ "title": "T", "topic": "A", "price_cents": 130 });
    let dearer = store.send(put("/v1/items/1", &item)).await.json();
    let (second, third) = (&cheaper["updated_at"], &dearer["updated_at"]);
    let reply = store.get("/v1/items/1/prices?consistency=stale").await;
    assert_eq!(
        reply.json(),
        json!({
            "prices": [
                { "price_cents": 100, "from": created, "to": second },
                { "price_cents": 80, "from": second, "to": third },
                { "price_cents": 130, "from": third, "to": null },
            ],
            "lowest_30_days_cents": 80,
        })
    );
    let missing = store.get("/v1/items/99/prices").await.problem(Code::NotFound, None);
    assert_eq!(missing.item, Some(99));
    store.send(get("/v1/items/1/prices?limit=1")).await.problem(Code::Malformed, None);
}

#[tokio::test]
async fn patch_merges_metadata_and_put_keeps_it() {
    let store = Store::start().await;
    assert_eq!(store.item(1).await.get("metadata"), None);
    let mut body = new("T");
    body["metadata"] = json!({ "colour": "red", "size": "M" });
    let created = store.send(post("/v1/items", &body)).await;
    assert_eq!((created.status.as_u16(), &created.json()["metadata"]), (201, &body["metadata"]));

    let change = json!({ "metadata": { "size": null, "brand": "" } });
    let patched = store.send(patch("/v1/items/4", &change)).await.json();
    assert_eq!(patched["metadata"], json!({ "brand": "", "colour": "red" }));
    let replaced = store.send(put("/v1/items/4", &new("U"))).await.json();
    assert_eq!(replaced["metadata"], patched["metadata"], "a client that does not know the field");
    let removed = store.send(patch("/v1/items/4", &json!({ "metadata": null }))).await.json();
    assert_eq!(removed.get("metadata"), None);

    let many = |count: usize| -> Value {
        let entries = (0..count).map(|n| (format!("key {n}"), json!("v")));
        json!({ "metadata": entries.collect::<serde_json::Map<_, _>>() })
    };
    assert_eq!(store.send(patch("/v1/items/1", &many(METADATA_ENTRIES_MAX))).await.status, 200);
    for (wrong, place) in [
        (json!({ "metadata": { "one more": "v" } }), "/metadata"),
        (many(2 * METADATA_ENTRIES_MAX + 1), "/metadata"),
        (json!({ "metadata": { "": "v" } }), "/metadata"),
        (json!({ "metadata": { "k".repeat(METADATA_KEY_BYTES_MAX + 1): "v" } }), "/metadata"),
        (
            json!({ "metadata": { "a/b": "v".repeat(METADATA_VALUE_BYTES_MAX + 1) } }),
            "/metadata/a~1b",
        ),
    ] {
        let problem = store.send(patch("/v1/items/1", &wrong)).await;
        let problem = problem.problem(Code::Invalid, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, place, "{wrong}");
    }
    for wrong in [json!({ "metadata": { "a": 1 } }), json!({ "metadata": ["a"] })] {
        let reply = store.send(patch("/v1/items/1", &wrong)).await;
        reply.problem(Code::Malformed, NOT_APPLIED);
    }
    let twice = r#"{"metadata":{"a":"1","a":"2"}}"#;
    let reply = store.send(request("PATCH", "/v1/items/1").json(twice)).await;
    reply.problem(Code::Malformed, NOT_APPLIED);
}

#[tokio::test]
async fn page_of_items_bounds_metadata() {
    let store = Store::start().await;
    let value = "v".repeat(METADATA_VALUE_BYTES_MAX);
    let metadata: Value = (0..8).map(|n| (n.to_string(), json!(value))).collect();
    let count = 250;
    for id in 1..=count {
        let item = json!({ "title": "T", "topic": "A", "price_cents": 1, "metadata": metadata });
        store.send(put(&format!("/v1/items/{id}"), &item)).await;
    }
    let (mut ids, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = store.get(&format!("/v1/items?limit=1000{cursor}")).await;
        assert!(page.body.len() < 1 << 20, "{} bytes", page.body.len());
        let page = page.json();
        ids.extend(page["items"].as_array().unwrap().iter().map(|item| item["id"].clone()));
        match page["next_cursor"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => break,
        }
    }
    assert_eq!(ids, (1..=count).map(|id| json!(id)).collect::<Vec<_>>());
}

#[tokio::test]
async fn item_is_sent_back_as_it_was_read() {
    let store = Store::start().await;
    let all = json!({
        "title": "T", "topic": "A", "price_cents": 100, "stock": 5, "sku": "RR-1",
        "metadata": { "colour": "red" }, "backorder_limit": 9,
    });
    store.send(put("/v1/items/1", &all)).await;
    store.send(buy(1, 7)).await;
    let read = store.item(1).await;
    assert_eq!((&read["stock"], &read["backordered"]), (&json!(0), &json!(2)));
    for send_back in [put, patch] {
        let read = store.item(1).await;
        let reply = store.send(send_back("/v1/items/1", &read)).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        let mut item = reply.json();
        for name in ["version", "updated_at"] {
            item[name] = read[name].clone();
        }
        assert_eq!(item, read);
    }

    // After a sale, the stock that was read is not the current one.
    let mut read = store.item(2).await;
    store.send(buy(2, 1)).await;
    read["title"] = json!("New");
    let current = store.item(2).await["version"].as_u64();
    let exists = put("/v1/items/2", &read).header("if-match", "*");
    for request in [put("/v1/items/2", &read), patch("/v1/items/2", &read), exists] {
        let problem = store.send(request).await.problem(Code::VersionMismatch, NOT_APPLIED);
        assert_eq!(problem.current_version, current);
    }
    let other = store.send(put("/v1/items/3", &read)).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(other.errors[0].pointer, "/id");
    let blind = store.send(patch("/v1/items/2", &json!({ "stock": 1 }))).await;
    assert_eq!(blind.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/stock");
    let known = json!({ "stock": 4, "version": current });
    assert_eq!(store.send(patch("/v1/items/2", &known)).await.json()["stock"], 4);
}

#[tokio::test]
async fn items_with_few_units_are_listed() {
    let store = Store::start().await;
    let ids = async |query: &str| -> Vec<Value> {
        let page = store.get(&format!("/v1/items?{query}")).await.json();
        page["items"].as_array().unwrap().iter().map(|item| item["id"].clone()).collect()
    };
    assert_eq!(ids("available_below=10").await, [2, 3]);
    assert_eq!(ids("available_below=11&topic=A&sort=-price").await, [2, 1]);
    assert_eq!(ids("available_below=1&in_stock=true").await, [0; 0]);
    for wrong in ["0", "-1", "few"] {
        let reply = store.get(&format!("/v1/items?available_below={wrong}")).await;
        assert_eq!(reply.problem(Code::Malformed, None).errors[0].pointer, "available_below");
    }
}

#[tokio::test]
async fn reduced_price_has_the_lowest_price_before() {
    let store = Store::start().await;
    store.send(patch("/v1/items/1", &json!({ "price_cents": 80 }))).await;
    let prices = store.get("/v1/items/1/prices").await.json();
    let lowest = (&prices["lowest_30_days_cents"], &prices["lowest_before_reduction_cents"]);
    assert_eq!(lowest, (&json!(80), &json!(100)));
}

//! A shop creates many items in one call.

use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{NOT_APPLIED, assert_consistent, clothes},
    facts::table,
    shipping::{ok, units},
    shops::{secured, token},
};
use crate::fixtures::store::{TestRequest, get, post};

fn item(sku: Option<&str>, title: &str, codes: &[&str]) -> Value {
    json!({
        "sku": sku, "title": title, "topic": "T", "price_cents": 1, "stock": 3, "codes": codes,
    })
}

fn batch(items: &[Value]) -> TestRequest {
    post("/v1/items/batch", &json!({ "items": items }))
}

#[tokio::test]
async fn batch_decides_each_item_and_changes_none() {
    let open = clothes().await;
    let shop = token(&open, json!({ "name": "north", "shop": true })).await;
    let store = secured(&open);
    let items = [
        item(Some("BAD"), "", &[]),
        item(Some("NEW"), "New", &["code"]),
        item(Some("M"), "Other", &[]),
        item(Some("code"), "Other", &[]),
        item(Some("THIEF"), "Other", &["L"]),
        item(None, "Nameless", &[]),
    ];
    let keyed = || shop(batch(&items).header("idempotency-key", "k"));
    let first = ok(&store, keyed()).await;
    assert_eq!(
        table(&first["results"], "status"),
        ["refused", "created", "exists", "exists", "refused", "refused"]
    );
    assert_eq!(first["results"][3]["item"], first["results"][1]["item"]);
    assert!(first["results"][0]["detail"].as_str().unwrap().contains("title"), "{first}");
    assert_eq!(ok(&store, keyed()).await, first);
    assert_eq!(ok(&store, shop(batch(&items))).await["results"][1]["status"], "exists");
    assert_eq!(units(&open, 1).await, [10, 0, 0, 10]);

    let other = shop(batch(&items[2..3]).header("idempotency-key", "k"));
    store.send(other).await.problem(Code::IdempotencyKeyReused, NOT_APPLIED);
    let too_many = vec![items[1].clone(); 1001];
    store.send(shop(batch(&too_many))).await.problem(Code::Invalid, NOT_APPLIED);
    assert_eq!(ok(&store, shop(batch(&[]))).await["results"], json!([]));
    assert_consistent(&store);
}

#[tokio::test]
async fn malformed_item_stops_no_other() {
    let store = clothes().await;
    let mut oversold = item(Some("OVERSOLD"), "Oversold", &[]);
    oversold["stock"] = json!(-1);
    let items = [oversold, json!({ "sku": "BARE" }), json!([]), item(Some("NEW"), "New", &[])];
    let results = ok(&store, batch(&items)).await["results"].take();
    assert_eq!(
        table(&results, "sku status"),
        ["OVERSOLD refused", "BARE refused", " refused", "NEW created"]
    );
    assert!(results[0]["detail"].as_str().unwrap().contains("/stock"), "{results}");
}

#[tokio::test]
async fn sku_in_other_capitals_gets_no_second_stock() {
    let store = clothes().await;
    let items = ["Lamp-Red", "LAMP-RED"].map(|sku| item(Some(sku), "Lamp", &[]));
    let results = ok(&store, batch(&items)).await["results"].take();
    assert_eq!(table(&results, "status"), ["created", "refused"]);
    assert_eq!(results[1]["item"], results[0]["item"]);
    assert!(results[1]["detail"].as_str().unwrap().contains("\"Lamp-Red\""), "{results}");
    let refused = store.send(post("/v1/items", &items[1])).await.json();
    assert_eq!([&refused["code"], &refused["item"]], [&json!("sku_taken"), &results[0]["item"]]);

    let lines = ok(&store, get("/v1/stock?skus=LAMP-RED,Lamp-Red,NONE")).await["items"].take();
    assert_eq!(lines[0]["other_capitals"], json!(["Lamp-Red"]));
    assert_eq!([1, 2].map(|line| lines[line].get("other_capitals")), [None; 2]);

    ok(&store, post("/v1/items?take=true", &items[1])).await;
    let lines = ok(&store, get("/v1/stock?skus=lamp-red")).await["items"].take();
    assert_eq!(lines[0]["other_capitals"], json!(["LAMP-RED", "Lamp-Red"]));
    assert_consistent(&store);
}

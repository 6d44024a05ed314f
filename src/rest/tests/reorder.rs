//! The reorder point of an item, in requests and in files.

use pygmy_client::api::AMOUNT_MAX;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, post, put, request};

async fn patch(store: &Store, units: Value) -> Value {
    let body = json!({ "reorder_point": units }).to_string();
    store.send(request("PATCH", "/v1/items/1").json(&body)).await.json()
}

async fn import(store: &Store, media_type: &str, file: &str) -> Value {
    let import = request("POST", "/v1/import").header("content-type", media_type);
    let report = store.send(import.body(file.to_owned())).await.json();
    assert_eq!(report["refused"], 0, "{report}");
    report
}

#[tokio::test]
async fn reorder_point_is_set_kept_and_removed() {
    let store = Store::start().await;
    let low = async || store.get("/v1/items?reorder=true").await.json()["items"][0]["id"].clone();
    assert_eq!(patch(&store, json!(AMOUNT_MAX + 1)).await["code"], "invalid");
    patch(&store, json!(AMOUNT_MAX)).await;
    let mut item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    assert_eq!(store.send(put("/v1/items/1", &item)).await.json()["reorder_point"], AMOUNT_MAX);
    assert_eq!(low().await, 1);
    assert_eq!(patch(&store, Value::Null).await.get("reorder_point"), None);
    item["reorder_point"] = json!(0);
    let created = store.send(post("/v1/items", &item)).await.json();
    assert_eq!((&created["reorder_point"], &created["id"]), (&json!(0), &low().await));
}

#[tokio::test]
async fn exported_reorder_points_read_back() {
    let store = Store::start().await;
    assert!(!store.get("/v1/export").await.text().contains("reorder_point"));
    patch(&store, json!(0)).await;
    for (format, media_type) in [("csv", "text/csv"), ("ndjson", "application/x-ndjson")] {
        let file = store.get(&format!("/v1/export?format={format}")).await;
        let copy = Store::start().await;
        import(&copy, media_type, file.text()).await;
        assert_eq!(copy.item(1).await["reorder_point"], 0, "{format}");
        assert_eq!(copy.item(2).await.get("reorder_point"), None, "{format}");
    }
}

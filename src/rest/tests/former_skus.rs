//! Facts that name an item by a SKU that it no longer has.

use serde_json::json;

use super::{
    edits::{assert_consistent, clothes, some},
    shipping::{ok, patch, units},
};
use crate::fixtures::store::{Store, TestRequest, post, put, request};

pub(super) fn rename(item: u64, sku: &str) -> TestRequest {
    patch(&format!("/v1/items/{item}"), &json!({ "sku": sku }))
}

fn till(sku: &str) -> TestRequest {
    post("/v1/orders", &json!({ "lines": some(sku, 1), "already_sold": true, "handed_over": true }))
}

async fn sold_item(store: &Store, sku: &str) -> Option<u64> {
    store.send(till(sku)).await.json()["lines"][0]["item"].as_u64()
}

#[tokio::test]
async fn facts_find_renamed_item() {
    let store = clothes().await;
    ok(&store, rename(1, "N")).await;
    let report = json!({ "revision": 1, "lines": [{ "sku": "M", "quantity": 3, "shipped": 3 }] });
    let back = json!({ "lines": some("M", 1), "restock": true, "refund_cents": 1 });
    for (fact, left) in [
        (till("M"), 9),
        (put("/v1/channel-orders/a", &report), 6),
        (post("/v1/returns", &back), 7),
        (post("/v1/orders/1/return", &back), 8),
    ] {
        ok(&store, fact).await;
        assert_eq!(units(&store, 1).await, [left, 0, 0, left]);
    }
    let promise = post("/v1/orders", &json!({ "lines": some("M", 1) }));
    assert_eq!(store.send(promise).await.status, 404);
    assert_consistent(&store);
}

#[tokio::test]
async fn sku_belongs_to_its_last_owner() {
    let store = clothes().await;
    for (item, sku) in [(1, "N"), (1, "M"), (1, "N"), (2, "M"), (2, "O")] {
        ok(&store, patch(&format!("/v1/items/{item}?take=true"), &json!({ "sku": sku }))).await;
        assert_eq!(sold_item(&store, "M").await, Some(item));
        assert_consistent(&store);
    }
    assert_eq!(store.send(request("DELETE", "/v1/items/2")).await.status, 204);
    assert_eq!(sold_item(&store, "M").await, None);
    assert_consistent(&store);
}

#[tokio::test]
async fn item_remembers_four_skus() {
    let store = clothes().await;
    for sku in ["A", "B", "C", "D", "E", "F"] {
        ok(&store, rename(1, sku)).await;
    }
    assert_eq!([sold_item(&store, "A").await, sold_item(&store, "B").await], [None, Some(1)]);
}

//! Imports into a store that has the items from another reading of the file.

use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestRequest, request};

const EBAY: &str = "Item number,Title,Custom label (SKU),Available quantity,Start price\n";

fn import(query: &str, file: &str) -> TestRequest {
    let request = request("POST", &format!("/v1/import?{query}"));
    request.header("content-type", "text/csv").body(file.to_owned())
}

async fn store_with(rows: &str) -> Store {
    let store = Store::start().await;
    store.send(import("", &format!("id,sku,title,topic,price_cents\n{rows}"))).await;
    store
}

/// The created, replaced and refused rows, on which dry run, import and retry must agree.
async fn counts(store: &Store, map: &str, file: &str) -> Value {
    let mut all = Vec::new();
    for dry_run in [true, false, false] {
        let request = import(&format!("dry_run={dry_run}{map}"), file).key(&format!("k{map}"));
        let report = store.send(request).await.json();
        all.push(json!(["created", "replaced", "refused"].map(|name| &report[name])));
    }
    assert!(all.iter().all(|one| *one == all[0]), "{all:?}");
    all.remove(0)
}

#[tokio::test]
async fn listing_finds_item_by_number_then_sku() {
    let store = store_with(
        "100000000001,,Old,A,1\n100000000002,,Old,A,1\n100000000003,OWN,Old,A,1\n7,MUG,Old,A,1\n",
    )
    .await;
    let file = format!(
        "{EBAY}100000000001,Vase,VASE,5,10\n100000000002,Vases,VASE,2,18\n\
         100000000003,Lamp,LAMP,1,40\n100000000004,Mug,MUG,1,9\n100000000005,Pot,POT,1,9\n"
    );
    assert_eq!(counts(&store, "", &file).await, json!([1, 4, 0]));
    for (id, expected) in [
        (100_000_000_001, json!(["Vase", "VASE"])),
        (100_000_000_002, json!(["Vases", null])),
        (100_000_000_003, json!(["Lamp", "OWN"])),
        (7, json!(["Mug", "MUG"])),
        (100_000_000_005, json!(["Pot", "POT"])),
    ] {
        let item = store.item(id).await;
        assert_eq!(json!([item["title"], item["sku"]]), expected);
    }
}

#[tokio::test]
async fn shared_label_takes_no_other_listing() {
    let rows = ["100000000006,Clock,BOX,9,99\n", "100000000003,Vase,BOX,2,5\n"];
    for [first, second] in [rows, [rows[1], rows[0]]] {
        let store = store_with("100000000003,BOX,Vase,A,500\n").await;
        let file = format!("{EBAY}{first}{second}");
        assert_eq!(counts(&store, "", &file).await, json!([1, 0, 0]));
        assert!(store.send(import("", &file)).await.text().contains("SKU of another item: 1."));
    }
}

#[tokio::test]
async fn further_listing_of_item_adds_no_stock() {
    let store = store_with("7,LAMP,Lamp,A,900\n100000000003,VASE,Vase,A,500\n").await;
    let rows = "100000000001,Lamp,LAMP,4,9\n100000000002,Lamp,LAMP,4,9\n100000000009,Vase,VASE,2,5";
    assert_eq!(counts(&store, "", &format!("{EBAY}{rows}")).await, json!([0, 0, 0]));
}

#[tokio::test]
async fn second_listing_replaces_no_price() {
    let store = store_with("7,CUP,Cup,A,500\n").await;
    let rows = "100000000001,Cup,CUP,9,5\n100000000002,Six cups,CUP,9,27";
    assert_eq!(counts(&store, "", &format!("{EBAY}{rows}")).await, json!([0, 0, 1]));
}

#[tokio::test]
async fn relisting_may_follow_listing_with_its_label() {
    let store = store_with("100000000001,BOX,Vase,A,500\n100000000002,,Clock,A,9900\n").await;
    let rows = "100000000002,Clock,BOX,9,99\n100000000003,Vase,BOX,2,5";
    assert_eq!(counts(&store, "", &format!("{EBAY}{rows}")).await, json!([0, 0, 0]));
}

#[tokio::test]
async fn listing_number_can_be_the_sku() {
    let store = store_with("7,100000000001,Vase,A,1000\n").await;
    let file = format!("{EBAY}100000000001,Vase,VASE,5,10\n");
    assert_eq!(counts(&store, "&map=Itemnumber=sku", &file).await, json!([0, 0, 0]));
}

#[tokio::test]
async fn options_rename_items_only_on_request() {
    let store = store_with("7,S,Tee,A,900\n8,M,Tee,A,900\n").await;
    let file = "SKU,Name,Size,Category,Price\nS,Tee,S,A,9\nM,Tee,M,A,9\nL,Tee,L,A,9\n";
    let preview = &store.send(import("dry_run=true", file)).await.json()["preview"];
    assert_eq!([&preview[0]["title"], &preview[2]["title"]], ["Tee", "Tee - L"]);
    assert_eq!(counts(&store, "", file).await, json!([1, 0, 0]));
    assert_eq!(counts(&store, "&map=Size=title", file).await, json!([0, 2, 0]));
}

#[tokio::test]
async fn inferred_values_leave_existing_item_alone() {
    for (file, created) in [
        ("Name,Size,Price\nTee,S,9\nTee,M,9\n", 0),
        ("SKU,Name,Size,Price\nCAP,Cap,S,9\nCAP,Cap,M,9\n", 1),
        ("SKU,Product,Price,Stock\nTee,tee wht.,9,4\nCAP,Cap,9,4\n", 1),
        ("name,facets,optionGroups,optionValues,sku,price\nTee,brand:B,size,S,Tee,9\n", 0),
    ] {
        let store = store_with("7,Tee,Tee,brand:B,900\n").await;
        assert_eq!(counts(&store, "", file).await, json!([created, 0, 0]), "{file}");
    }
}

//! The barcodes of items, and the numbers of their suppliers.

use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    edits::assert_consistent,
    facts::table,
    locations::refused,
    shipping::{ok, patch},
    stock_sheets::{book, file, shelf},
};
use crate::fixtures::store::{Store, TestRequest, get, post, put};

const UPC: &str = "036000291452";

fn add(item: u64, code: &str) -> TestRequest {
    post(&format!("/v1/items/{item}/codes"), &json!({ "codes": [code] }))
}

async fn found(store: &Store, query: &str) -> Vec<String> {
    table(&ok(store, get(&format!("/v1/items?{query}"))).await["items"], "sku")
}

#[tokio::test]
async fn code_names_its_item_everywhere() {
    let store = shelf().await;
    assert_eq!(ok(&store, add(1, UPC)).await["codes"], json!([UPC]));
    for query in [format!("code={UPC}"), format!("code=0{UPC}"), format!("q={UPC}")] {
        assert_eq!(found(&store, &query).await, ["S1"], "{query}");
    }
    assert_eq!(found(&store, &format!("sku={UPC}")).await, [""; 0]);
    let scans = format!("0{UPC}\nS1\n{UPC}\n");
    assert_eq!(book(&store, "/v1/deliveries?reference=a", &scans).await, ["S1 booked 3 13"]);
    let lines = json!([{ "sku": UPC, "quantity": 2 }]);
    ok(&store, put("/v1/channel-orders/r/hold", &json!({ "lines": lines }))).await;
    ok(&store, put("/v1/channel-orders/r", &json!({ "revision": 1, "lines": lines }))).await;
    let item = store.item(1).await;
    assert_eq!((&item["available"], &item["reserved"]), (&json!(11), &json!(0)));
    assert_eq!(ok(&store, put("/v1/items/1", &item)).await["codes"], json!([UPC]));
    assert_consistent(&store);
}

#[tokio::test]
async fn sku_wins_and_no_code_is_shared() {
    let store = shelf().await;
    ok(&store, add(1, UPC)).await;
    for code in [&format!("0{UPC}"), "S1"] {
        assert!(refused(&store, add(2, code), Code::SkuTaken).await.contains("belongs to S1"));
    }
    assert!(refused(&store, add(2, "4.0123E+12"), Code::Invalid).await.contains("spreadsheet"));
    ok(&store, patch("/v1/items/2", &json!({ "sku": UPC }))).await;
    assert_eq!(found(&store, &format!("code={UPC}")).await, [UPC]);
    ok(&store, patch("/v1/items/1", &json!({ "codes": null }))).await;
    let many: Vec<_> = (0..16).map(|n| format!("c{n}")).collect();
    ok(&store, patch("/v1/items/3", &json!({ "codes": many }))).await;
    assert!(refused(&store, add(3, "more"), Code::WrongState).await.contains("at most 16"));
    assert_consistent(&store);
}

const CATALOG: &str = "SKU,Name,Price,Barcode,EAN\nA,Vase,1.00,'2000000000015,x-1\n\
                       B,Bowl,1.00,2000000000015,x-2\nC,Cup,1.00,4.0123E+12,C\n";

#[tokio::test]
async fn odd_barcodes_refuse_no_row() {
    let store = shelf().await;
    for path in ["/v1/import?dry_run=true", "/v1/import"] {
        let report = ok(&store, file(path, CATALOG)).await;
        assert_eq!((&report["created"], &report["refused"]), (&json!(3), &json!(0)));
        let notes = report["notes"].to_string();
        assert!(notes.contains("Line 3: ") && notes.contains("4.0123E+12"), "{notes}");
    }
    let items = ok(&store, get("/v1/items?skus=A,B,C")).await;
    assert_eq!(table(&items["items"], "codes"), ["[2000000000015,x-1]", "[x-2]", "null"]);
    assert_eq!(ok(&store, file("/v1/import?dry_run=true", CATALOG)).await["unchanged"], 3);
    ok(&store, file("/v1/import", "SKU,Barcode\nA,x-3\n")).await;
    let export = store.get("/v1/export").await.text().to_owned();
    assert!(export.contains(",2000000000015|x-1|x-3\n"), "{export}");
    assert_eq!(ok(&store, file("/v1/import", &export)).await["replaced"], 0);
}

#[tokio::test]
async fn repeated_report_books_a_code_that_is_known_now() {
    let store = shelf().await;
    let report = json!({ "revision": 1, "lines": [{ "sku": UPC, "quantity": 3 }] });
    for request in
        [put("/v1/channel-orders/r", &report), add(1, UPC), put("/v1/channel-orders/r", &report)]
    {
        ok(&store, request).await;
    }
    assert_eq!(store.item(1).await["available"], 7);
}

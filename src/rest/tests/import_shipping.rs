//! `requires_shipping` in the files of a catalog.

use serde_json::{Value, json};

use crate::fixtures::store::{Store, request};

const WOOCOMMERCE: &str =
    "ID,Type,Name,Categories,Regular price,In stock?,Stock\n50,simple,Mug,Home,8,1,\n";

async fn import(store: &Store, media_type: &str, file: impl Into<Vec<u8>>) -> Value {
    let import = request("POST", "/v1/import").header("content-type", media_type);
    let report = store.send(import.body(file.into())).await.json();
    assert!(report["refused"] == 0 && report["created"] != 0, "{report}");
    report
}

#[tokio::test]
async fn exported_shipping_flags_read_back() {
    let store = Store::start().await;
    import(&store, "text/csv", WOOCOMMERCE).await;
    import(&store, "text/csv", "id,title,topic,price,requires_shipping\n51,Seat,A,9,no\n").await;
    for (query, media_type) in [
        ("format=csv", "text/csv"),
        ("for=spreadsheet", "text/csv"),
        ("format=ndjson", "application/x-ndjson"),
    ] {
        let file = store.send(request("GET", &format!("/v1/export?{query}"))).await;
        let copy = Store::start().await;
        import(&copy, media_type, file.text()).await;
        for (id, flag) in [(1, json!(null)), (50, json!(true)), (51, json!(false))] {
            assert_eq!(copy.item(id).await["requires_shipping"], flag, "{query}: {id}");
        }
    }
}

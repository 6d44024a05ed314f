//! Files that the store compares with its catalog and its locations.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::assert_consistent,
    facts::table,
    locations::{lamps, refused},
    shipping::{ok, patch},
    stock_sheets::{book, file, shelf},
};
use crate::fixtures::store::{Store, post};

async fn import(store: &Store, query: &str, text: &str) -> Value {
    ok(store, file(&format!("/v1/import?{query}"), text)).await
}

/// The rows of the stock's export that have this SKU, as `location units`.
async fn shelves_of(store: &Store, sku: &str) -> Vec<String> {
    let export = store.get("/v1/export?what=stock").await;
    let rows = export.text().lines().map(|line| Vec::from_iter(line.split(',')));
    rows.filter(|row| row[1] == sku).map(|row| format!("{} {}", row[3], row[5])).collect()
}

#[tokio::test]
async fn barcode_of_another_item_books_nothing() {
    let store = shelf().await;
    import(&store, "", "sku,Barcode\nS2,2000000000015\n").await;
    let (path, note) = ("/v1/deliveries?reference=D", "Item No,EAN,Qty\nS1,2000000000015,12\n");
    let asked = refused(&store, file(path, note), Code::Malformed).await;
    assert!(asked.contains("means S1 (Title 1), but its \"EAN\" is that of S2"), "{asked}");
    assert_eq!(book(&store, &format!("{path}&map=EAN%3Dsku"), note).await, ["S2 booked 12 13"]);
}

#[tokio::test]
async fn barcode_of_a_case_is_named_as_such() {
    let store = shelf().await;
    import(&store, "", "sku,Barcode\nS2,2000000000015\n").await;
    let scans = file("/v1/deliveries?reference=D", "12000000000012\n");
    let detail = refused(&store, scans, Code::NotFound).await;
    assert!(detail.contains("is the barcode of a case of S2"), "{detail}");
    assert!(!detail.contains("give that code"), "{detail}");
}

#[tokio::test]
async fn expected_file_is_read_as_an_order() {
    let (store, order) = (shelf().await, "SKU,Qty Ordered,Qty Received\nS1,12,0\n");
    let report = ok(&store, file("/v1/deliveries?reference=PO&expected=true", order)).await;
    assert_eq!(table(&report["lines"], "sku incoming"), ["S1 12"]);
}

#[tokio::test]
async fn scan_of_inactive_item_says_so() {
    let store = shelf().await;
    let retired = json!({ "active": false, "codes": ["2000000000015"] });
    ok(&store, patch("/v1/items/1", &retired)).await;
    let report = ok(&store, file("/v1/counts?reference=C", "2000000000015\n")).await;
    assert!(report["notes"].to_string().contains("not for sale: S1."), "{report}");
    let report = import(&store, "", "sku,Barcode\nS2,2000000000015\n").await;
    assert!(report["notes"].to_string().contains("--add-code CODE --take"), "{report}");
}

#[tokio::test]
async fn import_notes_supplier_number_that_is_a_sku() {
    let (candle, lamp) = ("1001,Candle,4.00,0,2040\n", "2040,Lamp,40.00,0,L-7\n");
    for rows in [[candle, lamp], [lamp, candle]] {
        let text = format!("SKU,Name,Price,Stock,Supplier SKU\n{}", rows.concat());
        let store = shelf().await;
        let notes = import(&store, "", &text).await["notes"].to_string();
        assert!(notes.contains("Line 3: ") && notes.contains("2040"), "{notes}");
        let path = "/v1/deliveries?reference=a&map=Supplier%20SKU=sku";
        let asked = store.send(file(path, "Supplier SKU,Qty\n2040,12\n")).await;
        assert!(asked.status.is_client_error() && asked.text().contains("L-7"), "{asked:?}");
        ok(&store, file(path, "Supplier SKU,Qty\nL-7,12\n")).await;
    }
}

#[tokio::test]
async fn dry_run_sees_codes_of_earlier_rows() {
    let store = shelf().await;
    let rows = String::from_iter((0..17).chain([3]).map(|number| format!("S1,C{number}\n")));
    for query in ["dry_run=true", ""] {
        let report = import(&store, query, &format!("sku,Barcode\n{rows}")).await;
        assert_eq!(table(&json!([report]), "replaced unchanged"), ["16 2"], "{query}");
        assert!(report["notes"].to_string().contains("Line 18: its item has 16 codes"), "{report}");
    }
}

#[tokio::test]
async fn new_item_gets_its_stock_at_each_location() {
    let store = lamps().await;
    let text = "SKU,Name,Price,Location,Stock\nN,New,5,town,7\nN,New,5,Our outlet,2\n\
                M,Mat,1,main,4\nX,Odd,1,port,1\nL,Lamp,1,town,9\n";
    for _ in 0..2 {
        let report = ok(&store, file("/v1/import", text).header("idempotency-key", "once")).await;
        assert_eq!(table(&report["problems"], "line"), ["5"]);
        assert_eq!(shelves_of(&store, "N").await, ["outlet 2", "town 7"]);
    }
    assert_eq!(shelves_of(&store, "M").await, ["main 4"]);
    let report = import(&store, "stock=set", "source_code,sku,stock\nmain,M,3\ntown,M,3\n").await;
    assert!(report["problems"][0]["detail"].to_string().contains("pygmy count FILE"), "{report}");
    assert_eq!(shelves_of(&store, "L").await, ["main 5", "outlet 4", "town 3"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn transfer_names_all_rows_that_lack_stock() {
    let (store, rows) = (lamps().await, "SKU,Qty\nS3,900\nL,1\nS2,900\n");
    for id in [2, 3] {
        ok(&store, patch(&format!("/v1/items/{id}"), &json!({ "sku": format!("S{id}") }))).await;
    }
    for dry_run in [true, false] {
        let path = format!("/v1/transfers?reference=T&from=main&to=town&dry_run={dry_run}");
        let reply = store.send(file(&path, rows)).await;
        let errors = reply.problem(Code::OutOfStock, Some(WriteOutcome::NotApplied)).errors;
        let starts = Vec::from_iter(errors.iter().map(|error| &error.detail[..8]));
        assert_eq!(starts, ["in row 2", "in row 4"]);
    }
}

#[tokio::test]
async fn exported_sheet_counts_every_item() {
    let store = lamps().await;
    let export = store.get("/v1/export?what=stock&location=town&for=spreadsheet").await;
    let sheet = Vec::from_iter(export.text().lines());
    assert!(sheet[0].ends_with(",counted"), "{sheet:?}");
    assert_eq!(sheet[2], "2,,Title 2,town,true,0,0,0,0,0,");
    let filled = format!("{}\n{}2\n{}6\n{}\n", sheet[0], sheet[1], sheet[2], sheet[3]);
    let report = ok(&store, file("/v1/counts?reference=C&full=true", &filled)).await;
    assert_eq!(table(&report["lines"], "item on_hand"), ["1 2", "2 6"]);
}

#[tokio::test]
async fn exported_items_are_counted_by_number() {
    let store = shelf().await;
    let mat = json!({ "title": "Mat", "topic": "Home", "price_cents": 1, "stock": 777 });
    let id = ok(&store, post("/v1/items", &mat)).await["id"].as_u64().unwrap();
    let items = store.get("/v1/export").await.text().replace(",777,", ",5,");
    ok(&store, file("/v1/counts?reference=C", &items)).await;
    assert_eq!(store.item(id).await["stock"], 5);
}

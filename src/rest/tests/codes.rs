//! The barcodes of items, and the numbers of their suppliers.

use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    edits::assert_consistent,
    facts::{minutes_ago, table, token},
    locations::{location, refused},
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
async fn no_code_is_shared() {
    let store = shelf().await;
    ok(&store, add(1, UPC)).await;
    for code in [&format!("0{UPC}"), "S1"] {
        assert!(refused(&store, add(2, code), Code::SkuTaken).await.contains("belongs to S1"));
    }
    assert!(refused(&store, add(2, "4.0123E+12"), Code::Invalid).await.contains("spreadsheet"));
    ok(&store, patch("/v1/items/1", &json!({ "codes": null }))).await;
    let many: Vec<_> = (0..16).map(|n| format!("c{n}")).collect();
    ok(&store, patch("/v1/items/3", &json!({ "codes": many }))).await;
    assert!(refused(&store, add(3, "more"), Code::WrongState).await.contains("at most 16"));
    assert_consistent(&store);
}

fn new_item(query: &str, sku: &str) -> TestRequest {
    let item = json!({ "title": "Twin", "topic": "A", "price_cents": 1, "sku": sku, "stock": 10 });
    post(&format!("/v1/items{query}"), &item)
}

#[tokio::test]
async fn only_the_office_moves_a_text() {
    let store = shelf().await;
    let shop = token(&store, "north", "shop", Some("north")).await;
    ok(&store, add(1, UPC)).await;
    ok(&store, patch("/v1/items/1", &json!({ "sku": "VASE" }))).await;
    for (sku, kind) in [(&*format!("0{UPC}"), "code"), ("S1", "former SKU"), ("VASE ", "SKU")] {
        let reply = store.send(shop(new_item("", sku))).await.json();
        assert_eq!((&reply["code"], &reply["item"]), (&json!("sku_taken"), &json!(1)));
        assert!(reply["detail"].to_string().contains(&format!("VASE, which has the {kind}")));
        assert_eq!(store.send(shop(add(2, sku))).await.json()["code"], "sku_taken");
        assert_eq!(store.send(shop(new_item("?take=true", sku))).await.status, 403);
    }
    refused(&store, new_item("?take=true", "VASE "), Code::SkuTaken).await;
    ok(&store, new_item("?take=true", "S1")).await;
    ok(&store, post("/v1/items/2/codes?take=true", &json!({ "codes": [UPC] }))).await;
    assert_eq!(found(&store, &format!("code={UPC}")).await, ["S2"]);
    let vase = store.item(1).await;
    assert!(vase["codes"].is_null() && vase["former_skus"].is_null(), "{vase}");
    assert_consistent(&store);
}

#[tokio::test]
async fn each_form_of_a_barcode_sells_its_item() {
    let store = shelf().await;
    let codes = ["978-3-16-148410-0", "0306406152", "042100005264", "(01)04006381333931(10)L1"];
    let stored = ok(&store, patch("/v1/items/1", &json!({ "codes": codes }))).await;
    assert_eq!(stored["codes"][3], "04006381333931");
    let label = "010400638133393110L2\u{1d}17271231";
    let scans = ["9783161484100", "978030640615751995", "04252614", "]E04006381333931", label];
    for (number, sku) in scans.into_iter().enumerate() {
        let lines = json!([{ "sku": sku, "quantity": 1 }]);
        let report = json!({ "revision": 1, "lines": lines });
        ok(&store, put(&format!("/v1/channel-orders/till:{number}"), &report)).await;
        ok(&store, post("/v1/orders", &json!({ "lines": lines }))).await;
    }
    assert_eq!(store.item(1).await["available"], 0);
    ok(&store, new_item("", "36000291452")).await;
    assert_eq!(found(&store, &format!("code={UPC}")).await, ["36000291452"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn supplier_number_books_facts_but_no_promise() {
    let store = shelf().await;
    ok(&store, add(1, "2040")).await;
    let mut order = json!({ "lines": [{ "sku": "2040", "quantity": 1 }] });
    refused(&store, post("/v1/orders", &order), Code::NotFound).await;
    order["already_sold"] = true.into();
    assert_eq!(ok(&store, post("/v1/orders", &order)).await["lines"][0]["item"], 1);
}

#[tokio::test]
async fn outer_spaces_do_not_count() {
    let store = shelf().await;
    ok(&store, new_item("", "TC ")).await;
    assert_eq!(book(&store, "/v1/counts?reference=a", "TC,4").await, ["TC  booked -6 4"]);
    assert_eq!(found(&store, "skus=TC,S1%20").await, ["TC ", "S1"]);
    let report = json!({ "revision": 1, "lines": [{ "sku": "S1 ", "quantity": 1 }] });
    assert_eq!(ok(&store, put("/v1/channel-orders/r", &report)).await["unknown_skus"], json!([]));
    for (number, sku) in ["S1\r\n", "S1\t"].into_iter().enumerate() {
        let report = json!({ "revision": 1, "lines": [{ "sku": sku, "quantity": 1 }] });
        ok(&store, put(&format!("/v1/channel-orders/{number}"), &report)).await;
    }
    assert_eq!(store.item(1).await["available"], 7);
    refused(
        &store,
        post("/v1/orders", &json!({ "lines": [{ "sku": "S\n1", "quantity": 1 }] })),
        Code::Invalid,
    )
    .await;
    assert_eq!(ok(&store, add(1, " MUG ")).await["codes"], json!(["MUG"]));
}

#[tokio::test]
async fn unknown_scan_is_one_text() {
    let store = shelf().await;
    for (number, sku) in ["ZZ", " ZZ", "ZZ\r\n"].into_iter().enumerate() {
        let report = json!({ "revision": 1, "lines": [{ "sku": sku, "quantity": 1 }] });
        let reply = ok(&store, put(&format!("/v1/channel-orders/{number}"), &report)).await;
        assert_eq!(reply["unknown_skus"], json!([sku.trim_end()]));
    }
    let channels = ok(&store, get("/v1/channels")).await;
    assert_eq!(table(&channels["channels"][0]["unknown_skus"], "sku orders"), ["ZZ 3"]);
    let orders = ok(&store, get("/v1/orders?unknown_sku=ZZ")).await;
    assert_eq!(table(&orders["orders"], "id"), ["1", "2", "3"]);
    let sale = json!({ "lines": [{ "sku": "S1\t", "quantity": 1 }] });
    assert_eq!(ok(&store, post("/v1/orders", &sale)).await["lines"][0]["sku"], "S1");
}

#[tokio::test]
async fn barcode_of_a_case_is_no_unit() {
    let (store, case) = (shelf().await, "12000000000012");
    ok(&store, add(1, "2000000000015")).await;
    let report = json!({ "revision": 1, "lines": [{ "sku": case, "quantity": 1 }] });
    ok(&store, put("/v1/channel-orders/r", &report)).await;
    let channels = ok(&store, get("/v1/channels")).await;
    assert_eq!(channels["channels"][0]["unknown_skus"][0]["case_of"], 1);
    assert!(refused(&store, add(1, case), Code::WrongState).await.contains("barcode of a case"));
    // A case can be an item of its own.
    ok(&store, add(2, case)).await;
    ok(&store, patch("/v1/items/1", &json!({ "codes": null }))).await;
    assert!(refused(&store, add(2, "2000000000015"), Code::WrongState).await.contains(case));
    let rows = "SKU,GTIN,Barcode\nS3,18712345678903,8712345678906\n";
    let report = ok(&store, file("/v1/import", rows)).await;
    assert!(report["notes"].to_string().contains("barcode of a case"), "{report}");
}

#[tokio::test]
async fn order_keeps_its_item_when_the_code_moves() {
    let (store, path) = (shelf().await, "/v1/channel-orders/web:1");
    ok(&store, add(1, UPC)).await;
    let held = json!({ "lines": [{ "sku": UPC, "quantity": 2 }] });
    ok(&store, put(&format!("{path}/hold"), &held)).await;
    ok(&store, post("/v1/items/2/codes?take=true", &json!({ "codes": [UPC] }))).await;
    let [ean, scanned] = [format!("0{UPC}"), format!("]E00{UPC}")];
    let sold = |sku: &str| json!({ "sku": sku, "quantity": 2, "shipped": 2 });
    let back = json!({ "sku": scanned, "quantity": 0, "restocked": 1 });
    let reports =
        [(json!([sold(UPC)]), 8), (json!([sold(&ean)]), 8), (json!([sold(UPC), back]), 9)];
    for (revision, (lines, left)) in (1..).zip(reports) {
        ok(&store, put(path, &json!({ "revision": revision, "lines": lines }))).await;
        assert_eq!(store.item(1).await["available"], left, "revision {revision}");
        assert_eq!(store.item(2).await["available"], 1);
    }
    assert_consistent(&store);
}

#[tokio::test]
async fn repeated_paper_books_nothing_after_a_move() {
    let transfer = "/v1/transfers?reference=a&from=main&to=town";
    let paths =
        ["deliveries?reference=a", "deliveries?reference=a&expected=true", "counts?reference=a"];
    let paths = paths.map(|path| format!("/v1/{path}"));
    let single =
        json!({ "delta": 1, "reason": "received", "reference": "a", "unique_reference": true });
    let single = || post(&format!("/v1/skus/{UPC}/stock"), &single);
    for path in paths.iter().map(|path| Some(&**path)).chain([Some(transfer), None]) {
        let paper = || path.map_or_else(single, |path| file(path, &format!("{UPC},1")));
        for takes in [true, false] {
            let store = shelf().await;
            ok(&store, location("town", true)).await;
            ok(&store, add(1, UPC)).await;
            ok(&store, paper()).await;
            if !takes {
                ok(&store, patch("/v1/items/1", &json!({ "codes": null }))).await;
            }
            let codes = json!({ "codes": [format!("0{UPC}")] });
            ok(&store, post(&format!("/v1/items/2/codes?take={takes}"), &codes)).await;
            let detail = refused(&store, paper(), Code::WrongState).await;
            assert!(
                detail.contains("booked for S1, whose SKU or code now belongs to S2"),
                "{detail}"
            );
            assert_consistent(&store);
        }
    }
}

/// The barcodes have slipped by one row, and the second line seems to be booked.
#[tokio::test]
async fn repeated_paper_books_nothing_after_codes_shift() {
    for path in ["deliveries?expected=true&", "deliveries?", "counts?"] {
        let (store, path) = (shelf().await, format!("/v1/{path}reference=a"));
        let paper = || file(&path, "SKU,Quantity\nc1,12\nc2,12\n");
        ok(&store, add(1, "c1")).await;
        ok(&store, add(2, "c2")).await;
        ok(&store, paper()).await;
        for (item, code) in [(2, "c1"), (3, "c2")] {
            let codes = json!({ "codes": [code] });
            ok(&store, post(&format!("/v1/items/{item}/codes?take=true"), &codes)).await;
        }
        let detail = refused(&store, paper(), Code::WrongState).await;
        assert!(detail.contains("needs another reference"), "{detail}");
        assert_eq!(detail.contains("`replace`"), path.contains("deliveries"), "{detail}");
    }
}

#[tokio::test]
async fn full_count_goes_on_after_a_move() {
    let store = shelf().await;
    ok(&store, add(1, UPC)).await;
    book(&store, "/v1/counts?reference=a", &format!("{UPC},2")).await;
    ok(&store, post("/v1/items/2/codes?take=true", &json!({ "codes": [UPC] }))).await;
    let full = json!({ "reference": "a", "full": true, "happened_at": minutes_ago(0) });
    ok(&store, post("/v1/counts", &full)).await;
    assert_eq!(store.item(2).await["on_hand"], 0);
}

#[tokio::test]
async fn paper_can_be_corrected_after_a_move() {
    let (store, scan) = (shelf().await, format!("{UPC},2"));
    let path = |reference: &str| format!("/v1/deliveries?reference={reference}");
    ok(&store, add(1, UPC)).await;
    for reference in ["wrong", "both", "undone"] {
        book(&store, &path(reference), &scan).await;
    }
    ok(&store, post("/v1/items/2/codes?take=true", &json!({ "codes": [UPC] }))).await;
    let replaced = book(&store, &path("wrong&replace=true"), &scan).await;
    assert_eq!(replaced, ["S1 booked -2 14", "S2 booked 2 3"]);
    assert_eq!(book(&store, &path("wrong"), &scan).await, ["S2 already_booked 0 3"]);
    let both = book(&store, &path("both"), &format!("S1,2\n{scan}")).await;
    assert_eq!(both, ["S1 already_booked 0 14", "S2 booked 2 5"]);
    ok(&store, post("/v1/deliveries", &json!({ "reference": "undone", "undo": true }))).await;
    assert_eq!(book(&store, &path("undone"), &scan).await, ["S2 booked 2 7"]);
    // A later delivery can still be entered line by line.
    book(&store, &path("later"), "S1,1").await;
    assert_eq!(book(&store, &path("later"), &scan).await, ["S2 booked 2 9"]);
    assert_consistent(&store);
}

#[tokio::test]
async fn import_takes_only_codes_of_its_own_file() {
    let store = shelf().await;
    ok(&store, add(1, "LAMP-2024")).await;
    let rows = "SKU,Name,Price,Barcode\nCANDLE,Candle,1.00,2040\n2040,Lamp,9.00,\n\
                LAMP-2024,Twin,9.00,\n";
    for path in ["/v1/import?dry_run=true", "/v1/import"] {
        let report = store.send(file(path, rows)).await.json();
        assert_eq!((&report["created"], &report["refused"]), (&json!(2), &json!(1)), "{report}");
        assert!(report.to_string().contains("belongs to S1"), "{report}");
    }
    assert_eq!(found(&store, "code=2040").await, ["2040"]);
    assert_eq!(found(&store, "shared_codes=true").await, [""; 0]);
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

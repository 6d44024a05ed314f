//! Import and export of files as spreadsheets and shops write them.

use bytes::Bytes;
use futures_util::stream;
use pygmy_client::api::{IMPORT_PREVIEW_ROWS, WriteOutcome};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestReply, TestRequest, buy, request};

fn import(query: &str, body: impl Into<axum::body::Body>) -> TestRequest {
    request("POST", &format!("/v1/import{query}")).header("content-type", "text/csv").body(body)
}

fn report(reply: &TestReply) -> Value {
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.json()
}

#[tokio::test]
async fn amounts_in_cents_column_store_nothing() {
    let store = Store::start().await;
    let before = store.position();
    // Far more rows than are written together.
    let mut file = "id,title,topic,price_cents,stock\n".to_owned();
    for id in 100..9_000 {
        file += &format!("{id},Chair,Chairs,{},5\n", id % 50);
    }
    file += "9000,Oak chair,Chairs,12.50,5\n";
    let reply = store.send(import("", file.clone())).await;
    let problem = reply.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    assert!(problem.detail.contains("line 8902, price_cents is \"12.50\""), "{problem:?}");
    assert_eq!(store.position(), before);

    // JSON has no column for amounts.
    let row = |id: u64, price: &str| {
        format!("{{\"id\":{id},\"title\":\"a\",\"topic\":\"b\",\"price_cents\":{price}}}\n")
    };
    let rows: String = (100..9_000).map(|id| row(id, "9")).collect();
    let request = import("", rows + &row(9_000, "12.50"));
    let problem =
        store.send(request).await.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    assert!(problem.detail.contains("line 8901, price_cents is 12.5,"), "{problem:?}");
    assert_eq!(store.position(), before);

    // The amount of a body without a length is found after the first rows were stored.
    let chunks: Vec<_> = file
        .as_bytes()
        .chunks(10_000)
        .map(|chunk| Ok::<_, std::io::Error>(Bytes::copy_from_slice(chunk)))
        .collect();
    let body = axum::body::Body::from_stream(stream::iter(chunks));
    let problem =
        store.send(import("", body)).await.problem(Code::Malformed, Some(WriteOutcome::Unknown));
    assert!(problem.detail.contains("in cents"), "{problem:?}");
    assert!(problem.detail.contains("are stored"), "{problem:?}");
}

#[tokio::test]
async fn spreadsheet_is_imported_as_it_is_saved() {
    let store = Store::start().await;
    let file = "Unsere Preise;;;;;\r\n\r\n\
                Artikelnummer;Name;Kategorie;Preis;Bestand;Notiz\r\n\
                T-1;Tee für Äpfel;Kochen;1.012,50 €;40;x\r\n;;;;;\r\n";
    let (bytes, _, _) = encoding_rs::WINDOWS_1252.encode(file);
    let refused = store.send(import("", bytes.to_vec())).await;
    let problem = refused.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    assert!(problem.detail.contains("set encoding=windows-1252."), "{problem:?}");
    let reply = report(&store.send(import("?encoding=windows-1252", bytes.into_owned())).await);
    assert_eq!((&reply["rows"], &reply["created"]), (&json!(1), &json!(1)), "{reply}");
    assert_eq!(
        reply["notes"],
        json!([
            "The names of the columns are on line 3. The lines above were left out.",
            "These columns were left out: Notiz.",
        ])
    );
    let item = store.item(4).await;
    assert_eq!(
        (&item["title"], &item["price_cents"], &item["stock"], &item["sku"]),
        (&json!("Tee für Äpfel"), &json!(101_250), &json!(40), &json!("T-1"))
    );
}

/// Item 1 is not product 1 of the other shop.
#[tokio::test]
async fn products_of_other_shop_replace_no_item() {
    let store = Store::start().await;
    let before = store.item(1).await;
    let file =
        |rows: &str| format!("ID,Type,SKU,Name,Stock,Regular price,Categories,Parent\n{rows}");
    let two = file("1,simple,MUG,Mug,5,9.5,Kitchen,\n9,simple,CUP,Cup,5,3,Kitchen,\n");
    for dry_run in [true, false] {
        let query = format!("?dry_run={dry_run}");
        let reply = report(&store.send(import(&query, two.clone())).await);
        assert_eq!((&reply["created"], &reply["refused"]), (&json!(1), &json!(1)), "{reply}");
        let problem = &reply["problems"][0];
        assert_eq!((&problem["line"], &problem["pointer"]), (&json!(2), &json!("id")));
        assert!(problem["detail"].as_str().unwrap().contains("map='ID='"), "{problem}");
    }
    assert_eq!(store.item(1).await, before);

    // As the refusal advises. The cup is found by its SKU.
    let reply = report(&store.send(import("?map=ID%3D", two)).await);
    assert_eq!((&reply["created"], &reply["unchanged"]), (&json!(1), &json!(1)), "{reply}");
    assert_eq!((store.item(1).await, &store.item(4).await["sku"]), (before, &json!("MUG")));

    // Two missing SKUs are not the same one.
    let reply = report(&store.send(import("", file("1,simple,,Pencil,5,1,Office,\n"))).await);
    assert_eq!((&reply["replaced"], &reply["refused"]), (&json!(0), &json!(1)), "{reply}");

    // A product keeps its number when its name or its SKU changes.
    for row in ["9,simple,CUP,Bowl,5,3,Kitchen,\n", "9,simple,BOWL,Bowl,5,3,Kitchen,\n"] {
        let reply = report(&store.send(import("", file(row))).await);
        assert_eq!(reply["replaced"], 1, "{reply}");
    }
}

/// A spreadsheet saves `00042` as `42`, unless the cell is marked as text.
#[tokio::test]
async fn sku_survives_spreadsheet() {
    let store = Store::start().await;
    let file = "id,title,topic,price_cents,stock,sku\n1,1-2,A,100,10,00042\n";
    assert_eq!(report(&store.send(import("", file)).await)["replaced"], 1);
    let table = store.get("/v1/export?for=spreadsheet").await;
    assert!(table.text().contains("\n1,'1-2,A,1.00,10,'00042\n"), "{table:?}");
    assert_eq!(report(&store.send(import("", table.body)).await)["unchanged"], 3);
}

#[tokio::test]
async fn client_names_columns_encoding_and_decimals() {
    let store = Store::start().await;
    let file = b"Nr,Was,Wo,VK\n9,\xe8aj,b,\"1,234\"\n".to_vec();
    let query = "?map=Nr%3Did,Was%3Dtitle,Wo%3Dtopic,VK%3Dprice&encoding=windows-1250";
    let undecided = report(&store.send(import(query, file.clone())).await);
    assert_eq!(undecided["refused"], 1, "{undecided}");
    let reply = store.send(import(&format!("{query}&decimal=point"), file)).await;
    assert_eq!(report(&reply)["created"], 1, "{reply:?}");
    let item = store.item(9).await;
    assert_eq!((&item["title"], &item["price_cents"]), (&json!("čaj"), &json!(123_400)));
    let long = format!("?map={}", "a".repeat(5000));
    for query in ["?map=Nr%3Dnumber", &long, "?encoding=none", "?decimal=dot"] {
        let reply = store.send(import(query, "id,title\n")).await;
        reply.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    }
}

#[tokio::test]
async fn report_names_what_was_left_as_it_is() {
    let store = Store::start().await;
    let file = "id,title,topic,price_cents,stock\n1,Title 1,A,100,9\n7,New,A,1,1\n7,New,A,2,1\n";
    for dry_run in [true, false] {
        let reply = report(&store.send(import(&format!("?dry_run={dry_run}"), file)).await);
        assert_eq!((&reply["stock_kept"], &reply["repeated"]), (&json!(1), &json!(1)), "{reply}");
        assert_eq!(reply["repeated_items"], json!(["7"]));
        let preview = reply["preview"].as_array();
        assert_eq!(preview.map(Vec::len), dry_run.then_some(3), "{reply}");
    }
    assert_eq!(store.item(1).await["stock"], 10);
    let set = report(&store.send(import("?stock=set", file)).await);
    assert!(set.get("stock_kept").is_none(), "{set}");
}

#[tokio::test]
async fn contradicting_rows_are_refused_by_line() {
    let store = Store::start().await;
    let file = "id,sku,title,topic,price,stock\n,B-7,Saddle,Bicycle,49.00,3\n\
                ,B-7,Bar tape,Bicycle,9.00,40\n,B-7,Saddle,Bicycle,49.00,3\n\
                ,B-7,Saddle,Bicycle,49.00,0\n9,,Bell,Bicycle,1,10\n9,,Bell,Bicycle,1,0\n";
    for (query, created) in [("?dry_run=true", 2), ("", 2), ("", 0)] {
        let reply = report(&store.send(import(query, file)).await);
        let counts = ["created", "replaced", "unchanged", "refused"].map(|name| &reply[name]);
        assert_eq!(json!(counts), json!([created, 0, 3 - created, 3]), "{reply}");
        let problems = reply["problems"].as_array().unwrap();
        let places: Vec<_> = problems.iter().map(|it| (&it["line"], &it["pointer"])).collect();
        assert_eq!(json!(places), json!([[3, "sku"], [5, "stock"], [7, "stock"]]));
        assert!(problems[0]["detail"].as_str().unwrap().starts_with("line 2 has this SKU"));
    }
    let item = store.item(4).await;
    assert_eq!((&item["title"], &item["stock"]), (&json!("Saddle"), &json!(3)));
}

#[tokio::test]
async fn refused_row_keeps_stock_of_its_item() {
    let store = Store::start().await;
    for (file, refused, stock) in [
        ("id,stock\n1,2\n1,10\n", 2, 10),
        ("id,stock\n1,2\n1,x\n", 2, 10),
        ("id,Location,Quantity\n1,Shop,6\n1,Back room,6\n", 0, 12),
    ] {
        let reply = report(&store.send(import("?stock=set", file)).await);
        assert_eq!([&reply["refused"], &store.item(1).await["stock"]], [refused, stock], "{reply}");
    }
}

#[tokio::test]
async fn unused_stock_points_to_receive_and_count() {
    let store = Store::start().await;
    for file in ["id,Quantity\n1,12\n", "id,title,topic,price,stock\n1,T,A,1,12\n"] {
        let reply = report(&store.send(import("", file)).await);
        assert_eq!(reply["notes"], json!([pygmy_table::STOCK_COMMANDS]));
    }
}

#[tokio::test]
async fn report_and_question_name_columns() {
    let store = Store::start().await;
    let file = "SKU,Name,Category,Cost,List price\nA,Lamp,Home,21.50,49.00\n";
    let refused = store.send(import("", file)).await;
    refused.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    let mut columns = json!([
        {"name": "SKU", "field": "sku"},
        {"name": "Name", "field": "title"},
        {"name": "Category", "field": "topic"},
        {"name": "Cost"},
        {"name": "List price"},
    ]);
    assert_eq!(refused.json()["columns"], columns);
    let reply = report(&store.send(import("?map=List%20price%3Dprice", file)).await);
    columns[4]["field"] = json!("price");
    assert_eq!((&reply["source"], &reply["columns"]), (&json!("table"), &columns));
    let without = json!([
        "id",
        "stock",
        "metadata",
        "backorder_limit",
        "active",
        "track_stock",
        "customer_limit",
        "requires_shipping",
        "reorder_point",
        "codes"
    ]);
    assert_eq!(reply["fields_without_column"], without);
    assert!(reply["notes"][1].as_str().unwrap().starts_with("No column has the stock"), "{reply}");
    assert_eq!(store.item(4).await["price_cents"], 4900);
}

#[tokio::test]
async fn dry_run_lists_largest_price_changes_first() {
    let store = Store::start().await;
    let file = |row: fn(u64) -> String| {
        format!("id,title,topic,price_cents\n{}", (100..250).map(row).collect::<String>())
    };
    report(&store.send(import("", file(|id| format!("{id},T,A,1000\n")))).await);
    let dearer = file(|id| format!("{id},T,A,{}\n", if id == 120 { 1 } else { 1000 + id }));
    let reply = report(&store.send(import("?dry_run=true", dearer)).await);
    let first = json!({
        "line": 22, "id": 120, "title": "T", "field": "price_cents", "old": 1000, "new": 1,
    });
    assert_eq!((&reply["changes"][0], &reply["changes"][1]["id"]), (&first, &json!(249)));
    assert_eq!(
        (&reply["changes"][99]["id"], &reply["changes_left_out"]),
        (&json!(151), &json!(50))
    );

    let file = "id,title,sku,stock,active,price_cents\n100,U,S,4,no,1000\n101,T,,,,999\n";
    let reply = report(&store.send(import("?dry_run=true&stock=set", file)).await);
    let changes = reply["changes"].as_array().unwrap().iter();
    let changes: Vec<_> = changes.map(|it| (&it["field"], &it["old"], &it["new"])).collect();
    let expected = json!([
        ["price_cents", 1000, 999],
        ["title", "T", "U"],
        ["stock", 0, 4],
        ["sku", null, "S"],
        ["active", true, false],
    ]);
    assert_eq!(json!(changes), expected);
}

#[tokio::test]
async fn price_in_other_currency_is_refused() {
    let store = Store::start().await;
    let euros = crate::fixtures::store::put("/v1/policy/money", &json!({ "currency": "EUR" }));
    assert_eq!(store.send(euros).await.status, 200);
    let reply = report(&store.send(import("", "id,price\n1,4900 HUF\n")).await);
    let detail = reply["problems"][0]["detail"].as_str().unwrap();
    assert!(detail.starts_with("is in HUF, but the store has EUR"), "{detail}");
}

#[tokio::test]
async fn draft_of_other_shop_is_not_sold() {
    let store = Store::start().await;
    let file = "Handle,Title,Type,Variant Inventory Qty,Variant Price,Status\nc,Coat,A,4,0,draft\n";
    assert_eq!(report(&store.send(import("", file)).await)["created"], 1);
    assert_eq!(store.send(buy(4, 1)).await.json()["code"], "not_for_sale");
    let published = report(&store.send(import("", file.replace("draft", "active"))).await);
    assert_eq!(published["replaced"], 1);
    assert_eq!(store.send(buy(4, 1)).await.status, 201);
}

#[tokio::test]
async fn dry_run_shows_rows_as_stored() {
    let store = Store::start().await;
    let rows = "9;Tee;Drinks;2,50;\n".repeat(IMPORT_PREVIEW_ROWS + 1);
    let file = format!("id;title;topic;price;stock\nx;;;;\n{rows}");
    let reply = report(&store.send(import("?dry_run=true", file)).await);
    let row = json!({ "id": 9, "title": "Tee", "topic": "Drinks", "price_cents": 250 });
    assert_eq!(reply["preview"], json!(vec![row; IMPORT_PREVIEW_ROWS]));
}

#[tokio::test]
async fn export_for_spreadsheet_has_amounts_and_no_formulas() {
    let store = Store::start_empty(
        std::sync::Arc::new(pygmy_storage::disk::MemoryVolume::new()),
        crate::fixtures::store::settings(),
    )
    .await;
    let file = "id,title,topic,price_cents,stock\n5,=1+1,a;b,1950,3\n";
    report(&store.send(import("", file)).await);
    let point = store.get("/v1/export?for=spreadsheet").await;
    assert_eq!(point.text(), "\u{feff}id,title,topic,price,stock\n5,'=1+1,\"a;b\",19.50,3\n");
    let comma = store.get("/v1/export?for=spreadsheet&decimal=comma").await;
    assert_eq!(comma.text(), "\u{feff}id;title;topic;price;stock\n5;'=1+1;\"a;b\";19,50;3\n");
    for export in [point, comma] {
        let reply = report(&store.send(import("?stock=set", export.body)).await);
        assert_eq!(reply["unchanged"], 1, "{reply}");
    }
    assert_eq!(store.get("/v1/export").await.text(), file);
    for query in ["?for=spreadsheet&format=ndjson", "?decimal=comma", "?for=me"] {
        store.get(&format!("/v1/export{query}")).await.problem(Code::Malformed, None);
    }
    assert_eq!(store.send(buy(5, 2)).await.status, 201);
    let orders = store.get("/v1/export?what=orders&for=spreadsheet").await;
    assert!(orders.text().contains(",unit_price,total,index,line_total\n"), "{orders:?}");
    assert!(orders.text().contains(",2,19.50,39.00,"), "{orders:?}");
    let later = store.get("/v1/export?what=orders&for=spreadsheet&from=2100-01-01").await;
    assert_eq!(later.text().lines().count(), 1, "{later:?}");
}

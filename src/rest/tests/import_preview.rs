//! The stock in the dry run of an import, and `unchanged_since`.

use futures_util::future::join_all;
use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;

use super::facts::table;
use crate::fixtures::store::{Store, TestRequest, buy, request};

fn import(query: &str, file: &str) -> TestRequest {
    let request = request("POST", &format!("/v1/import?{query}"));
    request.header("content-type", "text/csv").body(file.to_owned())
}

/// The parameters that bind an import to a dry run.
async fn previewed(store: &Store, file: &str) -> String {
    let index = store.send(import("stock=set&dry_run=true", file)).await.index();
    format!("stock=set&unchanged_since={index}")
}

#[tokio::test]
async fn preview_shows_resulting_stock() {
    let store = Store::start().await;
    let file = "id,title,topic,price_cents,stock\n1,Old,A,1,40\n7,New,A,1,5\n";
    for (mode, stock) in [("new", [10, 5]), ("set", [40, 5])] {
        let report = store.send(import(&format!("dry_run=true&stock={mode}"), file)).await.json();
        assert_eq!([0, 1].map(|n| report["preview"][n]["stock"].clone()), stock);
    }
}

#[tokio::test]
async fn item_sold_after_preview_keeps_stock() {
    let store = Store::start().await;
    let file = "id,price_cents,stock\n1,100,9\n2,250,20\n3,300,30\n";
    let query = previewed(&store, file).await;
    store.send(buy(1, 5)).await;
    let report = store.send(import(&query, file).key("k")).await.json();
    let counts = ["replaced", "unchanged", "stock_kept"].map(|name| report[name].clone());
    assert_eq!(counts, [2, 1, 1], "{report}");
    store.send(buy(3, 1)).await;
    assert!(store.send(import(&query, file).key("k")).await.replayed());
    for (id, stock) in [(1, 5), (2, 20), (3, 29)] {
        assert_eq!(store.item(id).await["stock"], stock);
    }
}

/// The sales meet the import at each of its steps. A count after a sale would leave more units.
#[tokio::test]
async fn import_undoes_no_concurrent_sale() {
    let store = Store::start().await;
    for round in 0..40 {
        store.send(import("stock=set", "id,stock\n1,100\n")).await;
        let file = format!("id,price_cents,stock\n1,{round},50\n");
        let query = previewed(&store, &file).await;
        let sell = async {
            for _ in 0..round % 8 {
                store.item(1).await;
            }
            join_all([1, 2].map(|units| store.send(buy(1, units)))).await
        };
        let (reply, _) = tokio::join!(store.send(import(&query, &file)), sell);
        let stock = if reply.json()["stock_kept"] == 1 { 97 } else { 47 };
        assert_eq!(store.item(1).await["stock"], stock, "{reply:?}");
    }
}

#[tokio::test]
async fn refused_row_sets_no_stock() {
    let store = Store::start().await;
    let file = "id,sku,stock\n1,A,7\n2,A,8\n";
    let report = store.send(import(&previewed(&store, file).await, file)).await.json();
    assert_eq!(report["refused"], 1, "{report}");
    assert_eq!(store.item(1).await["stock"], 7);
    assert_eq!(store.item(2).await["stock"], 1);
}

#[tokio::test]
async fn condition_without_effect_is_refused() {
    let store = Store::start().await;
    for (query, code) in [
        ("unchanged_since=1", Code::Malformed),
        ("unchanged_since=1&stock=set&dry_run=true", Code::Malformed),
        ("unchanged_since=99999&stock=set", Code::Invalid),
    ] {
        let reply = store.send(import(query, "id,stock\n1,1\n")).await;
        reply.problem(code, Some(WriteOutcome::NotApplied));
    }
}

#[tokio::test]
async fn preview_warns_of_delivery() {
    let store = Store::start().await;
    store.send(import("", "SKU,Name,Price,Stock\nA,Vase,10,12\n")).await;
    for (file, expected) in [
        ("SKU,Name,Price,Qty\nA,Vase,4,12\n", [true; 2]),
        ("SKU,Name,Category,Price,Qty\nA,VASE GL,Home,10,3\n", [true; 2]),
        ("SKU,Name,Price,Qty\nA,Vase,10,12\nB,Bowl,4,3\n", [false; 2]),
        ("SKU,Quantity\nA,3\n", [false, true]),
        ("SKU,Name,Price,Stock\nA,Vase,11,3\n", [false; 2]),
        ("SKU,Price\nA,11\n", [false; 2]),
    ] {
        for (query, expected) in ["dry_run=true", "dry_run=true&stock=set"].iter().zip(expected) {
            let notes = store.send(import(query, file)).await.json()["notes"].to_string();
            assert_eq!(notes.contains(pygmy_table::DELIVERY_WARNING), expected, "{query} {file}");
        }
    }
}

#[tokio::test]
async fn possible_delivery_changes_no_price_unasked() {
    let store = Store::start().await;
    let own = "SKU,Name,Price,Qty\nA,Lamp,40.00,12\n";
    for _ in 0..2 {
        assert_eq!(store.send(import("", own)).await.json()["refused"], 0);
    }
    let before = store.contents().await;
    let note = "SKU,Name,Price,Qty\nB,Bowl,4.00,3\nA,Lamp,21.00,12\n";
    let reply = store.send(import("", note)).await;
    let problem = reply.problem(Code::Invalid, Some(WriteOutcome::NotApplied));
    assert!(problem.detail.contains("line 3 would replace the price"), "{}", problem.detail);
    assert_eq!(store.contents().await, before);

    let report = store.send(import("own_catalog=true", note)).await.json();
    assert!(report["created"] == 1 && report["replaced"] == 1, "{report}");
}

/// The first rows are stored before the later ones are read.
#[tokio::test]
async fn late_row_of_possible_delivery_is_refused() {
    let store = Store::start().await;
    let header = "SKU,Name,Price,Qty\n";
    store.send(import("", &format!("{header}A,Lamp,40.00,12\n"))).await;
    let new: Vec<_> = (0..2_500).map(|n| format!("N{n},New {n},1.00,1\n")).collect();
    let file = format!("{header}{}A,Lamp,21.00,12\n", new.concat());
    let report = store.send(import("", &file)).await.json();
    assert!(report["replaced"] == 0 && report["problems"][0]["pointer"] == "price", "{report}");
}

#[tokio::test]
async fn inventory_with_two_stocks_needs_map() {
    let store = Store::start().await;
    store.send(import("", "SKU,Name,Price,Stock\nA,Lamp,40.00,1\n")).await;
    let file = "Handle,SKU,Location,Committed,Available,On hand\nlamp,A,Shop,5,7,12\n";
    let reply = store.send(import("stock=set", file)).await;
    let problem = reply.problem(Code::Malformed, Some(WriteOutcome::NotApplied));
    assert!(problem.detail.contains("map='Available=stock'"), "{}", problem.detail);

    store.send(import("stock=set&map=Available%3Dstock", file)).await;
    assert_eq!(store.get("/v1/items?sku=A").await.json()["items"][0]["available"], 7);
}

#[tokio::test]
async fn preview_and_import_refuse_other_capitals() {
    let store = Store::start().await;
    let head = "sku,title,topic,price_cents\n";
    store.send(import("", &format!("{head}Lamp,Lamp,A,1\n"))).await;
    let file = format!("{head}LAMP,Lamp,A,1\nmug,Mug,A,1\nMug,Mug,A,1\nmug,Mug,A,1\n");
    for query in ["dry_run=true", ""] {
        let report = store.send(import(query, &file)).await.json();
        assert_eq!(report["created"], 1, "{report}");
        assert_eq!(table(&report["problems"], "line"), ["2", "4"], "{report}");
        assert_eq!(report.to_string().matches("capitals").count(), 2, "{report}");
    }
}

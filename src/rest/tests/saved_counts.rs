//! Counts that have only the time at which their file was saved. Each store has 10 of S1, and 1 of
//! S2.

use jiff::Timestamp;
use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    facts::minutes_ago,
    locations::{location, refused, till},
    papers::after_last_change,
    shipping::ok,
    stock_sheets::{book, file, shelf},
};
use crate::fixtures::store::post;

fn count(reference: &str, saved: Timestamp) -> String {
    format!("/v1/counts?reference={reference}&saved_at={saved}")
}

#[tokio::test]
async fn saved_count_keeps_later_sales() {
    let store = shelf().await;
    let saved = after_last_change(&store, 3).await;
    store.send(till("main", 3)).await;
    assert_eq!(book(&store, &count("c", saved), "S1,10").await, ["S1 booked 0 7"]);
    assert_eq!(book(&store, &count("c", saved), "S1,10").await, ["S1 already_booked 0 7"]);
}

#[tokio::test]
async fn late_paper_without_time_needs_recount() {
    let store = shelf().await;
    let saved = after_last_change(&store, 3).await;
    book(&store, "/v1/deliveries?reference=DN-1", "S1,6").await;
    let part = format!("{}&part=aisle", count("c", saved));
    refused(&store, file(&part, "S1,16"), Code::WrongState).await;
    assert_eq!(book(&store, &count("c", saved), "S1,16").await, ["S1 recount 0 16"]);

    let full = format!("{}&full=true", count("c", saved));
    assert_eq!(book(&store, &full, "S1,16\nS2,3").await, ["S1 recount 0 16", "S2 booked 2 3"]);
}

#[tokio::test]
async fn paper_with_time_needs_no_recount() {
    let store = shelf().await;
    let saved = after_last_change(&store, 3).await;
    let delivery = format!("/v1/deliveries?reference=DN-1&happened_at={}", Timestamp::now());
    book(&store, &delivery, "S1,6").await;
    assert_eq!(book(&store, &count("c", saved), "S1,9").await, ["S1 booked -1 15"]);
}

#[tokio::test]
async fn copy_of_last_count_is_refused() {
    let store = shelf().await;
    let saved = after_last_change(&store, 3).await;
    book(&store, &count("first", saved), "S1,10\nS2,1").await;
    store.send(till("main", 3)).await;
    let copied = after_last_change(&store, 1).await;
    let copy = file(&count("copy", copied), "S1,10\nS2,1");
    assert!(refused(&store, copy, Code::WrongState).await.contains("\"first\""));

    let stated = format!("{}&happened_at={copied}", count("again", copied));
    assert_eq!(book(&store, &stated, "S1,10\nS2,1").await, ["S1 booked 3 10", "S2 booked 0 1"]);
}

#[tokio::test]
async fn corrected_copy_needs_time_of_its_count() {
    let store = shelf().await;
    let saved = after_last_change(&store, 3).await;
    book(&store, &count("first", saved), "S1,10\nS2,11").await;
    store.send(till("main", 3)).await;
    let (corrected, rows) = (count("second", after_last_change(&store, 1).await), "S1,10\nS2,1");
    let refusal = refused(&store, file(&corrected, rows), Code::WrongState).await;

    let (_, time) = refusal.split_once("--happened-at ").unwrap();
    let stated = format!("{corrected}&happened_at={}", time.split_once(". ").unwrap().0);
    assert_eq!(book(&store, &stated, rows).await, ["S1 booked 0 7", "S2 booked -10 1"]);
}

#[tokio::test]
async fn new_count_may_find_an_old_number() {
    let store = shelf().await;
    let item = json!({ "sku": "V", "title": "Vase", "topic": "T", "price_cents": 1, "stock": 8 });
    store.send(post("/v1/items", &item)).await;
    let saved = after_last_change(&store, 3).await;
    book(&store, &count("first", saved), "S1,10\nS2,1\nV,8").await;
    book(&store, "/v1/deliveries?reference=DN-1", "S1,1\nS2,1\nV,1").await;
    let again = count("second", after_last_change(&store, 1).await);
    let lines = book(&store, &again, "S1,10\nS2,2\nV,9").await;
    assert!(lines.contains(&"S1 booked -1 10".to_owned()), "{lines:?}");
}

/// The file of another shop is imported with the sum of its locations, and is then counted.
#[tokio::test]
async fn older_file_divides_first_stock() {
    let store = shelf().await;
    ok(&store, location("town", true)).await;
    let item = json!({ "sku": "V", "title": "Vase", "topic": "T", "price_cents": 1, "stock": 8 });
    store.send(post("/v1/items", &item)).await;
    let path = count("opening", minutes_ago(60).parse().unwrap());
    let rows = "SKU,Location,Counted\nV,main,5\nV,town,3";
    assert_eq!(book(&store, &path, rows).await, ["V booked -3 5", "V booked 3 3"]);
}

#[tokio::test]
async fn older_file_does_not_add_to_later_total() {
    let store = shelf().await;
    ok(&store, location("town", true)).await;
    let saved = after_last_change(&store, 3).await;
    ok(&store, file("/v1/import?stock=set", "sku,stock\nS1,8")).await;
    let rows = "SKU,Location,Counted\nS1,main,5\nS1,town,3";
    let lines = book(&store, &count("c", saved), rows).await;
    assert_eq!(lines, ["S1 before_count 0 8", "S1 recount 0 0"]);
}

//! Deliveries and counts of many items.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::json;

use super::{
    facts::{minutes_ago, table, till},
    shipping::{committing, ok, patch},
};
use crate::fixtures::store::{Store, TestRequest, buy, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

pub(super) async fn shelf() -> Store {
    let store = committing().await;
    for id in 1..=3 {
        ok(&store, patch(&format!("/v1/items/{id}"), &json!({ "sku": format!("S{id}") }))).await;
    }
    store
}

pub(super) fn file(path: &str, text: &str) -> TestRequest {
    request("POST", path).header("content-type", "text/csv").body(text.to_owned())
}

pub(super) async fn book(store: &Store, path: &str, text: &str) -> Vec<String> {
    table(&ok(store, file(path, text)).await["lines"], "sku status difference on_hand")
}

#[tokio::test]
async fn delivery_adds_once_and_keeps_prices() {
    let (store, path) = (shelf().await, "/v1/deliveries?reference=LS-1");
    let note = "SKU,Name,Price,Quantity\nS1,Other,0.01,5\nS1,Other,0.01,7\n";
    for path in ["/v1/deliveries?dry_run=true", path] {
        assert_eq!(book(&store, path, note).await, ["S1 booked 12 22"]);
    }
    let longer = format!("{note}S2,Other,0.01,3\n");
    assert_eq!(book(&store, path, &longer).await, ["S1 already_booked 0 22", "S2 booked 3 4"]);
    assert_eq!(table(&json!([store.item(1).await]), "title price_cents"), ["Title 1 100"]);
}

#[tokio::test]
async fn doubtful_file_changes_nothing() {
    let (store, path) = (shelf().await, "/v1/deliveries?reference=LS-1");
    book(&store, path, "SKU,Quantity\nS2,3\n").await;
    let before = store.contents().await;
    for (path, text, code, why) in [
        (path, "SKU,Quantity\nS1,1\nS9,1\n", Code::NotFound, "\"S9\" in row 3"),
        (path, "SKU,Quantity\nS1,1\nS2,4\n", Code::WrongState, "a quantity of 3 for S2, not 4"),
        (path, "SKU,Left,Right\nS1,1,2\n", Code::Malformed, "map"),
        ("/v1/counts", "SKU,Counted\nS1,1\n", Code::Invalid, "reference"),
    ] {
        let problem = store.send(file(path, text)).await.problem(code, NOT_APPLIED);
        assert!(problem.detail.contains(why), "{problem:?}");
    }
    assert_eq!(store.contents().await, before);
}

#[tokio::test]
async fn count_keeps_later_movements_and_names_orders() {
    let store = shelf().await;
    for request in
        [buy(1, 2), buy(1, 4), request("POST", "/v1/orders/1/ship"), till(1, &minutes_ago(5))]
    {
        ok(&store, request).await;
    }
    let path =
        |minutes| format!("/v1/counts?reference={minutes}&happened_at={}", minutes_ago(minutes));
    let sheet = "SKU,On hand,Counted\nS1,10,6\nS2,1,1\n";
    for path in [path(10) + "&dry_run=true", path(10)] {
        let report = ok(&store, file(&path, sheet)).await;
        assert_eq!(
            table(&report["lines"], "status difference on_hand"),
            ["booked -4 3", "booked 0 1"]
        );
        assert_eq!(report["waiting_orders"], json!([2]));
    }
    assert_eq!(
        book(&store, &path(20), sheet).await,
        ["S1 before_count 0 3", "S2 before_count 0 1"]
    );
    let delivered = ok(&store, file("/v1/deliveries?reference=a", "SKU,Quantity\nS1,1\n")).await;
    assert_eq!(delivered["ready_orders"], json!([2]));
}

#[tokio::test]
async fn sheet_may_exceed_usual_body_limit() {
    let (store, row) = (shelf().await, "S3,A title of the usual length for a lamp,1\n");
    let text = |rows| format!("SKU,Name,Quantity\n{}", row.repeat(rows));
    assert_eq!(
        book(&store, "/v1/deliveries?reference=a", &text(10_000)).await,
        ["S3 booked 10000 10000"]
    );
    store
        .send(file("/v1/deliveries?reference=b", &text(50_000)))
        .await
        .problem(Code::TooLarge, NOT_APPLIED);
}

#[tokio::test]
async fn advice_corrects_mistyped_delivery() {
    let (store, at) = (shelf().await, minutes_ago(20));
    let path = format!("/v1/deliveries?reference=a&happened_at={at}");
    book(&store, &path, "SKU,Quantity\nS1,120\n").await;
    let refused = store.send(file(&path, "SKU,Quantity\nS1,12\n")).await;
    assert!(refused.text().contains("`replace`"));
    book(&store, "/v1/deliveries?reference=a&replace=true", "SKU,Quantity\nS1,12\n").await;
    let path = format!("/v1/counts?reference=a&happened_at={}", minutes_ago(10));
    assert_eq!(book(&store, &path, "SKU,Counted\nS1,22\n").await, ["S1 booked 0 22"]);
}

#[tokio::test]
async fn count_warns_of_shelf_below_zero() {
    let store = shelf().await;
    ok(&store, till(3, &minutes_ago(5))).await;
    let path = format!("/v1/counts?reference=a&happened_at={}", minutes_ago(10));
    let report = ok(&store, file(&path, "SKU,Counted\nS1,1\n")).await;
    assert!(report["notes"].to_string().contains("More units of S1 have left"), "{report}");
}

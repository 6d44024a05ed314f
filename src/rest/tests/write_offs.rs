//! A write-off is taken back once, as of its own time and location.

use serde_json::{Value, json};

use super::{
    facts::{minutes_ago, of, table},
    locations::{at, lamps, shelves},
    shipping::ok,
};
use crate::fixtures::store::{Store, TestRequest, buy, get, post, put, request};

fn change(body: &Value) -> TestRequest {
    post("/v1/items/1/stock", body)
}

/// Writes 2 of town's 3 lamps off an hour ago, and returns the request that takes that back.
async fn mistake(store: &Store) -> Value {
    let mut loss = json!({ "delta": -2, "reason": "stolen", "location": "town" });
    loss["happened_at"] = json!(minutes_ago(60));
    json!({ "undo": ok(store, change(&loss)).await["version"], "reason": "stolen" })
}

async fn losses(store: &Store) -> Vec<String> {
    let period = format!("/v1/losses?from=2020-01-01&to={}", minutes_ago(30));
    table(&ok(store, get(&period)).await["rows"], "reason location write_offs units")
}

#[tokio::test]
async fn loss_needs_its_place_among_several() {
    let store = lamps().await;
    let loss = json!({ "delta": -1, "reason": "damaged" });
    let late = json!({ "delta": -1, "reason": "stolen", "happened_at": minutes_ago(60) });
    let missed = json!({ "delta": -1, "reason": "count" });
    for request in [change(&loss), change(&late), change(&missed), post("/v1/skus/L/stock", &loss)]
    {
        let problem = store.send(request).await.json();
        assert_eq!(problem["code"], "wrong_state");
        assert!(problem["detail"].as_str().unwrap().contains("`location`"), "{problem}");
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");

    let token = json!({ "name": "town", "branch": true, "location": "town" });
    let secret = ok(&store, post("/v1/tokens", &token)).await["secret"].take();
    let bearer = format!("Bearer {}", secret.as_str().unwrap());
    ok(&store, change(&loss).header("authorization", &bearer)).await;
    // A shop corrects the number of the whole pool, and knows no shelves.
    ok(&store, change(&json!({ "delta": -1, "reason": "correction" }))).await;
    assert_eq!(shelves(&store).await, "main 4, outlet 4, town 2");
}

#[tokio::test]
async fn emptied_branch_may_have_had_the_loss() {
    let store = lamps().await;
    for (from, units) in [("outlet", 4), ("town", 3)] {
        let transfer = of(units, json!({ "from": from, "to": "main", "reference": from }));
        ok(&store, post("/v1/transfers", &transfer)).await;
    }
    let late = json!({ "delta": -1, "reason": "damaged", "happened_at": minutes_ago(60) });
    assert_eq!(store.send(change(&late)).await.json()["code"], "wrong_state");
}

#[tokio::test]
async fn item_of_one_place_needs_no_location() {
    let store = lamps().await;
    let item = json!({ "title": "T", "topic": "T", "price_cents": 1, "stock": 2 });
    ok(&store, put("/v1/items/9", &item)).await;
    let loss = json!({ "delta": -1, "reason": "damaged" });
    assert_eq!(ok(&store, post("/v1/items/9/stock", &loss)).await["on_hand"], 1);
}

#[tokio::test]
async fn undo_restores_shelf_and_losses_once() {
    let store = lamps().await;
    let (undo, _) = (mistake(&store).await, ok(&store, buy(1, 1)).await);
    assert_eq!(losses(&store).await, ["stolen town 1 2"]);
    for _ in 0..2 {
        ok(&store, post("/v1/skus/L/stock", &undo).key("retried")).await;
    }
    for (delta, code) in [(0, "reference_taken"), (-1, "reference_reused")] {
        let mut again = undo.clone();
        again["delta"] = json!(delta);
        let problem = store.send(change(&again)).await.json();
        assert_eq!(problem["code"], code);
        assert!(problem["detail"].as_str().unwrap().contains("corrected already"), "{problem}");
    }
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
    assert_eq!(losses(&store).await, [""; 0]);
}

#[tokio::test]
async fn reference_of_clerk_blocks_no_undo() {
    let store = lamps().await;
    let undo = mistake(&store).await;
    let mut loss = json!({ "delta": -1, "reason": "stolen", "location": "town" });
    loss["reference"] = json!(format!("undo-{}", undo["undo"]));
    ok(&store, change(&loss)).await;
    ok(&store, change(&undo)).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 2");
}

#[tokio::test]
async fn undo_adds_nothing_to_later_count() {
    let store = lamps().await;
    let undo = mistake(&store).await;
    ok(&store, at("counts", "town", 3)).await;
    ok(&store, change(&undo)).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
    assert_eq!(store.item(1).await["available"], 8);
    assert_eq!(losses(&store).await, [""; 0]);
}

/// One lamp was stolen, and the count has shown that the write-off of two was a typing error.
#[tokio::test]
async fn correction_keeps_the_real_loss() {
    let store = lamps().await;
    let mut correction = mistake(&store).await;
    correction["delta"] = json!(-1);
    ok(&store, at("counts", "town", 2)).await;
    ok(&store, change(&correction)).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 2");
    assert_eq!(losses(&store).await, ["stolen town 1 1"]);
}

#[tokio::test]
async fn undo_gives_new_item_no_units() {
    let store = lamps().await;
    let undo = mistake(&store).await;
    assert!(store.send(request("DELETE", "/v1/items/1")).await.status.is_success());
    let item = json!({ "title": "T", "topic": "T", "price_cents": 1, "stock": 2 });
    ok(&store, put("/v1/items/1", &item)).await;
    assert_eq!(store.send(change(&undo)).await.json()["code"], "not_found");
}

#[tokio::test]
async fn damaged_return_without_receipt_is_a_loss() {
    let store = lamps().await;
    let fields = json!({ "restock": false, "refund_cents": 5, "location": "town" });
    let mut damaged = of(2, fields);
    damaged["happened_at"] = json!(minutes_ago(60));
    ok(&store, post("/v1/returns", &damaged)).await;
    assert_eq!(losses(&store).await, ["damaged town 1 2"]);
    assert_eq!(shelves(&store).await, "main 5, outlet 4, town 3");
    assert_eq!(store.item(1).await["available"], 8);
}

#[tokio::test]
async fn undo_needs_its_write_off() {
    let store = lamps().await;
    let index = mistake(&store).await["undo"].take();
    let delivery = ok(&store, change(&json!({ "delta": 1, "reason": "received" }))).await;
    let token = json!({ "name": "depot", "branch": true, "location": "main" });
    let depot = ok(&store, post("/v1/tokens", &token)).await["secret"].take();
    let foreign = change(&json!({ "undo": index, "reason": "stolen" }))
        .header("authorization", format!("Bearer {}", depot.as_str().unwrap()));
    let before = store.contents().await;
    for (request, code) in [
        (change(&json!({ "delta": 2, "reason": "stolen" })), "invalid"),
        (change(&json!({ "undo": index, "reason": "damaged" })), "invalid"),
        (change(&json!({ "undo": index, "reason": "stolen", "delta": 9 })), "invalid"),
        (change(&json!({ "undo": index, "reason": "stolen", "delta": -2 })), "invalid"),
        (change(&json!({ "undo": index, "reason": "stolen", "location": "main" })), "invalid"),
        (change(&json!({ "undo": delivery["version"], "reason": "received" })), "not_found"),
        (post("/v1/items/2/stock", &json!({ "undo": index, "reason": "stolen" })), "not_found"),
        (foreign, "forbidden"),
    ] {
        let problem = store.send(request).await.json();
        assert_eq!(table(&json!([problem]), "code outcome"), [format!("{code} not_applied")]);
    }
    assert_eq!(store.contents().await, before);
}

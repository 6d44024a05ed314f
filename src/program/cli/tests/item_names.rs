//! Numbers, SKUs and words that name items.

use super::*;

/// A store with item 5, and item 8 with the SKU `RR-1`. The outcome of a deletion is unknown.
async fn store() -> Mock {
    Mock::start(|seen| {
        let mut rhymes = item(8, "Raft in Rhymes", 3);
        rhymes["sku"] = json!("RR-1");
        let page =
            |items: Value| MockReply::json(200, json!({"items": items, "next_cursor": null}));
        match seen.line.as_str() {
            "GET /v1/items?ids=8%2C5" => page(json!([rhymes, item(5, "Five", 1)])),
            line if line.contains("skus=RR-1") || line.contains("q=rhymes") => {
                page(json!([rhymes]))
            }
            line if line.starts_with("GET /v1/items?") => page(json!([])),
            "DELETE /v1/items/8" => MockReply::problem(504, "timeout", Some("unknown"), false),
            _ => MockReply::problem(409, "wrong_state", Some("not_applied"), false),
        }
    })
    .await
}

async fn run(store: &Mock, line: &str) -> Ran {
    pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await
}

#[tokio::test]
async fn commands_share_syntax_of_lines() {
    let store = store().await;
    let lines = json!([
        {"item": 5, "quantity": 2}, {"sku": "RR-1", "quantity": 3}, {"sku": "42", "quantity": 1},
    ]);
    for command in ["buy", "reserve", "ship 1", "return 1"] {
        run(&store, &format!("{command} 5:2 sku:RR-1:3 sku:42")).await;
        assert_eq!(store.seen().pop().unwrap().body["lines"], lines, "{command}");
    }
    for command in ["buy", "reserve"] {
        run(&store, &format!("{command} --sku A:2")).await;
        let whole = json!([{"sku": "A:2", "quantity": 1}]);
        assert_eq!(store.seen().pop().unwrap().body["lines"], whole, "{command}");
    }
}

#[tokio::test]
async fn commands_accept_sku_for_number() {
    let store = store().await;
    for (line, request) in [
        ("lookup sku:RR-1", "/8"),
        ("ledger sku:RR-1", "GET /v1/items/8/ledger"),
        ("prices sku:RR-1", "GET /v1/items/8/prices"),
        ("patch-item sku:RR-1 --title T", "PATCH /v1/items/8"),
        ("stock sku:RR-1 --delta 1", "POST /v1/skus/RR-1/stock"),
        ("orders --item sku:RR-1", "sku=RR-1"),
    ] {
        run(&store, line).await;
        let seen = store.seen().pop().unwrap().line;
        assert!(seen.contains(request), "{line}: {seen}");
    }
}

#[tokio::test]
async fn unknown_sku_is_named() {
    let store = store().await;
    let message = "There is no item with the SKU \"X\"; `pygmy items` lists all.";
    let ran = run(&store, "delete-item sku:X").await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::No, message));
    let ran = run(&store, "item sku:RR-1 5 sku:X").await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::No, message));
    assert!(ran.out.contains("Raft in Rhymes") && ran.out.contains("Five"), "{}", ran.out);
}

#[tokio::test]
async fn retry_of_deletion_by_sku_names_number() {
    let ran = run(&store().await, "delete-item sku:RR-1 --timeout 1").await;
    assert_eq!(ran.exit, Exit::Unknown);
    assert!(ran.error.ends_with("the item number 8 in place of the SKU"), "{}", ran.error);
}

#[tokio::test]
async fn search_falls_back_to_words() {
    let ran = run(&store().await, "search rhymes").await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("Raft in Rhymes"), "{}", ran.error);
}

#[tokio::test]
async fn negative_delta_asks_for_reason() {
    let ran = run(&store().await, "stock 5 --delta -1").await;
    assert!(ran.exit == Exit::Usage && ran.error.contains("--reason damaged"), "{}", ran.error);
}

//! `pygmy restore-prices`

use super::*;

const AT: [&str; 3] = ["restore-prices", "--at", "2025-02-01"];

/// An item of January that was changed in March.
fn changed(id: u64, price_cents: u64, version: u64) -> Value {
    let mut changed = item(id, &format!("Title {id}"), 5);
    changed["updated_at"] = json!("2025-03-09T00:00:00Z");
    (changed["price_cents"], changed["version"]) = (json!(price_cents), json!(version));
    changed
}

/// Prices, each with the month and the day of its beginning.
fn history(prices: &[(u64, &str)]) -> MockReply {
    let price = |(cents, day): &(u64, &str)| {
        let millis = if *day == "03-01" { 500 } else { 0 };
        let from = format!("2025-{day}T00:00:00.{millis}Z");
        json!({"price_cents": cents, "from": from, "to": null})
    };
    let prices: Vec<_> = prices.iter().map(price).collect();
    MockReply::json(200, json!({"prices": prices, "lowest_30_days_cents": null}))
}

/// Item 1 is sold during the command, and item 2 edited. Item 3 has a short history, item 4 was
/// only sold, item 5 is new, and item 6 got its price later than the others.
async fn store() -> Mock {
    Mock::start(|seen| {
        let mismatch = MockReply::problem(412, "version_mismatch", Some("not_applied"), false);
        match seen.line.as_str() {
            "GET /v1/items?limit=1000" => {
                let mut items: Vec<_> = (1..=6).map(|id| changed(id, 100, 7)).collect();
                items[4]["created_at"] = json!("2025-03-01T00:00:00Z");
                MockReply::json(200, json!({"items": items, "next_cursor": null}))
            }
            "GET /v1/items/1/prices" => history(&[(5, "01-02"), (900, "02-01"), (100, "03-01")]),
            "GET /v1/items/2/prices" => history(&[(4900, "01-02"), (100, "03-01")]),
            "GET /v1/items/3/prices" => history(&[(200, "02-02"), (100, "03-01")]),
            "GET /v1/items/4/prices" => history(&[(100, "01-02")]),
            "GET /v1/items/6/prices" => history(&[(110, "01-02"), (100, "03-05")]),
            "GET /v1/items/1" => MockReply::json(200, changed(1, 100, 8)),
            "GET /v1/items/2" => MockReply::json(200, changed(2, 5200, 8)),
            "PATCH /v1/items/1" | "PATCH /v1/items/2" if seen.headers["if-match"] == "\"7\"" => {
                mismatch
            }
            _ => MockReply::json(200, changed(1, 900, 9)),
        }
    })
    .await
}

#[tokio::test]
async fn restore_keeps_sales_and_later_edits() {
    let mock = store().await;
    let ran = pygmy(&mock.url, &[&AT[..], &["--until", "2025-03-01", "--json"]].concat()).await;
    assert_eq!(ran.exit, Exit::No, "{}", ran.error);
    let report: Value = serde_json::from_str(&ran.out).unwrap();
    let items = report["items"].as_array().unwrap();
    let results: Vec<_> = items.iter().map(|item| (&item["id"], &item["result"])).collect();
    let expected = json!([
        [2, "changed_since"],
        [1, "restored"],
        [6, "changed_since"],
        [3, "history_too_short"]
    ]);
    assert_eq!(json!(results), expected);
    assert_eq!((&report["restored"], &report["created_since"]), (&json!(1), &json!(1)));
    let writes = mock.seen().into_iter().filter(|seen| seen.line.starts_with("PATCH"));
    let mut writes: Vec<_> = writes
        .map(|seen| format!("{} {:?} {}", seen.line, seen.headers["if-match"], seen.body))
        .collect();
    writes.sort();
    let expected = [
        r#"PATCH /v1/items/1 "\"7\"" {"price_cents":900}"#,
        r#"PATCH /v1/items/1 "\"8\"" {"price_cents":900}"#,
        r#"PATCH /v1/items/2 "\"7\"" {"price_cents":4900}"#,
    ];
    assert_eq!(writes, expected);
}

#[tokio::test]
async fn preview_of_restore_sends_no_write() {
    let mock = store().await;
    let ran = pygmy(&mock.url, &[&AT[..], &["--dry-run"]].concat()).await;
    assert!(
        ran.out.ends_with("3 prices would be restored, 1 would be left as they are"),
        "{}",
        ran.out
    );
    let short = ran.out.lines().find(|line| line.contains("Title 3")).unwrap();
    assert!(short.contains("history is too short") && ran.out.contains("49.00"), "{}", ran.out);
    assert!(mock.seen().iter().all(|seen| seen.line.starts_with("GET")));
    let ran = pygmy(&mock.url, &[&AT[..], &["--until", "2025-01-01"]].concat()).await;
    assert_eq!(ran.exit, Exit::Usage);
}

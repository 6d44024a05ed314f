//! Shipments, refunds, the journal, and the other commands of feature level 8.

use super::*;

const AT: &str = "2025-01-31T09:30:00.000Z";

/// An order with a shipment, waiting units, two refunds and a cancellation.
fn amended() -> Value {
    let mut sold = order(1, 8);
    let refund = |id, cents| {
        json!({
            "id": id, "lines": [], "restock": false, "refund_cents": cents, "returned_at": AT,
        })
    };
    sold["returns"] = json!([refund("refund-1-1", 90_000), refund("refund-1-2", 490)]);
    sold["shipments"] = json!([{
        "lines": [{"line": 0, "item": 8, "quantity": 1}], "reference": "DE-4711",
        "shipped_at": AT, "index": 9,
    }]);
    (sold["fulfillment"], sold["cancel_refund_cents"]) = (json!("waiting"), json!(7777));
    sold["lines"][0]["backordered"] = json!(313);
    sold
}

fn reply(seen: &MockRequest) -> Value {
    let mut committed = item(8, "T", 414);
    (committed["committed"], committed["sku"]) = (json!(212), json!("RR-1"));
    let (_, target) = seen.line.split_once(' ').expect("a method and a target");
    match target.split('?').next().expect("a path") {
        "/v1/policy/money" => json!({"currency": null}),
        "/v1/policy/time-zone" => json!({"time_zone": null}),
        "/v1/policy/stock" if seen.line.starts_with("PUT") => seen.body.clone(),
        "/v1/policy/stock" => json!({"commit_until_shipped": false, "open_order_limit": 50}),
        "/v1/policy" => json!({
            "key_retention_hours": 24, "key_limit": 1000, "restock_quantity": 50,
            "restock_interval_s": 30, "change_history": 1000, "price_history": 100,
            "reservation_limit": 100, "reservation_history": 100, "reservation_ttl_max_s": 60,
        }),
        "/v1/journal" => json!({"next_cursor": "j1-1-0", "rows": [{
            "id": "refund-1-1", "kind": "refund", "at": AT, "order": 1, "amount_cents": -490,
            "tax_cents": -5, "index": 9,
        }]}),
        "/v1/journal/days" => json!({"next_cursor": null, "days": [{
            "date": "2025-01-31", "currency": "JPY", "currency_decimals": 0, "sales": 1,
            "sales_cents": 1400, "refunds": 1, "refunds_cents": -490, "amount_cents": 910,
            "tax_cents": 0,
        }]}),
        "/v1/changes" => json!({"next_after": 9, "changes": [
            {"index": 9, "kind": "order", "id": 1, "what": "changed", "event": "shipped"},
        ]}),
        "/v1/items" if seen.line.starts_with("GET") => {
            json!({"items": [committed], "next_cursor": null})
        }
        "/v1/items/8/availability" => json!({
            "item": 8, "on_hand": 414, "available": 202, "deductions": [{
                "kind": "committed", "units": 212, "text": "sold and not shipped",
                "orders": [{"id": 1, "reference": "web:7", "units": 200}],
            }],
        }),
        "/v1/orders" if target.contains("shop_number=1050") => {
            json!({"orders": [amended()], "next_cursor": null})
        }
        "/v1/orders" if seen.line.starts_with("GET") => json!({"orders": [], "next_cursor": null}),
        "/v1/open-orders" => json!({"groups": [{
            "fulfillment": "to_ship", "fulfillment_location": "main", "channel": "web",
            "orders": 3, "oldest_at": AT,
        }]}),
        "/v1/losses" => json!({"rows": [
            {"reason": "stolen", "location": "town", "write_offs": 2, "units": 57},
        ]}),
        path if path.ends_with("/erase") => {
            json!({"orders": 0, "reservations": 0, "next_cursor": null})
        }
        path if path.starts_with("/v1/orders") || path.ends_with("/confirm") => amended(),
        path if path.starts_with("/v1/reservations") => json!({
            "id": 1, "lines": [], "total_cents": 0, "status": "held", "created_at": AT,
            "expires_at": AT, "index": 3,
        }),
        _ => committed,
    }
}

/// Runs a command. Returns its last request, other than those for the decimals and the sum.
async fn run(line: &str) -> (Ran, Option<MockRequest>) {
    let store =
        mock::Mock::start(|seen| MockReply::json(200, reply(seen)).with("etag", "\"1\"")).await;
    let ran = pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await;
    (
        ran,
        store
            .seen()
            .into_iter()
            .rfind(|seen| seen.line != GET_MONEY && !seen.line.ends_with("/availability")),
    )
}

async fn sent(line: &str) -> MockRequest {
    let (ran, seen) = run(line).await;
    assert_eq!(ran.exit, Exit::Ok, "{line}: {}", ran.error);
    seen.expect("a request")
}

#[tokio::test]
async fn order_changes_send_lines_and_amounts() {
    for (line, target, body) in [
        ("ship 1", "ship", json!({})),
        (
            "ship 1 5:2 --sku a:b --sku c:2:3 --line 0 --reference DE-1",
            "ship",
            json!({"reference": "DE-1", "lines": [
                {"item": 5, "quantity": 2}, {"sku": "a:b", "quantity": 1},
                {"sku": "c:2", "quantity": 3}, {"line": 0, "quantity": 1},
            ]}),
        ),
        (
            "return 1 --line 1:2 --tax 0.10",
            "return",
            json!({"lines": [{"line": 1, "quantity": 2}], "restock": true, "tax_cents": 10}),
        ),
        ("refund 1 4.90 --reason late", "return", json!({"refund_cents": 490, "reason": "late"})),
        ("cancel 1 --refund 2 --tax 0", "cancel", json!({"refund_cents": 200, "tax_cents": 0})),
        (
            "erase-order 1 --metadata=false --unshipped",
            "erase",
            json!({"reference": true, "metadata": false, "reasons": true, "unshipped": true}),
        ),
    ] {
        let seen = sent(line).await;
        assert_eq!((seen.line, seen.body), (format!("POST /v1/orders/1/{target}"), body), "{line}");
    }
}

#[tokio::test]
async fn new_flags_reach_their_fields() {
    for (line, pointer, value) in [
        ("patch-order 1 --customer grace", "/customer", json!("grace")),
        ("patch-order 1 --reference=", "/reference", json!(null)),
        ("confirm 1 --customer ada", "/customer", json!("ada")),
        ("confirm 1 --reference pay-7", "/reference", json!("pay-7")),
        ("confirm 1 --line-tax 1=0.70", "/lines", json!([{"line": 1, "tax_cents": 70}])),
        ("reserve 5 5 --separate-lines", "/separate_lines", json!(true)),
        ("buy 5 5 --separate-lines", "/separate_lines", json!(true)),
        (
            "buy 5 6:2 --line-price 1=3 --line-discount 1=1 --line-tax 1=0.50",
            "/lines/1",
            json!({
                "item": 6, "quantity": 2, "unit_price_cents": 300, "discount_cents": 100,
                "tax_cents": 50,
            }),
        ),
        ("patch-item 8 --customer-limit 0", "/customer_limit", json!(0)),
        (
            "put-item 8 --title T --topic A --price 1 --customer-limit 2",
            "/customer_limit",
            json!(2),
        ),
        ("replace-lines 1 5:2 --sku S", "/lines/1", json!({"sku": "S", "quantity": 1})),
        ("patch-item 8 --active false", "/active", json!(false)),
        ("put-item 8 --title T --topic A --price 1 --active no", "/active", json!(false)),
        ("create-item --title T --topic A --price 1 --track-stock 0", "/track_stock", json!(false)),
        (
            "policy set commit_until_shipped=true",
            "",
            json!({"commit_until_shipped": true, "open_order_limit": 50}),
        ),
    ] {
        assert_eq!(sent(line).await.body.pointer(pointer), Some(&value), "{line}");
    }
}

#[tokio::test]
async fn ambiguous_purchase_is_not_sent() {
    for line in ["buy 5 6 --quantity 2", "buy 5 6 --price 1", "buy 5 --line-tax 1=1"] {
        let (ran, seen) = run(line).await;
        assert_eq!((ran.exit, seen.is_none()), (Exit::Usage, true), "{line}");
    }
}

#[tokio::test]
async fn if_version_becomes_if_match() {
    for line in [
        "patch-order 1 --label paid",
        "ship 1",
        "cancel 1",
        "return 1 5",
        "refund 1 1",
        "confirm 1",
        "extend 1",
        "replace-lines 1 5",
        "release 1",
        "stock --sku RR-1 --set 3",
    ] {
        assert_eq!(sent(&format!("{line} --if-version 7")).await.headers["if-match"], "\"7\"");
    }
}

#[tokio::test]
async fn filters_reach_their_parameters() {
    for (line, part) in [
        ("orders --to-ship", "fulfillment=to_ship"),
        ("orders --to-collect", "fulfillment=to_collect"),
        ("orders --cancelled", "cancelled=true"),
        ("order #1050", "shop_number=1050"),
        ("losses --from 2025-01-01 --location town", "losses?from=2025-01-01&location=town"),
        ("orders --waiting --sku RR-1", "sku=RR-1&fulfillment=waiting"),
        ("items --active", "active=true"),
        ("items --active false", "active=false"),
        ("item --sku RR-1", "/v1/items?skus=RR-1"),
        ("stock --sku RR-1 --delta 2", "POST /v1/skus/RR-1/stock"),
        ("journal --from 2025-01-31 --time-zone Japan", "journal?from=2025-01-31&time_zone=Japan"),
        (
            "export --what journal --to 2025-01-31 --time-zone Japan -o /dev/null",
            "what=journal&format=csv&to=2025-01-31&time_zone=Japan",
        ),
    ] {
        let seen = sent(line).await.line;
        assert!(seen.contains(part), "{line}: {seen}");
    }
}

#[tokio::test]
async fn narrow_lists_point_to_channel_orders() {
    let (ran, _) = run("orders --ready").await;
    assert!(ran.error.contains("`pygmy orders --to-ship` has them"), "{}", ran.error);
    let (ran, _) = run("orders --status cancelled").await;
    assert!(ran.error.contains("`pygmy orders --cancelled` has them"), "{}", ran.error);
}

#[tokio::test]
async fn number_of_store_points_to_shop_order() {
    let mut sold = order(1, 8);
    sold["reference"] = json!("web:1050");
    let list = MockReply::json(200, json!({"orders": [sold], "next_cursor": null}));
    let missing = MockReply::problem(404, "not_found", None, false);
    for (own, exit) in [(MockReply::json(200, order(1050, 8)), Exit::Ok), (missing, Exit::No)] {
        let store = Mock::script(vec![own, list.clone()]).await;
        let ran = pygmy(&store.url, &["order", "1050"]).await;
        assert_eq!(ran.exit, exit);
        assert!(ran.error.contains("one of these: 1 (web:1050)."), "{}", ran.error);
    }
}

#[tokio::test]
async fn output_shows_units_and_refunds() {
    for (line, parts) in [
        ("order 1", &["waiting", "313", "DE-4711", "77.77"][..]),
        ("refund 1 4.90", &["This refund: 4.90 (refund-1-2)"]),
        ("item 8", &["on hand", "committed", "212"]),
        ("item 8", &["- 212 sold and not shipped", "200 in order 1 (web:7)", "12 in older ones"]),
        ("items", &["on hand", "committed", "212"]),
        ("journal", &["refund-1-1", "-4.90", "-0.05"]),
        ("journal --days", &["2025-01-31", "1400", "-490", "JPY"]),
        ("changes --after 0", &["event", "shipped"]),
        ("changes --after 0 --json", &[r#""event":"shipped""#]),
        ("policy show", &["commit_until_shipped", "open_order_limit"]),
    ] {
        let out = run(line).await.0.out;
        assert!(parts.iter().all(|part| out.contains(part)), "{line}: {out}");
    }
}

#[tokio::test]
async fn missing_item_of_several_exits_with_no() {
    let (ran, _) = run("item 8 9 --json").await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).unwrap()["items"][0]["id"], 8);
    assert!(ran.exit == Exit::No && ran.error.contains("no item 9;"), "{}", ran.error);
}

#[tokio::test]
async fn unknown_customer_exits_with_no() {
    let (ran, seen) = run("erase-customer Ada --reasons").await;
    assert_eq!(seen.expect("a request").body["reasons"], true);
    assert!(ran.exit == Exit::No && ran.error.contains("must match exactly"), "{}", ran.error);
}

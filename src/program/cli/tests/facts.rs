//! The flags and columns for actor, channel, reference and time, and the report of sales.

use super::*;

const AT: &str = "2025-01-31T09:30:00Z";

/// The result and the last request of a command, if the store always has this reply.
async fn run(line: &str, reply: MockReply) -> (Ran, MockRequest) {
    let store = Mock::script(vec![reply]).await;
    let ran = pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await;
    (ran, store.seen().pop().unwrap())
}

async fn sent(line: &str) -> MockRequest {
    run(line, MockReply::problem(409, "wrong_state", Some("not_applied"), false)).await.1
}

#[tokio::test]
async fn each_fact_takes_reference_and_time() {
    for (line, path) in [
        ("buy 5 --already-sold", "orders"),
        ("ship 1", "orders/1/ship"),
        ("return 1 5", "orders/1/return"),
        ("refund 1 --shipping", "orders/1/refund"),
        ("cancel 1", "orders/1/cancel"),
        ("stock 5 --delta 1", "items/5/stock"),
        ("stock sku:A --set 1", "skus/A/stock"),
        ("return --without-order 5 --refund 1", "returns"),
    ] {
        let flags = "--reference r --unique-reference --happened-at 2025-01-31T10:30:00+01:00";
        let seen = sent(&format!("{line} {flags}")).await;
        let fields = ["reference", "unique_reference", "happened_at"].map(|name| &seen.body[name]);
        assert_eq!(json!(fields), json!(["r", true, AT]), "{line}");
        assert_eq!(seen.line, format!("POST /v1/{path}"));
    }
}

#[tokio::test]
async fn flags_reach_their_fields() {
    let unknown_sale = "return --without-order 5 sku:A:2 --refund 7 --damaged --channel town";
    let token = "token create till-1 --scope channel --channel town";
    for (line, pointer, value) in [
        ("buy 5 --channel town", "/channel", json!("town")),
        ("reserve 5 --channel town", "/channel", json!("town")),
        (unknown_sale, "/channel", json!("town")),
        (unknown_sale, "/lines/1", json!({"sku": "A", "quantity": 2})),
        (unknown_sale, "/refund_cents", json!(700)),
        (unknown_sale, "/restock", json!(false)),
        (token, "/channel", json!("town")),
        (token, "/channel_only", json!(true)),
        ("create-item --title T --topic A --price 1 --reorder-point 3", "/reorder_point", json!(3)),
        ("patch-item 5 --reorder-point 0", "/reorder_point", json!(0)),
        ("patch-item 5 --reorder-point=", "/reorder_point", Value::Null),
    ] {
        assert_eq!(sent(line).await.body.pointer(pointer), Some(&value), "{line}");
    }
}

#[tokio::test]
async fn batch_table_has_channel_and_time() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    write!(file, "item,channel,happened_at,already_sold\n5,web,{AT},yes\n6,,,\n").unwrap();
    let seen = sent(&format!("order-batch {} --channel town", file.path().display())).await;
    let fields = |at: usize| {
        ["channel", "happened_at", "already_sold"].map(|name| &seen.body["orders"][at][name])
    };
    assert_eq!(json!([0, 1].map(fields)), json!([["web", AT, true], ["town", null, null]]));
}

#[tokio::test]
async fn filters_reach_their_parameters() {
    let export = "export --what sales --by day";
    for line in ["orders", "reservations", "ledger 5", "journal", "changes", "sales", export] {
        let seen = sent(&format!("{line} --actor till-1 --channel town")).await;
        assert!(seen.line.contains("actor=till-1&channel=town"), "{}", seen.line);
    }
    assert_eq!(sent(export).await.line, "GET /v1/export?what=sales&format=csv&by=day");
    assert!(sent("items --reorder").await.line.ends_with("reorder=true"));
}

#[test]
fn unclear_facts_are_refused() {
    for line in [
        "ship 1 --unique-reference",
        "ship 1 --happened-at 2025-01-31",
        "return --sku A",
        "return --without-order 5",
        "return 1 --without-order 5 --refund 1",
        "return 1 5 --channel town",
        "receive note.csv",
        "sales --by colour",
        "token create till-1 --scope channel",
    ] {
        assert!(Cli::try_parse_from(format!("pygmy {line}").split(' ')).is_err(), "{line}");
    }
}

#[tokio::test]
async fn refusal_names_flags() {
    let detail = json!({"detail": "/happened_at needs `already_sold`."});
    let reply = MockReply::problem_with(422, "invalid", Some("not_applied"), false, detail);
    let ran = run(&format!("buy 5 --happened-at {AT}"), reply).await.0;
    assert_eq!(ran.error, "--happened-at needs --already-sold.");
}

#[tokio::test]
async fn order_shows_source_only_with_values() {
    let mut sold = order(1, 5);
    sold["cancelled_at"] = json!(AT);
    let plain = run("order 1", MockReply::json(200, &sold)).await.0.out;
    (sold["channel"], sold["happened_at"]) = (json!("town"), json!(AT));
    sold["cancel_actor"] = json!("grace");
    let out = run("order 1", MockReply::json(200, &sold)).await.0.out;
    for text in ["actor", "channel", "happened", "town", "grace", "cancellation"] {
        assert!(out.contains(text) && !plain.contains(text), "{text}: {plain}\n{out}");
    }
}

#[tokio::test]
async fn sales_show_totals_and_stock() {
    let (mut report, mut row) = <(crate::api::SalesReport, crate::api::SalesRow)>::default();
    row.refunds_cents = -490;
    report.totals.push(row.clone());
    (row.title, row.available, row.reorder_point) = (Some("Mug".into()), Some(313), Some(414));
    report.rows.push(row);
    let (ran, seen) = run("sales --by item,channel", MockReply::json(200, report)).await;
    assert_eq!(seen.line, "GET /v1/sales?limit=100&by=item%2Cchannel");
    for text in ["Mug", "(none)", "Total", "-4.90", "313", "414"] {
        assert!(ran.out.contains(text), "{text}: {}", ran.out);
    }
}

#[tokio::test]
async fn days_of_sales_name_their_zone() {
    let (mut report, row) = <(crate::api::SalesReport, crate::api::SalesRow)>::default();
    report.totals.push(row);
    for (flag, zone) in [("", "UTC"), (" --time-zone Asia/Tokyo", "Asia/Tokyo")] {
        let (ran, _) = run(&format!("sales --by day{flag}"), MockReply::json(200, &report)).await;
        assert!(ran.out.contains(&format!("date ({zone})")), "{}", ran.out);
    }
}

#[tokio::test]
async fn empty_reorder_list_explains_reorder_points() {
    let store = Mock::start(|seen| match seen.line.as_str() {
        GET_MONEY => MockReply::json(200, json!({"currency": "EUR", "decimals": 2})),
        _ => MockReply::json(200, json!({"items": [], "next_cursor": null})),
    })
    .await;
    assert!(pygmy(&store.url, &["items", "--reorder"]).await.error.contains("--reorder-point"));
    assert_eq!(pygmy(&store.url, &["items"]).await.error, "");
}

#[tokio::test]
async fn withheld_units_are_listed_and_dismissed() {
    assert!(sent("items --below-zero").await.line.contains("below_zero=true"));
    assert_eq!(sent("stock 5 --dismiss-withheld").await.line, "DELETE /v1/items/5/withheld");
    let one = sent("stock 5 --dismiss-withheld --location town").await;
    assert_eq!(one.line, "DELETE /v1/items/5/withheld?location=town");
}

//! The flags and columns for a stock that several systems sell.

use super::*;

const AT: &str = "2025-01-31T09:30:00.000Z";

fn reply(seen: &MockRequest) -> Value {
    let mut sold = order(1, 8);
    let line = &mut sold["lines"][0];
    (line["cancelled"], line["to_ship"], line["short"]) = (json!(313), json!(414), json!(515));
    sold["returns"] = json!([
        {"id": "refund-1-1", "lines": [], "restock": false, "refund_cents": 490, "returned_at": AT},
    ]);
    sold["shipments_taken_back"] = json!([{
        "lines": [{"line": 0, "item": 8, "quantity": 1}], "shipped_at": AT, "index": 616,
        "taken_back_at": "2025-02-03T09:30:00.000Z",
    }]);
    match seen.line.as_str() {
        line if line.contains("/batch") => json!({"results": []}),
        line if line.contains("/items") => {
            let mut packed = item(8, "T", 0);
            packed["requires_shipping"] = json!(true);
            packed
        }
        line if line.contains("/reservations?") => json!({"next_cursor": null, "reservations": [{
            "id": 1, "lines": sold["lines"], "total_cents": 0, "status": "held", "created_at": AT,
            "expires_at": AT, "index": 3, "reference": "c17",
        }]}),
        _ => sold,
    }
}

/// The output and the last request of a command that succeeds.
async fn run(line: &str) -> (String, MockRequest) {
    let store = Mock::start(|seen| MockReply::json(200, reply(seen)).with("pygmy-index", 9)).await;
    let ran = pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(ran.exit, Exit::Ok, "{line}: {}", ran.error);
    (ran.out, store.seen().pop().unwrap())
}

#[tokio::test]
async fn flags_reach_their_routes_and_fields() {
    let lines = json!([{"sku": "A", "quantity": 2}, {"line": 0, "quantity": 1}]);
    for (line, path, body) in [
        ("cancel 1 --only sku:A:2 --line 0", "orders/1/cancel", json!({"lines": lines})),
        ("refund 1 --item sku:A:2 --line 0", "orders/1/refund", json!({"lines": lines})),
        ("refund 1 --shipping", "orders/1/refund", json!({"shipping": true})),
        (
            "refund 1 2 --tax 0 --reference r --reason late",
            "orders/1/refund",
            json!({"refund_cents": 200, "tax_cents": 0, "reference": "r", "reason": "late"}),
        ),
        (
            "edit-order 1 --remove sku:A:2 --remove-line 0 --add 8 --price 2",
            "orders/1/edit",
            json!({"remove": lines, "add": [{"item": 8, "quantity": 1, "unit_price_cents": 200}]}),
        ),
        ("unship 1 97", "orders/1/unship", json!({"shipment": 97})),
        (
            "buy 8 --already-sold --handed-over --reference r --unique-reference",
            "orders",
            json!({
                "lines": [{"item": 8, "quantity": 1}], "already_sold": true, "handed_over": true,
                "reference": "r", "unique_reference": true,
            }),
        ),
        (
            "confirm 1 --after-expiry --metadata a=b --reference r --unique-reference",
            "reservations/1/confirm",
            json!({
                "after_expiry": true, "metadata": {"a": "b"}, "reference": "r",
                "unique_reference": true,
            }),
        ),
    ] {
        let seen = run(line).await.1;
        assert_eq!((seen.line, seen.body), (format!("POST /v1/{path}"), body), "{line}");
    }
    for command in ["patch-item 8", "create-item --title T --topic A --price 1"] {
        let (out, seen) = run(&format!("{command} --requires-shipping true")).await;
        assert!(seen.body["requires_shipping"] == true && out.contains("shipping"), "{out}");
    }
}

#[test]
fn incomplete_commands_are_refused() {
    for line in [
        "cancel 1 --only",
        "cancel 1 --only ",
        "cancel 1 2",
        "cancel 1 --line 0",
        "cancel 1 --sku A",
        "refund 1",
        "refund 1 --reference r",
        "unship 1",
        "buy 5 --handed-over",
        "confirm 1 --unique-reference",
        "order-batch - --atomic --already-sold",
    ] {
        assert!(Cli::try_parse_from(format!("pygmy {line}").split(' ')).is_err(), "{line}");
    }
}

#[tokio::test]
async fn tables_show_cancelled_short_and_unshipped_units() {
    let out = run("cancel 1 --only 8").await.0;
    for text in ["313", "414", "616", "2025-02-03", "This refund: 4.90"] {
        assert!(out.contains(text), "{text}: {out}");
    }
    assert!(!run("cancel 1").await.0.contains("This refund"));
    let (out, seen) = run("reservations --short --reference c17").await;
    assert!(seen.line.contains("reference=c17&short=true"), "{}", seen.line);
    assert!(out.contains("515") && out.contains("c17"), "{out}");
}

#[tokio::test]
async fn batch_flags_apply_to_each_order() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"item,reference\n5,a\n6,b\n").unwrap();
    let flags = "--already-sold --handed-over --unique-reference";
    let seen = run(&format!("order-batch {} {flags}", file.path().display())).await.1;
    for field in ["already_sold", "handed_over", "unique_reference"] {
        assert_eq!([0, 1].map(|n| seen.body["orders"][n][field].clone()), [true; 2], "{field}");
    }
}

#[tokio::test]
async fn batch_is_read_in_given_encoding() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"item,customer\n5,M\xfcller\n6,\n").unwrap();
    let command = format!("order-batch {} --encoding windows-1252", file.path().display());
    assert_eq!(run(&command).await.1.body["orders"][0]["customer"], "Müller");
}

#[tokio::test]
async fn export_asks_for_ledger() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("ledger.csv");
    let seen =
        run(&format!("export --what ledger --from 2025-01-01 -o {}", file.display())).await.1;
    assert!(seen.line.contains("what=ledger") && seen.line.contains("from=2025-01-01"));
}

#[tokio::test]
async fn load_sends_shipping() {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(b"id,title,topic,price,requires_shipping\n8,T,A,1,true\n").unwrap();
    let store = Mock::script(vec![MockReply::json(201, item(8, "T", 0))]).await;
    let ran = pygmy(&store.url, &["load", file.path().to_str().unwrap()]).await;
    assert_eq!(ran.exit, Exit::Ok);
    assert_eq!(store.seen().pop().unwrap().body["requires_shipping"], true);
}

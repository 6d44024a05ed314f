//! Subcommands for items, orders and reservations.

use super::*;

#[tokio::test]
async fn reading_commands_print_table_or_json() {
    let filtered_orders = "GET /v1/orders?item=2&customer=ada&status=placed&\
                           from=2025-01-31T09%3A30%3A00Z&to=2025-02-01T00%3A00%3A00Z&limit=100";
    let sorted_items = "GET /v1/items?q=the+ory&in_stock=true&sort=-price&limit=100";
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /search/Misc/" => {
            MockReply::json(200, json!({"items": {"Spring": "10", "Theory": "6"}}))
        }
        "GET /lookup/5/" => MockReply::json(
            200,
            json!({"ItemNumber": "5", "Title": "T", "Topic": "Misc", "Cost": "9.99", "Stock": "4",
                   "Time": "now"}),
        ),
        "GET /v1/items?topic=Misc&limit=1000" => {
            let items = [item(6, "Theory", 9), item(10, "Spring", 1), item(11, "Spring", 1)];
            MockReply::json(200, json!({"items": items, "next_cursor": null}))
        }
        "GET /v1/items?topic=Misc&limit=1" => {
            MockReply::json(200, json!({"items": [item(6, "Theory", 9)], "next_cursor": "abc"}))
        }
        line if line == sorted_items => {
            MockReply::json(200, json!({"items": [item(6, "Theory", 9)], "next_cursor": null}))
        }
        "GET /v1/orders?limit=100" => {
            MockReply::json(200, json!({"orders": [order(1, 2)], "next_cursor": null}))
        }
        "GET /v1/orders/1" => MockReply::json(200, order(1, 2)),
        line if line == filtered_orders => {
            MockReply::json(200, json!({"orders": [order(1, 2)], "next_cursor": "o1"}))
        }
        "GET /v1/items/2/ledger?limit=2&cursor=l1-2" => MockReply::json(
            200,
            json!({"rows": [
            {"delta": -3, "reason": "sold", "order": 71, "index": 9, "at": "2025-01-31T09:30:00Z"},
            {"delta": 5, "reason": "received", "reference": "d-1", "index": 8,
             "at": "2025-01-31T09:29:00Z"},
        ], "next_cursor": "l0-1"}),
        ),
        "GET /v1/items/6" => MockReply::json(200, item(6, "Theory", 9)),
        "GET /v1/topics" => {
            MockReply::json(200, json!({"topics": [{"topic": "Misc", "items": 12}]}))
        }
        other => panic!("{other}"),
    })
    .await;
    let url = &mock.url;

    let filtered = [
        "orders",
        "--item",
        "2",
        "--customer",
        "ada",
        "--status",
        "placed",
        "--from",
        "2025-01-31T10:30:00+01:00",
        "--to",
        "2025-02-01T00:00:00Z",
    ];
    let ran = pygmy(url, &filtered).await;
    assert!(ran.out.contains("RPCs for Dummies"), "{}", ran.out);
    assert_eq!(ran.error, "There are more rows: continue with --cursor o1");

    let line = ["ledger", "2", "--limit", "2", "--cursor", "l1-2"];
    let ran = pygmy(url, &line).await;
    assert_eq!(ran.exit, Exit::Ok);
    for value in ["-3", "sold", "71", "+5", "received", "d-1", "2025-01-31 09:30:00Z"] {
        assert!(ran.out.contains(value), "{value} in {}", ran.out);
    }
    assert_eq!(ran.error, "There are more rows: continue with --cursor l0-1");
    let ran = pygmy(url, &[&line[..], &["--json"]].concat()).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON")["rows"][1]["delta"], 5);

    let ran = pygmy(url, &["search", "Misc"]).await;
    assert_eq!(ran.exit, Exit::Ok);
    assert!(ran.out.find("Theory") < ran.out.find("Spring"), "by number: {}", ran.out);
    assert!(ran.out.contains("10") && ran.out.contains("11"), "both items: {}", ran.out);
    let ran = pygmy(url, &["search", "Misc", "--json"]).await;
    assert_eq!(ran.out, r#"{"items":{"Spring":"10","Theory":"6"}}"#);

    let ran = pygmy(url, &["lookup", "5"]).await;
    assert!(ran.out.contains("9.99"), "{}", ran.out);
    let ran = pygmy(url, &["lookup", "5", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON")["Stock"], "4");

    let ran = pygmy(url, &["items", "--topic", "Misc", "--limit", "1"]).await;
    assert!(ran.out.contains("Theory") && ran.out.contains("19.99"), "{}", ran.out);
    assert_eq!(ran.error, "There are more rows: continue with --cursor abc");
    let ran = pygmy(url, &["items", "--topic", "Misc", "--limit", "1", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON")["next_cursor"], "abc");

    let ran = pygmy(url, &["item", "6"]).await;
    for word in ["Theory", "19.99", "46", "2025-01-02 03:04:05Z"] {
        assert!(ran.out.contains(word), "{word}: {}", ran.out);
    }
    let ran = pygmy(url, &["item", "6", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON"), item(6, "Theory", 9));
    let ran = pygmy(url, &["topics"]).await;
    assert!(ran.out.contains("Misc") && ran.out.contains("12"), "{}", ran.out);
    let ran = pygmy(url, &["topics", "--json"]).await;
    assert_eq!(ran.out, r#"{"topics":[{"topic":"Misc","items":12}]}"#);
    let search = ["items", "--q", "the ory", "--in-stock", "--sort", "-price"];
    let ran = pygmy(url, &search).await;
    assert!(ran.out.contains("Theory") && ran.error.is_empty(), "{} {}", ran.out, ran.error);

    for line in [&["orders"][..], &["order", "1"]] {
        let ran = pygmy(url, line).await;
        assert!(ran.out.contains("RPCs for Dummies") && ran.out.contains("placed"), "{}", ran.out);
        assert_eq!((ran.exit, ran.out.contains('\u{1b}')), (Exit::Ok, false));
    }
}

#[tokio::test]
async fn writing_commands_send_their_arguments() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "POST /v1/orders" => MockReply::json(201, order(12, 5)),
        _ => MockReply::json(200, item(8, "T", 40)),
    })
    .await;
    let url = &mock.url;
    let buy =
        ["buy", "5", "--quantity", "2", "--customer", "ada", "--reference", "r", "--key", "k-1"];
    assert_eq!(pygmy(url, &buy).await.exit, Exit::Ok);
    let ran = pygmy(url, &["buy", "5", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON")["id"], 12);
    assert_eq!(ran.error, "");
    let put = [
        "put-item",
        "8",
        "--title",
        "T",
        "--topic",
        "Misc",
        "--price",
        "12.5",
        "--if-version",
        "97",
    ];
    assert_eq!(pygmy(url, &put).await.exit, Exit::Ok);
    assert_eq!(
        pygmy(url, &["stock", "8", "--delta", "-3", "--reason", "damaged", "--location", "main"])
            .await
            .exit,
        Exit::Ok
    );
    let seen = mock.seen();
    assert_eq!(seen[0].headers["idempotency-key"], "k-1");
    assert_eq!(
        seen[0].body,
        json!({"lines": [{"item": 5, "quantity": 2}], "customer": "ada", "reference": "r"})
    );
    assert_eq!(seen[2].headers["if-match"], "\"97\"");
    assert_eq!(seen[2].body, json!({"title": "T", "topic": "Misc", "price_cents": 1250}));
    assert_eq!(seen[3].body, json!({"delta": -3, "reason": "damaged", "location": "main"}));
}

#[tokio::test]
async fn commands_set_and_show_skus() {
    let mut with_sku = item(8, "T", 40);
    with_sku["sku"] = json!("RR-1");
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /v1/items?limit=100&sku=RR-1" => {
            MockReply::json(200, json!({"items": [with_sku], "next_cursor": null}))
        }
        _ => MockReply::json(200, with_sku.clone()),
    })
    .await;
    let new = ["--title", "T", "--topic", "Misc", "--price", "1"];
    for (line, body) in [
        (
            [&["put-item", "8", "--sku", "RR-1"][..], &new].concat(),
            json!({"title": "T", "topic": "Misc", "price_cents": 100, "sku": "RR-1"}),
        ),
        (
            [&["create-item", "--sku", "RR-1"][..], &new].concat(),
            json!({"title": "T", "topic": "Misc", "price_cents": 100, "sku": "RR-1"}),
        ),
        (vec!["patch-item", "8", "--sku", "RR-1"], json!({"sku": "RR-1"})),
        (vec!["patch-item", "8", "--sku", ""], json!({"sku": null})),
    ] {
        assert_eq!(pygmy(&mock.url, &line).await.exit, Exit::Ok, "{line:?}");
        assert_eq!(mock.seen().last().expect("a request").body, body, "{line:?}");
    }
    assert!(pygmy(&mock.url, &["item", "8"]).await.out.contains("RR-1"));
    let found = pygmy(&mock.url, &["items", "--sku", "RR-1", "--json"]).await;
    assert!(found.out.contains(r#""sku":"RR-1""#), "{}", found.out);
    let table = pygmy(&mock.url, &["items", "--sku", "RR-1"]).await;
    assert!(table.out.contains("sku") && table.out.contains("RR-1"), "{}", table.out);
}

#[tokio::test]
async fn orders_are_placed_and_found_with_new_fields() {
    let mut placed = order(12, 5);
    (placed["shipping_cents"], placed["reference"]) = (json!(490), json!("web-17"));
    let found = json!({"orders": [placed], "next_cursor": null});
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /v1/orders?from=2025-01-31&limit=100&reference=web-17&sort=-id" => {
            MockReply::json(200, found.clone())
        }
        "POST /v1/orders" | "POST /v1/reservations/3/confirm" => {
            MockReply::json(201, placed.clone())
        }
        other => panic!("{other}"),
    })
    .await;
    let find = ["orders", "--reference", "web-17", "--newest", "--from", "2025-01-31"];
    let ran = pygmy(&mock.url, &find).await;
    assert!(ran.out.contains("web-17") && ran.out.contains("4.90"), "{}", ran.out);
    let amounts = ["--discount", "1", "--shipping", "4.90", "--included-tax", "2", "--total", "9"];
    let buy = ["buy", "5", "--price", "8.99", "--metadata", "gift=yes"];
    let buy = [&buy[..], &amounts].concat();
    assert_eq!(pygmy(&mock.url, &buy).await.exit, Exit::Ok);
    let confirm = [&["confirm", "3"][..], &amounts].concat();
    assert_eq!(pygmy(&mock.url, &confirm).await.exit, Exit::Ok);
    let mut expected = json!({
        "discount_cents": 100, "shipping_cents": 490, "tax_cents": 200, "tax_included": true,
        "expected_total_cents": 900,
    });
    assert_eq!(mock.seen()[2].body, expected);
    expected["lines"] = json!([{"item": 5, "quantity": 1, "unit_price_cents": 899}]);
    expected["metadata"] = json!({"gift": "yes"});
    assert_eq!(mock.seen()[1].body, expected);
}

#[tokio::test]
async fn commands_set_and_show_optional_fields() {
    let mut full = item(8, "T", 0);
    full["metadata"] = json!({"colour": "red"});
    (full["backorder_limit"], full["backordered"]) = (json!(50), json!(13));
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /v1/items?limit=100&available_below=5" => {
            MockReply::json(200, json!({"items": [full], "next_cursor": null}))
        }
        _ => MockReply::json(200, full.clone()),
    })
    .await;
    let new = ["--title", "T", "--topic", "Misc", "--price", "1"];
    let fields = ["--metadata", "colour=red", "--metadata", "size=M=L", "--backorder-limit", "50"];
    for (line, body) in [
        (
            [&["put-item", "8"][..], &new, &fields].concat(),
            json!({"title": "T", "topic": "Misc", "price_cents": 100, "backorder_limit": 50,
                   "metadata": {"colour": "red", "size": "M=L"}}),
        ),
        (
            vec!["patch-item", "8", "--metadata", "colour=", "--metadata", "size"],
            json!({"metadata": {"colour": "", "size": null}}),
        ),
        (vec!["patch-item", "8", "--backorder-limit", "0"], json!({"backorder_limit": 0})),
    ] {
        assert_eq!(pygmy(&mock.url, &line).await.exit, Exit::Ok, "{line:?}");
        assert_eq!(mock.seen().last().expect("a request").body, body, "{line:?}");
    }
    let wrong = [&["pygmy", "put-item", "8", "--metadata", "colour"][..], &new].concat();
    assert!(Cli::try_parse_from(wrong).is_err());
    let shown = pygmy(&mock.url, &["item", "8"]).await.out;
    assert!(["colour=red", "50", "13"].iter().all(|text| shown.contains(text)), "{shown}");
    let few = pygmy(&mock.url, &["items", "--available-below", "5"]).await;
    assert_eq!(few.exit, Exit::Ok, "{}", few.error);
}

#[tokio::test]
async fn orders_and_reservations_name_items_by_sku() {
    let mock = Mock::start(|_| MockReply::json(201, order(12, 5))).await;
    let ran = pygmy(&mock.url, &["buy", "--sku", "RR-1", "--quantity", "2"]).await;
    assert_eq!(ran.exit, Exit::Ok, "{}", ran.error);
    let line = ["reserve", "5:2", "--sku", "RR-1", "--sku", "B-2"];
    pygmy(&mock.url, &line).await;
    let seen = mock.seen();
    assert_eq!(seen[0].body, json!({"lines": [{"sku": "RR-1", "quantity": 2}]}));
    let lines = json!([
        {"item": 5, "quantity": 2}, {"sku": "RR-1", "quantity": 1}, {"sku": "B-2", "quantity": 1},
    ]);
    assert_eq!(seen[1].body["lines"], lines);
    for wrong in ["pygmy buy", "pygmy buy 5 --sku RR-1", "pygmy reserve"] {
        assert!(Cli::try_parse_from(wrong.split(' ')).is_err(), "{wrong}");
    }
}

#[tokio::test]
async fn orders_are_amended_and_returned() {
    let mut amended = order(12, 5);
    (amended["label"], amended["refunded_cents"]) = (json!("shipped"), json!(450));
    amended["lines"][0]["returned"] = json!(1);
    let mock = Mock::start(move |_| MockReply::json(200, amended.clone())).await;
    for (line, sent, body) in [
        (
            &["patch-order", "12", "--label", "shipped", "--metadata", "parcel=DE-1"][..],
            "PATCH /v1/orders/12",
            json!({"label": "shipped", "metadata": {"parcel": "DE-1"}}),
        ),
        (&["patch-order", "12", "--label", ""], "PATCH /v1/orders/12", json!({"label": null})),
        (
            &["return", "12", "5", "7:2"],
            "POST /v1/orders/12/return",
            json!({
                "lines": [{"item": 5, "quantity": 1}, {"item": 7, "quantity": 2}], "restock": true,
            }),
        ),
        (
            &["return", "12", "5", "--damaged", "--refund", "4.50", "--reason", "torn"],
            "POST /v1/orders/12/return",
            json!({
                "lines": [{"item": 5, "quantity": 1}], "restock": false, "refund_cents": 450,
                "reason": "torn",
            }),
        ),
    ] {
        let ran = pygmy(&mock.url, line).await;
        assert_eq!(ran.exit, Exit::Ok, "{line:?}: {}", ran.error);
        assert!(["shipped", "4.50"].iter().all(|text| ran.out.contains(text)), "{}", ran.out);
        let seen = mock.seen();
        let last = seen.last().expect("a request");
        assert_eq!((last.line.as_str(), &last.body), (sent, &body));
    }
    for wrong in ["pygmy patch-order 12", "pygmy return 12", "pygmy return 12 5:0"] {
        assert!(Cli::try_parse_from(wrong.split(' ')).is_err(), "{wrong}");
    }
}

#[tokio::test]
async fn customer_is_erased_in_parts() {
    let mock = Mock::start(|seen| {
        assert_eq!(seen.line, "POST /v1/customers/erase");
        MockReply::json(
            200,
            match seen.body["cursor"].as_str() {
                None => json!({"orders": 1000, "reservations": 0, "next_cursor": "e7"}),
                Some(_) => json!({"orders": 5, "reservations": 2, "next_cursor": null}),
            },
        )
    })
    .await;
    let ran = pygmy(&mock.url, &["erase-customer", "ada", "--reference=false"]).await;
    assert_eq!(
        (ran.exit, ran.out.as_str()),
        (Exit::Ok, "Erased from 1005 orders and 2 reservations.")
    );
    let bodies: Vec<_> = mock.seen().iter().map(|seen| seen.body.clone()).collect();
    let first = json!({"customer": "ada", "reference": false, "metadata": true, "reasons": true});
    let mut second = first.clone();
    second["cursor"] = json!("e7");
    assert_eq!(bodies, [first, second]);
    for (more, is_valid) in [("", true), (" --name-only", true), (" --name-only --metadata", false)]
    {
        let line = format!("pygmy erase-customer ada{more}");
        assert_eq!(Cli::try_parse_from(line.split(' ')).is_ok(), is_valid, "{line}");
    }
}

#[tokio::test]
async fn order_batch_reports_every_order() {
    let mock = Mock::start(|seen| {
        assert_eq!(seen.line, "POST /v1/orders/batch");
        let placed = json!({"status": "placed", "replayed": false, "order": order(1, 2)});
        let problem = json!({
            "type": "about:blank#out_of_stock", "title": "Out of stock", "status": 409,
            "detail": "item 2: 1 wanted, 0 there.", "code": "out_of_stock", "retryable": false,
        });
        let refused = json!({"status": "refused", "replayed": false, "problem": problem});
        let other = json!({"status": "not_applied", "replayed": false});
        match seen.body["atomic"].as_bool() {
            Some(true) => MockReply::json(200, json!({"results": [other, refused]})),
            _ if seen.body["orders"].as_array().map(Vec::len) == Some(1) => {
                MockReply::json(200, json!({"results": [placed]}))
            }
            _ => MockReply::json(200, json!({"results": [placed, refused]})),
        }
    })
    .await;
    let line = r#"{"lines":[{"item":2,"quantity":1}]}"#;
    let mut two = tempfile::NamedTempFile::new().expect("a file");
    writeln!(two, "{line}\n{line}").expect("is written");
    let mut one = tempfile::NamedTempFile::new().expect("a file");
    writeln!(one, "[{line}]").expect("is written");
    let (two, one) = (two.path().to_str().expect("text"), one.path().to_str().expect("text"));

    let mut latin = tempfile::NamedTempFile::new().expect("a file");
    latin.write_all(b"item,customer\r\n2,M\xfcller\r\n").expect("is written");
    let latin = latin.path().to_str().expect("text");
    let ran = pygmy(&mock.url, &["order-batch", latin]).await;
    assert!(ran.error.contains("set --encoding windows-1252."), "{}", ran.error);

    let ran = pygmy(&mock.url, &["order-batch", one]).await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::Ok, ""));
    assert!(ran.out.contains("placed") && ran.out.contains("19.99"), "{}", ran.out);
    let ran = pygmy(&mock.url, &["order-batch", two]).await;
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::No, "1 of 2 orders were placed."));
    assert!(ran.out.contains("item 2: 1 wanted, 0 there."), "{}", ran.out);
    let ran = pygmy(&mock.url, &["order-batch", two, "--atomic"]).await;
    assert!(ran.error.starts_with("No new order was placed"), "{}", ran.error);
    assert!(ran.out.contains("not applied"), "{}", ran.out);
    let ran = pygmy(&mock.url, &["order-batch", two, "--json"]).await;
    assert_eq!(ran.exit, Exit::No);
    let reply: Value = serde_json::from_str(&ran.out).expect("JSON");
    assert_eq!(reply["results"][1]["problem"]["code"], "out_of_stock");
    let ran = pygmy(&mock.url, &["order-batch", "no such file"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    assert!(ran.error.contains("cannot read no such file: "), "{}", ran.error);
}

#[tokio::test]
async fn items_are_created_patched_and_deleted() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "POST /v1/items" => MockReply::json(201, item(7, "Rhymes", 4)),
        "PATCH /v1/items/7" => MockReply::json(200, item(7, "Rhyme", 4)),
        "DELETE /v1/items/7" => MockReply::text(204, ""),
        "DELETE /v1/items/8" => MockReply::problem(409, "wrong_state", Some("not_applied"), false),
        "GET /v1/items/7/prices" => MockReply::json(
            200,
            json!({"prices": [{"price_cents": 999, "from": "then", "to": null}],
                   "lowest_30_days_cents": 999, "lowest_before_reduction_cents": 1299}),
        ),
        other => panic!("{other}"),
    })
    .await;
    let create = ["create-item", "--title", "Rhymes", "--topic", "Misc", "--price", "9.99"];
    let ran = pygmy(&mock.url, &create).await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("Rhymes"), "{}", ran.out);
    let body = json!({"title": "Rhymes", "topic": "Misc", "price_cents": 999});
    assert_eq!(mock.seen()[0].body, body);
    let patch = ["patch-item", "7", "--title", "Rhyme", "--if-version", "9"];
    assert_eq!(pygmy(&mock.url, &patch).await.exit, Exit::Ok);
    assert_eq!(mock.seen()[1].body, json!({"title": "Rhyme"}));
    assert_eq!(mock.seen()[1].headers["if-match"], "\"9\"");
    let ran = pygmy(&mock.url, &["delete-item", "7"]).await;
    assert_eq!((ran.exit, ran.out.as_str()), (Exit::Ok, "Item 7 is deleted."));
    assert_eq!(pygmy(&mock.url, &["delete-item", "8"]).await.exit, Exit::No);
    let ran = pygmy(&mock.url, &["prices", "7"]).await;
    assert!(ran.out.contains("before the reduction: 12.99"), "{}", ran.out);
    assert!(ran.out.ends_with("lowest price of the last 30 days: 9.99"), "{}", ran.out);
}

#[tokio::test]
async fn changes_prints_page_or_follows_feed() {
    let sale = json!([
        {"index": 7, "kind": "item", "id": 2, "what": "changed"},
        {"index": 7, "kind": "order", "id": 1, "what": "created"},
    ]);
    let page = json!({"changes": sale, "next_after": 9});
    let mock = Mock::script(vec![
        MockReply::json(200, &page),
        MockReply::json(200, &page),
        MockReply::text(200, &format!("id: 7\ndata: {sale}\n\n:\nid: 9\n\n"))
            .with("content-type", "text/event-stream"),
        MockReply::problem(410, "history_gone", None, false),
    ])
    .await;
    let shown = pygmy(&mock.url, &["changes", "--after", "5", "--kinds", "item,order"]).await;
    assert_eq!(shown.exit, Exit::Ok);
    assert!(shown.out.contains("order") && shown.out.lines().count() > 2, "{}", shown.out);
    assert!(shown.error.contains("--after 9"), "{}", shown.error);
    let line = pygmy(&mock.url, &["changes", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&line.out).expect("JSON"), page);
    let followed = pygmy(&mock.url, &["changes", "--follow", "--after", "6", "--json"]).await;
    assert_eq!(followed.exit, Exit::No);
    assert!(followed.error.contains("--after 9"), "{}", followed.error);
    let seen = mock.seen();
    assert_eq!(seen[0].line, "GET /v1/changes?after=5&kinds=item%2Corder&limit=100");
    let from: Vec<_> = seen[2..].iter().map(|seen| seen.headers["last-event-id"].clone()).collect();
    assert_eq!(from, ["6", "9"]);
}

#[tokio::test]
async fn changes_without_position_are_the_last_ones() {
    let rows = |indexes: std::ops::Range<u64>| {
        let row = |index| json!({"index": index, "kind": "item", "id": 2, "what": "changed"});
        indexes.map(row).collect::<Vec<_>>()
    };
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /v1/changes?limit=2" => MockReply::json(200, json!({"changes": [], "next_after": 90})),
        "GET /v1/changes?after=88&limit=1000" => {
            MockReply::problem_with(410, "history_gone", None, false, json!({"oldest_after": 89}))
        }
        "GET /v1/changes?after=89&limit=1000" => {
            // One change more than is shown, and a new one.
            MockReply::json(200, json!({"changes": rows(89..92), "next_after": 91}))
        }
        other => panic!("{other}"),
    })
    .await;
    let ran = pygmy(&mock.url, &["changes", "--limit", "2"]).await;
    assert!(!ran.out.contains("89") && ran.out.contains("90") && ran.out.contains("91"));
    assert_eq!(ran.error, "Continue with --after 91");
}

#[tokio::test]
async fn last_changes_are_found_before_refused_writes() {
    let mock = Mock::start(|seen| {
        let (_, after) = seen.line.split_once("after=").unwrap_or(("", "90&"));
        let after: u64 = after.split('&').next().unwrap().parse().unwrap();
        let row = |index| json!({"index": index, "kind": "item", "id": 2, "what": "changed"});
        let changes: Vec<_> = (after + 1..=53).map(row).collect();
        MockReply::json(200, json!({"changes": changes, "next_after": 90}))
    })
    .await;
    let ran = pygmy(&mock.url, &["changes", "--limit", "3"]).await;
    let indexes = ran.out.split_whitespace().filter(|word| word.starts_with('5'));
    assert_eq!(indexes.collect::<Vec<_>>(), ["51", "52", "53"]);
}

#[tokio::test]
async fn second_cancel_exits_with_1() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "POST /v1/orders/1/cancel" => {
            let mut cancelled = order(1, 5);
            cancelled["status"] = json!("cancelled");
            MockReply::json(200, cancelled)
        }
        "POST /v1/orders/2/cancel" => {
            MockReply::problem(409, "wrong_state", Some("not_applied"), false)
        }
        other => panic!("{other}"),
    })
    .await;
    let cancel = ["cancel", "1", "--reason", "sent back", "--key", "c-1"];
    let ran = pygmy(&mock.url, &cancel).await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("cancelled"), "{}", ran.out);
    assert_eq!(mock.seen()[0].headers["idempotency-key"], "c-1");
    assert_eq!(mock.seen()[0].body, json!({"reason": "sent back"}));
    assert_eq!(pygmy(&mock.url, &["cancel", "2"]).await.exit, Exit::No);
}

#[tokio::test]
async fn reservations_are_created_ended_and_listed() {
    let reservation = |id: u64, status: &str| {
        json!({
            "id": id, "lines": order(1, 5)["lines"], "total_cents": 1999, "status": status,
            "expires_at": "2025-01-02T03:19:05Z", "created_at": "2025-01-02T03:04:05Z", "index": 77,
        })
    };
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "POST /v1/reservations" => MockReply::json(201, reservation(3, "held")),
        "POST /v1/reservations/3/confirm" => MockReply::json(201, order(12, 5)),
        "DELETE /v1/reservations/4" => MockReply::json(200, reservation(4, "released")),
        "POST /v1/reservations/4/confirm" => {
            MockReply::problem(409, "wrong_state", Some("not_applied"), false)
        }
        "GET /v1/reservations/3" => MockReply::json(200, reservation(3, "confirmed")),
        "GET /v1/reservations?status=held&limit=2&cursor=r7" => MockReply::json(
            200,
            json!({"reservations": [reservation(8, "held")], "next_cursor": "r8"}),
        ),
        other => panic!("{other}"),
    })
    .await;
    let reserve = ["reserve", "5:2", "7", "--ttl", "600", "--customer", "ada"];
    let ran = pygmy(&mock.url, &reserve).await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("held"), "{}", ran.out);
    assert!(ran.error.contains("`pygmy confirm 3`"), "{}", ran.error);
    let lines = json!([{"item": 5, "quantity": 2}, {"item": 7, "quantity": 1}]);
    let wanted = json!({"lines": lines, "ttl_seconds": 600, "customer": "ada"});
    assert_eq!(mock.seen()[0].body, wanted);
    let ran = pygmy(&mock.url, &["confirm", "3", "--key", "k-3"]).await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("RPCs for Dummies"), "{}", ran.out);
    assert!(ran.error.contains("`pygmy cancel 12`"), "{}", ran.error);
    assert_eq!(mock.seen()[1].headers["idempotency-key"], "k-3");
    let ran = pygmy(&mock.url, &["release", "4"]).await;
    assert!(ran.exit == Exit::Ok && ran.out.contains("released"), "{}", ran.out);
    assert_eq!(pygmy(&mock.url, &["confirm", "4"]).await.exit, Exit::No);
    let ran = pygmy(&mock.url, &["reservation", "3", "--json"]).await;
    assert_eq!(serde_json::from_str::<Value>(&ran.out).expect("JSON")["status"], "confirmed");
    let list = ["reservations", "--status", "held", "--limit", "2", "--cursor", "r7"];
    let ran = pygmy(&mock.url, &list).await;
    assert!(ran.out.contains("RPCs for Dummies"), "{}", ran.out);
    assert_eq!(ran.error, "There are more rows: continue with --cursor r8");
}

#[tokio::test]
async fn name_search_continues_after_empty_page() {
    let mock = Mock::start(|seen| {
        for part in ["from=2025-01-31&", "customer_contains=love", "time_zone=Japan"] {
            assert!(seen.line.contains(part), "{}", seen.line);
        }
        match seen.line.contains("cursor=o1") {
            true => MockReply::json(200, json!({"orders": [order(1, 2)], "next_cursor": null})),
            false => MockReply::json(200, json!({"orders": [], "next_cursor": "o1"})),
        }
    })
    .await;
    let line = ["orders", "--customer-contains=love", "--from=2025-01-31", "--time-zone=Japan"];
    let ran = pygmy(&mock.url, &line).await;
    assert!(ran.out.contains("RPCs for Dummies"), "{} {}", ran.out, ran.error);
}

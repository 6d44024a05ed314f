//! Amounts in a currency with three decimals.

use super::*;

/// A store in KWD, whose order 1 is from a time in JPY.
async fn store() -> mock::Mock {
    let mut sold = order(1, 8);
    (sold["currency_decimals"], sold["total_cents"]) = (json!(0), json!(4321));
    let policy = json!({
        "key_retention_hours": 24, "key_limit": 1000, "restock_quantity": 50,
        "restock_interval_s": 30, "change_history": 1000, "price_history": 100,
        "reservation_limit": 100, "reservation_history": 100, "reservation_ttl_max_s": 60,
    });
    mock::Mock::start(move |seen| match seen.line.as_str() {
        GET_MONEY => MockReply::json(200, json!({"currency": "KWD", "decimals": 3})),
        line @ (GET_STOCK_POLICY | GET_TIME_ZONE) => plain_setting(line).expect("a setting"),
        "PUT /v1/policy/money" => MockReply::json(200, &seen.body),
        "GET /v1/policy" => MockReply::json(200, &policy).with("etag", "\"1\""),
        line if line.contains("/v1/orders") => MockReply::json(200, &sold),
        _ => MockReply::json(200, item(8, "T", 1)),
    })
    .await
}

/// The body of the last request of a successful command.
async fn sent(store: &mock::Mock, line: &str) -> Value {
    let ran = pygmy(&store.url, &line.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(ran.exit, Exit::Ok, "{line}: {}", ran.error);
    store.seen().pop().expect("a request").body
}

#[tokio::test]
async fn typed_amounts_follow_decimals() {
    let store = store().await;
    let mut file = tempfile::NamedTempFile::new().expect("a temporary file");
    file.write_all(b"id,title,topic,price\n8,T,A,1.250\n").expect("writes");
    for (line, field) in [
        ("put-item 8 --title T --topic A --price 1.25", "price_cents"),
        ("create-item --title T --topic A --price 1.250", "price_cents"),
        ("patch-item 8 --price 1.250 --json", "price_cents"),
        ("buy 8 --shipping 1.250", "shipping_cents"),
        ("return 1 8 --refund 1250", "refund_cents"),
        (&format!("load {}", file.path().display()), "price_cents"),
    ] {
        assert_eq!(sent(&store, line).await[field], 1250, "{line}");
    }
    let ran = pygmy(&store.url, &["return", "1", "8", "--refund", "1.5"]).await;
    let refusal = "1.5 is not an amount in a currency with 0 decimals; write the amount like 1999";
    assert_eq!((ran.exit, ran.error.as_str()), (Exit::Usage, refusal));
}

#[tokio::test]
async fn shown_amounts_follow_decimals() {
    let store = store().await;
    for (line, amount) in [(["item", "8"], "1.999"), (["order", "1"], "4321")] {
        let shown = pygmy(&store.url, &line).await.out;
        assert!(shown.contains(amount), "{shown}");
    }
}

#[tokio::test]
async fn policy_sets_and_shows_decimals() {
    let store = store().await;
    let shown = pygmy(&store.url, &["policy", "show", "--json"]).await.out;
    assert_eq!(serde_json::from_str::<Value>(&shown).unwrap()["currency_decimals"], 3);
    for (settings, body) in [
        ("currency_decimals=0 currency=JPY", json!({"currency": "JPY", "decimals": 0})),
        ("currency=BHD", json!({"currency": "BHD", "decimals": 3})),
        ("currency_decimals=2", json!({"currency": "KWD", "decimals": 2})),
        ("currency=EUR", json!({"currency": "EUR"})),
        ("currency=none", json!({"currency": null})),
    ] {
        assert_eq!(sent(&store, &format!("policy set {settings}")).await, body);
    }
    let ran = pygmy(&store.url, &["policy", "set", "currency_decimals=1"]).await;
    assert_eq!(ran.exit, Exit::Usage);
    let ran = pygmy(&store.url, &["policy", "set", "currency=JPY"]).await;
    assert!(ran.exit == Exit::Usage && ran.error.contains("currency_decimals=0"), "{}", ran.error);
}

//! Calls of the client against scripted stores that fail in every way.

mod feed;

use std::time::Instant;

use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::*;
use crate::{
    api::{
        ChangeStockBody, NewBatchOrderBody, NewOrderBatchBody, NewOrderBody, NewOrderLineBody,
        OrderResultStatus, PutItemBody,
    },
    mock::{Mock, MockReply, item, order},
    request::{
        AdjustStock, GetItem, GetOrder, ListItems, ListLedgerDetails, ListOrders, PlaceOrder,
        PlaceOrders, Request, SetItem,
    },
};

/// For calls that have to fail.
fn short() -> Timeouts {
    Timeouts {
        connect: Duration::from_secs(1),
        attempt: Duration::from_secs(2),
        total: Duration::from_millis(300),
        nobody_there: Duration::from_millis(100),
    }
}

/// For calls that have to succeed.
fn long() -> Timeouts {
    Timeouts::within(Duration::from_secs(20))
}

fn one_unit(item: u64) -> NewOrderBody {
    NewOrderBody::new([NewOrderLineBody::of_item(item, 1)])
}

async fn client(mock: &Mock, timeouts: Timeouts) -> Client {
    Client::with_timeouts(&mock.url, timeouts).expect("a valid address")
}

#[tokio::test]
async fn name_that_urls_change_is_refused() {
    let mock = Mock::start(|_| MockReply::json(200, json!({}))).await;
    let client = client(&mock, long()).await;
    for name in [".", "..", "web:\t1", "web:1\n"] {
        let error = client.execute(request::GetChannelOrder::new(name)).await.unwrap_err();
        assert_eq!(error.refusal().map(|problem| problem.code.as_str()), Some("invalid"));
    }
    assert!(mock.seen().is_empty());
}

#[tokio::test]
async fn write_retries_with_one_key() {
    let mock = Mock::script(vec![
        MockReply::problem(503, "no_leader", Some("not_applied"), true).with("retry-after", 0),
        MockReply::problem(504, "timeout", Some("unknown"), true),
        MockReply::problem(503, "leadership_lost", Some("unknown"), true),
        MockReply::json(201, order(7, 2)),
    ])
    .await;
    let placed = client(&mock, long()).await.place_order(&one_unit(2)).await.expect("placed");
    assert_eq!(placed.id, 7);
    let seen = mock.seen();
    assert_eq!(seen.len(), 4);
    let keys: Vec<_> =
        seen.iter().map(|request| request.headers["idempotency-key"].clone()).collect();
    assert!(keys.iter().all(|key| *key == keys[0] && key.len() == 32), "{keys:?}");
    assert_eq!(seen[3].line, "POST /v1/orders");
    assert_eq!(seen[3].body, json!({"lines": [{"item": 2, "quantity": 1}]}));

    let again = client(&mock, long()).await.place_order(&one_unit(2)).await.expect("placed");
    assert_eq!(again.id, 7);
    assert_ne!(mock.seen()[4].headers["idempotency-key"], keys[0], "another call has another key");
}

#[tokio::test]
async fn batch_is_one_call_and_prefers_order_keys() {
    let placed = json!({"status": "placed", "replayed": false, "order": order(1, 2)});
    let refused = MockReply::problem(409, "out_of_stock", Some("not_applied"), false);
    let mock = Mock::script(vec![
        MockReply::problem(504, "timeout", Some("unknown"), true),
        MockReply::json(
            200,
            json!({"results": [placed, {"status": "not_applied", "replayed": false}]}),
        ),
        refused,
    ])
    .await;
    let plain = |key: Option<&str>| NewBatchOrderBody::new(one_unit(2), key.map(str::to_owned));
    let store = client(&mock, long()).await;
    let batch = NewOrderBatchBody::new(true, [plain(None), plain(None)]);
    let results = store.execute(PlaceOrders::new(&batch)).await.expect("answered").results;
    assert_eq!(results[0].order.as_ref().map(|order| order.id), Some(1));
    assert_eq!(results[1].status, OrderResultStatus::NotApplied);
    let seen = mock.seen();
    assert_eq!(seen[1].line, "POST /v1/orders/batch");
    let lines = json!([{"item": 2, "quantity": 1}]);
    assert_eq!(
        seen[1].body,
        json!({"atomic": true, "orders": [{"lines": lines}, {"lines": lines}]})
    );
    assert_eq!(seen[0].headers["idempotency-key"], seen[1].headers["idempotency-key"]);
    assert!(!seen[1].headers.contains_key("pygmy-key-made"));

    let batch = NewOrderBatchBody::new(false, [plain(Some("a")), plain(Some("b"))]);
    let error =
        store.execute(PlaceOrders::new(&batch).with_key("mine")).await.expect_err("refused");
    assert_eq!(error.problem().map(|problem| problem.code.as_str()), Some("out_of_stock"));
    let seen = mock.seen().pop().expect("it was sent");
    assert_eq!(seen.headers["pygmy-key-made"], "true");
    assert_eq!(seen.body["orders"][1]["idempotency_key"], "b");
}

#[tokio::test]
async fn refusal_is_final() {
    let more = json!({"item": 2, "requested": 1, "available": 0});
    let mock = Mock::script(vec![MockReply::problem_with(
        409,
        "out_of_stock",
        Some("not_applied"),
        false,
        more,
    )])
    .await;
    let error = client(&mock, long()).await.place_order(&one_unit(2)).await.expect_err("refused");
    let ClientError::Refused(problem) = &error else { panic!("{error:?}") };
    assert_eq!((problem.code.as_str(), problem.available), ("out_of_stock", Some(0)));
    assert_eq!(error.to_string(), "this is out_of_stock");
    assert_eq!(mock.seen().len(), 1);
}

#[tokio::test]
async fn unapplied_write_is_unavailable() {
    let mock =
        Mock::script(vec![MockReply::problem(503, "no_leader", Some("not_applied"), true)]).await;
    let error = client(&mock, short()).await.place_order(&one_unit(2)).await.expect_err("gives up");
    assert!(matches!(error, ClientError::Unavailable { attempts: 2.., .. }), "{error:?}");
    assert_eq!(error.problem().map(|problem| problem.code.as_str()), Some("no_leader"));
}

#[tokio::test]
async fn outcome_is_unknown_until_log_answers() {
    for end in [
        MockReply::problem(503, "no_leader", Some("not_applied"), true),
        MockReply::problem(400, "malformed", Some("not_applied"), false),
        MockReply::problem(409, "wrong_state", Some("not_applied"), false),
        MockReply::problem(500, "internal", None, false),
        MockReply::text(404, "nothing here"),
        MockReply::text(200, "<html>"),
    ] {
        let mock = Mock::script(vec![
            MockReply::problem(504, "timeout", Some("unknown"), true),
            end.clone(),
        ])
        .await;
        let error =
            client(&mock, short()).await.place_order(&one_unit(2)).await.expect_err("gives up");
        let ClientError::OutcomeUnknown { key, .. } = &error else { panic!("{end:?}: {error:?}") };
        assert_eq!(*key, mock.seen()[0].headers["idempotency-key"]);
        assert!(error.to_string().contains(key.as_str()), "{error}");
    }
    let mock = Mock::script(vec![
        MockReply::problem(504, "timeout", Some("unknown"), true),
        MockReply::problem(409, "out_of_stock", Some("not_applied"), false)
            .with("pygmy-recorded", true),
    ])
    .await;
    let error = client(&mock, long()).await.place_order(&one_unit(2)).await.expect_err("refused");
    assert!(
        matches!(error, ClientError::Refused(_)),
        "the log answered under the same key: {error:?}"
    );
}

#[tokio::test]
async fn unknown_outcome_is_read_for_every_status() {
    for (status, code, retryable) in [(429, "rate_limited", true), (401, "unauthenticated", false)]
    {
        let mock =
            Mock::script(vec![MockReply::problem(status, code, Some("unknown"), retryable)]).await;
        let error =
            client(&mock, short()).await.place_order(&one_unit(2)).await.expect_err("fails");
        assert!(matches!(error, ClientError::OutcomeUnknown { .. }), "{error:?}");
    }
}

#[tokio::test]
async fn later_call_with_unsettled_key_is_a_retry() {
    let refused = || MockReply::problem(401, "unauthenticated", Some("not_applied"), false);
    let mock = Mock::script(vec![
        MockReply::json(200, item(1, "T", 1)).with("pygmy-index", 40),
        MockReply::problem(504, "timeout", Some("unknown"), true).with("pygmy-index", 50),
        refused(),
        refused(),
        MockReply::json(201, order(7, 2)),
    ])
    .await;
    let store = client(&mock, long()).await;
    store.execute(GetItem::new(1)).await.expect("found");
    for _ in 0..2 {
        let error =
            store.execute(PlaceOrder::new(&one_unit(2)).with_key("k")).await.expect_err("refused");
        assert_eq!(error.outcome(), WriteOutcome::Unknown, "{error:?}");
        assert_eq!(store.retry_since("k"), Some(40));
    }
    store.clone().execute(PlaceOrder::new(&one_unit(2)).with_key("k")).await.expect("placed");
    assert_eq!(store.retry_since("k"), None);
    let seen = mock.seen();
    assert_eq!(seen[1].headers["pygmy-since"], "40");
    assert!(seen[2..].iter().all(|seen| seen.headers["pygmy-retry-since"] == "40"), "{seen:?}");
}

#[tokio::test]
async fn concurrent_resumes_keep_their_dates() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "GET /v1/cluster" => MockReply::json(
            200,
            json!({"cluster_id": "new", "leader": null, "term": 1,
        "level": 17, "available_level": 17, "members": [],
                "maintenance": false}),
        ),
        _ => MockReply::json(201, order(7, 2)),
    })
    .await;
    // The calls overlap while they compare the addresses.
    let store = Client::with_timeouts(&format!("{0},{0}", mock.url), long()).expect("an address");
    let body = api::NewOrderBody::new([api::NewOrderLineBody::of_item(2, 1)]);
    let resume = async |cluster: &str| {
        let pending = Pending { key: "k".into(), since: 40, cluster: Some(cluster.into()) };
        store.resume(&pending, request::PlaceOrder::new(&body)).await.expect("placed")
    };
    tokio::join!(resume("old"), resume("new"));
    let writes = mock.seen().into_iter().filter(|seen| seen.line == "POST /v1/orders");
    let mut clusters: Vec<_> =
        writes.map(|seen| seen.headers["pygmy-since-cluster"].clone()).collect();
    clusters.sort();
    assert_eq!(clusters, ["new", "old"]);
}

#[tokio::test]
async fn lost_connection_is_retried_with_same_key() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("binds");
    let url = listener.local_addr().expect("has an address").to_string();
    let server = tokio::spawn(async move {
        let mut requests = Vec::new();
        for reply in [None, Some(order(9, 2).to_string())] {
            let (mut socket, _) = listener.accept().await.expect("accepts");
            let mut bytes = vec![0; 4096];
            let mut request = String::new();
            while !request.ends_with('}') {
                let count = socket.read(&mut bytes).await.expect("reads");
                assert_ne!(count, 0, "the request ended early: {request:?}");
                request.push_str(&String::from_utf8_lossy(&bytes[..count]));
            }
            requests.push(request);
            if let Some(body) = reply {
                let head = format!(
                    "HTTP/1.1 201 Created\r\npygmy-node: n\r\ncontent-length: {}\r\n\r\n",
                    body.len()
                );
                socket.write_all((head + &body).as_bytes()).await.expect("writes");
            }
        }
        requests
    });
    let store = Client::with_timeouts(&url, long()).expect("an address without http:// is fine");
    // Otherwise it would request an index first.
    store.unsettled.note_index(1, None);
    assert_eq!(store.place_order(&one_unit(2)).await.expect("placed").id, 9);
    let requests = server.await.expect("the server ends");
    let key = |request: &str| {
        request
            .lines()
            .find(|line| line.starts_with("idempotency-key"))
            .map(str::to_owned)
            .expect("has a key")
    };
    assert_eq!(key(&requests[0]), key(&requests[1]));
}

#[test]
fn closed_address_cannot_get_a_listener() {
    assert!(std::net::TcpListener::bind(crate::mock::closed_address()).is_err());
}

#[tokio::test]
async fn unreachable_address_fails_fast() {
    let timeouts = Timeouts { total: Duration::from_secs(60), ..short() };
    let store = Client::with_timeouts(&crate::mock::closed_address(), timeouts).expect("valid");
    let begun = Instant::now();
    let error = store.place_order(&one_unit(1)).await.expect_err("no listener");
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error:?}");
    assert!(error.to_string().contains("onnection refused"), "{error}");
    assert!(begun.elapsed() < Duration::from_secs(30), "took {:?}", begun.elapsed());
}

#[tokio::test]
async fn session_restarts_in_a_restored_store() {
    let mock = Mock::script(vec![
        MockReply::json(200, item(1, "T", 1)).with("pygmy-index", 77),
        MockReply::problem(400, "index_ahead", None, false).with("pygmy-index", 5),
        MockReply::json(200, item(1, "T", 1)).with("pygmy-index", 5),
    ])
    .await;
    let store = client(&mock, long()).await.with_consistency(Consistency::Session);
    assert!(store.execute(GetItem::new(1)).await.is_ok());
    let error =
        store.execute(GetItem::new(1)).await.expect_err("the log is shorter than the session");
    assert_eq!(error.problem().map(|problem| problem.code.as_str()), Some("index_ahead"));
    assert!(store.execute(GetItem::new(1)).await.is_ok());
    assert_eq!(mock.seen()[2].headers["pygmy-min-index"], "0");
}

#[tokio::test]
async fn session_read_sends_newest_index() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "POST /v1/orders" => MockReply::json(201, order(1, 2)).with("pygmy-index", 77),
        "GET /v1/orders/1" => MockReply::json(200, order(1, 2)).with("pygmy-index", 70),
        "GET /search/Misc/" => MockReply::json(200, json!({"items": {"RPCs for Dummies": "2"}})),
        other => panic!("{other}"),
    })
    .await;
    let store = client(&mock, long()).await.with_consistency(Consistency::Session);
    store.place_order(&one_unit(2)).await.expect("placed");
    store.execute(GetOrder::new(1)).await.expect("found");
    store.search("Misc").await.expect("found");
    assert_eq!(store.session_index(), 77, "an older reply does not lower the session's index");
    let seen = mock.seen();
    assert_eq!(seen[1].headers["pygmy-consistency"], "session");
    assert_eq!(seen[1].headers["pygmy-min-index"], "77");
    assert_eq!(seen[2].headers["pygmy-min-index"], "77");
}

#[tokio::test]
async fn queries_and_preconditions_are_encoded() {
    let mock = Mock::start(|seen| match seen.line.split(['?', ' ']).nth(1) {
        Some("/v1/items") => {
            MockReply::json(200, json!({"items": [item(1, "A", 3)], "next_cursor": "c"}))
        }
        Some("/v1/orders") => MockReply::json(200, json!({"orders": [], "next_cursor": null})),
        Some("/v1/items/4/ledger") => {
            let row = json!({"delta": -2, "reason": "sold", "order": 7, "index": 9, "at": "now"});
            MockReply::json(200, json!({"rows": [row], "next_cursor": "l1-2"}))
        }
        _ => MockReply::json(200, item(4, "A", 3)),
    })
    .await;
    let store = client(&mock, long()).await;
    let query = ItemQuery {
        topic: Some("R & D".into()),
        q: Some("a+ é".into()),
        in_stock: Some(true),
        sort: Some("-price".into()),
        limit: Some(2),
        cursor: Some("a/b".into()),
    };
    assert_eq!(
        store.execute(ListItems::new(&query.into())).await.expect("lists").next_cursor.as_deref(),
        Some("c")
    );
    store
        .execute(ListOrders::new(&OrderQuery { limit: Some(5), ..OrderQuery::default() }.into()))
        .await
        .expect("lists");
    let put = PutItemBody::new("A", "T", 1);
    store.execute(SetItem::new(4, &put, Precondition::Absent)).await.expect("creates");
    let change = ChangeStockBody::delta(-2, "damaged");
    store.execute(AdjustStock::of_item(4, &change).if_version(9)).await.expect("changes");
    let seen = mock.seen();
    assert_eq!(
        seen[0].line,
        "GET /v1/items?topic=R+%26+D&q=a%2B+%C3%A9&in_stock=true&sort=-price&limit=2&cursor=a%2Fb"
    );
    assert_eq!(seen[1].line, "GET /v1/orders?limit=5");
    assert_eq!(
        (seen[2].line.as_str(), seen[2].headers["if-none-match"].as_str()),
        ("PUT /v1/items/4", "*")
    );
    assert_eq!(seen[2].body, json!({"title": "A", "topic": "T", "price_cents": 1}));
    assert_eq!(
        (seen[3].line.as_str(), seen[3].headers["if-match"].as_str()),
        ("POST /v1/items/4/stock", "\"9\"")
    );
    assert_eq!(seen[3].body, json!({"delta": -2, "reason": "damaged"}));

    let query = OrderQuery {
        item: Some(5),
        customer: Some("Ada & Co".into()),
        status: Some("placed".into()),
        from: Some("2025-01-01T00:00:00Z".into()),
        to: Some("2025-02-01T00:00:00+01:00".into()),
        ..OrderQuery::default()
    };
    store.execute(ListOrders::new(&query.into())).await.expect("lists");
    let query = LedgerQuery { limit: Some(3), cursor: Some("l5-6".into()) };
    let source = SourceFilter::default();
    let page =
        store.execute(ListLedgerDetails::new(4, &query, &source, true)).await.expect("lists");
    assert_eq!((page.rows[0].delta, page.rows[0].order), (-2, Some(7)));
    assert_eq!(page.next_cursor.as_deref(), Some("l1-2"));
    let seen = mock.seen();
    assert_eq!(
        seen[4].line,
        "GET /v1/orders?item=5&customer=Ada+%26+Co&status=placed&from=2025-01-01T00%3A00%3A00Z\
        &to=2025-02-01T00%3A00%3A00%2B01%3A00"
    );
    assert_eq!(seen[5].line, "GET /v1/items/4/ledger?limit=3&cursor=l5-6");
}

#[tokio::test]
async fn legacy_replies_are_decoded() {
    let fields = json!({
        "ItemNumber": "5", "Title": "How to finish Project 3 on \
        time", "Topic": "DistributedSystems",
        "Cost": "9.99", "Stock": "4", "Time": "Wed, 24 Apr 2019 22:43:09 GMT",
    });
    let mut bought = fields.clone();
    bought["Result"] = "1".into();
    let mock = Mock::start(move |seen| match seen.line.as_str() {
        "GET /lookup/5/" => MockReply::json(200, fields.clone()),
        "GET /buy/5/" => MockReply::json(200, bought.clone()),
        "GET /buy/6/" => MockReply::json(200, json!({"Result": "0"})),
        "GET /search/R%20&%20D%2F/" => MockReply::json(200, json!({"items": {}})),
        _ => MockReply::json(200, json!({})),
    })
    .await;
    let store = client(&mock, long()).await;
    assert_eq!(store.lookup(5).await.expect("answers").expect("is there").stock, "4");
    assert_eq!(store.lookup(8).await.expect("answers"), None);
    assert!(matches!(store.buy(5).await, Ok(Purchase::Bought(item)) if item.item_number == "5"));
    assert_eq!(store.buy(6).await.expect("answers"), Purchase::OutOfStock);
    assert_eq!(store.buy(8).await.expect("answers"), Purchase::NoSuchItem);
    assert!(store.search("R & D/").await.expect("answers").is_empty());
}

#[tokio::test]
async fn legacy_purchase_reports_unknown_outcome() {
    let unavailable = || MockReply::json(503, json!({"Result": "0"}));
    let mock = Mock::script(vec![unavailable().with("pygmy-outcome", "not_applied")]).await;
    let error = client(&mock, short()).await.buy(5).await.expect_err("gives up");
    assert!(matches!(error, ClientError::Unavailable { attempts: 2.., .. }), "{error:?}");
    let mock = Mock::script(vec![unavailable()]).await;
    let error = client(&mock, short()).await.buy(5).await.expect_err("gives up");
    assert!(matches!(error, ClientError::OutcomeUnknown { .. }), "{error:?}");
    let keys: Vec<_> =
        mock.seen().iter().map(|seen| seen.headers["idempotency-key"].clone()).collect();
    assert!(keys.iter().all(|key| *key == keys[0]), "{keys:?}");
}

#[tokio::test]
async fn read_retries_stores_but_not_other_servers() {
    let mock = Mock::script(vec![
        MockReply::problem(503, "no_leader", None, true),
        MockReply::text(502, "bad gateway"),
        MockReply::json(200, item(1, "A", 1)),
    ])
    .await;
    assert_eq!(client(&mock, long()).await.execute(GetItem::new(1)).await.expect("found").id, 1);

    for reply in [
        MockReply::text(200, "<html>"),
        MockReply::text(404, "no such page"),
        MockReply::text(302, ""),
    ] {
        let mock = Mock::script(vec![reply]).await;
        let error =
            client(&mock, long()).await.execute(GetItem::new(1)).await.expect_err("no store");
        let error = ClientError::from(error);
        assert!(matches!(error, ClientError::Unexpected { .. }), "{error:?}");
        assert_eq!(mock.seen().len(), 1);
        assert!(error.to_string().contains("check the address"), "{error}");
    }
    let mock = Mock::script(vec![MockReply::text(413, "<html>")]).await;
    let error = client(&mock, long()).await.execute(GetItem::new(1)).await.expect_err("no store");
    assert!(error.to_string().contains("client_max_body_size"), "{error}");
}

#[tokio::test]
async fn probes_report_readiness() {
    let mock = Mock::start(|seen| match seen.line.as_str() {
        "GET /readyz" => MockReply::json(200, json!({"ok": true})),
        _ => MockReply::problem(503, "no_leader", None, true),
    })
    .await;
    let store = client(&mock, long()).await;
    assert!(store.ready().await.expect("answers").ready);
    let cluster = store.cluster_ready().await.expect("answers");
    assert_eq!((cluster.ready, cluster.detail.as_str()), (false, "this is no_leader"));
}

#[tokio::test]
async fn invalid_addresses_and_keys_are_refused() {
    for (url, what) in [
        ("https://x,y", "all addresses or none"),
        ("ftp://x", "speaks http"),
        ("http://", "empty host"),
        ("", ""),
    ] {
        let error = Client::new(url).expect_err("refused");
        assert!(error.to_string().contains(what), "{url:?}: {error}");
    }
    let store = Client::new("http://127.0.0.1:1/").expect("valid");
    assert_eq!(store.url(), "http://127.0.0.1:1");
    for key in ["", "a b", "ä", &"x".repeat(256)] {
        let error =
            store.execute(PlaceOrder::new(&one_unit(1)).with_key(key)).await.expect_err("refused");
        let error = ClientError::from(error);
        assert!(matches!(error, ClientError::Key), "{key:?}: {error:?}");
    }
}

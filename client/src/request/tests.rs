//! [`Client::execute`] against scripted stores.

use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::{
    ClientError, OrderFilter, ReservationFilter, Timeouts,
    api::{self, Consistency, NewOrderBody, NewOrderLineBody, NewReservationBody, WriteOutcome},
    mock::{Mock, MockReply, MockRequest, order},
};

async fn store(replies: Vec<MockReply>) -> (Client, Mock) {
    let mock = Mock::script(replies).await;
    (Client::new(&mock.url).expect("a valid address"), mock)
}

fn one_unit() -> NewOrderBody {
    NewOrderBody::new([NewOrderLineBody::of_item(2, 1)])
}

fn refusal(code: &str, more: Value) -> MockReply {
    MockReply::problem_with(409, code, Some("not_applied"), false, more)
}

fn lost() -> MockReply {
    MockReply::problem(504, "timeout", Some("unknown"), true)
}

/// The request as a store receives it.
async fn sent(request: impl Request) -> MockRequest {
    let (store, mock) = store(vec![refusal("wrong_state", json!({}))]).await;
    assert!(store.with_consistency(Consistency::Stale).execute(request).await.is_err());
    mock.seen().remove(0)
}

#[tokio::test]
async fn writes_have_their_paths_bodies_and_keys() {
    let lines = json!([{"item": 2, "quantity": 1}]);
    let batch = api::NewOrderBatchBody::new(true, [api::NewBatchOrderBody::new(one_unit(), None)]);
    let cancel = api::CancelBody::default().refund_cents(90);
    let patch = api::PatchOrder::default().label("shipped");
    let returned = api::ReturnBody::new([api::LineUnits::of_item(2, 1)], true);
    let wanted = NewReservationBody::new(one_unit().lines).ttl_seconds(60);
    let cart = api::ReservationLines::new(one_unit().lines);
    let extension = api::ExtendReservation::new(30);
    let amounts = api::ConfirmBody::default().shipping_cents(490);
    let cases = [
        (sent(PlaceOrder::new(&one_unit())).await, "POST /v1/orders", json!({"lines": lines})),
        (sent(PlaceOrders::new(&batch)).await, "POST /v1/orders/batch", json!(batch)),
        (sent(Cancel::new(7, &cancel)).await, "POST /v1/orders/7/cancel", json!(cancel)),
        (sent(PatchOrder::new(7, &patch)).await, "PATCH /v1/orders/7", json!(patch)),
        (sent(Return::new(7, &returned)).await, "POST /v1/orders/7/return", json!(returned)),
        (sent(Reserve::new(&wanted)).await, "POST /v1/reservations", json!(wanted)),
        (
            sent(Extend::new(7, &extension)).await,
            "POST /v1/reservations/7/extend",
            json!(extension),
        ),
        (
            sent(ReplaceLines::new(7, &cart)).await,
            "PUT /v1/reservations/7/lines",
            json!({"lines": lines}),
        ),
        (sent(Confirm::new(7)).await, "POST /v1/reservations/7/confirm", Value::Null),
        (
            sent(Confirm::new(7).body(&amounts)).await,
            "POST /v1/reservations/7/confirm",
            json!(amounts),
        ),
        (sent(Release::new(7)).await, "DELETE /v1/reservations/7", Value::Null),
    ];
    for (request, line, body) in cases {
        assert_eq!((&*request.line, &request.body), (line, &body));
        assert_eq!(request.headers["idempotency-key"].len(), 32, "{line}");
    }
    assert_eq!(sent(Release::new(7).with_key("mine")).await.headers["idempotency-key"], "mine");
}

#[tokio::test]
async fn reads_have_consistency_and_no_key() {
    let mut orders = OrderFilter::of_reference("web 17");
    (orders.query.limit, orders.label) = (Some(5), Some("paid".to_owned()));
    let customer = Some("ada".to_owned());
    let reservations = ReservationFilter { customer, ..ReservationFilter::default() };
    let cases = [
        (sent(GetOrder::new(7).with_key("ignored")).await, "/v1/orders/7"),
        (sent(ListOrders::new(&OrderFilter::default())).await, "/v1/orders"),
        (
            sent(ListOrders::new(&orders)).await,
            "/v1/orders?limit=5&reference=web+17&label=paid&sort=-id",
        ),
        (sent(GetReservation::new(7)).await, "/v1/reservations/7"),
        (sent(ListReservations::new(&reservations)).await, "/v1/reservations?customer=ada"),
    ];
    for (request, path) in cases {
        assert_eq!(request.line, format!("GET {path}"));
        assert_eq!(request.headers["pygmy-consistency"], "stale", "{path}");
        assert!(!request.headers.contains_key("idempotency-key"), "{path}");
    }
}

#[tokio::test]
async fn refusal_has_lines_price_and_order() {
    let lines = json!([
        {"line": 0, "item": 2, "code": "price_changed", "price_cents": 999},
        {"line": 1, "item": 3, "code": "out_of_stock", "requested": 4, "available": 1},
    ]);
    let (store, _mock) = store(vec![
        refusal("price_changed", json!({"price_cents": 999, "lines": lines})),
        refusal("wrong_state", json!({"order": order(7, 2)})),
    ])
    .await;
    let error = store.execute(PlaceOrder::new(&one_unit())).await.unwrap_err();
    let problem = error.refusal().unwrap();
    assert_eq!((problem.price_cents, json!(problem.lines)), (Some(999), lines));
    assert_eq!(error.outcome(), WriteOutcome::NotApplied);
    assert_eq!(error.to_string(), "this is price_changed");

    let error = store.execute(Confirm::new(1)).await.unwrap_err();
    assert_eq!(json!(error.refusal().unwrap().order), order(7, 2));
    assert!(matches!(error.into(), ClientError::Refused(problem) if problem.code == "wrong_state"));
}

#[tokio::test]
async fn only_recorded_refusal_settles_lost_attempt() {
    let refused = refusal("price_changed", json!({"price_cents": 999}));
    let recorded = refused.clone().with("pygmy-recorded", true);
    let (store, mock) = store(vec![lost(), refused.clone(), refused, recorded]).await;
    let order = one_unit();
    let error = store.execute(PlaceOrder::new(&order)).await.unwrap_err();
    assert_eq!((error.outcome(), error.refusal()), (WriteOutcome::Unknown, None));
    let problem = error.problem().unwrap();
    assert_eq!((problem.price_cents, problem.outcome), (Some(999), Some(WriteOutcome::Unknown)));

    let retry = PlaceOrder::new(&order).with_key(error.key().unwrap());
    let again = store.execute(retry).await.unwrap_err();
    assert_eq!((again.outcome(), again.refusal()), (WriteOutcome::Unknown, None));
    let settled = store.execute(retry).await.unwrap_err();
    assert_eq!(settled.refusal().unwrap().code, "price_changed");
    let keys: Vec<_> =
        mock.seen().iter().map(|sent| sent.headers["idempotency-key"].clone()).collect();
    assert_eq!(keys, [error.key().unwrap(); 4]);
}

#[tokio::test]
async fn unavailable_store_is_no_refusal() {
    let no_leader = MockReply::problem(503, "no_leader", Some("not_applied"), true);
    // The pause before a retry would exceed the timeout.
    let mock = Mock::script(vec![no_leader.with("retry-after", 1)]).await;
    let store = Client::with_timeouts(&mock.url, Timeouts::within(Duration::from_secs(1))).unwrap();
    let error = store.execute(Confirm::new(1)).await.unwrap_err();
    assert_eq!((error.outcome(), error.refusal()), (WriteOutcome::NotApplied, None));
    assert_eq!(error.problem().unwrap().code, "no_leader");
}

#[tokio::test]
async fn undecodable_success_leaves_write_unknown() {
    let (store, _mock) = store(vec![MockReply::text(200, "<html>")]).await;
    let error = store.execute(Confirm::new(1).with_key("mine")).await.unwrap_err();
    assert_eq!((error.outcome(), error.key()), (WriteOutcome::Unknown, Some("mine")));
    let error = store.execute(GetOrder::new(1)).await.unwrap_err();
    assert_eq!((error.outcome(), error.key()), (WriteOutcome::NotApplied, None));
}

#[tokio::test]
async fn refusal_after_undecodable_success_settles_nothing() {
    let unauthenticated = MockReply::problem(401, "unauthenticated", Some("not_applied"), false);
    let (store, mock) = store(vec![MockReply::text(200, "<html>"), unauthenticated]).await;
    let request = Confirm::new(1).with_key("mine");
    store.execute(request).await.unwrap_err();
    let error = store.execute(request).await.unwrap_err();
    assert_eq!((error.outcome(), error.refusal()), (WriteOutcome::Unknown, None));
    assert!(mock.seen().last().unwrap().headers.contains_key("pygmy-retry-since"));
}

/// The client refuses addresses of two clusters before it sends a request.
#[tokio::test]
async fn unsent_retry_stays_unknown() {
    let cluster = |id| {
        json!({"cluster_id": id, "leader": null, "term": 1,
        "level": 17, "available_level": 17, "members": []})
    };
    let old = Mock::script(vec![MockReply::json(200, cluster("old"))]).await;
    let new = Mock::script(vec![MockReply::json(200, cluster("new"))]).await;
    let store = Client::new(&format!("{},{}", old.url, new.url)).unwrap();
    let request = Confirm::new(1);
    assert_eq!(store.execute(request).await.unwrap_err().refusal().unwrap().code, "wrong_state");
    let error = store.execute(request.with_key("mine")).await.unwrap_err();
    assert_eq!((error.outcome(), error.refusal()), (WriteOutcome::Unknown, None));
    assert!(matches!(error.into(), ClientError::OutcomeUnknown { .. }));
}

#[tokio::test]
async fn some_reads_keep_their_default_consistency() {
    for (request, line) in [
        (sent(GetCluster::new()).await, "GET /v1/cluster"),
        (sent(GetIdentity::new()).await, "GET /v1/identity"),
        (sent(Verify::new()).await, "GET /v1/verify"),
        (sent(ListChanges::new(&Default::default())).await, "GET /v1/changes"),
    ] {
        assert_eq!((&*request.line, request.headers.get("pygmy-consistency")), (line, None));
    }
}

#[tokio::test]
async fn deletion_needs_no_body_in_its_reply() {
    let (store, mock) = store(vec![MockReply::text(204, "")]).await;
    store.execute(DeleteItem::new(5).if_version(3).with_key("mine")).await.unwrap();
    store.execute(RevokeToken::new("till")).await.unwrap();
    assert_eq!(mock.seen()[0].headers["if-match"], "\"3\"");
}

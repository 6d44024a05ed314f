//! Writes through the facade: fail-over, outcomes and retries.

use std::{convert::Infallible, time::Duration};

use axum::{
    body::{Body, Bytes},
    extract::Request,
    routing::get,
};
use http::StatusCode;
use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::problem::Code;

use super::mock::{Behaviour, FacadeClient, Store, settings, until};

#[tokio::test]
async fn writes_go_to_leader_with_key() {
    let store = Store::of_three().await;
    store.elect(Some(2));
    let client = store.facade(|_| {}).await;
    for _ in 0..3 {
        assert_eq!(client.order(5).await.status, 201);
        assert_eq!(client.get("/buy/5/").await.status, 200);
    }
    assert_eq!(store.counts("/"), [0, 0, 6]);
    assert_eq!(store.state().sales.len(), 6);
    assert_eq!(store.state().keys.len(), 6, "each write has its own key");
    // A header says that the key did not come from the client.
    let seen = store.nodes[2].requests_to("/v1/orders");
    assert!(seen.iter().all(|seen| seen.headers[header::KEY_MADE] == "true"));
}

#[tokio::test]
async fn write_keeps_its_key_through_election() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].kill().await;
    let bought = client.spawn_get("/buy/5");
    until("the leader is marked unhealthy", async || client.flags().await["n1"] == 0).await;
    store.elect(None);
    until("the others got the write", async || store.counts("/buy")[1..].iter().sum::<usize>() > 0)
        .await;
    store.elect(Some(1));
    assert_eq!(bought.await.unwrap().json()["Result"], "1");
    assert_eq!(store.state().sales, [5]);
    let mut keys: Vec<_> = store
        .nodes
        .iter()
        .flat_map(|node| node.requests_to("/buy"))
        .map(|seen| seen.headers[header::IDEMPOTENCY_KEY].clone())
        .collect();
    keys.dedup();
    assert_eq!(keys.len(), 1);
}

#[tokio::test]
async fn silent_leader_causes_no_second_sale() {
    let store = Store::of_three().await;
    // There is no timeout: only the new leader ends the first attempt.
    let client = store.facade(|_| {}).await;
    store.nodes[0].set_behaviour(Behaviour { hold_reply: Some("/buy"), ..Behaviour::default() });
    let bought = client.spawn_get("/buy/5");
    until("it is sold", async || store.state().sales.len() == 1).await;
    store.elect(Some(1));
    let got = bought.await.unwrap();
    assert_eq!((got.status, got.node()), (200, "n2"));
    assert_eq!(store.state().sales, [5]);
}

#[tokio::test]
async fn timed_out_write_is_retried_with_same_key() {
    let store = Store::of_three().await;
    let client =
        store.facade(|settings| settings.attempt_timeout = Duration::from_millis(50)).await;
    store.nodes[0]
        .set_behaviour(Behaviour { hold_reply: Some("/v1/orders"), ..Behaviour::default() });
    let ordered = async {
        let got = client.order(5).await;
        assert_eq!(got.status, 201);
    };
    ordered.await;
    assert_eq!(store.state().sales, [5]);
}

#[tokio::test]
async fn follower_forwards_write_to_unreachable_leader() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].kill().await;
    let got = client.order(5).await;
    assert_eq!(got.status, 201, "a follower forwards it");
    assert_ne!(got.node(), "n1");
}

#[tokio::test]
async fn deadline_error_tells_the_outcome() {
    let store = Store::of_three().await;
    let quick = |settings: &mut crate::Settings| {
        settings.deadline = Duration::from_secs(1);
        settings.attempt_timeout = Duration::from_millis(300);
    };
    let client = store.facade(quick).await;
    store.elect(None);
    let got = client.order(5).await;
    assert_eq!(got.status, 503);
    assert_eq!(got.problem().code, "no_leader");
    assert_eq!(got.problem().outcome, Some(WriteOutcome::NotApplied));
    assert!(got.header("retry-after").is_some());
    let got = client.get("/buy/5/").await;
    assert_eq!((got.status, &got.body[..]), (503, &br#"{"Result": "0"}"#[..]));
    assert_eq!(got.header(header::OUTCOME), Some("not_applied"));
    assert!(store.state().sales.is_empty());

    store.elect(Some(0));
    for node in &store.nodes {
        node.set_behaviour(Behaviour { hold_reply: Some("/"), ..Behaviour::default() });
    }
    let got = client.order(5).await;
    assert_eq!((got.status, got.problem().code.as_str()), (504, "timeout"));
    assert_eq!(got.problem().outcome, Some(WriteOutcome::Unknown));
    let key = got.header(header::IDEMPOTENCY_KEY).unwrap().to_owned();
    assert!(store.state().keys.contains_key(&key), "a retry with this key tells the outcome");
    // The outcome is unknown, so the body is not `"Result": "0"`.
    let got = client.get("/buy/5/").await;
    assert_eq!(got.problem().outcome, Some(WriteOutcome::Unknown));
    assert_eq!(store.state().sales, [5, 5]);
}

#[tokio::test]
async fn client_timeout_shortens_deadline() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.elect(None);
    let body = Body::from(r#"{"lines": [{"item": 5, "quantity": 1}]}"#);
    let request = Request::post("/v1/orders").header(header::TIMEOUT_MS, 300).body(body).unwrap();
    let got = client.send(request).await;
    assert_eq!((got.status, got.problem().code.as_str()), (503, "no_leader"));
    assert_eq!(got.problem().outcome, Some(WriteOutcome::NotApplied));
}

#[tokio::test]
async fn final_replies_are_not_retried() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    for (n, code) in [Code::OutOfStock, Code::Invalid, Code::RateLimited, Code::VersionMismatch]
        .into_iter()
        .enumerate()
    {
        store.nodes[0].set_behaviour(Behaviour {
            fail: Some(("/v1/orders", code, None)),
            ..Behaviour::default()
        });
        assert_eq!(client.order(5).await.problem().code, code.as_str());
        assert_eq!(store.counts("/v1/orders"), [n + 1, 0, 0]);
    }
}

#[tokio::test]
async fn temporary_errors_are_retried() {
    let not_applied = Some(WriteOutcome::NotApplied);
    for (code, outcome) in [
        (Code::NoLeader, not_applied),
        (Code::LeadershipLost, Some(WriteOutcome::Unknown)),
        (Code::ShuttingDown, not_applied),
        (Code::Recovering, not_applied),
        (Code::Overloaded, not_applied),
        (Code::Timeout, Some(WriteOutcome::Unknown)),
        (Code::Internal, None),
    ] {
        let store = Store::of_three().await;
        let client = store.facade(|_| {}).await;
        let fail = Some(("/v1/orders", code, outcome));
        store.nodes[0].set_behaviour(Behaviour {
            fail,
            fail_times: Some(1),
            ..Behaviour::default()
        });
        assert_eq!(client.order(5).await.status, 201, "{code:?}");
        assert_eq!(store.state().sales, [5]);
    }
}

#[tokio::test]
async fn persistent_internal_error_has_unknown_outcome() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    for node in &store.nodes {
        let fail = Some(("/", Code::Internal, None));
        node.set_behaviour(Behaviour { fail, ..Behaviour::default() });
    }
    let got = client.order(5).await;
    assert_eq!((got.status, got.problem().outcome), (500, Some(WriteOutcome::Unknown)));
    assert_eq!(store.counts("/v1/orders").iter().sum::<usize>(), 3);
    assert_eq!(client.get("/v1/items").await.problem().code, "internal");
    assert_eq!(store.counts("/v1/items"), [1, 1, 1]);
    assert_eq!(
        client.flags().await.values().sum::<u8>(),
        3,
        "the request is the cause, not the replicas"
    );
}

#[tokio::test]
async fn persistent_overload_is_returned() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let fail = Some(("/v1/orders", Code::Overloaded, Some(WriteOutcome::NotApplied)));
    store.nodes[0].set_behaviour(Behaviour { fail, ..Behaviour::default() });
    let got = client.order(5).await;
    assert_eq!(got.problem().outcome, Some(WriteOutcome::NotApplied));
    assert_eq!(store.counts("/v1/orders"), [2, 0, 0]);
}

#[tokio::test]
async fn maintenance_after_timeout_has_unknown_outcome() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let fail = Some(("/v1/orders", Code::Maintenance, Some(WriteOutcome::NotApplied)));
    for node in &store.nodes {
        node.set_behaviour(Behaviour { fail, ..Behaviour::default() });
    }
    assert_eq!(client.order(5).await.problem().outcome, Some(WriteOutcome::NotApplied));
    assert_eq!(store.counts("/v1/orders"), [1, 0, 0]);
    // The first attempt may have been applied; the refusal of the second one does not undo it.
    let client =
        store.facade(|settings| settings.attempt_timeout = Duration::from_millis(50)).await;
    store.nodes[0].set_behaviour(Behaviour { hold: Some("/v1/orders"), ..Behaviour::default() });
    let got = client.order(5).await;
    assert_eq!((got.status, got.problem().code.as_str()), (503, "maintenance"));
    assert_eq!(got.problem().outcome, Some(WriteOutcome::Unknown));
}

#[tokio::test]
async fn writes_without_key_are_not_retried() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.deadline = Duration::from_millis(300)).await;
    store.nodes[0]
        .set_behaviour(Behaviour { hold_reply: Some("/v1/cluster/"), ..Behaviour::default() });
    let request = Request::post("/v1/cluster/members").body(Body::empty()).unwrap();
    let got = client.send(request).await;
    assert_eq!((got.status, got.problem().outcome), (504, Some(WriteOutcome::Unknown)));
    assert_eq!(got.header(header::IDEMPOTENCY_KEY), None);
    assert_eq!(store.counts("/v1/cluster/members"), [1, 0, 0]);
}

#[tokio::test]
async fn buying_by_get_can_be_disabled() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.legacy_get_buy = false).await;
    let got = client.get("/buy/5").await;
    assert_eq!((got.status, got.problem().code.as_str()), (410, "replaced"));
    assert!(store.state().sales.is_empty());
}

#[tokio::test]
async fn legacy_refusal_of_buy_is_understood() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let cluster = serde_json::json!({ "cluster_id": "c", "leader": "n", "term": 1,
        "level": 17, "available_level": 17, "members": [{
        "name": "n", "id": 1, "roles": ["order"], "kind": "voter", "api": address, "peer": "p:1",
        "up": true, "last_heard_ms": 0, "applied_index": 1, "lag": 0, "version": null }] });
    // The legacy reply has neither a code nor an outcome.
    let app = axum::Router::new()
        .route(
            "/buy/{item}",
            get(|| async { (StatusCode::SERVICE_UNAVAILABLE, r#"{"Result": "0"}"#) }),
        )
        .route("/v1/cluster", get(|| async { axum::Json(cluster) }));
    let mut lone = settings(vec![address]);
    lone.deadline = Duration::from_secs(1);
    let serving = tokio::spawn(async move { axum::serve(listener, app).await });
    let got = FacadeClient::start(lone).get("/buy/5").await;
    assert_eq!((got.status, &got.body[..]), (503, &br#"{"Result": "0"}"#[..]));
    serving.abort();
}

#[tokio::test]
async fn longest_body_leaves_memory_for_other_requests() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.body_limit = settings.body_budget).await;
    // The facade does not know the length of this body, and reserves memory for the longest one.
    let endless = futures_util::stream::pending::<Result<Bytes, Infallible>>();
    let endless = Request::post("/v1/orders").body(Body::from_stream(endless)).unwrap();
    tokio::select! {
        biased;
        reply = client.send(endless) => panic!("its body is not complete: {reply:?}"),
        reply = client.order(5) => assert_eq!(reply.status, 201, "{reply:?}"),
    }
}

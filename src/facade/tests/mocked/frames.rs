//! Requests to members as frames or by HTTP, and the shutdown of a member.

use std::{sync::atomic::Ordering, time::Duration};

use axum::{body::Body, extract::Request};
use http::Method;
use pygmy_client::api::header;
use serde_json::json;

use super::mock::{Behaviour, FacadeClient, LONG, Script, Store, until};

/// For each request to this path on the first member: whether it came as a frame.
fn are_frames(store: &Store, path: &str) -> Vec<bool> {
    store.nodes[0].requests_to(path).iter().map(|seen| seen.is_frame()).collect()
}

async fn one_member() -> (Store, FacadeClient) {
    let store = Store::start(&[("n1", &["catalog", "order"])]).await;
    let client = store.facade(|settings| settings.body_limit = 1 << 20).await;
    (store, client)
}

#[tokio::test]
async fn reads_and_writes_are_sent_as_frames() {
    let (store, client) = one_member().await;
    assert_eq!(client.get("/v1/items/5").await.status, 200);
    assert_eq!(client.order(5).await.status, 201);
    assert_eq!(
        (are_frames(&store, "/v1/items"), are_frames(&store, "/v1/orders")),
        (vec![true], vec![true])
    );
}

#[tokio::test]
async fn member_without_frames_gets_http_requests() {
    let (store, client) = one_member().await;
    let node = &store.nodes[0];
    node.kill().await;
    node.supports_frames.store(false, Ordering::Relaxed);
    node.restart().await;
    until("it is used again", async || client.get("/v1/items/5").await.status == 200).await;
    assert_eq!(client.order(5).await.status, 201);
    assert_eq!(are_frames(&store, "/v1/orders"), [false]);
}

#[tokio::test]
async fn long_bodies_are_sent_by_http() {
    let (store, client) = one_member().await;
    let note = "x".repeat(300 << 10);
    let body = json!({ "lines": [{ "item": 5, "quantity": 1 }], "reference": note }).to_string();
    let order = Request::post("/v1/orders").body(Body::from(body)).unwrap();
    assert_eq!(client.send(order).await.status, 201);
    assert_eq!(are_frames(&store, "/v1/orders"), [false]);

    // The length of a reply is known only after the read, which is then repeated by HTTP.
    let title = "y".repeat(2 << 20);
    store.state().scripts.insert(
        (Method::GET, "/v1/items/7/prices".to_owned()),
        Script { status: http::StatusCode::OK, body: title.clone(), sets: Vec::new() },
    );
    let got = client.get("/v1/items/7/prices").await;
    assert_eq!((got.status, got.body.len()), (200, title.len()));
    assert_eq!(are_frames(&store, "/v1/items/7/prices"), [true, false]);
}

/// A backup has a timeout of its own, longer than those of other requests, and is sent to one
/// member.
#[tokio::test]
async fn backup_is_streamed() {
    let store = Store::of_three().await;
    let client = store
        .facade(|settings| {
            settings.read_attempt_timeout = Duration::from_millis(1);
            settings.deadline = Duration::from_millis(1);
        })
        .await;
    let backup = "z".repeat(3 << 20);
    store.state().scripts.insert(
        (Method::GET, "/v1/backup".to_owned()),
        Script { status: http::StatusCode::OK, body: backup.clone(), sets: Vec::new() },
    );
    for node in &store.nodes {
        node.set_behaviour(Behaviour { hold: Some("/v1/backup"), ..Behaviour::default() });
    }
    let asked = client.spawn_get("/v1/backup");
    let seen = async || store.counts("/v1/backup").into_iter().sum::<usize>();
    until("a member gets the request", async || seen().await > 0).await;
    // By the time of a second backup, any other request would have timed out.
    let other = client.spawn_get("/v1/backup");
    until("a member gets the second one", async || seen().await > 1).await;
    for node in &store.nodes {
        node.set_behaviour(Behaviour::default());
    }
    for asked in [asked, other] {
        let got = asked.await.unwrap();
        assert_eq!((got.status, got.body.len()), (200, backup.len()));
        assert!(got.header(header::INDEX).is_some() && got.header(header::NODE).is_some());
    }
    assert_eq!(seen().await, 2, "no request was repeated");
    let by_http = |node: &std::sync::Arc<super::mock::Node>| {
        node.requests_to("/v1/backup").iter().all(|seen| !seen.is_frame())
    };
    assert!(store.nodes.iter().all(by_http));
}

#[tokio::test]
async fn member_completes_its_requests_at_shutdown() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.deadline = LONG).await;
    let node = &store.nodes[0];
    node.set_behaviour(Behaviour { hold: Some("/v1/orders/7"), ..Behaviour::default() });
    // Sends requests until the first member has one.
    let mut held = Vec::new();
    until("the first member has one", async || {
        held.push(client.spawn_get("/v1/orders/7"));
        !node.requests_to("/v1/orders/7").is_empty()
    })
    .await;
    let ending = tokio::spawn({
        let node = std::sync::Arc::clone(node);
        async move { node.shut_down().await }
    });
    until("it gets no more requests", async || {
        let before = node.requests_to("/v1/items").len();
        for _ in 0..6 {
            assert_eq!(client.get("/v1/items/5").await.status, 200);
        }
        node.requests_to("/v1/items").len() == before
    })
    .await;
    assert!(!ending.is_finished(), "it still has a pending request");
    node.set_behaviour(Behaviour::default());
    ending.await.unwrap();
    let asked = held.len();
    for one in held {
        assert_eq!(one.await.unwrap().status, 200);
    }
    // On a busy machine the first member gets more than one before the test detects the first.
    assert_eq!(
        store.counts("/v1/orders/7").into_iter().sum::<usize>(),
        asked,
        "no request was repeated"
    );
}

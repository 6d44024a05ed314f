//! A lost answer that meets a second event.

use std::time::Duration;

use axum::{body::Body, extract::Request};
use http::{Method, StatusCode};
use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::problem::Code;

use super::mock::{Behaviour, Reply, Script, Store, until};

/// Returns the key of a reply with the outcome `unknown`.
#[track_caller]
fn expect_unknown(got: &Reply) -> &str {
    let problem = got.problem();
    assert_eq!(problem.outcome, Some(WriteOutcome::Unknown), "{problem:?}");
    assert!(got.status >= 500, "released clients take {} for a refusal", got.status);
    assert!(got.header("pygmy-retry-since").is_some(), "{got:?}");
    got.header(header::IDEMPOTENCY_KEY).expect("it has the key")
}

#[tokio::test]
async fn refused_retry_stays_unknown_and_has_key() {
    for code in [Code::Unauthenticated, Code::RateLimited, Code::WrongState, Code::Overloaded] {
        let store = Store::of_three().await;
        let client = store.facade(|_| {}).await;
        let fail = Some(("/v1/orders", code, Some(WriteOutcome::NotApplied)));
        store.nodes[0]
            .set_behaviour(Behaviour { hold_reply: Some("/v1/"), ..Behaviour::default() });
        store.nodes[1].set_behaviour(Behaviour { fail, ..Behaviour::default() });
        let lose = async {
            until("it is sold", async || store.state().sales.len() == 1).await;
            store.elect(Some(1));
        };
        let (got, ()) = tokio::join!(client.order(5), lose);
        let key = expect_unknown(&got);
        assert!(store.state().keys.contains_key(key), "{code:?}");
    }
}

#[tokio::test]
async fn long_reply_without_http_is_unknown() {
    let store = Store::start(&[("n1", &["catalog", "order"])]).await;
    let client = store.facade(|settings| settings.deadline = Duration::from_secs(2)).await;
    let script = Script { status: StatusCode::OK, body: " ".repeat(5 << 20), sets: vec![(5, 0)] };
    store.state().scripts.insert((Method::POST, "/v1/orders/batch".to_owned()), script);
    assert_eq!(client.get("/v1/items/5").await.status, 200, "it opens the connection for frames");
    store.nodes[0].refuse_http().await;
    until("HTTP fails", async || client.flags().await["n1"] == 0).await;
    let got = client.send(Request::post("/v1/orders/batch").body(Body::empty()).unwrap()).await;
    assert_eq!(store.state().stock[&5], 0);
    expect_unknown(&got);
}

#[tokio::test]
async fn import_at_silent_leader_ends_with_key() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let node = &store.nodes[0];
    let held = Behaviour { hold_reply: Some("/v1/import"), ..Behaviour::default() };
    node.set_behaviour(held.clone());
    let pause = async {
        until("it has the file", async || store.counts("/v1/import")[0] == 1).await;
        node.set_behaviour(Behaviour { is_silent: true, ..held });
    };
    let import = Request::post("/v1/import").body(Body::from("id,title\n")).unwrap();
    let (got, ()) = tokio::join!(client.send(import), pause);
    assert_eq!(node.requests_to("/v1/import")[0].headers["idempotency-key"], expect_unknown(&got));
}

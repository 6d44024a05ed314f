//! Reads through the facade: load balancing, roles, failed replicas, consistency levels, limits.

use std::time::Duration;

use axum::{body::Body, extract::Request};
use pygmy_client::api::header;
use pygmy_http::problem::Code;

use super::mock::{Behaviour, FacadeClient, Store, TIMEOUT, settings, until};

#[tokio::test]
async fn reads_are_balanced_round_robin() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    for _ in 0..30 {
        assert_eq!(client.get("/lookup/5/").await.status, 200);
    }
    assert_eq!(store.counts("/lookup"), [10, 10, 10]);
}

#[tokio::test]
async fn reads_use_their_role_or_any_other() {
    let store = Store::start(&[
        ("catalog1", &["catalog"]),
        ("catalog2", &["catalog"]),
        ("order1", &["order"]),
    ])
    .await;
    let client = store.facade(|_| {}).await;
    for _ in 0..4 {
        client.get("/lookup/5").await;
        client.get("/v1/orders?limit=3").await;
    }
    assert_eq!(store.counts("/lookup"), [2, 2, 0]);
    assert_eq!(store.counts("/v1/orders"), [0, 0, 4]);
    store.nodes[0].kill().await;
    store.nodes[1].kill().await;
    assert_eq!(client.get("/lookup/5").await.node(), "order1");
}

#[tokio::test]
async fn stopped_replica_fails_no_read_and_returns() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[1].kill().await;
    for _ in 0..10 {
        assert_eq!(client.get("/lookup/5").await.status, 200);
    }
    until("the flag falls", async || client.flags().await["n2"] == 0).await;
    assert_eq!(client.flags().await["n1"], 1);
    store.nodes[1].restart().await;
    until("the flag rises", async || client.flags().await["n2"] == 1).await;
    let before = store.counts("/lookup")[1];
    for _ in 0..3 {
        client.get("/lookup/5").await;
    }
    assert_eq!(store.counts("/lookup")[1], before + 1);
}

#[tokio::test]
async fn recovering_replica_gets_no_reads() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let recovering = Behaviour {
        fail: Some(("/lookup", Code::Recovering, None)),
        not_ready: true,
        ..Behaviour::default()
    };
    store.nodes[0].set_behaviour(recovering);
    for _ in 0..9 {
        assert_eq!(client.get("/lookup/5").await.status, 200);
    }
    assert_eq!(store.counts("/lookup")[0], 1);
    assert_eq!(client.flags().await["n1"], 0);
    store.nodes[0].set_behaviour(Behaviour::default());
    until("it is used again", async || {
        client.get("/lookup/5").await;
        store.counts("/lookup")[0] > 1
    })
    .await;
}

#[tokio::test]
async fn member_reported_down_gets_no_reads() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.state().members.get_mut("n2").unwrap().up = false;
    until("the flag falls", async || client.flags().await["n2"] == 0).await;
    for _ in 0..6 {
        client.get("/lookup/5").await;
    }
    assert_eq!(store.counts("/lookup"), [3, 0, 3]);
}

#[tokio::test]
async fn read_timeout_moves_to_next_replica() {
    let store = Store::of_three().await;
    let client =
        store.facade(|settings| settings.read_attempt_timeout = Duration::from_millis(50)).await;
    store.nodes[0].set_behaviour(Behaviour {
        hold: Some("/lookup"),
        is_silent: true,
        ..Behaviour::default()
    });
    for _ in 0..6 {
        let got = client.get("/lookup/5").await;
        assert!(got.status == 200 && got.node() != "n1", "{got:?}");
    }
    until("its health check fails", async || client.flags().await["n1"] == 0).await;
}

#[tokio::test]
async fn busy_replica_gets_fewer_reads() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].set_behaviour(Behaviour { hold: Some("/lookup"), ..Behaviour::default() });
    let mut held = Vec::new();
    for _ in 0..3 {
        held.push(client.spawn_get("/lookup/5"));
    }
    until("one read is held", async || store.counts("/lookup") == [1, 1, 1]).await;
    // A request counts as in flight until the end of its reply.
    until("the others are answered", async || {
        held.iter().filter(|read| read.is_finished()).count() == 2
    })
    .await;
    for _ in 0..6 {
        client.get("/lookup/5").await;
    }
    assert_eq!(store.counts("/lookup"), [1, 4, 4]);
    store.nodes[0].set_behaviour(Behaviour::default());
    for read in held {
        assert_eq!(read.await.unwrap().status, 200);
    }
}

#[tokio::test]
async fn truncated_reply_is_retried() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].set_behaviour(Behaviour { truncate: Some("/lookup"), ..Behaviour::default() });
    for _ in 0..3 {
        assert_eq!(client.get("/lookup/5").await.json()["item"], 5);
    }
}

#[tokio::test]
async fn client_errors_are_not_retried() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    for node in &store.nodes {
        node.set_behaviour(Behaviour {
            fail: Some(("/v1/items", Code::NotFound, None)),
            ..Behaviour::default()
        });
    }
    let got = client.get("/v1/items/77").await;
    assert_eq!((got.status, got.problem().code.as_str()), (404, "not_found"));
    assert_eq!(store.counts("/v1/items").iter().sum::<usize>(), 1);
}

#[tokio::test]
async fn refusal_by_all_replicas_is_returned() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    for node in &store.nodes {
        node.set_behaviour(Behaviour {
            fail: Some(("/v1/items", Code::Overloaded, None)),
            ..Behaviour::default()
        });
    }
    let got = client.get("/v1/items").await;
    assert_eq!((got.status, got.problem().code.as_str()), (503, "overloaded"));
    assert_eq!(got.header("retry-after"), Some("1"));
    assert_eq!(store.counts("/v1/items"), [1, 1, 1]);
    assert_eq!(client.flags().await.values().sum::<u8>(), 3, "a busy replica is not a failed one");
}

#[tokio::test]
async fn linearizable_read_waits_for_election() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.elect(None);
    let read = client.spawn_get("/v1/items/5");
    until("all replicas got the read", async || store.counts("/v1/items").iter().all(|n| *n > 0))
        .await;
    store.elect(Some(1));
    assert_eq!(read.await.unwrap().status, 200);
}

#[tokio::test]
async fn linearizable_read_fails_without_leader_at_deadline() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.deadline = Duration::from_millis(500)).await;
    store.elect(None);
    let got = client.get("/v1/items/5").await;
    assert_eq!((got.status, got.problem().code.as_str()), (503, "no_leader"));
    assert_eq!(client.get("/v1/items/5?consistency=x").await.status, 503);
}

#[tokio::test]
async fn lookup_reflects_own_purchase() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].set_behaviour(Behaviour { applied_up_to: Some(10), ..Behaviour::default() });
    assert_eq!(client.get("/buy/5/").await.status, 200);
    for _ in 0..6 {
        let got = client.get("/lookup/5/").await;
        assert_eq!(got.json()["level"], "session");
        assert_eq!(got.json()["stock"], 99);
        assert_ne!(got.node(), "n1");
    }
}

#[tokio::test]
async fn lookup_falls_back_to_stale_state() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    assert_eq!(client.get("/buy/5").await.status, 200);
    for node in &store.nodes {
        node.set_behaviour(Behaviour { applied_up_to: Some(10), ..Behaviour::default() });
    }
    store.elect(None);
    let got = client.get("/lookup/5").await;
    assert_eq!(got.status, 200);
    assert_eq!(got.json()["level"], "stale");
    assert_eq!(got.header(header::INDEX), Some("10"), "the index tells its age");
    // An explicit consistency level is never weakened.
    let strict = Request::get("/lookup/5")
        .header(header::CONSISTENCY, "session")
        .header(header::MIN_INDEX, "11")
        .body(Body::empty())
        .unwrap();
    assert_eq!(client.send(strict).await.problem().code, "too_stale");
}

#[tokio::test]
async fn facade_works_without_its_seeds() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    store.nodes[0].kill().await;
    store.elect(Some(1));
    store.state().members.remove("n1");
    until("the seed is no longer a member", async || client.flags().await.len() == 2).await;
    assert_eq!(client.get("/lookup/5").await.status, 200);
    assert_eq!(client.order(5).await.status, 201);
    assert_eq!(client.get("/readyz").await.status, 200);
}

#[tokio::test]
async fn reads_and_readiness_fail_without_members() {
    let client = FacadeClient::start(settings(vec!["127.0.0.1:1".into()]));
    let got = client.get("/readyz").await;
    assert_eq!((got.status, got.problem().code.as_str()), (503, "no_leader"));
    assert_eq!(client.get("/livez").await.status, 200);
    assert_eq!(client.get("/heartbeat").await.json(), serde_json::json!({}));
    let mut quick = settings(vec!["127.0.0.1:1".into()]);
    quick.deadline = Duration::from_millis(50);
    quick.session_wait = Duration::from_millis(10);
    let client = FacadeClient::start(quick);
    for target in ["/lookup/5", "/v1/items"] {
        let got = client.get(target).await;
        assert!(matches!(got.status, 503 | 504), "{got:?}");
        got.problem();
    }
}

#[tokio::test]
async fn requests_are_forwarded_unchanged() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let request = Request::post("/v1/items?x=%20y&z")
        .header(header::REQUEST_ID, "abc")
        .header(header::IDEMPOTENCY_KEY, "mine")
        .header("x-other", "1")
        .header("host", "localhost")
        .header("connection", "x-private")
        .header("x-private", "1")
        .body(Body::from("any \u{0} bytes"))
        .unwrap();
    let got = client.send(request).await;
    assert_eq!(got.status, 200);
    assert_eq!(got.header(header::REQUEST_ID), Some("abc"));
    let seen = &store.nodes[0].requests_to("/v1/items")[0];
    assert_eq!(seen.target, "/v1/items?x=%20y&z");
    assert_eq!(seen.body, "any \u{0} bytes".as_bytes());
    assert_eq!(seen.headers[header::REQUEST_ID], "abc");
    assert_eq!(seen.headers[header::IDEMPOTENCY_KEY], "mine");
    assert_eq!(seen.headers["x-other"], "1");
    assert!(!seen.headers.contains_key("x-private"));
    assert!(!seen.headers.contains_key("host"), "it names the facade");
}

#[tokio::test]
async fn head_reply_has_length_without_body() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    let length = client.get("/lookup/5").await.body.len();
    let got = client.send(Request::head("/lookup/5").body(Body::empty()).unwrap()).await;
    assert_eq!(got.status, 200);
    assert!(got.body.is_empty());
    assert_eq!(got.header("content-length"), Some(length.to_string().as_str()));
}

#[tokio::test]
async fn overload_is_refused_and_writes_leave_permits() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.max_in_flight = 4).await;
    for node in &store.nodes {
        node.set_behaviour(Behaviour { hold: Some("/"), ..Behaviour::default() });
    }
    let writes: Vec<_> = (0..3).map(|_| client.spawn_get("/buy/5")).collect();
    until("three writes wait", async || store.counts("/buy").iter().sum::<usize>() == 3).await;
    let refused = client.order(5).await;
    assert_eq!((refused.status, refused.header("retry-after")), (503, Some("1")));
    let problem = refused.problem();
    assert_eq!(problem.code, "overloaded");
    assert_eq!(problem.outcome, Some(pygmy_client::api::WriteOutcome::NotApplied));
    let bought = client.get("/buy/5").await;
    assert_eq!((bought.status, &bought.body[..]), (503, &br#"{"Result": "0"}"#[..]));
    let read = client.spawn_get("/lookup/5");
    until("a read gets a permit", async || store.counts("/lookup").iter().sum::<usize>() == 1)
        .await;
    assert_eq!(client.get("/lookup/5").await.problem().code, "overloaded");
    assert_eq!(client.get("/livez").await.status, 200, "health checks are always answered");
    for node in &store.nodes {
        node.set_behaviour(Behaviour::default());
    }
    for held in writes.into_iter().chain([read]) {
        assert_eq!(held.await.unwrap().status, 200);
    }
    assert_eq!(client.get("/lookup/5").await.status, 200);
}

#[tokio::test]
async fn some_requests_are_refused_by_facade() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.body_limit = 100).await;
    let send = async |method: &str, target: &str, body: Vec<u8>| {
        let request = Request::builder().method(method).uri(target).body(Body::from(body));
        let got = client.send(request.unwrap()).await;
        assert_eq!(got.node(), "facade", "{got:?}");
        (got.status, got.problem().code)
    };
    let expect = |status: u16, code: &str| (status, code.to_owned());
    assert_eq!(send("GET", "/sync/", vec![]).await, expect(410, "replaced"));
    assert_eq!(send("PUT", "/heartbeat/", vec![]).await, expect(410, "replaced"));
    assert_eq!(send("POST", "/update/5:buy/", vec![]).await, expect(410, "replaced"));
    assert_eq!(send("POST", "/buy/5", vec![]).await, expect(405, "method_not_allowed"));
    assert_eq!(send("BREW", "/", vec![]).await, expect(405, "method_not_allowed"));
    assert_eq!(send("BREW", "/nowhere", vec![]).await, expect(404, "not_found"));
    assert_eq!(send("GET", "/search/../buy/5", vec![]).await, expect(400, "malformed"));
    assert_eq!(send("POST", "/v1/orders", vec![b'x'; 101]).await, expect(413, "too_large"));
    assert!(store.counts("/").iter().all(|count| *count == 0));
}

#[tokio::test]
async fn facade_detects_itself_as_seed() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let mut own = settings(vec![address.to_string()]);
    own.deadline = Duration::from_secs(1);
    let client = FacadeClient::start(own);
    let app = client.facade.app();
    let served = pygmy_http::serve::serve(
        listener,
        None,
        app,
        pygmy_http::serve::Limits::default(),
        std::future::pending(),
        Duration::ZERO,
    );
    let serving = tokio::spawn(served);
    let got = client.get("/v1/items").await;
    assert_eq!(got.problem().code, "internal");
    serving.abort();
}

#[tokio::test]
async fn read_works_after_restore() {
    let store = Store::of_three().await;
    let client = store.facade(|_| {}).await;
    assert_eq!(client.order(5).await.status, 201);
    let restored = store.state().index - 5;
    store.state().index = restored;
    let level = |got: super::mock::Reply| {
        assert_eq!(got.status, 200, "{got:?}");
        got.json()["level"].as_str().unwrap().to_owned()
    };
    assert_eq!(level(client.get("/lookup/5").await), "stale");
    assert_eq!(level(client.get("/lookup/5").await), "session", "the index was reset");
}

#[tokio::test]
async fn clusterz_fails_within_a_second() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.deadline = TIMEOUT).await;
    for node in &store.nodes {
        let fail = Some(("/clusterz", Code::NoLeader, None));
        node.set_behaviour(Behaviour { fail, ..Behaviour::default() });
    }
    let answer = tokio::time::timeout(Duration::from_secs(1), client.get("/clusterz")).await;
    assert_eq!(answer.map(|got| got.status), Ok(503));
}

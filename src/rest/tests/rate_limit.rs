//! The rate limit of a node: below it, at it, and above it.

use std::{num::NonZeroU32, time::Duration};

use governor::clock::{Clock, FakeRelativeClock};
use pygmy_client::api::{WriteOutcome, header};
use pygmy_http::{
    problem::Code,
    rate_limit::{self, RateLimit},
};

use crate::fixtures::store::{Store, TestReply, TestRequest, buy, get, put, request, settings};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);
const CLIENT: &str = "192.0.2.1";
const FACADE: &str = "10.0.0.7";

/// A store behind a facade that allows each client a burst of 3 requests and 2 per second. The
/// second store has no limit. The clock advances only when the test moves it.
async fn limited() -> (Store, Store, FakeRelativeClock) {
    let clock = FakeRelativeClock::default();
    let test_clock = clock.clone();
    let limit = rate_limit::Settings {
        per_second: NonZeroU32::new(2).unwrap(),
        burst: NonZeroU32::new(3).unwrap(),
        trusted_proxies: vec![FACADE.parse::<std::net::IpAddr>().unwrap().into()],
    };
    let mut settings = settings();
    settings.insecure = true;
    settings.rate_limit = Some(RateLimit::with_clock(limit, move || test_clock.now().into()));
    let open = Store::start().await;
    (open.with_settings(settings), open, clock)
}

fn from(client: &str, request: TestRequest) -> TestRequest {
    request.from(client.parse().unwrap())
}

fn left(reply: &TestReply) -> &str {
    assert_eq!(reply.header(header::RATE_LIMIT_POLICY), "\"address\";q=3;w=2");
    reply.header(header::RATE_LIMIT)
}

#[tokio::test]
async fn request_over_the_rate_limit_changes_nothing() {
    let (store, open, clock) = limited().await;
    for (n, request) in [buy(1, 1), get("/v1/items/1"), get("/v1/nowhere")].into_iter().enumerate()
    {
        let reply = store.send(from(CLIENT, request)).await;
        assert_eq!(left(&reply), format!("\"address\";r={}", 2 - n));
    }
    let before = open.position();
    let item = serde_json::json!({ "title": "T", "topic": "A", "price_cents": 1 });
    for request in
        [buy(1, 1), get("/buy/1/"), put("/v1/items/9", &item), request("POST", "/restock/")]
    {
        let reply = store.send(from(CLIENT, request)).await;
        reply.problem(Code::RateLimited, NOT_APPLIED);
        assert_eq!((left(&reply), reply.header("retry-after")), ("\"address\";r=0", "1"));
    }
    for path in ["/v1/items/1", "/v1/nowhere", "/heartbeat/", "/"] {
        store.send(from(CLIENT, get(path))).await.problem(Code::RateLimited, None);
    }
    assert_eq!(open.position(), before);
    clock.advance(Duration::from_millis(499));
    store.send(from(CLIENT, buy(1, 1))).await.problem(Code::RateLimited, NOT_APPLIED);
    clock.advance(Duration::from_millis(1));
    assert_eq!(store.send(from(CLIENT, buy(1, 1))).await.status, 201);
    assert_eq!(open.item(1).await["stock"], 8);
}

#[tokio::test]
async fn clients_have_separate_limits() {
    let (store, ..) = limited().await;
    for _ in 0..3 {
        assert_eq!(store.send(from(CLIENT, get("/v1/items"))).await.status, 200);
    }
    store.send(from(CLIENT, get("/v1/items"))).await.problem(Code::RateLimited, None);
    assert_eq!(store.send(from("192.0.2.2", get("/v1/items"))).await.status, 200);
    for path in ["/livez", "/readyz", "/clusterz"] {
        let reply = store.send(from(CLIENT, get(path))).await;
        assert_eq!((reply.status.as_u16(), reply.header(header::RATE_LIMIT)), (200, ""), "{path}");
    }
}

#[tokio::test]
async fn trusted_proxy_forwards_client_addresses() {
    let (store, ..) = limited().await;
    for _ in 0..10 {
        let reply = store.send(from(FACADE, get("/v1/items"))).await;
        assert_eq!((reply.status.as_u16(), reply.header(header::RATE_LIMIT)), (200, ""));
    }
    let behind = |client: &str| from(FACADE, get("/v1/items")).header("x-forwarded-for", client);
    for n in (0..3).rev() {
        assert_eq!(left(&store.send(behind(CLIENT)).await), format!("\"address\";r={n}"));
    }
    store.send(behind(CLIENT)).await.problem(Code::RateLimited, None);
    assert_eq!(store.send(behind("192.0.2.2")).await.status, 200);
    // Without the facade the client's own header is ignored: it is the same client.
    let alone = from(CLIENT, get("/v1/items")).header("x-forwarded-for", "192.0.2.3");
    store.send(alone).await.problem(Code::RateLimited, None);
}

#[tokio::test]
async fn no_rate_limit_headers_without_limit() {
    let store = Store::start().await;
    for _ in 0..10 {
        let reply = store.send(from(CLIENT, get("/v1/items"))).await;
        assert_eq!(reply.header(header::RATE_LIMIT), "");
        assert_eq!(reply.header(header::RATE_LIMIT_POLICY), "");
    }
}

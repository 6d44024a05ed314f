//! The requests of one client change nothing for another.

use std::{net::SocketAddr, sync::atomic::Ordering, time::Duration};

use axum::{body::Body, extract::Request};
use http::{Method, StatusCode};
use pygmy_client::api::{WriteOutcome, header};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

use super::mock::{Behaviour, Script, Store, until};

async fn one_member() -> Store {
    Store::start(&[("n1", &["catalog", "order"])]).await
}

#[tokio::test]
async fn named_cluster_is_never_replaced() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    let is_hit = async || client.get("/lookup/5").await.header(header::X_CACHE).is_some();
    until("the cache serves", is_hit).await;
    let before = store.counts("/");
    for (method, path) in
        [("GET", "/lookup/5"), ("POST", "/v1/orders/1/cancel"), ("POST", "/v1/import")]
    {
        let request = Request::builder().method(method).uri(path);
        let request = request.header(header::CLUSTER_ID, "former").body(Body::empty()).unwrap();
        let problem = client.send(request).await.problem();
        assert!(problem.detail.contains("another cluster"), "{problem:?}");
        assert_eq!(problem.outcome, (method == "POST").then_some(WriteOutcome::NotApplied));
    }
    assert_eq!(store.counts("/"), before);
    let own = Request::get("/lookup/5").header(header::CLUSTER_ID, "mock").body(Body::empty());
    assert_eq!(client.send(own.unwrap()).await.status, 200);
}

#[tokio::test]
async fn cache_tells_queries_apart() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    let is_hit = async |query: &str| {
        let got = client.get(&format!("/v1/items?{query}&consistency=stale")).await;
        got.header(header::X_CACHE).is_some()
    };
    until("the odd query is cached", async || is_hit("topic=T?limit=5").await).await;
    assert!(!is_hit("topic=T&limit=5").await);
}

#[tokio::test]
async fn short_timeout_keeps_shared_connection() {
    let store = one_member().await;
    let client = store.facade(|_| {}).await;
    let node = &store.nodes[0];
    node.set_behaviour(Behaviour { hold: Some("/v1/orders"), ..Behaviour::default() });
    let other = client.spawn_get("/v1/orders/7");
    until("the other request is held", async || store.counts("/v1/orders/7") == [1]).await;
    for _ in 0..5 {
        let body = Body::from(r#"{"lines": [{"item": 5, "quantity": 1}]}"#);
        let order = Request::post("/v1/orders").header(header::TIMEOUT_MS, 20).body(body);
        assert!(client.send(order.unwrap()).await.status >= 500);
    }
    node.set_behaviour(Behaviour::default());
    assert_eq!(other.await.unwrap().status, 200);
    assert_eq!(store.counts("/v1/orders/7"), [1], "it was sent again");
}

/// Starts a relay that forwards about 400 kB of answers a second.
async fn slow_link(node: SocketAddr) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let relay = move |mut facade: TcpStream| async move {
        let mut node = TcpStream::connect(node).await?;
        let ((mut requests, mut to_facade), (mut answers, mut to_node)) =
            (facade.split(), node.split());
        let slowly = async {
            let mut buffer = [0; 8 << 10];
            while let count @ 1.. = answers.read(&mut buffer).await? {
                to_facade.write_all(&buffer[..count]).await?;
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            Ok(())
        };
        tokio::select! {
            ended = tokio::io::copy(&mut requests, &mut to_node) => ended.map(drop),
            ended = slowly => ended,
        }
    };
    tokio::spawn(async move {
        while let Ok((facade, _)) = listener.accept().await {
            tokio::spawn(relay(facade));
        }
    });
    address
}

#[tokio::test]
async fn slow_reply_with_progress_is_not_cut() {
    for supports_frames in [true, false] {
        let store = one_member().await;
        let node = &store.nodes[0];
        node.kill().await;
        node.supports_frames.store(supports_frames, Ordering::Relaxed);
        node.restart().await;
        let link = slow_link(node.address).await;
        store.state().members.get_mut("n1").unwrap().api = link.to_string();
        let page = Script { status: StatusCode::OK, body: " ".repeat(600_000), sets: Vec::new() };
        store.state().scripts.insert((Method::GET, "/v1/orders".to_owned()), page);
        let client = store
            .facade(|settings| {
                settings.read_attempt_timeout = Duration::from_millis(500);
                settings.deadline = Duration::from_secs(10);
            })
            .await;
        let got = client.get("/v1/orders").await;
        assert_eq!((got.status, got.body.len()), (200, 600_000));
    }
}

#[tokio::test]
async fn waiting_reads_leave_permits_for_stale_ones() {
    fill_with("/v1/orders/7").await;
    fill_with("/v1/orders/7?consistency=stale&max_staleness_ms=100").await;
}

async fn fill_with(waits: &'static str) {
    let store = one_member().await;
    let client = store.facade(|settings| settings.max_in_flight = 16).await;
    store.nodes[0].set_behaviour(Behaviour { hold: Some("/v1/orders"), ..Behaviour::default() });
    let waiting: Vec<_> = (0..20).map(|_| client.spawn_get(waits)).collect();
    let refused = || waiting.iter().filter(|read| read.is_finished()).count();
    until("each is held or refused", async || store.counts("/v1/orders")[0] + refused() == 20)
        .await;
    for target in ["/v1/items/5?consistency=stale", "/lookup/5"] {
        assert_eq!(client.get(target).await.status, 200, "{target}");
    }
}

#[tokio::test]
async fn unread_pages_are_limited_and_give_way() {
    let store = one_member().await;
    let page = Script { status: StatusCode::OK, body: " ".repeat(1_000_000), sets: Vec::new() };
    store.state().scripts.insert((Method::GET, "/v1/orders".to_owned()), page);
    let client = store.facade(|_| {}).await;
    let (app, mut pages) = (client.facade.app(), Vec::new());
    for _ in 0..50 {
        pages.push(app.answer(Request::get("/v1/orders").body(Body::empty()).unwrap()).await);
    }
    until("another client gets its page", async || client.get("/v1/orders").await.status == 200)
        .await;
    let mut kept = 0;
    for page in pages.into_iter().filter(|page| page.status() == 200) {
        kept += axum::body::to_bytes(page.into_body(), usize::MAX).await.map_or(0, |all| all.len());
    }
    assert!(kept < 35_000_000, "{kept} bytes");
}

//! The cache: hits, and the cases that must not be hits.

use std::{io::Read, time::Duration};

use axum::{body::Body, extract::Request};
use flate2::read::GzDecoder;
use http::{Method, StatusCode};
use pygmy_client::api::header;

use super::mock::{Behaviour, FacadeClient, Script, Store, until};

async fn start(store: &Store) -> FacadeClient {
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    until("the cache serves", async || is_hit(&client, "/lookup/9").await).await;
    client
}

async fn is_hit(client: &FacadeClient, target: &str) -> bool {
    client.get(target).await.header(header::X_CACHE) == Some("HIT")
}

async fn stock(client: &FacadeClient, target: &str) -> u64 {
    client.get(target).await.json()["stock"].as_u64().unwrap()
}

#[tokio::test]
async fn legacy_and_stale_reads_are_cached() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for target in ["/lookup/5", "/search/Misc", "/v1/items/5?consistency=stale"] {
        let first = client.get(target).await;
        assert_eq!(first.header(header::X_CACHE), None);
        let second = client.get(target).await;
        assert_eq!(second.header(header::X_CACHE), Some("HIT"), "{target}");
        assert!(second.header("age").is_some());
        assert_eq!(second.header(header::INDEX), first.header(header::INDEX));
        assert_eq!(second.body, first.body);
        assert_ne!(second.header(header::REQUEST_ID), first.header(header::REQUEST_ID));
    }
    assert!(is_hit(&client, "/lookup/5/").await, "a trailing slash is ignored");
}

#[tokio::test]
async fn other_reads_are_not_cached() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for target in [
        "/v1/items?limit=5",
        "/v1/items/5?consistency=session&min_index=0",
        "/lookup/5?consistency=session&min_index=0",
        "/lookup/5?consistency=stale&max_staleness_ms=5",
        "/v1/orders/5?consistency=stale",
        "/v1/items/5/ledger?consistency=stale",
    ] {
        client.get(target).await;
        assert!(!is_hit(&client, target).await, "{target}");
    }
    client.get("/lookup/5").await;
    for (name, value) in
        [("authorization", "Bearer x"), ("if-none-match", "\"5\""), ("accept", "text/csv")]
    {
        let request = Request::get("/lookup/5").header(name, value).body(Body::empty()).unwrap();
        assert_eq!(client.send(request).await.header(header::X_CACHE), None, "{name}");
    }
}

/// Members send plain replies, because the cache serves all clients.
#[tokio::test]
async fn cached_reply_is_compressed_if_accepted() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    let body = serde_json::json!({ "title": "a".repeat(10_000) }).to_string();
    let script = Script { status: StatusCode::OK, body: body.clone(), sets: Vec::new() };
    store.state().scripts.insert((Method::GET, "/v1/items/5".to_owned()), script);
    let target = "/v1/items/5?consistency=stale";
    for encoding in ["gzip", "identity", "br, gzip", "identity"] {
        let request = Request::get(target).header("accept-encoding", encoding);
        let reply = client.send(request.body(Body::empty()).unwrap()).await;
        let is_packed = encoding.contains("gzip");
        assert_eq!(reply.header("content-encoding"), is_packed.then_some("gzip"), "{encoding}");
        assert_eq!(reply.header("vary"), Some("accept-encoding"));
        let mut text = String::new();
        match is_packed {
            true => GzDecoder::new(&reply.body[..]).read_to_string(&mut text).unwrap(),
            false => (&reply.body[..]).read_to_string(&mut text).unwrap(),
        };
        assert_eq!(text, body);
    }
    assert!(is_hit(&client, target).await);
    assert!(!is_hit(&client, "/v1/items/5/?consistency=stale").await, "another path");
    let mut seen = store.nodes.iter().flat_map(|node| node.requests_to("/v1/items/5"));
    assert!(seen.all(|seen| !seen.headers.contains_key("accept-encoding")));
}

#[tokio::test]
async fn purchase_invalidates_its_item() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for round in 0..10 {
        assert_eq!(stock(&client, "/lookup/5").await, 100 - 2 * round);
        assert!(
            is_hit(&client, "/lookup/5").await && is_hit(&client, "/search/Misc").await
                || round == 0
        );
        client.get("/buy/5").await;
        assert_eq!(stock(&client, "/lookup/5").await, 99 - 2 * round);
        client.order(5).await;
        assert!(!is_hit(&client, "/search/Misc").await);
        assert_eq!(stock(&client, "/lookup/5").await, 98 - 2 * round);
        client.get("/search/Misc").await;
    }
    assert!(is_hit(&client, "/lookup/9").await, "other items stay");
}

#[tokio::test]
async fn foreign_change_invalidates_reply() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    assert_eq!(stock(&client, "/lookup/5").await, 100);
    store.sell_elsewhere(5);
    until("the change arrives", async || stock(&client, "/lookup/5").await == 99).await;
    assert!(is_hit(&client, "/lookup/9").await);
}

#[tokio::test]
async fn linearizable_read_from_cache_reflects_each_change() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for sold in 0..50 {
        for target in ["/v1/items/5", "/v1/items/5?consistency=linearizable"] {
            assert_eq!(stock(&client, target).await, 100 - sold, "{target}");
        }
        if sold % 10 == 0 {
            until("the cache serves", async || is_hit(&client, "/v1/items/5").await).await;
            let asked = store.counts("/v1/items/5");
            let served = client.get("/v1/items/5?consistency=linearizable").await;
            assert_eq!(served.header(header::INDEX), Some(&*store.state().index.to_string()));
            assert_eq!((served.header("age"), served.header(header::STALENESS_MS)), (None, None));
            assert_eq!(
                store.counts("/v1/items/5"),
                asked,
                "a member is only asked for a read index"
            );
        }
        store.sell_elsewhere(5);
    }
}

#[tokio::test]
async fn unconfirmed_reply_is_not_served_as_linearizable() {
    let store = Store::of_three().await;
    let client = store
        .facade(|settings| {
            settings.cache_entries = 100;
            settings.deadline = Duration::from_millis(300);
        })
        .await;
    until("the cache serves", async || is_hit(&client, "/v1/items/5").await).await;
    store.elect(None);
    let got = client.get("/v1/items/5").await;
    assert_eq!((got.status, got.header(header::X_CACHE)), (503, None));
    assert!(
        is_hit(&client, "/v1/items/5?consistency=stale").await,
        "a stale read needs no read index"
    );
}

#[tokio::test]
async fn linearizable_read_detects_restored_store() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    until("the cache serves", async || is_hit(&client, "/v1/items/5").await).await;
    {
        let mut state = store.state();
        state.index = 3;
        *state.stock.get_mut(&5).unwrap() = 7;
    }
    assert_eq!(stock(&client, "/v1/items/5").await, 7);
    assert_eq!(stock(&client, "/v1/items/5?consistency=stale").await, 7, "the cache is empty");
}

#[tokio::test]
async fn reply_in_flight_during_purchase_is_not_cached() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for node in &store.nodes {
        node.set_behaviour(Behaviour { hold_reply: Some("/lookup/5"), ..Behaviour::default() });
    }
    let slow = client.spawn_get("/lookup/5");
    until("the reply is made", async || store.counts("/lookup/5").iter().sum::<usize>() == 1).await;
    assert_eq!(client.get("/buy/5").await.status, 200);
    for node in &store.nodes {
        node.set_behaviour(Behaviour::default());
    }
    assert_eq!(slow.await.unwrap().json()["stock"], 100, "the read started before the purchase");
    let after = client.get("/lookup/5").await;
    assert_eq!(after.header(header::X_CACHE), None);
    assert_eq!(after.json()["stock"], 99);
}

#[tokio::test]
async fn invalidate_endpoint_removes_item() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    client.get("/lookup/5").await;
    assert!(is_hit(&client, "/lookup/5").await);
    let got = client.send(Request::delete("/invalidate/5/").body(Body::empty()).unwrap()).await;
    assert_eq!((got.status, got.json()), (200, serde_json::json!({ "invalidated": true })));
    assert!(!is_hit(&client, "/lookup/5").await);
}

#[tokio::test]
async fn pruned_history_invalidates_everything() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    client.get("/lookup/5").await;
    // The sale and its change are pruned together, so the facade learns only that it missed
    // changes.
    {
        let mut state = store.state();
        state.index += 100;
        state.pruned_up_to = state.index;
        *state.stock.get_mut(&5).unwrap() = 7;
    }
    store.sell_elsewhere(6);
    until("the loss is detected", async || stock(&client, "/lookup/5").await == 7).await;
    until("the cache serves again", async || is_hit(&client, "/lookup/5").await).await;
}

#[tokio::test]
async fn changes_are_followed_from_current_index() {
    let store = Store::of_three().await;
    for item in 1..=5 {
        store.sell_elsewhere(item);
    }
    start(&store).await;
    let asked = store.nodes.iter().flat_map(|node| node.followed.lock().unwrap().clone());
    let asked: Vec<_> = asked.filter(|target| target.contains("after=")).collect();
    assert!(!asked.is_empty() && asked.iter().all(|one| one.contains("after=15")), "{asked:?}");
}

#[tokio::test]
async fn changes_are_not_followed_before_cacheable_read() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    let followed =
        || store.nodes.iter().map(|node| node.followed.lock().unwrap().len()).sum::<usize>();
    for item in 1..=5 {
        assert_eq!(client.get("/v1/items?ids=1,2").await.status, StatusCode::OK);
        client.order(item).await;
    }
    assert_eq!(followed(), 0);
    until("the cache serves", async || is_hit(&client, "/lookup/5").await).await;
    assert_ne!(followed(), 0);
}

#[tokio::test]
async fn invalidation_continues_on_another_replica() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    for dead in [1, 2] {
        store.nodes[dead].kill().await;
        client.get("/lookup/5").await;
        let before = store.state().stock[&5];
        store.sell_elsewhere(5);
        until("the change arrives", async || stock(&client, "/lookup/5").await < before).await;
        until("the cache serves", async || is_hit(&client, "/lookup/5").await).await;
    }
}

#[tokio::test]
async fn replaced_cluster_starts_with_empty_cache() {
    let store = Store::of_three().await;
    let client = start(&store).await;
    client.get("/buy/5").await;
    client.get("/lookup/5").await;
    {
        let mut state = store.state();
        state.cluster_id = "restored".into();
        state.index = 3;
        state.changes.clear();
        state.stock.insert(5, 42);
    }
    until("the new stock shows", async || stock(&client, "/lookup/5").await == 42).await;
    until("the cache serves", async || is_hit(&client, "/lookup/5").await).await;
    let got = client.get("/buy/5").await;
    assert_eq!(got.json()["Stock"], "41");
    assert_eq!(stock(&client, "/lookup/5").await, 41);
}

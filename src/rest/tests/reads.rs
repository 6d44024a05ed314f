//! Consistency levels, and the headers of all replies.

use pygmy_client::api::header;
use pygmy_http::problem::Code;
use serde_json::json;

use crate::fixtures::store::{Store, buy, get, request};

#[tokio::test]
async fn replies_show_index_and_staleness() {
    let store = Store::start().await;
    let written = store.send(buy(1, 1)).await.index();
    for path in [
        "/v1/items",
        "/v1/items/1",
        "/v1/topics",
        "/v1/orders",
        "/v1/orders/1",
        "/v1/items/1/ledger",
    ] {
        for (query, stale) in [
            ("", false),
            ("?consistency=linearizable", false),
            ("?consistency=session", false),
            (&format!("?consistency=session&min_index={written}"), false),
            ("?consistency=stale", true),
            ("?consistency=stale&max_staleness_ms=1000", true),
        ] {
            let reply = store.get(&format!("{path}{query}")).await;
            assert_eq!(reply.status, 200, "{path}{query}: {reply:?}");
            assert_eq!(reply.index(), written, "{path}{query}");
            let staleness = reply.header(header::STALENESS_MS);
            assert_eq!(!staleness.is_empty(), stale, "{path}{query}: {reply:?}");
            if stale {
                // The leader of a single-node cluster is never stale.
                assert_eq!(staleness, "0");
            }
        }
    }
    // A reply for a missing object has its index, too.
    assert_eq!(store.get("/v1/items/99").await.index(), written);
    assert_eq!(store.get("/v1/orders/99").await.index(), written);
}

#[tokio::test]
async fn consistency_headers_equal_the_parameters() {
    let store = Store::start().await;
    let stale = get("/v1/items/1")
        .header(header::CONSISTENCY, "stale")
        .header(header::MAX_STALENESS_MS, "5000");
    assert_eq!(store.send(stale).await.header(header::STALENESS_MS), "0");
    // The query parameter has precedence over the header.
    let both = get("/v1/items/1?consistency=linearizable").header(header::CONSISTENCY, "stale");
    assert_eq!(store.send(both).await.header(header::STALENESS_MS), "");
    let (index, _) = store.position();
    let session = get("/lookup/1/")
        .header(header::CONSISTENCY, "session")
        .header(header::MIN_INDEX, index.to_string());
    let reply = store.send(session).await;
    assert_eq!((reply.status.as_u16(), reply.index()), (200, index));
}

/// The log would never reach it, or only with writes that the client has not seen.
#[tokio::test]
async fn index_beyond_the_log_is_refused() {
    let store = Store::start().await;
    let (last, _) = store.position();
    let feed = |path: &str| get(path).header("accept", "text/event-stream");
    for ahead in [last + 1, last + 1_000, u64::MAX] {
        for request in [
            get(&format!("/v1/changes?after={ahead}")),
            get(&format!("/v1/changes?after={ahead}&wait_ms=10")),
            feed(&format!("/v1/changes?after={ahead}")),
            feed("/v1/changes").header("last-event-id", ahead.to_string()),
            get(&format!("/v1/items/1?consistency=session&min_index={ahead}")),
            get(&format!("/lookup/1/?consistency=session&min_index={ahead}")),
            get("/v1/orders")
                .header(header::CONSISTENCY, "session")
                .header(header::MIN_INDEX, ahead.to_string()),
        ] {
            let path = request.path().to_owned();
            let reply = store.send(request).await;
            let problem = reply.problem(Code::IndexAhead, None);
            assert!(problem.detail.contains(&last.to_string()), "{path}: {problem:?}");
            assert_eq!(reply.index(), last, "{path}");
        }
    }
    let page = store.get(&format!("/v1/changes?after={last}")).await;
    assert_eq!((page.status.as_u16(), page.index()), (200, last));
    let read = store.get(&format!("/v1/items/1?consistency=session&min_index={last}")).await;
    assert_eq!((read.status.as_u16(), read.index()), (200, last));
}

#[tokio::test]
async fn reply_has_the_request_id() {
    let store = Store::start().await;
    for path in ["/v1/items", "/nowhere", "/", "/livez", "/lookup/1/"] {
        let reply = store.send(get(path).header(header::REQUEST_ID, "abc-1")).await;
        assert_eq!(reply.header(header::REQUEST_ID), "abc-1", "{path}");
    }
    let made: Vec<_> = [store.get("/livez").await, store.get("/livez").await]
        .map(|reply| reply.header(header::REQUEST_ID).to_owned())
        .into();
    assert_ne!(made[0], made[1]);
}

#[tokio::test]
async fn head_is_get_without_body() {
    let store = Store::start().await;
    for path in ["/v1/items/1", "/v1/items/99", "/v1/orders", "/lookup/1/", "/livez", "/readyz"] {
        let (got, head) = (store.get(path).await, store.send(request("HEAD", path)).await);
        assert_eq!(head.status, got.status, "{path}");
        assert!(head.body.is_empty(), "{path}");
        for name in ["content-type", "etag", "pygmy-index"] {
            assert_eq!(head.header(name), got.header(name), "{path}");
        }
    }
}

#[tokio::test]
async fn read_reflects_every_confirmed_write() {
    let store = Store::start().await;
    for left in (0..10).rev() {
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
        assert_eq!(store.item(1).await["stock"], left);
        let page = store.get("/v1/items?topic=A").await.json();
        assert_eq!(page["items"][0]["stock"], left);
    }
    assert_eq!(store.get("/v1/orders").await.json()["orders"].as_array().unwrap().len(), 10);
    assert_eq!(
        store.get("/v1/topics").await.json()["topics"][0],
        json!({"topic": "A", "items": 2})
    );
}

/// Without the header caches decide for themselves, also for 404 and 410.
#[tokio::test]
async fn replies_require_revalidation_by_caches() {
    let store = Store::start().await;
    for path in ["/v1/items/1", "/v1/items", "/v1/items/99", "/v1/nothing", "/v1/cluster"] {
        assert_eq!(store.get(path).await.header("cache-control"), "no-cache", "{path}");
    }
    assert_eq!(store.send(buy(1, 1)).await.header("cache-control"), "private, no-cache");
    assert_eq!(store.get("/v1/orders/1").await.header("cache-control"), "private, no-cache");
    for path in ["/v1/backup", "/v1/export"] {
        assert_eq!(store.get(path).await.header("cache-control"), "no-store", "{path}");
    }
    // Replies of the legacy API are unchanged.
    assert_eq!(store.get("/buy/1/").await.header("cache-control"), "no-store");
    assert_eq!(store.get("/lookup/1/").await.header("cache-control"), "");
}

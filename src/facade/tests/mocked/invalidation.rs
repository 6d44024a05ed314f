//! The cached replies that each write invalidates in the facade that forwards it: exactly those
//! that depend on the changed items, also if the change feed has no change for them.

use axum::{body::Body, extract::Request};
use http::{Method, StatusCode};
use pygmy_client::api::header;
use serde_json::{Value, json};

use super::mock::{Behaviour, FacadeClient, Script, Store, until};

/// The replies that a write invalidates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Invalidated {
    /// Those of the items 5 and 6.
    Both,
    /// Those of item 5.
    One,
    /// All replies.
    All,
    Nothing,
}

/// The replies about each of three items, from the legacy API and the current one.
const ITEMS: [(u64, [&str; 2]); 3] = [
    (5, ["/lookup/5", "/v1/items/5?consistency=stale"]),
    (6, ["/lookup/6", "/v1/items/6?consistency=stale"]),
    (9, ["/lookup/9", "/v1/items/9?consistency=stale"]),
];
/// Replies that depend on all items.
const LISTS: [&str; 3] =
    ["/search/Misc", "/v1/items?consistency=stale", "/v1/topics?consistency=stale"];

fn lines(items: &[u64]) -> Value {
    items.iter().map(|item| json!({ "item": item, "quantity": 1 })).collect()
}

/// A reply with order lines, as for an order or a reservation.
fn with_lines(items: &[u64]) -> Value {
    json!({ "id": 1, "lines": lines(items), "total_cents": 1, "status": "placed" })
}

/// Method, path, status and body of the reply, and the invalidated replies.
fn writes() -> Vec<(Method, &'static str, u16, Value, Invalidated)> {
    let item = || json!({ "id": 5, "title": "T", "topic": "Misc", "stock": 1, "version": 99 });
    let (post, put, patch, delete) = (Method::POST, Method::PUT, Method::PATCH, Method::DELETE);
    vec![
        (post.clone(), "/v1/items", 201, item(), Invalidated::One),
        (put.clone(), "/v1/items/5", 200, item(), Invalidated::One),
        (patch, "/v1/items/5", 200, item(), Invalidated::One),
        (delete.clone(), "/v1/items/5", 204, Value::Null, Invalidated::One),
        (post.clone(), "/v1/items/5/stock", 200, item(), Invalidated::One),
        (post.clone(), "/v1/orders/1/cancel", 200, with_lines(&[5, 6]), Invalidated::Both),
        (post.clone(), "/v1/reservations", 201, with_lines(&[5]), Invalidated::One),
        (post.clone(), "/v1/reservations/1/confirm", 201, with_lines(&[6, 5]), Invalidated::Both),
        (delete, "/v1/reservations/1", 200, with_lines(&[5]), Invalidated::One),
        (
            post.clone(),
            "/v1/orders/batch",
            200,
            json!({ "results": [
                { "status": "placed", "replayed": false, "order": with_lines(&[5]) },
                { "status": "refused", "replayed": false, "problem": { "code": "out_of_stock" } },
                { "status": "placed", "replayed": true, "order": with_lines(&[6, 5]) },
            ] }),
            Invalidated::Both,
        ),
        (put.clone(), "/v1/channel-orders/a/hold", 200, json!({}), Invalidated::Both),
        // The reply does not name the changed items.
        (post.clone(), "/restock", 200, json!({ "restocked": 2 }), Invalidated::All),
        (post.clone(), "/v1/import", 200, json!({ "rows": 2, "created": 2 }), Invalidated::All),
        // An unknown reply may stand for any change.
        (post.clone(), "/v1/items", 201, json!({ "made": 5 }), Invalidated::All),
        (post.clone(), "/v1/orders/1/cancel", 200, json!({ "cancelled": 1 }), Invalidated::All),
        (put, "/v1/policy", 200, json!({ "key_limit": 7 }), Invalidated::Nothing),
        (post, "/v1/cluster/maintenance", 200, json!({ "on": true }), Invalidated::Nothing),
    ]
}

async fn is_hit(client: &FacadeClient, target: &str) -> bool {
    client.get(target).await.header(header::X_CACHE) == Some("HIT")
}

/// Fills the cache with all replies.
async fn warm(client: &FacadeClient) {
    for target in ITEMS.iter().flat_map(|(_, targets)| targets).chain(&LISTS) {
        until(&format!("{target} is cached"), async || is_hit(client, target).await).await;
    }
}

/// Whether the next reply comes from a member, and the stock in it.
async fn next(client: &FacadeClient, target: &str) -> (bool, u64) {
    let got = client.get(target).await;
    (got.header(header::X_CACHE).is_none(), got.json()["stock"].as_u64().unwrap_or(0))
}

#[tokio::test]
async fn write_invalidates_exactly_its_changes() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    for (stock, (method, path, status, body, invalidated)) in (1_000..).zip(writes()) {
        let what = format!("{method} {path}");
        let changed: &[u64] = match invalidated {
            Invalidated::Both => &[5, 6],
            Invalidated::One => &[5],
            Invalidated::All => &[5, 6, 9],
            Invalidated::Nothing => &[],
        };
        warm(&client).await;
        let script = Script {
            status: StatusCode::from_u16(status).unwrap(),
            body: if body.is_null() { String::new() } else { body.to_string() },
            sets: changed.iter().map(|item| (*item, stock)).collect(),
        };
        store.state().scripts.insert((method.clone(), path.to_owned()), script);
        let request = Request::builder().method(method).uri(path);
        let request = request.header("content-type", "text/csv").body(Body::from("id\n1\n"));
        let got = client.send(request.unwrap()).await;
        assert_eq!(got.status, status, "{what}: {got:?}");

        for (item, targets) in ITEMS {
            let is_changed = changed.contains(&item);
            for target in targets {
                let (is_new, shown) = next(&client, target).await;
                assert_eq!(is_new, is_changed, "{what}: {target}");
                assert_eq!(shown, store.state().stock[&item], "{what}: {target}");
            }
        }
        for target in LISTS {
            let (is_new, _) = next(&client, target).await;
            assert_eq!(is_new, !changed.is_empty(), "{what}: {target}");
        }
    }
}

/// Without the items of the reply, each such write would empty the cache.
#[tokio::test]
async fn minimal_reply_is_requested_only_without_cache() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    let (status, body) = (StatusCode::CREATED, with_lines(&[5]).to_string());
    let script = Script { status, body, sets: vec![(5, 1_000)] };
    store.state().scripts.insert((Method::POST, "/v1/reservations".to_owned()), script);
    let reserve = async || {
        let request = Request::post("/v1/reservations").header("prefer", "return=minimal");
        assert_eq!(client.send(request.body(Body::empty()).unwrap()).await.status, status);
        let seen = store.nodes.iter().flat_map(|node| node.requests_to("/v1/reservations"));
        seen.filter(|seen| seen.headers.contains_key("prefer")).count()
    };
    assert_eq!(reserve().await, 1);
    warm(&client).await;
    assert_eq!(reserve().await, 1);
    assert!(is_hit(&client, "/lookup/6").await);
}

#[tokio::test]
async fn write_invalidates_while_feed_is_down() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    let refuse_changes = |refuses_changes| {
        let behaviour = Behaviour { refuses_changes, ..Behaviour::default() };
        store.nodes.iter().for_each(|node| node.set_behaviour(behaviour.clone()));
    };
    warm(&client).await;
    refuse_changes(true);
    // Ends the pending request for changes.
    store.sell_elsewhere(9);
    until("the cache is suspended", async || !is_hit(&client, "/lookup/6").await).await;

    let (status, body) = (StatusCode::CREATED, with_lines(&[5]).to_string());
    let script = Script { status, body, sets: vec![(5, 1_000)] };
    store.state().scripts.insert((Method::POST, "/v1/reservations".to_owned()), script);
    let got = client.send(Request::post("/v1/reservations").body(Body::empty()).unwrap()).await;
    assert_eq!(got.status, status);
    refuse_changes(false);
    until("the cache serves", async || is_hit(&client, "/lookup/9").await).await;
    assert_eq!(next(&client, "/lookup/5").await, (true, 1_000));
}

#[tokio::test]
async fn refused_write_invalidates_nothing_except_imports() {
    let store = Store::of_three().await;
    let client = store.facade(|settings| settings.cache_entries = 100).await;
    for (method, path, ..) in writes() {
        warm(&client).await;
        let body = json!({ "code": "wrong_state", "status": 409, "outcome": "not_applied" });
        let script =
            Script { status: StatusCode::CONFLICT, body: body.to_string(), sets: Vec::new() };
        store.state().scripts.insert((method.clone(), path.to_owned()), script);
        let request = Request::builder().method(&method).uri(path);
        let request = request.header("content-type", "text/csv").body(Body::from("id\n1\n"));
        let got = client.send(request.unwrap()).await;
        assert_eq!(got.status, 409, "{method} {path}: {got:?}");
        for target in ITEMS.iter().flat_map(|(_, targets)| targets).chain(&LISTS) {
            let is_kept = path != "/v1/import";
            assert_eq!(is_hit(&client, target).await, is_kept, "{method} {path}: {target}");
        }
    }
}

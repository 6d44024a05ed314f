//! `/v1/cluster`, `/v1/changes`, `/v1/verify`, and the health checks.

use pygmy_client::api::{ChangeDetailsPage, ClusterStatus, VerificationReport};
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, buy, put, request};

#[tokio::test]
async fn cluster_status_shows_members_and_leader() {
    let store = Store::start().await;
    let reply = store.get("/v1/cluster").await;
    let cluster: ClusterStatus = serde_json::from_slice(&reply.body).unwrap();
    assert_eq!(cluster.cluster_id.len(), 32, "{cluster:?}");
    assert_eq!((cluster.leader.as_deref(), cluster.members.len()), (Some("alone"), 1));
    assert!(cluster.term > 0);
    let member = &cluster.members[0];
    assert_eq!((member.id, member.kind.as_str(), member.up), (1, "voter", true));
    assert_eq!(member.roles, ["catalog", "order"]);
    assert_eq!((member.api.as_str(), member.peer.as_str()), ("127.0.0.1:1", "127.0.0.1:2"));
    assert_eq!((member.last_heard_ms, member.lag), (Some(0), Some(0)));
    assert_eq!(member.applied_index, Some(store.position().0));
    assert_eq!(member.version.as_deref(), Some("0.0.0-test"));
    let heartbeat = store.get("/heartbeat/").await;
    assert_eq!(heartbeat.json(), json!({ "alone": 1 }));
    assert_eq!(heartbeat.header("cache-control"), "no-store");
}

#[tokio::test]
async fn health_checks_succeed() {
    let store = Store::start().await;
    for path in ["/livez", "/readyz", "/clusterz", "/readyz?exclude=recovered,not_draining"] {
        let reply = store.get(path).await;
        assert_eq!(
            (reply.status.as_u16(), reply.json()),
            (200, json!({ "status": "ok" })),
            "{path}"
        );
    }
    let verbose = store.get("/readyz?verbose").await.json();
    assert_eq!(verbose["checks"], json!({ "not_draining": true, "recovered": true }));
    assert_eq!(verbose["state"], "Leader");
    assert_eq!(verbose["applied_index"], store.position().0);
    assert_eq!(
        (&verbose["snapshot_index"], &verbose["purged_index"]),
        (&Value::Null, &Value::Null)
    );
    assert!(verbose["log"]["syncs"].as_u64().unwrap() > 0, "{verbose}");
    assert_eq!(verbose["disk"], json!({ "room": "ok" }), "memory has no bound");
}

async fn changes(store: &Store, query: &str) -> ChangeDetailsPage {
    let reply = store.get(&format!("/v1/changes{query}")).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    let page: ChangeDetailsPage = serde_json::from_slice(&reply.body).unwrap();
    assert_eq!(reply.index(), page.next_after);
    page
}

#[tokio::test]
async fn change_pages_join_in_log_order() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let empty = changes(&store, "").await;
    assert_eq!((empty.changes.len(), empty.next_after), (0, start));
    let sold = store.send(buy(1, 1)).await.index();
    // A refused order changes nothing.
    store.send(buy(3, 1)).await;
    let restocked = store.send(request("POST", "/restock/")).await.index();
    fn rows(page: &ChangeDetailsPage) -> Vec<(u64, &str, u64, &str)> {
        page.changes.iter().map(|row| (row.index, &*row.kind, row.id, &*row.what)).collect()
    }
    let all = changes(&store, &format!("?after={start}")).await;
    let expected = [
        (sold, "item", 1, "changed"),
        (sold, "order", 1, "created"),
        (restocked, "item", 3, "changed"),
    ];
    assert_eq!((&rows(&all)[..], all.next_after), (&expected[..], restocked));
    let orders = changes(&store, &format!("?after={start}&kinds=order")).await;
    assert_eq!(rows(&orders), [(sold, "order", 1, "created")]);
    let both = changes(&store, &format!("?after={start}&kinds=order,item")).await;
    assert_eq!(both, all);
    // The changes of one index are never split: the page has two although the limit is one.
    let first = changes(&store, &format!("?after={start}&limit=1")).await;
    assert_eq!((first.changes.len(), first.next_after), (2, sold));
    let rest = changes(&store, &format!("?after={}", first.next_after)).await;
    assert_eq!(rows(&rest), expected[2..]);
    let nothing = changes(&store, &format!("?after={restocked}")).await;
    assert_eq!((nothing.changes.len(), nothing.next_after), (0, restocked));
}

#[tokio::test]
async fn waiting_request_returns_change_or_empty_page() {
    let store = Store::start().await;
    let (start, _) = store.position();
    let query = format!("?after={start}&wait_ms=10000");
    let (page, sold) = tokio::join!(changes(&store, &query), store.send(buy(1, 1)));
    assert_eq!(page.changes[0].index, sold.index());
    let (now, _) = store.position();
    let page = changes(&store, &format!("?after={now}&wait_ms=20")).await;
    assert_eq!((page.changes.len(), page.next_after), (0, now));
}

#[tokio::test]
async fn new_item_is_one_change() {
    let store = Store::start().await;
    let (index, _) = store.position();
    let item = json!({ "title": "T", "topic": "A", "price_cents": 1 });
    assert_eq!(store.send(put("/v1/items/9", &item)).await.status, 201);
    assert_eq!(changes(&store, &format!("?after={index}")).await.changes.len(), 1);
}

#[tokio::test]
async fn verify_finds_no_errors() {
    let store = Store::start().await;
    assert_eq!(store.send(buy(1, 3)).await.status, 201);
    let reply = store.get("/v1/verify?consistency=linearizable").await;
    let found: VerificationReport = serde_json::from_slice(&reply.body).unwrap();
    assert!(found.ok && found.checks.iter().all(|check| check.ok), "{found:?}");
    assert!(found.checks.len() >= 3, "{found:?}");
    let (index, hash) = store.position();
    assert_eq!((found.index, found.state_hash), (index, format!("{hash:032x}")));
    assert_eq!(found.node, "alone");
    assert_eq!(reply.index(), index);
    let (first, second) = tokio::join!(store.get("/v1/verify"), store.get("/v1/verify"));
    // Only one check runs at a time. Either of the two requests may be refused.
    for reply in [first, second].iter().filter(|reply| reply.status != 200) {
        reply.problem(Code::Overloaded, None);
    }
}

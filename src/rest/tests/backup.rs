//! Backups.

use http_body_util::BodyExt;
use pygmy_http::problem::Code;
use pygmy_storage::persist::snapshot;

use crate::{
    fixtures::store::{Store, TIMEOUT, buy, request},
    node_api::BACKUPS_MAX,
};

#[tokio::test]
async fn backup_has_the_whole_state_at_its_index() {
    let store = Store::start().await;
    for _ in 0..3 {
        assert_eq!(store.send(buy(1, 1)).await.status, 201);
    }
    let kind = "application/octet-stream";
    let reply = store.send(request("GET", "/v1/backup").header("accept", kind)).await;
    assert_eq!(reply.status, 200, "{:?}", reply.headers);
    assert_eq!(reply.header("content-type"), kind);
    assert_eq!(reply.index(), store.position().0);
    let name = format!("attachment; filename=\"pygmy-{}.backup\"", reply.index());
    assert_eq!(reply.header("content-disposition"), name);
    let header = snapshot::verify(&mut &reply.body[..]).unwrap();
    assert_eq!(
        (header.applied, header.orders, header.items),
        (Some(reply.index()), 3, 3),
        "{header:?}"
    );
    // It accepts the consistency parameters of reads, and no others.
    let path = "/v1/backup?consistency=stale";
    assert_eq!(store.get(path).await.body, reply.body);
    let ahead = format!("/v1/backup?consistency=session&min_index={}", reply.index());
    assert_eq!(store.get(&ahead).await.body, reply.body);
    store.get("/v1/backup?format=csv").await.problem(Code::Malformed, None);
    let head = store.send(request("HEAD", "/v1/backup")).await;
    assert_eq!((head.status.as_u16(), head.index(), head.body.len()), (200, reply.index(), 0));
}

#[tokio::test]
async fn aborted_backup_frees_its_permit() {
    let store = Store::start().await;
    let start = async || {
        let request = http::Request::get("/v1/backup").body(axum::body::Body::empty()).unwrap();
        let reply = store.app.answer(request).await;
        assert_eq!(reply.status(), 200);
        reply.into_body()
    };
    let mut backups = Vec::new();
    for _ in 0..BACKUPS_MAX {
        backups.push(start().await);
    }
    let problem = store.get("/v1/backup").await.problem(Code::Overloaded, None);
    assert!(problem.detail.contains("Retry later"), "{problem:?}");
    drop(backups.pop());
    backups.push(start().await);
    store.get("/v1/backup").await.problem(Code::Overloaded, None);
    // Writes are possible meanwhile, and each backup is complete when it is read later.
    let index = store.position().0;
    assert_eq!(store.send(buy(1, 1)).await.status, 201);
    for body in backups {
        let read = tokio::time::timeout(TIMEOUT, body.collect()).await.unwrap();
        let bytes = read.unwrap().to_bytes();
        assert_eq!(snapshot::verify(&mut &bytes[..]).unwrap().applied, Some(index));
    }
    assert_eq!(store.get("/v1/backup").await.status, 200);
}

//! The settings of the cluster.

use std::{pin::pin, sync::Arc};

use axum::body::Body;
use futures_util::{FutureExt, stream};
use pygmy_client::api::{ClusterSettings, WriteOutcome};
use pygmy_http::problem::Code;
use pygmy_raft::production;
use pygmy_storage::disk::MemoryVolume;
use serde_json::{Value, json};
use tokio::sync::oneshot;

use crate::{
    fixtures::store::{Store, TIMEOUT, TestRequest, get, post, request, settings},
    registry,
};

const PATH: &str = "/v1/cluster/settings";
const RECIPIENT: &str = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn patch(body: &Value) -> TestRequest {
    request("PATCH", PATH).json(&body.to_string())
}

async fn require_tokens(store: &Store) {
    registry::update(&store.node, TIMEOUT, |settings: &mut ClusterSettings| {
        settings.require_token = true;
        Ok(())
    })
    .await
    .unwrap();
}

#[tokio::test]
async fn patch_keeps_other_settings() {
    let store = Store::start().await;
    let first = json!({ "backup_to": "/a", "archive_to": "s3://b/c/", "encrypt_to": [RECIPIENT] });
    for body in [first, json!({ "backup_to": null, "keep_days": 30 })] {
        assert_eq!(store.send(patch(&body)).await.json(), body);
    }
    let all = json!({
        "require_token": false, "backup_to": null, "backup_interval_s": 3600,
        "archive_to": "s3://b/c/", "keep_days": 30, "encrypt_to": [RECIPIENT],
        "require_backup": true, "channel_silence_days": 3, "preferred_leaders": [],
    });
    assert_eq!(store.get(PATH).await.json(), all);
}

#[tokio::test]
async fn target_needs_key_or_its_refusal() {
    let store = Store::start().await;
    for target in ["backup_to", "archive_to"] {
        let refused = store.send(patch(&json!({ target: "/a" }))).await;
        assert_eq!(refused.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/encrypt_to");
    }
    for accepted in [
        json!({ "backup_to": null, "keep_days": 3 }),
        json!({ "backup_to": "/a", "encrypt_to": [] }),
        json!({ "archive_to": "/b" }),
    ] {
        assert_eq!(store.send(patch(&accepted)).await.status, 200, "{accepted}");
    }
}

#[tokio::test]
async fn invalid_settings_are_refused() {
    let store = Store::start().await;
    let before = store.position();
    for (name, value) in [
        ("backup_to", json!("relative")),
        ("backup_to", json!("")),
        ("archive_to", json!("s3:///folder")),
        ("archive_to", json!("s3://bucket/../x")),
        ("archive_to", json!("/".repeat(1025))),
        ("backup_interval_s", json!(0)),
        ("keep_days", json!(36_501)),
        ("encrypt_to", json!(["age1cut"])),
    ] {
        let reply = store.send(patch(&json!({ name: value }))).await;
        assert!(reply.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer.contains(name));
    }
    assert_eq!(store.position(), before);
}

#[tokio::test]
async fn post_quantum_keys_mix_with_no_others() {
    let key = age::pq::Identity::generate().to_public().to_string();
    let (store, keys) = (Store::start().await, json!({ "encrypt_to": vec![&key; 16] }));
    assert_eq!(store.send(patch(&keys)).await.json(), keys);
    let mixed = store.send(patch(&json!({ "encrypt_to": [&key, RECIPIENT] }))).await;
    assert_eq!(mixed.problem(Code::Invalid, NOT_APPLIED).errors[0].pointer, "/encrypt_to/1");
}

/// Its state does not tell yet whether the cluster requires tokens.
#[tokio::test]
async fn recovering_node_forwards_no_anonymous_write() {
    let store = Store::without_cluster(Arc::new(MemoryVolume::new()), settings()).await;
    let write = post("/v1/tokens", &json!({ "name": "a", "scopes": ["admin"] }));
    let mut pending = pin!(store.send(write));
    assert!(pending.as_mut().now_or_never().is_none());
    production::establish(&store.node).await.unwrap();
    require_tokens(&store).await;
    pending.await.problem(Code::Unauthenticated, NOT_APPLIED);
}

#[tokio::test]
async fn requiring_tokens_needs_an_admin_token() {
    let store = Store::start().await;
    let bearer = async |scope: &str| {
        let created = store.send(post("/v1/tokens", &json!({ "name": scope, "scopes": [scope] })));
        format!("Bearer {}", created.await.json()["secret"].as_str().unwrap())
    };
    let (admin, read) = (bearer("admin").await, bearer("read").await);
    let switch = |on: bool| patch(&json!({ "require_token": on }));
    store.send(switch(true)).await.problem(Code::WrongState, NOT_APPLIED);
    let narrow = switch(true).header("authorization", &read);
    store.send(narrow).await.problem(Code::Forbidden, NOT_APPLIED);
    for (on, status) in [(true, 401), (false, 200)] {
        assert_eq!(store.send(switch(on).header("authorization", &admin)).await.status, 200);
        assert_eq!(store.get("/v1/items/1").await.status, status);
        assert_eq!(store.send(get("/metrics").header("authorization", &read)).await.status, 200);
    }
}

#[tokio::test]
async fn requirement_ends_an_anonymous_import() {
    let store = Store::start().await;
    let (began, has_begun) = oneshot::channel();
    let (send, sent) = oneshot::channel();
    let file = stream::once(async {
        began.send(()).unwrap();
        sent.await
    });
    let import = request("POST", "/v1/import").header("content-type", "text/csv");
    let (reply, ()) = tokio::join!(store.send(import.body(Body::from_stream(file))), async {
        has_begun.await.unwrap();
        require_tokens(&store).await;
        send.send("id,title,topic,price_cents\n9,Title,A,1\n").unwrap();
    });
    assert_eq!((reply.status.as_u16(), store.node.view().state.item_count()), (401, 3));
}

//! `/alertz`, and the warnings behind it.

use pygmy_client::api::{ClusterSettings, WriteOutcome};
use pygmy_http::problem::Code;
use pygmy_storage::disk::Level;
use serde_json::{Value, json};

use crate::{
    Settings,
    fixtures::store::{Store, TIMEOUT, TestReply, post, request, settings},
    registry,
};

async fn patch(store: &Store, body: &Value) -> TestReply {
    store.send(request("PATCH", "/v1/cluster/settings").json(&body.to_string())).await
}

#[tokio::test]
async fn store_in_production_needs_backup_or_its_refusal() {
    let trial = Store::start().await;
    assert_eq!(trial.get("/alertz").await.json(), json!({ "status": "ok" }));
    let secured = trial.with_settings(Settings { require_token: true, ..settings() });
    let refused = secured.get("/alertz").await;
    assert!(!refused.problem(Code::NeedsOperator, None).detail.contains("backup"));
    for path in ["/livez", "/readyz", "/clusterz"] {
        assert_eq!(secured.get(path).await.status, 200, "{path}");
    }
    for (body, status) in [
        (json!({ "require_backup": false }), 200),
        (json!({ "require_backup": true, "archive_to": "/a", "encrypt_to": [] }), 200),
        (json!({ "archive_to": null }), 503),
        (json!({ "backup_to": "/b" }), 200),
    ] {
        assert_eq!(patch(&trial, &body).await.status, 200);
        assert_eq!(secured.get("/alertz").await.status, status, "{body}");
    }
}

#[tokio::test]
async fn status_and_metrics_name_missing_backup() {
    let store = Store::start().await;
    let token = json!({ "name": "ops", "scopes": ["admin"] });
    let created = store.send(post("/v1/tokens", &token)).await.json();
    let secure = |settings: &mut ClusterSettings| {
        settings.require_token = true;
        Ok(())
    };
    registry::update(&store.node, TIMEOUT, secure).await.unwrap();
    for (path, text) in [("/v1/cluster", "has no backup"), ("/metrics", "pygmy_backup_missing 1")] {
        let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
        let reply = store.send(request("GET", path).header("authorization", bearer)).await;
        assert!(reply.text().contains(text), "{}", reply.text());
    }
}

#[tokio::test]
async fn stranger_behind_proxy_sees_no_log_index() {
    let open = Store::start().await;
    let token = json!({ "name": "shop", "scopes": ["read"] });
    let secret = open.send(post("/v1/tokens", &token)).await.json()["secret"].take();
    let store = open.with_settings(Settings { require_token: true, ..settings() });
    let shows_index = async |request| {
        let reply = store.send(request).await;
        assert_eq!(reply.status, 200);
        reply.headers.contains_key("pygmy-index") || reply.text().contains("index")
    };
    for path in ["/livez", "/readyz?verbose", "/clusterz"] {
        let public = |secret: &str| {
            let proxied = request("GET", path).header("x-forwarded-for", "192.0.2.7");
            proxied.header("authorization", format!("Bearer {secret}"))
        };
        assert!(!shows_index(public("pygmy_guessed")).await, "{path}");
        assert!(shows_index(public(secret.as_str().unwrap())).await, "{path}");
        assert!(shows_index(request("GET", path)).await, "{path}");
    }
}

#[tokio::test]
async fn preferred_leaders_are_members() {
    let store = Store::start().await;
    let refused = patch(&store, &json!({ "preferred_leaders": ["typo"] })).await;
    let problem = refused.problem(Code::Invalid, Some(WriteOutcome::NotApplied));
    assert!(problem.errors[0].detail.ends_with(store.node.name()), "{problem:?}");
    let own = json!({ "preferred_leaders": [store.node.name()] });
    assert_eq!(patch(&store, &own).await.json(), own);
}

#[tokio::test]
async fn new_settings_wait_for_their_level() {
    let store = Store::start_at(Level::SERVED).await;
    for body in [
        json!({ "preferred_leaders": [] }),
        json!({ "require_backup": false }),
        json!({ "channel_silence_days": 9 }),
    ] {
        patch(&store, &body).await.problem(Code::WrongState, Some(WriteOutcome::NotApplied));
    }
    assert_eq!(patch(&store, &json!({ "keep_days": 9 })).await.status, 200);
}

//! A store that requires no tokens: it judges those that are sent, and answers other requests only
//! under its own names and not through a proxy.

use pygmy_harness::cluster::{Cluster, Spec};
use reqwest::Method;
use serde_json::json;

const PROXY: [(&str, &str); 3] =
    [("x-forwarded-for", "192.0.2.7"), ("x-forwarded-proto", "https"), ("via", "1.1 Caddy")];

async fn status(cluster: &Cluster, url: &str, headers: &[(&str, &str)]) -> u16 {
    let mut request = cluster.http.request(Method::GET, url);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    request.send().await.unwrap().status().as_u16()
}

async fn bearer(cluster: &Cluster, scope: &str) -> String {
    let token = json!({ "name": scope, "scopes": [scope] });
    let created = cluster.http.post(&cluster.facade("/v1/tokens"), &token, None).await.json();
    format!("Bearer {}", created["secret"].as_str().unwrap())
}

#[tokio::test]
async fn sent_token_is_judged() {
    let cluster = Cluster::start(Spec::one()).await;
    let (catalog, monitoring) =
        (bearer(&cluster, "catalog").await, bearer(&cluster, "monitoring").await);
    let mistyped = format!("{catalog}0");
    for server in [cluster.node("node1", ""), cluster.facade("")] {
        let get = async |path: &str, token: &str| {
            status(&cluster, &format!("{server}{path}"), &[("authorization", token)]).await
        };
        // The first request puts the item into the facade's cache.
        let item = "/v1/items/1?consistency=stale";
        assert_eq!(get(item, &catalog).await, 200, "{server}");
        assert_eq!(get(item, &monitoring).await, 403, "{server}");
        for wrong in [&mistyped, "Bearer", catalog.trim_start_matches("Bearer ")] {
            assert_eq!(get(item, wrong).await, 401, "{server} {wrong}");
        }
        for path in ["/v1/orders", "/v1/backup", "/metrics"] {
            assert_eq!(get(path, &catalog).await, 403, "{server}{path}");
        }
        assert_eq!(get("/v1/orders", "Basic YWRhOnNlY3JldA==").await, 200, "{server}");
    }
}

#[tokio::test]
async fn foreign_name_and_proxy_need_token() {
    let cluster = Cluster::start(Spec::one()).await;
    let read = bearer(&cluster, "read").await;
    for server in [cluster.node("node1", ""), cluster.facade("")] {
        let (orders, livez) = (format!("{server}/v1/orders"), format!("{server}/livez"));
        for header in PROXY.into_iter().chain([("host", "news.example")]) {
            assert_eq!(status(&cluster, &orders, &[header]).await, 401, "{server} {header:?}");
            assert_eq!(status(&cluster, &livez, &[header]).await, 200, "{server} {header:?}");
            let with_token = [header, ("authorization", &read)];
            assert_eq!(status(&cluster, &orders, &with_token).await, 200, "{server} {header:?}");
        }
    }
    let frames = cluster.node("node1", "/frames");
    let upgrade = |header| [("connection", "upgrade"), ("upgrade", "pygmy-frames/1"), header];
    assert_eq!(status(&cluster, &frames, &upgrade(PROXY[0])).await, 401);
    assert_eq!(status(&cluster, &frames, &upgrade(("authorization", "Bearer wrong"))).await, 401);
}

/// The nodes behind the facade need neither setting.
#[tokio::test]
async fn insecure_facade_admits_proxy_under_own_names() {
    let settings = "insecure = true\nallowed_hosts = [\"pygmy.internal\"]";
    let cluster = Cluster::start(Spec::one().with_facade_settings(settings)).await;
    let orders = cluster.facade("/v1/orders");
    let under = |host| [&PROXY[..], &[("host", host)]].concat();
    assert_eq!(status(&cluster, &orders, &under("pygmy.internal:8000")).await, 200);
    assert_eq!(status(&cluster, &orders, &under("news.example")).await, 401);
}

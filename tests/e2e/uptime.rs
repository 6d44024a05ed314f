//! `/alertz` through a facade, as an uptime monitor calls it.

use std::time::Duration;

use jiff::Timestamp;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    until,
};
use reqwest::Method;
use serde_json::json;

const DAY: Duration = Duration::from_hours(24);

/// Waits until the check fails and the status has a text, or without a text until it passes.
async fn await_alert(cluster: &Cluster, text: Option<&str>) {
    until(text.unwrap_or("silence"), async || {
        let reply = cluster.http.get(&cluster.facade("/alertz")).await;
        assert!(!reply.body.contains("till"), "{reply:?}");
        let warnings = cluster.status().await.warnings.concat();
        let is_named = text.is_none_or(|text| warnings.contains(text));
        (reply.status == if text.is_some() { 503 } else { 200 } && is_named).then_some(())
    })
    .await;
}

#[tokio::test]
async fn silent_till_and_expiring_token_alert() {
    let mut cluster = Cluster::prepare(Spec::one());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    let url = cluster.facade("");
    let create = ["token", "create", "till", "--scope=channel", "--channel=a", "--expires-in=15d"];
    let token = pygmy_ok(&[&create[..], &["--url", &url]].concat()).await;
    let report = json!({ "revision": 1, "lines": [{ "sku": "MUG", "quantity": 1 }] });
    let (till, order) =
        (cluster.http.with_token(token.trim()), format!("{url}/v1/channel-orders/a:1"));
    let reply = till.send(Method::PUT, &order, Some(&report), None).await.unwrap();
    assert!(reply.status < 300, "{reply:?}");
    await_alert(&cluster, None).await;

    cluster.clock("node1").advance(4 * DAY);
    await_alert(&cluster, Some("the token till has reported no sale")).await;
    pygmy_ok(&["cluster", "settings", "--set=channel_silence_days=30", "--url", &url]).await;
    await_alert(&cluster, None).await;

    cluster.clock("node1").advance(5 * DAY);
    await_alert(&cluster, Some("the token till expires within 7 days")).await;
    pygmy_ok(&["token", "revoke", "till", "--url", &url]).await;
    await_alert(&cluster, None).await;
}

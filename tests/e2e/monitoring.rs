//! `/metrics` of nodes, facades and relays, and the files in `config/monitoring`.

use std::{collections::BTreeSet, fs, process::Command};

use jiff::{SignedDuration, Timestamp};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    skipped, until,
};
use serde_json::json;

use super::tls::{https, secure};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
/// Where the Debian package puts the page with the remedies.
const INSTALLED_GUIDE: &str = "file:///usr/share/doc/pygmy/docs/operating/monitoring.md";

/// The names of the metrics in a text.
fn names(text: &str) -> BTreeSet<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let names = words.filter(|word| word.starts_with("pygmy_") || word.starts_with("process_"));
    let parts = ["_bucket", "_sum", "_count"];
    names
        .map(|name| parts.iter().find_map(|part| name.strip_suffix(part)).unwrap_or(name))
        .collect()
}

/// Waits until a time series of a process has a fitting value. Returns all of its metrics.
async fn await_value(cluster: &Cluster, url: &str, series: &str, fits: fn(f64) -> bool) -> String {
    until(&format!("{series} of {url} has the expected value"), async || {
        let text = cluster.http.get(url).await.body;
        let value = text.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' '))?;
        fits(value.parse().unwrap()).then_some(text)
    })
    .await
}

fn promtool(args: &[&str], input: &str) {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, input).unwrap();
    let mut command = Command::new("promtool");
    match command.args(args).current_dir(ROOT).stdin(file.reopen().unwrap()).output() {
        Ok(output) => assert!(output.status.success(), "{output:?}"),
        Err(_) => skipped::report("promtool", "on Debian: apt-get install prometheus"),
    }
}

/// The metrics of a facade with TLS after a failed handshake. It needs no member for them.
async fn secured_facade_metrics() -> String {
    let mut cluster = Cluster::prepare(Spec::one());
    let client = secure(&cluster).await.client().build().unwrap();
    cluster.start_facade();
    let url = cluster.facade("/metrics");
    until("plain HTTP is refused", async || cluster.http.try_get(&url).await).await;
    let text = until("the handshake is counted", async || {
        let text = client.get(https(&url)).send().await.unwrap().text().await.unwrap();
        (!text.contains("pygmy_tls_handshake_failures_total 0")).then_some(text)
    })
    .await;
    let days = |time: &str, key: &str| {
        let series =
            format!("pygmy_certificate_{time}_timestamp_seconds{{setting=\"facade.{key}\"}} ");
        let seconds = text.lines().find_map(|line| line.strip_prefix(&series)).expect(&text);
        ((seconds.parse::<f64>().unwrap() - Timestamp::now().as_second() as f64) / 86_400.0).round()
    };
    assert_eq!((days("start", "tls_cert_file"), days("expiry", "tls_cert_file")), (-2.0, 365.0));
    assert!(days("expiry", "nodes_ca_file") > 365.0);
    text
}

#[tokio::test]
async fn metrics_count_requests_and_match_their_files() {
    let backups = tempfile::tempdir().unwrap();
    let keys = format!("[storage]\nbackup_dir = {:?}", backups.path());
    let cluster = Cluster::start(Spec::one().with_node_sections(&keys)).await;
    let (node, facade) = (cluster.node("node1", "/metrics"), cluster.facade("/metrics"));
    for path in ["/buy/1/", "/v1/orders/8", "/v1/orders/9", "/made-up"] {
        cluster.http.get(&cluster.facade(path)).await;
    }
    let series = r#"pygmy_http_requests_total{method="GET",route="/v1/orders/{id}",status="404"}"#;
    let of_facade = await_value(&cluster, &facade, series, |count| count == 2.0).await;
    assert!(!of_facade.contains("made-up"), "{of_facade}");
    let series = r#"pygmy_http_errors_total{code="not_found"}"#;
    await_value(&cluster, &node, series, |count| count >= 3.0).await;
    await_value(&cluster, &node, "pygmy_orders", |count| count == 1.0).await;
    await_value(&cluster, &node, "pygmy_log_sync_seconds_total", |time| time > 0.0).await;
    let report = json!({ "revision": 1, "lines": [{ "sku": "TYPO", "quantity": 1 }] });
    let url = cluster.facade("/v1/channel-orders/till:1");
    cluster.http.send(http::Method::PUT, &url, Some(&report), None).await.unwrap();
    let series = r#"pygmy_channel_unknown_orders{channel="",token=""}"#;
    await_value(&cluster, &node, series, |count| count == 1.0).await;
    let token = json!({ "name": "a", "scopes": ["read"], "ttl_seconds": 30 * 86_400 });
    assert_eq!(cluster.http.post(&cluster.facade("/v1/tokens"), &token, None).await.status, 201);
    let targets =
        ["backup_to", "archive_to"].map(|key| format!("{key}={}", backups.path().display()));
    super::scheduled_backups::set(&cluster, &[&targets[0], &targets[1], "encrypt_to=none"]).await;
    let series = "pygmy_archive_restorable_timestamp_seconds";
    await_value(&cluster, &node, series, |time| time > 1e9).await;
    let series = "pygmy_last_backup_timestamp_seconds";
    let of_node = await_value(&cluster, &node, series, |time| time > 1e9).await;
    promtool(&["check", "metrics"], &of_node);
    promtool(&["check", "metrics"], &of_facade);

    let of_secured = secured_facade_metrics().await;
    promtool(&["check", "metrics"], &of_secured);

    let of_relay = super::relay::metrics(cluster.facade("")).await;
    promtool(&["check", "metrics"], &of_relay);

    let all = [of_node, of_facade, of_secured, of_relay].concat();
    let served = names(&all);
    let read = |file| fs::read_to_string(format!("{ROOT}/{file}")).unwrap();
    assert_eq!(names(&read("docs/operating/monitoring.md")), served);
    for file in ["config/monitoring/alerts.yml", "config/monitoring/dashboard.json"] {
        let text = read(file);
        assert!(names(&text).len() > 10);
        assert_eq!(&names(&text) - &served, BTreeSet::new(), "{file}");
    }
}

#[tokio::test]
async fn metrics_show_wrong_clock_stopped_member_and_lost_quorum() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.set_clocks(Timestamp::now());
    cluster.start_all();
    cluster.await_serving().await;
    cluster.clock("node3").set(Timestamp::now() + SignedDuration::from_hours(1));
    let url = cluster.node("node3", "/metrics");
    await_value(&cluster, &url, "pygmy_clock_offset_seconds", |s| (s - 3600.0).abs() < 60.0).await;
    cluster.kill("node3");
    until("the leader reports the member as down", async || {
        let metrics = cluster.http.get(&cluster.node(&cluster.leader().await, "/metrics")).await;
        metrics.body.contains(r#"pygmy_member_up{member="node3"} 0"#).then_some(())
    })
    .await;
    let url = cluster.node("node1", "/metrics");
    await_value(&cluster, &url, "pygmy_has_quorum", |has| has == 1.0).await;
    cluster.kill("node2");
    await_value(&cluster, &url, "pygmy_has_quorum", |has| has == 0.0).await;
}

#[test]
fn each_alert_is_documented_and_fires_for_its_cause_only() {
    let read = |file| fs::read_to_string(format!("{ROOT}/{file}")).unwrap();
    let (cases, guide) =
        (read("tests/e2e/monitoring/alerts.yml"), read("docs/operating/monitoring.md"));
    let rules = read("config/monitoring/alerts.yml");
    let alerts: Vec<_> = rules.split("- alert: ").skip(1).collect();
    assert!(alerts.len() > 10);
    for rule in alerts {
        let alert = rule.lines().next().unwrap();
        assert!(cases.contains(alert), "{alert} has no test");
        assert!(guide.contains(&format!("\n#### {alert}\n")), "{alert} has no remedy");
        let link = format!("{INSTALLED_GUIDE}#{}", alert.to_lowercase());
        let mut words = rule.split_whitespace().skip_while(|word| *word != "runbook_url:");
        assert_eq!(words.nth(1), Some(link.as_str()), "{alert}");
    }
    promtool(&["test", "rules", "tests/e2e/monitoring/alerts.yml"], "");
}

//! Feeds and imports at members that are paused or cut off.

use std::time::{Duration, Instant};

use futures_util::{StreamExt, stream};
use http::Method;
use pygmy::client::{Client, ClientError, ImportFile, Timeouts};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    process::pygmy_ok,
    until,
};
use serde_json::{Value, json};
use tokio::{sync::mpsc, time::timeout};

/// Far above the few seconds that each of these takes, and below a feed's own timeout.
const SOON: Duration = Duration::from_secs(30);

const FILE: &str = "id,title,topic,price_cents\n1,Imported,Misc,111\n";

#[tokio::test]
async fn feed_ends_without_quorum() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let names = cluster.names();
    let (http, url) = (cluster.http.clone(), cluster.node(&names[0], "/v1/changes"));
    let subscribe = async || {
        let request = http.request(Method::GET, &url).header("accept", "text/event-stream");
        request.timeout(2 * SOON).send().await.unwrap()
    };
    let feed = subscribe().await;
    assert_eq!(feed.status(), 200);
    names[1..].iter().for_each(|name| cluster.process(name).pause());
    timeout(SOON, feed.bytes()).await.expect("the feed ends").unwrap();
    assert_eq!(subscribe().await.json::<Value>().await.unwrap()["code"], "no_leader");
    names[1..].iter().for_each(|name| cluster.process(name).resume());
    until("feeds are accepted again", async || (subscribe().await.status() == 200).then_some(()))
        .await;
}

#[tokio::test]
async fn client_leaves_paused_member() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let names = cluster.names();
    let addresses: Vec<_> = names.iter().map(|name| cluster.node(name, "")).collect();
    let timeouts = Timeouts::within(2 * SOON);
    let mut changes = Client::with_timeouts(&addresses.join(","), timeouts.clone())
        .unwrap()
        .follow(Some(0), &["order"]);
    let buyer = Client::with_timeouts(&addresses[1], timeouts.clone()).unwrap();
    buyer.buy(1).await.unwrap();
    assert_eq!(changes.next().await.unwrap().unwrap().id, 1);
    cluster.process(&names[0]).pause();
    buyer.buy(1).await.unwrap();
    let paused = Client::with_timeouts(&addresses[0], timeouts).unwrap();
    let (file, options) = (stream::iter([Ok(FILE.into())]), ImportFile::default());
    let both = async { tokio::join!(changes.next(), paused.import_file(file, &options, "k")) };
    let (change, import) = timeout(SOON, both).await.expect("neither waits for the member");
    assert_eq!(change.unwrap().unwrap().id, 2);
    assert!(matches!(import, Err(ClientError::OutcomeUnknown { .. })), "{import:?}");
}

#[tokio::test]
async fn resumed_leader_drops_abandoned_import() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let (leader, http) = (cluster.leader().await, cluster.http.clone());
    let import = |url: String| {
        let request = http.request(Method::POST, &url).header("content-type", "text/csv");
        tokio::spawn(request.body(FILE).timeout(2 * SOON).send())
    };
    cluster.process(&leader).pause();
    let paused = Instant::now();
    let direct = import(cluster.node(&leader, "/v1/import"));
    let reply = timeout(SOON, import(cluster.facade("/v1/import"))).await;
    let reply = reply.expect("the facade replies").unwrap().unwrap();
    // On a busy machine the facade may have noticed the pause first.
    if !reply.status().is_success() {
        assert!(reply.headers().contains_key("idempotency-key"), "{reply:?}");
    }
    let (price, item) = (json!({ "price_cents": 222 }), cluster.facade("/v1/items/1"));
    until("the price is changed during a long pause", async || {
        let patched = http.send(Method::PATCH, &item, Some(&price), None).await;
        patched.ok().filter(|reply| reply.status == 200 && paused.elapsed().as_secs() >= 3)
    })
    .await;
    cluster.process(&leader).resume();
    assert_eq!(direct.await.unwrap().unwrap().status(), 503);
    cluster.await_serving().await;
    assert_eq!(http.get(&item).await.json()["price_cents"], 222);
}

#[tokio::test]
async fn drain_of_leader_cuts_no_import() {
    let cluster = Cluster::start(Spec::three()).await;
    let (leader, url) = (cluster.leader().await, cluster.facade(""));
    let (rows, mut queue) = mpsc::channel(1);
    let file = stream::poll_fn(move |cx| queue.poll_recv(cx)).map(|row: &str| Ok(row.into()));
    let (client, options) = (Client::new(&url).unwrap(), ImportFile::default());
    let upload = async move {
        for part in [FILE, "2,Imported,Misc,111\n", "3,Imported,Misc,111\n"] {
            rows.send(part).await.unwrap();
        }
        pygmy_ok(&["cluster", "drain", &leader, "--url", &url]).await;
    };
    let (report, ()) = tokio::join!(client.import_file(file, &options, "k"), upload);
    assert_eq!(report.unwrap().replaced, 3);
}

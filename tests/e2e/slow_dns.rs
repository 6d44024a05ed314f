//! Servers and commands, while each lookup of a name takes as long as with a silent name server.

use std::{fs, time::Duration};

use pygmy_harness::{
    cluster::{CATALOG, Cluster, Spec},
    preload::Preload,
    process::{pygmy_ok, pygmy_with, successful},
    until,
};
use serde_json::json;

use super::{
    s3_server::S3Server,
    scheduled_backups::{await_status, set},
};

pub(super) const LOOKUP: Duration = Duration::from_secs(5);

async fn create_item(cluster: &Cluster, key: &str) {
    let item = json!({ "title": key, "topic": "DNS", "price_cents": 100 });
    until("the facade creates an item", async || {
        let reply = cluster.http.post(&cluster.facade("/v1/items"), &item, Some(key)).await;
        (reply.status == 201).then_some(())
    })
    .await;
}

#[tokio::test]
async fn cluster_forms_and_fails_over_with_slow_dns() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.use_host_names(LOOKUP);
    cluster.start_all();
    cluster.await_serving().await;
    create_item(&cluster, "first").await;
    for name in ["node1", "facade"] {
        cluster.await_log(name, 0, "DNS lookup is slow").await;
    }

    let leader = cluster.leader().await;
    cluster.kill(&leader);
    create_item(&cluster, "second").await;
    cluster.start_node(&leader);
    cluster.await_node(&leader).await;
}

#[tokio::test]
async fn commands_wait_for_slow_dns() {
    let spec = Spec::one().with_facade_settings("allowed_hosts = [\"shop.test\"]");
    let mut cluster = Cluster::prepare(spec);
    cluster.use_host_names(Duration::ZERO);
    cluster.start_all();
    cluster.await_serving().await;
    pygmy_ok(&["load", CATALOG, "--url", &cluster.facade("")]).await;
    let named = |url: String, name: &str| url.replace("127.0.0.1", name);
    let facade = named(cluster.facade(""), "shop.test");
    let both = format!("{},{facade}", named(cluster.node("node1", ""), "node1.test"));
    let mut slow = Preload::default();
    slow.set_lookup_time(LOOKUP);
    let run = async |args: &[&str]| successful(args, pygmy_with(args, &slow).await);
    let commands = [
        &["buy", "1", "--url", &facade][..],
        &["buy", "2", "--url", &both],
        &["export", "--url", &facade],
        &["wait", "--ready", "--url", &facade],
    ];
    futures_util::future::join_all(commands.into_iter().map(&run)).await;
}

#[tokio::test]
async fn archive_is_written_with_slow_dns() {
    let Some(s3) = S3Server::start("archive_is_written_with_slow_dns").await else { return };
    fs::create_dir(s3.directory("shop")).unwrap();
    let mut cluster = Cluster::prepare(Spec::one());
    s3.configure(&mut cluster);
    cluster.set_variable("AWS_ENDPOINT", &s3.endpoint.replace("127.0.0.1", "s3.test"));
    // Clearly longer than the timeout of a connection, which is 5 s too.
    cluster.set_variable("TEST_DNS_MS", "5500");
    cluster.start_all();
    cluster.await_serving().await;
    set(&cluster, &["archive_to=s3://shop/archive", "encrypt_to=none"]).await;
    await_status(&cluster, "archive: restorable to").await;
}

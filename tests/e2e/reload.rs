//! Changes without a restart: certificates, the log filter and the cluster secret.

use std::fs;

use pygmy_harness::cluster::{Cluster, Spec};
use pygmy_raft::{
    credentials::SecretProof,
    network::{http::HttpTransport, inquiry::Inquiry},
};
use tokio::task::LocalSet;

use super::tls::{self, Authority, add, edit, expect_no_failures, start_buyers};

const OLD: &str = "only for tests on loopback";
const NEW: &str = "the next secret of the tests";
const RELOADED: &str = "reloaded the configuration";

/// Sends SIGHUP, waits for a text in the log, and returns the new part of the log.
async fn reload(cluster: &mut Cluster, name: &str, expected: &str) -> String {
    let from = cluster.log(name).len();
    cluster.process(name).hang_up();
    cluster.await_log(name, from, expected).await;
    cluster.log(name)[from..].to_owned()
}

async fn accepts(cluster: &Cluster, name: &str, secret: &str) -> bool {
    let (member, proof) = (cluster.member(name), SecretProof::new("e2e", secret));
    let inquiry = Inquiry::new(HttpTransport::new().unwrap(), proof, &member.peer);
    inquiry.is_up(member.id, &member.peer).await
}

#[tokio::test]
async fn secret_rotates_without_failed_orders() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three()).await;
        let buyers = start_buyers(&cluster).await;
        let file = cluster.directory().join("accepted");
        fs::write(&file, format!("{OLD}\n{NEW}\n")).unwrap();
        let key = format!("[cluster]\naccepted_secrets_file = {file:?}");
        for (old, new) in [("[cluster]", &*key), (OLD, NEW), (&key, "[cluster]")] {
            for name in &cluster.names() {
                edit(&cluster, name, old, new);
                reload(&mut cluster, name, RELOADED).await;
                buyers.await_confirmed(20).await;
            }
        }
        expect_no_failures(&cluster, buyers).await;
        cluster.verify().await;
        for name in &cluster.names() {
            let log = cluster.log(name);
            assert!([OLD, NEW, "need a restart"].iter().all(|text| !log.contains(text)), "{log}");
            assert!(accepts(&cluster, name, NEW).await && !accepts(&cluster, name, OLD).await);
        }
    };
    LocalSet::new().run_until(test).await;
}

#[tokio::test]
async fn reload_applies_everything_or_nothing() {
    let spec = Spec::one().with_node_sections("[log]\nfilter = 'pygmy=info'\n");
    let mut cluster = Cluster::start(spec).await;
    edit(&cluster, "node1", OLD, NEW);
    edit(&cluster, "node1", "pygmy=info", "pygmy=debug");
    add(&cluster, "node1", "api", "max_feeds = -5");
    let log = reload(&mut cluster, "node1", "the reload failed and changed nothing").await;
    assert!(log.contains("api.max_feeds: -5 must be"), "{log}");
    assert!(accepts(&cluster, "node1", OLD).await && !cluster.log("node1").contains("DEBUG"));

    edit(&cluster, "node1", "= -5", "= 5");
    let log = reload(&mut cluster, "node1", RELOADED).await;
    assert!(log.contains("need a restart keys=api.max_feeds\n"), "{log}");
    // The end of this connection is logged at the level `debug`.
    assert!(accepts(&cluster, "node1", NEW).await);
    cluster.await_log("node1", 0, "DEBUG").await;
}

#[tokio::test]
async fn changed_certificates_are_loaded_without_signal() {
    let (cluster, old) = tls::start(Spec::one()).await;
    let new = Authority::new(&cluster, "new").await;
    new.issue("facade", &["--facade"]).await;
    fs::rename(new.file("facade.pem"), old.file("facade.pem")).unwrap();
    cluster.await_log("facade", 0, "the key does not belong to").await;
    old.run(&cluster.facade(""), &["buy", "1"]).await;
    fs::rename(new.file("facade.key"), old.file("facade.key")).unwrap();
    cluster.await_log("facade", 0, "loaded changed certificates").await;
    new.run(&cluster.facade(""), &["buy", "2"]).await;
}

#[tokio::test]
async fn authority_is_replaced_by_reloads() {
    let (mut cluster, old) = tls::start(Spec::three()).await;
    let new = Authority::new(&cluster, "new").await;
    let both = [&old, &new].map(|ca| fs::read(ca.file("ca.pem")).unwrap()).concat();
    fs::write(old.file("ca.pem"), both).unwrap();
    let all = ["node1", "node2", "node3", "facade"];
    for name in all {
        reload(&mut cluster, name, RELOADED).await;
    }
    for name in all {
        new.issue(name, &[]).await;
        edit(&cluster, name, &old.file(name), &new.file(name));
        assert!(!reload(&mut cluster, name, RELOADED).await.contains("need a restart"));
    }
    // This member trusts only the new authority, and needs new connections in both directions.
    cluster.stop("node3").await;
    edit(&cluster, "node3", &old.file("ca.pem"), &new.file("ca.pem"));
    cluster.start_node("node3");
    new.run(&cluster.node("node3", ""), &["wait"]).await;
    new.run(&cluster.facade(""), &["import", pygmy_harness::cluster::CATALOG]).await;
    new.run(&cluster.facade(""), &["verify"]).await;
}

#[tokio::test]
async fn byte_order_mark_in_a_secret_splits_no_cluster() {
    let mut cluster = Cluster::prepare(Spec::three());
    super::tls::edit(&cluster, "node1", "secret = \"", "secret = \"\\uFEFF");
    cluster.start_all();
    cluster.await_serving().await;
    cluster.verify().await;
}

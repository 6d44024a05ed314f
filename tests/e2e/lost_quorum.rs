//! Backups without a quorum: from a running survivor, and from the directory of a stopped one.

use std::{fs, process::Output};

use pygmy_harness::{
    cluster::{Cluster, SLOW_ELECTIONS, SMALL_STORAGE, Spec},
    load::Buyers,
    process::{pygmy, pygmy_ok},
};
use tokio::task::LocalSet;

fn expect(output: &Output, code: i32, message: &str) {
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(code) && error.contains(message), "{error}");
}

/// The survivor is one of two running members, so its log has every confirmed order. Its state and
/// its commit index lack the last ones.
#[tokio::test]
async fn directory_of_last_member_restores_every_confirmed_order() {
    let mut cluster = Cluster::start(Spec::three().with_node_sections(SMALL_STORAGE)).await;
    let url = cluster.facade("");
    pygmy_ok(&["stock", "1", "--delta", "1000000", "--url", &url]).await;
    cluster.kill("node3");
    let load = async {
        let buyers = Buyers::start(4, std::slice::from_ref(&url), &[1]);
        buyers.await_confirmed(330).await;
        cluster.kill_all();
        buyers.stop().await
    };
    let outcomes = LocalSet::new().run_until(load).await;
    let (data, file) = (cluster.data("node2"), cluster.directory().join("store.backup"));
    let file = file.to_str().unwrap();
    let taken = pygmy(&["backup", "--data", data.to_str().unwrap(), file]).await;
    expect(&taken, 0, "Writes that node2 had not received are missing");
    for name in cluster.names() {
        fs::remove_dir_all(cluster.data(&name)).unwrap();
    }
    pygmy_ok(&["restore", "--config", cluster.config("node2").to_str().unwrap(), file]).await;
    cluster.start_node_with("node1", &["--join"]);
    cluster.start_node_with("node3", &["--join"]);
    cluster.start_all();
    cluster.await_serving().await;
    outcomes.check(&cluster.http, &url).await;
    pygmy_ok(&["buy", "1", "--url", &url]).await;
    cluster.verify().await;
}

#[tokio::test]
async fn survivor_is_backed_up_and_can_still_return() {
    let mut cluster = Cluster::start(Spec::three().with_node_sections(SLOW_ELECTIONS)).await;
    let name = cluster.leader().await;
    let (url, data) = (cluster.node(&name, ""), cluster.data(&name));
    let (data, file) = (data.to_str().unwrap(), cluster.directory().join("store.backup"));
    let file = file.to_str().unwrap();
    pygmy_ok(&["buy", "1", "--url", &url]).await;
    for other in cluster.names().iter().filter(|other| **other != name) {
        cluster.kill(other);
    }
    // This order reaches the log of the leader only.
    assert_eq!(pygmy(&["buy", "1", "--timeout", "3", "--url", &url]).await.status.code(), Some(4));
    let piped = pygmy(&["backup", "-", "--stale", "--url", &url]).await;
    expect(&piped, 0, "state of one node");
    fs::write(file, piped.stdout).unwrap();
    assert!(pygmy_ok(&["backup", "--check", file]).await.contains(" 1 orders"));

    let offline = ["backup", "--data", data, file, "--force"];
    expect(&pygmy(&offline).await, 1, "another process");
    cluster.kill(&name);
    expect(&pygmy(&offline).await, 0, "did not know to be committed");
    assert!(pygmy_ok(&["backup", "--check", file]).await.contains(" 2 orders"));

    // The others continue without that order, so the backup must not have applied it on disk.
    for other in cluster.names().iter().filter(|other| **other != name) {
        cluster.start_node(other);
    }
    cluster.await_serving().await;
    cluster.start_node(&name);
    cluster.await_node(&name).await;
    assert_eq!(cluster.http.get(&cluster.node(&name, "/v1/orders/2")).await.status, 404);
    cluster.verify().await;
}

#[tokio::test]
async fn lost_log_is_reported_and_other_directories_are_refused() {
    let mut cluster = Cluster::start(Spec::one()).await;
    cluster.stop_all().await;
    let (data, missing) = (cluster.data("node1"), cluster.directory().join("missing"));
    fs::remove_dir_all(data.join("db/log")).unwrap();
    let taken = pygmy(&["backup", "-", "--data", data.to_str().unwrap()]).await;
    expect(&taken, 0, "All writes after the last checkpoint are missing");
    let refused = pygmy(&["backup", "-", "--data", missing.to_str().unwrap()]).await;
    expect(&refused, 1, "is not a data directory");
    assert!(!missing.exists() && refused.stdout.is_empty());
}

//! Members that are replaced, or restarted with an older copy of their data.

use std::{fs, path::Path, process::Command};

use pygmy_harness::{
    cluster::{Cluster, Spec},
    ports::free_port,
    process::pygmy,
    until,
};

/// A copy of a member's configuration for another machine: other addresses and another directory.
pub(crate) fn copy_config(cluster: &Cluster, name: &str) -> String {
    let member = cluster.member(name);
    let text = fs::read_to_string(cluster.config(name)).unwrap();
    let data = cluster.data(name);
    let copied = text
        .replace(&member.api, &format!("127.0.0.1:{}", free_port()))
        .replace(&member.peer, &format!("127.0.0.1:{}", free_port()))
        .replace(data.to_str().unwrap(), cluster.directory().join("copied").to_str().unwrap());
    let path = cluster.directory().join("copied.toml");
    fs::write(&path, copied).unwrap();
    path.to_str().unwrap().to_owned()
}

pub(crate) fn copy_directory(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

#[tokio::test]
async fn copied_configuration_does_not_replace_running_member() {
    let cluster = Cluster::start(Spec::three()).await;
    let before = cluster.status().await;
    for name in cluster.names() {
        let config = copy_config(&cluster, &name);
        let joining = pygmy(&["serve", "--config", &config, "--join"]).await;
        assert_eq!(joining.status.code(), Some(1), "{joining:?}");
        let error = String::from_utf8(joining.stderr).unwrap();
        let last = error.lines().last().unwrap();
        let expected = format!("{name} is up at {}; stop it first", cluster.member(&name).peer);
        assert!(last.contains(&expected), "{error}");
    }
    let after = cluster.status().await;
    assert_eq!((after.leader, after.members.len()), (before.leader, 3));
    cluster.verify().await;
}

#[tokio::test]
async fn join_without_leader_says_why_it_waits() {
    let mut cluster = Cluster::start(Spec::three()).await;
    cluster.kill_all();
    cluster.start_node("node1");
    fs::remove_dir_all(cluster.data("node3")).unwrap();
    cluster.start_node_with("node3", &["--join"]);
    cluster.await_log("node3", 0, "no member leads").await;
}

#[tokio::test]
async fn member_with_older_copy_of_its_directory_stops() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let name = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    assert!(cluster.stop(&name).await.success());
    let (data, old) = (cluster.data(&name), cluster.directory().join("old"));
    copy_directory(&data, &old);
    cluster.start_node(&name);
    cluster.await_node(&name).await;
    for _ in 0..20 {
        assert_eq!(cluster.http.get(&cluster.facade("/buy/1/")).await.json()["Result"], "1");
    }
    assert!(cluster.stop(&name).await.success());
    fs::remove_dir_all(&data).unwrap();
    fs::rename(&old, &data).unwrap();
    let from = cluster.log(&name).len();
    cluster.start_node(&name);
    assert_eq!(cluster.await_end(&name).await.code(), Some(1));
    let log = cluster.log(&name)[from..].to_owned();
    let last = log.lines().last().unwrap();
    assert!(last.contains(data.to_str().unwrap()) && last.contains("--join"), "{log}");
    let status = pygmy(&["cluster", "status", "--url", &cluster.facade("")]).await;
    let status = String::from_utf8(status.stdout).unwrap();
    assert!(status.contains("DOWN"), "{status}");
    assert!(status.contains(&format!("WARNING: {name} has lost entries")), "{status}");

    // The next step in the message works: join with an empty directory.
    fs::remove_dir_all(&data).unwrap();
    cluster.start_node_with(&name, &["--join"]);
    cluster.await_node(&name).await;
    until("the member is replaced", async || {
        let members = cluster.status().await.members;
        (members.len() == 3 && members.iter().all(|member| member.kind == "voter")).then_some(())
    })
    .await;
    cluster.verify().await;
}

#[tokio::test]
async fn replaced_member_stops_after_restart() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let name = cluster.names().into_iter().find(|name| *name != leader).unwrap();
    assert!(cluster.stop(&name).await.success());
    let (data, old) = (cluster.data(&name), cluster.directory().join("old"));
    fs::rename(&data, &old).unwrap();
    cluster.start_node_with(&name, &["--join"]);
    cluster.await_node(&name).await;
    until("the member is replaced", async || {
        let members = cluster.status().await.members;
        (members.len() == 3 && members.iter().all(|member| member.kind == "voter")).then_some(())
    })
    .await;
    assert!(cluster.stop(&name).await.success());
    let new = cluster.directory().join("new");
    fs::rename(&data, &new).unwrap();
    fs::rename(&old, &data).unwrap();
    let from = cluster.log(&name).len();
    cluster.start_node(&name);
    assert_eq!(cluster.await_end(&name).await.code(), Some(1));
    let log = cluster.log(&name)[from..].to_owned();
    assert!(log.contains("is no member of its cluster any more"), "{log}");
    // The new member still works.
    fs::rename(&data, &old).unwrap();
    fs::rename(&new, &data).unwrap();
    cluster.start_node(&name);
    cluster.await_node(&name).await;
    cluster.verify().await;
}

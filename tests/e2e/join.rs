//! `pygmy cluster join`, `replace` and `update`.

use std::fs;

use pygmy::client::api::{ClusterStatus as Status, Member};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    ports::free_port,
    process::{Process, pygmy, pygmy_ok},
    until,
};

use super::tls::{self, Authority, edit, fails, mode};

fn config(cluster: &Cluster, name: &str) -> String {
    format!("--config={}", cluster.config(name).display())
}

fn new_addresses() -> [String; 2] {
    ["api", "peer"].map(|flag| format!("--{flag}=127.0.0.1:{}", free_port()))
}

/// The arguments of `join` or `replace`, with a token from the file of `node1`.
async fn line(cluster: &Cluster, verb: &str, seed: &str, name: &str, more: &[&str]) -> Vec<String> {
    let token = cluster.directory().join(format!("{name}.token"));
    fs::write(&token, pygmy_ok(&["cluster", "join-token", &config(cluster, "node1")]).await)
        .unwrap();
    let (token, config) = (format!("--token-file={}", token.display()), config(cluster, name));
    let line = [&["cluster", verb, seed, "--name", name, &token, &config], more].concat();
    let addresses = (verb == "join").then(new_addresses);
    line.into_iter().map(str::to_owned).chain(addresses.into_iter().flatten()).collect()
}

fn words(line: &[String]) -> Vec<&str> {
    line.iter().map(String::as_str).collect()
}

/// Starts a process, and waits for a text in its log.
async fn run(cluster: &Cluster, name: &str, line: &[&str], text: &str) -> Process {
    let from = cluster.log(name).len();
    let process = Process::start(line, &cluster.directory().join(format!("{name}.log")));
    cluster.await_log(name, from, text).await;
    process
}

async fn await_member(cluster: &Cluster, name: &str, check: impl Fn(&Member) -> bool) -> Member {
    until(&format!("{name} is up as expected"), async || {
        let mut members = cluster.status().await.members;
        members.retain(|member| member.name == name);
        members.pop().filter(|member| members.is_empty() && member.up && check(member))
    })
    .await
}

#[tokio::test]
async fn node_joins_moves_and_is_replaced() {
    let cluster = Cluster::start(Spec::three()).await;
    let leader = cluster.leader().await;
    let seed = &cluster.members.iter().find(|member| member.name != leader).unwrap().peer;
    let join =
        line(&cluster, "join", seed, "node4", &["--role=order", "--set=node.threads=1"]).await;
    let node = run(&cluster, "node4", &words(&join), "the join is complete").await;
    let joined = await_member(&cluster, "node4", |member| member.kind == "voter").await;
    assert_eq!(mode(cluster.config("node4")), 0o600);
    fails(&words(&join), 1, "already exists").await;

    let (file, [api, peer]) = (config(&cluster, "node4"), new_addresses());
    let update = ["cluster", "update", &file, &api, &peer];
    fails(&update, 1, "it is running").await;
    assert!(node.stop().await.success());
    let node = run(&cluster, "node4", &update, "starting").await;
    let moved = await_member(&cluster, "node4", |member| peer.ends_with(&member.peer)).await;
    assert!(moved.id == joined.id && api.ends_with(&moved.api));
    assert!(fs::read_to_string(cluster.config("node4")).unwrap().starts_with("# This file"));

    fs::remove_file(cluster.config("node4")).unwrap();
    let replace = line(&cluster, "replace", seed, "node4", &[]).await;
    fails(&words(&replace), 1, "it is up at").await;
    fails(&words(&join), 1, "has a member of this name").await;
    node.kill();
    fails(&words(&replace), 1, "has the data of a node").await;
    fs::remove_dir_all(cluster.directory().join("node4-data")).unwrap();
    let _node = run(&cluster, "node4", &words(&replace), "the join is complete").await;
    let new = await_member(&cluster, "node4", |member| member.id > joined.id).await;
    assert_eq!((&*new.kind, new.peer, new.roles), ("voter", moved.peer, vec!["order".to_owned()]));
    cluster.verify().await;
    assert!(!cluster.log("node4").contains("for tests"));
}

#[tokio::test]
async fn learner_joins_over_tls_and_restarts() {
    let (cluster, ca) = tls::start(Spec::one()).await;
    ca.issue("reader", &[]).await;
    let (seed, more) = (&cluster.member("node1").peer, ["--learner", "--certs", &ca.file("")]);
    let join = line(&cluster, "join", seed, "reader", &more).await;
    run(&cluster, "reader", &words(&join), "the join is complete").await.kill();
    let _node = run(&cluster, "reader", &["serve", &config(&cluster, "reader")], "starting").await;
    let status = ca.run(&cluster.node("node1", ""), &["cluster", "status", "--json"]).await;
    let members = serde_json::from_str::<Status>(&status).unwrap().members;
    assert_eq!((members.len(), &*members[1].kind), (2, "learner"));
    let url = format!("https://{}", members[1].api);
    ca.run(&url, &["wait"]).await;
    ca.run(&url, &["buy", "1"]).await;
}

#[tokio::test]
async fn foreign_node_is_refused_with_reason() {
    let (cluster, ca) = tls::start(Spec::one()).await;
    let foreign = Authority::new(&cluster, "foreign").await;
    ca.issue("new", &[]).await;
    foreign.issue("new", &[]).await;
    let [own, other] = [&ca, &foreign].map(|ca| format!("--certs={}", ca.file("")));
    let (node, facade) = (cluster.member("node1"), cluster.facade("").replace("http://", ""));
    let taken = format!("--set=api.listen={facade}");
    for (verb, seed, more, code, reason) in [
        ("join", &node.peer, &[][..], 3, "refuses plain HTTP"),
        ("join", &node.peer, &[&*other], 3, "not signed by a trusted authority"),
        ("join", &node.api, &[&*own], 3, "is this a peer listener?"),
        // A server with the certificate of a facade does not get the proof of the secret.
        ("join", &facade, &[&*own], 3, "not issued for this use"),
        ("join", &node.peer, &[&*own, &*taken], 1, "the address is in use"),
        ("replace", &node.peer, &[&*own], 1, "the members are node1"),
    ] {
        fails(&words(&line(&cluster, verb, seed, "new", more).await), code, reason).await;
    }
    edit(&cluster, "node1", "only for tests", "of another cluster");
    let join = line(&cluster, "join", &node.peer, "new", &[&own]).await;
    fails(&words(&join), 1, "refuses the token").await;
    fs::write(cluster.directory().join("new.token"), "pygmy-join-1:e2e:hidden").unwrap();
    let error = String::from_utf8(pygmy(&words(&join)).await.stderr).unwrap();
    assert!(error.contains("damaged") && !error.contains("hidden"), "{error}");
    assert!(!cluster.config("new").exists());
}

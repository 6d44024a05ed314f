//! `pygmy cluster remove`, `promote`, `demote` and `transfer`.

use pygmy::client::api::Member;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    load::Buyers,
    process::{pygmy, pygmy_ok},
    sweep, until,
};
use tokio::task::LocalSet;

/// Runs a subcommand of `pygmy cluster`. Returns its exit code and its standard error.
async fn run(url: &str, line: &str) -> (i32, String) {
    let args: Vec<_> =
        ["cluster"].into_iter().chain(line.split(' ')).chain(["--url", url]).collect();
    let output = pygmy(&args).await;
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

/// Makes a change. On a busy machine a member can count as down, or an election can intervene.
pub(crate) async fn change(url: &str, line: &str) {
    let mut is_unknown = false;
    until(line, async || {
        let (code, error) = run(url, line).await;
        eprint!("{error}");
        is_unknown |= code == 4;
        (code == 0 || is_unknown && error.contains("is not among the members")).then_some(())
    })
    .await;
}

pub(crate) async fn expect_refusal(url: &str, line: &str, reason: &str) {
    until(reason, async || {
        let (code, error) = run(url, line).await;
        eprint!("{error}");
        assert_ne!(code, 0, "{line}");
        (code == 1 && error.contains(reason)).then_some(())
    })
    .await;
}

async fn await_member(cluster: &Cluster, name: &str, kind: &str) -> Member {
    until(&format!("{name} is a {kind}"), async || {
        let members = cluster.status().await.members;
        members.into_iter().find(|m| m.name == name && m.kind == kind && m.up)
    })
    .await
}

async fn remove(cluster: &mut Cluster, name: &str) {
    change(&cluster.facade(""), &format!("remove {name} --force")).await;
    assert_eq!(cluster.await_end(name).await.code(), Some(1));
    assert!(cluster.log(name).contains("is no member of its cluster any more"));
    cluster.members.retain(|member| member.name != name);
}

#[tokio::test]
async fn hundred_changes_under_load_fail_no_order() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    pygmy_ok(&["stock", "1", "--delta", "10000000", "--url", &url]).await;
    let scenario = async {
        let buyers = Buyers::start(2, std::slice::from_ref(&url), &[1]);
        for name in ["node4", "node5"] {
            cluster.configure(name);
            cluster.start_node_with(name, &["--join"]);
            cluster.await_log(name, 0, "this node is now a voter").await;
        }
        for name in cluster.names().iter().cycle().take(sweep(5, 32)) {
            change(&url, &format!("transfer {name}")).await;
            change(&url, &format!("demote {name} --force")).await;
            await_member(&cluster, name, "learner").await;
            // The learner forwards this request to the leader.
            change(&cluster.node(name, ""), &format!("promote {name}")).await;
            buyers.await_confirmed(2).await;
        }
        for _ in 0..2 {
            let leader = cluster.leader().await;
            remove(&mut cluster, &leader).await;
        }
        cluster.verify().await;
        // Two of five would be no quorum.
        let leader = cluster.leader().await;
        cluster.kill(&leader);
        buyers.await_confirmed(20).await;
        let outcomes = buyers.stop().await;
        let failed = (outcomes.not_applied.take(), outcomes.unknown.take());
        assert_eq!(failed, Default::default());
        outcomes.check(&cluster.http, &url).await;
    };
    LocalSet::new().run_until(scenario).await;
}

#[tokio::test]
async fn unsafe_changes_are_refused_and_ids_are_not_reused() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let url = cluster.facade("");
    expect_refusal(&url, "remove node9", "node3 (id 3)").await;
    expect_refusal(&url, "remove node3", "would have 2 voters").await;
    change(&url, "transfer node1").await;
    // The status still shows it as up.
    cluster.kill("node3");
    expect_refusal(&url, "remove node2 --force", "no quorum").await;
    expect_refusal(&url, "transfer node3", "node3 is down").await;
    change(&url, "remove 3 --force").await;
    cluster.configure("node4");
    cluster.start_node_with("node4", &["--join"]);
    assert!(await_member(&cluster, "node4", "voter").await.id > 3);
    cluster.start_node("node3");
    assert_eq!(cluster.await_end("node3").await.code(), Some(1));
}

#[tokio::test]
async fn learners_serve_reads_and_never_count_for_a_quorum() {
    let mut cluster = Cluster::start(Spec::one()).await;
    let url = cluster.facade("");
    cluster.configure("replica");
    cluster.start_node_with("replica", &["--join", "--learner"]);
    cluster.configure("demoted");
    cluster.start_node_with("demoted", &["--join"]);
    cluster.await_log("demoted", 0, "this node is now a voter").await;
    change(&url, "demote demoted").await;
    for name in ["demoted", "replica"] {
        cluster.await_node(name).await;
        cluster.kill(name);
        // A service file keeps this flag.
        cluster.start_node_with(name, &["--join"]);
        cluster.await_node(name).await;
        assert_eq!(cluster.http.get(&cluster.node(name, "/v1/items/1")).await.status, 200);
    }
    // A promotion would be requested within 300 ms.
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    cluster.kill_all();
    cluster.start_node("node1");
    cluster.await_node("node1").await;
    pygmy_ok(&["buy", "1", "--url", &cluster.node("node1", "")]).await;
}

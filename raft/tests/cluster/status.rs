//! What nodes report about themselves and the cluster: the age of their state, and the leader.

use std::time::{Duration, Instant};

use futures_util::FutureExt;
use pygmy_raft::node::{Freshness, ReadError};

use super::harness::{Cluster, DEADLINE, SHORT, eventually};

const BOUND: Duration = Duration::from_millis(500);

async fn is_too_stale(cluster: &Cluster, id: u64) -> bool {
    match cluster.read(id, Freshness::Stale(Some(BOUND)), SHORT).await {
        Err(ReadError::TooStale { .. }) => true,
        Ok(_) => false,
        Err(other) => panic!("node {id}: {other}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lagging_state_is_stale_despite_heartbeats() {
    let cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    let lagging = cluster.others(leader)[0];
    cluster.starve(lagging);
    cluster.buy(leader, "unseen", DEADLINE).await.unwrap();
    eventually("the lagging node refuses", || is_too_stale(&cluster, lagging)).await;
    assert!(!is_too_stale(&cluster, leader).await);

    cluster.heal();
    eventually("it has caught up", || async { !is_too_stale(&cluster, lagging).await }).await;
    let view = cluster.read(lagging, Freshness::Stale(Some(BOUND)), SHORT).await;
    assert_eq!(view.map_or(0, |view| view.state.order_count()), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn delayed_heartbeats_do_not_make_state_fresh() {
    let cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    let late = cluster.others(leader)[0];
    cluster.delay(late);
    eventually("the node refuses", || is_too_stale(&cluster, late)).await;
    // Meanwhile it gets heartbeats from before its refusal.
    let refused = Instant::now();
    while refused.elapsed() < Duration::from_secs(2) {
        assert!(is_too_stale(&cluster, late).await, "after {:?}", refused.elapsed());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    cluster.heal();
    eventually("it is fresh again", || async { !is_too_stale(&cluster, late).await }).await;
}

/// The old leader and one follower are isolated together.
#[tokio::test(flavor = "multi_thread")]
async fn state_is_stale_if_leader_lacks_quorum() {
    let cluster = Cluster::started(5, 10).await;
    let deposed = cluster.leader().await;
    let others = cluster.others(deposed);
    let (follower, majority) = others.split_first().unwrap();
    for other in majority {
        cluster.cut(*other, deposed);
        cluster.cut(*other, *follower);
    }
    cluster.leader_among(majority).await;
    cluster.buy(majority[0], "unseen", DEADLINE).await.unwrap();
    let confirmed = Instant::now();
    tokio::time::sleep(BOUND).await;
    // A leader without a quorum alternately pauses and sends heartbeats. The test covers both
    // phases.
    while confirmed.elapsed() < Duration::from_secs(7) {
        assert!(is_too_stale(&cluster, *follower).await, "after {:?}", confirmed.elapsed());
        assert!(is_too_stale(&cluster, deposed).await, "after {:?}", confirmed.elapsed());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// The leader does not answer the request for the status, and the next one is elected meanwhile.
/// A transfer starts that election, because an election timeout can be longer than the request.
#[tokio::test(flavor = "multi_thread")]
async fn status_names_leader_elected_meanwhile() {
    let cluster = Cluster::started(3, 10).await;
    // On a busy machine, a transfer can take longer than the request.
    eventually("the status names the next leader", || async {
        cluster.heal();
        cluster.all_serve().await;
        let silent = cluster.leader().await;
        let other = cluster.others(silent)[0];
        cluster.cut_one_way(other, silent);
        let node = cluster.node(other);
        let mut status = Box::pin(async move { node.cluster_status().await });
        if (&mut status).now_or_never().is_some() {
            return false; // The member had lost its leader before.
        }
        let transfer = cluster.ask(silent, |node| async move { node.transfer_leadership().await });
        let (status, ()) = tokio::join!(status, transfer);
        status.leader.is_some_and(|leader| leader != silent)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn status_names_no_leader_without_quorum() {
    let cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    for other in cluster.others(leader) {
        cluster.crash(other).await;
    }
    let status = || cluster.ask(leader, |node| async move { node.cluster_status().await });
    eventually("no leader is reported", || async { status().await.leader.is_none() }).await;
    let up: Vec<_> = status().await.members.into_iter().filter(|(_, up)| *up).collect();
    assert_eq!(up.len(), 1, "{up:?}");
    assert_eq!(up[0].0.id, leader);
}

#[tokio::test(flavor = "multi_thread")]
async fn early_removal_of_idempotency_keys_is_reported() {
    let cluster = Cluster::stopped(1).await;
    cluster.adjust(1, |settings| settings.policy.key_limit = 5);
    cluster.start_all().await;
    cluster.put_item(100).await;
    let is_reported = || async {
        let status = cluster.ask(1, |node| async move { node.cluster_status().await }).await;
        status.warnings.iter().any(|text| text.contains("key_limit"))
    };
    cluster.buy_many("kept", 4).await;
    assert!(!is_reported().await);
    cluster.buy_many("removed", 4).await;
    eventually("the status reports it", is_reported).await;
}

//! Fast fail-over: a leader whose process has exited is replaced before the election timeout.

use std::time::Duration;

use pygmy_raft::node::Timing;

use super::harness::Cluster;

/// A cluster whose election timeout is longer than any test.
async fn started_with_long_timeout(count: u64) -> Cluster {
    let cluster = Cluster::stopped(count).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| {
            let hour = Duration::from_secs(3600);
            settings.timing =
                Timing { election_min: hour, election_max: 2 * hour, ..settings.timing };
        });
    }
    cluster.start_all().await;
    cluster.put_item(100).await;
    cluster
}

/// On a busy machine, the other members may detect the exit after the last pre-vote of the
/// candidates. So the test allows three attempts.
#[tokio::test(flavor = "multi_thread")]
async fn crashed_leader_is_replaced_before_timeout() {
    for count in [3, 5] {
        let mut replaced = false;
        for _ in 0..3 {
            let cluster = started_with_long_timeout(count).await;
            let mut bought = cluster.buy_many("before", 3).await;
            let crashed = cluster.leader().await;
            cluster.crash(crashed).await;
            let next = tokio::time::timeout(Duration::from_secs(10), cluster.leader()).await;
            let Ok(next) = next else { continue };
            assert_ne!(next, crashed);
            bought.extend(cluster.buy_many("after", 3).await);
            cluster.start(crashed).await;
            cluster.all_serve().await;
            cluster.assert_bought(&bought).await;
            replaced = true;
            break;
        }
        assert!(replaced, "no leader of {count} nodes was replaced");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_that_closes_connection_keeps_leadership() {
    let cluster = started_with_long_timeout(3).await;
    let leader = cluster.leader().await;
    let term = |id| cluster.node(id).status().term;
    let before = term(leader);
    for other in cluster.others(leader) {
        cluster.ask(other, move |node| node.peer_disconnected(leader)).await;
    }
    cluster.buy_many("after", 3).await;
    assert_eq!((cluster.leader().await, term(leader)), (leader, before));
}

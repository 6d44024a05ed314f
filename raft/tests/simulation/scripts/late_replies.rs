//! Replies that reach a leader after the others have elected its successor.

use std::time::Duration;

use openraft_rt::AsyncRuntime;
use pygmy_raft::node::Freshness;

use super::{Cluster, SECOND, buy, buy_many, check, order_count, within};
use crate::{profile::Profile, runtime::Runtime, slot::host};

const MS: Duration = Duration::from_millis(1);

/// Holds the replies to an order of the leader, until its successor has confirmed a second one.
async fn depose_leader(cluster: &Cluster) {
    Runtime::sleep(SECOND).await;
    let others = || cluster.slots().skip(1);
    others().for_each(|slot| cluster.network.hold_at_entries(host(0), host(slot)));
    assert_eq!(buy(cluster, 0, "held").await, None);
    let successor = || others().find(|slot| cluster.node(*slot).unwrap().is_leader());
    within(1, "a successor", || async { successor().is_some() }).await;
    buy_many(cluster, successor().unwrap(), "later", 1).await;
}

/// The first half of the replies commits the order, so the leader sends an empty append. The second
/// half must not count as replies to that append.
async fn release_replies(cluster: &Cluster) {
    for slot in cluster.slots().skip(1) {
        cluster.network.release_replies(host(0), host(slot));
        Runtime::sleep(10 * MS).await;
    }
}

/// The number of orders that the first leader shows, if it answers.
async fn orders_shown(cluster: &Cluster, freshness: Freshness) -> Option<u64> {
    let read = cluster.ask(0, |node| async move { node.read(freshness, SECOND).await });
    Some(read.await.unwrap().ok()?.state.order_count())
}

#[test]
fn late_replies_confirm_no_read() {
    for nodes in [3, 5] {
        check(Profile::quiet(nodes), |cluster| async move {
            depose_leader(&cluster).await;
            let release = async {
                Runtime::sleep(80 * MS).await;
                release_replies(&cluster).await;
            };
            let (shown, ()) =
                tokio::join!(orders_shown(&cluster, Freshness::Linearizable), release);
            assert_eq!(shown, None);
            cluster.network.restore_all();
            assert_eq!(order_count(&cluster, 0).await, 2);
        });
    }
}

#[test]
fn late_replies_make_no_state_fresh() {
    for nodes in [3, 5] {
        check(Profile::quiet(nodes), |cluster| async move {
            depose_leader(&cluster).await;
            Runtime::sleep(300 * MS).await;
            release_replies(&cluster).await;
            assert_eq!(orders_shown(&cluster, Freshness::Stale(Some(200 * MS))).await, None);
        });
    }
}

/// Each follower in turn becomes silent. At most one read waits for it.
#[test]
fn reads_avoid_silent_voter() {
    check(Profile::quiet(5), |cluster| async move {
        for silent in 1..5 {
            cluster.isolate(silent, true, true);
            let began = cluster.trace.now();
            for _ in 0..20 {
                assert_eq!(orders_shown(&cluster, Freshness::Linearizable).await, Some(0));
            }
            assert!(cluster.trace.now() - began < 150 * MS);
            cluster.reconnect(silent);
        }
    });
}

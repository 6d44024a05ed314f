//! What members notice of each other: states and warnings.

use openraft_rt::AsyncRuntime;
use pygmy_raft::{member_change::Action, node::Freshness};

use super::{SECOND, buy, buy_many, change, check, order_count, run, warns, within};
use crate::{
    cluster::{End, SimCluster},
    profile::Profile,
    runtime::Runtime,
    slot::host,
};

#[test]
fn every_status_has_warnings_of_all_members() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.node(2).unwrap().warn("the backup has failed".to_owned());
        for slot in cluster.slots() {
            within(3, "the warning", || warns(&cluster, slot, "node3: the backup has failed"))
                .await;
        }
    });
}

/// Confirms one order that some replicas get as an entry without effect.
async fn lose_order_at(cluster: &SimCluster, slots: &[usize]) {
    cluster.network.set_garbled(slots.iter().copied().map(host).collect());
    let index = buy(cluster, 0, "garbled").await.unwrap().index;
    let has_it = |slot: &usize| cluster.node(*slot).unwrap().view().index() >= index;
    within(1, "the entry arrives", || async { slots.iter().all(has_it) }).await;
    cluster.network.set_garbled(Vec::new());
}

async fn serves_reads(cluster: &SimCluster, slot: usize) -> bool {
    let read =
        cluster.ask(slot, |node| async move { node.read(Freshness::Stale(None), SECOND).await });
    matches!(read.await, Ok(Ok(_)))
}

#[test]
fn idle_replica_that_differs_serves_no_reads() {
    run(Profile::quiet(3), |cluster| async move {
        lose_order_at(&cluster, &[2]).await;
        within(3, "it refuses reads", || async { !serves_reads(&cluster, 2).await }).await;
        let index = cluster.node(2).unwrap().view().index();
        buy_many(&cluster, 0, "after", 200).await;
        cluster.kill(2, End::Kill);
        cluster.start(2);
        for slot in cluster.slots() {
            within(3, "the warning", || warns(&cluster, slot, "the state of node3 differs")).await;
        }
        let node = cluster.node(2).unwrap();
        assert!(node.has_diverged() && !serves_reads(&cluster, 2).await);
        assert!(node.view().index() <= index, "its state was replaced");
        assert_eq!(node.cluster_status().await.leader, Some(1));
        assert_eq!(order_count(&cluster, 1).await, 201);
    });
}

#[test]
fn leader_that_differs_is_replaced_under_load() {
    run(Profile::quiet(3), |cluster| async move {
        lose_order_at(&cluster, &[1, 2]).await;
        let buyer = cluster.clone();
        drop(cluster.scope.spawn(async move { buy_many(&buyer, 1, "load", 10_000).await }));
        within(3, "it refuses reads", || async { !serves_reads(&cluster, 0).await }).await;
        buy_many(&cluster, 2, "after", 3).await;
        assert!(serves_reads(&cluster, 1).await && serves_reads(&cluster, 2).await);
    });
}

#[test]
fn replicas_without_majority_warn_and_continue() {
    run(Profile::quiet(3), |cluster| async move {
        cluster.kill(2, End::Kill);
        lose_order_at(&cluster, &[1]).await;
        let has_diverged = |slot| cluster.node(slot).unwrap().has_diverged();
        within(5, "both report it", || async { has_diverged(0) && has_diverged(1) }).await;
        assert!(warns(&cluster, 0, "no majority of the voters agrees").await);
        assert!(serves_reads(&cluster, 0).await && serves_reads(&cluster, 1).await);
        cluster.start(2);
        within(5, "the third decides", || async { !serves_reads(&cluster, 1).await }).await;
        within(3, "the other is cleared", || async { !has_diverged(0) }).await;
    });
}

fn is_outvoted(cluster: &SimCluster, slot: usize) -> bool {
    cluster.node(slot).unwrap().divergence().is_some()
}

/// The wrong replica leads, and the third member needs its snapshot.
#[test]
fn copied_state_outvotes_no_replica() {
    run(Profile::quiet(3), |cluster| async move {
        cluster.kill(2, End::Kill);
        lose_order_at(&cluster, &[1]).await;
        change(&cluster, Action::Transfer, 1).await.unwrap();
        buy_many(&cluster, 1, "missed", 200).await;
        Runtime::sleep(SECOND).await;
        for _ in ["installs the snapshot", "is restarted"] {
            cluster.start(2);
            let orders = |slot| cluster.node(slot).map(|node| node.view().state.order_count());
            within(5, "it has the wrong state", || async { orders(2) == Some(200) }).await;
            assert_eq!(orders(0), Some(201));
            Runtime::sleep(5 * SECOND).await;
            assert!(!cluster.slots().any(|slot| is_outvoted(&cluster, slot)));
            for slot in cluster.slots() {
                assert!(cluster.node(slot).unwrap().has_diverged());
                assert!(warns(&cluster, slot, "is no witness").await);
            }
            cluster.kill(2, End::Kill);
        }
    });
}

/// The third member gets a snapshot on which the two had still agreed.
#[test]
fn confirmed_snapshot_makes_a_witness() {
    run(Profile::quiet(3), |cluster| async move {
        cluster.kill(2, End::Kill);
        buy_many(&cluster, 0, "missed", 200).await;
        Runtime::sleep(3 * SECOND).await;
        let leader = cluster.node(0).unwrap();
        let agreed = leader.status().snapshot_index;
        lose_order_at(&cluster, &[1]).await;
        within(5, "the dispute", || async { leader.has_diverged() }).await;
        buy_many(&cluster, 0, "disputed", 200).await;
        Runtime::sleep(SECOND).await;
        assert_eq!(leader.status().snapshot_index, agreed);
        cluster.start(2);
        within(10, "the third decides", || async { is_outvoted(&cluster, 1) }).await;
        assert!(!is_outvoted(&cluster, 0) && !is_outvoted(&cluster, 2));
    });
}

/// The leader builds several snapshots during one transfer.
#[test]
fn member_catches_up_from_one_snapshot_under_load() {
    let mut profile = Profile::quiet(3);
    profile.snapshot_time = 2 * SECOND;
    check(profile, |cluster| async move {
        cluster.kill(2, End::Kill);
        buy_many(&cluster, 0, "missed", 200).await;
        Runtime::sleep(SECOND).await;
        cluster.start(2);
        let applied = |slot| cluster.node(slot).and_then(|node| node.status().applied_index);
        let until = cluster.trace.now() + 5 * SECOND;
        for round in 0.. {
            let before = applied(0);
            buy_many(&cluster, 0, &format!("round-{round}"), 5).await;
            if applied(2) >= before {
                break;
            }
            assert!(cluster.trace.is_before(until), "it is at {:?} of {before:?}", applied(2));
        }
        let before = applied(0);
        buy_many(&cluster, 0, "after", 100).await;
        let purged = || cluster.node(0).unwrap().status().purged_index;
        within(5, "purges continue", || async { purged() > before }).await;
    });
}

/// Its appends time out sooner than an election, and each one that it repeats arrives.
#[test]
fn leader_without_replies_is_replaced() {
    let mut profile = Profile::quiet(3);
    (profile.timing.election_min, profile.timing.election_max) = (SECOND, 2 * SECOND);
    check(profile, |cluster| async move {
        cluster.isolate(0, false, true);
        assert_eq!(buy(&cluster, 0, "pending").await, None);
        buy_many(&cluster, 1, "after", 1).await;
    });
}

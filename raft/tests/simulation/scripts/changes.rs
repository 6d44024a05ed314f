//! Changes of members and of leadership, together with a fault.

use std::time::Duration;

use openraft_rt::AsyncRuntime;
use pygmy_raft::member_change::{Action, ChangeError, Control, MemberChange};

use super::{SECOND, buy_many, change, check, cut, order_count, warns, within};
use crate::{
    cluster::{End, SimCluster},
    disk::{FULL_FREE_BYTES, LOW_FREE_BYTES},
    operator,
    profile::Profile,
    runtime::Runtime,
    slot::host,
};

/// Waits until a node that has joined has replaced the member with its name.
async fn await_voter(cluster: &SimCluster, slot: usize) {
    within(20, "the new member is a voter", || async {
        cluster.node(slot).is_some_and(|node| {
            let members = node.members();
            members.len() == cluster.profile.nodes
                && members.iter().any(|(id, _, voter)| *id == node.id() && *voter)
        })
    })
    .await;
}

/// The store is idle, so the member still answers heartbeats and has every entry.
#[test]
fn change_does_not_count_on_hanging_disk() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.set_hanging(2, true);
        for (action, slot) in [(Action::Remove, 1), (Action::Demote, 0), (Action::Transfer, 2)] {
            let result = change(&cluster, action, slot).await;
            let names_it =
                matches!(&result, Err(ChangeError::Refused(why)) if why.contains("node3"));
            assert!(names_it, "{action:?}: {result:?}");
        }
        let drain =
            MemberChange { action: Action::Control(Control::Drain), member: host(1), force: false };
        let drained =
            cluster.ask(0, |node| async move { node.change_member(&drain, 9 * SECOND).await });
        assert!(matches!(drained.await, Ok(Err(ChangeError::NeedsForce(_)))));
        change(&cluster, Action::Remove, 2).await.unwrap();
        cluster.kill(2, End::Kill);
        buy_many(&cluster, 0, "after", 3).await;
    });
}

#[test]
fn nearly_full_leader_waits_for_snapshot_of_successor() {
    let mut profile = Profile::quiet(3);
    profile.snapshot_time = 4 * SECOND;
    check(profile, |cluster| async move {
        cluster.kill(2, End::Kill);
        buy_many(&cluster, 0, "missed", 200).await;
        (0..2).for_each(|slot| cluster.set_free_bytes(slot, Some(LOW_FREE_BYTES)));
        Runtime::sleep(3 * SECOND).await;
        let term = cluster.node(0).unwrap().status().term;
        cluster.start(2);
        let text = "should transfer leadership because its disk is nearly full";
        within(6, "the failed transfer is reported", || warns(&cluster, 1, text)).await;
        within(10, "the member with space leads", || async { cluster.leader() == Some(2) }).await;
        assert_eq!(cluster.node(2).unwrap().status().term, term + 1);
    });
}

/// The leader cannot read its snapshot, and no quorum is able to commit.
#[test]
fn hanging_leader_yields_to_majority_with_laggard() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.kill(2, End::Kill);
        buy_many(&cluster, 0, "missed", 200).await;
        Runtime::sleep(SECOND).await;
        cluster.set_hanging(0, true);
        cluster.start(2);
        buy_many(&cluster, 1, "after", 1).await;
    });
}

#[test]
fn moved_member_finds_leader_that_joined_meanwhile() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.kill(2, End::Kill);
        operator::join_again(&cluster, 1);
        await_voter(&cluster, 1).await;
        change(&cluster, Action::Transfer, 1).await.unwrap();
        cluster.slot(2).moves += 1;
        cluster.start(2);
        assert_eq!(order_count(&cluster, 2).await, 0);
    });
}

#[test]
fn join_with_wrong_address_warns_and_can_be_corrected() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.slot(2).has_wrong_address = true;
        operator::join_again(&cluster, 2);
        within(10, "a warning", || warns(&cluster, 2, "the leader does not reach node3")).await;
        cluster.kill(2, End::Kill);
        cluster.slot(2).has_wrong_address = false;
        cluster.start(2);
        await_voter(&cluster, 2).await;
    });
}

#[test]
fn removed_member_with_empty_log_stops() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.slot(2).has_wrong_address = true;
        operator::join_again(&cluster, 2);
        within(10, "it has joined", || async { cluster.node(2).is_some() }).await;
        let (member, starts) = (cluster.node(2).unwrap().id().to_string(), cluster.slot(2).starts);
        let remove = MemberChange { action: Action::Remove, member, force: true };
        let removed =
            cluster.ask(0, |node| async move { node.change_member(&remove, 9 * SECOND).await });
        removed.await.unwrap().unwrap();
        within(10, "it stops", || async { cluster.slot(2).starts > starts }).await;
    });
}

#[test]
fn larger_disk_replaces_one_of_full_disks() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.slots().for_each(|slot| cluster.set_free_bytes(slot, Some(FULL_FREE_BYTES[1])));
        within(5, "the disks are full", || warns(&cluster, 0, "node3 is full")).await;
        cluster.set_free_bytes(2, None);
        operator::join_again(&cluster, 2);
        await_voter(&cluster, 2).await;
    });
}

/// The first entry of a demotion reaches only its target, which is then elected.
#[test]
fn demoted_leader_transfers_leadership() {
    check(Profile::quiet(5), |cluster| async move {
        Runtime::sleep(SECOND).await;
        let (leader, demoting) = (cluster.node(0).unwrap(), cluster.clone());
        drop(
            cluster
                .scope
                .spawn(async move { operator::change(&demoting, 0, Action::Demote, 4).await }),
        );
        cluster.network.cut_at_membership(host(0), (1..4).map(host).collect());
        within(5, "the status shows the change", || warns(&cluster, 0, "voters are changing"))
            .await;
        let last = leader.status().last_log_index;
        within(1, "the entry arrives", || async {
            cluster.node(4).unwrap().status().last_log_index >= last
        })
        .await;
        cluster.kill(0, End::Kill);
        [(1, 2), (1, 3), (2, 3)].into_iter().for_each(|(one, other)| cut(&cluster, one, other));
        within(5, "its target leads", || async { cluster.leader() == Some(4) }).await;
        cluster.network.restore_all();
        within(10, "a voter leads", || async { cluster.leader().is_some_and(|slot| slot != 4) })
            .await;
        buy_many(&cluster, 4, "after", 1).await;
    });
}

#[test]
fn demotion_of_joining_member_is_refused() {
    let mut profile = Profile::quiet(5);
    profile.snapshot_time = 5 * SECOND;
    check(profile, |cluster| async move {
        buy_many(&cluster, 0, "before", 200).await;
        cluster.slot(4).may_be_removed = true;
        change(&cluster, Action::Remove, 4).await.unwrap();
        operator::join_again(&cluster, 4);
        within(10, "it has joined", || async { cluster.node(4).is_some() }).await;
        Runtime::sleep(Duration::from_millis(100)).await;
        let result = change(&cluster, Action::Demote, 4).await;
        let is_refused =
            matches!(&result, Err(ChangeError::Refused(why)) if why.contains("joining"));
        assert!(is_refused, "{result:?}");
    });
}

/// The last member of the configuration names the former address of the leader.
#[test]
fn join_finds_moved_leader_despite_stale_hint() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.set_hanging(4, true);
        buy_many(&cluster, 0, "before", 3).await;
        cluster.isolate(1, true, true);
        operator::join_again(&cluster, 1);
        Runtime::sleep(SECOND).await;
        operator::move_node(&cluster, 0);
        buy_many(&cluster, 0, "moved", 1).await;
        within(20, "the moved member leads", || async {
            change(&cluster, Action::Transfer, 0).await.is_ok()
        })
        .await;
        cluster.reconnect(1);
        await_voter(&cluster, 1).await;
    });
}

/// The transfer has failed, and the last checkpoint waits for the disk.
#[test]
fn stopping_leader_with_hanging_disk_is_replaced() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.set_hanging(0, true);
        let stopping = cluster.clone();
        drop(cluster.scope.spawn(async move {
            let stopped = stopping.ask(0, |node| async move { node.stop().await }).await;
            panic!("the node has stopped without its disk: {stopped:?}");
        }));
        Runtime::sleep(SECOND).await;
        buy_many(&cluster, 1, "after", 1).await;
    });
}

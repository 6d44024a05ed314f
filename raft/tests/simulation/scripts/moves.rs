//! Members that move to other addresses, together with a fault.

use openraft_rt::AsyncRuntime;
use pygmy_raft::member_change::Action;

use super::{SECOND, buy, buy_many, change, changes::await_voter, check, cut, order_count, within};
use crate::{cluster::End, operator, profile::Profile, runtime::Runtime, slot::host};

#[test]
fn moved_member_finds_leader_that_joined_meanwhile() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.kill(2, End::Kill);
        cluster.join_again(1);
        await_voter(&cluster, 1).await;
        change(&cluster, Action::Transfer, 1).await.unwrap();
        cluster.slot(2).moves += 1;
        cluster.start(2);
        assert_eq!(order_count(&cluster, 2).await, 0);
    });
}

/// The last member of the configuration names the former address of the leader.
#[test]
fn join_finds_moved_leader_despite_stale_hint() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.set_hanging(4, true);
        buy_many(&cluster, 0, "before", 3).await;
        cluster.isolate(1, true, true);
        cluster.join_again(1);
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

/// The entry with its new address reaches only the member itself, and a later leader lacks it.
#[test]
fn move_is_announced_again_if_its_entry_is_lost() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.network.cut_at_membership(host(0), (1..4).map(host).collect());
        operator::move_node(&cluster, 4);
        within(10, "it has the entry", || async {
            let members = cluster.node(4).map(|node| node.members()).unwrap_or_default();
            members.iter().any(|(_, member, _)| member.peer == "node5:1")
        })
        .await;
        [0, 4].into_iter().for_each(|slot| cluster.kill(slot, End::Kill));
        buy_many(&cluster, 1, "missed", 1).await;
        (1..4).for_each(|slot| cluster.kill(slot, End::Kill));
        [1, 2, 4].into_iter().for_each(|slot| cluster.start(slot));
        buy_many(&cluster, 1, "after", 1).await;
    });
}

/// Only the member that has joined meanwhile has a log that can win an election.
#[test]
fn moved_member_reaches_unknown_member_without_leader() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.kill(4, End::Kill);
        cluster.join_again(1);
        await_voter(&cluster, 1).await;
        buy_many(&cluster, 0, "before", 1).await;
        cluster.kill(3, End::Kill);
        buy_many(&cluster, 0, "missed", 1).await;
        [0, 2].into_iter().for_each(|slot| cluster.kill(slot, End::Kill));
        cluster.slot(4).moves += 1;
        [3, 4].into_iter().for_each(|slot| cluster.start(slot));
        buy_many(&cluster, 1, "after", 1).await;
    });
}

/// The lagging member has never heard of the leader, and each has the other's former address.
#[test]
fn moved_leader_records_address_despite_lagging_member() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.kill(2, End::Kill);
        cluster.join_again(1);
        await_voter(&cluster, 1).await;
        change(&cluster, Action::Transfer, 1).await.unwrap();
        buy_many(&cluster, 1, "before", 1).await;
        [0, 3, 4].into_iter().for_each(|slot| cluster.kill(slot, End::Kill));
        // With this entry, only its log can win the next election.
        assert!(buy(&cluster, 1, "unconfirmed").await.is_none());
        cluster.kill(1, End::Kill);
        [3, 4].into_iter().for_each(|slot| cut(&cluster, 2, slot));
        for slot in [2, 1] {
            cluster.slot(slot).moves += 1;
            cluster.start(slot);
            within(10, "it has read its configuration", || async { cluster.node(slot).is_some() })
                .await;
        }
        [3, 4].into_iter().for_each(|slot| cluster.start(slot));
        within(20, "it leads", || async { cluster.leader() == Some(1) }).await;
        cluster.reconnect(2);
        assert_eq!(order_count(&cluster, 2).await, 2);
    });
}

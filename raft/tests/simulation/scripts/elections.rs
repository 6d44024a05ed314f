//! Elections and transfers in which some calls are lost, while others on the same link arrive.

use std::time::Duration;

use openraft_rt::AsyncRuntime;
use pygmy_raft::network::wire::PeerRequest::{Append, TransferLeader, Vote};

use super::{SECOND, buy, buy_many, check, order_count, within};
use crate::{cluster::End, network::Rule, profile::Profile, runtime::Runtime};

/// Lets node1 transfer its leadership, which goes to node3, and expects a sale afterwards.
fn sells_after_transfer(rule: Rule) {
    check(Profile::quiet(3), move |cluster| async move {
        cluster.network.set_rule(rule);
        cluster.ask(0, |node| async move { node.transfer_leadership().await }).await.unwrap();
        buy_many(&cluster, 0, "after the transfer", 1).await;
    });
}

/// The successor needs the vote of the other follower, which has not heard of the transfer and
/// still holds the leader's lease.
#[test]
fn transfer_overrides_lease() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.network.set_rule(|_, to, request| match request {
            TransferLeader(rpc) if to != format!("node{}", rpc.to_node_id()) => None,
            Vote(_) if to == "node1" => None,
            _ => Some(Duration::ZERO),
        });
        let term = |slot| cluster.node(slot).unwrap().status().term;
        let before = term(0);
        cluster.ask(0, |node| async move { node.transfer_leadership().await }).await.unwrap();
        within(1, "a successor", || async { cluster.leader().is_some_and(|slot| slot != 0) }).await;
        assert_eq!(term(cluster.leader().unwrap()), before + 1, "its first election succeeds");
    });
}

/// The followers answer the leader, but their own calls are lost, so neither can be elected.
#[test]
fn failed_transfer_expires() {
    sells_after_transfer(|from, _, _| (from == "node1").then_some(Duration::ZERO));
    sells_after_transfer(|from, _, request| {
        (from == "node1" && !matches!(request, TransferLeader(_))).then_some(Duration::ZERO)
    });
}

/// The voters never hear from the winner. It refuses each pre-vote before the other one grants it.
#[test]
fn refused_pre_vote_stops_no_election() {
    sells_after_transfer(|from, to, request| match (from, to, request) {
        ("node3", _, Append(..)) => None,
        ("node3", ..) | (_, "node3", _) => Some(Duration::ZERO),
        _ => Some(Duration::from_millis(20)),
    });
}

/// Only the leader has the newest entry, so the follower that returns cannot replace it.
#[test]
fn leader_resumes_when_quorum_returns() {
    check(Profile::quiet(3), |cluster| async move {
        for outage in [SECOND / 2, SECOND, 2 * SECOND, 4 * SECOND] {
            let leader = cluster.leader().unwrap();
            let followers = [(leader + 1) % 3, (leader + 2) % 3];
            followers.iter().for_each(|slot| cluster.kill(*slot, End::Kill));
            let name = format!("during {outage:?}");
            let _ = Runtime::timeout(SECOND / 10, buy(&cluster, leader, &name)).await;
            Runtime::sleep(outage).await;
            cluster.start(followers[0]);
            let returned = cluster.trace.now();
            buy_many(&cluster, leader, &format!("after {outage:?}"), 1).await;
            let waited = cluster.trace.now() - returned;
            assert!(waited < SECOND, "{waited:?} after an outage of {outage:?}");
            cluster.start(followers[1]);
            order_count(&cluster, followers[1]).await;
        }
    });
}

#[test]
fn stalled_followers_start_no_election() {
    check(Profile::quiet(3), |cluster| async move {
        let term = || cluster.node(0).unwrap().status().term;
        let before = term();
        (1..3).for_each(|slot| cluster.set_hanging(slot, true));
        assert_eq!(buy(&cluster, 0, "stalled").await, None);
        Runtime::sleep(2 * SECOND).await;
        (1..3).for_each(|slot| cluster.set_hanging(slot, false));
        buy_many(&cluster, 0, "afterwards", 1).await;
        assert_eq!(term(), before);
    });
}

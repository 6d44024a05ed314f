//! Elections and transfers in which some calls are lost, while others on the same link arrive.

use std::time::Duration;

use pygmy_raft::network::wire::PeerRequest::{Append, TransferLeader};

use super::{buy_many, check};
use crate::{network::Rule, profile::Profile};

/// Lets node1 transfer its leadership, which goes to node3, and expects a sale afterwards.
fn sells_after_transfer(rule: Rule) {
    check(Profile::quiet(3), move |cluster| async move {
        cluster.network.set_rule(rule);
        cluster.ask(0, |node| async move { node.transfer_leadership().await }).await.unwrap();
        buy_many(&cluster, 0, "after the transfer", 1).await;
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

//! Changes of members and of leadership, together with a fault.

use std::time::Duration;

use bytes::Bytes;
use openraft::{Vote, raft::TransferLeaderRequest};
use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    disk_state::DiskState,
    member::{Member, NodeId},
    member_change::{Action, ChangeError, Control, MemberChange},
    network::wire::PeerRequest,
};
use pygmy_storage::disk::{Level, codec};

use super::{SECOND, buy_many, change, check, cut, warns, within};
use crate::{
    cluster::{CLUSTER_NAME, End, SECRET, SimCluster},
    disk::{FULL_FREE_BYTES, LOW_FREE_BYTES},
    liveness,
    network::SimNode,
    operator,
    profile::Profile,
    runtime::{Runtime, Sim},
    slot::host,
};

/// Waits until a node that has joined has replaced the member with its name.
pub(super) async fn await_voter(cluster: &SimCluster, slot: usize) {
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
fn join_with_wrong_address_warns_and_can_be_corrected() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.slot(2).has_wrong_address = true;
        cluster.join_again(2);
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
        cluster.join_again(2);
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
        cluster.join_again(2);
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
        cluster.join_again(4);
        within(10, "it has joined", || async { cluster.node(4).is_some() }).await;
        Runtime::sleep(Duration::from_millis(100)).await;
        let result = change(&cluster, Action::Demote, 4).await;
        let is_refused =
            matches!(&result, Err(ChangeError::Refused(why)) if why.contains("joining"));
        assert!(is_refused, "{result:?}");
    });
}

/// The member cannot be asked whether it is still joining.
#[test]
fn demotion_of_silent_joining_member_lasts() {
    check(Profile::quiet(5), |cluster| async move {
        change(&cluster, Action::Remove, 4).await.unwrap();
        cluster.slot(4).has_wrong_address = true;
        cluster.join_again(4);
        within(10, "it has joined", || async { cluster.node(4).is_some() }).await;
        change(&cluster, Action::Demote, 4).await.unwrap();
        change(&cluster, Action::Transfer, 1).await.unwrap();
        cluster.kill(4, End::Kill);
        cluster.slot(4).has_wrong_address = false;
        cluster.start(4);
        assert!(liveness::recover(&cluster, &[4]).await);
        Runtime::sleep(5 * SECOND).await;
        let voters = cluster.node(1).unwrap().members().iter().filter(|m| m.2).count();
        assert_eq!(voters, 4);
        // It has ended its join, and an operator can still promote it.
        change(&cluster, Action::Demote, 4).await.unwrap();
        change(&cluster, Action::Promote, 4).await.unwrap();
        await_voter(&cluster, 4).await;
    });
}

#[test]
fn leader_that_cannot_archive_hands_over() {
    check(Profile::quiet(3), |cluster| async move {
        let set = |slot, has_fault| cluster.node(slot).unwrap().record_archive_fault(has_fault);
        [1, 2].into_iter().for_each(|slot| set(slot, true));
        Runtime::sleep(2 * SECOND).await;
        set(0, true);
        Runtime::sleep(5 * SECOND).await;
        assert_eq!(cluster.leader(), Some(0), "no voter is better suited");
        set(2, false);
        within(5, "the able voter leads", || async { cluster.leader() == Some(2) }).await;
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

/// A full disk takes the probe, which may use the reserve of the log.
#[test]
fn change_does_not_count_on_full_disk() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.set_free_bytes(2, Some(FULL_FREE_BYTES[1]));
        within(5, "the disk is full", || warns(&cluster, 0, "node3 is full")).await;
        let result = change(&cluster, Action::Demote, 1).await;
        let names_it = matches!(&result, Err(ChangeError::Refused(why)) if why.contains("node3"));
        assert!(names_it, "{result:?}");
        buy_many(&cluster, 0, "after", 3).await;
    });
}

/// With it, two of four voters would be full.
#[test]
fn join_waits_for_space_on_its_own_disk() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.kill(3, End::Kill);
        cluster.kill(4, End::Kill);
        for slot in [3, 4] {
            change(&cluster, Action::Remove, slot).await.unwrap();
        }
        [2, 3].into_iter().for_each(|n| cluster.set_free_bytes(n, Some(FULL_FREE_BYTES[1])));
        cluster.join_again(3);
        Runtime::sleep(5 * SECOND).await;
        buy_many(&cluster, 0, "after", 3).await;
        cluster.set_free_bytes(3, None);
        let voters = || cluster.node(0).unwrap().members().iter().filter(|m| m.2).count();
        within(10, "it is a voter", || async { voters() == 4 }).await;
    });
}

#[test]
fn hanging_member_can_be_removed_beside_full_one() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.set_free_bytes(1, Some(FULL_FREE_BYTES[1]));
        within(5, "the disk is full", || warns(&cluster, 0, "node2 is full")).await;
        cluster.set_hanging(2, true);
        change(&cluster, Action::Remove, 2).await.unwrap();
    });
}

/// The last check of its space says that the log waits for more.
#[test]
fn leader_whose_full_disk_hangs_is_replaced() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.slots().for_each(|slot| cluster.set_free_bytes(slot, Some(FULL_FREE_BYTES[1])));
        within(5, "the disks are full", || warns(&cluster, 0, "node3 is full")).await;
        let leader = cluster.leader().unwrap();
        cluster.set_hanging(leader, true);
        cluster.slots().for_each(|slot| cluster.set_free_bytes(slot, None));
        within(15, "it is reported", || warns(&cluster, leader, "does not complete writes")).await;
        buy_many(&cluster, (leader + 1) % 3, "after", 1).await;
    });
}

/// The transfer has waited for a better successor, which was removed meanwhile.
#[test]
fn transfer_skips_successor_that_was_demoted_meanwhile() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.set_free_bytes(1, Some(LOW_FREE_BYTES));
        within(5, "the disk is low", || warns(&cluster, 0, "node2 is nearly full")).await;
        cluster.set_hanging(2, true);
        let transfer = cluster.ask(0, |node| async move { node.transfer_leadership().await });
        let changes = async {
            change(&cluster, Action::Demote, 2).await.unwrap();
            change(&cluster, Action::Demote, 1).await.unwrap();
        };
        futures_util::future::join(transfer, changes).await.0.unwrap();
        buy_many(&cluster, 0, "after", 1).await;
    });
}

/// Its vote for itself is higher than that of the leader, and no member calls it any more.
#[test]
fn removed_candidate_stops() {
    check(Profile::quiet(5), |cluster| async move {
        Runtime::sleep(SECOND).await;
        let term = cluster.node(4).unwrap().status().term;
        (0..4).for_each(|slot| cluster.network.cut(host(4), host(slot)));
        send_transfer(&cluster, 4).await;
        within(1, "it campaigns", || async { cluster.node(4).unwrap().status().term > term }).await;
        let starts = cluster.slot(4).starts;
        cluster.slot(4).may_be_removed = true;
        cluster.isolate(4, true, true);
        change(&cluster, Action::Remove, 4).await.unwrap();
        cluster.reconnect(4);
        within(10, "it stops", || async { cluster.slot(4).starts > starts }).await;
    });
}

/// Tells only one member that slot 0 transfers leadership to it.
async fn send_transfer(cluster: &SimCluster, slot: usize) {
    send(cluster, slot, &transfer_request(cluster, cluster.node(slot).unwrap().id())).await;
}

/// The request with which slot 0 transfers leadership.
pub(super) fn transfer_request(cluster: &SimCluster, target: NodeId) -> PeerRequest<Sim> {
    let leader = cluster.node(0).unwrap();
    let vote = Vote::new_committed(leader.status().term, leader.id());
    PeerRequest::TransferLeader(TransferLeaderRequest::new(vote, target, None))
}

/// Lets a node serve a request in the name of slot 0.
async fn send(cluster: &SimCluster, slot: usize, request: &PeerRequest<Sim>) {
    let (header, body) = from_first_slot(&cluster.node(slot).unwrap(), request);
    cluster.ask(slot, |node| node.handle_peer(header, body)).await.unwrap().unwrap();
}

/// A call of a node in the name of slot 0.
pub(super) fn from_first_slot(node: &SimNode, request: &PeerRequest<Sim>) -> (CallHeader, Bytes) {
    let (target, level, proof) = (node.id(), Level::LATEST, SecretProof::new(CLUSTER_NAME, SECRET));
    (
        CallHeader { cluster: node.cluster(), from: 1, target, proof, level },
        codec::seal(request).into(),
    )
}

/// The leader ends between the two entries of a replacement. Another node joins at once.
#[test]
fn join_does_not_complete_interrupted_replacement() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.join_again(4);
        within(10, "it has joined", || async { cluster.node(4).is_some() }).await;
        Runtime::sleep(Duration::from_millis(100)).await;
        cluster.network.cut_at_membership(host(0), (2..4).map(host).collect());
        within(5, "the change begins", || warns(&cluster, 1, "voters are changing")).await;
        cluster.kill(0, End::Kill);
        [(2, 3), (2, 4), (3, 4)].into_iter().for_each(|(one, other)| cut(&cluster, one, other));
        within(5, "another member leads", || async { cluster.leader() == Some(1) }).await;
        let other = Member { name: "other".to_owned(), ..Member::default() };
        send(&cluster, 1, &PeerRequest::Join(other)).await;
        let has_old_id = || cluster.node(1).unwrap().members().iter().any(|(id, ..)| *id == 5);
        within(5, "the old member is removed", || async { !has_old_id() }).await;
    });
}

/// The removal of the demoted member reaches one follower, and then the leader ends.
#[test]
fn interrupted_join_frees_no_id() {
    check(Profile::quiet(5), |cluster| async move {
        change(&cluster, Action::Demote, 4).await.unwrap();
        cluster.network.cut_at_membership(host(0), (2..4).map(host).collect());
        cluster.join_again(4);
        within(10, "the removal arrives", || async {
            cluster.node(1).unwrap().members().len() < 5
        })
        .await;
        cluster.kill(0, End::Kill);
        await_voter(&cluster, 4).await;
        assert!(cluster.node(4).unwrap().id() > 5);
    });
}

/// A survey waits 1 s for a silent member. Meanwhile a change makes another one.
#[test]
fn late_survey_keeps_newer_replies() {
    check(Profile::quiet(3), |cluster| async move {
        let leader = cluster.node(0).unwrap();
        let is_full = || leader.member_health(2).is_some_and(|m| m.disk == DiskState::Full);
        cluster.network.cut(host(0), host(2));
        Runtime::sleep(3 * SECOND).await;
        cluster.set_free_bytes(1, Some(FULL_FREE_BYTES[0]));
        within(10, "a survey has ended", || async { is_full() }).await;
        Runtime::sleep(Duration::from_millis(1100)).await;
        cluster.set_free_bytes(1, None);
        cluster.network.restore_all();
        Runtime::sleep(Duration::from_millis(300)).await;
        change(&cluster, Action::Transfer, 0).await.unwrap();
        for _ in 0..20 {
            assert!(!is_full());
            Runtime::sleep(Duration::from_millis(100)).await;
        }
    });
}

/// The removed member never gets the entry that ends the change.
#[test]
fn removed_member_reports_no_pending_change() {
    check(Profile::quiet(3), |cluster| async move {
        let leader = cluster.leader().unwrap();
        let remove = MemberChange { action: Action::Remove, member: host(leader), force: true };
        let status = cluster.ask(leader, |node| async move {
            node.change_member(&remove, 9 * SECOND).await.unwrap();
            node.cluster_status().await
        });
        let status = status.await.unwrap();
        assert_eq!((status.members.len(), status.warnings), (2, Vec::new()));
    });
}

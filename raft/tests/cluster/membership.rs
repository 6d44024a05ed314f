//! Membership changes: members that join, are replaced, or restart with other data or addresses.

use std::sync::Arc;

use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    environment::Tokio,
    member::NodeId,
    member_change::{Action, MemberChange},
    network::{
        Transport,
        http::HttpTransport,
        wire::{PeerRequest, PeerResponse},
    },
    node::{ClusterStatus, Freshness, StartError},
};
use pygmy_storage::disk::{Level, MemoryVolume, codec};

use super::{
    harness::{Cluster, DEADLINE, Disk, SHORT, TestNode, eventually, refused},
    levels::await_level,
};

async fn status(cluster: &Cluster, id: NodeId) -> ClusterStatus {
    cluster.ask(id, |node| async move { node.cluster_status().await }).await
}

/// The ids of the members with a name: voters, and learners.
fn ids_of(cluster: &Cluster, name: &str) -> (Vec<NodeId>, Vec<NodeId>) {
    let members = cluster.node(cluster.running()[0]).members();
    let named = members.into_iter().filter(|(_, member, _)| member.name == name);
    let (voters, learners): (Vec<_>, Vec<_>) = named.partition(|(.., voter)| *voter);
    let ids = |members: Vec<(NodeId, _, _)>| members.into_iter().map(|(id, ..)| id).collect();
    (ids(voters), ids(learners))
}

/// Waits until a node has stopped itself, and gives its reason.
async fn stopped(cluster: &Cluster, id: NodeId) -> String {
    let stopped =
        cluster.ask(id, |node| async move { tokio::time::timeout(DEADLINE, node.stopped()).await });
    stopped.await.unwrap_or_else(|_| panic!("node {id} did not stop"))
}

#[tokio::test(flavor = "multi_thread")]
async fn join_with_name_of_running_member_is_refused() {
    let mut cluster = Cluster::started(3, 10).await;
    let leader = cluster.leader().await;
    for id in [leader, cluster.others(leader)[0]] {
        let joining = cluster.add_namesake(id).await;
        let error = refused(cluster.try_start(joining).await);
        assert!(matches!(error, StartError::NameInUse(_)), "{error}");
        assert!(error.to_string().contains(cluster.peer(id)), "{error}");
    }
    assert_eq!(cluster.node(leader).members().len(), 3);
    assert_eq!(cluster.leader().await, leader);
    cluster.all_serve().await;
}

/// Joins the cluster like a node that crashes right after the reply.
async fn join_interrupted(cluster: &Cluster, id: NodeId) -> Option<NodeId> {
    let member = cluster.slots.iter().find(|slot| slot.id == id).unwrap().member.clone();
    let header = CallHeader {
        cluster: None,
        from: 0,
        target: 0,
        proof: SecretProof::new(&cluster.name, "a secret of these tests"),
        level: Level::LATEST,
    };
    let request = codec::seal(&PeerRequest::<Tokio>::Join(member));
    let (leader, transport) = (cluster.leader().await, HttpTransport::new().unwrap());
    let reply = transport.call(cluster.peer(leader), header, request, DEADLINE).await.unwrap();
    match codec::unseal(&reply, "the reply").unwrap() {
        PeerResponse::<Tokio>::Join(Ok((_, id))) => Some(id),
        PeerResponse::Join(Err(_)) => None,
        _ => panic!("a reply of another kind"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn interrupted_joins_leave_no_members_behind() {
    let cluster = Cluster::started(3, 100).await;
    let id = cluster.others(cluster.leader().await)[0];
    let name = cluster.node(id).name().to_owned();
    cluster.crash(id).await;
    eventually("the member counts as down", || async {
        join_interrupted(&cluster, id).await.is_some()
    })
    .await;
    for _ in 0..2 {
        let learner = join_interrupted(&cluster, id).await.unwrap();
        assert_eq!(ids_of(&cluster, &name), (vec![id], vec![learner]));
    }
    cluster.set_disk(id, Disk::Memory(MemoryVolume::new()));
    cluster.adjust(id, |settings| settings.join = true);
    cluster.start(id).await;
    eventually("only the new member has the name", || async {
        let (voters, learners) = ids_of(&cluster, &name);
        voters == [cluster.node(id).id()] && learners.is_empty()
    })
    .await;
    cluster.all_serve().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_member_stops_and_serves_no_reads() {
    let mut cluster = Cluster::started(3, 100).await;
    let removed = cluster.others(cluster.leader().await)[0];
    let joining = cluster.add_namesake(removed).await;
    cluster.isolate(removed);
    cluster.start(joining).await;
    eventually("the new member has replaced the old one", || async {
        let members = cluster.node(joining).members();
        members.len() == 3 && members.iter().all(|(id, _, voter)| *voter && *id != removed)
    })
    .await;
    assert!(cluster.read(removed, Freshness::Stale(None), SHORT).await.is_ok());
    cluster.heal();
    let reason = stopped(&cluster, removed).await;
    assert!(reason.contains("no member of its cluster any more"), "{reason}");
    assert!(reason.contains("--join"), "{reason}");
    refused(cluster.read(removed, Freshness::Stale(None), SHORT).await);
    // The same after a restart with the old data, with `--join` too.
    for join in [false, true] {
        cluster.crash(removed).await;
        cluster.adjust(removed, move |settings| settings.join = join);
        cluster.start(removed).await;
        assert_eq!(stopped(&cluster, removed).await, reason);
    }
    cluster.crash(removed).await;
    cluster.buy_with_retries("after").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn member_with_old_copy_of_disk_stops() {
    let cluster = Cluster::started(3, 100).await;
    cluster.buy_many("before", 5).await;
    let leader = cluster.leader().await;
    let id = cluster.others(leader)[0];
    cluster.stop(id).await;
    let old = cluster.memory(id).fork();
    cluster.start(id).await;
    cluster.buy_many("lost", 10).await;
    cluster.assert_equal().await;
    cluster.stop(id).await;
    cluster.set_disk(id, Disk::Memory(old));
    cluster.start(id).await;
    eventually("the leader reports the lost entries", || async {
        let status = status(&cluster, leader).await;
        let (_, is_up) = status.members.iter().find(|(member, _)| member.id == id).unwrap();
        !is_up && status.warnings.iter().any(|text| text.contains("lost entries"))
    })
    .await;
    let reason = stopped(&cluster, id).await;
    assert!(reason.contains("older than what this node has acknowledged"), "{reason}");
    assert!(reason.contains("--join"), "{reason}");
    // An empty directory and `--join` bring it back.
    cluster.crash(id).await;
    cluster.set_disk(id, Disk::Memory(MemoryVolume::new()));
    cluster.adjust(id, |settings| settings.join = true);
    cluster.start(id).await;
    cluster.all_serve().await;
    eventually("the warning ends", || async { status(&cluster, leader).await.warnings.is_empty() })
        .await;
    cluster.assert_equal().await;
}

/// The index up to which a member is known to have synced committed entries, according to another
/// one.
async fn durable_index(cluster: &Cluster, of: NodeId, according_to: NodeId) -> Option<u64> {
    let header = CallHeader {
        cluster: None,
        from: of,
        target: according_to,
        proof: SecretProof::new(&cluster.name, "a secret of these tests"),
        level: Level::LATEST,
    };
    let request = codec::seal(&PeerRequest::<Tokio>::Hello);
    let (transport, address) = (HttpTransport::new().unwrap(), cluster.peer(according_to));
    let reply = transport.call(address, header, request, DEADLINE).await.unwrap();
    match codec::unseal(&reply, "the reply").unwrap() {
        PeerResponse::<Tokio>::Hello(hello) => hello.durable_index_of_caller,
        _ => panic!("a reply of another kind"),
    }
}

/// With the vote of this member, one that lacks the lost entries, too, could win the election.
#[tokio::test(flavor = "multi_thread")]
async fn member_with_old_copy_of_disk_elects_no_leader() {
    let cluster = Cluster::started(3, 100).await;
    let leader = cluster.leader().await;
    let [id, other] = cluster.others(leader)[..] else { panic!("three nodes") };
    cluster.stop(id).await;
    let old = cluster.memory(id).fork();
    cluster.start(id).await;
    let bought = cluster.buy_many("lost", 10).await;
    let last = cluster.assert_equal().await.index();
    eventually("the other member knows what this one has synced", || async {
        durable_index(&cluster, id, other).await >= Some(last)
    })
    .await;
    cluster.stop(id).await;
    cluster.crash(leader).await;

    cluster.set_disk(id, Disk::Memory(old));
    cluster.start(id).await;
    let reason = stopped(&cluster, id).await;
    assert!(reason.contains("older than what this node has acknowledged"), "{reason}");
    assert!(!cluster.node(other).is_leader());
    cluster.crash(id).await;
    cluster.start(leader).await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn changed_api_address_is_recorded_for_follower_and_leader() {
    for count in [3, 1] {
        let cluster = Cluster::started(count, 10).await;
        await_level(&cluster, Level::LATEST).await;
        cluster.stop(count).await;
        cluster.adjust(count, |settings| settings.member.api = "moved:80".to_owned());
        cluster.start(count).await;
        eventually("the membership has the new address", || async {
            cluster.node(1).members().iter().any(|(id, m, _)| *id == count && m.api == "moved:80")
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unreachable_new_address_is_reported_and_not_recorded() {
    let cluster = Cluster::started(3, 10).await;
    await_level(&cluster, Level::LATEST).await;
    cluster.stop(3).await;
    let wrong = cluster.peer(2).to_owned();
    cluster.adjust(3, move |settings| settings.member.peer = wrong.clone());
    cluster.start(3).await;
    eventually("the node reports both addresses", || async {
        let reason = format!("cannot reach it at {}", cluster.peer(2));
        let warnings = status(&cluster, 3).await.warnings;
        warnings.iter().any(|text| text.contains(&reason) && text.contains(cluster.peer(3)))
    })
    .await;
    assert_eq!(cluster.node(1).members()[2].1.peer, cluster.peer(3));
    cluster.all_serve().await;
}

/// The followers get no membership until the request has timed out, between the two entries of its
/// joint consensus.
#[tokio::test(flavor = "multi_thread")]
async fn interrupted_change_is_completed() {
    let cluster = Cluster::started(3, 10).await;
    await_level(&cluster, Level::LATEST).await;
    eventually("a demotion is interrupted", || async {
        cluster.all_serve().await;
        let leader = cluster.leader().await;
        let others = cluster.others(leader);
        cluster.drop_memberships();
        let member = others[0].to_string();
        let change = MemberChange { action: Action::Demote, member, force: true };
        let demote = |node: Arc<TestNode>| async move { node.change_member(&change, SHORT).await };
        let result = cluster.ask(leader, demote).await;
        let warnings = status(&cluster, leader).await.warnings;
        cluster.heal();
        result.is_err() && warnings.iter().any(|text| text.contains("voters are changing"))
    })
    .await;
    eventually("one member is a learner", || async {
        cluster.node(1).members().iter().any(|(.., voter)| !voter)
    })
    .await;
}

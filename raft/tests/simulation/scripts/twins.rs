//! A copy of a directory runs at another address, beside its member.

use std::sync::Arc;

use openraft_rt::AsyncRuntime;
use pygmy_raft::node::Node;
use pygmy_storage::disk::MemoryVolume;

use super::{
    Cluster, SECOND, buy_many,
    changes::{from_first_slot, transfer_request},
    check, within,
};
use crate::{
    cluster::End,
    disk::Disk,
    network::{Listener, SimNode, SimTransport},
    operator,
    profile::Profile,
    runtime::{Runtime, Sim},
    slot::host,
};

/// Starts a copy of a slot, and waits until it is refused. The network checks that it does not
/// campaign.
async fn expect_refused(cluster: &Cluster, slot: usize, volume: MemoryVolume) -> Arc<SimNode> {
    let mut settings = cluster.settings(slot);
    "twin:0".clone_into(&mut settings.member.peer);
    let (from, incarnation) = ("twin".to_owned(), "twin".to_owned());
    let transport =
        SimTransport { from, incarnation, is_old_copy: true, network: cluster.network.clone() };
    let disk = Arc::new(Disk::new(volume, Arc::default(), false));
    let node = Node::<Sim, _>::start(disk, settings, transport).await.unwrap();
    let listener = Listener { node: node.clone(), scope: cluster.scope.clone(), is_old_copy: true };
    cluster.network.listen("twin:0", listener);
    within(15, "the copy is refused", || async {
        let warnings = node.cluster_status().await.warnings;
        warnings.iter().any(|warning| warning.contains("stop one of the two"))
    })
    .await;
    Runtime::sleep(3 * SECOND).await;
    node
}

/// Returns a copy of slot 1, with all entries.
async fn copy_while_running(cluster: &Cluster) -> MemoryVolume {
    buy_many(cluster, 0, "before", 1).await;
    Runtime::sleep(SECOND).await;
    cluster.slot(1).volume.fork()
}

/// Stops all members, and returns a copy of slot 1.
async fn stop_and_copy(cluster: &Cluster) -> MemoryVolume {
    let copy = copy_while_running(cluster).await;
    cluster.slots().for_each(|slot| cluster.kill(slot, End::Kill));
    copy
}

#[test]
fn copy_does_not_campaign_beside_its_member() {
    check(Profile::quiet(5), |cluster| async move {
        let copy = stop_and_copy(&cluster).await;
        [1, 2].into_iter().for_each(|slot| cluster.start(slot));
        expect_refused(&cluster, 1, copy).await;
    });
}

#[test]
fn copy_does_not_campaign_when_leader_exits() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = copy_while_running(&cluster).await;
        expect_refused(&cluster, 1, copy).await;
        cluster.crash(0, End::Kill);
        Runtime::sleep(3 * SECOND).await;
    });
}

#[test]
fn copy_refuses_leadership_transfer() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = copy_while_running(&cluster).await;
        let copy = expect_refused(&cluster, 1, copy).await;
        let (header, body) = from_first_slot(&copy, &transfer_request(&cluster, copy.id()));
        let refusal = copy.handle_peer(header, body).await.unwrap_err();
        assert!(refusal.to_string().contains("not confirmed"), "{refusal}");
        Runtime::sleep(SECOND).await;
    });
}

#[test]
fn pending_lookup_does_not_hide_member() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = stop_and_copy(&cluster).await;
        cluster.network.delay_lookup(host(2), host(1), 5 * SECOND);
        [1, 2].into_iter().for_each(|slot| cluster.start(slot));
        expect_refused(&cluster, 1, copy).await;
    });
}

#[test]
fn copy_does_not_replace_member_whose_move_is_not_recorded() {
    check(Profile::quiet(5), |cluster| async move {
        let copy = stop_and_copy(&cluster).await;
        [1, 2].into_iter().for_each(|slot| cluster.start(slot));
        Runtime::sleep(SECOND).await;
        operator::move_node(&cluster, 1);
        Runtime::sleep(3 * SECOND).await;
        expect_refused(&cluster, 1, copy).await;
    });
}

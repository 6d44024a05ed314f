//! The actions of an operator, right and wrong: changes of members, moves, replaced disks, and old
//! copies of directories.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    log_store::LogStore,
    member::NodeId,
    member_change::{Action, MemberChange},
    network::wire::{PeerRequest, PeerResponse},
};
use pygmy_storage::{
    disk::{Level, MemoryVolume, Volume, codec},
    model::Command,
    persist::store,
};

use crate::{
    cluster::{CLUSTER_NAME, End, SECRET, SimCluster},
    runtime::{Runtime, Sim},
    slot::host,
    trace::lock,
};

/// The timeout of a change of a member.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest time until a node with an old copy has stopped.
const DETECTION_MAX: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(50);

/// Requests a change of a member at a node, with force: the cluster must refuse all unsafe ones.
pub(crate) async fn change(cluster: &SimCluster, at: usize, action: Action, slot: usize) {
    cluster.slot(slot).may_be_removed |= action == Action::Remove;
    let change = MemberChange { action, member: host(slot), force: true };
    let changed =
        cluster.ask(at, |node| async move { node.change_member(&change, CHANGE_TIMEOUT).await });
    let changed = changed.await;
    cluster.trace.event(format!("{action:?} {}: {changed:?}", host(slot)));
    cluster.trace.count(match (changed, action) {
        (Ok(Ok(())), Action::Remove | Action::Demote) => "voters removed or demoted",
        (Ok(Ok(())), Action::Control(_)) => "drains and their ends",
        (Ok(Ok(())), Action::Promote | Action::Transfer) => "promotions and chosen leaders",
        (Ok(Err(_)) | Err(_), _) => "changes refused or interrupted",
    });
}

/// Restarts a node with its data at another address.
pub(crate) fn move_node(cluster: &Arc<SimCluster>, slot: usize) {
    // The bootstrap waits for each member at its configured address.
    let can_move = cluster.node(slot).is_some() && cluster.is_formed();
    if cluster.slot(slot).is_protected || !can_move {
        return;
    }
    cluster.crash(slot, End::Kill);
    cluster.slot(slot).moves += 1;
    cluster.trace.count("moves");
    cluster.start(slot);
}

/// Restarts each of these nodes whose configuration has the address of no other one of them. After
/// several moves, the manual asks for that.
pub(crate) fn update_configurations(cluster: &Arc<SimCluster>, slots: &[usize]) {
    for &slot in slots {
        let configured = cluster.slot(slot).configured.clone();
        let is_listed = |other: usize| configured.contains(&cluster.slot(other).member(other).peer);
        if !configured.is_empty() && !slots.iter().any(|&other| other != slot && is_listed(other)) {
            cluster.trace.event(format!("{} gets the new addresses", host(slot)));
            cluster.crash(slot, End::Kill);
            cluster.start(slot);
        }
    }
}

/// Takes the right to destroy the data of a member, which one member at a time may lose. Returns
/// its node id.
fn begin_loss(cluster: &SimCluster, slot: usize) -> Option<NodeId> {
    let id = cluster.node(slot).filter(|node| node.has_recovered())?.id();
    let mut lost = lock(&cluster.lost);
    lost.is_none().then(|| *lost = Some(slot)).map(|()| id)
}

/// Loses the disk of a node, and replaces the member.
pub(crate) async fn lose_disk(cluster: Arc<SimCluster>, slot: usize) {
    if let Some(id) = begin_loss(&cluster, slot) {
        replace(&cluster, slot, id).await;
    }
}

/// Lets a node join again, and waits until a committed membership lacks its old id.
async fn replace(cluster: &Arc<SimCluster>, slot: usize, old: NodeId) {
    cluster.join_again(slot);
    loop {
        Runtime::sleep(4 * POLL).await;
        let is_replaced = cluster.ask(slot, |node| async move {
            let lacks_old = || node.members().iter().all(|(id, ..)| *id != old);
            node.has_recovered()
                && lacks_old()
                && node.write(None, Command::Tick, 10 * POLL).await.is_ok()
                && lacks_old()
        });
        if is_replaced.await == Ok(true) {
            break;
        }
    }
    cluster.trace.count("members replaced");
    *lock(&cluster.lost) = None;
}

/// Puts an older copy of a directory back, in the case that can be detected: the node reaches a
/// member, the *witness*, that knows it to have synced more. The network checks that the copy
/// neither votes, campaigns nor acknowledges.
pub(crate) async fn restore_old_copy(cluster: Arc<SimCluster>, slot: usize) {
    let Some(id) = begin_loss(&cluster, slot) else { return };
    let copy = cluster.slot(slot).volume.fork();
    Runtime::sleep(cluster.chance.millis(500, 2500)).await;
    let Some(witness) = find_witness(&cluster, slot, id, log_end(&copy)).await else {
        *lock(&cluster.lost) = None;
        return;
    };
    cluster.kill(slot, End::Kill);
    cluster.trace.event(format!("old copy of {}, witness {}", host(slot), host(witness)));
    cluster.trace.count("old copies");
    cluster.repair_disk(slot);
    cluster.set_fuse(witness, None);
    cluster.network.set_pinned(Some([host(slot), host(witness)]));
    cluster.slot(witness).is_protected = true;
    cluster.slot(slot).restore(copy);
    await_exit(&cluster, slot).await;
    // A service manager restarts the process, now without the witness.
    cluster.network.set_pinned(None);
    cluster.slot(witness).is_protected = false;
    await_exit(&cluster, slot).await;
    replace(&cluster, slot, id).await;
}

/// Starts a node with an old copy, and waits until it has stopped itself.
async fn await_exit(cluster: &Arc<SimCluster>, slot: usize) {
    let until = cluster.trace.now() + DETECTION_MAX;
    cluster.slot(slot).is_held_down = false;
    cluster.start(slot);
    while !cluster.slot(slot).is_held_down {
        if cluster.trace.now() >= until {
            return cluster.trace.violation(format!("{} runs with an old copy", host(slot)));
        }
        Runtime::sleep(POLL).await;
    }
}

/// The newest index that a copy has, in its log or in a snapshot.
fn log_end(copy: &MemoryVolume) -> Option<u64> {
    let log = LogStore::<Sim>::open(copy.fork().open_journal("log").unwrap(), 1 << 10).unwrap();
    let snapshot = store::newest_snapshot(copy).unwrap().and_then(|(_, header, _)| header.applied);
    log.last_index().max(snapshot)
}

/// A running member that every copy knows at its address, and that knows a member to have synced
/// entries after an index.
async fn find_witness(
    cluster: &SimCluster,
    slot: usize,
    id: NodeId,
    after: Option<u64>,
) -> Option<usize> {
    let first = cluster.chance.index(cluster.profile.nodes);
    for other in cluster.slots().map(|n| (first + n) % cluster.profile.nodes) {
        let is_original = cluster.slot(other).is_original();
        let is_lasting = !cluster.profile.changeable().contains(&other);
        let Some(node) = cluster.healthy_node(other) else { continue };
        if other == slot || !is_original || !is_lasting {
            continue;
        }
        let proof = SecretProof::new(CLUSTER_NAME, SECRET);
        let header = CallHeader { cluster: None, from: id, target: 0, proof, level: Level::LATEST };
        let request = Bytes::from(codec::seal(&PeerRequest::<Sim>::Hello));
        let reply = node.handle_peer(header, request).await.unwrap();
        if let PeerResponse::<Sim>::Hello(hello) = codec::unseal(&reply, "a reply").unwrap()
            && hello.durable_index_of_caller > after
        {
            return Some(other);
        }
    }
    None
}

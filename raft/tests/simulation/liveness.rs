//! Liveness: a healthy, connected majority commits and brings its laggards up to date in bounded
//! time, while the other members stay broken.

use std::{sync::Arc, time::Duration};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    disk_state::DiskState,
    member_change::{Action, Control},
    node::Freshness,
};
use pygmy_storage::model::Command;

use crate::{
    cluster::{End, SimCluster},
    disk::{FULL_FREE_BYTES, LOW_FREE_BYTES},
    network::SimNode,
    operator,
    runtime::Runtime,
    slot::host,
    trace::lock,
};

/// The longest time until healthy members work again. It covers the detection of a hanging disk,
/// an election, the back-off of a slow snapshot, and a join.
pub(crate) const RECOVERY_MAX: Duration = Duration::from_secs(30);
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
/// The longest time until a node has noticed that its disk is full.
const FULL_DISK_NOTICED: Duration = Duration::from_millis(400);
/// The longest time until all members know that a disk has space: a check and a slow survey.
const SPACE_NOTICED: Duration = Duration::from_secs(3);
const POLL: Duration = Duration::from_millis(20);

/// Repairs a majority, breaks the others for good, and expects progress: before and after an
/// operator has requested a change with force. Nearly full disks and wrong clocks stay.
pub(crate) async fn check(cluster: &Arc<SimCluster>) -> bool {
    while cluster.slots().any(|slot| cluster.slot(slot).is_protected) {
        Runtime::sleep(POLL).await;
    }
    let broken = choose_broken(cluster);
    let healthy: Vec<usize> = cluster.slots().filter(|slot| !broken.contains(slot)).collect();
    cluster.trace.event(format!("liveness of {healthy:?}"));
    cluster.network.restore_all();
    for slot in cluster.slots() {
        cluster.repair_disk(slot);
        cluster.start(slot);
    }
    operator::update_configurations(cluster, &healthy);
    drop(cluster.scope.spawn(make_space_for_snapshots(cluster.clone())));
    broken.iter().for_each(|slot| break_for_good(cluster, *slot));
    if !commit(cluster, &healthy).await || !recover(cluster, &healthy).await {
        return false;
    }
    // The cluster cannot foresee the loss of a disk, and finds a full one only by polling.
    while lock(&cluster.lost).is_some() {
        Runtime::sleep(POLL).await;
    }
    Runtime::sleep(FULL_DISK_NOTICED).await;
    // The wrong clocks may be a majority of the remaining voters.
    cluster.set_wrong_clocks(0);
    let any = || healthy[cluster.chance.index(healthy.len())];
    let actions =
        [Action::Remove, Action::Demote, Action::Transfer, Action::Control(Control::Drain)];
    operator::change(cluster, any(), actions[cluster.chance.index(actions.len())], any()).await;
    commit(cluster, &healthy).await && recover(cluster, &healthy).await
}

/// Adds space to each nearly full disk that has refused a snapshot: its member is not healthy.
async fn make_space_for_snapshots(cluster: Arc<SimCluster>) {
    loop {
        let hosts = std::mem::take(&mut *lock(&cluster.network.without_space));
        for slot in cluster.slots().filter(|slot| hosts.contains(&host(*slot))) {
            lock(&cluster.slot(slot).condition.free_bytes).take_if(|free| *free == LOW_FREE_BYTES);
        }
        Runtime::sleep(POLL).await;
    }
}

/// Slots that are a minority of the voters, together with one that has lost its data.
fn choose_broken(cluster: &SimCluster) -> Vec<usize> {
    let (profile, lost) = (&cluster.profile, *lock(&cluster.lost));
    // The bootstrap needs all members.
    let count = if cluster.is_formed() { profile.minority() - lost.iter().count() } else { 0 };
    // Of three members, the two that are always voters may be the only ones.
    let slots = match profile.changeable().len() {
        1 => profile.changeable(),
        _ => cluster.slots(),
    };
    let mut slots: Vec<usize> = slots.filter(|slot| Some(*slot) != lost).collect();
    (0..count).map(|_| slots.swap_remove(cluster.chance.index(slots.len()))).collect()
}

fn break_for_good(cluster: &SimCluster, slot: usize) {
    let way = cluster.chance.index(7);
    cluster.trace.event(format!("{} stays broken in way {way}", host(slot)));
    cluster.trace.count("members left broken");
    match way {
        0 => {
            cluster.slot(slot).is_held_down = true;
            cluster.crash(slot, End::Kill);
        }
        1..=3 => cluster.isolate(slot, way != 1, way != 2),
        4 => cluster.set_free_bytes(slot, Some(FULL_FREE_BYTES[0])),
        _ => cluster.set_hanging(slot, true),
    }
}

/// Waits until no node takes a disk for full any more, at most [`SPACE_NOTICED`].
pub(crate) async fn notice_space(cluster: &SimCluster) -> bool {
    let until = cluster.trace.now() + SPACE_NOTICED;
    let sees_full_disk = |node: Arc<SimNode>| {
        let mut health = node.members().into_iter().filter_map(|(id, ..)| node.member_health(id));
        health.any(|member| member.disk == DiskState::Full)
    };
    while cluster.slots().filter_map(|slot| cluster.node(slot)).any(sees_full_disk) {
        if !cluster.trace.is_before(until) {
            cluster.trace.violation("a repaired disk still counts as full");
            return false;
        }
        Runtime::sleep(POLL).await;
    }
    true
}

/// Waits until one of these nodes confirms a write, at most [`RECOVERY_MAX`].
pub(crate) async fn commit(cluster: &SimCluster, slots: &[usize]) -> bool {
    let until = cluster.trace.now() + RECOVERY_MAX;
    for slot in slots.iter().cycle() {
        let written = cluster.ask(*slot, |node| async move {
            node.write(None, Command::Tick, ATTEMPT_TIMEOUT).await.map(drop)
        });
        match written.await {
            Ok(Ok(())) => return true,
            failure if !cluster.trace.is_before(until) => {
                let nodes = cluster.describe();
                cluster.trace.violation(format!("{slots:?} do not commit: {failure:?}; {nodes}"));
                break;
            }
            _ => Runtime::sleep(POLL).await,
        }
    }
    false
}

/// Waits until each of these nodes answers a linearizable read, at most [`RECOVERY_MAX`].
pub(crate) async fn recover(cluster: &SimCluster, slots: &[usize]) -> bool {
    let until = cluster.trace.now() + RECOVERY_MAX;
    for slot in slots {
        loop {
            let read = cluster.ask(*slot, |node| async move {
                node.read(Freshness::Linearizable, ATTEMPT_TIMEOUT).await.map(|view| view.index())
            });
            match read.await {
                Ok(Ok(index)) => {
                    cluster.trace.event(format!("{slot} has recovered at {index}"));
                    break;
                }
                failure if !cluster.trace.is_before(until) => {
                    let nodes = cluster.describe();
                    cluster
                        .trace
                        .violation(format!("{slot} does not recover: {failure:?}; {nodes}"));
                    return false;
                }
                _ => Runtime::sleep(POLL).await,
            }
        }
    }
    true
}

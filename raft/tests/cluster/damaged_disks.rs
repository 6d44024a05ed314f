//! Lost, damaged and failing disks: the state is rebuilt, or the node stops or refuses to start,
//! with the reason.

use std::{io::ErrorKind, sync::Arc};

use pygmy_raft::{member::NodeId, node::StartError, offline_backup};
use pygmy_storage::{
    disk::{Engine, Key, MemoryVolume, Volume, read_file, write_file},
    model::{BatchOrder, CancelOrder, Command, KeyClaim, Outcome, PlaceOrders},
    persist::{snapshot, store},
    state::packed_chunks,
};

use super::harness::{Cluster, DEADLINE, Disk, eventually, purchase, refused};

#[tokio::test(flavor = "multi_thread")]
async fn empty_disk_is_refused_without_join() {
    let cluster = Cluster::started(3, 1000).await;
    let bought = cluster.buy_many("before", 80).await;
    let lost = 3;
    cluster.crash(lost).await;
    cluster.set_disk(lost, Disk::Memory(MemoryVolume::new()));

    let error = refused(cluster.try_start(lost).await);
    assert!(matches!(error, StartError::DataGone { .. }), "{error}");
    // The data may also be in another directory, and then the node must not join.
    for text in ["memory has no data", "data_dir", "--join"] {
        assert!(error.to_string().contains(text), "{error}");
    }

    cluster.set_disk(lost, Disk::Memory(MemoryVolume::new()));
    cluster.adjust(lost, |settings| settings.join = true);
    cluster.start(lost).await;
    eventually("the new member has replaced the old one as a voter", || async {
        let new = cluster.node(lost).id();
        let expected = [(1, true), (2, true), (new, true)];
        new > 3
            && [1, 2, lost].iter().all(|slot| {
                let members = cluster.node(*slot).members();
                members.iter().map(|(id, _, voter)| (*id, *voter)).eq(expected)
            })
    })
    .await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;

    // The new member counts for the majority.
    cluster.crash(1).await;
    cluster.buy_with_retries("with the new one").await;
    // After a restart it keeps its id, although its settings still say `join`.
    let id = cluster.node(lost).id();
    cluster.start(1).await;
    cluster.crash(lost).await;
    cluster.start(lost).await;
    assert_eq!(cluster.node(lost).id(), id);
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

/// Flips a bit of the newest record of a family, behind the engine's back.
fn damage(volume: &MemoryVolume, engine: &str, family: Key) {
    let engine = volume.engine(engine).unwrap();
    let (key, mut value) = engine.scan(&family.family()).next_back().unwrap().unwrap();
    let middle = value.len() / 2;
    value[middle] ^= 4;
    engine.corrupt(&key, value);
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_log_is_refused_with_instructions() {
    let cluster = Cluster::started(3, 1000).await;
    let mut bought = cluster.buy_many("before", 10).await;
    cluster.crash(2).await;
    damage(&cluster.memory(2), "log", Key::LogEntries(0));
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::LogDamaged { .. }), "{error}");
    let text = error.to_string();
    assert!(text.contains("--join") && text.contains("log"), "{text}");
    assert!(text.contains("backup --data"), "{text}");
    // The others continue, and the node joins again as the message says.
    bought.extend(cluster.buy_many("meanwhile", 10).await);
    cluster.set_disk(2, Disk::Memory(MemoryVolume::new()));
    cluster.adjust(2, |settings| settings.join = true);
    cluster.start(2).await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_vote_is_refused() {
    let cluster = Cluster::started(3, 10).await;
    cluster.crash(2).await;
    damage(&cluster.memory(2), "log", Key::LogVote);
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::LogDamaged { .. }), "{error}");
}

fn state_engine(volume: &MemoryVolume) -> String {
    let engines = volume.engines().unwrap();
    engines.into_iter().find(|name| name.starts_with("state-")).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_state_is_rebuilt() {
    let cluster = Cluster::started(3, 1000).await;
    let mut bought = cluster.buy_many("before", 120).await;
    cluster.assert_bought(&bought).await;
    for (id, family) in [(1, Key::Meta), (2, Key::ItemPage(0)), (3, Key::Orders(0))] {
        eventually("the node has a checkpoint", || async {
            cluster.node(id).read_views().checkpointed() > 20
        })
        .await;
        cluster.crash(id).await;
        let volume = cluster.memory(id);
        let damaged = state_engine(&volume);
        damage(&volume, &damaged, family);
        cluster.start(id).await;
        cluster.all_serve().await;
        bought.extend(cluster.buy_many(&format!("after {id}"), 1).await);
        eventually("the damaged state is deleted", || async { state_engine(&volume) != damaged })
            .await;
        cluster.assert_bought(&bought).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_state_is_refused_after_purge() {
    let cluster = Cluster::started(3, 1000).await;
    let bought = cluster.buy_many("before", 120).await;
    eventually("the log is purged", || async { cluster.node(2).status().purged_index > Some(0) })
        .await;
    cluster.crash(2).await;
    let volume = cluster.memory(2);
    let damaged = state_engine(&volume);
    damage(&volume, &damaged, Key::Meta);
    for name in volume.files().unwrap() {
        if name.starts_with("snapshot-") {
            volume.corrupt_file(&name, b"not a snapshot".to_vec());
        }
    }
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::StateLost { .. }), "{error}");
    assert!(error.to_string().contains("--join"), "{error}");
    assert_eq!(state_engine(&volume), damaged, "it has no replacement");
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_write_of_received_snapshot_stops_member() {
    let cluster = Cluster::started(3, 1000).await;
    let (failing, bought) = cluster.isolate_until_purge().await;
    let volume = cluster.memory(failing);
    volume.fail_new_data(Some(ErrorKind::Other));
    cluster.heal();
    let stopped = cluster.ask(failing, |node| async move { node.stopped().await });
    let reason = tokio::time::timeout(DEADLINE, stopped).await.expect("it stops");
    assert!(reason.contains("writing an incoming snapshot"), "{reason}");

    cluster.crash(failing).await;
    volume.fail_new_data(None);
    cluster.start(failing).await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn disk_of_another_member_is_refused() {
    let cluster = Cluster::started(3, 10).await;
    cluster.crash(1).await;
    cluster.crash(2).await;
    cluster.set_disk(2, Disk::Memory(cluster.memory(1)));
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::OtherNode { .. }), "{error}");
}

/// The ways to lose a snapshot.
#[derive(Debug, Clone, Copy)]
enum SnapshotFault {
    Middle,
    Header,
    Missing,
}

fn damage_snapshot(volume: &MemoryVolume, fault: SnapshotFault) {
    let (name, ..) = store::newest_snapshot(volume).unwrap().unwrap();
    let mut bytes = read_file(volume, &name).unwrap().unwrap();
    let at = match fault {
        SnapshotFault::Middle => bytes.len() * 3 / 4,
        SnapshotFault::Header => 20,
        SnapshotFault::Missing => return volume.remove_file(&name).unwrap(),
    };
    bytes[at] ^= 1;
    volume.corrupt_file(&name, bytes);
}

fn has_intact_snapshot(volume: &MemoryVolume) -> bool {
    let newest = store::newest_snapshot(volume).unwrap();
    let file = newest.and_then(|(name, ..)| volume.open_file(&name).ok());
    file.is_some_and(|(mut file, _)| snapshot::verify(&mut file).is_ok())
}

async fn await_warning(cluster: &Cluster, id: NodeId, text: &str) {
    eventually(&format!("node {id} warns: {text}"), || async {
        let status = cluster.ask(id, |node| async move { node.cluster_status().await }).await;
        status.warnings.iter().any(|warning| warning.contains(text))
    })
    .await;
}

/// Waits until no snapshot is due any more, so that none replaces a damaged one.
async fn await_last_snapshot(cluster: &Cluster, id: NodeId) {
    for round in 0.. {
        let status = cluster.node(id).status();
        if status.snapshot_index.is_some_and(|index| Some(index + 25) > status.applied_index) {
            return;
        }
        // Enough for the next snapshot, and a few more, so that each round ends at another distance
        // from it. Then a pause: under steady orders, a slow build would never be close to the end.
        cluster.buy_many(&format!("filler {id} {round}"), 57).await;
        eventually("a snapshot is built", || async {
            cluster.node(id).status().snapshot_index > status.snapshot_index
        })
        .await;
    }
}

async fn leader_rebuilds_snapshot(fault: SnapshotFault) {
    let cluster = Cluster::started(3, 100_000).await;
    let (lagging, bought) = cluster.isolate_until_purge().await;
    cluster.crash(lagging).await;
    let leader = cluster.leader().await;
    await_last_snapshot(&cluster, leader).await;
    damage_snapshot(&cluster.memory(leader), fault);
    cluster.heal();
    cluster.start(lagging).await;
    await_warning(&cluster, leader, "rebuilds it from its state").await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
    assert!(has_intact_snapshot(&cluster.memory(leader)));
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_rebuilds_damaged_snapshot() {
    leader_rebuilds_snapshot(SnapshotFault::Middle).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_rebuilds_snapshot_with_damaged_header() {
    leader_rebuilds_snapshot(SnapshotFault::Header).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_rebuilds_missing_snapshot() {
    leader_rebuilds_snapshot(SnapshotFault::Missing).await;
}

/// Without checkpoints the snapshot is newer than the stored state, so a start would install it.
#[tokio::test(flavor = "multi_thread")]
async fn damaged_snapshot_is_rebuilt_after_start() {
    let cluster = Cluster::stopped(1).await;
    cluster.start_all().await;
    cluster.put_item(100_000).await;
    cluster.stop(1).await;
    cluster.adjust(1, |settings| {
        settings.checkpoint.entries = u64::MAX;
        settings.checkpoint.interval = DEADLINE * 100;
    });
    cluster.start_all().await;
    let bought = cluster.buy_many("before", 50).await;
    await_last_snapshot(&cluster, 1).await;
    cluster.crash(1).await;
    let volume = cluster.memory(1);
    damage_snapshot(&volume, SnapshotFault::Middle);
    cluster.start_all().await;
    eventually("the snapshot is rebuilt", || async { has_intact_snapshot(&volume) }).await;
    cluster.assert_bought(&bought).await;
}

/// A cluster in which order 1, with the key `first`, has left the memory of all nodes.
async fn with_packed_orders(nodes: u64, snapshot_entries: u64) -> Cluster {
    let cluster = Cluster::stopped(nodes).await;
    for id in cluster.ids() {
        cluster.adjust(id, move |settings| settings.snapshot_entries = snapshot_entries);
    }
    cluster.start_all().await;
    cluster.put_item(100_000).await;
    assert_eq!(cluster.buy_with_retries("first").await, 1);
    while cluster.node(1).view().state.order_count() < 5200 {
        let Command::PlaceOrder(order) = purchase("one of many") else { unreachable!() };
        let orders = vec![BatchOrder { key: None, order }; 100];
        // After an election the loop sends another batch.
        drop(cluster.write(1, None, Command::PlaceOrders(PlaceOrders { orders }), DEADLINE).await);
    }
    for id in cluster.ids() {
        eventually("the first chunk has left memory", || async {
            packed_chunks(&cluster.node(id).view().state).any(|key| key == Key::Orders(0))
        })
        .await;
    }
    cluster
}

fn damage_first_orders(volume: &MemoryVolume) {
    let engine = volume.engine(&state_engine(volume)).unwrap();
    engine.corrupt(&Key::Orders(0).encode(0), vec![1; 40]);
}

/// Waits until a node has replaced this state database, and can read its first order.
async fn await_rebuild(cluster: &Cluster, id: NodeId, damaged: &str) {
    eventually("the state is rebuilt", || async {
        !cluster.memory(id).engines().unwrap().iter().any(|name| name == damaged)
            && cluster.node(id).view().history.damage().is_none()
            && cluster.node(id).view().order(1).is_ok()
    })
    .await;
    assert_eq!(cluster.assert_equal().await.order(1).unwrap().unwrap().id, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn scrub_finds_damaged_history_and_rebuilds() {
    // From a snapshot, and from the log alone.
    for snapshot_entries in [20, 100_000] {
        let cluster = with_packed_orders(1, snapshot_entries).await;
        cluster.stop(1).await;
        let damaged = state_engine(&cluster.memory(1));
        damage_first_orders(&cluster.memory(1));
        cluster.start_all().await;
        await_warning(&cluster, 1, "node1 rebuilds it").await;
        let bought = cluster.buy_many("despite the damage", 30).await;
        await_rebuild(&cluster, 1, &damaged).await;
        cluster.crash(1).await;
        cluster.start_all().await;
        let view = cluster.assert_equal().await;
        assert_eq!((view.history.damage(), view.order(1).unwrap().unwrap().id), (None, 1));
        assert_eq!(bought.values().max(), Some(&view.state.order_count()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn start_rebuilds_marked_history() {
    for snapshot_entries in [20, 100_000] {
        let cluster = with_packed_orders(1, snapshot_entries).await;
        cluster.stop(1).await;
        let (volume, damaged) = (cluster.memory(1), state_engine(&cluster.memory(1)));
        damage_first_orders(&volume);
        write_file(&volume, &format!("damaged-{damaged}"), b"").unwrap();
        cluster.start(1).await;
        assert_ne!(state_engine(&volume), damaged);
        await_rebuild(&cluster, 1, &damaged).await;
    }
}

/// The third member is down, so the store sells only while the damaged one runs.
#[tokio::test(flavor = "multi_thread")]
async fn change_of_damaged_order_stops_no_member() {
    let cluster = with_packed_orders(3, 20).await;
    let leader = cluster.leader().await;
    let [down, follower] = cluster.others(leader)[..] else { unreachable!() };
    let cancel = CancelOrder::of(&cluster.node(down).view().order(1).unwrap().unwrap(), None);
    cluster.crash(down).await;
    let damaged = state_engine(&cluster.memory(follower));
    damage_first_orders(&cluster.memory(follower));
    let command = Command::CancelOrder(cancel);
    let key = Some(KeyClaim::new("cancel", &command));
    eventually("the order is cancelled", || async {
        let reply = cluster.write(leader, key, command.clone(), DEADLINE).await;
        reply.is_ok_and(|reply| !matches!(reply.applied.outcome, Outcome::Rejected(_)))
    })
    .await;
    cluster.buy_many("afterwards", 5).await;
    await_rebuild(&cluster, follower, &damaged).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_history_stays_without_snapshot() {
    let cluster = with_packed_orders(1, 20).await;
    eventually("the log is purged", || async { cluster.node(1).status().purged_index > Some(0) })
        .await;
    cluster.stop(1).await;
    damage_first_orders(&cluster.memory(1));
    damage_snapshot(&cluster.memory(1), SnapshotFault::Missing);
    for start in ["unmarked", "marked"] {
        cluster.start_all().await;
        await_warning(&cluster, 1, "--join").await;
        cluster.buy_with_retries(start).await;
        cluster.stop(1).await;
    }
    // The damage makes checkpoints fail, too.
    cluster.start_all().await;
    let volume = cluster.memory(1);
    volume.engine(&state_engine(&volume)).unwrap().fail_next_syncs(u64::MAX);
    cluster.buy_many("without checkpoints", 200).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_with_unreadable_order_transfers_leadership() {
    let cluster = with_packed_orders(3, 100_000).await;
    let leader = cluster.leader().await;
    damage_first_orders(&cluster.memory(leader));
    assert_eq!(cluster.buy_with_retries("first").await, 1);
    cluster.buy_with_retries("afterwards").await;
    cluster.all_serve().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn offline_backup_rebuilds_damaged_history() {
    for snapshot_entries in [20, 100_000] {
        let cluster = with_packed_orders(1, snapshot_entries).await;
        cluster.stop(1).await;
        let export = |volume: MemoryVolume| {
            let (volume, mut backup): (Arc<dyn Volume>, _) = (Arc::new(volume), Vec::new());
            offline_backup::export(&volume, &mut backup).unwrap();
            snapshot::verify(&mut &backup[..]).unwrap()
        };
        let (intact, damaged) = (cluster.memory(1).fork(), cluster.memory(1).fork());
        damage_first_orders(&damaged);
        assert_eq!(export(damaged), export(intact));
    }
}

/// Damages an entry that has left the cache of the log.
fn damage_old_entry(volume: &MemoryVolume) {
    let log = volume.engine("log").unwrap();
    let (key, _) = log.scan(&Key::LogEntries(0).family()).nth(5).unwrap().unwrap();
    log.corrupt(&key, vec![1; 40]);
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_history_stays_with_damaged_log() {
    let cluster = with_packed_orders(1, 100_000).await;
    cluster.stop(1).await;
    cluster.adjust(1, |settings| {
        (settings.snapshot_entries, settings.log_cache_bytes) = (100_000, 1024)
    });
    cluster.start_all().await;
    let (volume, state) = (cluster.memory(1), state_engine(&cluster.memory(1)));
    damage_old_entry(&volume);
    damage_first_orders(&volume);
    cluster.node(1).view().order(1).unwrap_err();
    await_warning(&cluster, 1, "export the items").await;
    cluster.buy_many("despite the damage", 30).await;
    assert_eq!(state_engine(&volume), state);
    assert_eq!(cluster.node(1).view().order(2000).unwrap().unwrap().id, 2000);
}

#[tokio::test(flavor = "multi_thread")]
async fn purge_deletes_damaged_entry() {
    let cluster = Cluster::started(1, 1000).await;
    let mut bought = cluster.buy_many("before", 10).await;
    damage_old_entry(&cluster.memory(1));
    bought.extend(cluster.buy_many("afterwards", 120).await);
    eventually("the log is purged", || async { cluster.node(1).status().purged_index > Some(20) })
        .await;
    cluster.stop(1).await;
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn running_node_repairs_each_record_of_log() {
    let cluster = Cluster::started(1, 1000).await;
    let bought = cluster.buy_many("before", 10).await;
    let is_intact =
        || cluster.ask(1, |node| async move { node.check_log().await.mismatches.is_empty() });
    for family in [Key::LogEntries(0), Key::LogVote, Key::LogPurged, Key::LogCommitted] {
        damage(&cluster.memory(1), "log", family);
        eventually("the log is repaired", is_intact).await;
    }
    cluster.stop(1).await;
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn shutdown_waits_for_repair_of_log() {
    let cluster = Cluster::started(1, 1000).await;
    let bought = cluster.buy_many("before", 10).await;
    damage_old_entry(&cluster.memory(1));
    cluster.ask(1, |node| async move { node.check_log().await }).await;
    cluster.stop(1).await;
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
}

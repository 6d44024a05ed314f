//! Lost, damaged and failing disks: the state is rebuilt, or the node stops or refuses to start,
//! with the reason.

use std::io::ErrorKind;

use pygmy_raft::node::StartError;
use pygmy_storage::{
    engine::Engine,
    key::Key,
    volume::{MemoryVolume, Volume},
};

use crate::harness::{Cluster, DEADLINE, Disk, eventually, refused};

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
    let bought = cluster.buy_many("before", 120).await;
    cluster.assert_bought(&bought).await;
    for (id, family) in [(1, Key::Meta), (2, Key::ItemPage(0)), (3, Key::Orders(0))] {
        eventually("the node has a checkpoint", || async {
            cluster.node(id).read_views().checkpointed() > 20
        })
        .await;
        cluster.crash(id).await;
        let volume = cluster.memory(id);
        damage(&volume, &state_engine(&volume), family);
        cluster.start(id).await;
        cluster.all_serve().await;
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
    damage(&volume, &state_engine(&volume), Key::Meta);
    for name in volume.files().unwrap() {
        if name.starts_with("snapshot-") {
            volume.corrupt_file(&name, b"not a snapshot".to_vec());
        }
    }
    let error = refused(cluster.try_start(2).await);
    assert!(matches!(error, StartError::StateLost { .. }), "{error}");
    assert!(error.to_string().contains("--join"), "{error}");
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

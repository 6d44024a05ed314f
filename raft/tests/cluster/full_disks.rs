//! Full disks, and the limit of the log in bytes.

use std::{io::ErrorKind, time::Duration};

use pygmy_raft::{disk_state::DiskState, member::NodeId, node::Freshness, proposal::WriteError};
use pygmy_storage::{
    disk::Space,
    model::{Command, Precondition, PutItem},
    persist::store::build_snapshot,
};

use super::harness::{Cluster, DEADLINE, eventually};

pub(super) const MB: u64 = 1 << 20;

pub(super) fn set_free(cluster: &Cluster, ids: &[NodeId], free_bytes: u64) {
    for id in ids {
        cluster.memory(*id).set_space(Some(Space { free_bytes, total_bytes: 1000 * MB }));
    }
}

async fn await_disk_state(cluster: &Cluster, ids: &[NodeId], state: DiskState) {
    eventually(&format!("the disk state of nodes {ids:?} is {state:?}"), || async {
        ids.iter().all(|id| cluster.node(*id).disk_state() == state)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_disks_refuse_only_writes() {
    let cluster = Cluster::started(3, 1000).await;
    let mut bought = cluster.buy_many("before", 30).await;
    let ids = cluster.ids();
    for cycle in 0..3 {
        set_free(&cluster, &ids, MB);
        await_disk_state(&cluster, &ids, DiskState::Full).await;
        for id in &ids {
            let refused = cluster.buy(*id, &format!("refused-{cycle}-{id}"), DEADLINE).await;
            let error = refused.unwrap_err();
            assert!(matches!(error, WriteError::DiskFull(_)) && error.not_applied(), "{error}");
            cluster.read(*id, Freshness::Linearizable, DEADLINE).await.unwrap();
        }
        eventually("the status names all full disks", || async {
            let status = cluster.ask(1, |node| async move { node.cluster_status().await }).await;
            let full = status.warnings.iter().filter(|text| text.contains(" is full: "));
            full.count() == ids.len()
        })
        .await;
        // Elections still work, and the new leader serves reads.
        let leader = cluster.leader().await;
        cluster.crash(leader).await;
        cluster.leader().await;
        cluster.all_serve().await;
        cluster.start(leader).await;
        cluster.all_serve().await;

        set_free(&cluster, &ids, 500 * MB);
        await_disk_state(&cluster, &ids, DiskState::Enough).await;
        bought.extend(cluster.buy_many(&format!("after-{cycle}"), 10).await);
    }
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_with_little_space_transfers_leadership() {
    let cluster = Cluster::started(3, 1000).await;
    let leader = cluster.leader().await;
    let others = cluster.others(leader);
    set_free(&cluster, &[leader, others[0]], 50 * MB);
    eventually("the member with the most space leads", || async {
        cluster.node(others[0]).leader_id() == Some(others[1])
    })
    .await;
    // One full disk of three does not prevent writes.
    set_free(&cluster, &[leader], 0);
    await_disk_state(&cluster, &[leader], DiskState::Full).await;
    for id in cluster.ids() {
        cluster.buy(id, &format!("through-{id}"), DEADLINE).await.unwrap();
    }
    // With two full disks there is no majority, although the leader has space.
    set_free(&cluster, &[others[0]], 0);
    eventually("the leader refuses writes", || async {
        matches!(cluster.buy(others[1], "refused", DEADLINE).await, Err(WriteError::DiskFull(_)))
    })
    .await;
    assert_eq!(cluster.node(others[1]).disk_state(), DiskState::Enough);
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_with_full_log_refuses_only_entries() {
    let cluster = Cluster::started(3, 1000).await;
    let leader = cluster.leader().await;
    let full = cluster.others(leader)[0];
    let log = cluster.memory(full).engine("log").unwrap();
    log.set_free_bytes(Some(1000));
    await_disk_state(&cluster, &[full], DiskState::Full).await;
    let applied = cluster.node(full).view().index();
    let bought = cluster.buy_many("without it", 20).await;
    assert!(cluster.node(full).view().index() <= applied + 1, "it accepted entries");
    assert_eq!(cluster.node(full).leader_id(), Some(leader), "it accepts heartbeats");
    log.set_free_bytes(None);
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn checkpoint_without_space_is_postponed() {
    let cluster = Cluster::started(1, 1000).await;
    let mut bought = cluster.buy_many("before", 30).await;
    let volume = cluster.memory(1);
    let state = volume.engine("state-0000000001").unwrap();
    state.set_free_bytes(Some(0));
    // A checkpoint that began before may still be written.
    bought.extend(cluster.buy_many("full", 30).await);
    let checkpointed = cluster.node(1).read_views().checkpointed();
    bought.extend(cluster.buy_many("more", 60).await);
    assert!(cluster.node(1).read_views().checkpointed() <= checkpointed + 30);
    state.set_free_bytes(None);
    eventually("the checkpoint is written", || async {
        cluster.node(1).read_views().checkpointed() > cluster.node(1).view().index()
    })
    .await;
    cluster.crash(1).await;
    volume.power_cut(|_| 0);
    cluster.start(1).await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

/// Without space for checkpoints, a snapshot can be newer than the last one. The log leads to it.
#[tokio::test(flavor = "multi_thread")]
async fn start_needs_no_space_for_own_snapshot() {
    let cluster = Cluster::started(1, 1000).await;
    let volume = cluster.memory(1);
    let checkpointed = || cluster.node(1).read_views().checkpointed();
    eventually("a checkpoint exists", || async { checkpointed() > 0 }).await;
    volume.engine("state-0000000001").unwrap().set_free_bytes(Some(0));
    let bought = cluster.buy_many("full", 100).await;
    eventually("a snapshot is newer than the checkpoint", || async {
        cluster.node(1).status().snapshot_index >= Some(checkpointed())
    })
    .await;
    cluster.crash(1).await;

    volume.fail_new_data(Some(ErrorKind::StorageFull));
    tokio::time::timeout(DEADLINE, cluster.start(1)).await.expect("it starts without space");
    cluster.all_serve().await;
    volume.fail_new_data(None);
    volume.engine("state-0000000001").unwrap().set_free_bytes(None);
    cluster.assert_bought(&bought).await;
}

/// The member has received a snapshot, and was killed before it installed it.
#[tokio::test(flavor = "multi_thread")]
async fn start_waits_for_space_to_install_snapshot() {
    let cluster = Cluster::started(3, 1000).await;
    let (lagging, bought) = cluster.isolate_until_purge().await;
    cluster.crash(lagging).await;
    cluster.heal();
    let volume = cluster.memory(lagging);
    let view = cluster.node(cluster.leader().await).view();
    build_snapshot(&volume, &view, &mut || ()).unwrap();

    volume.fail_new_data(Some(ErrorKind::StorageFull));
    let free_space = async {
        eventually("the install is tried again", || async { volume.new_data_errors() >= 2 }).await;
        volume.fail_new_data(None);
    };
    tokio::join!(cluster.start(lagging), free_space);
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_without_space_refuses_snapshot() {
    let cluster = Cluster::started(3, 1000).await;
    let (lagging, bought) = cluster.isolate_until_purge().await;
    let volume = cluster.memory(lagging);
    volume.fail_new_data(Some(ErrorKind::StorageFull));
    cluster.heal();
    eventually("it is sent again", || async { volume.new_data_errors() >= 2 }).await;
    volume.fail_new_data(None);
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn log_is_bounded_in_bytes() {
    const LIMIT: u64 = 4 * MB;
    let cluster = Cluster::stopped(1).await;
    cluster.adjust(1, |settings| {
        settings.snapshot_entries = 1_000_000;
        settings.keep_log_entries = 1_000_000;
        settings.log_limit_bytes = LIMIT;
        settings.checkpoint.interval = Duration::from_millis(50);
    });
    cluster.start_all().await;
    for n in 0..100 {
        let command = Command::PutItem(PutItem {
            id: 1,
            title: format!("{n}").repeat(100 << 10),
            topic: "tests".to_owned(),
            price_cents: 100,
            stock: None,
            precondition: Precondition::None,
            ..PutItem::default()
        });
        cluster.write(1, None, command, DEADLINE).await.unwrap();
    }
    eventually("the log takes less than its limit", || async {
        // The engine frees deleted records with the next sync.
        cluster.put_item(1000).await;
        cluster.node(1).log_stats().disk_bytes < LIMIT
    })
    .await;
    cluster.crash(1).await;
    cluster.start(1).await;
    cluster.all_serve().await;
}

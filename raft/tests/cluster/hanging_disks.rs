//! Disks that do not complete writes.

use std::{sync::Arc, time::Duration};

use pygmy_raft::{
    credentials::{CallHeader, SecretProof},
    environment::Tokio,
    network::wire::{PeerRequest, SnapshotChunk},
    proposal::WriteError,
    read_view::decode_raft,
    types::alias::{SnapshotMeta, Vote},
};
use pygmy_storage::{
    disk::{Level, MemoryEngine, codec},
    model::{Command, Precondition, PutItem},
    persist::snapshot,
};

use super::harness::{Cluster, DEADLINE, ITEM, SHORT, eventually};

const MB: usize = 1 << 20;

/// The number of entries with 1 MiB of data that are too many while the disk hangs: the cache holds
/// 1 MiB, and 64 MiB may be unwritten.
const TOO_MANY: usize = 65;

/// A running cluster whose leader changes only by a transfer.
async fn started(count: u64) -> Cluster {
    let cluster = Cluster::stopped(count).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| {
            settings.log_cache_bytes = MB;
            // A purge of the log would wait for the disk and block the Raft core.
            settings.snapshot_entries = 1_000_000;
            // The machine may be busy.
            settings.timing.election_min = Duration::from_secs(2);
            settings.timing.election_max = Duration::from_secs(4);
        });
    }
    cluster.start_all().await;
    cluster.put_item(1000).await;
    cluster
}

/// The engine of a node's log.
fn log(cluster: &Cluster, id: u64) -> Arc<MemoryEngine> {
    cluster.memory(id).engine("log").unwrap()
}

/// A command of 1 MiB that is refused, so that only the log grows.
fn large_command() -> Command {
    Command::PutItem(PutItem {
        id: ITEM,
        title: "x".repeat(MB),
        precondition: Precondition::Absent,
        ..PutItem::default()
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_with_hanging_disk_transfers_leadership() {
    let cluster = started(3).await;
    let mut bought = cluster.buy_many("before", 10).await;
    let leader = cluster.leader().await;
    log(&cluster, leader).hang_syncs(true);
    // The other members commit these entries. A late one may have no outcome, because the leader
    // changes.
    for _ in 0..TOO_MANY {
        drop(cluster.write(leader, None, large_command(), SHORT).await);
    }
    cluster.leader_among(&cluster.others(leader)).await;
    let refused = cluster.buy(leader, "refused", SHORT).await.unwrap_err();
    assert_eq!(refused, WriteError::Overloaded);
    bought.extend(cluster.buy_many("without it", 10).await);

    log(&cluster, leader).hang_syncs(false);
    cluster.all_serve().await;
    cluster.buy(leader, "after", DEADLINE).await.unwrap();
    cluster.assert_bought(&bought).await;
}

/// The other members commit the few writes, so only their duration shows that the disk hangs.
#[tokio::test(flavor = "multi_thread")]
async fn leader_with_hanging_disk_and_little_load_transfers_leadership() {
    let cluster = started(3).await;
    let leader = cluster.leader().await;
    log(&cluster, leader).hang_syncs(true);
    let mut bought = cluster.buy_many("meanwhile", 3).await;
    cluster.leader_among(&cluster.others(leader)).await;
    let status = cluster.ask(leader, |node| async move { node.cluster_status().await }).await;
    assert!(status.warnings.iter().any(|text| text.contains("does not complete writes")));
    let refused = cluster.buy(leader, "refused", SHORT).await.unwrap_err();
    assert!(refused.not_applied(), "{refused}");

    log(&cluster, leader).hang_syncs(false);
    cluster.all_serve().await;
    bought.extend(cluster.buy_many("after", 3).await);
    cluster.assert_bought(&bought).await;
}

/// Without a majority of other members, there is no other leader.
#[tokio::test(flavor = "multi_thread")]
async fn only_member_refuses_writes_while_disk_hangs() {
    let cluster = started(1).await;
    log(&cluster, 1).hang_syncs(true);
    let writes = (0..TOO_MANY).map(|_| cluster.write(1, None, large_command(), DEADLINE));
    let refusal = async {
        eventually("a write is refused", || async {
            matches!(cluster.buy(1, "refused", SHORT).await, Err(WriteError::Overloaded))
        })
        .await;
        log(&cluster, 1).hang_syncs(false);
    };
    let (written, ()) = tokio::join!(futures_util::future::join_all(writes), refusal);
    // On a busy machine, the refusals begin before the last of these writes is in flight.
    let errors = Vec::from_iter(written.into_iter().filter_map(Result::err));
    assert!(errors.len() < TOO_MANY, "no write was in flight");
    assert!(errors.iter().all(|error| *error == WriteError::Overloaded), "lost: {errors:?}");
    eventually("writes are accepted again", || async {
        cluster.buy(1, "after", SHORT).await.is_ok()
    })
    .await;
    cluster.assert_equal().await;
}

/// The follower has applied the entries of the snapshot, so it installs nothing. Its reply counts
/// as an acknowledgement of them all the same.
#[tokio::test(flavor = "multi_thread")]
async fn redundant_snapshot_is_acknowledged_after_sync() {
    let cluster = started(3).await;
    let orders = cluster.assert_equal().await.state.order_count();
    let leader = cluster.leader().await;
    let follower = cluster.node(cluster.others(leader)[0]);
    log(&cluster, follower.id()).hang_syncs(true);
    cluster.buy_with_retries("not synced").await;
    let has_applied = || async { follower.view().state.order_count() > orders };
    eventually("the follower has applied the order", has_applied).await;
    let view = follower.view();

    let mut data = Vec::new();
    snapshot::export(&view, &mut data).unwrap();
    let (last_log_id, last_membership) = decode_raft(view.state.raft()).unwrap();
    let request = PeerRequest::<Tokio>::Snapshot(SnapshotChunk {
        vote: Vote::new_committed(follower.status().term, leader),
        meta: SnapshotMeta { last_log_id, last_membership },
        transfer: 1,
        offset: 0,
        data: data.into(),
        last: true,
    });
    let header = CallHeader {
        cluster: follower.cluster(),
        from: leader,
        target: follower.id(),
        proof: SecretProof::new(&cluster.name, &follower.settings().secret),
        level: Level::LATEST,
    };
    let mut reply = follower.clone().handle_peer(header, codec::seal(&request).into());
    let early = tokio::time::timeout(SHORT, &mut reply).await;
    log(&cluster, follower.id()).hang_syncs(false);
    assert!(early.is_err(), "it has answered while its log was not synced");
    reply.await.unwrap();
}

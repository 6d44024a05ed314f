//! The purge of erased data: crashes in the middle, lagging members, full disks.

use std::{io::ErrorKind, sync::Arc, time::Duration};

use pygmy_raft::{member::NodeId, proposal::WriteError};
use pygmy_storage::{
    disk::{Level, MemoryVolume, Space, Volume},
    model::{Command, Outcome, PlaceOrder, PlaceOrderLine, PutItem},
    persist::store::newest_snapshot,
};

use super::{
    harness::{Cluster, DEADLINE, Disk, Load, eventually},
    levels::await_level,
    old_records::past_order,
};

async fn start_purge(cluster: &Cluster) -> u64 {
    let leader = cluster.leader().await;
    cluster.write(leader, None, Command::Purge(()), DEADLINE).await.unwrap().applied.index
}

fn databases(volume: &MemoryVolume) -> Vec<String> {
    volume.engines().unwrap().into_iter().filter(|name| name.starts_with("state-")).collect()
}

fn has_marker(volume: &MemoryVolume) -> bool {
    volume.files().unwrap().iter().any(|name| name == "purged")
}

/// Waits until a member reports the purge as finished, and checks its disk. `old` are its state
/// databases before the purge.
async fn await_purged(cluster: &Cluster, id: NodeId, index: u64, old: &[String]) {
    eventually(&format!("node {id} has finished the purge"), || async {
        let members = cluster.ask(id, |node| async move { node.purge_status().await }).await;
        members.iter().any(|member| member.id == id && member.finished == Some(index))
    })
    .await;
    let volume = cluster.memory(id);
    assert!(databases(&volume).iter().all(|name| !old.contains(name)));
    assert!(newest_snapshot(&volume).unwrap().unwrap().1.applied >= Some(index));
    assert!(cluster.node(id).status().purged_index >= Some(index));
}

async fn await_step(cluster: &Cluster, id: NodeId, text: &str) {
    eventually(&format!("node {id} reports: {text}"), || async {
        let members = cluster.ask(id, |node| async move { node.purge_status().await }).await;
        let own = members.into_iter().find(|member| member.id == id).unwrap();
        assert_eq!(own.finished, None);
        own.step.is_some_and(|step| step.contains(text))
    })
    .await;
}

/// Each round cuts the power of one member after another step, while clients order.
#[tokio::test(flavor = "multi_thread")]
async fn purge_continues_after_power_cut() {
    let cluster = Arc::new(Cluster::started(3, 1_000_000).await);
    let load = Load::start(&cluster, 1);
    for id in cluster.ids() {
        load.await_orders(20).await;
        let volume = cluster.memory(id);
        let old = databases(&volume);
        let index = start_purge(&cluster).await;
        let has_reached = || match id {
            1 => newest_snapshot(&volume).unwrap().is_some_and(|s| s.1.applied >= Some(index)),
            2 => databases(&volume) != old,
            _ => databases(&volume) != old && cluster.node(id).status().purged_index >= Some(index),
        };
        let reached = async {
            while !has_reached() {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::time::timeout(DEADLINE, reached).await.unwrap();
        cluster.crash(id).await;
        cluster.set_disk(id, Disk::Memory(volume.fork()));
        cluster.start(id).await;
        await_purged(&cluster, id, index, &old).await;
        for other in cluster.others(id) {
            await_purged(&cluster, other, index, &[]).await;
        }
    }
    cluster.assert_bought(&load.finish().await).await;
    cluster.assert_equal().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopped_member_purges_after_its_start() {
    let cluster = Cluster::started(3, 1000).await;
    let bought = cluster.buy_many("before", 10).await;
    let stopped = cluster.others(cluster.leader().await)[0];
    cluster.crash(stopped).await;
    let old = databases(&cluster.memory(stopped));
    let index = start_purge(&cluster).await;
    for id in cluster.running() {
        await_purged(&cluster, id, index, &old).await;
    }
    cluster.start(stopped).await;
    await_purged(&cluster, stopped, index, &old).await;

    // The marker survives a restart.
    cluster.stop(stopped).await;
    let purged = databases(&cluster.memory(stopped));
    cluster.start(stopped).await;
    await_purged(&cluster, stopped, index, &old).await;
    assert_eq!(databases(&cluster.memory(stopped)), purged);
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_disk_postpones_purge() {
    let cluster = Cluster::started(3, 1000).await;
    let mut bought = cluster.buy_many("before", 10).await;
    let [low, failing] = cluster.others(cluster.leader().await)[..] else { panic!("three nodes") };
    let old = databases(&cluster.memory(low));
    cluster.memory(low).set_space(Some(Space { free_bytes: 50 << 20, total_bytes: 1 << 30 }));
    cluster.memory(failing).fail_new_data(Some(ErrorKind::StorageFull));
    let index = start_purge(&cluster).await;
    for id in [low, failing] {
        await_step(&cluster, id, "postponed").await;
        assert!(!has_marker(&cluster.memory(id)));
    }
    bought.extend(cluster.buy_many("meanwhile", 10).await);
    cluster.memory(low).set_space(None);
    cluster.memory(failing).fail_new_data(None);
    for id in cluster.ids() {
        await_purged(&cluster, id, index, &old).await;
    }
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn imports_wait_for_rewrite_and_sales_continue() {
    let cluster = Cluster::started(1, 1000).await;
    await_level(&cluster, Level::LATEST).await;
    let (volume, title) = (cluster.memory(1), "t".repeat(1000));
    let item = PutItem { id: 1, title: title.clone(), stock: Some(1 << 20), ..PutItem::default() };
    cluster.write(1, None, Command::PutItem(item), DEADLINE).await.unwrap();
    let old = databases(&volume);
    volume.hang_new_engines(true);
    let index = start_purge(&cluster).await;
    eventually("the rewrite has begun", || async { databases(&volume) != old }).await;

    // More titles than `apply` allows beside an ordinary checkpoint.
    let line = PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() };
    let sale = PlaceOrder { lines: vec![line; 100], separate_lines: true, ..PlaceOrder::default() };
    for _ in 0..200 {
        let reply = cluster.write(1, None, Command::PlaceOrder(sale.clone()), DEADLINE).await;
        assert!(matches!(reply.unwrap().applied.outcome, Outcome::Ordered(_)));
    }
    let import = Command::ImportOrders(vec![past_order(1, &title)]);
    let waited = cluster.write(1, None, import.clone(), Duration::from_secs(2)).await;
    assert_eq!(waited, Err(WriteError::Overloaded));

    volume.hang_new_engines(false);
    volume.engine(&databases(&volume)[1]).unwrap().hang_syncs(false);
    cluster.write(1, None, import, DEADLINE).await.unwrap();
    await_purged(&cluster, 1, index, &old).await;
    assert_eq!(cluster.assert_equal().await.state.order_count(), 201);
}

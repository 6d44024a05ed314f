//! Restarts of nodes: with their log, from a snapshot, all at once, after a power cut.

use std::sync::Arc;

use pygmy_storage::model::{ChangeKind, Changes, Outcome};

use super::harness::{Cluster, DEADLINE, Disk, Load, eventually};

#[tokio::test(flavor = "multi_thread")]
async fn lagging_follower_installs_snapshot_after_purge() {
    let cluster = Cluster::started(3, 10_000).await;
    let early = cluster.buy_many("early", 5).await;
    let leader = cluster.leader().await;
    let [lagging, other] = cluster.others(leader)[..] else { panic!("three nodes") };
    let last = cluster.node(lagging).status().last_log_index.unwrap();
    cluster.crash(lagging).await;

    let mut bought = cluster.buy_many("late", 150).await;
    bought.extend(early);
    eventually("the leader has purged entries that the follower lacks", || async {
        cluster.node(leader).status().purged_index.is_some_and(|purged| purged > last + 1)
    })
    .await;
    cluster.start(lagging).await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
    let status = cluster.node(lagging).status();
    assert!(
        status.purged_index.is_some_and(|purged| purged > last + 1),
        "its log must begin after a snapshot: {status:?}, it ended at {last}"
    );

    // The snapshot contains all changes, without a gap.
    let changes = |id| cluster.node(id).view().changes(0, usize::MAX).unwrap();
    let Changes::Page(page) = changes(lagging) else { panic!("it lacks the first changes") };
    let orders = page.changes.iter().filter(|change| change.kind == ChangeKind::Order);
    assert!(orders.map(|change| change.id).eq(1..=bought.len() as u64));
    assert_eq!(changes(lagging), changes(leader));

    // The snapshot contains the idempotency records: as the leader it returns the old outcomes.
    cluster.crash(other).await;
    eventually("the restarted node leads", || async {
        if !cluster.node(lagging).is_leader() {
            cluster.ask(leader, |node| async move { node.transfer_leadership().await }).await;
        }
        cluster.node(lagging).is_leader()
    })
    .await;
    for (name, order) in &bought {
        let retry = cluster.buy(lagging, name, DEADLINE).await.unwrap();
        assert!(retry.replayed, "{name}");
        assert_eq!(retry.outcome, Outcome::Ordered(*order), "{name}");
    }
    cluster.start(other).await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn log_is_purged_while_snapshots_stay_due() {
    let cluster = Arc::new(Cluster::stopped(1).await);
    cluster.adjust(1, |settings| settings.snapshot_entries = 1);
    cluster.start_all().await;
    cluster.put_item(10_000_000).await;
    let load = Load::start(&cluster, 2);
    load.await_orders(20).await;
    let last = cluster.node(1).status().last_log_index;
    eventually("the log is purged", || async { cluster.node(1).status().purged_index > last })
        .await;
    cluster.assert_bought(&load.finish().await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_restart_keeps_all_orders() {
    let cluster = Cluster::started(3, 1000).await;
    let mut bought = cluster.buy_many("first", 30).await;
    for id in cluster.ids() {
        cluster.stop(id).await;
    }
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
    bought.extend(cluster.buy_many("second", 30).await);
    for id in cluster.ids() {
        cluster.crash(id).await;
    }
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
    cluster.buy_with_retries("third").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn power_cut_of_all_nodes_keeps_confirmed_orders() {
    let cluster = Arc::new(Cluster::started(3, 100_000).await);
    let load = Load::start(&cluster, 4);
    for round in 0..3usize {
        load.await_orders(40).await;
        for id in cluster.ids() {
            cluster.crash(id).await;
        }
        for (number, id) in cluster.ids().into_iter().enumerate() {
            // A disk may have written none, all or some of the unsynced data.
            cluster.memory(id).power_cut(|unsynced| match (round + number) % 3 {
                0 => 0,
                1 => unsynced,
                _ => unsynced / 2,
            });
        }
        cluster.start_all().await;
    }
    load.await_orders(20).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn crashes_one_by_one_keep_confirmed_orders() {
    let cluster = Arc::new(Cluster::started(3, 100_000).await);
    let load = Load::start(&cluster, 4);
    for id in cluster.ids() {
        load.await_orders(30).await;
        cluster.crash(id).await;
        cluster.memory(id).power_cut(|_| 0);
        load.await_orders(30).await;
        cluster.start(id).await;
    }
    load.await_orders(30).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn real_disks_keep_confirmed_orders_after_restarts() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::stopped(3).await;
    for id in cluster.ids() {
        cluster.set_disk(id, Disk::Dir(dir.path().join(id.to_string())));
    }
    let cluster = Arc::new(cluster);
    cluster.start_all().await;
    cluster.put_item(100_000).await;
    let load = Load::start(&cluster, 4);
    load.await_orders(60).await;
    let leader = cluster.leader().await;
    cluster.crash(leader).await;
    load.await_orders(30).await;
    cluster.start(leader).await;
    load.await_orders(30).await;
    let bought = load.finish().await;
    cluster.all_serve().await;
    cluster.assert_bought(&bought).await;
    for id in cluster.ids() {
        cluster.stop(id).await;
    }
    cluster.start_all().await;
    cluster.assert_bought(&bought).await;
}

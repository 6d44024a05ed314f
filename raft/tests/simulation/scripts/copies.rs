//! Old copies of a directory, together with a second fault.

use openraft_rt::AsyncRuntime;
use pygmy_raft::member_change::Action;
use pygmy_storage::disk::MemoryVolume;

use super::{
    Cluster, SECOND, buy, buy_many, change, changes::await_voter, check, cut, order_count, run,
    warns, within,
};
use crate::{
    cluster::{End, SimCluster},
    profile::Profile,
    runtime::Runtime,
    slot::host,
};

/// Slots 0 and 1 confirm 30 orders without slot 2. Returns a copy of slot 0 from before them.
async fn lose_orders(cluster: &SimCluster) -> MemoryVolume {
    cluster.kill(2, End::Kill);
    let copy = cluster.slot(0).volume.fork();
    buy_many(cluster, 0, "confirmed", 30).await;
    Runtime::sleep(6 * SECOND).await;
    cluster.kill(0, End::Kill);
    copy
}

async fn await_stop(cluster: &SimCluster, slot: usize) {
    within(5, "the old copy stops", || async { cluster.slot(slot).is_held_down }).await;
}

#[test]
fn old_copy_elects_no_lagging_member() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = lose_orders(&cluster).await;
        cluster.slot(0).restore(copy);
        cut(&cluster, 1, 2);
        cluster.start(2);
        cluster.start(0);
        await_stop(&cluster, 0).await;
        assert!(warns(&cluster, 1, "node1 has lost entries").await);
        // Restarted when only the lagging member can be reached.
        cut(&cluster, 0, 1);
        cluster.slot(0).is_held_down = false;
        cluster.start(0);
        await_stop(&cluster, 0).await;
        assert_eq!(buy(&cluster, 2, "new").await, None);
        cluster.network.restore_all();
        assert_eq!(order_count(&cluster, 2).await, 30);
    });
}

#[test]
fn old_copy_waits_for_its_network() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = lose_orders(&cluster).await;
        cluster.slot(0).restore(copy);
        cluster.isolate(0, true, true);
        cut(&cluster, 1, 2);
        cluster.start(2);
        cluster.start(0);
        Runtime::sleep(5 * SECOND).await;
        cluster.reconnect(0);
        await_stop(&cluster, 0).await;
    });
}

#[test]
fn old_copy_waits_for_name_of_witness() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = lose_orders(&cluster).await;
        cluster.slot(0).restore(copy);
        cluster.network.delay_lookup(host(0), host(1), 5 * SECOND);
        cut(&cluster, 1, 2);
        cluster.start(2);
        cluster.start(0);
        Runtime::sleep(5 * SECOND).await;
        await_stop(&cluster, 0).await;
    });
}

/// The only member that the copy reaches was stopped while the orders were confirmed.
#[test]
fn third_member_passes_on_durable_index() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = lose_orders(&cluster).await;
        cluster.start(2);
        Runtime::sleep(3 * SECOND).await;
        cluster.kill(1, End::Kill);
        cluster.slot(0).restore(copy);
        cluster.start(0);
        await_stop(&cluster, 0).await;
    });
}

#[test]
fn majority_starts_while_minority_is_silent() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.slots().for_each(|slot| cluster.kill(slot, End::PowerCut));
        (0..2).for_each(|slot| cluster.isolate(slot, true, true));
        (2..5).for_each(|slot| cluster.start(slot));
        within(4, "an order", || async { buy(&cluster, 3, "after").await.is_some() }).await;
    });
}

/// The copy cannot be detected, because the only witness is cut off.
#[test]
fn contradicted_member_stops_and_keeps_its_orders() {
    run(Profile::quiet(3), |cluster| async move {
        cluster.slot(0).volume = lose_orders(&cluster).await;
        cluster.isolate(1, true, true);
        cluster.start(2);
        cluster.start(0);
        // Too few for a snapshot, and more than were lost.
        buy_many(&cluster, 2, "new", 35).await;
        let witness = cluster.node(1).unwrap();
        cluster.reconnect(1);
        let reason = Runtime::timeout(5 * SECOND, witness.stopped()).await.unwrap();
        assert!(reason.contains("Keep") && reason.contains("confirmed orders"), "{reason}");
        assert_eq!(witness.view().state.order_count(), 30);
    });
}

/// Returns a copy of slot 0 as the only member. Then the others join, 20 orders are confirmed, and
/// slot 0 is killed.
async fn copy_before_joins(cluster: &Cluster) -> MemoryVolume {
    for slot in [2, 1] {
        change(cluster, Action::Remove, slot).await.unwrap();
        cluster.kill(slot, End::Kill);
    }
    let copy = cluster.slot(0).volume.fork();
    [1, 2].into_iter().for_each(|slot| cluster.join_again(slot));
    for slot in [1, 2] {
        await_voter(cluster, slot).await;
    }
    buy_many(cluster, 0, "confirmed", 20).await;
    Runtime::sleep(2 * SECOND).await;
    cluster.kill(0, End::Kill);
    copy
}

/// Starts the copy, and tries to buy from it until it has stopped.
async fn expect_no_sale(cluster: &Cluster, copy: MemoryVolume) {
    cluster.slot(0).restore(copy);
    cluster.start(0);
    within(10, "the old copy stops", || async {
        assert_eq!(buy(cluster, 0, "a second time").await, None);
        cluster.slot(0).is_held_down
    })
    .await;
    assert_eq!(order_count(cluster, 1).await, 20);
}

/// It knows no other member, and the others have forgotten its durable index.
#[test]
fn copy_from_before_joins_sells_nothing() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = copy_before_joins(&cluster).await;
        [1, 2].into_iter().for_each(|slot| cluster.kill(slot, End::Kill));
        [1, 2].into_iter().for_each(|slot| cluster.start(slot));
        cluster.slot(0).lists_only_itself = true;
        expect_no_sale(&cluster, copy).await;
        assert!(warns(&cluster, 1, "node1 has lost entries").await);
    });
}

/// Its member has joined again, so the others call another id at its address.
#[test]
fn copy_with_former_id_sells_nothing() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = copy_before_joins(&cluster).await;
        cluster.join_again(0);
        await_voter(&cluster, 0).await;
        cluster.kill(0, End::Kill);
        cluster.slot(0).lists_only_itself = true;
        expect_no_sale(&cluster, copy).await;
    });
}

/// No member calls it, because it has another address.
#[test]
fn copy_from_before_joins_asks_configured_members() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = copy_before_joins(&cluster).await;
        cluster.slot(0).moves += 1;
        expect_no_sale(&cluster, copy).await;
    });
}

/// It cannot be detected at first, and its log becomes longer than that of the cluster.
#[test]
fn copy_from_before_joins_stops_after_late_call() {
    run(Profile::quiet(3), |cluster| async move {
        cluster.slot(0).volume = copy_before_joins(&cluster).await;
        cluster.slot(0).lists_only_itself = true;
        cluster.isolate(0, true, true);
        cluster.start(0);
        buy_many(&cluster, 0, "a second time", 100).await;
        let copy = cluster.node(0).unwrap();
        cluster.reconnect(0);
        let reason = Runtime::timeout(10 * SECOND, copy.stopped()).await.unwrap();
        assert!(reason.contains("pygmy backup --data"), "{reason}");
        assert_eq!(order_count(&cluster, 1).await, 20);
    });
}

/// All members in its log have other addresses now, and it learns of none.
#[test]
fn copy_that_reaches_no_member_is_told() {
    check(Profile::quiet(3), |cluster| async move {
        let copy = cluster.slot(0).volume.fork();
        for slot in [1, 2] {
            cluster.slot(slot).moves += 1;
            cluster.join_again(slot);
            Runtime::sleep(5 * SECOND).await;
            await_voter(&cluster, slot).await;
        }
        buy_many(&cluster, 0, "confirmed", 20).await;
        Runtime::sleep(2 * SECOND).await;
        cluster.kill(0, End::Kill);
        cluster.slot(0).lists_only_itself = true;
        expect_no_sale(&cluster, copy).await;
    });
}

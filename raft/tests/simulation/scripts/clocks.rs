//! Wrong clocks, wall and monotonic.

use openraft_rt::AsyncRuntime;
use pygmy_raft::member_change::Action;
use pygmy_storage::model::{Command, PlaceOrderLine, Reserve};

use super::{Cluster, SECOND, buy, buy_many, change, check, cut, warns, within};
use crate::{
    clients,
    cluster::{End, SimCluster},
    liveness,
    profile::Profile,
    runtime::{Runtime, right_time_ms},
};

/// Longer than the retention of idempotency keys.
const DAY_AND_HOUR_MS: i64 = 25 * 3_600_000;

/// Places an order at the leader, and checks its log time.
async fn expect_right_time(cluster: &SimCluster, name: &str) {
    expect_time(cluster, name, 0).await;
}

/// A follower reaches only the two wrong clocks of five, and leads later.
#[test]
fn minority_of_clocks_expires_no_key() {
    let mut profile = Profile::quiet(5);
    profile.wrong_clocks = vec![3, 4];
    check(profile, |cluster| async move {
        let first = buy(&cluster, 0, "once").await.unwrap();
        cluster.set_wrong_clocks(DAY_AND_HOUR_MS);
        // A running member would not report the jump yet.
        for slot in [3, 4] {
            cluster.kill(slot, End::Kill);
            cluster.start(slot);
        }
        (0..2).for_each(|slot| cut(&cluster, slot, 2));
        Runtime::sleep(7 * SECOND).await;
        cluster.set_wrong_clocks(0);
        cluster.network.restore_all();
        Runtime::sleep(20 * SECOND).await;
        change(&cluster, Action::Transfer, 2).await.unwrap();
        expect_right_time(&cluster, "later").await;
        assert_eq!(buy(&cluster, 2, "once").await.unwrap().outcome, first.outcome);
    });
}

/// The clock runs fast while its member follows, and again while it leads.
#[test]
fn fast_monotonic_clock_moves_no_date() {
    check(Profile::quiet(3), |cluster| async move {
        cluster.speed_up_clock(1, 4000).await;
        change(&cluster, Action::Transfer, 1).await.unwrap();
        expect_right_time(&cluster, "after the drift").await;
        for round in 0..16 {
            cluster.speed_up_clock(1, 250).await;
            expect_right_time(&cluster, &format!("round {round}")).await;
        }
    });
}

/// Both clocks of a member run fast while it is cut off. It leads before it compares them again,
/// because its survey waits for a silent member.
#[test]
fn drift_during_isolation_moves_no_date() {
    check(Profile::quiet(5), |cluster| async move {
        cluster.slots().filter(|slot| *slot != 1).for_each(|slot| cut(&cluster, slot, 1));
        for step in 1..=24 {
            cluster.speed_up_clock(1, 250).await;
            cluster.set_clock(1, step * 250);
        }
        cluster.network.restore_all();
        cut(&cluster, 4, 1);
        change(&cluster, Action::Transfer, 1).await.unwrap();
        expect_right_time(&cluster, "after the isolation").await;
    });
}

/// The members share their time source. One of them starts during its glitch, and then leads.
#[test]
fn glitch_of_all_clocks_expires_no_key() {
    check(Profile::quiet(3), |cluster| async move {
        let set_clocks = |by_ms| cluster.slots().for_each(|slot| cluster.set_clock(slot, by_ms));
        let first = buy(&cluster, 0, "once").await.unwrap();
        set_clocks(DAY_AND_HOUR_MS);
        cluster.kill(2, End::Kill);
        cluster.start(2);
        Runtime::sleep(3 * SECOND).await;
        expect_right_time(&cluster, "during the glitch").await;
        assert!(warns(&cluster, 0, "the clock of node2 is off").await);
        change(&cluster, Action::Transfer, 2).await.unwrap();
        expect_right_time(&cluster, "at the started member").await;
        set_clocks(0);
        Runtime::sleep(3 * SECOND).await;
        expect_right_time(&cluster, "after the glitch").await;
        assert_eq!(buy(&cluster, 0, "once").await.unwrap().outcome, first.outcome);
    });
}

const WEEKEND_MS: i64 = 60 * 3_600_000;

/// Places an order at the leader, and checks that its log time is this far after the simulation's.
async fn expect_time(cluster: &SimCluster, name: &str, offset_ms: i64) {
    let leader = cluster.leader().unwrap();
    buy_many(cluster, leader, name, 1).await;
    let log_time_ms = cluster.node(leader).unwrap().view().state.log_time_ms();
    let right_ms = right_time_ms(&cluster.trace).saturating_add_signed(offset_ms);
    let error_ms = log_time_ms.abs_diff(right_ms);
    assert!(error_ms < 500, "{name}: log time is off by {error_ms} ms");
}

/// Cuts the power of all nodes, and starts the first ones with clocks of these offsets.
async fn boot(cluster: &Cluster, offsets_ms: &[i64]) {
    Runtime::sleep(SECOND).await;
    cluster.slots().for_each(|slot| cluster.kill(slot, End::PowerCut));
    for (slot, offset_ms) in offsets_ms.iter().enumerate() {
        cluster.set_clock(slot, *offset_ms);
        cluster.start(slot);
    }
    assert!(liveness::recover(cluster, &[0]).await);
    Runtime::sleep(3 * SECOND).await;
}

async fn hold(cluster: &SimCluster, seconds: u32) {
    let lines = vec![PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() }];
    let hold = Command::Reserve(Reserve {
        lines,
        ttl_ms: u64::from(seconds) * 1000,
        ..Reserve::default()
    });
    clients::write_once(cluster, 0, None, &hold).await.unwrap();
}

/// Makes a hold and an order. The hold must last this many seconds, and the order's key longer,
/// although log time moves forward by a weekend meanwhile.
async fn expect_hold_and_key_last(cluster: &Cluster, seconds: u32, meanwhile: impl Future) {
    let end = cluster.trace.now() + seconds * SECOND;
    hold(cluster, seconds).await;
    let first = buy(cluster, 0, "once").await.unwrap();
    meanwhile.await;
    Runtime::sleep(end - cluster.trace.now() - 2 * SECOND).await;
    expect_time(cluster, "before the expiry", WEEKEND_MS).await;
    assert_eq!(buy(cluster, 0, "once").await.unwrap().outcome, first.outcome);
    let held = || cluster.node(0).unwrap().view().state.held_count();
    assert_eq!(held(), 1);
    within(4, "the expiry", || async { held() == 0 }).await;
}

/// Two members return after a weekend. One has no clock battery, and is corrected after a sale.
#[test]
fn clock_corrected_after_power_cut_counts_at_once() {
    check(Profile::quiet(3), |cluster| async move {
        boot(&cluster, &[WEEKEND_MS, 0]).await;
        assert!(!warns(&cluster, 0, "the clock of node1 is off").await);
        assert!(warns(&cluster, 0, "clocks of the voters disagree").await);
        let correct = async {
            cluster.slots().for_each(|slot| cluster.set_clock(slot, WEEKEND_MS));
            Runtime::sleep(2 * SECOND).await;
            expect_time(&cluster, "after the correction", WEEKEND_MS).await;
            cluster.start(2);
        };
        expect_hold_and_key_last(&cluster, 20, correct).await;
    });
}

/// All clocks are ahead or behind at the start, and are corrected before the first write.
#[test]
fn clocks_corrected_after_start_count_at_once() {
    for (nodes, wrong_ms) in [(1, 2 * WEEKEND_MS), (3, 2 * WEEKEND_MS), (1, 0), (3, 0)] {
        check(Profile::quiet(nodes), move |cluster| async move {
            hold(&cluster, 900).await;
            boot(&cluster, &vec![wrong_ms; nodes]).await;
            cluster.slots().for_each(|slot| cluster.set_clock(slot, WEEKEND_MS));
            Runtime::sleep(2 * SECOND).await;
            expect_time(&cluster, "after the correction", WEEKEND_MS).await;
        });
    }
}

/// Virtual machines were paused, so only their wall clocks show the weekend, as in a glitch. The
/// leader changes before the jump is followed.
#[test]
fn followed_jump_ages_no_hold_or_key() {
    check(Profile::quiet(3), |cluster| async move {
        Runtime::sleep(2 * SECOND).await;
        buy_many(&cluster, 0, "before the pause", 2).await;
        cluster.slots().for_each(|slot| cluster.set_clock(slot, WEEKEND_MS));
        let transfer = async { change(&cluster, Action::Transfer, 1).await.unwrap() };
        expect_hold_and_key_last(&cluster, 310, transfer).await;
    });
}

/// No client has written since the start, so the glitch is followed.
#[test]
fn glitch_after_start_leaves_nothing_in_log() {
    check(Profile::quiet(3), |cluster| async move {
        hold(&cluster, 900).await;
        boot(&cluster, &[0; 3]).await;
        for offset_ms in [DAY_AND_HOUR_MS, 0] {
            cluster.slots().for_each(|slot| cluster.set_clock(slot, offset_ms));
            Runtime::sleep(4 * SECOND).await;
        }
        expect_right_time(&cluster, "after the glitch").await;
        assert_eq!(cluster.node(0).unwrap().view().state.held_count(), 1);
    });
}

/// The members are restarted while they still doubt the weekend, and their sales have early dates.
#[test]
fn restart_after_pause_ages_no_key() {
    check(Profile::quiet(3), |cluster| async move {
        Runtime::sleep(2 * SECOND).await;
        buy_many(&cluster, 0, "before the pause", 2).await;
        cluster.slots().for_each(|slot| cluster.set_clock(slot, WEEKEND_MS));
        hold(&cluster, 86_400).await;
        let first = buy(&cluster, 0, "once").await.unwrap();
        boot(&cluster, &[WEEKEND_MS; 3]).await;
        assert_eq!(buy(&cluster, 0, "once").await.unwrap().outcome, first.outcome);
        expect_time(&cluster, "after the restart", WEEKEND_MS).await;
        assert_eq!(cluster.node(cluster.leader().unwrap()).unwrap().view().state.held_count(), 0);
    });
}

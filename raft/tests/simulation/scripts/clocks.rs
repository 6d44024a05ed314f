//! Wrong clocks, wall and monotonic.

use openraft_rt::AsyncRuntime;
use pygmy_raft::member_change::Action;

use super::{SECOND, buy, buy_many, change, check, cut, warns};
use crate::{
    cluster::{End, SimCluster},
    profile::Profile,
    runtime::{Runtime, right_time_ms},
};

/// Longer than the retention of idempotency keys.
const DAY_AND_HOUR_MS: i64 = 25 * 3_600_000;

/// Places an order at the leader, and checks its log time.
async fn expect_right_time(cluster: &SimCluster, name: &str) {
    let leader = cluster.leader().unwrap();
    buy_many(cluster, leader, name, 1).await;
    let log_time_ms = cluster.node(leader).unwrap().view().state.log_time_ms();
    let error_ms = log_time_ms.abs_diff(right_time_ms(&cluster.trace));
    assert!(error_ms < 500, "{name}: log time is off by {error_ms} ms");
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
        buy_many(&cluster, 2, "later", 1).await;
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

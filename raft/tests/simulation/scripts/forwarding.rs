//! Writes that a follower forwards.

use std::time::Duration;

use futures_util::future::join_all;
use openraft_rt::AsyncRuntime;
use pygmy_storage::model::Command;

use super::{SECOND, buy, check, cut, within};
use crate::{profile::Profile, runtime::Runtime};

#[test]
fn calls_to_silent_leader_delay_no_later_write() {
    check(Profile::quiet(3), |cluster| async move {
        (1..3).for_each(|slot| cut(&cluster, 0, slot));
        let cluster = &cluster;
        // More than a follower has calls for, each in one of its own.
        let held = (0..12).map(|n: u64| async move {
            Runtime::sleep(Duration::from_millis(n)).await;
            let slot = 1 + usize::from(n.is_multiple_of(2));
            cluster
                .ask(slot, |node| async move { node.write(None, Command::Tick, 9 * SECOND).await })
                .await
        });
        let later = async {
            let leads = |slot: &usize| cluster.node(*slot).unwrap().is_leader();
            within(3, "an election", || async { [1, 2].iter().any(leads) }).await;
            let follower = if leads(&1) { 2 } else { 1 };
            within(1, "an order", || async { buy(cluster, follower, "later").await.is_some() })
                .await;
        };
        let ended = Runtime::timeout(3 * SECOND, async { tokio::join!(join_all(held), later) });
        assert!(ended.await.is_ok(), "writes still wait for the former leader");
    });
}

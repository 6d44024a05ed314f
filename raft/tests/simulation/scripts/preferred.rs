//! Members that the operator prefers as leaders. node3 stands for a far member.

use std::time::Duration;

use openraft_rt::AsyncRuntime;
use pygmy_raft::{
    member_change::{Action, Control},
    network::wire::PeerRequest::Vote,
};

use super::{Cluster, SECOND, buy_many, change, check, within};
use crate::{cluster::End, profile::Profile, runtime::Runtime, slot::host};

const FAR: usize = 2;

/// Tells the running nodes, as the server does each second.
fn prefer(cluster: &Cluster, slots: &[usize]) {
    for node in cluster.slots().filter_map(|slot| cluster.node(slot)) {
        node.prefer_leaders(slots.iter().map(|slot| host(*slot)).collect());
    }
}

async fn leads(cluster: &Cluster, slot: usize, seconds: u32) {
    within(seconds, &host(slot), || async { cluster.leader() == Some(slot) }).await;
}

/// Whether another member than node1 leads.
fn is_replaced(cluster: &Cluster) -> bool {
    cluster.leader().is_some_and(|slot| slot != 0)
}

fn term(cluster: &Cluster) -> u64 {
    cluster.node(FAR).unwrap().status().term
}

#[test]
fn leadership_passes_to_other_preferred_member() {
    check(Profile::quiet(3), |cluster| async move {
        prefer(&cluster, &[0, 1]);
        Runtime::sleep(35 * SECOND).await;
        cluster.network.set_rule(|from, _, request| {
            (from != "node2" || !matches!(request, Vote(_))).then_some(Duration::ZERO)
        });
        cluster.kill(0, End::Kill);
        leads(&cluster, FAR, 2).await;
        cluster.network.set_rule(|_, _, _| Some(Duration::ZERO));
        buy_many(&cluster, FAR, "after the crash", 1).await;
        leads(&cluster, 1, 4).await;
        let settled = term(&cluster);
        cluster.start(0);
        Runtime::sleep(45 * SECOND).await;
        assert_eq!(term(&cluster), settled, "preferred members are equal");
        buy_many(&cluster, 0, "afterwards", 1).await;
    });
}

/// node1 crashes 40 s after each start, which is long enough for its first probation only.
#[test]
fn failing_preferred_member_causes_no_swinging() {
    check(Profile::quiet(3), |cluster| async move {
        prefer(&cluster, &[0]);
        Runtime::sleep(SECOND).await;
        let mut has_led = Vec::new();
        for _ in 0..4 {
            cluster.kill(0, End::Kill);
            Runtime::sleep(2 * SECOND).await;
            cluster.start(0);
            Runtime::sleep(25 * SECOND).await;
            assert!(is_replaced(&cluster));
            Runtime::sleep(15 * SECOND).await;
            has_led.push(cluster.leader() == Some(0));
        }
        assert_eq!(has_led, [true, false, false, false]);
        leads(&cluster, 0, 90).await;
    });
}

/// Each attempt stops the writes for an election timeout.
#[test]
fn unelectable_preferred_member_is_rarely_tried() {
    check(Profile::quiet(3), |cluster| async move {
        change(&cluster, Action::Transfer, FAR).await.unwrap();
        cluster.network.set_rule(|from, _, request| {
            (from != "node1" || !matches!(request, Vote(_))).then_some(Duration::ZERO)
        });
        let before = term(&cluster);
        prefer(&cluster, &[0]);
        Runtime::sleep(150 * SECOND).await;
        let elections = term(&cluster) - before;
        assert!((1..=8).contains(&elections), "{elections}");
        buy_many(&cluster, FAR, "afterwards", 1).await;
    });
}

#[test]
fn drain_outweighs_preference() {
    check(Profile::quiet(3), |cluster| async move {
        prefer(&cluster, &[0]);
        change(&cluster, Action::Control(Control::Drain), 0).await.unwrap();
        within(2, "a successor", || async { is_replaced(&cluster) }).await;
        let drained = term(&cluster);
        Runtime::sleep(40 * SECOND).await;
        assert_eq!(term(&cluster), drained);
        change(&cluster, Action::Control(Control::Resume), 0).await.unwrap();
        leads(&cluster, 0, 35).await;
    });
}

//! Members with latency between them, on real connections.

use std::{
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use pygmy_raft::node::{Freshness, Timing};

use super::harness::{Cluster, DEADLINE, Latency};

/// The configured times are the defaults, which are much shorter than the round trip.
#[tokio::test(flavor = "multi_thread")]
async fn cluster_with_latency_keeps_leader_and_connections() {
    let latency = Latency::new(Duration::from_millis(200));
    let cluster = Cluster::with_latency(3, Some(latency.clone())).await;
    for id in cluster.ids() {
        cluster.adjust(id, |settings| {
            settings.timing = Timing {
                heartbeat: Duration::from_millis(50),
                election_min: Duration::from_millis(150),
                election_max: Duration::from_millis(300),
            };
        });
    }
    cluster.start_all().await;
    cluster.put_item(1000).await;
    let leader = cluster.leader().await;
    let term = cluster.node(leader).status().term;
    let connections = latency.connections.load(Ordering::Relaxed);

    let mut times = Vec::new();
    for number in 0..20 {
        let began = Instant::now();
        cluster.buy(leader, &format!("far-{number}"), DEADLINE).await.unwrap();
        times.push(began.elapsed());
        if number % 5 == 0 {
            let reader = cluster.others(leader)[number / 5 % 2];
            let view = cluster.read(reader, Freshness::Linearizable, DEADLINE).await.unwrap();
            assert_eq!(view.state.order_count(), number as u64 + 1);
        }
    }
    times.sort();
    let median = times[times.len() / 2];
    assert!(median < latency.round_trip * 2, "an order takes {times:?}");
    assert_eq!(cluster.leader().await, leader);
    assert_eq!(cluster.node(leader).status().term, term);
    assert_eq!(latency.connections.load(Ordering::Relaxed), connections);
}

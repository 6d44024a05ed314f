//! A follower that was offline for longer than the leader keeps its log.

use pygmy_harness::{
    cluster::{Cluster, SMALL_STORAGE, Spec},
    load::Buyers,
    until,
};
use serde_json::json;
use tokio::task::LocalSet;

#[tokio::test]
async fn lagging_follower_installs_snapshot_after_purge() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three().with_node_sections(SMALL_STORAGE)).await;
        let change = json!({ "delta": 1_000_000, "reason": "received" });
        let url = cluster.facade("/v1/items/1/stock");
        assert_eq!(cluster.http.post(&url, &change, None).await.status, 200);
        let leader = cluster.leader().await;
        let offline = cluster.names().into_iter().find(|name| *name != leader).unwrap();
        let last = cluster.readiness(&offline).await["last_log_index"].as_u64().unwrap();
        cluster.kill(&offline);

        let buyers = Buyers::start(8, &[cluster.node(&leader, "")], &[1]);
        let purged = until("the leader has purged entries that the follower lacks", async || {
            let purged = cluster.readiness(&leader).await["purged_index"].as_u64()?;
            (purged > last + 200).then_some(purged)
        })
        .await;
        buyers.await_confirmed(50).await;
        let outcomes = buyers.stop().await;

        let from = cluster.log(&offline).len();
        cluster.start_node(&offline);
        cluster.await_node(&offline).await;
        let log = cluster.log(&offline)[from..].to_owned();
        assert!(log.contains("received a snapshot"), "{log}");
        let readiness = cluster.readiness(&offline).await;
        assert!(readiness["snapshot_index"].as_u64().unwrap() >= purged, "{readiness}");
        // The follower serves all confirmed orders, also after a restart.
        outcomes.check(&cluster.http, &cluster.node(&offline, "")).await;
        cluster.verify().await;
        cluster.kill(&offline);
        cluster.start_node(&offline);
        cluster.await_node(&offline).await;
        outcomes.check(&cluster.http, &cluster.node(&offline, "")).await;
        cluster.verify().await;
    };
    LocalSet::new().run_until(test).await;
}

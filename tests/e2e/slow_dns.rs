//! Members with host names, while each lookup takes as long as with a silent name server.

use std::time::Duration;

use pygmy_harness::{
    cluster::{Cluster, Spec},
    until,
};
use serde_json::json;

const LOOKUP: Duration = Duration::from_secs(5);

async fn create_item(cluster: &Cluster, key: &str) {
    let item = json!({ "title": key, "topic": "DNS", "price_cents": 100 });
    until("the facade creates an item", async || {
        let reply = cluster.http.post(&cluster.facade("/v1/items"), &item, Some(key)).await;
        (reply.status == 201).then_some(())
    })
    .await;
}

#[tokio::test]
async fn cluster_forms_and_fails_over_with_slow_dns() {
    let mut cluster = Cluster::prepare(Spec::three());
    cluster.use_host_names(LOOKUP);
    cluster.start_all();
    cluster.await_serving().await;
    create_item(&cluster, "first").await;
    for name in ["node1", "facade"] {
        cluster.await_log(name, 0, "DNS lookup is slow").await;
    }

    let leader = cluster.leader().await;
    cluster.kill(&leader);
    create_item(&cluster, "second").await;
    cluster.start_node(&leader);
    cluster.await_node(&leader).await;
}

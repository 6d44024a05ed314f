//! The names and types of the released metrics.

use pygmy_harness::cluster::{Cluster, Spec};

use super::{expect_no_breaks, released};

/// The recorded file has the `# TYPE` lines of a node and of a facade.
#[tokio::test]
async fn released_metrics_keep_names_and_types() {
    let cluster = Cluster::start(Spec::one()).await;
    // A counter of errors exists only after the first error.
    assert_eq!(cluster.http.get(&cluster.facade("/v1/orders/1")).await.status, 404);
    let mut today = String::new();
    for url in [cluster.node("node1", "/metrics"), cluster.facade("/metrics")] {
        today += &cluster.http.get(&url).await.body;
    }
    let missing: Vec<String> = released("metrics.txt")
        .lines()
        .filter(|released| !today.lines().any(|line| line == *released))
        .map(|line| format!("{line} is missing"))
        .collect();
    expect_no_breaks("The monitoring", &missing);
}

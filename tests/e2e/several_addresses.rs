//! A client with the addresses of all nodes, and without a facade.

use std::time::Duration;

use pygmy::client::{
    Client, Timeouts,
    api::{NewOrderBody, NewOrderLineBody},
    request::GetOrder,
};
use pygmy_harness::cluster::{Cluster, Spec};

#[tokio::test]
async fn client_with_all_addresses_survives_crashes() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let addresses: Vec<_> = cluster.names().iter().map(|name| cluster.node(name, "")).collect();
    let timeouts = Timeouts::within(Duration::from_secs(60));
    let store = Client::with_timeouts(&addresses.join(","), timeouts).unwrap();
    let order = NewOrderBody::new([NewOrderLineBody::of_item(1, 1)]);
    let mut placed = vec![store.place_order(&order).await.unwrap().id];
    for _ in 0..2 {
        // The leader crashes, and after this loop the node at the first address.
        let leader = cluster.leader().await;
        cluster.kill(&leader);
        placed.push(store.place_order(&order).await.unwrap().id);
        cluster.start_node(&leader);
        cluster.await_node(&leader).await;
    }
    let first = cluster.names()[0].clone();
    cluster.kill(&first);
    placed.push(store.place_order(&order).await.unwrap().id);
    assert_eq!(placed, [1, 2, 3, 4], "an order is missing or placed twice");
    assert_eq!(store.execute(GetOrder::new(4)).await.unwrap().id, 4);
}

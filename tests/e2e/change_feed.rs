//! The live change feed through a facade, while the nodes crash and restart.

use std::{cell::RefCell, rc::Rc};

use futures_util::StreamExt;
use pygmy::client::{ChangeQuery, Client, api::ChangeDetails};
use pygmy_harness::{
    cluster::{Cluster, Spec},
    load::Buyers,
    until,
};
use serde_json::json;
use tokio::task::LocalSet;

#[tokio::test]
async fn feed_delivers_each_order_once_in_order() {
    let test = async {
        let mut cluster = Cluster::start(Spec::three()).await;
        let stock = json!({ "delta": 1_000_000, "reason": "received" });
        let reply = cluster.http.post(&cluster.facade("/v1/items/1/stock"), &stock, None).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        let start = Client::new(&cluster.facade(""))
            .unwrap()
            .changes(&ChangeQuery::default())
            .await
            .unwrap();

        let received: Rc<RefCell<Vec<ChangeDetails>>> = Rc::default();
        let subscriber = {
            let (received, client) = (received.clone(), Client::new(&cluster.facade("")).unwrap());
            tokio::task::spawn_local(async move {
                let mut changes = client.follow(Some(start.next_after), &["order"]);
                while let Some(change) = changes.next().await {
                    received.borrow_mut().push(change.expect("the feed continues"));
                }
            })
        };
        let await_changes = async || {
            let wanted = received.borrow().len() + 50;
            until("50 more changes are received", async || {
                assert!(!subscriber.is_finished(), "the feed ended");
                (received.borrow().len() >= wanted).then_some(())
            })
            .await;
        };
        let buyers = Buyers::start(4, &[cluster.facade("")], &[1]);
        await_changes().await;
        // The leader crashes.
        let leader = cluster.leader().await;
        cluster.kill(&leader);
        await_changes().await;
        cluster.start_node(&leader);
        cluster.await_node(&leader).await;
        await_changes().await;
        // Each other node is restarted gracefully. The one that serves the feed ends it.
        for name in cluster.names().into_iter().filter(|name| *name != leader) {
            assert!(cluster.stop(&name).await.success());
            await_changes().await;
            cluster.start_node(&name);
            cluster.await_node(&name).await;
            await_changes().await;
        }
        let outcomes = buyers.stop().await;
        let last = outcomes.confirmed.borrow().values().map(|order| order["id"].as_u64()).max();
        let last = last.flatten().expect("orders were confirmed");
        until("the last order is received", async || {
            received.borrow().iter().any(|change| change.id >= last).then_some(())
        })
        .await;
        subscriber.abort();
        let received = received.take();
        let ids: Vec<u64> = received.iter().map(|change| change.id).collect();
        let all: Vec<u64> = (ids[0]..).take(ids.len()).collect();
        assert_eq!(ids, all, "an order is missing, repeated or out of order");
        assert_eq!(ids[0], 1, "the first order is missing");
        assert!(received.is_sorted_by_key(|change| change.index));
        outcomes.check(&cluster.http, &cluster.facade("")).await;
    };
    LocalSet::new().run_until(test).await;
}

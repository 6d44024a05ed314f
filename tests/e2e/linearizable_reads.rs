//! Linearizable reads through the facade, which serves some of them from its cache, while other
//! clients write directly to the nodes.

use std::cell::Cell;

use pygmy::client::api::header;
use pygmy_harness::{
    cluster::{Cluster, Spec},
    until,
};
use reqwest::Method;
use serde_json::json;

const WRITES: u64 = 120;

#[tokio::test]
async fn facade_read_shows_earlier_confirmed_writes() {
    let mut cluster = Cluster::start(Spec::three()).await;
    let (http, url) = (cluster.http.clone(), cluster.facade("/v1/items/5"));
    // The price of the last confirmed write, and the number of cache hits.
    let (confirmed, hits) = (Cell::new(0), Cell::new(0));
    let write = async {
        let mut killed = None;
        for cents in 1..=WRITES {
            if cents == WRITES / 2 {
                let leader = cluster.leader().await;
                cluster.kill(&leader);
                killed = Some(leader);
            }
            let mut names = cluster.names();
            names.retain(|name| killed.as_ref() != Some(name));
            let node = &names[usize::try_from(cents).unwrap() % names.len()];
            let item = json!({ "title": "A book", "topic": "Misc", "price_cents": cents });
            let (key, at) = (format!("price-{cents}"), cluster.node(node, "/v1/items/5"));
            until("the price is set", async || {
                let sent = http.send(Method::PUT, &at, Some(&item), Some(&key)).await;
                sent.ok().filter(|reply| reply.status == 200)
            })
            .await;
            confirmed.set(cents);
            // The readers stop at the last write.
            if cents % 4 == 0 && cents < WRITES {
                let before = hits.get();
                until("a read is a cache hit", async || (hits.get() > before).then_some(())).await;
            }
        }
    };
    let read = async || {
        while confirmed.get() < WRITES {
            let least = confirmed.get();
            let reply = http.get(&url).await;
            let price = reply.json()["price_cents"].as_u64().unwrap();
            // Before the first write the price is that of the catalog.
            assert!(least == 0 || price >= least, "{least} was confirmed: {reply:?}");
            hits.set(hits.get() + u32::from(reply.header(header::X_CACHE) == "HIT"));
        }
    };
    tokio::join!(write, read(), read(), read());
}

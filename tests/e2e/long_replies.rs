//! Orders with many lines: long pages, and long replies to batches.

use pygmy_harness::cluster::{Cluster, SLOW_ELECTIONS, Spec};
use reqwest::Method;
use serde_json::{Value, json};

const ITEMS: u64 = 100;
const ORDERS: usize = 100;
/// The longest reply to a read that fits into a frame. For a longer one the facade repeats the
/// request over HTTP.
const PAGE_BYTES_MAX: usize = 1 << 20;

#[tokio::test]
async fn long_replies_arrive_through_facade() {
    // Debug builds are slow, and a second attempt would be a replay.
    let settings = "deadline_ms = 60000\nattempt_timeout_ms = 60000";
    let spec = Spec::three().with_facade_settings(settings).with_node_sections(SLOW_ELECTIONS);
    let mut cluster = Cluster::prepare(spec);
    cluster.start_all();
    cluster.await_serving().await;
    let http = cluster.http.clone();
    for item in 1..=ITEMS {
        let body = json!({ "title": "t".repeat(500), "topic": "long", "price_cents": 1,
            "stock": 1_000_000 });
        let url = cluster.facade(&format!("/v1/items/{item}"));
        let put = http.send(Method::PUT, &url, Some(&body), None).await.unwrap();
        assert_eq!(put.status / 100, 2, "{put:?}");
    }
    let lines: Vec<_> = (1..=ITEMS).map(|item| json!({ "item": item, "quantity": 1 })).collect();
    let orders: Vec<_> = (0..ORDERS).map(|_| json!({ "lines": lines })).collect();
    for (atomic, key) in [(true, "one"), (false, "each")] {
        let batch = json!({ "atomic": atomic, "orders": orders });
        for again in [false, true] {
            let reply = http.post(&cluster.facade("/v1/orders/batch"), &batch, Some(key)).await;
            assert_eq!(reply.status, 200, "{}", &reply.body[..reply.body.len().min(500)]);
            assert!(reply.body.len() > 5 * PAGE_BYTES_MAX, "{}", reply.body.len());
            let results = reply.json()["results"].as_array().unwrap().clone();
            assert_eq!(results.len(), ORDERS);
            let is_expected =
                |result: &Value| result["status"] == "placed" && result["replayed"] == again;
            assert!(results.iter().all(is_expected));
        }
    }

    let leader = cluster.leader().await;
    for base in [cluster.facade(""), cluster.node(&leader, "")] {
        let (mut seen, mut pages, mut cursor) = (Vec::new(), 0, String::new());
        loop {
            let page = http.get(&format!("{base}/v1/orders?limit=1000{cursor}")).await;
            assert_eq!(page.status, 200);
            assert!(page.body.len() < PAGE_BYTES_MAX, "{}", page.body.len());
            let page = page.json();
            seen.extend(page["orders"].as_array().unwrap().iter().map(|o| o["id"].clone()));
            pages += 1;
            match page["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => break,
            }
        }
        let all: Vec<_> = (1..=2 * ORDERS).map(Value::from).collect();
        assert!(seen == all && pages > 5, "{pages} pages: {seen:?}");
    }
}

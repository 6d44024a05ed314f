//! A limit for each customer is exact under concurrent requests at different nodes.

use futures_util::future::join_all;
use pygmy_harness::cluster::{Cluster, Spec};
use reqwest::Method;
use serde_json::{Value, json};

const CUSTOMERS: [&str; 4] = ["ada", "bob", "eve", "ian"];
const LIMIT: usize = 2;

/// Lets each customer order, reserve and enlarge a cart at each node, all at once. Returns the
/// number of accepted requests of each customer.
async fn rush(cluster: &Cluster, round: &str) -> Vec<usize> {
    let line = |item| json!({ "item": item, "quantity": 1 });
    let mut requests: Vec<(&str, Method, String, Value)> = Vec::new();
    for customer in CUSTOMERS {
        for node in cluster.names() {
            let [orders, holds] =
                ["/v1/orders", "/v1/reservations"].map(|to| cluster.node(&node, to));
            let of = |item| json!({ "lines": [line(item)], "customer": customer });
            let cart = cluster.http.post(&holds, &of(101), None).await;
            let lines = cluster.node(&node, &format!("{}/lines", cart.header("location")));
            requests.push((
                customer,
                Method::PUT,
                lines,
                json!({ "lines": [line(101), line(100)] }),
            ));
            requests.extend([orders, holds].map(|url| (customer, Method::POST, url, of(100))));
        }
    }
    let send = requests.iter().enumerate().map(async |(place, (customer, method, url, body))| {
        let key = format!("{round}-{place}");
        let reply = cluster.http.send(method.clone(), url, Some(body), Some(&key)).await.unwrap();
        let is_over = reply.json()["code"] == "customer_limit_exceeded";
        assert!(reply.status < 300 || is_over, "{reply:?}");
        (!is_over).then_some(*customer)
    });
    let accepted = join_all(send).await;
    CUSTOMERS.map(|customer| accepted.iter().filter(|one| **one == Some(customer)).count()).into()
}

#[tokio::test]
async fn customer_limit_is_exact_at_all_nodes() {
    let cluster = Cluster::start(Spec::three()).await;
    for (id, limit) in [(100, LIMIT), (101, 0)] {
        let item = json!({
            "title": "T", "topic": "A", "price_cents": 1, "stock": 100, "customer_limit": limit,
        });
        let url = cluster.facade(&format!("/v1/items/{id}"));
        let created = cluster.http.send(Method::PUT, &url, Some(&item), None).await.unwrap();
        assert_eq!(created.status, 201, "{created:?}");
    }
    assert_eq!(rush(&cluster, "first").await, [LIMIT; 4]);
    let item = cluster.http.get(&cluster.facade("/v1/items/100")).await.json();
    assert_eq!(item["available"], 100 - LIMIT * CUSTOMERS.len());
    let erase = json!({ "customer": "bob", "unshipped": true });
    cluster.http.post(&cluster.facade("/v1/customers/erase"), &erase, None).await;
    assert_eq!(rush(&cluster, "second").await, [0, LIMIT, 0, 0]);
    cluster.verify().await;
}

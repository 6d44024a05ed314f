//! Orders by a part of the customer's name, and by dates in a time zone.

use pygmy_http::problem::Code;
use serde_json::json;

use crate::fixtures::store::{Store, post, request};

async fn found(store: &Store, query: &str) -> Vec<u64> {
    let page = store.get(&format!("/v1/orders?{query}")).await.json();
    page["orders"].as_array().unwrap().iter().map(|order| order["id"].as_u64().unwrap()).collect()
}

#[tokio::test]
async fn part_of_current_name_finds_orders() {
    let store = Store::start().await;
    for customer in [Some("Ada Lovelace"), Some("Jörg Strauß"), None, Some("Bob")] {
        let order = json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": customer });
        assert_eq!(store.send(post("/v1/orders", &order)).await.status, 201);
    }
    store.send(request("PATCH", "/v1/orders/4").json(r#"{"customer":"Dr. Glover"}"#)).await;
    for (text, ids) in [
        ("lovelace+ADA", &[1][..]),
        ("J%C3%96RG+strauss", &[2]),
        ("love", &[1, 4]),
        ("love&sort=-id&limit=1", &[4]),
        ("bob", &[]),
    ] {
        assert_eq!(found(&store, &format!("customer_contains={text}")).await, ids, "{text}");
    }
    assert!(found(&store, "customer=Lovelace").await.is_empty());
    for customer in ["Ada Lovelace", "Dr. Glover"] {
        store
            .send(post("/v1/customers/erase", &json!({ "customer": customer, "unshipped": true })))
            .await;
    }
    assert!(found(&store, "customer_contains=love").await.is_empty());
    for text in ["", "+", "%CC%81", &"a".repeat(1000)] {
        let reply = store.get(&format!("/v1/orders?customer_contains={text}")).await;
        reply.problem(Code::Malformed, None);
    }
}

#[tokio::test]
async fn dates_begin_in_time_zone() {
    let store = Store::start().await;
    let lines = [json!({ "title": "Chai", "quantity": 1, "unit_price_cents": 1800 })];
    let order = json!({ "number": "1", "placed_at": "2020-03-04T23:30:00Z", "lines": lines });
    store.send(post("/v1/orders/import", &json!({ "orders": [order] }))).await;
    for (period, counts) in [("from=2020-03-05", [0, 1]), ("to=2020-03-05", [1, 0])] {
        let in_berlin = found(&store, &format!("{period}&time_zone=Europe/Berlin")).await;
        assert_eq!([found(&store, period).await.len(), in_berlin.len()], counts);
    }
    store.get("/v1/orders?time_zone=Mars").await.problem(Code::Malformed, None);
}

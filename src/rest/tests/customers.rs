//! `POST /v1/customers/erase`.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use super::{
    edits::{assert_consistent, clothes, some},
    facts::token,
    shipping::{ids, ok},
};
use crate::fixtures::store::{Store, TestRequest, get, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn erase(body: &Value) -> TestRequest {
    post("/v1/customers/erase", body)
}

fn sale(customer: &str) -> Value {
    json!({
        "lines": [{ "item": 1, "quantity": 1 }], "customer": customer, "reference": "web-17",
        "metadata": { "street": "Main St 1" },
    })
}

#[tokio::test]
async fn customer_is_erased_from_orders_and_reservations() {
    let store = Store::start().await;
    for path in ["/v1/orders", "/v1/reservations"] {
        for customer in ["ada", "bob"] {
            assert_eq!(store.send(post(path, &sale(customer))).await.status, 201);
        }
    }
    let all = json!({ "customer": "ada", "unshipped": true });
    let erased = store.send(erase(&all)).await;
    assert_eq!(erased.status, 200, "{erased:?}");
    assert_eq!(erased.json(), json!({ "orders": 1, "reservations": 1, "next_cursor": null }));
    for kind in ["orders", "reservations"] {
        let gone = store.get(&format!("/v1/{kind}/1")).await.json();
        for text in ["\"ada\"", "web-17", "Main St"] {
            assert!(!gone.to_string().contains(text), "{gone}");
        }
        let kept = store.get(&format!("/v1/{kind}/2")).await.json();
        assert_eq!((&kept["customer"], &kept["reference"]), (&json!("bob"), &json!("web-17")));
        let found = store.get(&format!("/v1/{kind}?customer=ada")).await.json();
        assert_eq!(found[kind], json!([]));
    }
    // Nothing is left, so a repeated request writes nothing.
    let before = store.position();
    let again = store.send(erase(&all)).await.json();
    assert_eq!(again, json!({ "orders": 0, "reservations": 0, "next_cursor": null }));
    assert_eq!(store.position(), before);
}

#[tokio::test]
async fn erasure_keeps_fields_on_request() {
    let store = Store::start().await;
    assert_eq!(store.send(post("/v1/orders", &sale("ada"))).await.status, 201);
    let name =
        json!({ "customer": "ada", "reference": false, "metadata": false, "unshipped": true });
    assert_eq!(store.send(erase(&name)).await.json()["orders"], 1);
    let order = store.get("/v1/orders/1").await.json();
    assert_eq!((order.get("customer"), &order["reference"]), (None, &json!("web-17")));
    assert_eq!(order["metadata"], json!({ "street": "Main St 1" }));
}

#[tokio::test]
async fn unshipped_order_refuses_erasure() {
    let store = clothes().await;
    ok(&store, post("/v1/orders", &sale("ada"))).await;
    let (before, ada) = (store.position(), json!({ "customer": "ada" }));
    for request in [erase(&ada), post("/v1/orders/1/erase", &json!({}))] {
        store.send(request).await.problem(Code::WrongState, NOT_APPLIED);
    }
    assert_eq!(store.position(), before);
    ok(&store, post("/v1/orders/1/ship", &json!({}))).await;
    assert_eq!(ok(&store, erase(&ada)).await["orders"], 1);
}

#[tokio::test]
async fn held_reservation_refuses_erasure() {
    let store = clothes().await;
    ok(&store, post("/v1/reservations", &sale("ada"))).await;
    let ada = json!({ "customer": "ada" });
    store.send(erase(&ada)).await.problem(Code::WrongState, NOT_APPLIED);
    ok(&store, request("DELETE", "/v1/reservations/1")).await;
    assert_eq!(ok(&store, erase(&ada)).await["reservations"], 1);
}

#[tokio::test]
async fn hold_of_erased_order_brings_no_name_back() {
    let (store, path) = (clothes().await, "/v1/channel-orders/north:7");
    let shipped = json!([{ "sku": "M", "quantity": 1, "shipped": 1 }]);
    ok(&store, put(path, &json!({ "revision": 1, "customer": "ada", "lines": shipped }))).await;
    ok(&store, erase(&json!({ "customer": "ada" }))).await;
    let more = json!({ "customer": "ada", "lines": some("M", 2) });
    ok(&store, put(&format!("{path}/hold"), &more)).await;
    let held = ok(&store, get("/v1/reservations/1")).await;
    assert_eq!((&held["status"], held.get("customer")), (&json!("held"), None));
}

#[tokio::test]
async fn status_of_purge_shows_later_erasure() {
    let store = Store::start().await;
    let waits = async || ok(&store, get("/v1/cluster/purge")).await["erasure_waits"].take();
    for customer in ["ada", "bob"] {
        ok(&store, post("/v1/orders", &sale(customer))).await;
        ok(&store, erase(&json!({ "customer": customer, "unshipped": true }))).await;
        assert_eq!(waits().await, true);
        ok(&store, post("/v1/cluster/purge", &json!({}))).await;
        assert_eq!(waits().await, false);
    }
}

#[tokio::test]
async fn erased_references_still_protect_their_facts() {
    let store = clothes().await;
    let shop = token(&store, "north", "shop", Some("north")).await;
    let sale = json!({
        "lines": some("M", 1), "customer": "ada", "reference": "north:ada@example.com",
        "unique_reference": true,
    });
    let parcel = json!({ "reference": "north:fulfillment-1" });
    let refund = json!({ "refund_cents": 5, "reference": "to ada@", "unique_reference": true });
    for (path, body) in [("", &sale), ("/1/ship", &parcel), ("/1/refund", &refund)] {
        ok(&store, shop(post(&format!("/v1/orders{path}"), body))).await;
    }
    ok(&store, erase(&json!({ "customer": "ada" }))).await;
    let order = ok(&store, shop(get("/v1/orders/1"))).await;
    assert!(!order.to_string().contains("ada@"), "{order}");
    assert!(order["reference"].as_str().unwrap().starts_with("north:erased-"), "{order}");
    assert_eq!(order["shipments"][0]["reference"], parcel["reference"]);
    let found = ok(&store, shop(get("/v1/orders?reference=north:ada@example.com"))).await;
    assert_eq!(found["orders"], json!([order]));
    for (path, body) in [("", &sale), ("/1/refund", &refund)] {
        assert_eq!(store.send(shop(post(&format!("/v1/orders{path}"), body))).await.status, 409);
    }
    assert_eq!(ids(&store, "/v1/orders").await, [1]);
    assert_eq!(ok(&store, post("/v1/orders/1/erase", &json!({}))).await["orders"], 0);
    assert_consistent(&store);
}

#[tokio::test]
async fn invalid_erasure_is_refused() {
    let store = Store::start().await;
    for (body, code, place) in [
        (json!({}), Code::Malformed, ""),
        (json!({ "customer": "" }), Code::Invalid, "/customer"),
        (json!({ "customer": "ada", "cursor": "o1" }), Code::Invalid, "/cursor"),
    ] {
        let problem = store.send(erase(&body)).await.problem(code, NOT_APPLIED);
        assert_eq!(problem.errors[0].pointer, place, "{body}");
    }
}

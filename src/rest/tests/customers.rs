//! `POST /v1/customers/erase`.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, TestRequest, post};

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
    let all = json!({ "customer": "ada", "reference": true, "metadata": true });
    let erased = store.send(erase(&all)).await;
    assert_eq!(erased.status, 200, "{erased:?}");
    assert_eq!(erased.json(), json!({ "orders": 1, "reservations": 1, "next_cursor": null }));
    for kind in ["orders", "reservations"] {
        let gone = store.get(&format!("/v1/{kind}/1")).await.json();
        for field in ["customer", "reference", "metadata"] {
            assert_eq!(gone.get(field), None, "{gone}");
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
async fn erasure_keeps_reference_by_default() {
    let store = Store::start().await;
    assert_eq!(store.send(post("/v1/orders", &sale("ada"))).await.status, 201);
    assert_eq!(store.send(erase(&json!({ "customer": "ada" }))).await.json()["orders"], 1);
    let order = store.get("/v1/orders/1").await.json();
    assert_eq!((order.get("customer"), &order["reference"]), (None, &json!("web-17")));
    assert_eq!(order["metadata"], json!({ "street": "Main St 1" }));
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

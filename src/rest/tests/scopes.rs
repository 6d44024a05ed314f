//! Narrow scopes, as far as they depend on more than the route.

use pygmy_client::api::WriteOutcome;
use pygmy_http::problem::Code;
use serde_json::{Value, json};

use crate::fixtures::store::{Store, get, post, put, request};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

async fn bearer(store: &Store, name: &str, scopes: &[&str]) -> String {
    let created = store.send(post("/v1/tokens", &json!({ "name": name, "scopes": scopes }))).await;
    format!("Bearer {}", created.json()["secret"].as_str().unwrap())
}

fn order() -> Value {
    json!({ "lines": [{ "item": 1, "quantity": 1 }], "customer": "ida", "reference": "ida-1" })
}

#[tokio::test]
async fn checkout_sets_no_prices() {
    let store = Store::start().await;
    let checkout = bearer(&store, "web", &["checkout"]).await;
    let both = bearer(&store, "till", &["checkout", "order"]).await;
    store.send(post("/v1/reservations", &order())).await;
    for (path, line) in [
        ("/v1/orders", json!({ "item": 1, "quantity": 1 })),
        ("/v1/reservations/1/confirm", json!({ "item": 1 })),
    ] {
        let plain = json!({ "lines": [line], "shipping_cents": 490, "tax_cents": 10 });
        let (mut priced, mut reduced, mut less) = (plain.clone(), plain.clone(), plain.clone());
        priced["lines"][0]["unit_price_cents"] = json!(0);
        reduced["lines"][0]["discount_cents"] = json!(1);
        less["discount_cents"] = json!(1);
        let mut whole = plain.clone();
        whole["lines"][0]["total_cents"] = json!(0);
        for body in [&whole, &priced, &reduced, &less] {
            let refused = store.send(post(path, body).header("authorization", &checkout)).await;
            refused.problem(Code::Forbidden, NOT_APPLIED);
        }
        let placed = store.send(post(path, &plain).header("authorization", &checkout)).await;
        assert_eq!(placed.json()["total_cents"], 600, "{placed:?}");
    }
    let reduced = json!({ "lines": order()["lines"], "discount_cents": 1 });
    let placed = store.send(post("/v1/orders", &reduced).header("authorization", &both)).await;
    assert_eq!(placed.status, 201);
}

#[tokio::test]
async fn checkout_learns_no_customer_from_reservations() {
    let store = Store::start().await;
    let checkout = bearer(&store, "web", &["checkout"]).await;
    for _ in 0..2 {
        assert!(store.send(post("/v1/reservations", &order())).await.text().contains("ida"));
    }
    let cart = put("/v1/reservations/1/lines", &json!({ "lines": order()["lines"] }));
    let reply = store.send(cart.header("authorization", &checkout)).await;
    assert!(reply.status == 200 && !reply.text().contains("ida"), "{reply:?}");
    for (method, path, status) in [
        ("POST", "/v1/reservations/1/extend", 200),
        ("POST", "/v1/reservations/1/confirm", 201),
        ("POST", "/v1/reservations/1/confirm", 409),
        ("DELETE", "/v1/reservations/2", 200),
    ] {
        let reply = store.send(request(method, path).header("authorization", &checkout)).await;
        assert!(reply.status == status && !reply.text().contains("ida"), "{path}: {reply:?}");
    }
    assert_eq!(store.get("/v1/orders/1").await.json()["customer"], "ida");
}

/// Released programs refuse a scope that they do not know.
#[tokio::test]
async fn replies_list_narrow_scopes_apart() {
    let store = Store::start().await;
    for (name, scopes, shown) in [
        ("a", ["admin"], json!({ "name": "a", "scopes": ["read", "order", "stock", "admin"] })),
        (
            "b",
            ["checkout"],
            json!({ "name": "b", "scopes": [], "narrow_scopes": ["catalog", "checkout"] }),
        ),
    ] {
        let token = bearer(&store, name, &scopes).await;
        let identity = store.send(get("/v1/identity").header("authorization", token)).await;
        assert_eq!(identity.json(), shown);
    }
    let listed = &store.get("/v1/tokens").await.json()["tokens"][1];
    assert_eq!((&listed["scopes"], &listed["narrow_scopes"]), (&json!([]), &json!(["checkout"])));
}

#[tokio::test]
async fn checkout_neither_passes_stock_nor_finds_references() {
    let store = Store::start().await;
    let checkout = bearer(&store, "web", &["checkout"]).await;
    let confirm = ("/v1/reservations/1/confirm", json!({ "reference": "a" }), "after_expiry");
    for (path, plain, own) in [("/v1/orders", order(), "already_sold"), confirm] {
        for switch in [own, "unique_reference"] {
            let mut body = plain.clone();
            body[switch] = json!(true);
            store
                .send(post(path, &body).header("authorization", &checkout))
                .await
                .problem(Code::Forbidden, NOT_APPLIED);
        }
    }
}

#[tokio::test]
async fn refused_hold_advises_narrow_scope() {
    let store = Store::start().await;
    let checkout = bearer(&store, "web", &["checkout"]).await;
    let hold = put("/v1/channel-orders/web:1/hold", &json!({ "lines": [] }));
    let refused = store.send(hold.header("authorization", &checkout)).await;
    assert!(refused.problem(Code::Forbidden, NOT_APPLIED).detail.contains("the scope shop"));
}

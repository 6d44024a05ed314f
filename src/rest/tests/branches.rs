//! A token with the scope `branch` does the day of its location, and a link signs a device in.

use pygmy_http::problem::Code;
use pygmy_storage::disk::Level;
use serde_json::{Value, json};

use super::{
    facts::{of, table},
    locations::{lamps, shelves, till},
    shipping::{ids, ok},
};
use crate::fixtures::store::{Store, TestRequest, get, post, request};

fn with_secret(created: &Value) -> impl Fn(TestRequest) -> TestRequest + use<> {
    let bearer = format!("Bearer {}", created["secret"].as_str().unwrap());
    move |request: TestRequest| request.header("authorization", &bearer)
}

/// Ada's order 1 and reservation 1 wait in town, and Bo's order 2 and reservation 2 at the outlet.
/// Cy's order 3 is shipped from the pool. The tills of town and of the outlet have sold 4 and 5.
async fn chain(scope: &str) -> (Store, impl Fn(TestRequest) -> TestRequest) {
    let store = lamps().await;
    for (customer, location) in [("Ada", "town"), ("Bo", "outlet")] {
        let promise = of(1, json!({ "customer": customer, "pickup_location": location }));
        ok(&store, post("/v1/orders", &promise)).await;
        ok(&store, post("/v1/reservations", &promise)).await;
    }
    ok(&store, post("/v1/orders", &of(1, json!({ "customer": "Cy" })))).await;
    ok(&store, till("town", 1)).await;
    ok(&store, till("outlet", 2)).await;
    let body = json!({ "name": "phone", scope: true, "location": "town" });
    let created = ok(&store, post("/v1/tokens", &body)).await;
    (store, with_secret(&created))
}

#[tokio::test]
async fn branch_sees_only_its_location() {
    let (store, town) = chain("branch").await;
    for (path, list, fields, expected) in [
        ("/v1/orders", "orders", "id customer", &["1 Ada", "4 null"][..]),
        ("/v1/orders?customer=Bo", "orders", "id", &[]),
        ("/v1/orders?customer_contains=y", "orders", "id", &[]),
        ("/v1/orders?fulfillment=open", "orders", "id", &["1"]),
        ("/v1/open-orders", "groups", "fulfillment orders", &["to_collect 1"]),
        ("/v1/reservations", "reservations", "customer", &["Ada"]),
        ("/v1/reservations?q=bo", "reservations", "id", &[]),
        ("/v1/items/1/ledger", "rows", "delta location", &["-1 town", "3 town"]),
        ("/v1/sales?by=location", "rows", "location sold", &["town 2"]),
    ] {
        assert_eq!(table(&ok(&store, town(get(path))).await[list], fields), expected, "{path}");
    }
    for (path, code) in [
        ("/v1/orders/2", "not_found"),
        ("/v1/orders/3", "not_found"),
        ("/v1/orders/2/parcels", "not_found"),
        ("/v1/reservations/2", "not_found"),
        ("/v1/orders?pickup_location=outlet", "forbidden"),
        ("/v1/orders?fulfillment_location=main", "forbidden"),
        ("/v1/reservations?pickup_location=outlet", "forbidden"),
        ("/v1/items/1/ledger?location=main", "forbidden"),
        ("/v1/sales?location=outlet", "forbidden"),
        ("/v1/losses?location=outlet", "forbidden"),
        ("/v1/channel-orders", "forbidden"),
        ("/v1/export?what=orders", "forbidden"),
    ] {
        assert_eq!(store.send(town(get(path))).await.json()["code"], code, "{path}");
    }
}

#[tokio::test]
async fn branch_hands_over_and_takes_back() {
    let (store, town) = chain("branch").await;
    let before = store.contents().await;
    for (refused, code) in [
        (post("/v1/orders/2/ship", &json!({})), "not_found"),
        (post("/v1/orders/2/ship?dry_run=true", &json!({})), "not_found"),
        (post("/v1/orders/3/ship", &json!({ "already_shipped": true })), "not_found"),
        (
            post("/v1/orders/1/ship", &json!({ "already_shipped": true, "location": "main" })),
            "forbidden",
        ),
        (post("/v1/orders/1/cancel", &json!({})), "forbidden"),
        (request("DELETE", "/v1/reservations/2"), "not_found"),
    ] {
        let path = refused.path().to_owned();
        assert_eq!(store.send(town(refused)).await.json()["code"], code, "{path}");
    }
    assert_eq!(store.contents().await, before);
    let shipped = ok(&store, town(post("/v1/orders/1/ship", &json!({})))).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 2, town 1");
    let mistake = json!({ "shipment": shipped["shipments"][0]["index"] });
    ok(&store, town(post("/v1/orders/1/unship", &mistake))).await;
    assert_eq!(shelves(&store).await, "main 5, outlet 2, town 2");
    ok(&store, town(request("DELETE", "/v1/reservations/1"))).await;
    assert_eq!(ok(&store, town(get("/v1/reservations/1"))).await["status"], "released");
}

#[tokio::test]
async fn branch_takes_back_no_foreign_shipment() {
    let (store, _) = chain("branch").await;
    let token = json!({ "name": "depot", "branch": true, "location": "main" });
    let depot = with_secret(&ok(&store, post("/v1/tokens", &token)).await);
    let sent = json!({ "already_shipped": true, "location": "town" });
    let shipped = ok(&store, post("/v1/orders/3/ship", &sent)).await;
    let mistake = json!({ "shipment": shipped["shipments"][0]["index"] });
    let before = shelves(&store).await;
    let refusal = store.send(depot(post("/v1/orders/3/unship", &mistake))).await.json();
    assert_eq!(refusal["code"], "forbidden", "{refusal}");
    assert_eq!(shelves(&store).await, before);
}

#[tokio::test]
async fn clerk_gains_no_customer() {
    let (store, clerk) = chain("clerk").await;
    for path in ["/v1/orders/1", "/v1/open-orders", "/v1/sales", "/v1/items/1/ledger"] {
        store.send(clerk(get(path))).await.problem(Code::Forbidden, None);
    }
    let found = ok(&store, clerk(get("/v1/reservations?q=ada&pickup_location=town"))).await;
    assert_eq!(found["reservations"], json!([]));
}

#[tokio::test]
async fn till_gains_no_ended_reservation() {
    let (store, _) = chain("branch").await;
    let body = json!({ "name": "till", "channel_only": true, "channel": "a", "location": "town" });
    let till = with_secret(&ok(&store, post("/v1/tokens", &body)).await);
    ok(&store, request("DELETE", "/v1/reservations/1")).await;
    for filter in ["status=released", "q=ada"] {
        let path = format!("/v1/reservations?pickup_location=town&{filter}");
        assert_eq!(ids(&store, &path).await, [1]);
        assert_eq!(ok(&store, till(get(&path))).await["reservations"], json!([]), "{filter}");
    }
}

#[tokio::test]
async fn link_signs_one_device_in() {
    let store = lamps().await;
    let mut body = json!({ "name": "phone", "branch": true, "location": "town" });
    body["sign_in_url"] = json!("https://stock.example/");
    let created = ok(&store, post("/v1/tokens", &body)).await;
    let secret = created["secret"].as_str().unwrap();
    assert_eq!(created["link"], format!("https://stock.example/ui/#/sign-in?code={secret}"));
    assert!(created["qr_code"][0].as_str().unwrap().starts_with("11111110"));
    let (link, sign_in) = (with_secret(&created), || request("POST", "/v1/sign-in"));
    store.send(link(get("/v1/items/1"))).await.problem(Code::Forbidden, None);
    assert!(ok(&store, get("/v1/tokens")).await["tokens"][0]["link_expires_at"].is_string());

    let phone = with_secret(&ok(&store, link(sign_in())).await);
    assert_eq!(store.send(link(sign_in())).await.json()["code"], "unauthenticated");
    let again = store.send(phone(sign_in())).await.json();
    assert_eq!(again["code"], "forbidden");
    assert!(again["detail"].as_str().unwrap().contains("signed in already"), "{again}");
    let identity = ok(&store, phone(get("/v1/identity"))).await;
    assert_eq!(table(&json!([identity]), "branch clerk expires_at"), ["true true null"]);
    store.send(request("DELETE", "/v1/tokens/phone")).await;
    store.send(phone(get("/v1/items/1"))).await.problem(Code::Unauthenticated, None);
}

#[tokio::test]
async fn earlier_level_refuses_what_it_lacks() {
    let store = Store::start_at(Level::SERVED).await;
    let link = json!({ "name": "b", "scopes": ["read"], "sign_in_url": "http://a" });
    for request in [
        post("/v1/tokens", &json!({ "name": "a", "branch": true, "location": "main" })),
        post("/v1/tokens", &link),
        post("/v1/items/1/stock", &json!({ "delta": -1, "reason": "stolen" })),
        post("/v1/minimums", &of(1, json!({}))),
    ] {
        let problem = store.send(request).await.json();
        assert!(problem["detail"].as_str().unwrap().contains("level 17"), "{problem}");
    }
}

//! A token with the scope `channel` sees and changes nothing of other channels.

use pygmy_client::api::{CreateToken, Scope, WriteOutcome};
use pygmy_http::{
    endpoints::{ENDPOINTS, operations},
    problem::Code,
};
use serde_json::{Value, json};

use super::{
    facts::{of, table, token},
    shipping::{committing, ok},
};
use crate::{
    Settings,
    fixtures::store::{Store, TestRequest, get, post, request, settings},
    handlers::document::DOCUMENT,
};

const NOT_APPLIED: Option<WriteOutcome> = Some(WriteOutcome::NotApplied);

fn sale(customer: &str) -> Value {
    of(1, json!({ "customer": customer, "reference": "1001", "unique_reference": true }))
}

/// A secured store whose first order and reservation are not those of its till.
async fn beside(channel: Option<&str>) -> (Store, impl Fn(TestRequest) -> TestRequest + use<>) {
    let store = committing().await;
    let web = token(&store, "shop", "order", channel).await;
    ok(&store, web(post("/v1/orders", &sale("hidden"))).key("first")).await;
    ok(&store, web(post("/v1/reservations", &of(1, json!({ "customer": "hidden" }))))).await;
    let till = token(&store, "till-1", "channel", Some("town")).await;
    (store.with_settings(Settings { require_token: true, ..settings() }), till)
}

#[tokio::test]
async fn no_route_shows_or_changes_other_channel() {
    for channel in [None, Some("web")] {
        let (store, till) = beside(channel).await;
        let others = || {
            let view = store.node.view();
            (view.full_order(1).unwrap(), view.reservation(1).cloned())
        };
        let before = others();
        for (row, (method, path)) in
            ENDPOINTS.iter().zip(operations()).filter(|(row, _)| row.scope().is_some())
        {
            let content =
                &DOCUMENT["paths"][row.path][row.method.to_lowercase()]["requestBody"]["content"];
            let mut sent = till(request(method.as_str(), &path));
            if let Some(example) = content["application/json"].get("example") {
                sent = sent.json(&example.to_string());
            }
            let reply = store.send(sent).await;
            let is_of_other =
                ["/v1/orders/1", "/v1/reservations/1"].iter().any(|start| path.starts_with(start));
            let is_unknown = matches!(reply.status.as_u16(), 403 | 404);
            assert!(
                is_unknown || !is_of_other && reply.status.is_success(),
                "{path}: {}",
                reply.text()
            );
            assert!(
                !["hidden", "\"shop\"", "\"1001\""].iter().any(|word| reply.text().contains(word)),
                "{path}"
            );
            assert_eq!(others(), before, "{method} {path}");
        }
    }
}

#[tokio::test]
async fn keys_and_references_belong_to_channel() {
    for channel in [None, Some("web")] {
        let (store, till) = beside(channel).await;
        let send = |key| store.send(till(post("/v1/orders", &sale("hidden"))).key(key));
        assert_eq!(send("first").await.json()["id"], 2);
        assert!(send("first").await.replayed());
        assert_eq!(send("second").await.json()["order"]["id"], 2);
        let mut keyed = sale("hidden");
        keyed["idempotency_key"] = json!("first");
        let batch = ok(&store, till(post("/v1/orders/batch", &json!({ "orders": [keyed] })))).await;
        assert_eq!(batch["results"][0]["order"]["channel"], "town");
        assert_eq!(table(&ok(&store, till(get("/v1/orders"))).await["orders"], "id"), ["2"]);
        ok(&store, till(request("POST", "/v1/orders/2/cancel"))).await;
    }
}

#[tokio::test]
async fn sale_from_before_channels_is_booked_once() {
    let (store, mut body) = (committing().await, sale("hidden"));
    body["already_sold"] = json!(true);
    ok(&store, post("/v1/orders", &body)).await;
    let till = token(&store, "till-1", "channel", Some("town")).await;
    let again = store.send(till(post("/v1/orders", &body))).await.json();
    assert_eq!((&again["code"], &again["order"]), (&json!("reference_taken"), &Value::Null));
}

#[tokio::test]
async fn token_names_no_other_channel() {
    let (store, till) = beside(Some("web")).await;
    let one = of(1, json!({ "channel": "web" }));
    let batch = |atomic| {
        post("/v1/orders/batch", &json!({ "atomic": atomic, "orders": [of(1, json!({})), one] }))
    };
    for request in
        [post("/v1/orders", &one), post("/v1/reservations", &one), batch(true), batch(false)]
    {
        store.send(till(request)).await.problem(Code::Forbidden, NOT_APPLIED);
    }
    store.send(till(get("/v1/orders?channel=web"))).await.problem(Code::Forbidden, None);
}

#[tokio::test]
async fn scope_needs_channel_and_stands_alone() {
    let store = Store::start().await;
    for (scopes, channel) in [(&["channel"][..], None), (&["channel", "read"], Some("town"))] {
        let body = json!({ "name": "till", "scopes": scopes, "channel": channel });
        store.send(post("/v1/tokens", &body)).await.problem(Code::Invalid, NOT_APPLIED);
    }
}

#[tokio::test]
async fn token_with_all_scopes_needs_no_channel() {
    let all = CreateToken::new("all", Scope::ALL.to_vec());
    assert_eq!(Store::start().await.send(post("/v1/tokens", &json!(all))).await.status, 201);
}

#[tokio::test]
async fn channels_share_no_idempotency_key() {
    let store = committing().await;
    let order = || post("/v1/orders", &of(1, json!({}))).key("order-17");
    assert_eq!(ok(&store, order()).await["id"], 1);
    for (name, channel, id) in [("a", "north", 2), ("b", "south", 3), ("replaced", "north", 2)] {
        let shop = token(&store, name, "checkout", Some(channel)).await;
        assert_eq!(ok(&store, shop(order())).await["id"], id, "{name}");
    }
}

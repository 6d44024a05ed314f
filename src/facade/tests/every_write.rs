//! What each route that writes must do. `outcomes` checks that no route lacks a case.

use std::panic::{AssertUnwindSafe, catch_unwind};

use http::{
    HeaderName, HeaderValue, StatusCode,
    header::{ETAG, IF_MATCH},
};
use pygmy_client::api::header;
use pygmy_http::endpoints::{self, Mark};
use pygmy_rest::fixtures::refusing::RefusingNode;
use serde_json::{Value, json};
use tokio::runtime::Builder;

use super::{
    network::Network,
    writes::{self, request, send},
};
use crate::upstream::{UpstreamReply, UpstreamRequest};

/// Calls `test` with the request of each case, and a node of its own.
fn for_each_write(test: impl Fn(&Network, UpstreamRequest)) {
    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let failed = writes::ALL.into_iter().filter_map(|write| {
        let node = runtime.block_on(RefusingNode::start());
        let network = Network::new(node, runtime.handle().clone(), None);
        send(&network, "POST", "/v1/items/1/stock", &json!({ "set": 1000, "reason": "count" }));
        let request = write(&network, 1);
        let name = format!("{} {}", request.method, request.target);
        catch_unwind(AssertUnwindSafe(|| test(&network, request))).err().map(|_| name)
    });
    assert_eq!(failed.collect::<Vec<_>>(), [""; 0]);
}

fn with(request: &UpstreamRequest, name: HeaderName, value: HeaderValue) -> UpstreamRequest {
    let mut request = request.clone();
    request.headers.insert(name, value);
    request
}

/// The path of the object that a write changes.
fn object_of(write: &UpstreamRequest) -> String {
    match write.target.as_str() {
        "/v1/skus/shop" | "/v1/skus/shop/stock" => "/v1/items/2".to_owned(),
        target => target.split('/').take(4).collect::<Vec<_>>().join("/"),
    }
}

/// Changes each object that a case can have written, in each way that it still allows.
fn change_everything(network: &Network) {
    let refund = json!({ "refund_cents": 1, "reason": "later" });
    let patch = json!({ "label": "later", "customer": "later", "metadata": { "k": "later" } });
    for id in 1..=2 {
        let held = format!("/v1/reservations/{id}");
        send(network, "POST", &format!("{held}/extend"), &json!({ "ttl_seconds": 6000 }));
        let cart = json!({ "lines": [{ "item": 1, "quantity": 3 }] });
        send(network, "PUT", &format!("{held}/lines"), &cart);
        send(network, "POST", &format!("{held}/confirm"), &Value::Null);
        let order = format!("/v1/orders/{id}");
        send(network, "PATCH", &order, &patch);
        send(network, "POST", &format!("{order}/return"), &refund);
        send(network, "POST", &format!("{order}/cancel"), &Value::Null);
    }
    for id in 1..=9 {
        let item = format!("/v1/items/{id}");
        send(network, "PATCH", &item, &json!({ "title": "Later", "price_cents": 77 }));
        send(network, "POST", &format!("{item}/stock"), &json!({ "set": 77, "reason": "count" }));
    }
    send(network, "POST", "/v1/cluster/maintenance", &json!({ "on": false }));
    send(network, "PUT", "/v1/policy/stock", &json!({ "commit_until_shipped": false }));
    send(network, "PUT", "/v1/policy/currency", &json!({ "currency": "USD" }));
    send(network, "PATCH", "/v1/cluster/settings", &json!({ "keep_days": 77 }));
    let mut policy = send(network, "GET", "/v1/policy", &Value::Null);
    policy["restock_quantity"] = 77.into();
    send(network, "PUT", "/v1/policy", &policy);
    send(network, "DELETE", "/v1/tokens/shop", &Value::Null);
}

/// A reply without the marks of a replay, and without the fields that are about the present.
fn shown(reply: &UpstreamReply) -> (StatusCode, Option<HeaderValue>, Value) {
    let text = String::from_utf8_lossy(reply.buffered().unwrap());
    let text = text.replace(r#""replayed":true"#, r#""replayed":false"#);
    let mut body: Value = serde_json::from_str(&text).unwrap_or_else(|_| text.clone().into());
    if let Some(fields) = body.as_object_mut() {
        fields
            .retain(|name, _| name != "Stock" && name != "Time" && !name.starts_with("uncounted"));
        // A shop gets the present stock, which has an index of its own.
        fields.retain(|name, value| name != "stock" || !value.is_object());
        // A key's record cannot keep the 10,000 items of a delivery or a count.
        let lines = fields.get_mut("lines").and_then(Value::as_array_mut).into_iter().flatten();
        for line in
            lines.filter_map(Value::as_object_mut).filter(|line| line.contains_key("difference"))
        {
            line.retain(|name, _| {
                !["title", "on_hand", "committed", "available"].contains(&name.as_str())
            });
        }
    }
    (reply.status, reply.headers.get(ETAG).cloned(), body)
}

#[test]
fn replay_shows_effect_of_its_own_write() {
    for_each_write(|network, write| {
        let write = with(&write, header::IDEMPOTENCY_KEY, HeaderValue::from_static("key"));
        let write = with(&write, header::REQUEST_ID, HeaderValue::from_static("same"));
        let first = network.deliver(&write);
        change_everything(network);
        let changes = || network.node.node().view().state.change_count();
        let (before, replay) = (changes(), network.deliver(&write));
        if write.target == "/v1/tokens" {
            // The store does not have the secret.
            assert_eq!(shown(&replay).2["outcome"], "applied");
        } else if !writes::is_repeatable(&write) {
            assert_eq!((shown(&replay), changes()), (shown(&first), before));
        }
    });
}

#[test]
fn if_match_is_never_ignored() {
    for_each_write(|network, write| {
        let endpoint = endpoints::find(&write.method, &write.target).endpoint;
        // The clients of 2019 know no versions.
        if endpoint.is(Mark::Legacy) {
            return;
        }
        let applied = || network.node.node().view().state.change_count();
        let before = applied();
        let stale = network.deliver(&with(&write, IF_MATCH, HeaderValue::from_static("\"99999\"")));
        assert_eq!((stale.status, applied()), (StatusCode::PRECONDITION_FAILED, before));
        if endpoint.is(Mark::Versioned) {
            let read = network.deliver(&request("GET", &object_of(&write), &Value::Null));
            let write = with(&write, IF_MATCH, read.headers[ETAG].clone());
            assert!(network.deliver(&write).status.is_success());
            assert!(!network.deliver(&write).status.is_success(), "the version has not changed");
        }
    });
}

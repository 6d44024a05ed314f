//! A valid request for each route that writes, which can be made any number of times.

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, header::CONTENT_TYPE};
use serde_json::{Value, json};

use super::network::Network;
use crate::upstream::UpstreamRequest;

/// Makes the request of the case with this number, after the writes that it needs.
pub(super) type Write = fn(&Network, u64) -> UpstreamRequest;

/// Whether the store executes a write again when it is repeated, because that has no effect.
pub(super) fn is_repeatable(request: &UpstreamRequest) -> bool {
    let parts = ["/erase", "/cluster/level", "/cluster/members", "/join-tokens", "/cluster/secret"];
    parts.iter().any(|part| request.target.contains(part))
}

pub(super) const ALL: [Write; 59] = [
    |_, _| request("POST", "/v1/orders", &order(1)),
    // The store records its refusal.
    |_, _| request("POST", "/v1/orders", &order(3)),
    |_, _| request("GET", "/buy/1/", &Value::Null),
    |_, n| {
        let item = |sku| json!({ "sku": sku, "title": "T", "topic": "T", "price_cents": 1 });
        let items = [item(format!("first-{n}")), item(format!("second-{n}"))];
        request("POST", "/v1/items/batch", &json!({ "items": items }))
    },
    |_, _| {
        request(
            "POST",
            "/v1/orders/batch",
            &json!({ "atomic": false, "orders": [order(1), order(1)] }),
        )
    },
    |_, n| {
        let keyed = |key| json!({ "lines": order(1)["lines"], "idempotency_key": key });
        let orders = [keyed(format!("a{n}")), keyed(format!("b{n}"))];
        request("POST", "/v1/orders/batch", &json!({ "atomic": true, "orders": orders }))
    },
    |_, n| {
        let lines = [json!({ "item": 1, "quantity": 1, "unit_price_cents": 5 })];
        let order = json!({ "number": format!("{n}"), "placed_at": "2019-05-02", "lines": lines });
        request("POST", "/v1/orders/import", &json!({ "orders": [order] }))
    },
    |net, _| request("POST", &format!("{}/cancel", placed(net)), &Value::Null),
    |net, _| {
        let body = json!({ "lines": order(1)["lines"], "restock": true });
        request("POST", &format!("{}/return", placed(net)), &body)
    },
    |net, _| request("PATCH", &placed(net), &json!({ "label": "sent" })),
    |net, _| {
        send(net, "PUT", "/v1/policy/stock", &json!({ "commit_until_shipped": true }));
        request("POST", &format!("{}/ship", placed(net)), &Value::Null)
    },
    |net, _| {
        let body = json!({ "lines": order(1)["lines"], "customer": "ada" });
        let id = &send(net, "POST", "/v1/orders", &body)["id"];
        request("POST", &format!("/v1/orders/{id}/erase"), &Value::Null)
    },
    |net, _| {
        send(net, "PUT", "/v1/policy/stock", &json!({ "commit_until_shipped": true }));
        let order = placed(net);
        let shipped = send(net, "POST", &format!("{order}/ship"), &Value::Null);
        request("POST", &format!("{order}/unship"), &json!({ "shipment": shipped["version"] }))
    },
    |net, _| {
        request("POST", &format!("{}/refund", placed(net)), &json!({ "lines": order(1)["lines"] }))
    },
    |net, _| {
        request("POST", &format!("{}/cancel", placed(net)), &json!({ "lines": order(1)["lines"] }))
    },
    |net, n| {
        let body = json!({ "lines": order(1)["lines"], "customer": format!("c{n}") });
        send(net, "POST", "/v1/orders", &body);
        request("POST", "/v1/customers/erase", &json!({ "customer": format!("c{n}") }))
    },
    |_, _| request("POST", "/v1/reservations", &order(1)),
    |net, _| request("POST", &format!("{}/confirm", held(net)), &Value::Null),
    |net, _| request("POST", &format!("{}/extend", held(net)), &json!({ "ttl_seconds": 5000 })),
    |net, _| request("DELETE", &held(net), &Value::Null),
    |net, _| {
        request("POST", &format!("{}/edit", placed(net)), &json!({ "add": order(1)["lines"] }))
    },
    |net, n| {
        send(net, "PATCH", "/v1/items/1", &json!({ "sku": "one" }));
        let body = json!({ "lines": [{ "sku": "one", "quantity": 1 }] });
        request("PUT", &format!("/v1/channel-orders/{n}/hold"), &body)
    },
    |net, n| {
        send(net, "PATCH", "/v1/items/1", &json!({ "sku": "one" }));
        let body = json!({ "revision": 1, "lines": [{ "sku": "one", "quantity": 1 }] });
        request("PUT", &format!("/v1/channel-orders/{n}"), &body)
    },
    |_, n| request("POST", "/v1/deliveries", &sheet(n)),
    |_, n| request("POST", "/v1/counts", &sheet(n)),
    |_, n| request("POST", "/v1/safety-stocks", &sheet(n)),
    |_, n| request("POST", "/v1/minimums", &sheet(n)),
    |net, _| request("PUT", &location(net, "shop"), &json!({ "pooled": false })),
    |net, _| request("DELETE", &location(net, "shop"), &Value::Null),
    |net, n| {
        location(net, "town");
        let mut body = sheet(n);
        (body["from"], body["to"], body["lines"]) =
            ("main".into(), "town".into(), order(1)["lines"].take());
        request("POST", "/v1/transfers", &body)
    },
    |_, _| {
        let body = json!({ "lines": order(1)["lines"], "restock": true, "refund_cents": 5 });
        request("POST", "/v1/returns", &body)
    },
    |_, n| request("POST", "/v1/items", &item(n)),
    |_, n| request("PUT", "/v1/items/2", &item(n)),
    |_, n| request("PATCH", "/v1/items/2", &json!({ "price_cents": n })),
    |net, n| {
        send(net, "PUT", "/v1/items/2", &item(n));
        request("DELETE", "/v1/items/2", &Value::Null)
    },
    |_, n| request("POST", "/v1/items/2/codes", &json!({ "codes": [format!("c{n}")] })),
    |_, _| request("DELETE", "/v1/items/2/withheld", &Value::Null),
    |_, _| request("DELETE", "/v1/unknown-skus?sku=*", &Value::Null),
    |_, _| request("POST", "/v1/items/2/stock", &json!({ "delta": 1, "reason": "received" })),
    |net, _| {
        send(net, "PATCH", "/v1/items/2", &json!({ "sku": "shop" }));
        request("POST", "/v1/skus/shop/stock", &json!({ "delta": 1, "reason": "received" }))
    },
    |net, n| {
        send(net, "PATCH", "/v1/items/2", &json!({ "sku": "shop" }));
        request("PATCH", "/v1/skus/shop", &json!({ "title": format!("By SKU {n}") }))
    },
    |net, _| {
        send(net, "POST", "/v1/items/3/stock", &json!({ "set": 0, "reason": "count" }));
        request("POST", "/restock/", &Value::Null)
    },
    |_, n| {
        let body = Bytes::from(format!("id,title,topic,price_cents\n2,Title,A,{n}\n"));
        let mut import = request("POST", "/v1/import", &Value::Null);
        import.headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/csv"));
        UpstreamRequest { body, ..import }
    },
    |net, _| request("PUT", "/v1/policy", &send(net, "GET", "/v1/policy", &Value::Null)),
    |_, _| request("PUT", "/v1/policy/currency", &json!({ "currency": "EUR" })),
    |_, _| request("PUT", "/v1/policy/money", &json!({ "currency": "EUR" })),
    |_, _| request("PUT", "/v1/policy/time-zone", &json!({ "time_zone": "Europe/Berlin" })),
    |_, _| request("PUT", "/v1/policy/stock", &json!({ "commit_until_shipped": true })),
    |net, _| {
        send(net, "POST", "/v1/cluster/maintenance", &json!({ "on": false }));
        request("POST", "/v1/cluster/maintenance", &json!({ "on": true }))
    },
    |_, _| request("PATCH", "/v1/cluster/settings", &json!({ "keep_days": 30 })),
    |_, _| request("POST", "/v1/cluster/level", &Value::Null),
    |_, _| request("POST", "/v1/cluster/purge", &Value::Null),
    |_, _| {
        request("POST", "/v1/cluster/members", &json!({ "action": "resume", "member": "alone" }))
    },
    |net, _| {
        send(net, "DELETE", "/v1/tokens/shop", &Value::Null);
        request("POST", "/v1/tokens", &token())
    },
    |net, _| {
        send(net, "POST", "/v1/tokens", &token());
        request("DELETE", "/v1/tokens/shop", &Value::Null)
    },
    |_, n| request("POST", "/v1/cluster/join-tokens", &join_token(n)),
    |net, n| {
        send(net, "POST", "/v1/cluster/join-tokens", &join_token(n));
        request("DELETE", "/v1/cluster/join-tokens/00000000", &Value::Null)
    },
    |_, _| request("POST", "/v1/cluster/secret", &Value::Null),
    |net, _| {
        let cart = json!({ "lines": [{ "item": 1, "quantity": 2 }] });
        request("PUT", &format!("{}/lines", held(net)), &cart)
    },
];

/// A request with a JSON body, or without one for null.
pub(super) fn request(method: &str, target: &str, body: &Value) -> UpstreamRequest {
    let mut request = UpstreamRequest::get(target, HeaderMap::new());
    request.method = method.parse().unwrap();
    if !body.is_null() {
        request.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        request.body = body.to_string().into();
    }
    request
}

/// Sends a request to the node itself, and returns the body of the reply.
pub(super) fn send(network: &Network, method: &str, target: &str, body: &Value) -> Value {
    let reply = network.deliver(&request(method, target, body));
    serde_json::from_slice(reply.buffered().unwrap()).unwrap_or_default()
}

fn order(item: u64) -> Value {
    json!({ "lines": [{ "item": item, "quantity": 1 }] })
}

fn sheet(n: u64) -> Value {
    json!({ "reference": n.to_string(), "lines": [{ "item": 2, "quantity": n + 1 }] })
}

fn item(price_cents: u64) -> Value {
    json!({ "title": "Title", "topic": "A", "price_cents": price_cents })
}

/// Two tokens alternate, which stays below the limit of their number.
fn join_token(case: u64) -> Value {
    let hash = format!("{:064}", case % 2);
    json!({ "secret_hash": hash, "role": "member", "uses": 1, "ttl_seconds": 3600 })
}

fn token() -> Value {
    json!({ "name": "shop", "scopes": ["read"] })
}

/// The path of a new order.
fn placed(network: &Network) -> String {
    format!("/v1/orders/{}", send(network, "POST", "/v1/orders", &order(1))["id"])
}

/// The path of a new reservation.
fn held(network: &Network) -> String {
    format!("/v1/reservations/{}", send(network, "POST", "/v1/reservations", &order(1))["id"])
}

/// The path of a pooled location.
fn location(network: &Network, name: &str) -> String {
    let path = format!("/v1/locations/{name}");
    send(network, "PUT", "/v1/policy/stock", &json!({ "commit_until_shipped": true }));
    send(network, "PUT", &path, &json!({ "pooled": true }));
    path
}

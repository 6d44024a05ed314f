//! Constructed replies: their interpretation, and the violations in them.

mod follow_ups;
mod orders;
mod reads;
mod stock;

use serde_json::{Value, json};

use super::*;
use crate::history::{BuyReply, Key, Line, Lines, Series};

const KEY: Key = Key { series: Series::Buy, client: 1, number: 2 };

fn lines() -> Lines {
    Lines::from_slice(&[Line { item: 3, quantity: 2 }]).unwrap()
}

fn reply(status: u16, body: &Value) -> Reply {
    Reply {
        status,
        index: Some(10),
        has_node: true,
        has_request_id: true,
        has_retry_after: status == 503,
        is_problem: status >= 400,
        staleness_ms: Some(5),
        body: body.to_string().into(),
        ..Reply::default()
    }
}

/// Replaces fields of a body.
fn with(mut body: Value, fields: Value) -> Value {
    for (field, value) in fields.as_object().unwrap() {
        body[field] = value.clone();
    }
    body
}

fn order() -> Value {
    json!({
        "id": 4, "total_cents": 206, "status": "placed", "reference": "b1-2", "index": 10,
        "placed_at": "2019-04-01T00:00:00Z",
        "lines": [{"item": 3, "title": "t", "quantity": 2, "unit_price_cents": 103}],
    })
}

fn item(stock: u64) -> Value {
    json!({
        "id": 3, "title": "t", "topic": "Misc", "price_cents": 103, "stock": stock, "reserved": 0,
        "available": stock, "version": 10, "created_at": "", "updated_at": "",
    })
}

fn problem(status: u16, code: &str, outcome: Option<&str>) -> Value {
    let mut problem = json!({
        "type": format!("about:blank#{code}"), "title": code, "status": status, "detail": "",
        "code": code, "retryable": true,
    });
    if let Some(outcome) = outcome {
        problem["outcome"] = outcome.into();
    }
    problem
}

fn out_of_stock() -> Value {
    with(
        problem(409, "out_of_stock", Some("not_applied")),
        json!({"item": 3, "requested": 2, "available": 1}),
    )
}

/// The violated rules.
fn violated(inspector: Inspector) -> Vec<&'static str> {
    inspector.violations.kinds.into_keys().collect()
}

/// The interpretation of a reply to a purchase, and the violated rules.
fn buy(reply: &Reply) -> (BuyReply, Vec<&'static str>) {
    let mut inspector = Inspector::default();
    let interpreted = inspector.buy(Ok(reply), KEY, lines());
    (interpreted, violated(inspector))
}

#[test]
fn cluster_errors_are_interpreted_by_outcome() {
    for (status, code, outcome, expected) in [
        (503, "no_leader", "not_applied", BuyReply::NotApplied),
        (503, "leadership_lost", "unknown", BuyReply::Unknown),
        (503, "leadership_lost", "not_applied", BuyReply::NotApplied),
        (503, "recovering", "not_applied", BuyReply::NotApplied),
        (504, "timeout", "unknown", BuyReply::Unknown),
        (504, "timeout", "applied", BuyReply::Applied),
    ] {
        let mut reply = reply(status, &problem(status, code, Some(outcome)));
        reply.index = None;
        assert_eq!(buy(&reply), (expected, vec![]), "{code} {outcome}");
    }
}

#[test]
fn missing_reply_is_unknown_unless_not_sent() {
    let mut inspector = Inspector::default();
    assert_eq!(inspector.buy(Err(Failure::Unknown), KEY, lines()), BuyReply::Unknown);
    assert_eq!(inspector.buy(Err(Failure::NotSent), KEY, lines()), BuyReply::NotApplied);
    assert_eq!(inspector.count(Kind::Buy, "no reply"), 1);
    assert_eq!(inspector.count(Kind::Buy, "not sent"), 1);
}

#[test]
fn missing_headers_are_violations() {
    let mut without_index = reply(201, &order());
    without_index.index = None;
    assert!(buy(&without_index).1.contains(&"reply without Pygmy-Index"));
    let mut without_node = reply(201, &order());
    without_node.has_node = false;
    assert_eq!(buy(&without_node).1, ["reply without Pygmy-Node or X-Request-Id"]);
    let mut without_retry_after = reply(503, &problem(503, "no_leader", Some("not_applied")));
    without_retry_after.has_retry_after = false;
    assert_eq!(buy(&without_retry_after).1, ["429 or 503 without Retry-After"]);
}

#[test]
fn wrong_errors_are_violations() {
    let unexpected = "unexpected status or code";
    for (status, code, outcome, rule) in [
        (500, "internal", Some("unknown"), unexpected),
        (400, "malformed", Some("not_applied"), unexpected),
        (404, "not_found", Some("not_applied"), unexpected),
        (503, "broken", Some("not_applied"), unexpected),
        (503, "no_leader", None, "write error without outcome"),
        (503, "overloaded", Some("unknown"), "outcome unknown where it must be not_applied"),
    ] {
        let reply = reply(status, &problem(status, code, outcome));
        assert_eq!(buy(&reply).1, [rule], "{status} {code}");
    }
    let mut other_type = reply(503, &problem(503, "no_leader", Some("not_applied")));
    other_type.is_problem = false;
    assert_eq!(buy(&other_type).1, ["error that is not a problem document"]);
    assert_eq!(buy(&reply(503, &json!("down"))).1, ["error that is not a problem document"]);
}

//! Replies to reads of items and orders.

use super::*;
use crate::history::{Found, Level, LogIndex};

/// The interpretation of a reply to a read of item 3, and the violated rules.
fn read(
    reply: &Reply,
    level: Level,
    staleness_max_ms: Option<u64>,
) -> (Option<(LogIndex, ItemSeen)>, Vec<&'static str>) {
    let mut inspector = Inspector::default();
    let interpreted = inspector.item_read(Kind::ReadStale, Ok(reply), 3, level, staleness_max_ms);
    (interpreted, violated(inspector))
}

#[test]
fn item_read_is_interpreted() {
    let seen = ItemSeen { id: 3, stock: 7, reserved: 0, committed: 0, version: 10 };
    assert_eq!(read(&reply(200, &item(7)), Level::Stale, Some(5)), (Some((10, seen)), vec![]));
    // The error of a read has no outcome.
    let no_leader = problem(503, "no_leader", None);
    assert_eq!(read(&reply(503, &no_leader), Level::Linearizable, None), (None, vec![]));
}

#[test]
fn stock_includes_committed_units() {
    let item = |available| with(item(7), json!({"committed": 2, "available": available}));
    let seen = ItemSeen { id: 3, stock: 5, reserved: 0, committed: 2, version: 10 };
    assert_eq!(read(&reply(200, &item(5)), Level::Stale, None), (Some((10, seen)), vec![]));
    let rules = read(&reply(200, &item(7)), Level::Stale, None).1;
    assert_eq!(rules, ["available is not stock - reserved"]);
}

#[test]
fn stale_read_must_have_allowed_staleness() {
    let mut stale = reply(200, &item(7));
    assert_eq!(read(&stale, Level::Stale, Some(4)).1, ["staleness over the requested limit"]);
    stale.staleness_ms = None;
    assert_eq!(read(&stale, Level::Linearizable, None).1, [""; 0]);
    assert_eq!(read(&stale, Level::Stale, None).1, ["stale reply without Pygmy-Staleness-Ms"]);
}

#[test]
fn wrong_items_are_violations() {
    let inconsistent = reply(200, &with(item(7), json!({"available": 6})));
    let rules = read(&inconsistent, Level::Stale, None).1;
    assert_eq!(rules, ["available is not stock - reserved"]);
    let negative = reply(200, &with(item(7), json!({"stock": -1})));
    let expected = (None, vec!["item that cannot be decoded"]);
    assert_eq!(read(&negative, Level::Stale, None), expected);
    let missing = reply(404, &problem(404, "not_found", None));
    let expected = (None, vec!["unexpected status or code"]);
    assert_eq!(read(&missing, Level::Stale, None), expected);
}

#[test]
fn order_read_distinguishes_changed_and_missing_orders() {
    let found = |reply: &Reply| {
        Inspector::default().order_read(Ok(reply), 4, KEY, lines()).map(|(_, found, _)| found)
    };
    assert_eq!(found(&reply(200, &order())), Some(Found::Same));
    let other = with(order(), json!({"reference": "b9-9"}));
    assert_eq!(found(&reply(200, &other)), Some(Found::Different));
    assert_eq!(found(&reply(404, &problem(404, "not_found", None))), Some(Found::Missing));
    assert_eq!(found(&reply(503, &problem(503, "no_leader", None))), None);
}

//! Replies to purchases and reservations.

use super::*;

#[test]
fn sale_and_refusal_are_interpreted() {
    let sold = BuyReply::Confirmed { order: 4, index: 10, total_cents: 206, replayed: false };
    assert_eq!(buy(&reply(201, &order())), (sold, vec![]));
    let refused =
        BuyReply::Refused { index: 10, item: 3, requested: 2, available: 1, replayed: false };
    assert_eq!(buy(&reply(409, &out_of_stock())), (refused, vec![]));
}

#[test]
fn reservation_is_interpreted_and_must_be_held() {
    let reserve = |body: &Value| {
        let mut inspector = Inspector::default();
        let key = Key { series: Series::Reserve, ..KEY };
        let interpreted = inspector.buy(Ok(&reply(201, body)), key, lines());
        (interpreted, violated(inspector))
    };
    let held = follow_ups::held();
    let confirmed = BuyReply::Confirmed { order: 6, index: 10, total_cents: 206, replayed: false };
    assert_eq!(reserve(&held), (confirmed, vec![]));
    assert_eq!(reserve(&follow_ups::released()).1, ["order that was not requested"]);
    let other_key = with(held, json!({"reference": "b1-2"}));
    assert_eq!(reserve(&other_key).1, ["order that was not requested"]);
}

#[test]
fn wrong_orders_are_violations() {
    for (fields, rule) in [
        (json!({"index": 11}), "Pygmy-Index is not the index of the write"),
        (json!({"reference": "b1-3"}), "order that was not requested"),
        (json!({"lines": []}), "order that was not requested"),
        (json!({"status": "cancelled"}), "order that was not requested"),
        (json!({"id": "4"}), "order that cannot be decoded"),
    ] {
        assert_eq!(buy(&reply(201, &with(order(), fields))).1, [rule]);
    }
}

#[test]
fn replay_may_have_later_index_header() {
    let mut replay = reply(201, &order());
    replay.replayed = true;
    replay.index = Some(12);
    let sold = BuyReply::Confirmed { order: 4, index: 10, total_cents: 206, replayed: true };
    assert_eq!(buy(&replay), (sold, vec![]));
}

#[test]
fn incomplete_refusals_are_violations() {
    let without_number = with(out_of_stock(), json!({"available": null}));
    let expected = (BuyReply::Unknown, vec!["refusal without details"]);
    assert_eq!(buy(&reply(409, &without_number)), expected);
    let other_code = with(out_of_stock(), json!({"code": "wrong_state"}));
    assert_eq!(buy(&reply(409, &other_code)).1, ["refusal without details"]);
    let without_outcome = with(out_of_stock(), json!({"outcome": null}));
    assert_eq!(buy(&reply(409, &without_outcome)).1, ["refusal without outcome not_applied"]);
}

#[test]
fn key_reuse_must_be_refused() {
    let rules = |reply: &Reply| {
        let mut inspector = Inspector::default();
        inspector.key_reuse(Ok(reply), KEY);
        violated(inspector)
    };
    let refused = problem(422, "idempotency_key_reused", Some("not_applied"));
    assert_eq!(rules(&reply(422, &refused)), [""; 0]);
    let accepted = "used key accepted for another request";
    assert_eq!(rules(&reply(201, &order())), [accepted]);
    assert_eq!(rules(&reply(422, &problem(422, "invalid", None))), [accepted]);
    let no_leader = problem(503, "no_leader", Some("not_applied"));
    assert_eq!(rules(&reply(503, &no_leader)), [""; 0]);
}

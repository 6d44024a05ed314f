//! Replies to cancellations, confirmations and releases.

use super::*;
use crate::history::{FollowUpReply, Status};

/// The interpretation of a reply, and the violated rules. The order has the number 4, the
/// reservation 6.
fn follow_up(series: Series, reply: &Reply) -> (FollowUpReply, Vec<&'static str>) {
    let mut inspector = Inspector::default();
    let target = if series == Series::Cancel { 4 } else { 6 };
    let interpreted = inspector.follow_up(Ok(reply), Key { series, ..KEY }, target);
    (interpreted, violated(inspector))
}

fn cancelled() -> Value {
    with(order(), json!({"status": "cancelled", "cancelled_at": "2019-04-01T00:00:01Z"}))
}

pub(super) fn held() -> Value {
    json!({
        "id": 6, "total_cents": 206, "status": "held", "reference": "r1-2", "index": 10,
        "created_at": "2019-04-01T00:00:00Z", "expires_at": "2019-04-01T00:00:04Z",
        "lines": [{"item": 3, "title": "t", "quantity": 2, "unit_price_cents": 103}],
    })
}

pub(super) fn released() -> Value {
    with(held(), json!({"status": "released", "ended_at": "2019-04-01T00:00:01Z"}))
}

fn wrong_state(state: &str) -> Value {
    with(problem(409, "wrong_state", Some("not_applied")), json!({"state": state}))
}

#[test]
fn follow_up_is_interpreted() {
    let done = |order| FollowUpReply::Done { index: 10, order, replayed: false };
    assert_eq!(follow_up(Series::Cancel, &reply(200, &cancelled())), (done(Some(4)), vec![]));
    let sold = with(order(), json!({"reservation": 6}));
    assert_eq!(follow_up(Series::Confirm, &reply(201, &sold)), (done(Some(4)), vec![]));
    assert_eq!(follow_up(Series::Release, &reply(200, &released())), (done(None), vec![]));
    let expired = FollowUpReply::Ended { index: 10, status: Status::Expired, replayed: false };
    let refusal = reply(409, &wrong_state("expired"));
    assert_eq!(follow_up(Series::Confirm, &refusal), (expired, vec![]));
    let not_found = problem(404, "not_found", Some("not_applied"));
    let missing = FollowUpReply::Missing { index: 10 };
    assert_eq!(follow_up(Series::Cancel, &reply(404, &not_found)), (missing, vec![]));
    let lost = problem(503, "leadership_lost", Some("unknown"));
    assert_eq!(follow_up(Series::Release, &reply(503, &lost)), (FollowUpReply::Unknown, vec![]));
}

#[test]
fn unrequested_results_are_violations() {
    let expected = (FollowUpReply::Unknown, vec!["result that was not requested"]);
    for (series, status, body) in [
        (Series::Cancel, 200, order()),
        (Series::Cancel, 200, with(cancelled(), json!({"id": 5}))),
        (Series::Cancel, 201, cancelled()),
        (Series::Confirm, 201, order()),
        (Series::Confirm, 201, with(order(), json!({"reservation": 7}))),
        (Series::Confirm, 201, with(order(), json!({"reservation": 6, "index": 11}))),
        (Series::Release, 200, held()),
        (Series::Release, 200, with(released(), json!({"id": 7}))),
    ] {
        assert_eq!(follow_up(series, &reply(status, &body)), expected, "{series:?} {body}");
    }
}

#[test]
fn refusal_without_status_is_violation() {
    let expected = (FollowUpReply::Unknown, vec!["refusal without details"]);
    for body in [wrong_state("lost"), problem(409, "out_of_stock", Some("not_applied"))] {
        assert_eq!(follow_up(Series::Confirm, &reply(409, &body)), expected, "{body}");
    }
}

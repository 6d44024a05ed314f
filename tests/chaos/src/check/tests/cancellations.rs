//! Lost, duplicate and unrequested cancellations.

use super::*;

#[test]
fn lost_cancellation_is_found() {
    // The order is not cancelled, and neither the stock nor the ledger has its units.
    let mut lost = with_replicas(|replica| {
        replica.orders[0].cancelled = false;
        replica.items[0].stock = 3;
    });
    lost.movements.pop();
    lost.reads.remove(6);
    assert_eq!(failed(&lost), [CANCELLED, FOUND]);
    let mut not_shown = history_with_follow_ups();
    not_shown.order_reads[1].cancelled = false;
    assert_eq!(failed(&not_shown), [FOUND]);
}

#[test]
fn cancellation_without_returned_units_is_found() {
    let mut history = with_replicas(|replica| replica.items[0].stock = 3);
    history.movements.pop();
    expect_violation(&history, BALANCE);
    expect_violation(&history, LEDGER);
    expect_violation(&history, STATE);
}

#[test]
fn units_returned_twice_are_found() {
    let returned_twice = || with_replicas(|replica| replica.items[0].stock = 7);
    let mut in_ledger = returned_twice();
    let second = Movement { index: 26, ..*in_ledger.movements.last().unwrap() };
    in_ledger.movements.push(second);
    expect_violation(&in_ledger, BALANCE);
    expect_violation(&in_ledger, LEDGER);
    assert_eq!(failed(&returned_twice()), [BALANCE], "without a row in the ledger");
}

#[test]
fn second_cancellation_is_found() {
    let mut history = history_with_follow_ups();
    history.follow_ups[4].reply = done(26, Some(1));
    assert_eq!(failed(&history), [CANCELLED]);
    // Two requests cannot both have cancelled the order at the same index.
    history.follow_ups[4].reply = done(23, Some(1));
    expect_violation(&history, CANCELLED);
}

#[test]
fn unrequested_cancellation_is_found() {
    let mut history = history_with_follow_ups();
    history.follow_ups.retain(|attempt| attempt.key.number != 3);
    assert_eq!(failed(&history), [CANCELLED]);
    // A request without a reply may have cancelled the order.
    history.follow_ups.push(follow_up(Series::Cancel, 8, 1, 84, FollowUpReply::Unknown));
    assert_eq!(failed(&history), [""; 0]);
}

#[test]
fn second_result_for_cancellation_is_found() {
    let mut history = history_with_follow_ups();
    history.follow_ups.push(follow_up(Series::Cancel, 3, 1, 97, ended(27, Status::Cancelled)));
    assert_eq!(failed(&history), [SAME_RESULT]);
    let replay = FollowUpReply::Done { index: 23, order: Some(1), replayed: true };
    history.follow_ups.last_mut().unwrap().reply = replay;
    assert_eq!(failed(&history), [""; 0]);
}

#[test]
fn existing_order_reported_as_missing_is_found() {
    let mut history = history_with_follow_ups();
    history.follow_ups[5].target = 4;
    assert_eq!(failed(&history), [MISSING]);
    // The same reply is correct before the order was placed.
    history.follow_ups[5].reply = FollowUpReply::Missing { index: 19 };
    history.follow_ups[5].span = span(78, 79);
    assert_eq!(failed(&history), [""; 0]);
}

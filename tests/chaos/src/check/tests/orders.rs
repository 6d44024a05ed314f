//! Orders and idempotency.

use super::*;

#[test]
fn lost_order_is_found() {
    let mut history = history();
    for replica in &mut history.replicas {
        replica.orders.remove(0);
    }
    expect_violation(&history, EXISTS);
    expect_violation(&history, NUMBERS);
    expect_violation(&history, BALANCE);
}

#[test]
fn lost_order_is_found_without_number_gap() {
    let mut history = history();
    for replica in &mut history.replicas {
        replica.orders.pop();
        replica.items[0].stock += 1;
        replica.items[1].stock += 2;
    }
    expect_violation(&history, EXISTS);
}

#[test]
fn order_with_outcome_applied_must_exist() {
    let mut history = history();
    history.attempts[4].reply = BuyReply::Applied;
    expect_violation(&history, EXISTS);
}

#[test]
fn duplicate_order_is_found() {
    let mut history = history();
    for replica in &mut history.replicas {
        let duplicate = FinalOrder { id: 4, index: 17, ..replica.orders[0] };
        replica.orders.push(duplicate);
        replica.items[0].stock = 1;
    }
    assert_eq!(failed(&history), [ONCE, CONTENTS, LEDGER]);
}

#[test]
fn order_without_client_is_found() {
    for key in [None, Some(key(Series::Buy, 77))] {
        let mut history = history();
        history.replicas[0].orders[1].key = key;
        expect_violation(&history, ONCE);
    }
}

#[test]
fn order_of_refused_purchase_is_found() {
    // The second purchase was refused, the third one had no effect.
    for refused in [2, 3] {
        let mut history = history();
        for replica in &mut history.replicas {
            replica.orders[1].key = Some(key(Series::Buy, refused));
        }
        expect_violation(&history, ONCE);
    }
}

#[test]
fn order_with_unknown_outcome_may_be_missing() {
    let mut history = history();
    for replica in &mut history.replicas {
        replica.orders.remove(1);
        replica.orders[1].id = 2;
        replica.items[0].stock = 4;
    }
    history.movements.remove(4);
    history.movements[4].kind = MovementKind::Sold(2);
    history.movements[5].kind = MovementKind::Sold(2);
    history.attempts[6].reply = sold(2, 16, 500);
    history.reads.pop();
    assert_eq!(failed(&history), [""; 0]);
}

#[test]
fn changed_order_contents_are_found() {
    for change in [
        (|order| order.total_cents += 1) as fn(&mut FinalOrder),
        |order| order.lines = lines(1, 1),
        |order| order.index = 11,
    ] {
        let mut history = history();
        history.replicas.iter_mut().for_each(|replica| change(&mut replica.orders[0]));
        expect_violation(&history, CONTENTS);
    }
}

#[test]
fn number_gap_and_shared_index_are_found() {
    for change in [(|order| order.id = 4) as fn(&mut FinalOrder), |order| order.index = 14] {
        let mut history = history();
        change(&mut history.replicas[0].orders[2]);
        expect_violation(&history, NUMBERS);
    }
}

#[test]
fn second_result_for_key_is_found() {
    let replies = [
        // Applied twice.
        sold(1, 10, 200),
        // A replay of another order.
        BuyReply::Confirmed { order: 2, index: 14, total_cents: 200, replayed: true },
        // Sold, and refused afterwards.
        BuyReply::Refused { index: 11, item: 1, requested: 2, available: 1, replayed: true },
    ];
    for reply in replies {
        let mut history = history();
        history.attempts[2].reply = reply;
        assert_eq!(failed(&history)[0], SAME_RESULT);
    }
}

fn set_replayed(attempt: &mut Attempt, value: bool) {
    let BuyReply::Confirmed { replayed, .. } = &mut attempt.reply else { panic!("not confirmed") };
    *replayed = value;
}

#[test]
fn later_reply_must_be_a_replay() {
    let mut history = history();
    set_replayed(&mut history.attempts[1], true);
    set_replayed(&mut history.attempts[2], false);
    assert_eq!(failed(&history), [SAME_RESULT]);
}

#[test]
fn first_reply_may_be_a_replay() {
    let mut history = history();
    set_replayed(&mut history.attempts[1], true);
    assert_eq!(failed(&history), [""; 0]);
}

//! Stock, ledgers and refusals.

use super::*;

#[test]
fn oversold_stock_is_found() {
    let mut history = history();
    history.items[0].stock = 1;
    expect_violation(&history, NEGATIVE);
}

#[test]
fn reservation_without_stock_is_found() {
    let mut history = history_with_follow_ups();
    history.items[1].stock = 5;
    expect_violation(&history, NEGATIVE);
}

#[test]
fn wrong_stock_balance_is_found() {
    let mut one = history();
    one.replicas[2].items[1].stock = 9;
    assert_eq!(failed(&one), [BALANCE, SAME_CONTENTS]);
    let mut all = history();
    all.replicas.iter_mut().for_each(|replica| replica.items[0].stock = 4);
    assert_eq!(failed(&all), [BALANCE]);
    let mut unknown = history();
    unknown.stock_changes[0].outcome = StockOutcome::Unknown;
    expect_violation(&unknown, BALANCE);
}

#[test]
fn missing_and_duplicate_ledger_rows_are_found() {
    for position in 0..movements().len() {
        let mut missing = history();
        missing.movements.remove(position);
        assert_eq!(failed(&missing), [LEDGER]);
        let mut duplicate = history();
        duplicate.movements.push(duplicate.movements[position]);
        assert_eq!(failed(&duplicate), [LEDGER]);
    }
}

#[test]
fn wrong_stock_in_reply_is_found() {
    let mut history = history();
    history.stock_changes[0].outcome = StockOutcome::Applied { index: 12, stock: 4 };
    assert_eq!(failed(&history), [STATE]);
}

#[test]
fn refusal_with_enough_stock_is_found() {
    for (index, available) in [(12, 5), (12, 1), (11, 0), (9, 1)] {
        let mut history = history();
        history.attempts[3].reply =
            BuyReply::Refused { index, item: 1, requested: 2, available, replayed: false };
        expect_violation(&history, REFUSALS);
    }
}

#[test]
fn refusal_for_other_item_is_found() {
    let mut history = history();
    history.attempts[3].reply =
        BuyReply::Refused { index: 11, item: 2, requested: 2, available: 1, replayed: false };
    expect_violation(&history, REFUSALS);
}

#[test]
fn refused_write_off_with_enough_stock_is_found() {
    let refused = |delta| StockChange {
        number: 2,
        item: 1,
        delta,
        span: span(69, 70),
        outcome: StockOutcome::Refused { index: 17 },
    };
    let mut history = history();
    history.stock_changes.push(refused(-4));
    assert_eq!(failed(&history), [""; 0]);
    history.stock_changes.push(refused(-3));
    assert_eq!(failed(&history), [REFUSALS]);
}

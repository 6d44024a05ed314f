//! Reads and real time.

use super::*;

#[test]
fn state_that_never_existed_is_found() {
    let mut stock = history();
    stock.reads[1].stock = 2;
    assert_eq!(failed(&stock), [STATE]);
    let mut version = history();
    version.reads[1].version = 4;
    assert_eq!(failed(&version), [STATE]);
    // An existing state with the index of a later write.
    let mut index = history();
    index.reads[0].index = 12;
    expect_violation(&index, STATE);
}

#[test]
fn read_before_item_existed_is_found() {
    let mut history = history();
    history.reads[1].index = 2;
    expect_violation(&history, STATE);
}

#[test]
fn session_read_below_its_index_is_found() {
    let mut history = history();
    history.reads[2].level = Level::Session(14);
    assert_eq!(failed(&history), [STATE]);
}

#[test]
fn missing_and_changed_orders_are_found() {
    for found in [Found::Missing, Found::Different] {
        let mut history = history();
        history.order_reads[0].found = found;
        assert_eq!(failed(&history), [FOUND]);
    }
}

#[test]
fn stale_linearizable_read_is_found() {
    // The state at index 9, although the sale at index 10 was confirmed before the read.
    let mut history = history();
    history.reads[0] = read(Level::Linearizable, 1, span(29, 30), 9, 3, 3);
    assert_eq!(failed(&history), [REAL_TIME]);
    // The same reply is correct while the sale is pending.
    history.reads[0].span = span(24, 27);
    assert_eq!(failed(&history), [""; 0]);
}

#[test]
fn stale_order_read_is_found() {
    let mut history = history();
    history.order_reads[0].index = 9;
    assert_eq!(failed(&history), [REAL_TIME]);
}

#[test]
fn linearizable_read_below_stale_read_is_found() {
    let mut history = history();
    history.reads[4] = read(Level::Linearizable, 0, span(49, 50), 11, 1, 10);
    assert_eq!(failed(&history), [REAL_TIME]);
}

#[test]
fn write_below_earlier_index_is_found() {
    let mut history = history();
    history.attempts[6].span = span(90, 95);
    history.reads.push(read(Level::Linearizable, 0, span(80, 81), 16, 3, 16));
    assert_eq!(failed(&history), [REAL_TIME]);
}

#[test]
fn follow_up_below_earlier_index_is_found() {
    let mut history = history_with_follow_ups();
    history.follow_ups[1].span = span(98, 99);
    assert_eq!(failed(&history), [REAL_TIME]);
}

#[test]
fn decreasing_index_of_node_is_found() {
    let mut history = history();
    history.reads[3] = read(Level::Stale, 2, span(47, 48), 8, 3, 3);
    assert_eq!(failed(&history), [MONOTONIC]);
    // Concurrent reads may be answered in any order.
    history.reads[3].span = span(31, 48);
    assert_eq!(failed(&history), [""; 0]);
    // Another node may lag behind.
    history.reads[3] = read(Level::Stale, 0, span(47, 48), 8, 3, 3);
    assert_eq!(failed(&history), [""; 0]);
}

//! Items that may be sold beyond their stock.

use pygmy_storage::{
    disk::Level,
    model::{
        ChangeStock, Command, DeleteItem, Outcome, PatchItem, Precondition, PutItem, Rejection,
        StockChange, StockReason, WrongState,
    },
};

use super::{Machine, at, batch, batch_outcome, cancel, order, put, reserve, stock_policy};

/// A machine with item 1: 3 units in stock, and 4 more may be sold.
fn machine() -> Machine {
    let mut m = Machine::memory();
    let Command::PutItem(put) = put(1, 500, 3) else { unreachable!() };
    m.run(Command::PutItem(PutItem { backorder_limit: Some(4), ..put }));
    m
}

/// Units of item 1: in stock, beyond the stock, sold and received.
fn counts(m: &Machine) -> [u64; 4] {
    m.assert_consistent();
    let item = m.view().item(1).unwrap().clone();
    [item.stock, item.backordered(), item.sold, item.received]
}

fn short(requested: u64, available: u64) -> Rejection {
    Rejection::OutOfStock { line: 0, item: 1, requested, available }
}

fn change(change: StockChange) -> Command {
    Command::ChangeStock(ChangeStock {
        item: 1,
        change,
        reason: StockReason::Received,
        reference: None,
        precondition: Precondition::None,
        fact: Default::default(),
    })
}

#[test]
fn units_beyond_stock_are_sold_up_to_limit() {
    let mut m = machine();
    assert_eq!(m.run(order(&[(1, 5)])), Outcome::Ordered(1));
    assert_eq!(counts(&m), [0, 2, 5, 3]);
    assert_eq!(m.run(order(&[(1, 3)])), Outcome::Rejected(short(3, 2)));
    assert_eq!(m.run(order(&[(1, 2)])), Outcome::Ordered(2));
    assert_eq!(m.run(reserve(&[(1, 1)], 1000)), Outcome::Rejected(short(1, 0)));
    assert_eq!(counts(&m), [0, 4, 7, 3]);

    // Each order of a batch sees the units that the orders before it take.
    let mut m = machine();
    let orders = batch(&[(None, 1, 5), (None, 1, 2), (None, 1, 1)]);
    let outcome = batch_outcome(m.run(Command::PlaceOrders(orders)));
    assert_eq!(outcome.refused[0].reason, short(1, 0));
    let orders = batch(&[(None, 1, 5), (None, 1, 2)]);
    assert_eq!(batch_outcome(m.run(Command::PlaceOrders(orders))).refused, []);
    assert_eq!(counts(&m), [0, 4, 7, 3]);
}

#[test]
fn received_units_go_to_backorders_first() {
    let mut m = machine();
    m.run(order(&[(1, 5)]));
    m.run(change(StockChange::Delta(1)));
    assert_eq!(counts(&m), [0, 1, 5, 4]);
    m.run(change(StockChange::Delta(9)));
    assert_eq!(counts(&m), [8, 0, 5, 13]);

    // A stock that is set has no sold units. The same stock as before changes nothing, so that an
    // item can be sent back as it was read.
    let mut m = machine();
    m.run(order(&[(1, 5)]));
    m.run(change(StockChange::Set(0)));
    assert_eq!(counts(&m), [0, 2, 5, 3]);
    m.run(change(StockChange::Set(4)));
    assert_eq!(counts(&m), [4, 0, 5, 9]);

    let mut m = machine();
    m.run(order(&[(1, 5)]));
    assert_eq!(m.run(Command::Restock), Outcome::Restocked(1));
    assert_eq!(counts(&m), [50, 0, 5, 55]);
}

#[test]
fn cancelled_units_go_to_other_backorders() {
    let mut m = machine();
    m.run(order(&[(1, 5)]));
    m.run(order(&[(1, 1)]));
    let cancelled = cancel(&m.view(), 2, None);
    m.run(cancelled);
    assert_eq!(counts(&m), [0, 2, 5, 3]);
    let cancelled = cancel(&m.view(), 1, None);
    m.run(cancelled);
    assert_eq!(counts(&m), [3, 0, 0, 3]);
}

#[test]
fn later_backorder_leaves_reserved_units() {
    let waiting = |m: &Machine, id| m.view().full_order(id).unwrap().unwrap().progress()[0].waiting;
    for is_confirmed in [true, false] {
        let mut m = machine();
        m.run(Command::RaiseLevel(Level::LATEST));
        m.run(stock_policy(true));
        m.run(reserve(&[(1, 3)], 1000));
        m.run(order(&[(1, 2)]));
        assert_eq!((counts(&m), waiting(&m, 1)), ([3, 2, 2, 3], 2));
        if is_confirmed {
            m.run(Command::ConfirmReservation { id: 1 });
            assert_eq!((counts(&m), waiting(&m, 1), waiting(&m, 2)), ([0, 2, 5, 3], 2, 0));
        } else {
            m.apply(&at(5000, Command::Tick));
            assert_eq!((counts(&m), waiting(&m, 1)), ([1, 0, 2, 3], 0));
        }
    }
}

#[test]
fn reserved_backorder_is_sold_after_limit_falls() {
    let mut m = machine();
    m.run(reserve(&[(1, 5)], 1000));
    assert_eq!(counts(&m), [3, 2, 0, 3]);
    m.run(Command::PatchItem(PatchItem {
        id: 1,
        backorder_limit: Some(0),
        ..PatchItem::default()
    }));
    assert_eq!(m.run(order(&[(1, 1)])), Outcome::Rejected(short(1, 0)));
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(1));
    assert_eq!(counts(&m), [0, 2, 5, 3]);
}

#[test]
fn reserved_units_missing_in_count_become_backorders() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(reserve(&[(1, 4)], 1000));
    let low = || {
        let (stock, reserved) = (10, 4);
        Outcome::Rejected(Rejection::StockTooLow { item: 1, stock, reserved, requested: 9 })
    };
    // Members of two versions must reach the same outcome, so the level of the cluster decides.
    assert_eq!(m.run(change(StockChange::Set(1))), low());
    m.run(Command::RaiseLevel(Level::new(4)));
    assert_eq!(m.run(change(StockChange::Delta(-9))), low());
    m.run(change(StockChange::Set(1)));
    assert_eq!(counts(&m), [1, 3, 0, 10]);
    assert_eq!(m.run(order(&[(1, 1)])), Outcome::Rejected(short(1, 0)));
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(1));
    assert_eq!(counts(&m), [0, 3, 4, 10]);
}

#[test]
fn item_owing_units_cannot_be_deleted() {
    let mut m = machine();
    m.run(order(&[(1, 5)]));
    let delete = || Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None });
    let owed = WrongState::ItemOwed { item: 1, owed: 2 };
    assert_eq!(m.run(delete()), Outcome::Rejected(owed.into()));
    m.run(change(StockChange::Delta(2)));
    assert!(matches!(m.run(delete()), Outcome::Deleted { .. }));
    m.assert_consistent();
}

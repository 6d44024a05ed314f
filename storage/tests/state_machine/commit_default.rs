//! Sold units stay on hand by default, and an upgraded store keeps its books.

use pygmy_storage::{
    disk::Level,
    model::{Booking, Command, Outcome, Rejection, StockChange, StockPolicy, WrongState},
};

use super::{Machine, channel_orders, locations::sheet, order};

/// A store with 10 units of each of two items, 2 of the first in a channel order.
fn store_at(level: Level) -> Machine {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(level));
    m.run(channel_orders::put_with_sku(1, 10));
    m.run(channel_orders::put_with_sku(2, 10));
    m.run(channel_orders::report(1, 1, &[(1, [2, 0, 0])].into(), false));
    m
}

fn count(m: &mut Machine, item: u64, units: u64) -> Outcome {
    m.run(Command::BookStock(sheet(item, "main", StockChange::Set(units), Booking::Units)))
}

#[test]
fn count_offers_no_sold_units() {
    for first_level in [Level::LATEST, Level::new(16)] {
        let mut m = store_at(first_level);
        m.run(Command::RaiseLevel(Level::LATEST));
        m.run(order(&[(1, 3)]));
        count(&mut m, 1, 10);
        assert_eq!(m.state().item(1).unwrap().available(), 5, "{first_level}");
    }
}

#[test]
fn upgraded_store_with_orders_must_decide() {
    let mut m = store_at(Level::new(16));
    m.run(order(&[(1, 3)]));
    m.run(Command::RaiseLevel(Level::LATEST));
    let mut m = m.restarted();
    let refusal = Rejection::WrongState(WrongState::ShippingUndecided { item: 1 });
    assert_eq!(count(&mut m, 1, 10), Outcome::Rejected(refusal));
    // A loss doubles nothing, and neither do further units of an item without sales.
    for (item, units) in [(1, 6), (2, 12)] {
        assert!(matches!(count(&mut m, item, units), Outcome::StockBooked(_)));
    }
    let with_limit = StockPolicy { open_order_limit: 50, ..StockPolicy::default() };
    m.run(Command::SetStockPolicy(with_limit));
    assert!(matches!(count(&mut m, 1, 7), Outcome::Rejected(_)));
    m.run(Command::SetStockPolicy(with_limit));
    assert!(matches!(count(&mut m, 1, 7), Outcome::StockBooked(_)));
    m.assert_consistent();
}

#[test]
fn raise_finds_order_that_has_left_memory() {
    let mut m = store_at(Level::new(16));
    m.run(order(&[(1, 3)]));
    for reference in 2..super::RECENT_ORDERS + 2 * super::CHUNK_ROWS {
        m.run(channel_orders::report(reference, 1, &[].into(), false));
    }
    let mut m = m.restarted();
    m.run(Command::RaiseLevel(Level::LATEST));
    assert!(m.state().stock_policy().is_undecided);
}

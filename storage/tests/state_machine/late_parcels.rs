//! Parcels that have left, although their units were cancelled before their report.

use pygmy_storage::model::{
    ChangeOrder, Command, EditOrder, LineName, OrderChange, Outcome, RefundAmounts,
};

use super::{
    at, journal,
    lamps::{Lamps, hour},
    order, plain_order, put,
};

fn change(time: u64, change: OrderChange) -> Command {
    let mut request = ChangeOrder::new(1, None, change);
    request.happened_ms = Some(hour(time));
    Command::ChangeOrder(request)
}

fn lines(units: u64) -> Vec<(LineName, u64)> {
    Vec::from_iter((units > 0).then_some((LineName::Item(1), units)))
}

/// With 0 units, it names no lines.
fn parcel(units: u64) -> Command {
    change(10, OrderChange::RecordShipment { lines: lines(units), reference: None })
}

fn with_three_sold() -> Lamps {
    let mut lamps = Lamps(super::locations::with_branches());
    for command in [put(1, 100, 8), put(2, 100, 8), order(&[(1, 3)])] {
        lamps.0.apply(&at(hour(8), command));
    }
    lamps
}

#[test]
fn parcel_of_cancelled_order_leaves_once_unpaid() {
    let (mut lamps, refund) = (with_three_sold(), RefundAmounts::default());
    assert_eq!(lamps.run(change(11, OrderChange::Cancel { refund, reason: None })), [8, 0]);
    let planned = change(12, OrderChange::Ship { lines: lines(1), reference: None });
    for refused in [planned, parcel(4)] {
        assert!(matches!(lamps.try_run(refused), Outcome::Rejected(_)));
    }
    assert_eq!([lamps.run(parcel(1)), lamps.run(parcel(0))], [[7, 0], [5, 0]]);
    for refused in [parcel(0), parcel(1)] {
        assert!(matches!(lamps.try_run(refused), Outcome::Rejected(_)));
    }
    let back = OrderChange::Return { lines: lines(3), restock: true, refund, reason: None };
    assert_eq!(lamps.run(change(13, back)), [8, 0]);
    let cents = journal(&lamps.0.restarted().view(), 0).into_iter().map(|row| row.money.cents);
    assert_eq!(Vec::from_iter(cents.filter(|cents| *cents > 0)), [300, 300]);
}

#[test]
fn whole_parcel_has_units_of_its_time() {
    let mut lamps = with_three_sold();
    for (time, add) in [(9, &[][..]), (11, &[(2, 1)])] {
        let mut edit = Box::<EditOrder>::default();
        (edit.remove, edit.add) = (lines(1), plain_order(add).lines);
        lamps.run(change(time, OrderChange::Edit(edit)));
    }
    lamps.run(parcel(0));
    let items = [1, 2].map(|id| lamps.0.state().item(id).unwrap());
    assert_eq!(items.map(|item| [item.on_hand(), item.committed()]), [[6, 0], [8, 1]]);
}

fn cancel_one() -> OrderChange {
    OrderChange::CancelUnits { lines: lines(1), refund: RefundAmounts::default(), reason: None }
}

#[test]
fn cancelled_unit_comes_back_without_second_refund() {
    let (mut lamps, refund) = (with_three_sold(), RefundAmounts::default());
    let back = OrderChange::Return { lines: lines(1), restock: true, refund, reason: None };
    for command in [change(11, cancel_one()), parcel(0), change(12, back)] {
        lamps.run(command);
    }
    assert_eq!(lamps.0.state().amendment(1).unwrap().refunded_cents(), 100);
}

#[test]
fn mistaken_parcel_leaves_its_units_cancelled() {
    let whole = OrderChange::Cancel { refund: RefundAmounts::default(), reason: None };
    for (cancellation, available) in [(whole, 8), (cancel_one(), 6)] {
        let mut lamps = with_three_sold();
        lamps.run(change(11, cancellation));
        for _ in 0..2 {
            assert_eq!(lamps.run(parcel(0)), [5, 0]);
            let unship = OrderChange::Unship { shipment: lamps.0.view().index() };
            assert_eq!(lamps.run(change(12, unship)), [available, 0]);
            assert_eq!(lamps.shelves(), [8, 0, 0]);
        }
    }
}

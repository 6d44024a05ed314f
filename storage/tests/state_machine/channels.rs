//! Sales of other systems where they meet upgrades, old records, limits and backlogs. The shop
//! model has their usual course.

use pygmy_storage::{
    disk::{Level, codec},
    model::{
        ChangeOrder, ChangeStock, Command, ConfirmCharged, DeleteItem, EditOrder, LineCharge,
        LineName, OrderChange, Outcome, PatchItem, PlaceOrder, Precondition, RecordedSale,
        RefundAmounts, RefusedLine, Rejection, SHIPMENTS_MAX, StockChange, StockReason, WrongState,
    },
};

use super::{Machine, at, hex, order, plain_order, put, reserve, stock_policy};

fn count(item: u64, units: u64) -> Command {
    let (change, reason) = (StockChange::Set(units), StockReason::Count);
    Command::ChangeStock(ChangeStock {
        item,
        change,
        reason,
        reference: None,
        precondition: Precondition::None,
        fact: Default::default(),
    })
}

fn till(reference: &str, units: u64) -> Command {
    Command::PlaceOrder(PlaceOrder {
        reference: Some(reference.to_owned()),
        recorded: Some(RecordedSale::HandedOver),
        unique: Some(Default::default()),
        ..plain_order(&[(1, units)])
    })
}

fn late(id: u64) -> Command {
    Command::ConfirmCharged(ConfirmCharged { id, after_expiry: true, ..ConfirmCharged::default() })
}

fn change(change: OrderChange) -> Command {
    Command::ChangeOrder(ChangeOrder::new(1, None, change))
}

fn ship() -> Command {
    change(OrderChange::Ship { lines: Vec::new(), reference: None })
}

fn stocked(units: u64) -> Machine {
    let mut m = Machine::latest();
    m.run(stock_policy(true));
    m.run(put(1, 100, units));
    m
}

/// The units that a reservation waits for, and those that it has lost.
fn missing(m: &Machine, id: u64) -> (u64, u64) {
    let missing = m.view().reservation(id).unwrap().missing.first().copied().unwrap_or_default();
    (missing.waiting, missing.lost)
}

#[test]
fn raise_of_level_shows_earlier_shortage() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(13)));
    m.run(put(1, 100, 3));
    for _ in 0..3 {
        m.run(reserve(&[(1, 1)], 500));
    }
    m.run(count(1, 2));
    // Earlier versions give the unit to the first confirmation.
    m.run(Command::ConfirmReservation { id: 3 });
    assert_eq!(m.view().order(1).unwrap().unwrap().backordered, None);
    assert_eq!(missing(&m, 2), (0, 0));

    m.run(Command::RaiseLevel(Level::LATEST));
    assert_eq!([missing(&m, 1), missing(&m, 2)], [(0, 0), (1, 1)]);
    m.restarted().assert_consistent();
}

#[test]
fn shortage_reaches_reservation_behind_many_others() {
    let mut m = stocked(2);
    m.run(put(2, 100, 1000));
    for item in [1].into_iter().chain([2; 600]).chain([1]) {
        m.run(reserve(&[(item, 1)], 500));
    }
    m.run(till("a", 1));
    assert_eq!([missing(&m, 1), missing(&m, 602)], [(0, 0), (1, 1)]);
    m.run(Command::SkipNumbers { last_order: 0, last_reservation: 10_000 });
    m.assert_consistent();
    let mut m = m.restarted();
    m.run(till("b", 1));
    assert_eq!(missing(&m, 1), (1, 1));
    m.assert_consistent();
}

#[test]
fn late_confirmation_gets_units_of_overdue_reservations() {
    let mut m = stocked(50);
    m.run(reserve(&[(1, 3)], 1));
    for _ in 0..50 {
        m.apply(&at(2000, reserve(&[(1, 1)], 500)));
    }
    assert!(matches!(m.run(late(1)), Outcome::Rejected(Rejection::RefundRequired { .. })));
    assert_eq!(m.apply(&at(3000, late(1))).outcome, Outcome::Ordered(1));
    m.assert_consistent();
}

#[test]
fn late_confirmation_refuses_other_item_with_same_number() {
    let mut m = stocked(5);
    m.run(reserve(&[(1, 1)], 1));
    m.apply(&at(2000, Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None })));
    m.run(put(1, 9000, 5));
    let lines = vec![RefusedLine::UnknownItem { line: 0, item: 1 }];
    assert_eq!(
        m.run(late(1)),
        Outcome::Rejected(Rejection::RefundRequired { reservation: 1, lines })
    );
}

#[test]
fn reference_is_found_before_and_after_search() {
    let mut m = stocked(5);
    let searched = |m: &Machine, mut command| {
        m.view().search_reference(&mut command).unwrap();
        command
    };
    let (raced, taken) =
        (searched(&m, till("a", 1)), Outcome::Rejected(Rejection::ReferenceTaken { order: 1 }));
    assert_eq!(m.run(raced.clone()), Outcome::Ordered(1));
    assert_eq!(m.run(raced.clone()), taken);
    m.age_orders();
    let mut m = m.restarted();
    let (again, new) = (searched(&m, till("a", 1)), searched(&m, till("b", 1)));
    let read = m.history.chunks_read();
    assert_eq!(m.run(again), taken);
    assert!(matches!(m.run(new), Outcome::Ordered(_)));
    assert_eq!(m.history.chunks_read(), read, "the proposer has read them");
    assert_eq!(m.run(raced), taken);
}

#[test]
fn racing_sale_with_other_units_is_no_repetition() {
    let (mut m, mut raced) = (stocked(5), till("a", 2));
    m.view().search_reference(&mut raced).unwrap();
    m.run(till("a", 1));
    assert_eq!(m.run(raced), Outcome::Rejected(Rejection::ReferenceReused(())));
}

#[test]
fn search_for_thousand_references_reads_no_chunk() {
    let mut m = stocked(0);
    (0..12_000).for_each(|number| {
        let mut sale = till(&format!("old {number}"), 1);
        if let Command::PlaceOrder(sale) = &mut sale {
            sale.unique = None;
        }
        m.run(sale);
    });
    let m = m.restarted();
    let mut sales: Vec<_> = (0..1000).map(|number| till(&format!("new {number}"), 1)).collect();
    let read = m.history.chunks_read();
    m.view().search_facts(&mut sales, &Default::default()).unwrap();
    assert_eq!(m.history.chunks_read(), read);
}

#[test]
fn shipments_that_are_taken_back_have_limit() {
    let mut m = stocked(1);
    m.run(order(&[(1, 1)]));
    let mut round = || {
        assert!(matches!(m.run(ship()), Outcome::OrderChanged(_)));
        m.run(change(OrderChange::Unship { shipment: m.view().index() }))
    };
    assert!((0..SHIPMENTS_MAX).all(|_| matches!(round(), Outcome::OrderChanged(_))));
    assert_eq!(round(), Outcome::Rejected(WrongState::TooManyShipments { order: 1 }.into()));
    m.assert_consistent();
}

#[test]
fn cold_order_opens_again_and_survives_restart() {
    let mut m = stocked(1);
    m.run(order(&[(1, 1)]));
    m.run(ship());
    let shipment = m.view().index();
    m.age_orders();
    m.run(change(OrderChange::Unship { shipment }));
    m.install_own_snapshot();
    let mut m = m.restarted();
    assert_eq!((m.state().open_order_count(), m.view().item(1).unwrap().committed()), (1, 1));
    assert!(matches!(m.run(ship()), Outcome::OrderChanged(_)));
    m.restarted().assert_consistent();
}

/// A change of these bytes makes the logs and checkpoints of level 14 unreadable.
#[test]
fn commands_and_records_have_golden_bytes() {
    let mut m = Machine::memory();
    for command in [Command::RaiseLevel(Level::new(14)), stock_policy(true), put(1, 100, 4)] {
        m.run(command);
    }
    for command in [order(&[(1, 3)]), reserve(&[(1, 1)], 500), ship()] {
        m.run(command);
    }
    let (lines, refund) = (|units| vec![(LineName::Position(0), units)], RefundAmounts::default());
    let cancel =
        |units| change(OrderChange::CancelUnits { lines: lines(units), refund, reason: None });
    let pay = |units| {
        change(OrderChange::Refund {
            lines: lines(units),
            has_shipping: true,
            reference: Some("r".to_owned()),
            refund,
            reason: None,
        })
    };
    let unship = change(OrderChange::Unship { shipment: m.view().index() });
    let mut patch = Box::<PatchItem>::default();
    patch.flags.requires_shipping = Some(Some(false));
    let by_number = Command::PatchItem(PatchItem { id: 1, ..*patch.clone() });
    let mut again = till("a", 9);
    let mut rows = Vec::new();
    for command in [
        unship.clone(),
        unship,
        cancel(1),
        cancel(9),
        pay(2),
        pay(9),
        pay(1),
        Command::PatchItemOfSku { sku: "s".to_owned(), patch },
        by_number,
        again.clone(),
    ] {
        rows.push(codec::seal(&(&command, m.run(command.clone()))));
    }
    let view = m.view();
    view.search_reference(&mut again).unwrap();
    for command in [again, late(1)] {
        rows.push(codec::seal(&(&command, m.apply(&at(2000, command.clone())).outcome)));
    }
    rows.extend([
        codec::seal(&view.item(1)),
        codec::seal(&view.reservation(1)),
        codec::seal(&view.order(2).unwrap()),
        codec::seal(&view.state.amendment(1)),
        codec::seal(&view.state.order_fields()),
        codec::seal(&LineCharge { total_cents: Some(7), ..LineCharge::default() }),
        codec::seal(&OrderChange::RecordShipment { lines: lines(1), reference: None }),
    ]);
    let rows: Vec<String> = rows.into_iter().map(hex).collect();
    assert_eq!(rows, include_str!("channels.txt").lines().collect::<Vec<_>>());
}

#[test]
fn edit_expires_its_reservation_in_a_backlog() {
    let mut m = stocked(1);
    m.run(Command::PatchItem(PatchItem {
        id: 1,
        backorder_limit: Some(1),
        ..PatchItem::default()
    }));
    m.run(put(2, 100, 30));
    m.run(reserve(&[(1, 1)], 500));
    m.run(order(&[(1, 1), (2, 1)]));
    for _ in 0..20 {
        m.run(reserve(&[(2, 1)], 500));
    }
    let mut edit = Box::<EditOrder>::default();
    (edit.add, edit.remove, edit.reservation) =
        (plain_order(&[(2, 2)]).lines, vec![(LineName::Item(2), 1)], Some(1));
    let edited = m.apply(&at(2000, change(OrderChange::Edit(edit)))).outcome;
    assert!(matches!(edited, Outcome::OrderChanged(_)), "{edited:?}");
    assert_eq!(m.state().amendment(1).unwrap().open[0].allocated, 1);
    m.assert_consistent();
}

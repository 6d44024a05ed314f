//! Units that customers return, and the shop's labels.

use pygmy_storage::{
    model::{
        AmendOrder, Charges, Command, DeleteItem, LineCharge, Metadata, MetadataPatch, OrderCharge,
        Outcome, PlaceOrder, Precondition, RETURNS_MAX, Rejection, ReturnUnits, Sold, SourceFilter,
        StockReason, WrongState,
    },
    query::{MovementReason, OrderFilter, OrderListing},
};

use super::{Machine, cancel, order, plain_order, put};

/// The command with which a node records that units of item 1 came back.
fn give_back(m: &Machine, order: u64, units: u64, restock: bool) -> ReturnUnits {
    let sold = Sold::of(&m.view().order(order).unwrap().unwrap());
    ReturnUnits { order, lines: vec![(1, units)], restock, sold, ..ReturnUnits::default() }
}

/// Units of item 1: in stock, sold and written off.
fn counts(m: &Machine) -> [u64; 3] {
    m.assert_consistent();
    let item = m.view().item(1).unwrap().clone();
    [item.stock, item.sold, item.written_off]
}

fn refunds(m: &Machine, order: u64) -> Vec<u64> {
    let amendment = m.state().amendment(order).unwrap().clone();
    amendment.returns.iter().map(|one| one.refund_cents).collect()
}

/// A machine with 10 units of item 1, of which order 1 has 3.
fn machine() -> Machine {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(order(&[(1, 3)]));
    m
}

#[test]
fn returned_units_are_restocked_or_written_off() {
    let mut m = machine();
    assert_eq!(counts(&m), [7, 3, 0]);
    let request = give_back(&m, 1, 1, true);
    assert_eq!(m.run(Command::ReturnUnits(request)), Outcome::Amended(1));
    assert_eq!(counts(&m), [8, 2, 0]);
    let request = give_back(&m, 1, 1, false);
    m.run(Command::ReturnUnits(request));
    assert_eq!(counts(&m), [8, 1, 1]);
    assert_eq!(refunds(&m, 1), [500, 500]);
    let movements = m.view().ledger((1, &SourceFilter::default()), None, 10).unwrap().rows;
    let movements: Vec<_> =
        movements.iter().map(|row| (row.delta, row.reason, row.order)).collect();
    let stock = MovementReason::Stock;
    let expected = [
        (-1, stock(StockReason::Damaged), Some(1)),
        (1, stock(StockReason::Returned), Some(1)),
        (1, stock(StockReason::Returned), Some(1)),
        (-3, MovementReason::Sold, Some(1)),
        (10, stock(StockReason::Received), None),
    ];
    assert_eq!(movements, expected);
}

#[test]
fn cancel_returns_units_that_are_left() {
    let mut m = machine();
    let request = give_back(&m, 1, 1, false);
    m.run(Command::ReturnUnits(request));
    let cancelled = cancel(&m.view(), 1, None);
    m.run(cancelled);
    assert_eq!(counts(&m), [9, 0, 1]);
    let late = Command::ReturnUnits(give_back(&m, 1, 1, true));
    let refused = WrongState::OrderCancelled { order: 1 };
    assert_eq!(m.run(late), Outcome::Rejected(refused.into()));

    // Nothing is left after all units were returned.
    let mut m = machine();
    let request = give_back(&m, 1, 3, true);
    m.run(Command::ReturnUnits(request));
    let cancelled = cancel(&m.view(), 1, None);
    assert!(matches!(m.run(cancelled), Outcome::Cancelled(_)));
    assert_eq!(counts(&m), [10, 0, 0]);
}

#[test]
fn impossible_returns_are_refused() {
    let mut m = machine();
    let request = give_back(&m, 1, 2, true);
    m.run(Command::ReturnUnits(request));
    let refuse = |item, requested, left| {
        Outcome::Rejected(Rejection::NotReturnable { order: 1, item, requested, left })
    };
    let again = give_back(&m, 1, 1, true);
    // Lines of the same item are added up.
    let two = ReturnUnits { lines: vec![(1, 1), (1, 1)], ..again.clone() };
    assert_eq!(m.run(Command::ReturnUnits(two)), refuse(1, 2, 1));
    let other = ReturnUnits { lines: vec![(2, 1)], ..again.clone() };
    assert_eq!(m.run(Command::ReturnUnits(other)), refuse(2, 1, 0));
    let unknown = ReturnUnits { order: 7, ..again.clone() };
    let no_order = Outcome::Rejected(Rejection::UnknownOrder { order: 7 });
    assert_eq!(m.run(Command::ReturnUnits(unknown)), no_order);
    let dear = ReturnUnits { refund_cents: Some(501), ..again.clone() };
    let refused = Rejection::RefundTooHigh { refund_cents: 501, left_cents: 500 };
    assert_eq!(m.run(Command::ReturnUnits(dear)), Outcome::Rejected(refused));
    assert_eq!(counts(&m), [9, 1, 0]);
    m.run(Command::ReturnUnits(ReturnUnits { refund_cents: Some(0), ..again }));
    assert_eq!((refunds(&m, 1), counts(&m)), (vec![1000, 0], [10, 0, 0]));
}

#[test]
fn number_of_returns_is_limited() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 1000));
    m.run(order(&[(1, 1000)]));
    for _ in 0..RETURNS_MAX {
        let request = give_back(&m, 1, 1, true);
        assert_eq!(m.run(Command::ReturnUnits(request)), Outcome::Amended(1));
    }
    let request = give_back(&m, 1, 1, true);
    let refused = Outcome::Rejected(Rejection::TooManyReturns { order: 1 });
    assert_eq!(m.run(Command::ReturnUnits(request)), refused);
    m.assert_consistent();
}

#[test]
fn refund_follows_the_paid_price() {
    let mut m = machine();
    let reduced = LineCharge {
        unit_price_cents: Some(400),
        discount_cents: 200,
        tax_cents: None,
        total_cents: None,
    };
    let order = OrderCharge { discount_cents: 100, shipping_cents: 490, ..OrderCharge::default() };
    let charges = Some(Charges { lines: vec![reduced], order });
    m.run(Command::PlaceOrder(PlaceOrder { charges, ..plain_order(&[(1, 3)]) }));
    // The customer paid 900 cents for the goods.
    for _ in 0..3 {
        let request = give_back(&m, 2, 1, true);
        m.run(Command::ReturnUnits(request));
    }
    assert_eq!(refunds(&m, 2), [299, 300, 301]);
    m.assert_consistent();
}

#[test]
fn units_of_deleted_item_are_refunded_only() {
    let mut m = machine();
    let request = give_back(&m, 1, 1, true);
    m.run(Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None }));
    m.run(put(1, 700, 5));
    assert_eq!(m.run(Command::ReturnUnits(request)), Outcome::Amended(1));
    assert_eq!((refunds(&m, 1), counts(&m)), (vec![500], [5, 0, 0]));
}

fn label(order: u64, label: Option<&str>) -> Command {
    let label = Some(label.map(str::to_owned));
    Command::AmendOrder(AmendOrder { order, label, ..AmendOrder::default() })
}

#[test]
fn orders_are_found_by_label() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 1_000_000));
    for _ in 0..6200 {
        m.run(order(&[(1, 1)]));
    }
    m.checkpoint();
    for order in [3, 2500, 6199] {
        assert_eq!(m.run(label(order, Some("shipped"))), Outcome::Amended(order));
    }
    m.run(label(4, Some("paid")));
    m.run(label(2500, None));
    let found = |m: &Machine, label: &str| -> Vec<u64> {
        let filter = OrderFilter { label: Some(label.to_owned()), ..OrderFilter::default() };
        let oldest = m.view().list_orders(&filter.clone().into(), None, 10).unwrap();
        let newest = m
            .view()
            .list_orders(&OrderListing { newest_first: true, ..filter.clone().into() }, None, 10)
            .unwrap();
        assert!(newest.rows.iter().rev().eq(&oldest.rows));
        oldest.rows.iter().map(|row| row.order.id).collect()
    };
    for _ in 0..2 {
        assert_eq!(found(&m, "shipped"), [3, 6199]);
        assert_eq!(found(&m, "paid"), [4]);
        assert_eq!(found(&m, "packed"), [0u64; 0]);
        m.assert_consistent();
        m.checkpoint();
        m = Machine::open(m.volume).0;
    }
    let unknown = Outcome::Rejected(Rejection::UnknownOrder { order: 6201 });
    assert_eq!(m.run(label(6201, Some("paid"))), unknown);
    // The same label again changes nothing.
    let changes = m.state().change_count();
    m.run(label(3, Some("shipped")));
    assert_eq!(m.state().change_count(), changes);
}

#[test]
fn metadata_of_the_sale_is_patched() {
    let mut m = machine();
    let metadata: Metadata = [("gift", "yes"), ("size", "M")].into_iter().collect();
    let sale = PlaceOrder { metadata: metadata.clone(), ..plain_order(&[(1, 1)]) };
    m.run(Command::PlaceOrder(sale));
    let mut patch = |metadata_patch: Option<MetadataPatch>| {
        m.run(Command::AmendOrder(AmendOrder {
            order: 2,
            metadata: Some(metadata_patch),
            sold: metadata.clone(),
            ..AmendOrder::default()
        }));
        m.state().amendment(2).unwrap().metadata.clone().unwrap()
    };
    let change = |key: &str, value: Option<&str>| {
        Some(MetadataPatch::from([(key.to_owned(), value.map(str::to_owned))]))
    };
    assert_eq!(patch(change("gift", None)), [("size", "M")].into_iter().collect());
    let both = [("parcel", "DE-1"), ("size", "M")].into_iter().collect();
    assert_eq!(patch(change("parcel", Some("DE-1"))), both);
    assert_eq!(patch(None), Metadata::default());
    m.assert_consistent();
}

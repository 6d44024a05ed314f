//! Orders with amounts that the shop gives, and the currency.

use pygmy_storage::model::{
    BatchOrder, Charges, Command, ConfirmCharged, Currency, DeleteItem, LineCharge, Metadata,
    OrderCharge, Outcome, PlaceOrder, PlaceOrders, Policy, Precondition, Rejection, UsedFields,
    WrongState,
};

use super::{Machine, batch_outcome, order, plain_order, put, reserve};

fn line(unit_price_cents: Option<u64>, discount_cents: u64) -> LineCharge {
    LineCharge { unit_price_cents, discount_cents, tax_cents: None, total_cents: None }
}

/// Shipping of 490 cents, and 300 cents of tax that the prices include.
const SHIPPED: OrderCharge =
    OrderCharge { discount_cents: 0, shipping_cents: 490, tax_cents: 300, tax_included: true };

fn charged(lines: &[(u64, u64)], charges: Charges) -> PlaceOrder {
    PlaceOrder { charges: Some(charges), ..plain_order(lines) }
}

#[test]
fn order_keeps_given_amounts_beside_catalog() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(put(2, 700, 10));
    let lines = vec![line(Some(450), 100), line(None, 0), line(None, 20)];
    let placed = charged(&[(1, 2), (2, 1), (1, 1)], Charges { lines, order: SHIPPED });
    assert_eq!(m.run(Command::PlaceOrder(placed)), Outcome::Ordered(1));
    let order = m.view().order(1).unwrap().unwrap();
    assert_eq!(order.total_cents, 3 * 500 + 700, "the catalog's total");
    assert_eq!(order.paid_cents(), 2 * 450 - 100 + 700 + 500 - 20 + 490);
    let charged = order.charged.as_ref().unwrap();
    // Both lines of item 1 have the higher price. The difference is a discount.
    assert_eq!((charged.lines[0].unit_price_cents, charged.lines[0].discount_cents), (500, 220));
    assert_eq!(charged.order, SHIPPED);
    assert_eq!(m.view().item(1).unwrap().price_cents, 500);
    m.assert_consistent();
    assert_eq!(m.state().order_fields(), UsedFields { charged: true, ..UsedFields::default() });

    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let (m, _) = Machine::open(volume);
    assert_eq!(m.view().order(1).unwrap().unwrap(), order);
    assert!(m.state().order_fields().charged);
    m.assert_consistent();
}

#[test]
fn order_keeps_metadata() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let metadata: Metadata = [("gift", "yes")].into_iter().collect();
    let order = PlaceOrder { metadata: metadata.clone(), ..plain_order(&[(1, 1)]) };
    m.run(Command::PlaceOrder(order));
    assert_eq!(m.view().order(1).unwrap().unwrap().metadata, metadata);
    assert!(m.state().order_fields().metadata);
    m.assert_consistent();
}

#[test]
fn order_with_wrong_total_is_refused() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let expecting = |expected_total_cents, charges| {
        let order = plain_order(&[(1, 2)]);
        Command::PlaceOrder(PlaceOrder { expected_total_cents, charges, ..order })
    };
    let mismatch = |expected_cents, total_cents| {
        Outcome::Rejected(Rejection::TotalMismatch { expected_cents, total_cents })
    };
    let charges = Charges { lines: Vec::new(), order: SHIPPED };
    assert_eq!(m.run(expecting(Some(999), None)), mismatch(999, 1000));
    assert_eq!(m.run(expecting(Some(1000), Some(charges.clone()))), mismatch(1000, 1490));
    let high = OrderCharge { discount_cents: 1491, ..SHIPPED };
    let high = Charges { lines: Vec::new(), order: high };
    let refused =
        Rejection::DiscountTooHigh { item: None, discount_cents: 1491, amount_cents: 1490 };
    assert_eq!(m.run(expecting(None, Some(high))), Outcome::Rejected(refused));
    assert_eq!(m.view().item(1).unwrap().stock, 10, "nothing was sold");
    assert_eq!(m.run(expecting(Some(1490), Some(charges))), Outcome::Ordered(1));
    assert_eq!(m.run(expecting(Some(1000), None)), Outcome::Ordered(2));
    assert_eq!(m.view().order(2).unwrap().unwrap().charged, None);
    m.assert_consistent();
}

#[test]
fn wrong_total_refuses_atomic_batch() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let wrong = PlaceOrder { expected_total_cents: Some(1), ..plain_order(&[(1, 1)]) };
    let orders = [plain_order(&[(1, 1)]), wrong].map(|order| BatchOrder { key: None, order });
    let batch = PlaceOrders { orders: orders.into() };
    let outcome = batch_outcome(m.run(Command::PlaceOrders(batch)));
    let reason = Rejection::TotalMismatch { expected_cents: 1, total_cents: 500 };
    let refused: Vec<_> = outcome.refused.iter().map(|one| (one.position, &one.reason)).collect();
    assert_eq!(refused, [(1, &reason)]);
    assert_eq!(m.state().order_count(), 0);
    m.assert_consistent();
}

#[test]
fn reservation_is_confirmed_for_given_amounts() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(put(2, 700, 10));
    m.run(reserve(&[(1, 2), (2, 1)], 60_000));
    let confirm = |item, expected_total_cents| {
        Command::ConfirmCharged(ConfirmCharged {
            id: 1,
            items: vec![item],
            charges: Some(Charges { lines: vec![line(Some(600), 50)], order: SHIPPED }),
            expected_total_cents,
            customer: None,
            names: Vec::new(),
            reference: None,
            after_expiry: false,
            metadata: Default::default(),
            unique: None,
        })
    };
    let unknown = Rejection::NotReserved { item: 3, reservation: 1 };
    assert_eq!(m.run(confirm(3, None)), Outcome::Rejected(unknown));
    let total_cents = 2 * 500 + 600 - 50 + 490;
    let mismatch = Rejection::TotalMismatch { expected_cents: 1, total_cents };
    assert_eq!(m.run(confirm(2, Some(1))), Outcome::Rejected(mismatch));
    assert_eq!(m.state().held_count(), 1);
    assert_eq!(m.run(confirm(2, Some(total_cents))), Outcome::Ordered(1));
    let order = m.view().order(1).unwrap().unwrap();
    assert_eq!((order.total_cents, order.paid_cents()), (1700, total_cents));
    assert_eq!((order.reservation, m.state().held_count()), (Some(1), 0));
    m.assert_consistent();
}

#[test]
fn order_keeps_currency_of_its_time() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(order(&[(1, 1)]));
    let (lev, eur) = (Currency::parse("BGN"), Currency::parse("EUR"));
    assert_eq!(m.run(Command::SetCurrency(lev)), Outcome::PolicySet);
    assert!(!m.state().policy_is_set(), "the initial policy is still to come");
    m.run(order(&[(1, 1)]));
    m.run(reserve(&[(1, 1)], 1000));
    // Clients that do not know the currency replace the policy without it.
    m.run(Command::SetPolicy(Policy::default()));
    assert_eq!(m.state().policy().currency, lev);
    m.run(Command::SetPolicy(Policy { currency: eur, ..Policy::default() }));
    m.run(order(&[(1, 1)]));
    m.run(Command::ConfirmReservation { id: 1 });
    m.run(Command::SetCurrency(None));
    m.run(order(&[(1, 1)]));
    let currencies: Vec<_> =
        (1..=5).map(|id| m.view().order(id).unwrap().unwrap().currency).collect();
    assert_eq!(currencies, [None, lev, eur, lev, None]);
    assert_eq!(m.state().order_fields(), UsedFields { currency: true, ..UsedFields::default() });
    m.assert_consistent();
}

#[test]
fn decimals_change_only_without_items() {
    let mut m = Machine::memory();
    let whole = |code| Currency::parse(code).unwrap().with_decimals(0);
    let (yen, won) = (whole("JPY"), whole("KRW"));
    let refused =
        |current, wanted| Outcome::Rejected(WrongState::DecimalsInUse { current, wanted }.into());
    m.run(put(1, 500, 10));
    m.run(order(&[(1, 1)]));
    assert_eq!(m.run(Command::SetCurrency(yen)), refused(2, 0));
    let policy = Policy { currency: yen, price_history: 7, ..Policy::default() };
    assert_eq!(m.run(Command::SetPolicy(policy)), refused(2, 0));
    assert_eq!(*m.state().policy(), Policy::default());

    m.run(Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None }));
    assert_eq!(m.run(Command::SetCurrency(yen)), Outcome::PolicySet);
    m.run(put(1, 500, 10));
    m.run(order(&[(1, 1)]));
    assert_eq!(m.run(Command::SetCurrency(None)), refused(0, 2));
    assert_eq!(m.run(Command::SetPolicy(Policy::default())), Outcome::PolicySet);
    assert_eq!(m.run(Command::SetCurrency(won)), Outcome::PolicySet);
    let currencies = [1, 2].map(|id| m.view().order(id).unwrap().unwrap().currency);
    assert_eq!(currencies, [None, yen]);
    assert!(m.state().order_fields().currency_decimals);
    m.assert_consistent();
}

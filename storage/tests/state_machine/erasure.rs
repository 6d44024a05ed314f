//! Erasure of personal data: from the state at once, and from packed history by checkpoints.

use pygmy_storage::{
    model::{Command, Outcome, PersonalFields, PlaceOrder, Reserve},
    persist::{store, verify::verify},
    query::OrderFilter,
};

use super::{Machine, keyed, plain_order, put, reserve};

const ALL: PersonalFields =
    PersonalFields { customer: true, reference: true, metadata: true, reasons: false };

/// With this number of orders, four chunks have left memory.
const ORDERS: u64 = 8300;

/// A machine with many orders, of which every third one is Ada's.
fn machine() -> Machine {
    let mut m = Machine::memory();
    m.run(put(1, 500, 1_000_000));
    for number in 0..ORDERS {
        let customer = Some(if number % 3 == 0 { "ada" } else { "bob" }.to_owned());
        let metadata = [("note", "call first")].into_iter().collect();
        let order = PlaceOrder { customer, metadata, ..plain_order(&[(1, 1)]) };
        m.run(Command::PlaceOrder(order));
    }
    m.checkpoint();
    m
}

/// Erases a customer's data. Returns the number of erased orders and that of the commands.
fn erase(m: &mut Machine, customer: &str, fields: PersonalFields) -> (u64, u64) {
    let (mut erased, mut commands, mut after) = (0, 0, None);
    loop {
        let (command, next) = m.view().plan_erasure(customer, fields, after).unwrap();
        let Outcome::Erased { orders, .. } = m.run(Command::Erase(command)) else { panic!() };
        (erased, commands) = (erased + orders, commands + 1);
        match next {
            Some(next) => after = Some(next),
            None => return (erased, commands),
        }
    }
}

fn orders_of(m: &Machine, customer: &str) -> usize {
    let filter = OrderFilter { customer: Some(customer.to_owned()), ..OrderFilter::default() };
    m.view().list_orders(&filter.clone().into(), None, 10_000).unwrap().rows.len()
}

/// Whether the first packed chunk has an order of Ada.
fn is_packed(m: &Machine) -> bool {
    let chunk = m.history.order_chunk(0).unwrap();
    chunk.rows.iter().any(|order| order.customer.as_deref() == Some("ada"))
}

#[test]
fn erased_customer_leaves_orders_and_chunks() {
    let mut m = machine();
    let count = ORDERS.div_ceil(3);
    assert_eq!((orders_of(&m, "ada") as u64, is_packed(&m)), (count, true));
    assert_eq!(erase(&mut m, "ada", ALL), (count, 3), "a command has a limited size");
    for _ in 0..2 {
        assert_eq!(orders_of(&m, "ada"), 0);
        let order = m.view().order(1).unwrap().unwrap();
        assert_eq!((&order.customer, &order.reference), (&None, &None));
        assert!(order.metadata.is_empty());
        assert_eq!(m.view().order(2).unwrap().unwrap().customer.as_deref(), Some("bob"));
        m.assert_consistent();
        m.checkpoint();
        assert!(!is_packed(&m), "the checkpoint has rewritten the chunk");
        assert!(!m.history.has_erased_data());
        m = Machine::open(m.volume).0;
    }
    assert_eq!(erase(&mut m, "ada", ALL), (0, 1));
}

#[test]
fn pinned_view_delays_removal_from_chunks() {
    let mut m = machine();
    let old = m.view();
    let pin = old.pin().unwrap();
    erase(&mut m, "ada", ALL);
    m.checkpoint();
    assert!(is_packed(&m) && m.history.has_erased_data());
    let checks = verify(&old).unwrap();
    assert!(checks.iter().all(|check| check.mismatches.is_empty()), "{checks:?}");
    drop(pin);

    // The mark in the engine survives a restart.
    m = Machine::open(m.volume).0;
    assert!(is_packed(&m) && m.history.has_erased_data());
    m.checkpoint();
    assert!(!is_packed(&m) && !m.history.has_erased_data());
    m.assert_consistent();
}

#[test]
fn snapshot_has_no_erased_data() {
    let mut m = machine();
    erase(&mut m, "ada", ALL);
    let (file, _) = store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
    assert!(is_packed(&m));
    m.install(&file);
    assert!(!is_packed(&m));
    m.assert_consistent();
}

#[test]
fn only_requested_fields_are_erased() {
    let mut m = machine();
    erase(&mut m, "ada", PersonalFields { customer: true, ..PersonalFields::default() });
    let order = m.view().order(1).unwrap().unwrap();
    assert_eq!((&order.customer, order.reference.as_deref()), (&None, Some("ref")));
    assert_eq!(order.metadata.len(), 1);
    m.assert_consistent();
}

#[test]
fn erased_customer_leaves_reservations_and_their_keys() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let Command::Reserve(plain) = reserve(&[(1, 1)], 60_000) else { unreachable!() };
    let reserve = Command::Reserve(Reserve { customer: Some("ada".to_owned()), ..plain });
    m.apply(&keyed("cart", 1000, reserve.clone()));
    m.checkpoint();
    let (command, next) = m.view().plan_erasure("ada", ALL, None).unwrap();
    assert_eq!((&command.reservations[..], &command.keys[..], next), (&[1][..], &[0][..], None));
    let erased = Outcome::Erased { orders: 0, reservations: 1 };
    assert_eq!(m.run(Command::Erase(command)), erased);
    m.checkpoint();
    m = Machine::open(m.volume).0;
    assert_eq!(m.view().reservation(1).unwrap().customer, None);
    let replayed = m.apply(&keyed("cart", 2000, reserve));
    let Outcome::Reservation(shown) = replayed.outcome else { panic!("{replayed:?}") };
    assert_eq!((replayed.replayed, &shown.customer, &shown.reference), (true, &None, &None));
    m.assert_consistent();
}

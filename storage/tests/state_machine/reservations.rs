//! Reservations: held, confirmed, released and expired.

use pygmy_storage::model::{
    Command, Metadata, Outcome, PlaceOrderLine, Policy, Proposal, Rejection, Reservation,
    ReservationStatus, Reserve, WrongState,
};

use super::{Machine, at, keyed, order, put, reserve};

fn reservation(outcome: Outcome) -> Reservation {
    match outcome {
        Outcome::Reservation(reservation) => Reservation::clone(&reservation),
        other => panic!("{other:?}"),
    }
}

fn tick(stamp_ms: u64) -> Proposal {
    Proposal { stamp_ms, key: None, command: Command::Tick, author: Default::default() }
}

fn counts(m: &Machine, id: u64) -> (u64, u64, u64) {
    let item = m.view().item(id).unwrap().clone();
    (item.stock, item.reserved, item.sold)
}

#[test]
fn reserved_units_are_sold_at_reserved_price() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    m.run(put(2, 700, 5));
    let held = reservation(m.run(reserve(&[(1, 2), (2, 1), (1, 2)], 60_000)));
    assert_eq!((held.id, held.total_cents, held.lines.len()), (1, 4 * 500 + 700, 2));
    assert_eq!(
        (held.status, held.created_ms, held.expires_ms),
        (ReservationStatus::Held, 1000, 61_000)
    );
    assert_eq!(counts(&m, 1), (5, 4, 0));
    let short = Rejection::OutOfStock { line: 0, item: 1, requested: 2, available: 1 };
    assert_eq!(m.run(order(&[(1, 2)])), Outcome::Rejected(short.clone()));
    assert_eq!(m.run(reserve(&[(1, 2)], 1)), Outcome::Rejected(short));
    m.assert_consistent();

    m.run(put(1, 999, 6));
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(1));
    let order = m.view().order(1).unwrap().unwrap();
    assert_eq!((order.total_cents, order.lines[0].unit_price_cents), (2700, 500));
    assert_eq!((order.reservation, order.reference.as_deref()), (Some(1), Some("ref")));
    assert_eq!(counts(&m, 1), (2, 0, 4));
    let ended = m.view().reservation(1).unwrap().clone();
    assert_eq!(ended.status, ReservationStatus::Confirmed(1));
    assert_eq!(ended.ended, Some((order.index, 1000)));
    let twice = WrongState::ReservationEnded { reservation: 1, status: ended.status };
    let twice = Outcome::Rejected(Rejection::WrongState(twice));
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), twice);
    assert_eq!(m.run(Command::ReleaseReservation { id: 1 }), twice);
    let unknown = Rejection::UnknownReservation { reservation: 2 };
    assert_eq!(m.run(Command::ReleaseReservation { id: 2 }), Outcome::Rejected(unknown));
    m.assert_consistent();
}

#[test]
fn reservation_has_checks_of_order() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    let expecting = Command::Reserve(Reserve {
        lines: vec![PlaceOrderLine {
            item: 1,
            quantity: 1,
            expected_price_cents: Some(499),
            ..PlaceOrderLine::default()
        }],
        ttl_ms: 10,
        ..Reserve::default()
    });
    assert!(matches!(m.run(expecting), Outcome::Rejected(Rejection::PriceChanged { .. })));
    let unknown = Rejection::UnknownItem { line: 0, item: 9 };
    assert_eq!(m.run(reserve(&[(9, 1)], 10)), Outcome::Rejected(unknown));
    assert_eq!((m.state().reservation_count(), counts(&m, 1)), (0, (5, 0, 0)));
}

#[test]
fn release_returns_units_and_replay_changes_nothing() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    let first = m.apply(&keyed("k", 1000, reserve(&[(1, 5)], 1000)));
    let released = reservation(m.run(Command::ReleaseReservation { id: 1 }));
    assert_eq!(released.status, ReservationStatus::Released);
    assert_eq!(counts(&m, 1), (5, 0, 0));
    let again = m.apply(&keyed("k", 1000, reserve(&[(1, 5)], 1000)));
    assert!(again.replayed && again.outcome == first.outcome, "{again:?}");
    assert_eq!(counts(&m, 1), (5, 0, 0), "a replay reserves nothing");
    m.assert_consistent();
}

#[test]
fn reservation_expires_before_command_with_that_time() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    m.run(reserve(&[(1, 3)], 500));
    m.run(reserve(&[(1, 2)], 300));
    assert_eq!(m.state().next_expiry_ms(), Some(1300));
    m.apply(&tick(1299));
    assert_eq!(counts(&m, 1), (5, 5, 0));
    // The time stamp of the order itself expires the reservation that blocks it.
    let bought = m.apply(&keyed("k", 1300, order(&[(1, 2)])));
    assert_eq!(bought.outcome, Outcome::Ordered(1));
    assert_eq!(counts(&m, 1), (3, 3, 2));
    let ended = m.view().reservation(2).unwrap().clone();
    assert_eq!(
        (ended.status, ended.ended),
        (ReservationStatus::Expired, Some((bought.index, 1300)))
    );
    // A reservation expires before a confirmation that comes too late.
    let late = Proposal {
        stamp_ms: 1500,
        key: None,
        command: Command::ConfirmReservation { id: 1 },
        author: Default::default(),
    };
    let status = ReservationStatus::Expired;
    let reason = WrongState::ReservationEnded { reservation: 1, status };
    assert_eq!(m.apply(&late).outcome, Outcome::Rejected(Rejection::WrongState(reason)));
    assert_eq!((counts(&m, 1), m.state().next_expiry_ms()), ((3, 0, 2), None));
    m.assert_consistent();

    // Several expire at the same time, and a clock that jumps back restores none.
    for _ in 0..3 {
        m.run(reserve(&[(1, 1)], 1));
    }
    m.apply(&tick(10_000));
    m.apply(&tick(0));
    assert_eq!((counts(&m, 1), m.state().held_count()), ((3, 0, 2), 0));
    m.assert_consistent();
}

#[test]
fn policy_limits_reservations() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 1000));
    m.run(Command::SetPolicy(Policy {
        reservation_limit: 3,
        reservation_history: 4,
        reservation_ttl_max_ms: 100,
        ..Policy::default()
    }));
    let long = Rejection::TtlTooLong { ttl_ms: 101, max_ms: 100 };
    assert_eq!(m.run(reserve(&[(1, 1)], 101)), Outcome::Rejected(long));
    for id in 1..=3 {
        assert_eq!(reservation(m.run(reserve(&[(1, 1)], 100))).id, id);
    }
    let many = Outcome::Rejected(Rejection::TooManyReservations { limit: 3 });
    assert_eq!(m.run(reserve(&[(1, 1)], 100)), many);
    // The earliest ended reservation is pruned first, whatever its number.
    m.run(Command::ReleaseReservation { id: 3 });
    for id in 4..=7 {
        assert_eq!(reservation(m.run(reserve(&[(1, 1)], 100))).id, id, "numbers have no gaps");
        m.run(Command::ReleaseReservation { id });
    }
    let retained: Vec<u64> = (1..=7).filter(|id| m.view().reservation(*id).is_some()).collect();
    assert_eq!(retained, [1, 2, 4, 5, 6, 7]);
    m.assert_consistent();

    // A lowered limit takes effect eight records at a time.
    m.run(Command::SetPolicy(Policy { reservation_history: 1000, ..Policy::default() }));
    for _ in 0..100 {
        m.run(reserve(&[(1, 1)], 100));
    }
    m.apply(&tick(50_000));
    m.run(Command::SetPolicy(Policy { reservation_history: 0, ..Policy::default() }));
    let ended = |m: &Machine| {
        m.state().reservation_count()
            - (1..=107).filter(|id| m.view().reservation(*id).is_none()).count() as u64
    };
    let mut before = ended(&m);
    assert!(before > 80, "{before}");
    while before > 0 {
        m.run(Command::Tick);
        let now = ended(&m);
        assert_eq!(now, before.saturating_sub(8));
        before = now;
    }
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let m = Machine::open(volume).0;
    assert_eq!((m.view().reservation(107), m.state().reservation_count()), (None, 107));
    m.assert_consistent();
}

#[test]
fn extended_reservation_expires_later() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    m.apply(&at(1000, reserve(&[(1, 2)], 100)));
    let extend = |ttl_ms| Command::ExtendReservation { id: 1, ttl_ms };
    let extended = reservation(m.apply(&at(1050, extend(500))).outcome);
    assert_eq!((extended.expires_ms, extended.created_ms), (1550, 1000));
    // It never expires earlier than before.
    assert_eq!(reservation(m.apply(&at(1060, extend(10))).outcome).expires_ms, 1550);
    m.apply(&at(1549, Command::Tick));
    m.assert_consistent();
    assert_eq!(m.state().held_count(), 1);
    let max_ms = m.state().policy().reservation_ttl_max_ms;
    let too_long = Rejection::TtlTooLong { ttl_ms: max_ms + 1, max_ms };
    assert_eq!(m.run(extend(max_ms + 1)), Outcome::Rejected(too_long));
    let late = m.apply(&at(1550, extend(500))).outcome;
    let ended = WrongState::ReservationEnded { reservation: 1, status: ReservationStatus::Expired };
    assert_eq!(late, Outcome::Rejected(ended.into()));
    m.assert_consistent();
}

#[test]
fn confirmed_order_has_metadata_of_reservation() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    let Command::Reserve(plain) = reserve(&[(1, 2)], 1000) else { unreachable!() };
    let metadata: Metadata = [("cart", "17")].into_iter().collect();
    m.run(Command::Reserve(Reserve { metadata: metadata.clone(), ..plain }));
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(1));
    assert_eq!(m.view().order(1).unwrap().unwrap().metadata, metadata);
    m.assert_consistent();
}

#[test]
fn reservations_are_filtered_by_customer() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    for customer in ["ada", "bob", "ada"] {
        let Command::Reserve(plain) = reserve(&[(1, 1)], 1000) else { unreachable!() };
        m.run(Command::Reserve(Reserve { customer: Some(customer.to_owned()), ..plain }));
    }
    m.run(Command::ReleaseReservation { id: 1 });
    let found = |status, customer| -> Vec<u64> {
        let page = m.view().reservations(status, customer, None, 10);
        page.rows.iter().map(|reservation| reservation.id).collect()
    };
    assert_eq!(found(None, Some("ada")), [1, 3]);
    assert_eq!(found(Some("held"), Some("ada")), [3]);
    assert_eq!(found(Some("held"), None), [2, 3]);
}

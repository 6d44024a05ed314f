//! Many reservations that are due together: their expiry is paced, and no sale depends on that.

use pygmy_storage::{
    disk::Level,
    model::{
        Command, DeleteItem, ImportStock, Outcome, PatchItem, PlaceOrderLine, Policy, Precondition,
        PutItems, PutItemsRow, Rejection, ReplaceLines, ReservationStatus, Reserve, WrongState,
    },
};

use super::{
    Machine, at, batch, batch_outcome, fingerprint, order, past_orders::past, put, reserve,
};

const HOLDS: u64 = 1000;
const DUE_MS: u64 = 61_000;

/// All units of item 1 are held, one by each reservation. Item 2 is free.
fn with_backlog(level: Level) -> Machine {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(level));
    m.run(put(1, 500, HOLDS));
    m.run(put(2, 500, HOLDS));
    for _ in 0..HOLDS {
        m.run(reserve(&[(1, 1)], 60_000));
    }
    m
}

fn when_due(m: &mut Machine, command: Command) -> Outcome {
    m.apply(&at(DUE_MS, command)).outcome
}

#[test]
fn ticks_expire_backlog_beside_sales() {
    let mut m = with_backlog(Level::LATEST);
    assert_eq!(when_due(&mut m, order(&[(2, 1)])), Outcome::Ordered(1));
    assert_eq!(m.state().held_count(), HOLDS);
    let mut m = m.restarted();
    m.assert_consistent();
    let held = [(); 4].map(|()| {
        when_due(&mut m, Command::Tick);
        m.state().held_count()
    });
    assert_eq!(held, [744, 488, 232, 0]);
    m.assert_consistent();
}

#[test]
fn earlier_level_expires_all_at_once() {
    let mut m = with_backlog(Level::new(10));
    when_due(&mut m, order(&[(2, 1)]));
    assert_eq!(m.state().held_count(), 0);
}

#[test]
fn overdue_reservation_cannot_be_used() {
    let mut m = with_backlog(Level::LATEST);
    let lines = vec![PlaceOrderLine { item: 2, quantity: 1, ..PlaceOrderLine::default() }];
    let commands = [
        Command::ConfirmReservation { id: 900 },
        Command::ExtendReservation { id: 901, ttl_ms: 1000 },
        Command::ReleaseReservation { id: 902 },
        Command::ReplaceLines(ReplaceLines::new(903, lines)),
    ];
    for (reservation, command) in (900..).zip(commands) {
        let ended =
            WrongState::ReservationEnded { reservation, status: ReservationStatus::Expired };
        assert_eq!(when_due(&mut m, command), Outcome::Rejected(ended.into()));
    }
    assert_eq!(m.state().held_count(), HOLDS - 4);
    m.assert_consistent();
}

#[test]
fn sale_gets_units_of_overdue_reservations() {
    let mut m = with_backlog(Level::LATEST);
    assert_eq!(when_due(&mut m, order(&[(1, 100)])), Outcome::Ordered(1));
    assert!(m.state().held_count() >= HOLDS - 200, "few more than needed have expired");
    let short =
        Rejection::OutOfStock { line: 0, item: 1, requested: HOLDS, available: HOLDS - 100 };
    assert_eq!(when_due(&mut m, order(&[(1, HOLDS)])), Outcome::Rejected(short));
    m.assert_consistent();

    let mut m = with_backlog(Level::LATEST);
    let placed = when_due(&mut m, Command::PlaceOrders(batch(&[(Some("key"), 1, 100)])));
    assert_eq!(batch_outcome(placed).refused, []);
}

#[test]
fn refusal_expires_only_reservations_of_its_items() {
    let mut m = with_backlog(Level::LATEST);
    m.run(put(3, 500, 0));
    // The last ones to expire, the second one after the first refusal.
    m.run(reserve(&[(2, 1), (2, HOLDS - 2)], 60_000));
    m.run(reserve(&[(2, 1)], 60_001));
    let sold_out = when_due(&mut m, order(&[(3, 1)]));
    assert!(matches!(sold_out, Outcome::Rejected(Rejection::OutOfStock { item: 3, .. })));
    assert_eq!(m.state().held_count(), HOLDS + 2);
    assert_eq!(m.apply(&at(DUE_MS + 1, order(&[(2, HOLDS)]))).outcome, Outcome::Ordered(1));
    assert_eq!(m.state().held_count(), HOLDS);
    m.assert_consistent();
}

/// The index of overdue reservations is lost at a restart.
#[test]
fn backlog_is_equal_after_restarts() {
    let [mut m, mut restarted] = [(); 2].map(|()| with_backlog(Level::LATEST));
    for round in 1..8 {
        let commands = [order(&[(1, 9 * round)]), reserve(&[(1, 20)], 1), Command::Tick];
        for command in commands.into_iter().take(if round % 3 == 0 { 3 } else { 2 }) {
            let proposal = at(DUE_MS + round, command);
            assert_eq!(m.apply(&proposal), restarted.apply(&proposal));
        }
        restarted = restarted.restarted();
        assert_eq!(fingerprint(&m), fingerprint(&restarted));
    }
}

#[test]
fn overdue_reservations_fill_no_limit() {
    let mut m = with_backlog(Level::LATEST);
    m.run(Command::SetPolicy(Policy { reservation_limit: HOLDS, ..Policy::default() }));
    assert!(matches!(when_due(&mut m, reserve(&[(2, 1)], 1000)), Outcome::Reservation(_)));
    assert_eq!(m.state().held_count(), HOLDS);

    let mut m = with_backlog(Level::LATEST);
    let Command::PutItem(mut limited) = put(3, 500, 10) else { unreachable!() };
    limited.customer_limit = Some(1);
    m.run(Command::PutItem(limited));
    let Command::Reserve(plain) = reserve(&[(3, 1)], 60_000) else { unreachable!() };
    let of_ada = Command::Reserve(Reserve { customer: Some("ada".to_owned()), ..plain });
    assert!(matches!(m.run(of_ada.clone()), Outcome::Reservation(_)));
    assert!(matches!(m.run(of_ada.clone()), Outcome::Rejected(Rejection::CustomerLimit { .. })));
    assert!(matches!(when_due(&mut m, of_ada), Outcome::Reservation(_)));
    m.assert_consistent();
}

fn set_stock(id: u64, units: u64) -> Command {
    Command::PatchItem(PatchItem { id, stock: Some(units), ..PatchItem::default() })
}

#[test]
fn bulk_work_and_edits_leave_backlog() {
    let row = PutItemsRow { id: 1, stock: Some(2 * HOLDS), ..PutItemsRow::default() };
    let commands = [
        Command::PlaceOrders(batch(&[(None, 2, 1)])),
        Command::PutItems(PutItems { rows: vec![row], stock: ImportStock::Set }),
        Command::ImportOrders(vec![past(1, 1)]),
        put(1, 600, HOLDS),
        set_stock(2, 7),
        Command::SetPolicy(Policy::default()),
    ];
    for command in commands {
        for (level, held) in [(Level::LATEST, HOLDS), (Level::new(11), 0)] {
            let mut m = with_backlog(level);
            assert!(!matches!(when_due(&mut m, command.clone()), Outcome::Rejected(_)));
            assert_eq!(m.state().held_count(), held, "{command:?}");
        }
    }
}

#[test]
fn batches_and_edits_get_units_of_overdue_reservations() {
    let mut m = with_backlog(Level::LATEST);
    m.run(super::stock_policy(false));
    let orders = batch(&[(Some("first"), 1, 20), (None, 2, 1), (Some("third"), 1, 30)]);
    assert_eq!(batch_outcome(when_due(&mut m, Command::PlaceOrders(orders))).refused, []);
    assert!(matches!(when_due(&mut m, set_stock(1, HOLDS - 100)), Outcome::Item(_)));
    assert!(m.state().held_count() >= HOLDS - 200, "few more than needed have expired");
    m.assert_consistent();
    let delete = Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None });
    assert!(matches!(when_due(&mut m, delete), Outcome::Deleted { .. }));
    m.assert_consistent();
}

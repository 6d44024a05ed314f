//! Replacing the lines of a reservation.

use pygmy_storage::model::{
    PatchItem, RefusedLine, Rejection, ReplaceLines, Reservation, ReservationStatus, WrongState,
};

use super::*;

pub(super) fn replace(id: u64, lines: &[(u64, u64)]) -> Command {
    Command::ReplaceLines(ReplaceLines::new(id, plain_order(lines).lines))
}

fn held(outcome: Outcome) -> Arc<Reservation> {
    match outcome {
        Outcome::Reservation(held) => held,
        other => panic!("{other:?}"),
    }
}

fn reserved(m: &Machine) -> [u64; 3] {
    [1, 2, 3].map(|id| m.view().item(id).unwrap().reserved)
}

/// Three items with five units each. Reservation 1 holds all of the first, and one of the second.
fn machine() -> (Machine, Arc<Reservation>) {
    let mut m = Machine::latest();
    (1..=3).for_each(|id| drop(m.run(put(id, id * 100, 5))));
    let first = held(m.run(reserve(&[(1, 5), (2, 1)], 500)));
    (m, first)
}

#[test]
fn replacement_moves_difference_at_current_prices() {
    let (mut m, first) = machine();
    m.run(Command::PatchItem(PatchItem { id: 1, price_cents: Some(7), ..PatchItem::default() }));
    let version_of_kept = m.view().item(1).unwrap().version;
    let second = held(m.apply(&at(1200, replace(1, &[(3, 2), (1, 4), (1, 1)]))).outcome);
    assert_eq!((reserved(&m), second.total_cents), ([5, 0, 2], 635));
    assert_eq!((second.expires_ms, second.index), (first.expires_ms, first.index));
    assert_eq!(Some(second.version()), m.state().applied());
    assert_eq!(m.view().item(1).unwrap().version, version_of_kept);
    assert_eq!(held(m.run(replace(1, &[(3, 2), (1, 5)]))), second, "nothing has changed");
    let mut m = m.restarted();
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), Outcome::Ordered(1));
    assert_eq!(m.view().order(1).unwrap().unwrap().lines, second.lines);
    m.assert_consistent();
}

#[test]
fn refusal_keeps_old_hold() {
    let (mut m, first) = machine();
    let lines = vec![
        RefusedLine::UnknownItem { line: 2, item: 9 },
        RefusedLine::OutOfStock { line: 1, item: 1, requested: 6, available: 5 },
    ];
    assert_eq!(
        m.run(replace(1, &[(3, 1), (1, 6), (9, 1)])),
        Outcome::Rejected(Rejection::Lines { lines })
    );
    let mut stale = ReplaceLines::new(1, plain_order(&[(3, 1)]).lines);
    stale.version = Some(first.version() - 1);
    let mismatch = Rejection::VersionMismatch { current: Some(first.version()) };
    assert_eq!(m.run(Command::ReplaceLines(stale)), Outcome::Rejected(mismatch));
    assert_eq!((reserved(&m), m.view().reservation(1)), ([5, 1, 0], Some(&first)));
    let ended = WrongState::ReservationEnded { reservation: 1, status: ReservationStatus::Expired };
    assert_eq!(m.apply(&at(1500, replace(1, &[(3, 1)]))).outcome, Outcome::Rejected(ended.into()));
    m.assert_consistent();
}

#[test]
fn freed_units_serve_waiting_order() {
    let (mut m, _) = machine();
    let limit = |units| PatchItem { id: 1, backorder_limit: Some(units), ..PatchItem::default() };
    m.run(Command::PatchItem(limit(2)));
    m.run(order(&[(1, 2)]));
    m.run(Command::PatchItem(limit(0)));
    held(m.run(replace(1, &[(1, 5)])));
    held(m.run(replace(1, &[(1, 3)])));
    assert_eq!((reserved(&m), m.view().item(1).unwrap().owed), ([3, 0, 0], 0));
    assert!(matches!(m.run(replace(1, &[(1, 4)])), Outcome::Rejected(_)));
    m.assert_consistent();
}

#[test]
fn replacement_follows_changed_stock_switch() {
    let (mut m, _) = machine();
    for (is_tracked, units) in [(false, 0), (true, 2)] {
        let mut patch = PatchItem { id: 2, ..PatchItem::default() };
        patch.flags.is_tracked = Some(is_tracked);
        m.run(Command::PatchItem(patch));
        held(m.run(replace(1, &[(2, 2)])));
        assert_eq!(reserved(&m), [0, units, 0]);
        m.assert_consistent();
    }
}

//! Maintenance mode.

use pygmy_storage::model::{Applied, Command, Outcome, Policy, Rejection};

use super::{Machine, at, batch, batch_outcome, keyed, order, put, reserve};

#[test]
fn maintenance_refuses_client_commands_without_record() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let early = m.apply(&keyed("early", 1000, order(&[(1, 1)])));
    m.run(reserve(&[(1, 4)], 1000));
    assert_eq!(m.run(Command::SetMaintenance(true)), Outcome::MaintenanceSet(true));
    assert!(m.state().maintenance());
    let refused = Outcome::Rejected(Rejection::Maintenance);
    let late = keyed("late", 1000, order(&[(1, 1)]));
    assert_eq!(m.apply(&late).outcome, refused);
    assert_eq!(m.run(Command::Restock), refused);
    assert_eq!(m.run(put(1, 1, 1)), refused);
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), refused);
    let again = m.apply(&keyed("early", 1000, order(&[(1, 1)])));
    assert_eq!(again, Applied { replayed: true, ..early }, "a replay is allowed");
    // The store's own commands are executed.
    m.run(Command::SetPolicy(Policy::default()));
    assert_eq!(m.run(Command::ReserveNodeId { at_least: 4 }), Outcome::NodeId(4));
    assert_eq!(m.apply(&at(2000, Command::Tick)).outcome, Outcome::Ticked);
    assert_eq!(m.view().item(1).unwrap().reserved, 0, "reservations expire during maintenance");
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let mut m = Machine::open(volume).0;
    assert!(m.state().maintenance());
    m.run(Command::SetMaintenance(false));
    let placed = m.apply(&late);
    assert_eq!((placed.outcome, placed.replayed), (Outcome::Ordered(2), false));
    m.assert_consistent();
}

#[test]
fn maintenance_replays_only_complete_batch() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    let orders = |keys: &[&'static str]| {
        let orders: Vec<_> = keys.iter().map(|key| (Some(*key), 1, 1)).collect();
        Command::PlaceOrders(batch(&orders))
    };
    m.run(orders(&["a", "b"]));
    m.run(Command::SetMaintenance(true));
    let replayed = batch_outcome(m.run(orders(&["b", "a"])));
    assert_eq!(replayed.replayed, [(0, 2), (1, 1)]);
    assert_eq!(m.run(orders(&["a", "c"])), Outcome::Rejected(Rejection::Maintenance));
    assert_eq!(m.state().order_count(), 2);
    m.assert_consistent();
}

//! The limits of items for each customer.

use pygmy_storage::model::{
    ChangeOrder, ConfirmCharged, DeleteItem, LineName, OrderChange, PatchItem, PersonalFields,
    RefundAmounts, RefusedLine, Rejection,
};

use super::{carts::replace, *};

fn limit(id: u64, units: u64) -> Command {
    Command::PatchItem(PatchItem { id, customer_limit: Some(units), ..PatchItem::default() })
}

/// Item 1 is limited to three units, item 2 to one, and item 3 has no limit.
fn machine() -> Machine {
    let mut m = Machine::latest();
    for (id, units) in [(1, 3), (2, 1), (3, 0)] {
        m.run(put(id, 100, 1000));
        m.run(limit(id, units));
    }
    m
}

fn order_of(customer: &str, lines: &[(u64, u64)]) -> PlaceOrder {
    PlaceOrder { customer: Some(customer.to_owned()), ..plain_order(lines) }
}

fn buy(customer: &str, lines: &[(u64, u64)]) -> Command {
    Command::PlaceOrder(order_of(customer, lines))
}

fn hold(customer: &str, lines: &[(u64, u64)]) -> Command {
    let PlaceOrder { lines, customer, .. } = order_of(customer, lines);
    Command::Reserve(Reserve { lines, customer, ttl_ms: 500, ..Reserve::default() })
}

fn confirm(id: u64, customer: Option<&str>) -> Command {
    let customer = customer.map(str::to_owned);
    Command::ConfirmCharged(ConfirmCharged { id, customer, ..ConfirmCharged::default() })
}

fn change(order: u64, change: OrderChange) -> Command {
    Command::ChangeOrder(ChangeOrder::new(order, None, change))
}

fn correct(order: u64, customer: Option<&str>) -> Command {
    let customer = Some(customer.map(str::to_owned));
    change(order, OrderChange::Patch { label: None, metadata: None, customer, reference: None })
}

/// The refusal of the first line, for item 1.
fn over(requested: u64, available: u64) -> Outcome {
    Outcome::Rejected(Rejection::CustomerLimit { line: 0, item: 1, requested, available, limit: 3 })
}

/// Runs a command that must be accepted. Returns the units of item 1 of Ada and of Bob.
#[track_caller]
fn counted_after(m: &mut Machine, command: Command) -> [u64; 2] {
    let outcome = m.run(command);
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    m.assert_consistent();
    ["ada", "bob"].map(|customer| m.state().counted_units(1, customer))
}

#[test]
fn orders_and_holds_share_limit() {
    let m = &mut machine();
    assert_eq!(counted_after(m, buy("ada", &[(1, 1), (3, 50)])), [1, 0]);
    assert_eq!(counted_after(m, hold("ada", &[(1, 1)])), [2, 0]);
    assert_eq!(m.run(buy("ada", &[(1, 2)])), over(2, 1));
    assert_eq!(m.run(hold("ada", &[(1, 1), (1, 1)])), over(2, 1));
    assert_eq!(m.run(replace(1, &[(1, 3)])), over(3, 2));
    assert_eq!(counted_after(m, replace(1, &[(1, 2)])), [3, 0]);
    assert_eq!(counted_after(m, buy("bob", &[(1, 3)])), [3, 3]);
    assert_eq!(counted_after(m, Command::ReleaseReservation { id: 1 }), [1, 3]);
    assert_eq!(counted_after(m, hold("ada", &[(1, 2)])), [3, 3]);
    m.apply(&at(1500, Command::Tick));
    assert_eq!(counted_after(m, hold("ada", &[(1, 1)])), [2, 3]);
    assert_eq!(counted_after(m, confirm(3, None)), [2, 3]);
}

#[test]
fn separate_lines_are_counted_together() {
    let apart = order_of("ada", &[(3, 1), (1, 2), (2, 2), (1, 2)]);
    let apart = Command::PlaceOrder(PlaceOrder { separate_lines: true, ..apart });
    let lines = vec![
        RefusedLine::CustomerLimit { line: 1, item: 1, requested: 4, available: 3, limit: 3 },
        RefusedLine::CustomerLimit { line: 2, item: 2, requested: 2, available: 1, limit: 1 },
    ];
    assert_eq!(machine().run(apart), Outcome::Rejected(Rejection::Lines { lines }));
}

#[test]
fn atomic_batch_counts_its_earlier_orders() {
    let m = &mut machine();
    let batch = |orders: &[(&str, u64)]| {
        let one = |&(name, units)| BatchOrder { key: None, order: order_of(name, &[(1, units)]) };
        Command::PlaceOrders(PlaceOrders { orders: orders.iter().map(one).collect() })
    };
    let refused = batch_outcome(m.run(batch(&[("ada", 2), ("bob", 2), ("ada", 2)]))).refused;
    assert_eq!(
        (refused[0].position, Outcome::Rejected(refused[0].reason.clone())),
        (2, over(2, 1))
    );
    assert_eq!(counted_after(m, batch(&[("ada", 2), ("bob", 2), ("ada", 1)])), [3, 2]);
}

#[test]
fn sale_needs_customer() {
    let m = &mut machine();
    let missing = Outcome::Rejected(Rejection::CustomerMissing { line: 1, item: 1 });
    assert_eq!(m.run(order(&[(3, 1), (1, 1)])), missing);
    assert_eq!(m.run(reserve(&[(1, 4)], 500)), over(4, 3));
    assert_eq!(counted_after(m, reserve(&[(3, 1), (1, 2)], 500)), [0, 0]);
    assert_eq!(m.run(Command::ConfirmReservation { id: 1 }), missing);
    assert_eq!(counted_after(m, confirm(1, Some("ada"))), [2, 0]);
}

#[test]
fn units_move_with_customer() {
    let m = &mut machine();
    m.run(buy("bob", &[(1, 2)]));
    assert_eq!(counted_after(m, hold("ada", &[(1, 2)])), [2, 2]);
    assert_eq!(m.run(confirm(1, Some("bob"))), over(2, 1));
    assert_eq!(counted_after(m, confirm(1, Some("eve"))), [0, 2]);
    assert_eq!(m.run(correct(2, Some("bob"))), over(2, 1));
    assert_eq!(m.view().full_order(2).unwrap().unwrap().customer(), Some("eve"));
    assert_eq!(counted_after(m, correct(2, Some("ada"))), [2, 2]);
    assert_eq!(counted_after(m, correct(1, None)), [2, 0]);
}

#[test]
fn order_counts_again_with_next_customer() {
    let mut machine = machine();
    let m = &mut machine;
    m.run(buy("ada", &[(1, 3)]));
    assert_eq!(counted_after(m, correct(1, None)), [0, 0]);
    assert_eq!(counted_after(m, correct(1, Some("ada"))), [3, 0]);
    let fields = PersonalFields { customer: true, ..PersonalFields::default() };
    assert_eq!(
        counted_after(m, Command::Erase(m.view().plan_erasure("ada", fields, None).unwrap().0)),
        [0, 0]
    );
    let m = &mut machine.restarted();
    assert_eq!(counted_after(m, buy("ada", &[(1, 1)])), [1, 0]);
    assert_eq!(m.run(correct(1, Some("ada"))), over(3, 2));
    assert_eq!(counted_after(m, correct(1, Some("bob"))), [1, 3]);
}

#[test]
fn earlier_level_drops_counts_with_customer() {
    let m = &mut Machine::memory();
    m.run(Command::RaiseLevel(Level::new(11)));
    for command in [put(1, 100, 9), limit(1, 3), buy("ada", &[(1, 3)]), correct(1, None)] {
        m.run(command);
    }
    assert_eq!(counted_after(m, correct(1, Some("ada"))), [0, 0]);
}

#[test]
fn old_order_gives_back_cancelled_and_returned_units() {
    let mut m = machine();
    m.run(stock_policy(true));
    m.run(buy("ada", &[(1, 3)]));
    m.age_orders();
    let m = &mut m.restarted();
    let (units, refund) = (|units| vec![(LineName::Item(1), units)], RefundAmounts::default());
    let back = |lines| OrderChange::Return { lines, restock: false, refund, reason: None };
    for (step, left) in [
        (OrderChange::Ship { lines: units(2), reference: None }, 3),
        (back(Vec::new()), 3),
        (OrderChange::Cancel { refund, reason: None }, 2),
        (back(units(1)), 1),
    ] {
        assert_eq!(counted_after(m, change(1, step)), [left, 0]);
    }
    m.install_own_snapshot();
    assert_eq!(m.run(buy("ada", &[(1, 3)])), over(3, 2));
}

#[test]
fn erasure_removes_counts_of_its_customer() {
    let mut machine = machine();
    let m = &mut machine;
    for command in [buy("ada", &[(1, 1)]), buy("ada", &[(1, 1)]), hold("ada", &[(1, 1)])] {
        m.run(command);
    }
    assert_eq!(counted_after(m, correct(2, Some("bob"))), [2, 1]);
    m.checkpoint();
    let fields = PersonalFields { customer: true, ..PersonalFields::default() };
    let (by_customer, _) = m.view().plan_erasure("ada", fields, None).unwrap();
    assert_eq!(counted_after(m, Command::Erase(by_customer)), [0, 1]);
    let by_order =
        m.view().plan_order_erasure(&m.view().full_order(2).unwrap().unwrap(), fields).unwrap();
    assert_eq!(counted_after(m, Command::Erase(by_order)), [0, 0]);
    machine.restarted().assert_consistent();
}

#[test]
fn counts_last_as_long_as_limit() {
    let mut machine = machine();
    let m = &mut machine;
    m.run(hold("ada", &[(1, 3)]));
    m.run(limit(1, 1));
    assert_eq!(counted_after(m, replace(1, &[(1, 2)])), [2, 0]);
    assert_eq!(counted_after(m, confirm(1, None)), [2, 0]);
    m.checkpoint();
    assert_eq!(counted_after(m, limit(1, 0)), [0, 0]);
    m.run(hold("ada", &[(1, 4)]));
    assert_eq!(counted_after(m, limit(1, 3)), [0, 0]);
    assert_eq!(m.run(confirm(2, None)), over(4, 3));
    assert_eq!(counted_after(m, buy("ada", &[(1, 1)])), [1, 0]);
    assert_eq!(counted_after(m, cancel(&m.view(), 1, None)), [1, 0]);
    let mut imported = past_orders::past(1, 1);
    imported.customer = Some("ada".to_owned());
    assert_eq!(counted_after(m, Command::ImportOrders(vec![imported])), [1, 0]);
    m.run(Command::ReleaseReservation { id: 2 });
    m.checkpoint();
    let delete = DeleteItem { id: 1, precondition: Precondition::None };
    assert_eq!(counted_after(m, Command::DeleteItem(delete)), [0, 0]);
    machine.restarted().assert_consistent();
}

//! Old orders: their amendments leave memory, and are still listed, changed and erased.

use std::sync::Arc;

use pygmy_storage::{
    apply::try_apply,
    disk::{Batch, Key, Level, MemoryVolume, Volume, blob, codec},
    model::{
        AmendOrder, ChangeOrder, Command, EntryKind, KeyClaim, LineName, OrderChange, Outcome,
        PersonalFields, PlaceOrder, RefundAmounts, Rejection, ReturnUnits, Sold,
    },
    persist::store,
    query::{OrderFilter, OrderListing, View},
    state::Effects,
};

use super::{Machine, at, cancel, hex, journal, keyed, order, plain_order, put, stock_policy};

fn change(order: u64, change: OrderChange) -> Command {
    Command::ChangeOrder(ChangeOrder::new(order, None, change))
}

fn patch(order: u64, label: Option<&str>, customer: Option<&str>) -> Command {
    let [label, customer] = [label, customer].map(|text| text.map(|text| Some(text.to_owned())));
    change(order, OrderChange::Patch { label, metadata: None, customer, reference: None })
}

fn give_back(order: u64, reason: &str) -> Command {
    let (lines, refund) = (vec![(LineName::Item(1), 1)], RefundAmounts::default());
    change(order, OrderChange::Return { lines, restock: true, refund, reason: Some(reason.into()) })
}

/// A store with three old orders of `ada`, each with a label.
fn with_old_orders() -> Machine {
    let mut m = Machine::latest();
    m.run(put(1, 100, 50));
    for id in 1..=3 {
        let customer = Some("ada".to_owned());
        m.run(Command::PlaceOrder(PlaceOrder { customer, ..plain_order(&[(1, 3)]) }));
        m.run(patch(id, Some("packed"), None));
    }
    m.age_orders();
    m
}

fn listed(view: &View, label: Option<&str>, customer: Option<&str>) -> Vec<u64> {
    let [label, customer] = [label, customer].map(|text| text.map(str::to_owned));
    let listing = OrderListing::from(OrderFilter { label, customer, ..OrderFilter::default() });
    view.list_orders(&listing, None, 10).unwrap().rows.iter().map(|row| row.order.id).collect()
}

#[test]
fn only_open_orders_stay_in_memory() {
    let mut m = Machine::latest();
    m.run(put(1, 100, 50));
    m.run(stock_policy(true));
    for _ in 0..2 {
        m.run(order(&[(1, 1)]));
    }
    let ship = |order| change(order, OrderChange::Ship { lines: Vec::new(), reference: None });
    m.run(ship(1));
    m.age_orders();
    let mut m = m.restarted();
    assert_eq!([1, 2].map(|id| m.state().amendment(id).is_some()), [false, true]);
    assert!(matches!(m.run(ship(2)), Outcome::OrderChanged(_)));
    m.checkpoint();
    assert_eq!((m.state().amendment(2), m.state().open_order_count()), (None, 0));
    assert_eq!(m.view().full_order(2).unwrap().unwrap().progress()[0].shipped, 1);
    m.restarted().assert_consistent();
}

#[test]
fn older_view_does_not_see_rewritten_page() {
    let mut m = with_old_orders();
    let before = m.view();
    let rows = |view: &View| [1, 2, 4].map(|id| view.full_order(id).unwrap());
    let expected = rows(&before);
    for label in ["sent", "lost"] {
        m.run(patch(1, Some(label), None));
        m.run(patch(4, Some(label), None));
        m.checkpoint();
    }
    assert_eq!(rows(&before), expected);
    assert_eq!(listed(&before, Some("packed"), None), [1, 2, 3]);
    assert_eq!(listed(&m.view(), Some("packed"), None), [2, 3]);
    assert_eq!(listed(&m.view(), Some("lost"), None), [1, 4]);

    let volume: Arc<dyn Volume> = Arc::new(MemoryVolume::new());
    store::build_snapshot(&*volume, &before, &mut || ()).unwrap();
    let copy = Machine::open(volume).0;
    copy.assert_consistent();
    assert_eq!(rows(&copy.view()), expected);
}

#[test]
fn corrected_customer_is_listed_and_erased_separately() {
    let mut m = with_old_orders();
    m.apply(&keyed("correct", 1000, patch(2, None, Some("bob"))));
    m.checkpoint();
    assert_eq!(listed(&m.view(), None, Some("ada")), [1, 3]);
    assert_eq!(listed(&m.view(), None, Some("bob")), [2]);
    let fields = PersonalFields { customer: true, reference: true, ..PersonalFields::default() };
    let mut erase = |name| {
        let (erase, _) = m.view().plan_erasure(name, fields, None).unwrap();
        let counts = (erase.orders.len(), erase.keys.len());
        m.run(Command::Erase(erase));
        m.checkpoint();
        m.assert_consistent();
        let row = m.view().full_order(2).unwrap().unwrap();
        assert_eq!(row.order.customer, None);
        let has_reference = row.reference().is_some_and(|text| !text.starts_with("erased-"));
        (counts, row.customer().map(str::to_owned), has_reference)
    };
    assert_eq!(erase("ada"), ((3, 0), Some("bob".to_owned()), true));
    assert_eq!(erase("bob"), ((1, 1), None, false));
    assert_eq!(erase("bob").0, (0, 0));
}

/// The order is cancelled and gets a keyed change between the plan and its command.
#[test]
fn erasure_includes_changes_after_its_plan() {
    let mut m = with_old_orders();
    m.run(give_back(1, "secret"));
    let fields = PersonalFields { customer: true, reasons: true, ..PersonalFields::default() };
    let erase =
        m.view().plan_order_erasure(&m.view().full_order(1).unwrap().unwrap(), fields).unwrap();
    let late = [patch(1, None, Some("secret")), cancel(&m.view(), 1, Some("secret"))];
    let late = [0, 1].map(|n| keyed(&format!("late {n}"), 1000, late[n].clone()));
    late.iter().for_each(|proposal| drop(m.apply(proposal)));
    // Its cancellation leaves memory.
    for id in 4..2100 {
        m.run(change(id, OrderChange::Cancel { refund: RefundAmounts::default(), reason: None }));
    }
    m.checkpoint();
    assert_eq!(m.run(Command::Erase(erase)), Outcome::Erased { orders: 1, reservations: 0 });
    for step in 0..3 {
        let replays = late.each_ref().map(|proposal| m.apply(proposal));
        let shown = format!("{:?} {replays:?}", m.view().full_order(1));
        assert!(!shown.contains("secret"), "{shown}");
        m.assert_consistent();
        match step {
            0 => m = m.restarted(),
            _ => m.install_own_snapshot(),
        }
    }
    assert_eq!(m.history.cancellation_chunk(0).unwrap().rows[0].reason, None);
}

#[test]
fn unreadable_page_stops_entry_without_effect() {
    let mut m = with_old_orders();
    let (engine, mut batch) = (m.history.engine(), Batch::default());
    blob::delete(&**engine, &mut batch, Key::Archive(0)).unwrap();
    engine.write(batch).unwrap();
    let (before, index) = (m.state().state_hash(), m.view().index() + 1);
    let entry = at(5000, give_back(1, "why"));
    let error = try_apply(&mut m.apply_state, index, &entry, &mut Effects::default()).unwrap_err();
    assert!(error.is_damage() && m.history.damage().is_some(), "{error}");
    assert_eq!(m.state().state_hash(), before);
}

#[test]
fn orders_of_earlier_level_join_journal_and_archive() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(7)));
    m.run(put(1, 100, 50));
    (0..2).for_each(|_| drop(m.run(order(&[(1, 3)]))));
    let sold = Sold::of(&m.view().order(2).unwrap().unwrap());
    let (lines, reason) = (vec![(1, 1)], Some("why".to_owned()));
    let earlier =
        ReturnUnits { order: 2, lines, restock: true, reason, sold, ..Default::default() };
    let first = m.apply(&keyed("return", 2000, Command::ReturnUnits(earlier)));
    m.apply(&at(3000, cancel(&m.view(), 2, None)));
    let label = Some(Some("packed".to_owned()));
    m.run(Command::AmendOrder(AmendOrder { order: 1, label, ..AmendOrder::default() }));
    m.run(Command::RaiseLevel(Level::LATEST));
    m.age_orders();
    let mut m = m.restarted();
    assert_eq!((m.state().amendment(1), m.state().amendment(2)), (None, None));

    let retry = m.apply(&keyed("return", 4000, give_back(2, "why")));
    assert_eq!((retry.replayed, retry.index), (true, first.index));
    let refund = RefundAmounts::new(Some(1), None);
    let more = OrderChange::Return { lines: Vec::new(), restock: false, refund, reason: None };
    let refused = Rejection::RefundTooHigh { refund_cents: 1, left_cents: 0 };
    assert_eq!(m.run(change(2, more)), Outcome::Rejected(refused));
    assert!(matches!(m.run(cancel(&m.view(), 1, None)), Outcome::Cancelled(_)));
    let rows = journal(&m.view(), 0).into_iter().filter(|entry| entry.order <= 2);
    let rows: Vec<_> = rows.map(|row| (row.kind, row.order, row.money.cents, row.at_ms)).collect();
    assert_eq!(
        rows,
        [
            (EntryKind::Sale, 1, 300, 1000),
            (EntryKind::Sale, 2, 300, 1000),
            (EntryKind::Return(1), 2, 100, 2000),
            (EntryKind::Cancellation, 2, 200, 3000),
            (EntryKind::Cancellation, 1, 300, 4000),
        ]
    );
    assert_eq!(m.view().item(1).unwrap().stock, 50);
    m.assert_consistent();
}

#[test]
fn change_has_fingerprint_of_earlier_command() {
    let m = with_old_orders();
    let (refund, reason) = (RefundAmounts::default(), Some("why".to_owned()));
    let later = change(1, OrderChange::Cancel { refund, reason });
    assert_eq!(KeyClaim::new("k", &later), KeyClaim::new("k", &cancel(&m.view(), 1, Some("why"))));
}

/// Only `apply` can make these records. The state hash covers those that are private.
#[test]
fn records_of_stock_and_money_have_golden_bytes() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(8)));
    m.run(put(1, 100, 2));
    m.run(stock_policy(true));
    m.run(order(&[(1, 2)]));
    let (lines, reference) = (vec![(LineName::Position(0), 1)], Some("R".to_owned()));
    m.run(change(1, OrderChange::Ship { lines, reference }));
    m.run(give_back(1, "r"));
    let corrected = m.run(patch(1, Some("L"), Some("C")));
    let row = m.view().full_order(1).unwrap().unwrap();
    let records: [String; 5] = [
        hex(codec::seal(m.view().item(1).unwrap())),
        hex(codec::seal(&*row.order)),
        hex(codec::seal(&*row.amendment.unwrap())),
        hex(codec::seal(&corrected)),
        format!("{:032x}", m.state().state_hash()),
    ];
    assert_eq!(
        records,
        [
            "0801075469746c65203107546f70696320316401000201000501fbe803fbe8030000000001000000",
            "08010101075469746c65203102640000c800010372656603fbe803000000000100",
            concat!(
                "08010601014c0001010101016401017205fbe803010001000000000000",
                "01010143000101000101000101000101015204fbe80300"
            ),
            "0812010601014c00010101430000",
            "71781c9dca04d438ddef85f015ed1d23"
        ]
    );
}

//! Items: creation, changes, prices, stock, imports and deletion.

use pygmy_storage::{
    apply::IMPORT_REFUSALS_MAX,
    model::{
        AbsentFields, ChangeStock, Command, CreateItem, DeleteItem, ImportOutcome, ImportRefusal,
        ImportStock, Item, LOWEST_WINDOW_MS, METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, Outcome,
        PatchItem, Policy, Precondition, PutItem, PutItems, PutItemsRow, Rejection, StockChange,
        StockReason, WrongState,
    },
};

use super::{Machine, at, cancel, order, put, reserve};

fn create(title: &str) -> Command {
    Command::CreateItem(CreateItem {
        title: title.to_owned(),
        topic: "T".to_owned(),
        price_cents: 1,
        stock: 2,
        ..CreateItem::default()
    })
}

fn delete(id: u64, precondition: Precondition) -> Command {
    Command::DeleteItem(DeleteItem { id, precondition })
}

fn item(outcome: Outcome) -> Item {
    match outcome {
        Outcome::Item(item) => Item::clone(&item),
        other => panic!("{other:?}"),
    }
}

#[test]
fn assigned_ids_are_never_reused() {
    let mut m = Machine::memory();
    for id in [1, 2, 5] {
        m.run(put(id, 1, 1));
    }
    let made = |m: &mut Machine| item(m.run(create("new"))).id;
    assert_eq!([made(&mut m), made(&mut m), made(&mut m)], [3, 4, 6], "the lowest unused numbers");
    m.run(delete(6, Precondition::None));
    m.run(delete(1, Precondition::None));
    assert_eq!(made(&mut m), 7, "no number that was assigned before, and none below");
    let first = item(m.run(create("another")));
    assert_eq!((first.stock, first.received, &*first.title), (2, 2, "another"));
    m.assert_consistent();

    m.run(put(9, 1, 1));
    m.run(put(u64::MAX, 1, 1));
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let mut m = Machine::open(volume).0;
    assert_eq!(made(&mut m), 10, "the counter survives a restart");
    m.assert_consistent();
}

#[test]
fn patch_without_change_keeps_version() {
    let mut m = Machine::memory();
    let before = item(m.run(put(1, 500, 3)));
    let patch = |title: Option<&str>, price_cents, precondition| {
        let title = title.map(str::to_owned);
        Command::PatchItem(PatchItem {
            id: 1,
            title,
            topic: None,
            price_cents,
            precondition,
            ..PatchItem::default()
        })
    };
    let same = m.run(patch(Some("Title 1"), Some(500), Precondition::None));
    assert_eq!(item(same), before);
    let index = m.state().applied().unwrap();
    assert!(m.changes(index - 1).is_empty(), "there is no change");
    let renamed = item(m.run(patch(Some("New"), None, Precondition::Version(before.version))));
    assert_eq!((&*renamed.title, &renamed.topic), ("New", &before.topic));
    assert_eq!((renamed.price_cents, renamed.stock), (500, 3));
    assert!(renamed.version > before.version);
    let stale = m.run(patch(Some("Newer"), None, Precondition::Version(before.version)));
    let current = Some(renamed.version);
    assert_eq!(stale, Outcome::Rejected(Rejection::VersionMismatch { current }));
    let topic = Command::PatchItem(PatchItem {
        id: 1,
        title: None,
        topic: Some("Other".to_owned()),
        price_cents: None,
        precondition: Precondition::Exists,
        ..PatchItem::default()
    });
    m.run(topic);
    assert_eq!(m.view().topics().collect::<Vec<_>>(), [("Other", 1)]);
    let missing = Command::PatchItem(PatchItem {
        id: 2,
        title: None,
        topic: None,
        price_cents: None,
        precondition: Precondition::None,
        ..PatchItem::default()
    });
    let unknown = Rejection::UnknownItem { line: 0, item: 2 };
    assert_eq!(m.run(missing), Outcome::Rejected(unknown));
    m.assert_consistent();
}

#[test]
fn sku_is_unique() {
    let mut m = Machine::memory();
    let put = |id, price_cents, sku: Option<&str>| {
        let Command::PutItem(put) = put(id, price_cents, 1) else { unreachable!() };
        Command::PutItem(PutItem { sku: sku.map(str::to_owned), ..put })
    };
    let patch = |id, sku: Option<&str>| {
        let sku = Some(sku.map(str::to_owned));
        Command::PatchItem(PatchItem { id, sku, ..PatchItem::default() })
    };
    let taken = |item| Outcome::Rejected(Rejection::SkuTaken { item, sku: "A-1".into() });
    assert_eq!(item(m.run(put(1, 500, Some("A-1")))).sku.as_deref(), Some("A-1"));
    // Without a SKU in the request, the item keeps it.
    assert_eq!(item(m.run(put(1, 400, None))).sku.as_deref(), Some("A-1"));

    // A refused write has no partial effect.
    m.run(put(2, 500, None));
    assert_eq!(m.run(put(2, 300, Some("A-1"))), taken(1));
    assert_eq!(m.run(patch(2, Some("A-1"))), taken(1));
    let new = CreateItem { stock: 3, sku: Some("A-1".to_owned()), ..CreateItem::default() };
    assert_eq!(m.run(Command::CreateItem(new)), taken(1));
    assert_eq!((m.view().item(2).unwrap().price_cents, m.view().state.item_count()), (500, 2));
    m.assert_consistent();

    // In an import a SKU can move from one row to a later one.
    m.run(patch(1, None));
    let rows = [(1, "B-2"), (2, "B-2"), (1, "A-1"), (2, "B-2")];
    let rows = rows.map(|(id, sku)| PutItemsRow { sku: Some(sku.to_owned()), ..row(id, 1, None) });
    let outcome = import(&mut m, ImportStock::OnlyNew, rows.into());
    assert_eq!((outcome.replaced, outcome.refused, outcome.refusals[0].position), (3, 1, 1));
    assert_eq!(m.view().item(2).unwrap().sku.as_deref(), Some("B-2"));

    // Without a number, a row is for the item with its SKU, or for a new one.
    let by_sku =
        |sku: &str| PutItemsRow { sku: Some(sku.to_owned()), by_sku: true, ..row(1, 2, Some(4)) };
    let rows = vec![by_sku("B-2"), by_sku("C-3"), by_sku("C-3")];
    let outcome = import(&mut m, ImportStock::OnlyNew, rows);
    assert_eq!((outcome.replaced, outcome.created, outcome.unchanged), (1, 1, 1));
    assert_eq!(m.view().item_with_sku("B-2").unwrap().id, 2);
    assert_eq!(
        (m.view().item_with_sku("C-3").unwrap().id, m.view().item(3).unwrap().stock),
        (3, 4)
    );
    assert_eq!(item(m.run(create("next"))).id, 4);

    m.run(delete(1, Precondition::None));
    assert_eq!(item(m.run(patch(2, Some("A-1")))).sku.as_deref(), Some("A-1"));
    m.assert_consistent();
}

#[test]
fn deleted_item_keeps_orders_and_frees_id() {
    let mut m = Machine::memory();
    let first = item(m.run(put(1, 500, 10)));
    m.run(order(&[(1, 4)]));
    let sold = m.view().item(1).unwrap().version;
    let stale = m.run(delete(1, Precondition::Version(first.version)));
    assert!(matches!(stale, Outcome::Rejected(Rejection::VersionMismatch { .. })));
    let gone = m.run(delete(1, Precondition::Version(sold)));
    assert_eq!(gone, Outcome::Deleted { item: 1, version: sold });
    assert_eq!(m.view().item(1), None);
    assert_eq!((m.view().topics().count(), m.state().has_sold_out()), (0, false));
    assert_eq!(m.view().order(1).unwrap().unwrap().lines[0].quantity, 4);
    m.assert_consistent();
    let unknown = Rejection::UnknownItem { line: 0, item: 1 };
    assert_eq!(m.run(delete(1, Precondition::None)), Outcome::Rejected(unknown));

    // A new item with the number of a deleted one starts with empty counters, and gets no units
    // from orders of the old one.
    let second = item(m.run(put(1, 700, 3)));
    assert_eq!((second.received, second.sold, second.written_off), (3, 0, 0));
    m.run(order(&[(1, 1)]));
    m.assert_consistent();
    m.run(cancel(&m.view(), 1, None));
    assert_eq!(m.view().item(1).unwrap().stock, 2);
    m.run(cancel(&m.view(), 2, None));
    assert_eq!(m.view().item(1).unwrap().stock, 3);
    m.assert_consistent();
    // Its page is deleted on disk as well.
    m.checkpoint();
    m.run(delete(1, Precondition::None));
    m.checkpoint();
    let volume = m.volume.clone();
    drop(m);
    let m = Machine::open(volume).0;
    assert_eq!(m.view().item(1), None);
    m.assert_consistent();
}

#[test]
fn reserved_item_cannot_be_deleted() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(reserve(&[(1, 4)], 1000));
    let held = Rejection::WrongState(WrongState::ItemReserved { item: 1, reserved: 4 });
    assert_eq!(m.run(delete(1, Precondition::None)), Outcome::Rejected(held));
    m.run(Command::ReleaseReservation { id: 1 });
    assert!(matches!(m.run(delete(1, Precondition::None)), Outcome::Deleted { .. }));
    m.assert_consistent();
}

fn row(id: u64, price_cents: u64, stock: Option<u64>) -> PutItemsRow {
    let Command::PutItem(put) = put(id, price_cents, 0) else { unreachable!() };
    PutItemsRow {
        id,
        title: put.title,
        topic: put.topic,
        price_cents,
        stock,
        ..PutItemsRow::default()
    }
}

fn import(m: &mut Machine, stock: ImportStock, rows: Vec<PutItemsRow>) -> ImportOutcome {
    match m.run(Command::PutItems(PutItems { rows, stock })) {
        Outcome::Imported(outcome) => ImportOutcome::clone(&outcome),
        other => panic!("{other:?}"),
    }
}

#[test]
fn import_without_titles_changes_existing_items_only() {
    let mut m = Machine::memory();
    let before = item(m.run(put(1, 500, 10)));
    let absent = AbsentFields { title: true, topic: true, price: false };
    let price = |id, price_cents| PutItemsRow { id, price_cents, absent, ..PutItemsRow::default() };
    let sku = PutItemsRow { sku: Some("A-1".to_owned()), by_sku: true, ..price(0, 1) };
    let outcome = import(&mut m, ImportStock::Set, vec![price(1, 450), price(2, 450), sku]);
    assert_eq!((outcome.created, outcome.replaced), (0, 1));
    let reasons: Vec<_> = outcome.refusals.into_iter().map(|refusal| refusal.reason).collect();
    let unknown_sku = Rejection::UnknownSku { line: 0, sku: "A-1".into() };
    assert_eq!(reasons, [Rejection::UnknownItem { line: 0, item: 2 }, unknown_sku]);
    let after = m.view().item(1).unwrap().clone();
    assert_eq!((&after.title, &after.topic, after.stock), (&before.title, &before.topic, 10));
    assert_eq!(after.price_cents, 450);
    let outcome = import(&mut m, ImportStock::Set, vec![price(1, 450)]);
    assert_eq!(outcome.unchanged, 1);
    m.assert_consistent();
}

#[test]
fn patched_metadata_stays_within_limits() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 1));
    let mut patch = |entries: Option<Vec<(String, Option<String>)>>| {
        let metadata = Some(entries.map(|entries| entries.into_iter().collect()));
        m.run(Command::PatchItem(PatchItem { id: 1, metadata, ..PatchItem::default() }))
    };
    let entries = |range: std::ops::Range<usize>, value: Option<&str>| {
        let value = value.map(str::to_owned);
        Some(range.map(|n| (format!("key {n}"), value.clone())).collect::<Vec<_>>())
    };
    assert_eq!(item(patch(entries(0..METADATA_ENTRIES_MAX, Some("v")))).metadata.len(), 20);
    let too_many = |outcome| {
        matches!(outcome, Outcome::Rejected(Rejection::MetadataTooLarge { entries: 21, .. }))
    };
    assert!(too_many(patch(entries(20..21, Some("v")))));
    let too_long = patch(entries(0..10, Some(&"v".repeat(METADATA_BYTES_MAX / 10))));
    assert!(matches!(too_long, Outcome::Rejected(Rejection::MetadataTooLarge { .. })));
    assert_eq!(item(patch(entries(0..19, None))).metadata.entries().count(), 1);
    assert!(item(patch(None)).metadata.is_empty());
    // Programs that do not know the metadata replace the item without it.
    patch(entries(0..1, Some("v")));
    assert_eq!(item(m.run(put(1, 400, 1))).metadata.len(), 1);
    m.assert_consistent();
}

#[test]
fn import_rows_are_independent() {
    let mut m = Machine::memory();
    let same = item(m.run(put(1, 500, 10)));
    m.run(put(2, 500, 10));
    m.run(put(3, 500, 10));
    m.run(reserve(&[(3, 8)], 1000));
    let rows = || vec![row(1, 500, Some(10)), row(2, 600, Some(4)), row(3, 500, Some(5))];
    let outcome = import(&mut m, ImportStock::OnlyNew, [rows(), vec![row(4, 1, Some(7))]].concat());
    assert_eq!((outcome.created, outcome.replaced, outcome.unchanged), (1, 1, 2));
    assert_eq!((outcome.refused, outcome.refusals), (0, vec![]));
    assert_eq!(**m.view().item(1).unwrap(), same, "a row with the current values changes nothing");
    let stocks: Vec<u64> = (1..=4).map(|id| m.view().item(id).unwrap().stock).collect();
    assert_eq!(stocks, [10, 10, 10, 7], "existing items keep their stock");

    let outcome = import(&mut m, ImportStock::Set, [rows(), vec![row(4, 1, None)]].concat());
    assert_eq!((outcome.created, outcome.replaced, outcome.unchanged), (0, 1, 2));
    let reason = Rejection::StockTooLow { item: 3, stock: 10, reserved: 8, requested: 5 };
    assert_eq!(outcome.refusals, [ImportRefusal { position: 2, reason }]);
    assert_eq!(m.view().item(2).unwrap().stock, 4);
    m.assert_consistent();

    let many = (0..200).map(|price| row(3, price, Some(5))).collect();
    let outcome = import(&mut m, ImportStock::Set, many);
    assert_eq!((outcome.refused, outcome.refusals.len()), (200, IMPORT_REFUSALS_MAX));
    assert_eq!(m.view().prices(3).unwrap().prices.len(), 1, "a refused row has no partial effect");
    m.assert_consistent();
}

#[test]
fn reduced_price_has_lowest_price_before_it() {
    const DAY: u64 = 24 * 60 * 60 * 1000;
    let mut m = Machine::memory();
    let mut lowest = |day: u64, price_cents| {
        m.apply(&at(day * DAY, put(1, price_cents, 9)));
        m.view().prices(1).unwrap().lowest_before_reduction_cents
    };
    assert_eq!(lowest(100, 500), None, "the first price is no reduction");
    assert_eq!(lowest(110, 400), Some(500));
    assert_eq!(lowest(120, 600), None, "a higher price is no reduction");
    assert_eq!(lowest(130, 550), Some(400));
    // The 30 days are counted from the reduction, however long ago it was.
    assert_eq!(lowest(250, 550), Some(400));
    assert_eq!(lowest(251, 540), Some(550));
    // The retained prices reach back one day only.
    m.run(Command::SetPolicy(Policy { price_history: 2, ..Policy::default() }));
    m.apply(&at(252 * DAY, put(1, 530, 9)));
    assert_eq!(m.view().prices(1).unwrap().lowest_before_reduction_cents, None);
}

#[test]
fn price_history_has_periods_and_lowest_price() {
    const DAY: u64 = 24 * 60 * 60 * 1000;
    let mut m = Machine::memory();
    let lowest = |m: &Machine| m.view().prices(1).unwrap().lowest_30_days_cents;
    m.apply(&at(100 * DAY, put(1, 500, 9)));
    assert_eq!(lowest(&m), Some(500), "the history starts with the item's creation");
    m.apply(&at(101 * DAY, put(1, 300, 9)));
    m.apply(&at(102 * DAY, put(1, 300, 8)));
    m.apply(&at(103 * DAY, put(1, 700, 8)));
    let prices = m.view().prices(1).unwrap().prices;
    let periods: Vec<_> = prices
        .iter()
        .map(|p| (p.price_cents, p.from_ms / DAY, p.to_ms.map(|to| to / DAY)))
        .collect();
    assert_eq!(periods, [(500, 100, Some(101)), (300, 101, Some(103)), (700, 103, None)]);
    assert_eq!(lowest(&m), Some(300));
    // A price counts if its period overlaps the window.
    m.apply(&at(103 * DAY + LOWEST_WINDOW_MS - 1, Command::Tick));
    assert_eq!(lowest(&m), Some(300));
    m.apply(&at(103 * DAY + LOWEST_WINDOW_MS, Command::Tick));
    assert_eq!(lowest(&m), Some(700));
    m.assert_consistent();

    // The history is limited. If it does not cover the window, there is no lowest price.
    m.run(Command::SetPolicy(Policy { price_history: 2, ..Policy::default() }));
    m.apply(&at(135 * DAY, put(1, 600, 8)));
    m.apply(&at(136 * DAY, put(1, 650, 8)));
    let prices = m.view().prices(1).unwrap();
    assert_eq!(prices.prices.iter().map(|p| p.price_cents).collect::<Vec<_>>(), [600, 650]);
    assert_eq!(prices.lowest_30_days_cents, None);
    m.apply(&at(165 * DAY, Command::Tick));
    assert_eq!(lowest(&m), Some(600));
    m.checkpoint();
    let volume = m.volume.clone();
    let (before, hash) = (m.view().prices(1), m.state().state_hash());
    drop(m);
    let mut m = Machine::open(volume).0;
    assert_eq!((m.view().prices(1), m.state().state_hash()), (before, hash));
    m.assert_consistent();

    // A new item with the same number has its own prices.
    m.run(delete(1, Precondition::None));
    assert_eq!(m.view().prices(1), None);
    m.run(put(1, 900, 1));
    assert_eq!(lowest(&m), Some(900));
    m.assert_consistent();
}

#[test]
fn failed_precondition_changes_nothing() {
    let mut m = Machine::memory();
    let put_if = |precondition, title: &str| {
        Command::PutItem(PutItem {
            id: 1,
            title: title.to_owned(),
            topic: "T".to_owned(),
            price_cents: 1,
            stock: None,
            precondition,
            ..PutItem::default()
        })
    };
    let mismatch = |current| Outcome::Rejected(Rejection::VersionMismatch { current });
    assert_eq!(m.run(put_if(Precondition::Exists, "a")), mismatch(None));
    assert_eq!(m.run(put_if(Precondition::Version(0), "a")), mismatch(None));
    let Outcome::Item(item) = m.run(put_if(Precondition::Absent, "a")) else { panic!() };
    assert_eq!((item.stock, item.version), (0, 2));
    assert_eq!(m.run(put_if(Precondition::Absent, "b")), mismatch(Some(2)));
    assert_eq!(m.run(put_if(Precondition::Version(1), "b")), mismatch(Some(2)));
    let Outcome::Item(item) = m.run(put_if(Precondition::Version(2), "b")) else { panic!() };
    assert_eq!((&*item.title, item.version), ("b", 5));
}

#[test]
fn stock_changes_keep_invariants() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 5));
    let change = |change, reason| {
        Command::ChangeStock(ChangeStock {
            item: 1,
            change,
            reason,
            reference: None,
            precondition: Precondition::None,
            fact: Default::default(),
        })
    };
    assert!(matches!(
        m.run(change(StockChange::Delta(-6), StockReason::Damaged)),
        Outcome::Rejected(Rejection::StockTooLow { stock: 5, requested: 6, .. })
    ));
    m.run(change(StockChange::Delta(-2), StockReason::Damaged));
    m.run(change(StockChange::Set(10), StockReason::Count));
    m.run(order(&[(1, 4)]));
    let item = m.view().item(1).unwrap().clone();
    assert_eq!((item.stock, item.received, item.sold, item.written_off), (6, 12, 4, 2));
    m.assert_consistent();
}

#[test]
fn restock_changes_only_sold_out_items() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 0));
    m.run(put(2, 1, 7));
    m.run(put(3, 1, 2));
    m.run(order(&[(3, 2)]));
    assert!(m.state().has_sold_out());
    assert_eq!(m.run(Command::Restock), Outcome::Restocked(2));
    let stocks: Vec<u64> = (1..=3).map(|id| m.view().item(id).unwrap().stock).collect();
    assert_eq!(stocks, [50, 7, 50]);
    assert!(!m.state().has_sold_out());
    assert_eq!(m.run(Command::Restock), Outcome::Restocked(0));
    m.assert_consistent();
}

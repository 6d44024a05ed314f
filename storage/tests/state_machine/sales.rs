//! The report of sales against the journal, and the upkeep of its sums.

use pygmy_storage::{
    Error,
    disk::{Batch, Key, Level, blob},
    model::{Command, DeleteItem, EntryKind, PlaceOrder, Precondition, RecordedSale, SourceFilter},
    persist::verify::verify,
    query::{SalesQuery, SalesSums, View},
};

use super::{Machine, at, cancel, order, plain_order, put};

/// All sales of all times, without any grouping.
pub(super) fn everything() -> SalesQuery {
    SalesQuery {
        period_ms: 0..u64::MAX,
        last_order: u64::MAX,
        source: SourceFilter::default(),
        by_item: false,
        by_channel: false,
        by_location: false,
        by_day: None,
        groups_max: usize::MAX,
    }
}

fn totals(view: &View, query: &SalesQuery) -> Vec<SalesSums> {
    let report = view.sales_report(query).unwrap().unwrap();
    report.totals.iter().map(|total| total.sums).collect()
}

/// The amount and the tax of all times, on which report and journal must agree.
pub(super) fn total(view: &View) -> (i128, i128) {
    let (mut journal, mut total) =
        (view.journal(0..u64::MAX, None).unwrap().with_imported([0; 3]), (0, 0));
    while let Some(entry) = journal.read().unwrap() {
        let sign = if entry.kind == EntryKind::Sale { 1 } else { -1 };
        total.0 += sign * i128::from(entry.money.cents);
        total.1 += sign * i128::from(entry.money.tax_cents);
    }
    let sums = totals(view, &everything());
    let amount = sums.iter().map(|sums| sums.sales_cents + sums.refunds_cents).sum();
    assert_eq!((amount, sums.iter().map(|sums| sums.tax_cents).sum()), total);
    total
}

/// Order 1 has 2 units for 100 each, and has left memory. Its sums are saved.
fn summed_store() -> Machine {
    let mut m = Machine::latest();
    m.run(put(1, 100, 10));
    m.run(order(&[(1, 2)]));
    m.age_orders();
    m.view().update_sales().unwrap();
    m.restarted()
}

fn of_first_item(view: &View) -> SalesSums {
    let report = view.sales_report(&SalesQuery { by_item: true, ..everything() }).unwrap().unwrap();
    report.groups.iter().find(|group| group.item == Some(1)).unwrap().sums
}

#[test]
fn report_of_summed_store_reads_no_order() {
    let m = summed_store();
    let before = m.history.chunks_read();
    assert_eq!(of_first_item(&m.view()).sales_cents, 200);
    assert_eq!(m.history.chunks_read(), before);
}

#[test]
fn purge_keeps_sums() {
    let mut m = summed_store();
    let copy = m.store.copy(&m.view(), &mut || ()).unwrap();
    (m.history, _) = m.store.switch_to(copy).unwrap();
    assert_eq!(m.view().unsummed_entries().unwrap(), 0);
    assert_eq!(of_first_item(&m.view()).sales_cents, 200);
    m.assert_consistent();
}

#[test]
fn late_facts_reach_saved_sums() {
    let mut m = summed_store();
    m.apply(&at(2000, cancel(&m.view(), 1, None)));
    m.apply(&at(9000, Command::Tick));
    m.run(Command::PlaceOrder(PlaceOrder {
        recorded: Some(RecordedSale::HandedOver),
        happened_ms: Some(2500),
        ..plain_order(&[(1, 3)])
    }));
    m.age_orders();
    let query = SalesQuery { period_ms: 2000..3000, ..everything() };
    let [sums] = totals(&m.restarted().view(), &query)[..] else { panic!("one currency") };
    assert_eq!((sums.sold, sums.returned, sums.sales_cents, sums.refunds_cents), (3, 2, 300, -200));
}

/// After a recovery, other entries can follow the checkpoint.
#[test]
fn checkpoint_saves_no_sums_of_later_entries() {
    let mut m = summed_store();
    let earlier = m.state().clone();
    m.run(order(&[(1, 5)]));
    assert_eq!(of_first_item(&m.view()).sold, 7);
    m.store.checkpoint(&earlier, &Default::default(), &mut || ()).unwrap();
    let volume = m.volume.clone();
    drop(m);
    let mut m = Machine::open(volume).0;
    m.run(order(&[(1, 1)]));
    assert_eq!(of_first_item(&m.view()).sold, 3);
}

#[test]
fn new_item_has_no_sales_of_its_namesake() {
    let mut m = summed_store();
    m.run(Command::DeleteItem(DeleteItem { id: 1, precondition: Precondition::None }));
    m.run(put(1, 100, 10));
    m.run(order(&[(1, 5)]));
    let query = SalesQuery { by_item: true, ..everything() };
    let groups = m.view().sales_report(&query).unwrap().unwrap().groups;
    let own = groups.iter().filter(|group| group.item == Some(1));
    assert!(own.map(|group| (group.gone.is_some(), group.sums.sold)).eq([(false, 5), (true, 2)]));
}

#[test]
fn money_of_item_may_exceed_64_bits() {
    let (mut m, price) = (Machine::latest(), u64::MAX / 8);
    m.run(put(1, price, 10));
    (0..10).for_each(|_| drop(m.run(order(&[(1, 1)]))));
    let sums = of_first_item(&m.view());
    assert_eq!((sums.sold, sums.sales_cents), (10, 10 * i128::from(price)));
}

/// In a catalog of two items, the numbers 1 and 5 lead to the same slot.
#[test]
fn items_that_share_slot_keep_their_sums() {
    let mut m = Machine::latest();
    for command in [put(1, 100, 10), put(5, 7, 10), order(&[(5, 3), (1, 2)]), order(&[(1, 4)])] {
        m.run(command);
    }
    let query = SalesQuery { by_item: true, ..everything() };
    let groups = m.view().sales_report(&query).unwrap().unwrap().groups;
    let rows = groups.iter().filter_map(|it| Some((it.item?, it.sums.sold, it.sums.sales_cents)));
    assert_eq!(Vec::from_iter(rows), [(1, 6, 600), (5, 3, 21)]);
}

#[test]
fn older_view_gets_no_newer_sums() {
    let mut m = summed_store();
    let older = m.view();
    m.run(order(&[(1, 5)]));
    m.view().update_sales().unwrap();
    assert!(matches!(older.sales_report(&everything()), Err(Error::Gone { .. })));
    assert!(verify(&older).unwrap().iter().all(|check| check.mismatches.is_empty()));
}

#[test]
fn released_level_stores_no_sums() {
    let mut m = Machine::memory();
    for command in [Command::RaiseLevel(Level::SERVED), put(1, 100, 10), order(&[(1, 2)])] {
        m.run(command);
    }
    assert_eq!(of_first_item(&m.view()).sold, 2);
    m.checkpoint();
    assert_eq!(blob::scan(&**m.history.engine(), Key::SalesPiece(0)).count(), 0);
}

#[test]
fn verify_finds_wrong_sums() {
    let m = summed_store();
    let (engine, mut batch) = (&**m.history.engine(), Batch::default());
    let pieces = Vec::from_iter(blob::scan(engine, Key::SalesPiece(0)).map(Result::unwrap));
    blob::put(engine, &mut batch, pieces[0].0, &pieces[1].1).unwrap();
    engine.write(batch).unwrap();
    let mismatches = verify(&m.view()).unwrap().into_iter().flat_map(|check| check.mismatches);
    assert!(mismatches.eq(["the sums differ from the orders 1..=1024"]));
}

#[test]
fn long_report_is_refused() {
    let view = summed_store().view();
    let rows = |groups_max| {
        let query = SalesQuery { by_item: true, groups_max, ..everything() };
        view.sales_report(&query).unwrap().map(|report| report.groups.len())
    };
    assert_eq!([rows(2), rows(1)], [Some(2), None]);
}

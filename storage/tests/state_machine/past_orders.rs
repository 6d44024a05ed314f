//! Orders from the time before the store.

use pygmy_storage::{
    disk::codec,
    model::{
        ChangeAction, ChangeOrder, EntryKind, Event, LineName, OrderChange, OrdersImported,
        PastChange, PastLine, PastOrder, PastRefusal, PersonalFields, RefundAmounts, Rejection,
        SourceFilter,
    },
    packed::{Chunk, Summary},
    query::OrderFilter,
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;

pub(super) const DAY_MS: u64 = 86_400_000;
/// The log time of the imports.
pub(super) const NOW_MS: u64 = 1000 * DAY_MS;

/// An order of three units of item 1 at 500 cents.
pub(super) fn past(number: u64, placed_ms: u64) -> PastOrder {
    let (mut order, mut line) = (PastOrder::default(), PastLine::default());
    (line.item, line.quantity, line.unit_price_cents) = (Some(1), 3, 500);
    (order.number, order.placed_ms, order.lines) = (format!("N{number}"), placed_ms, vec![line]);
    order
}

/// A return of units of the first line, or the cancellation for 0.
pub(super) fn change(at_ms: u64, units: u64) -> PastChange {
    let mut change = PastChange::default();
    (change.at_ms, change.is_cancellation) = (at_ms, units == 0);
    change.lines.extend((units > 0).then_some((0, units)));
    change
}

pub(super) fn with(mut order: PastOrder, refunds: &[PastChange]) -> PastOrder {
    order.refunds = refunds.to_vec();
    order
}

pub(super) fn import(m: &mut Machine, orders: &[PastOrder]) -> OrdersImported {
    let preview = m.view().preview_import(orders, NOW_MS).unwrap();
    let outcome = m.apply(&at(NOW_MS, Command::ImportOrders(orders.to_vec()))).outcome;
    assert_eq!(outcome, Outcome::OrdersImported(Arc::new(preview.clone())));
    preview
}

pub(super) fn counts(outcome: &OrdersImported) -> [u32; 3] {
    [outcome.created, outcome.existing, outcome.refused]
}

type Row = (u64, u64, EntryKind, u64);

/// The date, order, kind and amount of each row in a period, read in pages.
pub(super) fn rows(view: &View, period_ms: std::ops::Range<u64>, limit: usize) -> Vec<Row> {
    let (mut all, mut position) = (Vec::new(), Default::default());
    loop {
        let (own, imported) = position;
        let mut reader =
            view.journal(period_ms.clone(), Some(own)).unwrap().with_imported(imported);
        let page: Vec<_> = std::iter::from_fn(|| reader.read().unwrap()).take(limit).collect();
        if page.is_empty() {
            return all;
        }
        all.extend(page.iter().map(|row| (row.at_ms, row.order, row.kind, row.money.cents)));
        position = (reader.position(), reader.imported_position());
    }
}

#[test]
fn import_moves_no_stock_and_is_no_sale() {
    let mut m = Machine::latest();
    m.run(put(1, 900, 10));
    m.run(stock_policy(true));
    let (item, index) = (Arc::clone(m.view().item(1).unwrap()), m.view().index());
    let order = with(past(1, DAY_MS), &[change(9 * DAY_MS, 0), change(5 * DAY_MS, 1)]);
    assert_eq!(counts(&import(&mut m, &[order])), [1, 0, 0]);
    let expected = [
        (DAY_MS, 1, EntryKind::Sale, 1500),
        (5 * DAY_MS, 1, EntryKind::Return(1), 500),
        (9 * DAY_MS, 1, EntryKind::Cancellation, 1000),
    ];
    assert_eq!(rows(&m.view(), 0..u64::MAX, 2), expected);
    let changes: Vec<_> = m.changes(index).iter().map(|one| (one.action, one.event)).collect();
    assert_eq!(changes, [(ChangeAction::Changed, Some(Event::Imported))]);
    assert_eq!(m.view().item(1), Some(&item));
    assert_eq!(
        (
            m.view().ledger((1, &SourceFilter::default()), None, 9).unwrap().rows.len(),
            m.state().open_order_count()
        ),
        (1, 0)
    );
    m.restarted().assert_consistent();
}

#[test]
fn later_return_continues_imported_ones() {
    let mut m = Machine::latest();
    import(&mut m, &[with(past(1, DAY_MS), &[change(2 * DAY_MS, 1)])]);
    m.age_orders();
    let mut give_back = |units| {
        let (lines, refund) = (vec![(LineName::Position(0), units)], RefundAmounts::default());
        let change = OrderChange::Return { lines, restock: true, refund, reason: None };
        m.run(Command::ChangeOrder(ChangeOrder::new(1, None, change)))
    };
    assert!(matches!(
        give_back(3),
        Outcome::Rejected(Rejection::LineNotReturnable { left: 2, .. })
    ));
    assert!(matches!(give_back(2), Outcome::OrderChanged(_)));
    let last = rows(&m.view(), 0..u64::MAX, 10_000).pop();
    assert_eq!(last, Some((NOW_MS, 1, EntryKind::Return(2), 1000)));
    m.assert_consistent();
}

#[test]
fn credit_note_is_a_refund_without_sale() {
    let (mut m, mut note, mut refund) = (Machine::latest(), past(1, DAY_MS), change(DAY_MS, 3));
    (note.lines[0].unit_price_cents, refund.refund) = (0, RefundAmounts::new(Some(700), Some(70)));
    note.refunds = vec![refund];
    assert_eq!(counts(&import(&mut m, &[note.clone()])), [0, 0, 1], "a free order");
    note.is_credit_note = true;
    import(&mut m, &[note]);
    assert_eq!(rows(&m.view(), 0..u64::MAX, 9), [(DAY_MS, 1, EntryKind::Return(1), 700)]);
    m.assert_consistent();
}

#[test]
fn impossible_order_is_refused_alone() {
    let mut m = Machine::latest();
    let (mut too_high, mut other_total) = (change(DAY_MS, 1), past(6, DAY_MS));
    too_high.refund = RefundAmounts::new(Some(1501), None);
    other_total.expected_total_cents = Some(1);
    let mut other_price = past(0, DAY_MS);
    other_price.lines[0].unit_price_cents += 1;
    let outcome = import(
        &mut m,
        &[
            past(0, DAY_MS),
            past(1, NOW_MS + 1),
            with(past(2, DAY_MS), &[change(NOW_MS + 1, 1)]),
            with(past(3, DAY_MS), &[change(DAY_MS - 1, 1)]),
            with(past(4, DAY_MS), &[change(DAY_MS, 2), change(DAY_MS, 2)]),
            with(past(5, DAY_MS), &[too_high]),
            other_total,
            other_price,
        ],
    );
    let expected = [
        PastRefusal::InFuture,
        PastRefusal::InFuture,
        PastRefusal::BeforeSale,
        PastRefusal::NotReturnable(0),
        Rejection::RefundTooHigh { refund_cents: 1501, left_cents: 1500 }.into(),
        Rejection::TotalMismatch { expected_cents: 1, total_cents: 1500 }.into(),
        PastRefusal::Differs(1),
    ];
    assert_eq!(outcome.refusals, (1..).zip(expected).collect::<Vec<_>>());
    assert_eq!(m.state().order_count(), 1);
}

#[test]
fn second_import_adds_nothing_after_erasure() {
    let (mut m, mut order) = (Machine::latest(), past(1, 9 * DAY_MS));
    (order.customer, order.reference) = (Some("ada".to_owned()), Some("N1".to_owned()));
    assert_eq!(counts(&import(&mut m, &[order.clone(), order.clone()])), [1, 1, 0]);
    m.age_orders();
    let fields = PersonalFields { customer: true, reference: true, metadata: true, reasons: true };
    m.run(Command::Erase(m.view().plan_erasure("ada", fields, None).unwrap().0));
    let mut m = m.restarted();
    m.install_own_snapshot();
    // Read in another time zone it is the same order. A year later the number is used again.
    let orders = [order, past(1, 9 * DAY_MS + DAY_MS / 2), past(1, 374 * DAY_MS)];
    assert_eq!(counts(&import(&mut m, &orders)), [1, 2, 0]);
    assert_eq!(m.view().full_order(1).unwrap().unwrap().customer(), None);
    m.assert_consistent();
}

#[test]
fn store_recognizes_its_own_export() {
    let mut m = Machine::latest();
    m.run(put(1, 900, 10));
    m.run(order(&[(1, 1)]));
    m.age_orders();
    let sold = m.view().order(1).unwrap().unwrap();
    let exported = |index, later_ms, total_cents| {
        let mut order = past(0, sold.placed_ms + later_ms);
        (order.number, order.exported_index) = ("1".to_owned(), Some(index));
        (order.lines[0].unit_price_cents, order.expected_total_cents) =
            (total_cents / 3, Some(total_cents));
        order
    };
    assert_eq!(counts(&import(&mut m, &[exported(sold.index, 0, 900)])), [0, 1, 0]);
    // Those of other stores, or of this one before it was restored.
    let others = [exported(sold.index, 0, 600), exported(sold.index, 5000, 900)];
    assert_eq!(counts(&import(&mut m, &others)), [2, 0, 0]);
    assert_eq!(counts(&import(&mut m, &others)), [0, 2, 0]);
}

#[test]
fn corrected_date_is_no_second_order() {
    let (mut m, mut corrected) = (Machine::latest(), past(1, 62 * DAY_MS));
    import(&mut m, &[past(1, 92 * DAY_MS)]);
    m.age_orders();
    corrected.misread_ms = Some(92 * DAY_MS);
    assert_eq!(import(&mut m, &[corrected]).refusals, [(0, PastRefusal::Misread(1))]);
}

/// Imports in random order, between sales, and in chunks of their own.
#[test]
fn listings_and_journal_use_own_dates() {
    let (mut m, mut random) = (Machine::latest(), ChaCha8Rng::seed_from_u64(1));
    m.run(put(1, 7, 1000));
    let (mut expected, mut all): (Vec<Row>, _) = (Vec::new(), Vec::new());
    for (round, count) in (1..).zip([700, 3000, 10, 5000]) {
        let sold_ms = round * 200 * DAY_MS;
        m.apply(&at(sold_ms, order(&[(1, 1)])));
        expected.push((sold_ms, m.state().order_count(), EntryKind::Sale, 7));
        let first = m.state().order_count() + 1;
        let orders = (first..first + count).map(|id| {
            // Many orders share a date.
            let placed_ms = random.random_range(0..round * 150) * DAY_MS + 1;
            let (at_ms, units) = (placed_ms + 30 * DAY_MS + 1, id % 9);
            expected.push((placed_ms, id, EntryKind::Sale, 1500));
            match units {
                0 => expected.push((at_ms, id, EntryKind::Cancellation, 1500)),
                1 => expected.push((at_ms, id, EntryKind::Return(1), 500)),
                _ => return past(id, placed_ms),
            }
            with(past(id, placed_ms), &[change(at_ms, units)])
        });
        let orders: Vec<_> = orders.collect();
        m.apply(&at(sold_ms, Command::ImportOrders(orders.clone())));
        all.extend(orders);
        m.checkpoint();
    }
    expected.sort_by_key(|(at_ms, order, ..)| (*at_ms, *order));
    let view = m.view();
    assert!(!view.is_in_memory(3 * CHUNK_ROWS));
    for (days, limit) in [(0..2000, 700), (0..2000, 20_000), (199..201, 7), (590..700, 100)] {
        let period_ms = days.start * DAY_MS..days.end * DAY_MS;
        let wanted = || expected.iter().filter(|(at_ms, ..)| period_ms.contains(at_ms));
        assert!(rows(&view, period_ms.clone(), limit).iter().eq(wanted()), "{days:?}");
        let (from_ms, to_ms) = (Some(period_ms.start), Some(period_ms.end));
        let filter = OrderFilter { from_ms, to_ms, ..OrderFilter::default() };
        let sales = wanted().filter(|row| row.2 == EntryKind::Sale).map(|row| row.1);
        let listed = view.list_orders(&filter.clone().into(), None, 20_000).unwrap().rows;
        let sales: std::collections::BTreeSet<_> = sales.collect();
        assert!(listed.iter().map(|row| row.order.id).eq(sales), "{days:?}");
    }
    assert_eq!(counts(&import(&mut m, &all)), [0, 8710, 0]);
    m.assert_consistent();
}

#[test]
fn records_of_imports_have_golden_bytes() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(9)));
    let orders = vec![with(past(1, 5), &[change(6, 1), change(7, 0)]), past(2, u64::MAX)];
    let command = Command::ImportOrders(orders);
    let outcome = m.run(command.clone());
    let row = m.view().full_order(1).unwrap().unwrap();
    let summary = Summary::of(&Chunk { first: 0, rows: vec![Arc::clone(&row.order)] });
    let records = [
        hex(codec::seal(&command)),
        hex(codec::seal(&outcome)),
        hex(codec::seal(&*row.order)),
        hex(codec::seal(&*row.cancellation.unwrap())),
        hex(codec::seal(&summary)),
        format!("{:032x}", m.state().state_hash()),
    ];
    let golden = [
        "092002024e3100050000010101000003fbf401000000000000000000000206000100010000000701\
         00000000024e3200fdffffffffffffffff0000010101000003fbf4010000000000000000000000",
        "091301010001010101",
        "09010101064974656d203103fbf4010001fbdc05000001fbe80300000000000001fd3f6042bdbbf3\
         f9e90500020101fbf401000603fbe8030007",
        "09010001fbe80301fbe80300000107",
        "0900fbe803fbe80320100002010000a0101280000018000008002010108000c00002001400a00002\
         00000101050507",
        "4e874d05e7922ca818a77895f9ae9243",
    ];
    assert_eq!(records, golden);
}

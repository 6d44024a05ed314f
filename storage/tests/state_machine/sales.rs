//! The report of sales against the journal, and the chunks that it reads.

use pygmy_storage::{
    model::{Command, EntryKind, PlaceOrder, RecordedSale},
    query::{SalesQuery, SalesSums, View},
};

use super::{Machine, at, cancel, order, plain_order, put};

fn sums(view: &View, period_ms: std::ops::Range<u64>) -> SalesSums {
    let (mut query, mut all) = (SalesQuery::default(), SalesSums::default());
    query.period_ms = period_ms;
    view.walk_sales(&query, &mut |_, sums| all += sums).unwrap();
    all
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
    let report = sums(view, 0..u64::MAX);
    assert_eq!((report.sales_cents + report.refunds_cents, report.tax_cents), total);
    total
}

#[test]
fn report_reads_only_chunks_of_its_period() {
    let mut m = Machine::latest();
    m.run(put(1, 100, 10));
    m.run(order(&[(1, 2)]));
    m.age_orders();
    m.apply(&at(2000, cancel(&m.view(), 1, None)));
    m.apply(&at(9000, Command::Tick));
    m.age_orders();
    m.run(Command::PlaceOrder(PlaceOrder {
        recorded: Some(RecordedSale::HandedOver),
        happened_ms: Some(2500),
        ..plain_order(&[(1, 3)])
    }));
    m.age_orders();
    let m = m.restarted();
    let (before, found) = (m.history.chunks_read(), sums(&m.view(), 2000..3000));
    assert_eq!(
        (found.sold, found.returned, found.sales_cents, found.refunds_cents),
        (3, 2, 300, -200)
    );
    // The cancelled order with its amendment, the chunk around the period, and the late sale.
    assert_eq!(m.history.chunks_read() - before, 4);
}

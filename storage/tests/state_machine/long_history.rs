//! Reads whose answer is short must not need the channel orders of all years.

use pygmy_storage::{
    disk::{Batch, Key, blob},
    model::{
        BookStock, DeleteItem, OrderStatus, SourceFilter, StockChange, StockFact, StockReason,
    },
    query::{OrderFilter, OrderListing, SalesQuery},
};

use super::{
    channel_orders::{put_with_sku, report},
    *,
};

const ORDERS: u64 = 5 * CHUNK_ROWS + RECENT_ORDERS;

/// An upgraded store. Channel order `n` has the time `2000 + n`, and one cancelled sale follows.
/// A read of the chunks in the middle fails.
fn store_without_its_middle() -> Machine {
    let mut m = Machine::memory();
    for command in
        [Command::RaiseLevel(Level::new(15)), put_with_sku(1, 99_999), put_with_sku(2, 1)]
    {
        m.run(command);
    }
    for order in 1..=ORDERS {
        m.apply(&at(2000 + order, report(order, 1, &[(1, [1, 1, 0])].into(), false)));
    }
    m.checkpoint();
    m.run(Command::RaiseLevel(Level::LATEST));
    m.run(order(&[(1, 1)]));
    m.run(cancel(&m.view(), ORDERS + 1, None));
    m.run(Command::DeleteItem(DeleteItem { id: 2, precondition: Precondition::None }));
    m.view().update_sales().unwrap();
    m.checkpoint();
    let m = m.restarted();
    let (engine, mut batch) = (m.history.engine(), Batch::default());
    for key in (1..5).map(Key::Orders).chain((1..12).map(Key::Ledger)) {
        blob::delete(&**engine, &mut batch, key).unwrap();
    }
    engine.write(batch).unwrap();
    m
}

#[test]
fn short_answers_read_no_other_chunks() {
    let m = store_without_its_middle();
    let (view, late_ms) = (m.view(), 2000 + ORDERS - 9);
    assert!(view.order(2000).is_err());

    let cancelled = OrderFilter { status: Some(OrderStatus::Cancelled), ..OrderFilter::default() };
    for page in [
        view.list_orders(&cancelled.clone().into(), None, 9),
        view.list_orders(&OrderListing { newest_first: true, ..cancelled.clone().into() }, None, 9),
    ] {
        assert!(page.unwrap().rows.iter().map(|row| row.order.id).eq([ORDERS + 1]));
    }
    assert_eq!([journal(&view, 0).len(), journal(&view, late_ms).len()], [2, 2]);
    assert_eq!(
        view.movements((late_ms..late_ms + 5, &SourceFilter::default()), None, 99)
            .unwrap()
            .rows
            .len(),
        5
    );
    let no_sales = view.ledger_without_sales((1, &SourceFilter::default()), None, 9);
    assert!(no_sales.unwrap().rows.iter().map(|row| row.delta).eq([1, 99_999]));
    assert_eq!(view.deleted_skus(0).unwrap().len(), 1);

    let query = SalesQuery { period_ms: 3001..3011, ..sales::everything() };
    assert_eq!(view.sales_report(&query).unwrap().unwrap().totals[0].sums.sold, 10);
}

/// The filters of the deleted chunks claim about one in a thousand of these items.
#[test]
fn new_item_reads_no_old_chunk() {
    let view = store_without_its_middle().view();
    for item in 3..5000 {
        let filter = OrderFilter { item: Some(item), ..OrderFilter::default() };
        assert!(view.ledger((item, &SourceFilter::default()), None, 9).unwrap().rows.is_empty());
        assert!(view.list_orders(&filter.clone().into(), None, 9).unwrap().rows.is_empty());
    }
}

/// The delivery of one unit of item 1, with the search of a node that has this view.
fn delivery(view: &View, note: u64) -> Command {
    let (reference, fact) = (Some(format!("note {note}")), StockFact::new(None, true));
    let mut sheet = BookStock::new(StockReason::Received, reference, fact);
    sheet.lines.insert((1, None), StockChange::Delta(1));
    let mut command = Command::BookStock(sheet);
    view.search_reference(&mut command).unwrap();
    command
}

/// A checkpoint extends 16 summaries, so some notes are in the index while others are in filters.
/// Each is also sent with a search from before it was booked, which `apply` must continue.
#[test]
fn delivery_is_booked_once_throughout_upgrade() {
    const NOTES: u64 = 20;
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(15)));
    m.run(put_with_sku(1, 0));
    m.run(put_with_sku(2, 99_999));
    let (first, mut orders) = (m.view(), 0..);
    let mut deliver = |m: &mut Machine, note| {
        m.run(delivery(&m.view(), note));
        for order in orders.by_ref().take(512) {
            m.run(report(order, 1, &[(2, [1, 1, 0])].into(), false));
        }
    };
    let repeat = |m: &mut Machine, notes| {
        for note in 0..notes {
            m.run(delivery(&m.view(), note));
            m.run(delivery(&first, note));
        }
        assert_eq!(m.state().item(1).unwrap().stock, notes);
    };
    let extended =
        |m: &Machine| m.history.index().ledger().iter().filter(|it| it.has_kinds).count();
    (0..NOTES).for_each(|note| deliver(&mut m, note));
    m.checkpoint();
    repeat(&mut m, NOTES);

    m.run(Command::RaiseLevel(Level::LATEST));
    m.checkpoint();
    assert_eq!((extended(&m), m.history.index().ledger().len()), (16, 20));
    repeat(&mut m, NOTES);
    m.install_own_snapshot();
    repeat(&mut m, NOTES);

    deliver(&mut m, NOTES);
    m.checkpoint();
    assert_eq!(extended(&m), 21);
    repeat(&mut m, NOTES + 1);
    let mut m = m.restarted();
    repeat(&mut m, NOTES + 1);
    m.assert_consistent();
}

//! Reads whose answer is short must not need the channel orders of all years.

use pygmy_storage::{
    disk::{Batch, Key, blob},
    model::{DeleteItem, OrderStatus, SourceFilter},
    query::{OrderFilter, SalesQuery},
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
    for page in [view.orders(&cancelled, None, 9), view.newest_orders(&cancelled, None, 9)] {
        assert!(page.unwrap().rows.iter().map(|order| order.id).eq([ORDERS + 1]));
    }
    assert_eq!([journal(&view, 0).len(), journal(&view, late_ms).len()], [2, 2]);
    assert_eq!(view.movements(late_ms..late_ms + 5, None, 99).unwrap().0.len(), 5);
    let no_sales = view.ledger_rows_without_sales((1, &SourceFilter::default()), None, 9);
    assert!(no_sales.unwrap().rows.iter().map(|row| row.movement.delta).eq([1, 99_999]));
    assert_eq!(view.deleted_skus(0).unwrap().len(), 1);

    let (mut query, mut sold) = (SalesQuery::default(), 0);
    query.period_ms = 2001..2011;
    view.walk_sales(&query, &mut |_, sums| sold += sums.sold).unwrap();
    assert_eq!(sold, 10);
}

//! Orders and cancellations.

use pygmy_storage::{
    disk::Level,
    model::{
        CancelOrder, ChangeStock, Command, FullOrder, OrderStatus, Outcome, PlaceOrder,
        PlaceOrderLine, Precondition, PutItem, RefusedLine, Rejection, StockChange, StockReason,
        WrongState,
    },
    persist::store,
};

use super::{Machine, cancel, keyed, order, plain_order, put};

#[test]
fn cancel_returns_units_once() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(put(2, 700, 10));
    m.run(order(&[(1, 3), (2, 4)]));
    let placed = m.view().order(1).unwrap().unwrap();
    let Outcome::Cancelled(done) = m.run(cancel(&m.view(), 1, Some("broken"))) else { panic!() };
    let index = m.state().applied().unwrap();
    assert_eq!((done.order, done.reason.as_deref(), done.index), (1, Some("broken"), index));
    for id in [1, 2] {
        let item = m.view().item(id).unwrap().clone();
        let counts = (item.stock, item.received, item.sold, item.written_off, item.version);
        assert_eq!(counts, (10, 10, 0, 0, index));
    }
    assert_eq!(m.state().order_status(1), Some(OrderStatus::Cancelled));
    assert_eq!(m.view().cancellation(1).unwrap(), Some(done));
    assert_eq!(m.view().order(1).unwrap().unwrap(), placed, "its record does not change");
    m.assert_consistent();

    let again = Rejection::WrongState(WrongState::OrderCancelled { order: 1 });
    assert_eq!(m.run(cancel(&m.view(), 1, None)), Outcome::Rejected(again));
    let unknown = CancelOrder { order: 2, lines: vec![(1, 1)], placed_index: 0, reason: None };
    let refused = m.run(Command::CancelOrder(unknown));
    assert_eq!(refused, Outcome::Rejected(Rejection::UnknownOrder { order: 2 }));
    assert_eq!(m.state().order_status(2), None);
    assert_eq!(m.view().cancellation(2).unwrap(), None);
    m.assert_consistent();
}

#[test]
fn cancellation_replay_ignores_fields_of_proposer() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 10));
    m.run(order(&[(1, 3)]));
    let first = m.apply(&keyed("k", 1000, cancel(&m.view(), 1, Some("r"))));
    let other = |reason: &str| {
        let reason = Some(reason.to_owned());
        Command::CancelOrder(CancelOrder { order: 1, lines: vec![], placed_index: 9, reason })
    };
    let again = m.apply(&keyed("k", 1000, other("r")));
    assert!(again.replayed && again.outcome == first.outcome, "{again:?}");
    let reused = m.apply(&keyed("k", 1000, other("s")));
    assert_eq!(reused.outcome, Outcome::Rejected(Rejection::KeyReused));
}

#[test]
fn packed_cancellations_are_found() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1_000_000));
    for id in 1..=5000 {
        m.run(order(&[(1, 1)]));
        if id % 2 == 0 {
            m.run(cancel(&m.view(), id, None));
        }
    }
    m.checkpoint();
    let check = |m: &Machine| {
        m.assert_consistent();
        for id in 1..=5000 {
            let found = m.view().cancellation(id).unwrap();
            assert_eq!(found.map(|found| found.order), (id % 2 == 0).then_some(id));
        }
        assert_eq!(m.view().item(1).unwrap().sold, 2500);
    };
    check(&m);
    let volume = m.volume.clone();
    drop(m);
    check(&Machine::open(volume).0);
}

#[test]
fn page_of_orders_has_packed_cancellations() {
    const ORDERS: u64 = 3000;
    let mut m = Machine::memory();
    m.run(put(1, 1, 1_000_000));
    for _ in 1..=ORDERS {
        m.run(order(&[(1, 1)]));
    }
    // Not in the order of placement, so that the cancellations of one page are in many chunks.
    let cancelled: Vec<u64> = (0..ORDERS).map(|n| n * 1009 % ORDERS + 1).take(2500).collect();
    for id in &cancelled {
        m.run(cancel(&m.view(), *id, Some(&format!("reason {id}"))));
    }
    m.checkpoint();
    assert!(m.history.cancellation_chunk(1).is_ok(), "two chunks have left memory");
    let check = |m: &Machine| {
        let (view, mut after, mut seen) = (m.view(), None, 0);
        loop {
            let page = view.list_orders(&Default::default(), after, 700).unwrap();
            for FullOrder { order, cancellation: found, .. } in &page.rows {
                let actual = found.as_ref().map(|it| (it.order, it.reason.clone().unwrap()));
                let is_cancelled = cancelled.contains(&order.id);
                let expected =
                    is_cancelled.then(|| (order.id, format!("reason {}", order.id).into()));
                assert_eq!(actual, expected, "order {}", order.id);
                assert_eq!(*found, view.cancellation(order.id).unwrap());
                seen += 1;
            }
            after = page.next_after;
            if after.is_none() {
                assert_eq!(seen, ORDERS);
                return;
            }
        }
    };
    check(&m);
    let (file, _) = store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
    m.install(&file);
    check(&m);
    m.assert_consistent();
}

#[test]
fn order_sells_all_lines_or_none() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 3));
    m.run(put(2, 700, 10));
    assert_eq!(m.run(order(&[(2, 4), (1, 2), (2, 1)])), Outcome::Ordered(1));
    let placed = m.view().order(1).unwrap().unwrap();
    assert_eq!(placed.total_cents, 5 * 700 + 2 * 500);
    assert_eq!(placed.lines.len(), 2, "lines of the same item are merged");
    assert_eq!((placed.lines[0].item, placed.lines[0].quantity), (2, 5));
    assert_eq!(&*placed.lines[0].title, "Title 2");

    let short = Rejection::OutOfStock { line: 1, item: 1, requested: 2, available: 1 };
    assert_eq!(m.run(order(&[(2, 1), (1, 1), (1, 1)])), Outcome::Rejected(short));
    assert_eq!(m.view().item(2).unwrap().stock, 5, "a refused order has no partial effect");
    let unknown = Rejection::UnknownItem { line: 1, item: 99 };
    assert_eq!(m.run(order(&[(1, 1), (99, 1)])), Outcome::Rejected(unknown));
    assert_eq!(m.run(order(&[(1, 1)])), Outcome::Ordered(2), "numbers have no gaps");
    assert!(matches!(
        m.run(order(&[(1, 1)])),
        Outcome::Rejected(Rejection::OutOfStock { available: 0, .. })
    ));
    m.assert_consistent();
}

/// Members of two versions must reach the same outcome, so the level of the cluster decides.
#[test]
fn refusal_lists_all_lines_since_level_4() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 3));
    m.run(put(2, 700, 10));
    m.run(put(3, 900, 1));
    let mut wanted = plain_order(&[(1, 4), (2, 1), (9, 1), (3, 1), (3, 1)]);
    wanted.lines[1].expected_price_cents = Some(650);
    let (line, item) = (1, 2);
    let changed = RefusedLine::PriceChanged { line, item, expected_cents: 650, current_cents: 700 };
    let first = Outcome::Rejected(changed.into());
    let place = || Command::PlaceOrder(wanted.clone());
    assert_eq!(m.apply(&keyed("early", 1000, place())).outcome, first);

    m.run(Command::RaiseLevel(Level::new(4)));
    let unknown = RefusedLine::UnknownItem { line: 2, item: 9 };
    let short = |line, item, requested, available| RefusedLine::OutOfStock {
        line,
        item,
        requested,
        available,
    };
    let lines = vec![changed, unknown, short(0, 1, 4, 3), short(3, 3, 2, 1)];
    let all = Outcome::Rejected(Rejection::Lines { lines });
    assert_eq!(m.run(place()), all);
    assert_eq!(m.apply(&keyed("late", 1000, place())).outcome, all);
    // A single refused line has the same outcome as before.
    assert_eq!(m.run(order(&[(1, 4), (2, 1)])), Outcome::Rejected(short(0, 1, 4, 3).into()));
    assert_eq!(m.view().item(2).unwrap().stock, 10);
    // Both forms are still read after a restart.
    m.checkpoint();
    m.assert_consistent();
    let volume = m.volume.clone();
    drop(m);
    let mut m = Machine::open(volume).0;
    assert_eq!(m.apply(&keyed("early", 1000, place())).outcome, first);
    assert_eq!(m.apply(&keyed("late", 1000, place())).outcome, all);
}

#[test]
fn changed_price_refuses_order() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 3));
    let expecting = |cents| {
        Command::PlaceOrder(PlaceOrder {
            lines: vec![PlaceOrderLine {
                item: 1,
                quantity: 1,
                expected_price_cents: Some(cents),
                ..PlaceOrderLine::default()
            }],
            ..PlaceOrder::default()
        })
    };
    assert_eq!(
        m.run(expecting(499)),
        Outcome::Rejected(Rejection::PriceChanged {
            line: 0,
            item: 1,
            expected_cents: 499,
            current_cents: 500
        })
    );
    assert_eq!(m.run(expecting(500)), Outcome::Ordered(1));
}

#[test]
fn overflow_is_refused_without_change() {
    let mut m = Machine::memory();
    m.run(put(1, u64::MAX / 2, 10));
    assert_eq!(m.run(order(&[(1, 3)])), Outcome::Rejected(Rejection::Overflow));
    assert_eq!(m.run(order(&[(1, u64::MAX), (1, 1)])), Outcome::Rejected(Rejection::Overflow));
    let more = Command::ChangeStock(ChangeStock {
        item: 1,
        change: StockChange::Set(u64::MAX),
        reason: StockReason::Count,
        reference: None,
        precondition: Precondition::None,
        fact: Default::default(),
    });
    assert_eq!(m.run(more), Outcome::Rejected(Rejection::Overflow));
    assert_eq!(m.view().item(1).unwrap().stock, 10);
    m.assert_consistent();
}

#[test]
fn page_of_orders_spans_engine_and_memory() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1_000_000));
    for _ in 0..9000 {
        m.run(order(&[(1, 1)]));
    }
    m.checkpoint();
    let view = m.view();
    let mut after = None;
    let mut seen = Vec::new();
    loop {
        let page = view.list_orders(&Default::default(), after, 1000).unwrap();
        seen.extend(page.rows.iter().map(|row| row.order.id));
        match page.next_after {
            Some(next) => after = Some(next),
            None => break,
        }
    }
    assert!(seen.into_iter().eq(1..=9000));
    assert_eq!(view.order(0).unwrap(), None);
    assert_eq!(view.order(9001).unwrap(), None);
    assert_eq!(view.list_orders(&Default::default(), Some(u64::MAX), 10).unwrap().rows, []);
}

#[test]
fn order_line_finds_item_by_current_sku() {
    let mut m = Machine::memory();
    let with_sku = |id, price_cents, sku: &str| {
        let Command::PutItem(put) = put(id, price_cents, 9) else { unreachable!() };
        Command::PutItem(PutItem { sku: Some(sku.to_owned()), ..put })
    };
    m.run(with_sku(1, 500, "A-1"));
    m.run(with_sku(2, 700, "B-2"));
    let order = |sku: &str| {
        let line = PlaceOrderLine { quantity: 2, sku: Some(sku.to_owned()), ..Default::default() };
        // Lines of the same item are merged, whatever names it.
        let same = PlaceOrderLine { item: 1, quantity: 1, ..PlaceOrderLine::default() };
        let lines = vec![line, same];
        Command::PlaceOrder(PlaceOrder { lines, ..PlaceOrder::default() })
    };
    assert_eq!(m.run(order("A-1")), Outcome::Ordered(1));
    let placed = m.view().order(1).unwrap().unwrap();
    assert_eq!((placed.lines.len(), placed.lines[0].item, placed.lines[0].quantity), (1, 1, 3));
    // The SKU moves to another item.
    m.run(with_sku(1, 500, "C-3"));
    m.run(with_sku(2, 700, "A-1"));
    assert_eq!(m.run(order("A-1")), Outcome::Ordered(2));
    let placed = m.view().order(2).unwrap().unwrap();
    assert_eq!((placed.lines[0].item, placed.total_cents), (2, 2 * 700 + 500));
    let unknown = Rejection::UnknownSku { line: 0, sku: "B-2".into() };
    assert_eq!(m.run(order("B-2")), Outcome::Rejected(unknown));
    m.assert_consistent();
}

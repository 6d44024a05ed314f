//! Batches of orders, atomic and not atomic.

use pygmy_storage::{
    apply::{BATCH_REFUSALS_MAX, apply},
    model::{
        Applied, BatchRefusal, BatchResult, ChangeKind, Command, Outcome, Policy, Proposal,
        Rejection,
    },
    state::Effects,
};

use super::{Machine, batch, batch_outcome, keyed, order, put};

#[test]
fn atomic_batch_is_placed_completely_or_not() {
    let mut m = Machine::memory();
    m.run(put(1, 500, 5));
    m.run(put(2, 700, 1));
    m.run(order(&[(1, 1)]));
    let before = m.state().state_hash();
    // Each order could be placed alone, but together they need one unit more than the stock.
    let short = batch(&[(None, 1, 2), (None, 2, 1), (None, 1, 3), (None, 99, 1), (None, 1, 2)]);
    let refused = batch_outcome(m.run(Command::PlaceOrders(short)));
    let out = Rejection::OutOfStock { line: 0, item: 1, requested: 3, available: 2 };
    let unknown = Rejection::UnknownItem { line: 0, item: 99 };
    let refusal = |position, reason| BatchRefusal { position, reason, replayed: false };
    assert_eq!(refused.refused, [refusal(2, out), refusal(3, unknown)]);
    let applied: Vec<_> =
        refused.results().map(|result| result == BatchResult::NotApplied).collect();
    assert_eq!(applied, [true, true, false, false, true]);
    assert_eq!((m.state().order_count(), m.view().item(1).unwrap().stock), (1, 4));
    assert_ne!(m.state().state_hash(), before, "the hash covers the log index");
    m.assert_consistent();

    let fits = batch(&[(None, 1, 2), (None, 2, 1), (None, 1, 2)]);
    let index = m.state().applied().unwrap() + 1;
    let mut effects = Effects::default();
    let proposal = Proposal {
        stamp_ms: 1000,
        key: None,
        command: Command::PlaceOrders(fits),
        author: Default::default(),
    };
    let placed = apply(&mut m.apply_state, index, &proposal, &mut effects);
    let placed = batch_outcome(placed.outcome);
    assert_eq!(placed.results().collect::<Vec<_>>(), [2, 3, 4].map(BatchResult::Ordered));
    let changes = m.changes(index - 1);
    let orders = changes.iter().filter(|change| change.kind == ChangeKind::Order);
    let orders: Vec<_> = orders.map(|change| (change.index, change.id)).collect();
    assert_eq!(orders, [2, 3, 4].map(|id| (index, id)), "each order has a change");
    assert_eq!(effects.items, [1, 2].map(|id| (index, id)), "each item has one change");
    for (id, item, quantity) in [(2, 1, 2), (3, 2, 1), (4, 1, 2)] {
        let order = m.view().order(id).unwrap().unwrap();
        assert_eq!((order.index, order.lines.len()), (index, 1));
        assert_eq!((order.lines[0].item, order.lines[0].quantity), (item, quantity));
    }
    let item = m.view().item(1).unwrap().clone();
    assert_eq!((item.stock, item.sold, item.version), (0, 5, index));
    assert_eq!(
        m.run(order(&[(1, 1)])),
        Outcome::Rejected(Rejection::OutOfStock { line: 0, item: 1, requested: 1, available: 0 })
    );
    m.assert_consistent();
}

#[test]
fn batch_key_replays_outcome() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 5));
    let both = || Command::PlaceOrders(batch(&[(None, 1, 2), (None, 1, 1)]));
    let first = m.apply(&keyed("k", 10, both()));
    let again = m.apply(&keyed("k", 20, both()));
    assert_eq!(again, Applied { replayed: true, ..first.clone() });
    assert_eq!(batch_outcome(first.outcome).orders().collect::<Vec<_>>(), [1, 2]);
    let other = Command::PlaceOrders(batch(&[(None, 1, 2)]));
    let reused = Outcome::Rejected(Rejection::KeyReused);
    assert_eq!(m.apply(&keyed("k", 30, other)).outcome, reused);

    // A refusal is final for its key, although there is enough stock now.
    let three = || Command::PlaceOrders(batch(&[(None, 1, 1), (None, 1, 4)]));
    let refused = m.apply(&keyed("r", 40, three()));
    m.run(put(1, 1, 50));
    let again = m.apply(&keyed("r", 50, three()));
    assert_eq!(again, Applied { replayed: true, ..refused });
    assert_eq!(m.state().order_count(), 2);
    m.assert_consistent();
}

#[test]
fn order_keys_in_batch_place_each_order_once() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 10));
    let run = |m: &mut Machine, orders: &[(Option<&str>, u64, u64)]| {
        batch_outcome(m.run(Command::PlaceOrders(batch(orders))))
    };
    // One order was placed alone before: it is replayed, and the others are placed.
    assert_eq!(m.apply(&keyed("b", 1000, order(&[(1, 2)]))).outcome, Outcome::Ordered(1));
    let abc = [(Some("a"), 1, 1), (Some("b"), 1, 2), (Some("c"), 1, 3)];
    let placed = run(&mut m, &abc);
    let (new, old) = (BatchResult::Ordered, BatchResult::Replayed);
    assert_eq!(placed.results().collect::<Vec<_>>(), [new(2), old(1), new(3)]);
    let again = run(&mut m, &abc);
    assert_eq!(again.results().collect::<Vec<_>>(), [old(2), old(1), old(3)]);
    let alone = m.apply(&keyed("c", 1000, order(&[(1, 3)])));
    assert_eq!((alone.outcome, alone.replayed), (Outcome::Ordered(3), true));
    assert_eq!(m.view().item(1).unwrap().stock, 4);

    // A key that another request has used refuses the batch, and keeps its record.
    let reused = run(&mut m, &[(Some("d"), 1, 1), (Some("a"), 1, 2), (Some("b"), 1, 2)]);
    let reason = Rejection::KeyReused;
    assert_eq!(reused.refused, [BatchRefusal { position: 1, reason, replayed: false }]);
    let results: Vec<_> = reused.results().collect();
    assert_eq!((results[0], results[2]), (BatchResult::NotApplied, old(1)));
    assert!(m.apply(&keyed("a", 1000, order(&[(1, 1)]))).replayed);

    // A refusal is recorded for its own order only. The key of the other one stays free.
    let short = [(Some("e"), 1, 1), (Some("f"), 1, 4)];
    let refused = run(&mut m, &short);
    m.run(put(1, 1, 10));
    let again = run(&mut m, &short);
    assert_eq!(again.refused.len(), 1);
    assert_eq!(again.refused[0], BatchRefusal { replayed: true, ..refused.refused[0].clone() });
    let e = m.apply(&keyed("e", 1000, order(&[(1, 1)])));
    assert_eq!((e.outcome, e.replayed), (Outcome::Ordered(4), false));
    let f = m.apply(&keyed("f", 1000, order(&[(1, 4)])));
    assert!(f.replayed && matches!(f.outcome, Outcome::Rejected(_)), "{f:?}");

    // Two orders with the same key are never both placed.
    let twice = run(&mut m, &[(Some("g"), 1, 1), (Some("g"), 1, 1)]);
    assert_eq!((twice.refused[0].position, &twice.refused[0].reason), (1, &Rejection::KeyReused));
    m.assert_consistent();
}

#[test]
fn refused_batch_lists_limited_refusals_and_all_replays() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 10));
    m.apply(&keyed("last", 1000, order(&[(1, 1)])));
    let mut orders: Vec<_> = (0..100).map(|_| (None, 99, 1)).collect();
    orders.push((Some("last"), 1, 1));
    let outcome = batch_outcome(m.run(Command::PlaceOrders(batch(&orders))));
    assert_eq!((outcome.count, outcome.refused.len()), (101, BATCH_REFUSALS_MAX));
    assert_eq!(outcome.results().last(), Some(BatchResult::Replayed(1)));
    assert_eq!(outcome.results().nth(16), Some(BatchResult::NotApplied));
}

#[test]
fn batch_key_replays_or_refuses_single_orders() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 5));
    let run = |m: &mut Machine, orders: &[(Option<&str>, u64, u64)], key: &str| -> Vec<Applied> {
        let commands = batch(orders).into_single_orders(Some(key)).into_iter();
        commands
            .map(|(key, command)| {
                m.apply(&Proposal { stamp_ms: 1000, key, command, author: Default::default() })
            })
            .collect()
    };
    let three = [(None, 1, 3), (None, 1, 3), (None, 1, 2)];
    let first = run(&mut m, &three, "k");
    assert_eq!(first[0].outcome, Outcome::Ordered(1));
    assert!(matches!(first[1].outcome, Outcome::Rejected(Rejection::OutOfStock { .. })));
    assert_eq!(first[2].outcome, Outcome::Ordered(2), "the refused order does not affect it");
    m.run(put(1, 1, 50));
    let again = run(&mut m, &three, "k");
    for (again, first) in again.into_iter().zip(first) {
        assert_eq!(again, Applied { replayed: true, ..first });
    }

    // The same key with more orders, with fewer, for an atomic batch, and for other requests.
    let before = m.state().order_count();
    let reused = Outcome::Rejected(Rejection::KeyReused);
    let four = [(None, 1, 3), (None, 1, 3), (None, 1, 2), (None, 1, 1)];
    for other in [&four[..], &four[..1]] {
        assert!(run(&mut m, other, "k").iter().all(|applied| applied.outcome == reused));
    }
    assert_eq!(m.apply(&keyed("k", 1000, Command::PlaceOrders(batch(&three)))).outcome, reused);
    m.apply(&keyed("single", 1000, order(&[(1, 1)])));
    m.apply(&keyed("atomic", 1000, Command::PlaceOrders(batch(&three))));
    for key in ["single", "atomic"] {
        assert!(run(&mut m, &three, key).iter().all(|applied| applied.outcome == reused), "{key}");
    }
    assert_eq!(m.state().order_count(), before + 4);
    m.assert_consistent();
}

#[test]
fn key_limit_holds_for_batches() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1_000_000));
    m.run(Command::SetPolicy(Policy { key_limit: 100, ..Policy::default() }));
    for round in 0..5 {
        let keys: Vec<String> = (0..90).map(|n| format!("{round}-{n}")).collect();
        let orders: Vec<_> = keys.iter().map(|key| (Some(key.as_str()), 1, 1)).collect();
        m.run(Command::PlaceOrders(batch(&orders)));
        assert!(m.state().key_count() <= 100);
    }
    m.assert_consistent();
}

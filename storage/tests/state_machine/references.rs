//! The index of references: it finds what a scan would find, and reads no more than it must.

use std::collections::BTreeMap;

use pygmy_storage::{
    disk::{Batch, Key, Record, blob},
    model::{ChangeOrder, OrderChange, PersonalFields, Rejection},
    query::{OrderFilter, OrderListing},
};
use rand::{RngExt, SeedableRng, seq::IteratorRandom};

use super::{
    channel_orders::{hold, put_with_sku, report},
    *,
};

const BEFORE: Level = Level::new(15);
const ALL: PersonalFields =
    PersonalFields { customer: true, reference: true, metadata: true, reasons: true };

fn store_at(level: Level) -> Machine {
    let mut m = Machine::memory();
    for command in [Command::RaiseLevel(level), stock_policy(true), put_with_sku(1, 1 << 30)] {
        m.run(command);
    }
    m
}

fn sale(reference: &str, customer: &str, is_unique: bool) -> Command {
    Command::PlaceOrder(PlaceOrder {
        reference: Some(reference.to_owned()),
        customer: Some(customer.to_owned()),
        unique: is_unique.then(Default::default),
        ..plain_order(&[(1, 1)])
    })
}

fn correct(order: u64, reference: &str) -> Command {
    let reference = Some(Some(reference.to_owned()));
    let patch = OrderChange::Patch { label: None, metadata: None, customer: None, reference };
    Command::ChangeOrder(ChangeOrder::new(order, None, patch))
}

fn erase(m: &mut Machine, customer: &str) {
    m.run(Command::Erase(m.view().plan_erasure(customer, ALL, None).unwrap().0));
}

fn listed(view: &View, reference: &str) -> Vec<u64> {
    let filter = OrderFilter { reference: Some(reference.to_owned()), ..OrderFilter::default() };
    let rows = view.list_orders(&filter.clone().into(), None, 1000).unwrap().rows;
    assert!(
        rows.iter().rev().eq(&view
            .list_orders(&OrderListing { newest_first: true, ..filter.clone().into() }, None, 1000)
            .unwrap()
            .rows)
    );
    rows.iter().map(|row| row.order.id).collect()
}

fn needs_search(m: &Machine, command: &Command) -> bool {
    m.state().reference_index().needs_search(command, m.state().level())
}

/// Paid, shipped or returned.
fn step(order: u64, revision: u64) -> Command {
    let units = [1, u64::from(revision > 1), u64::from(revision > 2)];
    report(order, revision, &[(1, units)].into(), false)
}

/// Two chunks of channel orders have left memory. Only order 7 is open.
fn channel_store(level: Level) -> Machine {
    let mut m = store_at(level);
    let Command::ChannelOrder(mut open) = step(7, 1) else { unreachable!() };
    open.customer = Some("ada".to_owned());
    for order in 1..=2 * CHUNK_ROWS + RECENT_ORDERS {
        m.run(if order == 7 { Command::ChannelOrder(open.clone()) } else { step(order, 2) });
    }
    m.checkpoint();
    m
}

fn reads_of(m: &mut Machine, command: Command) -> u64 {
    assert!(!needs_search(m, &command));
    let (before, expected) = (
        m.history.chunks_read(),
        m.apply_state.chunks_to_read(None, &command, &Default::default()),
    );
    match m.run(command) {
        Outcome::Amended(id) => assert!(m.state().recent_order(id).is_some(), "for the reply"),
        outcome => assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}"),
    }
    let reads = m.history.chunks_read() - before;
    assert!(reads <= expected as u64, "{reads} reads were paced as {expected}");
    reads
}

#[test]
fn new_and_open_orders_need_no_search_and_no_disk() {
    for restarts in [false, true] {
        let m = channel_store(Level::LATEST);
        let mut m = if restarts { m.restarted() } else { m };
        let held = hold(0, &[(1, [1, 0, 0])].into());
        for command in [held, step(0, 1), step(0, 2), step(7, 2), sale("new", "bob", true)] {
            assert_eq!(reads_of(&mut m, command), 0);
        }
        m.checkpoint();
        assert!(m.state().recent_order(7).is_none(), "a closed order leaves memory");
        m.assert_consistent();
    }
}

#[test]
fn old_report_reads_two_parts_also_after_upgrade() {
    let mut m = channel_store(BEFORE).restarted();
    m.run(Command::RaiseLevel(Level::LATEST));
    let mut m = m.restarted();
    let before = m.view();
    let reads = [1, 2, 33, 129].map(|order| reads_of(&mut m, step(order, 3)));
    assert_eq!(reads, [2, 0, 1, 2]);
    m.checkpoint();
    let revision = |view: &View, order| {
        let found = view.channel_order(&format!("shop:{order}")).unwrap().unwrap();
        found.amendment.unwrap().report().unwrap().revision
    };
    assert_eq!(
        [revision(&before, 33), revision(&m.view(), 33), revision(&m.view(), 34)],
        [2, 3, 2]
    );
    m.install_own_snapshot();
    m.assert_consistent();
}

#[test]
fn open_order_in_memory_loses_erased_customer() {
    let mut m = channel_store(Level::LATEST);
    erase(&mut m, "ada");
    assert_eq!(m.state().recent_order(7).unwrap().customer(), None);
    let mut m = m.restarted();
    assert_eq!(m.run(step(7, 2)), Outcome::Amended(7));
    m.assert_consistent();
}

#[test]
fn upgrade_builds_index_in_steps_and_finds_orders_meanwhile() {
    let mut m = store_at(BEFORE);
    m.run(stock_policy(false));
    let mut orders = Vec::new();
    for number in 0..14 {
        let Outcome::Ordered(id) = m.run(sale("wrong", "bob", false)) else { panic!() };
        m.run(correct(id, &format!("right {number}")));
        orders.push(id);
        m.age_orders();
    }
    let mut m = m.restarted();
    m.run(Command::RaiseLevel(Level::LATEST));
    for is_complete in [false, false, true] {
        m.install_own_snapshot();
        assert_eq!(needs_search(&m, &step(1, 1)), !is_complete);
        for (number, &order) in orders.iter().enumerate() {
            let reference = format!("right {number}");
            assert_eq!(listed(&m.view(), &reference), [order]);
            let again = m.run(sale(&reference, "bob", true));
            assert_eq!(again, Outcome::Rejected(Rejection::ReferenceTaken { order }));
        }
        m.checkpoint();
    }
    assert_eq!(listed(&m.view(), "wrong"), [0; 0]);
    m.assert_consistent();
}

#[test]
fn shared_reference_is_searched_outside_apply() {
    let mut m = store_at(Level::LATEST);
    for [of_channel, of_sale] in [[false, false], [false, true], [true, true]] {
        assert_eq!(needs_search(&m, &step(1, 1)), of_channel);
        assert_eq!(needs_search(&m, &sale("shop:1", "bob", true)), of_sale);
        m.run(sale("shop:1", "bob", false));
    }
}

#[test]
fn erasure_removes_stored_hash() {
    let hash = blake3::hash(b"personal");
    let is_stored = |m: &Machine| {
        let record = blob::get(&**m.history.engine(), Key::References(0)).unwrap().unwrap();
        record.bytes.windows(8).any(|bytes| hash.as_bytes().starts_with(bytes))
    };
    for remove in [Machine::checkpoint, Machine::install_own_snapshot] {
        let mut m = store_at(Level::LATEST);
        m.run(sale("personal", "ada", false));
        m.age_orders();
        erase(&mut m, "ada");
        assert!(is_stored(&m));
        remove(&mut m);
        assert!(!is_stored(&m));
    }
}

#[test]
fn verify_finds_wrong_record_and_incomplete_index() {
    let m = channel_store(Level::LATEST);
    let (engine, mut batch) = (Arc::clone(m.history.engine()), Batch::default());
    blob::put(&*engine, &mut batch, Key::References(1), &Record::of(&vec![(0u16, 1u64)])).unwrap();
    engine.write(batch).unwrap();
    let found = format!("{:?}", verify::verify(&m.restarted().view()).unwrap());
    for mismatch in ["references of chunk 1 are wrong", "lacks the reference of order 1025"] {
        assert!(found.contains(mismatch), "{found}");
    }
}

/// The present reference of each order that has one.
type Model = BTreeMap<u64, String>;

fn with(model: &Model, reference: &str) -> Vec<u64> {
    model.iter().filter(|(_, own)| *own == reference).map(|(id, _)| *id).collect()
}

#[test]
fn searches_equal_model_in_random_histories() {
    for seed in 0..6 {
        let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
        let (mut m, mut model) = (store_at(BEFORE), Model::new());
        m.run(stock_policy(false));
        let mut earlier = (m.view(), model.clone());
        for turn in 0..120 {
            if turn == seed * 15 {
                m.run(Command::RaiseLevel(Level::LATEST));
            }
            let (reference, next) =
                (format!("r{}", random.random_range(0..12)), m.state().next_order_number());
            let some_order = model.keys().copied().choose(&mut random);
            match (random.random_range(0..30), some_order) {
                (0, _) => m.age_orders(),
                (1..=3, _) => m.checkpoint(),
                (4, _) => {
                    drop(m.run(Command::SkipNumbers { last_order: next + 99, last_reservation: 0 }))
                }
                (kind @ 5..=8, Some(order)) => {
                    match kind {
                        5 => m.install_own_snapshot(),
                        6 => m = m.restarted(),
                        _ => {
                            erase(&mut m, &order.to_string());
                            // Later, the hash of an erased reference still finds its order.
                            if m.state().level() == BEFORE {
                                model.remove(&order);
                            }
                        }
                    }
                    earlier = (m.view(), model.clone());
                }
                (9..=16, Some(order)) => {
                    m.run(correct(order, &reference));
                    model.insert(order, reference.clone());
                }
                (kind, _) => {
                    let is_unique = kind > 20;
                    let mut command = sale(&reference, &next.to_string(), is_unique);
                    if m.state().level() == BEFORE || random.random() {
                        m.view().search_reference(&mut command).unwrap();
                    }
                    let expected = match with(&model, &reference).first().filter(|_| is_unique) {
                        Some(&order) => Outcome::Rejected(Rejection::ReferenceTaken { order }),
                        None => {
                            model.insert(next, reference.clone());
                            Outcome::Ordered(next)
                        }
                    };
                    assert_eq!(m.run(command), expected, "seed {seed}, turn {turn}");
                }
            }
            for (view, model) in [(&m.view(), &model), (&earlier.0, &earlier.1)] {
                assert_eq!(listed(view, &reference), with(model, &reference), "{seed}, {turn}");
            }
        }
        m.restarted().assert_consistent();
    }
}

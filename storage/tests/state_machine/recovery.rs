//! The state after restarts, snapshots, damage and power cuts.

use std::{io::ErrorKind, sync::Arc};

use pygmy_storage::{
    apply::apply_blank,
    disk::{DirVolume, MemoryVolume, Space, Volume, level::DATED_CLAIMS},
    model::{
        Applied, BatchOrder, ChangeStock, Command, KeyClaim, PlaceOrders, Policy, Precondition,
        Proposal, PutItem, StockChange, StockReason,
    },
    persist::store::{self, Origin},
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Machine, batch, fingerprint, order, plain_order, put, random_commands};

/// A random proposal. There are few items and keys, so that proposals affect each other.
fn random_proposal(m: &Machine, random: &mut ChaCha8Rng, now: &mut u64) -> Proposal {
    *now += random.random_range(0..50);
    let item = random.random_range(1..40u64);
    let command = match random.random_range(0..30) {
        0 => put(item, random.random_range(1..1000), random.random_range(0..30)),
        1 => Command::ChangeStock(ChangeStock {
            item,
            change: match random.random_bool(0.5) {
                true => StockChange::Delta(random.random_range(-20..20)),
                false => StockChange::Set(random.random_range(0..20)),
            },
            reason: StockReason::Count,
            reference: random.random_bool(0.5).then(|| "why".to_owned()),
            precondition: Precondition::None,
            fact: Default::default(),
        }),
        2 if random.random_bool(0.2) => Command::Restock,
        3 if random.random_bool(0.05) => Command::SetPolicy(Policy {
            key_retention_ms: random.random_range(1..20_000),
            key_limit: random.random_range(1..3000),
            change_history: random.random_range(0..6000),
            price_history: random.random_range(1..4),
            reservation_limit: random.random_range(0..300),
            reservation_history: random.random_range(0..200),
            ..Policy::default()
        }),
        14 if random.random_bool(0.02) => Command::RaiseLevel(DATED_CLAIMS),
        _ if m.state().maintenance() && random.random_bool(0.3) => Command::SetMaintenance(false),
        7..14 => {
            let kind = random.random_range(0..random_commands::KINDS);
            let (units, other) = (random.random_range(1..6), random.random_range(1..40));
            // Policies are set above, with limits that let more records accumulate.
            let kind =
                if kind == random_commands::SETS_POLICY { random_commands::KINDS } else { kind };
            random_commands::command(m, random_commands::Step::plain(kind, item, units, other))
        }
        4 | 5 => {
            // The keys are from the same range as those below, so that an order can be sent both
            // alone and in batches.
            let own_keys = random.random_bool(0.5);
            let orders = (0..random.random_range(1..8)).map(|_| {
                let order = plain_order(&[(random.random_range(1..40), 1)]);
                let key = format!("key {}", random.random_range(0..6000));
                let claim = KeyClaim::new(&key, &Command::PlaceOrder(order.clone()));
                BatchOrder { key: own_keys.then_some(claim), order }
            });
            Command::PlaceOrders(PlaceOrders { orders: orders.collect() })
        }
        6 => {
            let key = format!("key {}", random.random_range(0..6000));
            let item = random.random_range(1..40);
            let commands =
                batch(&[(None, item, 1), (None, item, 1)]).into_single_orders(Some(&key));
            let (key, command) = commands.into_iter().next_back().unwrap();
            return Proposal { stamp_ms: *now, key, command, author: Default::default() };
        }
        _ => {
            let lines = random.random_range(1..4);
            let lines: Vec<_> = (0..lines)
                .map(|_| (random.random_range(1..40), random.random_range(1..4)))
                .collect();
            order(&lines)
        }
    };
    let key = random
        .random_bool(0.7)
        .then(|| KeyClaim::new(&format!("key {}", random.random_range(0..6000)), &command));
    let key = key.map(|claim| match m.state().level() >= DATED_CLAIMS {
        true => {
            let since = m.state().applied().unwrap_or(0).checked_sub(random.random_range(0..300));
            KeyClaim { since, is_generated: random.random_bool(0.5), ..claim }
        }
        false => claim,
    });
    Proposal {
        stamp_ms: now.saturating_sub(random.random_range(0..100)),
        key,
        command,
        author: Default::default(),
    }
}

/// A random history: mostly proposals, and some entries without a command.
fn history(seed: u64, entries: usize) -> Vec<Option<Proposal>> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut now = 1_000_000;
    let mut m = Machine::memory();
    let mut history = Vec::with_capacity(entries);
    for _ in 0..entries {
        let proposes = random.random_bool(0.98);
        let entry = proposes.then(|| random_proposal(&m, &mut random, &mut now));
        feed(&mut m, std::slice::from_ref(&entry));
        history.push(entry);
    }
    history
}

fn feed(m: &mut Machine, entries: &[Option<Proposal>]) -> Vec<Option<Applied>> {
    entries
        .iter()
        .map(|entry| match entry {
            Some(proposal) => Some(m.apply(proposal)),
            None => {
                let index = m.state().applied().map_or(0, |index| index + 1);
                apply_blank(&mut m.apply_state, index);
                None
            }
        })
        .collect()
}

/// The same entries give the same outcomes and the same hash on each engine, however often the
/// state is written as a checkpoint, loaded again, exported and imported in between.
#[test]
fn history_gives_same_state_despite_restarts() {
    for seed in 0..6 {
        let entries = history(seed, 7000);
        let mut plain = Machine::memory();
        let outcomes = feed(&mut plain, &entries);
        plain.assert_consistent();

        let dir = tempfile::tempdir().unwrap();
        let volumes: [Arc<dyn Volume>; 2] = [
            Arc::new(MemoryVolume::new()),
            Arc::new(DirVolume::open(dir.path(), 8 << 20).unwrap()),
        ];
        for volume in volumes {
            let mut random = ChaCha8Rng::seed_from_u64(seed ^ 77);
            let (mut m, origin) = Machine::open(volume);
            assert_eq!(origin, Origin::Empty);
            let mut at = 0;
            while at < entries.len() {
                let next = (at + random.random_range(1..1500)).min(entries.len());
                assert_eq!(feed(&mut m, &entries[at..next]), outcomes[at..next], "seed {seed}");
                at = next;
                match random.random_range(0..4) {
                    0 => m.checkpoint(),
                    1 => {
                        // A crash: the log is replayed from the last checkpoint.
                        let volume = m.volume.clone();
                        drop(m);
                        m = Machine::open(volume).0;
                        at = m.state().applied().map_or(0, |i| usize::try_from(i).unwrap() + 1);
                        m.assert_consistent();
                    }
                    2 => {
                        let (file, _) =
                            store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
                        m.install(&file);
                    }
                    _ => {}
                }
            }
            assert_eq!(fingerprint(&m), fingerprint(&plain), "seed {seed}");
            m.assert_consistent();
            // Packed orders are equal to those in memory.
            for id in 1..=plain.state().order_count() {
                assert_eq!(m.view().order(id).unwrap(), plain.view().order(id).unwrap());
            }
        }
    }
}

#[test]
fn truncated_or_changed_snapshot_is_refused() {
    let mut m = Machine::memory();
    feed(&mut m, &history(3, 300));
    let (file, _) = store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
    let bytes = pygmy_storage::disk::read_file(&*m.volume, &file).unwrap().unwrap();
    let mut random = ChaCha8Rng::seed_from_u64(5);
    let before = fingerprint(&m);
    for round in 0..400 {
        let mut damaged = bytes.clone();
        if round % 2 == 0 {
            damaged.truncate(random.random_range(0..bytes.len()));
        } else {
            let bit = random.random_range(0..bytes.len() * 8);
            damaged[bit / 8] ^= 1 << (bit % 8);
        }
        pygmy_storage::disk::write_file(&*m.volume, "incoming", &damaged).unwrap();
        let error = m.store.install("incoming", &mut || ()).unwrap_err();
        assert!(error.is_damage(), "{error}");
    }
    assert_eq!(fingerprint(&m), before);
    m.assert_consistent();
}

#[test]
fn snapshot_replaces_whole_state() {
    let mut full = Machine::memory();
    feed(&mut full, &history(1, 2000));
    full.checkpoint();
    let mut small = Machine::memory();
    small.run(put(7, 1, 1));
    let (file, _) = store::build_snapshot(&*small.volume, &small.view(), &mut || {}).unwrap();
    let bytes = pygmy_storage::disk::read_file(&*small.volume, &file).unwrap().unwrap();
    pygmy_storage::disk::write_file(&*full.volume, "incoming", &bytes).unwrap();
    let view = full.store.install("incoming", &mut || ()).unwrap();
    assert_eq!(view.state.state_hash(), small.state().state_hash());
    assert_eq!((view.state.item_count(), view.state.order_count()), (1, 0));
    assert_eq!(view.state.key_count(), 0);
    let (again, origin) = Machine::open(full.volume.clone());
    assert_eq!(origin, Origin::Checkpoint);
    assert_eq!(again.state().state_hash(), small.state().state_hash());
}

#[test]
fn import_without_space_can_be_repeated() {
    let volume = MemoryVolume::new();
    let (mut m, _) = Machine::open(Arc::new(volume.clone()));
    feed(&mut m, &history(6, 500));
    let (file, _) = store::build_snapshot(&volume, &m.view(), &mut || {}).unwrap();
    volume.rename_file(&file, "incoming").unwrap();
    let name = m.store.accept_snapshot("incoming", &mut || ()).unwrap();
    assert_eq!(volume.files().unwrap(), [name.as_str()]);

    volume.fail_new_data(Some(ErrorKind::StorageFull));
    for _ in 0..2 {
        let error = m.store.import_snapshot(&name, &mut || ()).unwrap_err();
        assert!(error.is_full(), "{error}");
        assert_eq!(volume.engines().unwrap(), ["state-0000000001"], "a partial engine is left");
    }
    assert_eq!(volume.new_data_errors(), 2);
    volume.fail_new_data(None);
    let view = m.store.import_snapshot(&name, &mut || ()).unwrap();
    assert_eq!(view.state.state_hash(), m.state().state_hash());
    assert_eq!(volume.engines().unwrap(), ["state-0000000002"]);
}

#[test]
fn large_import_without_space_writes_nothing() {
    let volume = MemoryVolume::new();
    let (mut m, _) = Machine::open(Arc::new(volume.clone()));
    for id in 1..=3 {
        m.run(Command::PutItem(PutItem { id, title: "x".repeat(1 << 20), ..PutItem::default() }));
    }
    let (name, bytes) = store::build_snapshot(&volume, &m.view(), &mut || {}).unwrap();
    volume.set_space(Some(Space { free_bytes: bytes - 1, total_bytes: 1 << 30 }));
    let mut batches = 0;
    let error = m.store.import_snapshot(&name, &mut || batches += 1).unwrap_err();
    assert!(error.is_full() && batches == 0, "{error} after {batches} batches");
    volume.set_space(Some(Space { free_bytes: bytes, total_bytes: 1 << 30 }));
    m.store.import_snapshot(&name, &mut || ()).unwrap();
}

/// The node installs the snapshot when there is space.
#[test]
fn state_is_empty_without_space_for_snapshot() {
    let volume = MemoryVolume::new();
    let (mut m, _) = Machine::open(Arc::new(volume.clone()));
    feed(&mut m, &history(6, 500));
    let (name, _) = store::build_snapshot(&volume, &m.view(), &mut || {}).unwrap();
    volume.fail_new_data(Some(ErrorKind::StorageFull));
    let (mut restarted, origin) = Machine::open(Arc::new(volume.clone()));
    assert_eq!((origin, restarted.state().applied()), (Origin::Empty, None));
    volume.fail_new_data(None);
    let view = restarted.store.install(&name, &mut || ()).unwrap();
    assert_eq!(view.state.state_hash(), m.state().state_hash());
}

#[test]
fn damaged_state_is_rebuilt_from_snapshot() {
    let volume = MemoryVolume::new();
    let (mut m, _) = Machine::open(Arc::new(volume.clone()));
    feed(&mut m, &history(2, 1000));
    store::build_snapshot(&*m.volume, &m.view(), &mut || {}).unwrap();
    let at_snapshot = m.state().state_hash();
    m.run(put(1, 1, 1));
    m.checkpoint();
    let engine = volume.engine("state-0000000001").unwrap();
    let key = pygmy_storage::disk::Key::ItemPage(0).encode(0);
    engine.corrupt(&key, vec![1; 40]);
    let (m, origin) = Machine::open(Arc::new(volume.clone()));
    let Origin::Snapshot { damage } = origin else { panic!("{origin:?}") };
    assert!(damage[0].contains("checksum"), "{damage:?}");
    assert_eq!(m.state().state_hash(), at_snapshot);

    // Without a usable snapshot, the loss is reported.
    for file in volume.files().unwrap() {
        volume.corrupt_file(&file, b"rubbish".to_vec());
    }
    let name = volume.engines().unwrap().pop().unwrap();
    volume.engine(&name).unwrap().corrupt(&key, vec![1; 40]);
    let (m, origin) = Machine::open(Arc::new(volume));
    assert!(matches!(origin, Origin::Lost { .. }), "{origin:?}");
    assert_eq!(m.state().applied(), None);
}

#[test]
fn power_cut_during_checkpoint_keeps_old_or_new() {
    let mut random = ChaCha8Rng::seed_from_u64(11);
    let entries = history(4, 3000);
    for _ in 0..20 {
        let volume = MemoryVolume::new();
        let (mut m, _) = Machine::open(Arc::new(volume.clone()));
        let first = random.random_range(1..1500);
        let second = random.random_range(first..3000);
        feed(&mut m, &entries[..first]);
        m.checkpoint();
        let before = m.state().state_hash();
        feed(&mut m, &entries[first..second]);
        let engine = volume.engine("state-0000000001").unwrap();
        engine.fail_next_syncs(1);
        assert!(m.store.checkpoint(m.apply_state.state(), &m.dirty, &mut || ()).is_err());
        let after = m.state().state_hash();
        volume.power_cut(|unsynced| random.random_range(0..=unsynced));
        let (m, origin) = Machine::open(Arc::new(volume));
        assert_eq!(origin, Origin::Checkpoint);
        assert!([before, after].contains(&m.state().state_hash()));
        m.assert_consistent();
    }
}

//! The size and the form of stored records that repeat titles.

use std::sync::Arc;

use pygmy_storage::{
    apply::apply,
    disk::{Key, Level, blob},
    model::{Command, Item, OrderLine, Outcome, PutItem},
    persist::store,
    state::Effects,
};
use rand::{
    SeedableRng,
    distr::{Alphanumeric, SampleString},
};
use rand_chacha::ChaCha8Rng;

use super::{Machine, at, keyed, order, reserve};

const ITEMS: u64 = 100;
const TITLE_BYTES: usize = 1000;

fn titled(id: u64, title: String) -> Command {
    Command::PutItem(PutItem { id, title, stock: Some(1000), ..PutItem::default() })
}

/// A store of a level, whose items have long titles that cannot be compressed.
fn shop(level: u8) -> Machine {
    let (mut m, mut random) = (Machine::memory(), ChaCha8Rng::seed_from_u64(1));
    m.run(Command::RaiseLevel(Level::new(level)));
    for id in 1..=ITEMS {
        m.run(titled(id, Alphanumeric.sample_string(&mut random, TITLE_BYTES)));
    }
    m
}

fn reserve_all_items(m: &mut Machine, times: usize) {
    let lines: Vec<_> = (1..=ITEMS).map(|item| (item, 1)).collect();
    for _ in 0..times {
        m.run(reserve(&lines, 60_000));
    }
    m.checkpoint();
}

fn restarted(m: &Machine) -> Machine {
    let (restarted, _) = Machine::open(m.volume.clone());
    assert_eq!(restarted.state().state_hash(), m.state().state_hash());
    restarted
}

#[test]
fn repeated_titles_are_compressed() {
    let mut m = shop(6);
    reserve_all_items(&mut m, 63);
    let titles_bytes = 63 * ITEMS * TITLE_BYTES as u64;
    let (name, snapshot_bytes) = store::build_snapshot(&*m.volume, &m.view(), &mut || ()).unwrap();
    for bytes in [m.store.disk_bytes(), snapshot_bytes] {
        assert!(bytes < titles_bytes / 10, "{bytes} bytes");
    }
    restarted(&m).install(&name);
}

#[test]
fn loaded_records_share_equal_texts() {
    for level in [5, 6] {
        let mut m = shop(level);
        let metadata = Some([("key", "value")].into_iter().collect());
        let item = PutItem { id: 2, title: "Two".to_owned(), metadata, ..PutItem::default() };
        let replace = keyed("key", 1000, Command::PutItem(item));
        m.apply(&replace);
        m.run(order(&[(1, 1)]));
        // On two pages, and the item has another title by now.
        for _ in 0..33 {
            m.run(reserve(&[(1, 1)], 60_000));
        }
        m.run(titled(1, "Another title".to_owned()));
        m.checkpoint();

        let mut m = restarted(&m);
        let view = m.view();
        let sold = view.order(1).unwrap().unwrap().lines[0].title.clone();
        for id in [1, 33] {
            assert!(Arc::ptr_eq(&view.reservation(id).unwrap().lines[0].title, &sold));
        }
        let Outcome::Item(replayed) = m.apply(&replace).outcome else { panic!("no item") };
        let places =
            |item: &Item| (item.title.as_ptr(), item.metadata.entries().next().unwrap().1.as_ptr());
        assert_eq!(places(&replayed), places(view.item(2).unwrap()));
    }
}

#[test]
fn long_chunk_of_orders_has_each_title_once() {
    const MANY: u64 = 1000;
    let (mut m, mut random) = (shop(6), ChaCha8Rng::seed_from_u64(2));
    // Their repetitions are too far apart for the compressor.
    for id in ITEMS + 1..=MANY {
        m.run(titled(id, Alphanumeric.sample_string(&mut random, TITLE_BYTES)));
    }
    for first in (0..10 * MANY).step_by(100) {
        m.run(order(&(first..first + 100).map(|n| (n % MANY + 1, 1)).collect::<Vec<_>>()));
    }
    m.checkpoint();
    let (name, snapshot_bytes) = store::build_snapshot(&*m.volume, &m.view(), &mut || ()).unwrap();
    for bytes in [m.store.disk_bytes(), snapshot_bytes] {
        assert!(bytes < 3 * MANY * TITLE_BYTES as u64, "{bytes} bytes");
    }
    let mut m = restarted(&m);
    m.install(&name);
    m.assert_consistent();
}

#[test]
fn changed_reservation_counts_its_whole_page_once() {
    let mut m = shop(5);
    // Reservations 1 to 31 are on the first page.
    reserve_all_items(&mut m, 40);
    let counted = [1, 2, 40].map(|id| {
        let (index, mut effects) = (m.view().index() + 1, Effects::default());
        let release = at(1000, Command::ReleaseReservation { id });
        apply(&mut m.apply_state, index, &release, &mut effects);
        m.apply_state.take_title_bytes(&mut effects, &mut m.dirty)
    });
    let one = 100 * (TITLE_BYTES - size_of::<OrderLine>());
    assert_eq!(counted, [31 * one, one, 9 * one]);
}

#[test]
fn pages_stay_plain_below_level_6() {
    let form = |m: &Machine, page| {
        let record = blob::get(&**m.history.engine(), Key::ReservationPage(page)).unwrap();
        record.unwrap().level.number()
    };
    let mut m = shop(5);
    reserve_all_items(&mut m, 33);
    assert_eq!([form(&m, 0), form(&m, 1)], [1, 1]);
    m.run(Command::RaiseLevel(Level::new(6)));
    reserve_all_items(&mut m, 1);
    assert_eq!([form(&m, 0), form(&m, 1)], [1, 6]);
    restarted(&m).assert_consistent();
}

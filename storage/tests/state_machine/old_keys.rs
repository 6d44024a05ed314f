//! Idempotency records that have left memory: replays, pruning and erasure are the same as with all
//! records in memory.

use std::sync::Arc;

use pygmy_storage::{
    Error,
    apply::{ApplyState, try_apply},
    disk::{Batch, Key, MemoryVolume, Volume, blob},
    model::{
        Applied, CancelOrder, Command, KeyClaim, Outcome, PersonalFields, Policy, Proposal,
        Rejection, Reserve,
    },
    packed::{CHUNK_ROWS, History},
    persist::{checkpoint, snapshot, verify},
    query::View,
    state::{Effects, packed_chunks},
};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{Machine, at, batch, cancel, fingerprint, keyed, order, put, reserve};

/// After this many keys and a checkpoint, the first chunk has left memory.
const EVICTING: u64 = 5 * CHUNK_ROWS;
const CUSTOMER: PersonalFields =
    PersonalFields { customer: true, reference: false, metadata: false, reasons: false };

fn shop(key_limit: u64, key_retention_ms: u64) -> Machine {
    let mut m = Machine::latest();
    m.run(Command::SetPolicy(Policy { key_limit, key_retention_ms, ..Policy::default() }));
    m.run(put(1, 500, 1 << 30));
    m
}

fn hold(customer: &str) -> Command {
    let Command::Reserve(plain) = reserve(&[(1, 1)], 60_000) else { unreachable!() };
    Command::Reserve(Reserve { customer: Some(customer.to_owned()), ..plain })
}

fn fill(m: &mut Machine, keys: u64) {
    for _ in 0..keys {
        m.apply(&keyed(&format!("filler {}", m.view().index()), 1000, Command::Tick));
    }
}

fn evicted_chunks(m: &Machine) -> usize {
    packed_chunks(m.state()).filter(|key| matches!(key, Key::Keys(_))).count()
}

/// The customer in the replay of a reservation.
fn replayed_customer(m: &mut Machine, key: &str, customer: &str) -> Option<Arc<str>> {
    let applied = m.apply(&keyed(key, 1000, hold(customer)));
    let Outcome::Reservation(row) = applied.outcome else { panic!("{applied:?}") };
    assert!(applied.replayed);
    row.customer.clone()
}

fn erase(m: &mut Machine, customer: &str) {
    let (command, _) = m.view().plan_erasure(customer, CUSTOMER, None).unwrap();
    m.run(Command::Erase(command));
}

/// Checks a view, and the state that its snapshot leads to.
fn assert_exports(view: &View) {
    for check in verify::verify(view).unwrap() {
        assert!(check.mismatches.is_empty(), "{check:?}");
    }
    let (mut bytes, engine) = (Vec::new(), MemoryVolume::new().open_engine("copy").unwrap());
    snapshot::export(view, &mut bytes).unwrap();
    snapshot::import(&mut &bytes[..], &*engine, &mut || ()).unwrap();
    let (state, _) = checkpoint::load(&*engine, &mut || ()).unwrap().unwrap();
    assert_eq!(state.state_hash(), view.state.state_hash());
}

/// A request that is the same for the same number.
fn request(number: u64, stamp_ms: u64) -> Proposal {
    let command = match number % 5 {
        0 => order(&[(1, 1)]),
        1 => cancel_of(number / 5),
        2 => {
            let keys = [number, number / 2].map(|number| format!("order {number}"));
            let orders = keys.each_ref().map(|key| (Some(key.as_str()), 1, 1));
            return at(stamp_ms, Command::PlaceOrders(batch(&orders)));
        }
        _ => hold(&format!("customer {}", number % 997)),
    };
    let claim = KeyClaim::new(&number.to_string(), &command);
    let claim = KeyClaim { is_generated: number.is_multiple_of(3), ..claim };
    Proposal { stamp_ms, key: Some(claim), command, author: Default::default() }
}

fn cancel_of(order: u64) -> Command {
    let reason = Some("personal".to_owned());
    Command::CancelOrder(CancelOrder { order, lines: vec![(1, 1)], placed_index: 0, reason })
}

/// `plain` writes no checkpoint, so it keeps every record in memory.
#[test]
fn outcomes_do_not_depend_on_records_in_memory() {
    for (seed, key_limit, retention_ms) in [(1, 15_000, u64::MAX), (2, 100_000, 250_000)] {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let (mut m, mut plain) = (shop(key_limit, retention_ms), shop(key_limit, retention_ms));
        let (mut now_ms, mut replays, mut most_evicted) = (1000, 0, 0);
        let (mut pinned, mut late) = (None, None);
        for number in 0..24_000 {
            now_ms += if random.random_ratio(1, 300) { 3000 } else { random.random_range(0..10) };
            let proposal = match random.random_range(0..1000) {
                0..30 => request(random.random_range(0..=number), now_ms),
                30..33 => {
                    let customer = format!("customer {}", random.random_range(0..997));
                    let plan = |m: &Machine| m.view().plan_erasure(&customer, CUSTOMER, None);
                    assert_eq!(plan(&m).unwrap(), plan(&plain).unwrap());
                    at(now_ms, Command::Erase(plan(&m).unwrap().0))
                }
                _ => request(number, now_ms),
            };
            let applied = m.apply(&proposal);
            assert_eq!(applied, plain.apply(&proposal), "seed {seed}, request {number}");
            replays += u64::from(applied.replayed);
            // Like a node, which applies entries between the start and the end of a checkpoint.
            if let Some(packed) = late.take_if(|_| random.random_ratio(1, 200)) {
                m.apply_state.evict_packed(packed);
            } else if late.is_none() && random.random_ratio(1, 500) {
                let state = m.apply_state.state();
                late = Some(m.store.checkpoint(state, &m.dirty, &mut || ()).unwrap());
                m.dirty.clear();
            }
            match number % 6000 {
                1000 => pinned = Some((m.view().pin().unwrap(), m.view())),
                4000 => assert_exports(&pinned.take().unwrap().1),
                5000 if number % 12_000 == 5000 => (late, m) = (None, m.restarted()),
                5000 => (late, ()) = (None, m.install_own_snapshot()),
                _ => {}
            }
            most_evicted = most_evicted.max(evicted_chunks(&m));
        }
        assert!(replays > 200 && most_evicted > 4, "{replays} replays, {most_evicted} chunks");
        assert!(m.state().key_count() < 20_000, "records were pruned");
        assert_eq!(fingerprint(&m), fingerprint(&plain));
        m.assert_consistent();
    }
}

#[test]
fn records_leave_memory_at_checkpoint_and_start() {
    let mut m = shop(1 << 20, u64::MAX);
    let first = m.apply(&keyed("cart", 1000, hold("ada")));
    fill(&mut m, EVICTING + CHUNK_ROWS);
    assert_eq!(evicted_chunks(&m), 0);
    m.checkpoint();
    assert_eq!(evicted_chunks(&m), 2);
    let mut m = m.restarted();
    assert_eq!(evicted_chunks(&m), 2);
    assert_eq!(m.apply(&keyed("cart", 1000, hold("ada"))), Applied { replayed: true, ..first });
    let other = m.apply(&keyed("cart", 1000, hold("bob"))).outcome;
    assert_eq!(other, Outcome::Rejected(Rejection::KeyReused));
}

#[test]
fn keys_with_equal_tags_stay_apart() {
    let mut m = shop(1 << 20, u64::MAX);
    let similar = |last| {
        let mut proposal = keyed("key", 1000, order(&[(1, 1)]));
        proposal.key.as_mut().unwrap().key.0[15] = last;
        proposal
    };
    m.apply(&similar(1));
    fill(&mut m, EVICTING);
    m.checkpoint();
    let outcomes = [2, 1, 2].map(|last| m.apply(&similar(last)).outcome);
    assert_eq!(outcomes, [2, 1, 2].map(Outcome::Ordered));
}

#[test]
fn erasure_outlasts_eviction_by_earlier_checkpoint() {
    let mut m = shop(1 << 20, u64::MAX);
    m.apply(&keyed("cart", 1000, hold("ada")));
    fill(&mut m, EVICTING);
    let packed = m.store.checkpoint(m.apply_state.state(), &m.dirty, &mut || ()).unwrap();
    erase(&mut m, "ada");
    m.apply_state.evict_packed(packed);
    assert_eq!(replayed_customer(&mut m, "cart", "ada"), None);
    assert_exports(&m.view());
    m.checkpoint();
    assert_eq!(replayed_customer(&mut m, "cart", "ada"), None);
}

#[test]
fn pinned_view_keeps_records_that_are_erased_and_pruned() {
    let mut m = shop(EVICTING + 2, u64::MAX);
    for customer in ["bob", "ada"] {
        m.apply(&keyed(customer, 1000, hold(customer)));
    }
    fill(&mut m, EVICTING);
    m.checkpoint();
    assert!(replayed_customer(&mut m, "ada", "ada").is_some(), "the chunk is cached");
    let old = m.view();
    let pin = old.pin().unwrap();
    fill(&mut m, 1);
    erase(&mut m, "ada");
    m.checkpoint();
    assert_eq!(replayed_customer(&mut m, "ada", "ada"), None);
    assert_exports(&old);
    fill(&mut m, CHUNK_ROWS);
    m.checkpoint();
    assert_exports(&old);

    drop(pin);
    m.checkpoint();
    assert!(matches!(old.pin(), Err(Error::Gone { .. })));
    assert!(old.plan_erasure("bob", CUSTOMER, None).unwrap().0.keys.is_empty());
    assert_eq!(m.history.damage(), None, "a pruned chunk is no damage");
}

#[test]
fn late_erasure_finds_changes_that_have_left_memory() {
    let mut m = shop(1 << 20, u64::MAX);
    m.run(order(&[(1, 1)]));
    let all = PersonalFields { customer: true, reference: true, metadata: true, reasons: true };
    let planned =
        m.view().plan_order_erasure(&m.view().full_order(1).unwrap().unwrap(), all).unwrap();
    let cancel = keyed("cancel", 1000, cancel(&m.view(), 1, Some("personal")));
    m.apply(&cancel);
    fill(&mut m, EVICTING + CHUNK_ROWS);
    m.checkpoint();
    m.run(Command::Erase(planned));
    let Outcome::Cancelled(row) = m.apply(&cancel).outcome else { panic!("no cancellation") };
    assert_eq!(row.reason, None);
    m.restarted().assert_consistent();
}

fn without_first_chunk(history: &History) {
    let mut batch = Batch::default();
    blob::delete(&**history.engine(), &mut batch, Key::Keys(0)).unwrap();
    history.engine().write(batch).unwrap();
}

#[test]
fn unreadable_record_stops_retry_without_effect() {
    let mut m = shop(1 << 20, u64::MAX);
    let purchase = keyed("key", 1000, order(&[(1, 1)]));
    m.apply(&purchase);
    fill(&mut m, EVICTING);
    m.checkpoint();
    without_first_chunk(&m.history);
    let (before, index) = (fingerprint(&m), m.view().index() + 1);
    let error = try_apply(&mut m.apply_state, index, &purchase, &mut Effects::default());
    assert!(error.unwrap_err().is_damage() && m.history.damage().is_some());
    assert_eq!(fingerprint(&m), before);
}

#[test]
fn state_without_history_keeps_all_records() {
    let mut m = shop(1 << 20, u64::MAX);
    m.apply(&keyed("cart", 1000, hold("ada")));
    fill(&mut m, EVICTING);
    m.checkpoint();
    let (state, packed) = checkpoint::load(&**m.history.engine(), &mut || ()).unwrap().unwrap();
    m.apply_state = ApplyState::new(state);
    m.apply_state.evict_packed(packed);
    assert!(replayed_customer(&mut m, "cart", "ada").is_some());
}

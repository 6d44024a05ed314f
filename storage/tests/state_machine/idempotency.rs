//! Idempotency keys: replay, reuse and expiry.

use pygmy_storage::{
    disk::{Level, level::DATED_CLAIMS},
    model::{Applied, Command, KeyClaim, Outcome, Policy, Proposal, Rejection},
};

use super::{Machine, at, batch, keyed, order, put};

/// A state with one item and this policy.
fn with_policy(key_limit: u64, key_retention_ms: u64) -> Machine {
    let mut m = Machine::memory();
    m.run(put(1, 1, 100_000));
    m.run(Command::SetPolicy(Policy { key_retention_ms, key_limit, ..Policy::default() }));
    m
}

fn index(m: &Machine) -> u64 {
    m.state().applied().unwrap()
}

/// Orders one unit. Keys that begin with `g` count as generated.
fn buy_since(m: &mut Machine, key: &str, since: Option<u64>) -> Applied {
    let command = order(&[(1, 1)]);
    let is_generated = key.starts_with('g');
    let claim = KeyClaim { since, is_generated, ..KeyClaim::new(key, &command) };
    m.apply(&Proposal { stamp_ms: 0, key: Some(claim), command, author: Default::default() })
}

fn forgotten(since: u64) -> Outcome {
    Outcome::Rejected(Rejection::KeyForgotten { since })
}

#[test]
fn late_retry_places_no_second_order() {
    for key in ["client", "generated"] {
        let mut m = with_policy(3, 1_000_000);
        m.run(Command::RaiseLevel(DATED_CLAIMS));
        let since = index(&m);
        assert_eq!(buy_since(&mut m, key, Some(since)).outcome, Outcome::Ordered(1));
        for n in 0..3 {
            assert!(buy_since(&mut m, key, Some(since)).replayed);
            buy_since(&mut m, &format!("{key} {n}"), None);
        }
        for _ in 0..2 {
            let retry = buy_since(&mut m, key, Some(since));
            assert_eq!((retry.outcome, retry.replayed), (forgotten(since), false));
        }
        // A key that is found is replayed, however early its request is dated.
        assert!(buy_since(&mut m, &format!("{key} 2"), Some(0)).replayed);
        // The pruned record is that of the entry after `since`.
        let new = buy_since(&mut m, &format!("{key} new"), Some(since + 1));
        assert_eq!(new.outcome, Outcome::Ordered(5));
        m.assert_consistent();
    }
}

#[test]
fn expired_key_counts_as_forgotten() {
    let mut m = with_policy(100, 100);
    m.run(Command::RaiseLevel(DATED_CLAIMS));
    // An entry prunes a few records only, so the last of these expires long before it is pruned.
    for n in 0..50 {
        buy_since(&mut m, &format!("{n}"), None);
    }
    let since = index(&m) - 1;
    m.apply(&at(2000, Command::Tick));
    assert_eq!(buy_since(&mut m, "49", Some(since)).outcome, forgotten(since));
    let now = index(&m);
    assert_eq!(buy_since(&mut m, "49", Some(now)).outcome, Outcome::Ordered(51));
}

#[test]
fn keys_pruned_before_the_level_count() {
    let mut m = with_policy(1, 1_000_000);
    let since = index(&m);
    for key in ["generated", "other"] {
        m.apply(&keyed(key, 0, order(&[(1, 1)])));
    }
    m.run(Command::RaiseLevel(DATED_CLAIMS));
    assert_eq!(buy_since(&mut m, "generated", Some(since)).outcome, forgotten(since));
}

#[test]
fn index_of_another_log_is_refused() {
    let mut m = with_policy(100, 1_000_000);
    m.run(Command::RaiseLevel(DATED_CLAIMS));
    assert_eq!(buy_since(&mut m, "k", Some(1000)).outcome, forgotten(1000));
}

#[test]
fn forgotten_order_refuses_its_atomic_batch() {
    let mut m = with_policy(2, 1_000_000);
    m.run(Command::RaiseLevel(DATED_CLAIMS));
    let since = index(&m);
    let mut orders = batch(&[(Some("a"), 1, 1), (Some("b"), 1, 1)]);
    orders.orders.iter_mut().flat_map(|one| &mut one.key).for_each(|key| key.since = Some(since));
    m.run(Command::PlaceOrders(orders.clone()));
    buy_since(&mut m, "c", None);
    assert_eq!(m.run(Command::PlaceOrders(orders)), forgotten(since));
    assert_eq!(m.state().order_count(), 3);
}

#[test]
fn generated_keys_displace_no_key_of_client() {
    let mut m = with_policy(2000, 1_000_000);
    m.run(Command::RaiseLevel(DATED_CLAIMS));
    let since = index(&m);
    buy_since(&mut m, "client", None);
    for n in 0..5000 {
        buy_since(&mut m, &format!("g{n}"), None);
        if n % 700 == 0 {
            m.checkpoint();
        }
    }
    assert_eq!(m.state().key_count(), 2000, "they have what clients leave of the limit");
    assert_eq!(m.state().shortened_key_retention_ms(), None);
    m.checkpoint();
    let (hash, volume) = (m.state().state_hash(), m.volume.clone());
    drop(m);
    let mut m = Machine::open(volume).0;
    assert_eq!(m.state().state_hash(), hash);
    assert!(buy_since(&mut m, "client", None).replayed);
    assert!(buy_since(&mut m, "g4999", None).replayed);
    assert_eq!(buy_since(&mut m, "g0", Some(since)).outcome, forgotten(since));
    assert_eq!(buy_since(&mut m, "new", Some(since)).outcome, Outcome::Ordered(5002));
    for n in 0..2000 {
        buy_since(&mut m, &format!("{n}"), None);
    }
    assert_eq!(m.state().key_count(), 2200, "they keep their share");
    m.assert_consistent();
}

#[test]
fn key_replays_outcome_and_refuses_other_request() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1));
    let first = m.apply(&keyed("k", 10, order(&[(1, 1)])));
    assert_eq!((first.outcome.clone(), first.replayed), (Outcome::Ordered(1), false));
    let again = m.apply(&keyed("k", 20, order(&[(1, 1)])));
    assert_eq!(again, Applied { replayed: true, ..first });
    let other = m.apply(&keyed("k", 20, order(&[(1, 2)])));
    assert_eq!(other.outcome, Outcome::Rejected(Rejection::KeyReused));
    assert!(!other.replayed);

    // A refusal is recorded as well, and replayed even if the request could succeed now.
    let refused = m.apply(&keyed("r", 30, order(&[(1, 1)])));
    m.run(put(1, 1, 5));
    let again = m.apply(&keyed("r", 40, order(&[(1, 1)])));
    assert_eq!((again.outcome, again.replayed), (refused.outcome, true));
    assert_eq!(m.state().order_count(), 1);
    m.assert_consistent();
}

#[test]
fn keys_expire_and_oldest_are_pruned_over_limit() {
    let mut m = Machine::memory();
    m.run(put(1, 1, 1000));
    let policy = Policy { key_retention_ms: 100, key_limit: 3, ..Policy::default() };
    m.apply(&Proposal {
        stamp_ms: 0,
        key: None,
        command: Command::SetPolicy(policy),
        author: Default::default(),
    });
    let base = m.state().log_time_ms();
    let buy = |m: &mut Machine, key: &str, at| m.apply(&keyed(key, base + at, order(&[(1, 1)])));
    buy(&mut m, "a", 0);
    assert!(buy(&mut m, "a", 99).replayed);
    assert!(!buy(&mut m, "a", 100).replayed, "after the retention period it is a new request");
    assert_eq!(m.state().shortened_key_retention_ms(), None);
    for key in ["b", "c", "d"] {
        buy(&mut m, key, 101);
    }
    assert_eq!(m.state().key_count(), 3, "the limit holds");
    m.apply(&Proposal {
        stamp_ms: base + 110,
        key: None,
        command: Command::Tick,
        author: Default::default(),
    });
    assert_eq!(m.state().shortened_key_retention_ms(), Some(9));
    assert!(!buy(&mut m, "a", 102).replayed, "the oldest record was pruned");
    assert!(buy(&mut m, "d", 102).replayed);
    // A leader's clock that jumps back does not change log time.
    assert!(!buy(&mut m, "e", 500).replayed);
    assert!(buy(&mut m, "e", 0).replayed);
    m.assert_consistent();
}

#[test]
fn key_of_channel_outlasts_upgrade() {
    let mut m = Machine::memory();
    m.run(Command::RaiseLevel(Level::new(16)));
    m.run(put(1, 100, 10));
    let sell = |m: &mut Machine, channel: &str, units| {
        let mut proposal = keyed("order-17", 1000, order(&[(1, units)]));
        proposal.author.channel = Some(channel.into());
        m.apply(&proposal).outcome
    };
    assert_eq!(sell(&mut m, "north", 1), Outcome::Ordered(1));
    m.run(Command::RaiseLevel(Level::LATEST));
    let mut m = m.restarted();
    assert_eq!(sell(&mut m, "north", 1), Outcome::Ordered(1));
    assert_eq!(sell(&mut m, "south", 2), Outcome::Ordered(2));
    assert_eq!(sell(&mut m, "south", 2), Outcome::Ordered(2));
    m.assert_consistent();
}

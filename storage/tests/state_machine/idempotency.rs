//! Idempotency keys: replay, reuse and expiry.

use pygmy_storage::command::{Applied, Command, Outcome, Policy, Proposal, Rejection};

use super::{Machine, keyed, order, put};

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
    m.apply(&Proposal { stamp_ms: 0, key: None, command: Command::SetPolicy(policy) });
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
    m.apply(&Proposal { stamp_ms: base + 110, key: None, command: Command::Tick });
    assert_eq!(m.state().shortened_key_retention_ms(), Some(9));
    assert!(!buy(&mut m, "a", 102).replayed, "the oldest record was pruned");
    assert!(buy(&mut m, "d", 102).replayed);
    // A leader's clock that jumps back does not change log time.
    assert!(!buy(&mut m, "e", 500).replayed);
    assert!(buy(&mut m, "e", 0).replayed);
    m.assert_consistent();
}

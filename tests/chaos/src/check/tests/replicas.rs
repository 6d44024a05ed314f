//! Differences between replicas.

use super::*;

#[test]
fn different_contents_are_found() {
    let mut missing = history();
    missing.replicas[1].orders.pop();
    assert_eq!(failed(&missing), [SAME_CONTENTS]);
    let mut changed = history();
    changed.replicas[2].orders[1].total_cents = 1;
    assert_eq!(failed(&changed), [SAME_CONTENTS]);
}

/// A correct history with a change to the verification of one replica.
fn with_verification(replica: usize, change: fn(&mut VerificationReport)) -> History {
    let mut history = history();
    change(history.replicas[replica].verification.as_mut().unwrap());
    history
}

#[test]
fn different_hashes_are_found() {
    let last = with_verification(1, |found| found.state_hash = "other".to_owned());
    assert_eq!(failed(&last), [SAME_HASH]);
    let in_ring = with_verification(2, |found| found.hash_ring[1].hash = "other".to_owned());
    assert_eq!(failed(&in_ring), [SAME_HASH]);
}

#[test]
fn failed_or_missing_verification_is_found() {
    let mut missing = history();
    missing.replicas[1].verification = Err("timeout".to_owned());
    assert_eq!(failed(&missing), [SAME_HASH]);
    let failing = with_verification(1, |found| found.ok = false);
    assert_eq!(failed(&failing), [SAME_HASH]);
    let without_common_index = with_verification(2, |found| found.hash_ring.clear());
    assert_eq!(failed(&without_common_index), [SAME_HASH]);
}

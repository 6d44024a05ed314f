//! Jumps of log time that age no reservation and no key.

use pygmy_storage::model::Command;

use super::{Machine, at, keyed, order, put, reserve};

const HOUR: u64 = 3_600_000;

#[test]
fn reservation_keeps_its_remaining_time() {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    // A backlog that is overdue before the skip.
    for _ in 0..40 {
        m.apply(&at(HOUR, reserve(&[(1, 1)], HOUR)));
    }
    m.apply(&at(HOUR, reserve(&[(1, 1)], 3 * HOUR)));
    for repeated_ms in [0, 20] {
        m.apply(&at(3 * HOUR + repeated_ms, Command::SkipTime(60 * HOUR + repeated_ms)));
    }
    let mut m = m.restarted();
    m.apply(&at(61 * HOUR - 1, Command::Tick));
    assert_eq!((m.state().held_count(), m.state().next_expiry_ms()), (1, Some(61 * HOUR)));
    m.assert_consistent();
}

#[test]
fn key_outlasts_two_skips() {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    let replays = |m: &mut Machine, key, ms| m.apply(&keyed(key, ms, order(&[(1, 1)]))).replayed;
    assert!(!replays(&mut m, "old", HOUR) && !replays(&mut m, "new", 24 * HOUR));
    m.apply(&at(26 * HOUR, Command::SkipTime(100 * HOUR)));
    m.apply(&at(101 * HOUR, Command::SkipTime(200 * HOUR)));
    let mut m = m.restarted();
    m.install_own_snapshot();
    assert!(!replays(&mut m, "old", 200 * HOUR));
    assert!(replays(&mut m, "new", 224 * HOUR - 1));
    assert!(!replays(&mut m, "new", 224 * HOUR));
    m.assert_consistent();
}

#[test]
fn downtime_ages_reservation_but_no_key() {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    m.apply(&keyed("sale", HOUR, order(&[(1, 1)])));
    m.apply(&at(HOUR, reserve(&[(1, 1)], HOUR)));
    m.apply(&at(HOUR, Command::SkipDowntime(60 * HOUR)));
    let mut m = m.restarted();
    assert!(m.apply(&keyed("sale", 83 * HOUR, order(&[(1, 1)]))).replayed);
    assert_eq!(m.state().held_count(), 0);
    assert!(!m.apply(&keyed("sale", 84 * HOUR, order(&[(1, 1)]))).replayed);
    m.assert_consistent();
}

#[test]
fn key_expires_despite_nightly_downtime() {
    let mut m = Machine::latest();
    m.run(put(1, 500, 100));
    m.apply(&keyed("sale", 9 * HOUR, order(&[(1, 1)])));
    for day in 0..9 {
        let (evening_ms, morning_ms) = ((24 * day + 18) * HOUR, (24 * day + 32) * HOUR);
        m.apply(&at(evening_ms, Command::SkipDowntime(morning_ms)));
        let retry = m.apply(&keyed("sale", morning_ms, order(&[(1, 1)])));
        assert_eq!(retry.replayed, day != 7, "day {day}");
    }
}

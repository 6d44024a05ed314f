//! Log time: the timestamp that the leader puts into each entry.
//!
//! Idempotency keys, reservations and all dates use log time, so it must not depend on a single
//! wall clock. Each node keeps an estimate of the right time, which advances with its monotonic
//! clock. Only a majority of all voters moves it: forward to a time that the clocks of a majority
//! have reached, and back to one that the clocks of a majority have not passed. If all answer, that
//! is their median. A minority of wrong clocks therefore has no effect, whether it is off by a
//! minute or by twenty years, and whichever members are unreachable.
//!
//! A jump of the only voter's clock is followed after [`JUMP_IGNORED_FOR`]. After a start there is
//! no estimate, so it begins with the time that a majority has reached.
//!
//! Log time is the estimate, or if that is later, the time that runs on from the newest entry.
//! The times of entries never fall. While they are ahead of the clocks, they advance more slowly:
//! see [`SLOWDOWN`].

use std::{
    marker::PhantomData,
    pin::pin,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use openraft::type_config::{TypeConfigExt, alias::InstantOf};
use tokio::sync::Notify;

use crate::{
    environment::{Environment, millis},
    sabotage,
    types::TypeConfig,
};

/// How long the clock of the only voter must differ from the estimate before it is followed.
const JUMP_IGNORED_FOR: Duration = Duration::from_secs(300);
/// Differences up to this are measurement errors.
const TOLERANCE_MS: u64 = 100;
/// While log time is ahead of the clocks, it loses 1 ms in this many. A reservation of one hour
/// then expires 4 s late.
const SLOWDOWN: u64 = 1000;

/// The log time of a node, for the entries that it proposes as the leader.
#[derive(Debug)]
pub(super) struct LogClock<E: Environment> {
    running: Mutex<Running<InstantOf<TypeConfig<E>>>>,
    /// Whether the members' clocks were compared since the start.
    set: AtomicBool,
    /// Wakes the writes that wait for the first comparison, in the order of their arrival.
    changed: Notify,
    _environment: PhantomData<fn() -> E>,
}

#[derive(Debug)]
struct Running<I> {
    /// The estimate of the right time at `since`.
    estimate_ms: u64,
    /// The time that runs on from the newest entry, at `since`.
    logged_ms: u64,
    since: I,
    /// Whether log time is ahead of the clocks.
    ahead: bool,
    /// When the clock of the only voter began to differ from the estimate.
    outvoted: Option<I>,
}

impl<E: Environment> LogClock<E> {
    pub(super) fn new() -> Self {
        let since = TypeConfig::<E>::now();
        let running = Running { estimate_ms: 0, logged_ms: 0, since, ahead: false, outvoted: None };
        Self {
            running: Mutex::new(running),
            set: AtomicBool::new(false),
            changed: Notify::new(),
            _environment: PhantomData,
        }
    }

    fn running(&self) -> MutexGuard<'_, Running<InstantOf<TypeConfig<E>>>> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The log time, at least that of the newest entry, `applied_ms`. `None` until the members'
    /// clocks were compared.
    pub(super) fn now(&self, applied_ms: u64) -> Option<u64> {
        self.set.load(Ordering::Acquire).then(|| self.advance(&mut self.running(), applied_ms))
    }

    fn advance(&self, running: &mut Running<InstantOf<TypeConfig<E>>>, applied_ms: u64) -> u64 {
        let elapsed = millis(TypeConfig::<E>::now() - running.since);
        // Whole multiples of the slowdown, so that rounding loses nothing.
        let settled = elapsed - elapsed % SLOWDOWN;
        let lost = if running.ahead { settled / SLOWDOWN } else { 0 };
        running.since += Duration::from_millis(settled);
        running.estimate_ms = running.estimate_ms.saturating_add(settled);
        // Continues from the newest entry. Otherwise log time would stand still until the estimate
        // reaches it, and timeouts would take too long.
        let rest = elapsed - settled;
        let logged_ms = running.logged_ms.saturating_add(settled - lost);
        running.logged_ms = logged_ms.max(applied_ms.saturating_sub(rest));
        running.estimate_ms.max(running.logged_ms).saturating_add(rest)
    }

    /// Waits until the members' clocks were compared.
    pub(super) async fn wait_until_set(&self) {
        let mut changed = pin!(self.changed.notified());
        // Registered before the check, so that no change in between is missed.
        changed.as_mut().enable();
        if !self.set.load(Ordering::Acquire) {
            changed.await;
        }
    }

    /// Corrects the estimate by the clocks of the voters of each configuration in force; `None`
    /// stands for a voter that did not answer. Returns the estimate, unless too few have answered.
    pub(super) fn correct(&self, clocks_ms: &[Vec<Option<u64>>], applied_ms: u64) -> Option<u64> {
        let bounds = clocks_ms.iter().map(|clocks| majority_bounds(clocks));
        let (earliest, latest) = bounds
            .collect::<Option<Vec<_>>>()?
            .into_iter()
            .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
        let mut running = self.running();
        let now = TypeConfig::<E>::now();
        self.advance(&mut running, applied_ms);
        let rest = millis(now - running.since);
        let is_set = self.set.load(Ordering::Acquire);
        let before = running.estimate_ms.saturating_add(rest);
        let mut estimate = if is_set { before.clamp(earliest, latest) } else { earliest };
        let is_single = clocks_ms.iter().all(|clocks| clocks.len() == 1);
        if is_single && is_set && estimate.abs_diff(before) > TOLERANCE_MS {
            if now - *running.outvoted.get_or_insert(now) < JUMP_IGNORED_FOR {
                estimate = before;
            }
        } else {
            running.outvoted = None;
        }
        running.estimate_ms = estimate.saturating_sub(rest);
        if sabotage::active(sabotage::MINORITY_CLOCKS) {
            running.logged_ms = running.logged_ms.max(running.estimate_ms);
        }
        running.ahead = running.estimate_ms.saturating_add(TOLERANCE_MS) < running.logged_ms;
        drop(running);
        if !self.set.swap(true, Ordering::AcqRel) {
            self.changed.notify_waiters();
        }
        Some(estimate)
    }
}

/// The latest time that the clocks of a majority have reached, and the earliest one that those of a
/// majority have not passed. The right time is between them, unless a majority is wrong. `None` if
/// no majority has answered.
fn majority_bounds(clocks_ms: &[Option<u64>]) -> Option<(u64, u64)> {
    let mut answered: Vec<u64> = clocks_ms.iter().flatten().copied().collect();
    answered.sort_unstable();
    let majority = clocks_ms.len() / 2 + 1;
    let spare = answered.len().checked_sub(majority)?;
    if sabotage::active(sabotage::MINORITY_CLOCKS) {
        let median = answered[(answered.len() - 1) / 2];
        return Some((median, median));
    }
    Some((answered[spare], answered[majority - 1]))
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;
    use crate::environment::Tokio;

    const START: u64 = 1_000_000_000;
    const HOUR: u64 = 3_600_000;

    /// One configuration whose voters all answer.
    fn all(clocks: &[u64]) -> [Vec<Option<u64>>; 1] {
        [clocks.iter().copied().map(Some).collect()]
    }

    fn clock(clocks: &[u64]) -> LogClock<Tokio> {
        let clock = LogClock::new();
        assert_eq!(clock.now(0), None);
        clock.correct(&all(clocks), 0);
        clock
    }

    #[tokio::test(start_paused = true)]
    async fn one_wrong_clock_of_three_has_no_effect() {
        for wrong in [0, START - HOUR, START + 60_000, START + 20 * 365 * 24 * HOUR] {
            let clock = clock(&[START, wrong, START + 1]);
            let first = clock.now(0).unwrap();
            assert!((START..=START + 1).contains(&first), "{wrong}: {first}");
            advance(Duration::from_secs(10)).await;
            assert_eq!(clock.now(0), Some(first + 10_000));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_minority_has_no_effect_among_few_answers() {
        for wrong in [START + 25 * HOUR, START - 25 * HOUR] {
            let clock = clock(&[START; 5]);
            let answers = vec![None, None, Some(START), Some(wrong), Some(wrong)];
            assert_eq!(clock.correct(&[answers], START), Some(START));
            assert_eq!(clock.now(START), Some(START));
            let too_few = vec![None, None, None, Some(wrong), Some(wrong)];
            assert_eq!(clock.correct(&[too_few], START), None);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn estimate_falls_unless_an_entry_has_it() {
        let clock = clock(&[START + HOUR; 3]);
        clock.correct(&all(&[START; 3]), START);
        assert_eq!(clock.now(START), Some(START));
    }

    #[tokio::test(start_paused = true)]
    async fn jump_of_single_clock_is_followed_after_delay() {
        let clock = clock(&[START]);
        advance(Duration::from_secs(2)).await;
        assert_eq!(clock.correct(&all(&[START + 25 * HOUR]), 0), Some(START + 2000));
        assert_eq!(clock.now(0), Some(START + 2000));
        // The clock is right again, and later jumps for good.
        assert_eq!(clock.correct(&all(&[START + 2000]), 0), Some(START + 2000));
        clock.correct(&all(&[START + HOUR]), 0);
        advance(JUMP_IGNORED_FOR).await;
        assert_eq!(clock.correct(&all(&[START + 2 * HOUR]), 0), Some(START + 2 * HOUR));
        assert_eq!(clock.now(0), Some(START + 2 * HOUR));
    }

    #[tokio::test(start_paused = true)]
    async fn log_time_decides_between_two_clocks() {
        let clock = clock(&[START, START]);
        for wrong in [START + HOUR, START - HOUR] {
            assert_eq!(clock.correct(&all(&[START, wrong]), 0), Some(START));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn log_time_slows_down_while_ahead() {
        let clock = clock(&[START; 3]);
        let ahead = START + HOUR;
        assert_eq!(clock.now(ahead), Some(ahead));
        clock.correct(&all(&[START; 3]), ahead);
        advance(Duration::from_secs(1000)).await;
        assert_eq!(clock.now(ahead), Some(ahead + 999_000));
        // Clocks that are ahead of log time are followed at once, for example after the whole
        // cluster was stopped.
        clock.correct(&all(&[START + 9 * HOUR; 3]), ahead);
        assert_eq!(clock.now(ahead), Some(START + 9 * HOUR));
    }
}

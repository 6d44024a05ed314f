//! Log time: the timestamp that the leader puts into each entry.
//!
//! Idempotency keys, reservations and all dates use log time, so it must not depend on a single
//! wall clock. It advances with the node's monotonic clock, and is corrected every few seconds to
//! the median of the members' wall clocks. One wrong clock of three therefore has no effect,
//! whether it is off by a minute or by twenty years.
//!
//! If only one or two clocks are known, the current log time counts as a further clock for
//! [`JUMP_IGNORED_FOR`]: a clock that jumps for a short time is outvoted, and one that was
//! corrected is followed after that time. After a start there is no current log time, so the clocks
//! decide alone.
//!
//! Log time never falls. While it is ahead of the clocks, it advances more slowly: see
//! [`SLOWDOWN`].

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
    types::TypeConfig,
};

/// How long one or two clocks must differ from log time before it follows them.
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
    /// Log time at `since`.
    base_ms: u64,
    since: I,
    /// Whether log time is ahead of the clocks.
    ahead: bool,
    /// When log time began to outvote one or two clocks.
    outvoted: Option<I>,
}

impl<E: Environment> LogClock<E> {
    pub(super) fn new() -> Self {
        let since = TypeConfig::<E>::now();
        let running = Running { base_ms: 0, since, ahead: false, outvoted: None };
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
        let now = TypeConfig::<E>::now();
        let elapsed = millis(now - running.since);
        let lost = if running.ahead { elapsed / SLOWDOWN } else { 0 };
        let log_time = running.base_ms.saturating_add(elapsed - lost);
        if applied_ms <= log_time {
            return log_time;
        }
        // Continue from the newest entry. Otherwise log time would stand still until this clock
        // reaches it, and timeouts would take too long.
        (running.base_ms, running.since) = (applied_ms, now);
        applied_ms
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

    /// Corrects log time by the current readings of the members' clocks. Returns the agreed time:
    /// their median, or that of the clocks and log time.
    pub(super) fn correct(&self, mut clocks_ms: Vec<u64>, applied_ms: u64) -> Option<u64> {
        let mut running = self.running();
        let now = TypeConfig::<E>::now();
        let log_time = self.advance(&mut running, applied_ms);
        clocks_ms.sort_unstable();
        let mut agreed = median(&clocks_ms)?;
        if clocks_ms.len() < 3
            && self.set.load(Ordering::Acquire)
            && agreed.abs_diff(log_time) > TOLERANCE_MS
        {
            let since = *running.outvoted.get_or_insert(now);
            if now - since < JUMP_IGNORED_FOR {
                clocks_ms.push(log_time);
                clocks_ms.sort_unstable();
                agreed = median(&clocks_ms)?;
            }
        } else {
            running.outvoted = None;
        }
        running.ahead = agreed.saturating_add(TOLERANCE_MS) < log_time;
        (running.base_ms, running.since) = (log_time.max(agreed), now);
        drop(running);
        if !self.set.swap(true, Ordering::AcqRel) {
            self.changed.notify_waiters();
        }
        Some(agreed)
    }
}

/// The median of sorted clocks; of an even number the lower one, because log time cannot be set
/// back.
fn median(clocks_ms: &[u64]) -> Option<u64> {
    clocks_ms.get(clocks_ms.len().checked_sub(1)? / 2).copied()
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;
    use crate::environment::Tokio;

    const START: u64 = 1_000_000_000;
    const HOUR: u64 = 3_600_000;

    fn clock(clocks: &[u64]) -> LogClock<Tokio> {
        let clock = LogClock::new();
        assert_eq!(clock.now(0), None);
        clock.correct(clocks.to_vec(), 0);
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
    async fn jump_of_single_clock_is_followed_after_delay() {
        let clock = clock(&[START]);
        advance(Duration::from_secs(2)).await;
        assert_eq!(clock.correct(vec![START + 25 * HOUR], 0), Some(START + 2000));
        assert_eq!(clock.now(0), Some(START + 2000));
        // The clock is right again, and later jumps for good.
        assert_eq!(clock.correct(vec![START + 2000], 0), Some(START + 2000));
        clock.correct(vec![START + HOUR], 0);
        advance(JUMP_IGNORED_FOR).await;
        assert_eq!(clock.correct(vec![START + 2 * HOUR], 0), Some(START + 2 * HOUR));
        assert_eq!(clock.now(0), Some(START + 2 * HOUR));
    }

    #[tokio::test(start_paused = true)]
    async fn log_time_decides_between_two_clocks() {
        let clock = clock(&[START, START]);
        for wrong in [START + HOUR, START - HOUR] {
            assert_eq!(clock.correct(vec![START, wrong], 0), Some(START));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn log_time_slows_down_while_ahead() {
        let clock = clock(&[START; 3]);
        let ahead = START + HOUR;
        assert_eq!(clock.now(ahead), Some(ahead));
        clock.correct(vec![START; 3], ahead);
        advance(Duration::from_secs(1000)).await;
        assert_eq!(clock.now(ahead), Some(ahead + 999_000));
        // Clocks that are ahead of log time are followed at once, for example after the whole
        // cluster was stopped.
        clock.correct(vec![START + 9 * HOUR; 3], ahead);
        assert_eq!(clock.now(ahead), Some(START + 9 * HOUR));
    }
}

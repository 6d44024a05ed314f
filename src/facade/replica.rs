//! The health of one member, as this facade observes it: a circuit breaker.
//!
//! Health is passive here: it follows from the results of requests. The cluster's own opinion of a
//! member is in [`crate::view`]; a replica is used when both agree.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{
    frame_client::FrameClient,
    upstream::{Failure, InFlight},
};

/// How long a replica must be healthy before its earlier failures no longer count.
const FAILURES_RESET_AFTER: Duration = Duration::from_secs(10);

/// Log lines that are written at most once a minute for each cause.
pub(super) type Repeats = pygmy_base::log_throttle::LogThrottle;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Health {
    /// No known failure since this time.
    Healthy(Instant),
    /// Not used until a health check succeeds.
    Suspect,
    /// Not used until a health check succeeds; the next one is due at this time.
    Unavailable(Instant),
}

#[derive(Debug)]
struct HealthRecord {
    health: Health,
    /// Failures since it was last healthy for [`FAILURES_RESET_AFTER`].
    failures: u32,
    is_checking: bool,
    /// Whether the last log line about it says that it is unavailable.
    is_logged_unavailable: bool,
}

/// The REST interface of a member.
#[derive(Debug)]
pub(super) struct Replica {
    /// `host:port`.
    pub(super) address: String,
    /// The connection for frames.
    pub(super) frames: FrameClient,
    in_flight: Arc<AtomicUsize>,
    is_silent: AtomicBool,
    record: Mutex<HealthRecord>,
}

impl Replica {
    pub(super) fn new(address: &str) -> Arc<Self> {
        Arc::new(Self {
            address: address.to_owned(),
            frames: FrameClient::new(address),
            in_flight: Arc::default(),
            is_silent: AtomicBool::new(false),
            record: Mutex::new(HealthRecord {
                health: Health::Healthy(Instant::now()),
                failures: 0,
                is_checking: false,
                is_logged_unavailable: false,
            }),
        })
    }

    /// Whether it is neither suspect nor unavailable.
    pub(super) fn is_healthy(&self) -> bool {
        matches!(self.record.lock().health, Health::Healthy(_))
    }

    /// Whether it is known to fail, and not merely suspect.
    pub(super) fn is_unavailable(&self) -> bool {
        matches!(self.record.lock().health, Health::Unavailable(_))
    }

    /// Whether its last poll got no reply. A drained member is unavailable, and not silent.
    pub(super) fn is_silent(&self) -> bool {
        self.is_silent.load(Ordering::Relaxed)
    }

    pub(super) fn set_silent(&self, is_silent: bool) {
        self.is_silent.store(is_silent, Ordering::Relaxed);
    }

    /// The number of requests in flight.
    pub(super) fn in_flight(&self) -> usize {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// Counts a request as in flight until the returned value is dropped.
    pub(super) fn start_request(&self) -> InFlight {
        InFlight::new(&self.in_flight)
    }

    /// Notes a reply, which clears a suspicion. An unavailable replica needs a health check: the
    /// reply may belong to a request from before the failure.
    pub(super) fn note_success(&self) {
        let mut record = self.record.lock();
        if record.health == Health::Suspect {
            record.health = Health::Healthy(Instant::now());
        }
    }

    /// Notes a failure that the replica itself may have caused. Returns whether that is news.
    pub(super) fn note_failure(&self, failure: Failure, backoff: Backoff) -> bool {
        let mut record = self.record.lock();
        let before = record.health;
        match (failure, record.health) {
            (Failure::Ambiguous, Health::Healthy(_)) => record.health = Health::Suspect,
            (Failure::Ambiguous, Health::Suspect | Health::Unavailable(_)) => {}
            // Many requests fail together. Only the first one counts, or one fault would raise the
            // back-off as many do.
            (Failure::Unavailable, Health::Unavailable(_)) => {}
            (Failure::Unavailable, Health::Healthy(_) | Health::Suspect) => {
                Self::set_unavailable(&mut record, backoff);
            }
        }
        record.health != before
    }

    /// Whether a health check is due. If so, the caller runs it and reports its result.
    pub(super) fn start_check(&self) -> bool {
        let mut record = self.record.lock();
        let due = match record.health {
            Health::Healthy(_) => false,
            Health::Suspect => true,
            Health::Unavailable(at) => at <= Instant::now(),
        };
        let start = due && !record.is_checking;
        record.is_checking |= start;
        start
    }

    /// When the next health check is due, if one is.
    pub(super) fn next_check_at(&self) -> Option<Instant> {
        let record = self.record.lock();
        match record.health {
            Health::Healthy(_) => None,
            _ if record.is_checking => None,
            Health::Suspect => Some(Instant::now()),
            Health::Unavailable(at) => Some(at),
        }
    }

    /// The health check found it ready.
    pub(super) fn check_succeeded(&self) {
        let mut record = self.record.lock();
        record.is_checking = false;
        if matches!(record.health, Health::Healthy(_)) {
            return;
        }
        record.health = Health::Healthy(Instant::now());
    }

    /// The health check failed.
    pub(super) fn check_failed(&self, backoff: Backoff) {
        let mut record = self.record.lock();
        record.is_checking = false;
        Self::set_unavailable(&mut record, backoff);
    }

    fn set_unavailable(record: &mut HealthRecord, backoff: Backoff) {
        if let Health::Healthy(since) = record.health
            && since.elapsed() > FAILURES_RESET_AFTER
        {
            record.failures = 0;
        }
        record.failures = record.failures.saturating_add(1);
        record.health = Health::Unavailable(Instant::now() + backoff.pause(record.failures));
    }

    /// Logs whether it is unavailable, if the last line about it says otherwise.
    pub(super) fn log_health(&self, repeats: &Repeats) {
        let address = &self.address;
        match self.unlogged_health(repeats) {
            None => {}
            Some(Health::Unavailable(_)) => tracing::warn!(address, "replica marked unhealthy"),
            Some(_) => tracing::info!(address, "replica healthy again"),
        }
    }

    /// Its health, if a log line about it is due. For a replica that flaps there is one line of
    /// each kind a minute, and the last one is true.
    fn unlogged_health(&self, repeats: &Repeats) -> Option<Health> {
        let mut record = self.record.lock();
        let is_unavailable = matches!(record.health, Health::Unavailable(_));
        if is_unavailable == record.is_logged_unavailable {
            return None;
        }
        repeats.due(&format!("{} {is_unavailable}", self.address))?;
        record.is_logged_unavailable = is_unavailable;
        Some(record.health)
    }
}

/// Exponential back-off. Its jitter keeps many callers from retrying at the same time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Backoff {
    pub(super) min: Duration,
    pub(super) max: Duration,
}

impl Backoff {
    /// The pause before a retry, counted from 1: between half and all of `min * 2^(retry-1)`, and
    /// at most `max`.
    pub(super) fn pause(self, retry: u32) -> Duration {
        let doublings = retry.saturating_sub(1).min(16);
        let full = self.min.saturating_mul(2_u32.pow(doublings)).min(self.max);
        full.mul_f64(rand::random_range(0.5..=1.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff =
        Backoff { min: Duration::from_millis(100), max: Duration::from_secs(1) };

    #[tokio::test(start_paused = true)]
    async fn unavailable_replica_is_checked_with_exponential_backoff() {
        let replica = Replica::new("a:1");
        assert!(!replica.start_check());
        replica.note_failure(Failure::Unavailable, BACKOFF);
        assert!(replica.is_unavailable() && !replica.start_check());
        let mut pauses = Vec::new();
        for _ in 0..8 {
            let at = replica.next_check_at().unwrap();
            pauses.push(at - Instant::now());
            tokio::time::advance(at - Instant::now()).await;
            assert!(replica.start_check());
            assert!(!replica.start_check(), "one check at a time");
            replica.check_failed(BACKOFF);
        }
        assert!(pauses[3] > 2 * pauses[0], "{pauses:?}");
        assert!(pauses.iter().all(|pause| *pause <= BACKOFF.max), "{pauses:?}");
        replica.check_succeeded();
        assert!(replica.is_healthy() && replica.next_check_at().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn timeout_makes_replica_suspect_until_check_fails() {
        let replica = Replica::new("a:1");
        replica.note_failure(Failure::Ambiguous, BACKOFF);
        assert!(!replica.is_healthy() && !replica.is_unavailable());
        assert!(replica.start_check());
        replica.check_failed(BACKOFF);
        assert!(replica.is_unavailable());
    }

    #[tokio::test(start_paused = true)]
    async fn concurrent_failures_count_once_and_expire() {
        let replica = Replica::new("a:1");
        for _ in 0..50 {
            replica.note_failure(Failure::Unavailable, BACKOFF);
        }
        assert!(replica.next_check_at().unwrap() - Instant::now() <= BACKOFF.min);
        replica.check_succeeded();
        replica.note_failure(Failure::Unavailable, BACKOFF);
        assert_eq!(replica.record.lock().failures, 2);
        replica.check_succeeded();
        tokio::time::advance(FAILURES_RESET_AFTER * 2).await;
        replica.note_failure(Failure::Unavailable, BACKOFF);
        assert_eq!(replica.record.lock().failures, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn flapping_replica_is_logged_once_a_minute() {
        let (replica, repeats) = (Replica::new("a:1"), Repeats::default());
        let mut lines = Vec::new();
        let mut log = |replica: &Replica| {
            let health = replica.unlogged_health(&repeats);
            lines.extend(health.map(|health| matches!(health, Health::Unavailable(_))));
        };
        for _ in 0..119 {
            replica.note_failure(Failure::Unavailable, BACKOFF);
            log(&replica);
            replica.check_succeeded();
            log(&replica);
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        replica.note_failure(Failure::Unavailable, BACKOFF);
        for _ in 0..120 {
            log(&replica);
            tokio::time::advance(Duration::from_secs(1)).await;
        }
        assert_eq!(lines, [true, false, true, false, true]);
    }

    #[test]
    fn requests_in_flight_are_counted() {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let _entered = runtime.enter();
        let replica = Replica::new("a:1");
        let (one, two) = (replica.start_request(), replica.start_request());
        assert_eq!(replica.in_flight(), 2);
        drop((one, two));
        assert_eq!(replica.in_flight(), 0);
    }
}

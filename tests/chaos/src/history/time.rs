//! The clock of a run, and times on it.

use std::{fmt, time::Instant};

/// Milliseconds since the Unix epoch, in log time or on a wall clock.
pub type LogTimeMs = i64;

/// Nanoseconds since the start of the run, on the monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Moment(pub u64);

impl Moment {
    /// Later than every other moment.
    pub const NEVER: Self = Self(u64::MAX);

    /// The time since `earlier` in milliseconds; 0 if `earlier` is later.
    pub fn millis_since(self, earlier: Self) -> f64 {
        self.0.saturating_sub(earlier.0) as f64 / 1e6
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:.4} s", self.0 as f64 / 1e9)
    }
}

/// The clock of a run.
#[derive(Debug, Clone, Copy)]
pub struct Clock {
    started: Instant,
    started_ms: LogTimeMs,
}

impl Clock {
    /// A clock that starts now.
    pub fn start() -> Self {
        Self { started: Instant::now(), started_ms: jiff::Timestamp::now().as_millisecond() }
    }

    /// The wall clock at the start.
    pub fn started_ms(&self) -> LogTimeMs {
        self.started_ms
    }

    /// The current moment.
    pub fn now(&self) -> Moment {
        let elapsed = u64::try_from(self.started.elapsed().as_nanos());
        Moment(elapsed.expect("2^64 nanoseconds are 584 years"))
    }
}

/// The time of a request, from before it was sent until after its reply was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Span {
    /// Not later than the first byte sent.
    pub start: Moment,
    /// Not earlier than the last byte read.
    pub end: Moment,
}

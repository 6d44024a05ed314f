//! The monotonic clock of a simulated process. It can run faster than the simulated time.

use std::{
    ops::{Add, AddAssign, Sub, SubAssign},
    time::Duration,
};

use openraft_rt::Instant;

use super::monotonic_gain;
use crate::clock;

/// What a monotonic clock shows at the start of a run, so that earlier instants exist.
const UPTIME: Duration = Duration::from_secs(365 * 24 * 3600);

/// The simulated time, plus what the clock of the current scope has gained on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LocalInstant(Duration);

impl Instant for LocalInstant {
    fn now() -> Self {
        Self(UPTIME + clock::now() + monotonic_gain())
    }

    fn checked_add(&self, duration: Duration) -> Option<Self> {
        self.0.checked_add(duration).map(Self)
    }

    fn checked_sub(&self, duration: Duration) -> Option<Self> {
        self.0.checked_sub(duration).map(Self)
    }
}

impl Add<Duration> for LocalInstant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub<Duration> for LocalInstant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - duration)
    }
}

impl Sub for LocalInstant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.0.saturating_sub(earlier.0)
    }
}

impl AddAssign<Duration> for LocalInstant {
    fn add_assign(&mut self, duration: Duration) {
        *self = *self + duration;
    }
}

impl SubAssign<Duration> for LocalInstant {
    fn sub_assign(&mut self, duration: Duration) {
        *self = *self - duration;
    }
}

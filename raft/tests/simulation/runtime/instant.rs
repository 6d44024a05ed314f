//! The monotonic clock of a simulated process. It can run faster than the simulated time.

use std::{
    ops::{Add, AddAssign, Sub, SubAssign},
    time::Duration,
};

use openraft_rt::{AsyncRuntime, Instant};
use openraft_rt_sim::SimRuntime;

use super::monotonic_gain;

type SimInstant = <SimRuntime as AsyncRuntime>::Instant;

/// The simulated time, plus what the clock of the current scope has gained on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LocalInstant(SimInstant);

impl Instant for LocalInstant {
    fn now() -> Self {
        Self(SimInstant::now() + monotonic_gain())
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
        self.0.saturating_duration_since(earlier.0)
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

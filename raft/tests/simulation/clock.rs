//! The simulated time, which is tokio's paused clock in slow motion.

use std::{cell::Cell, time::Duration};

use tokio::time::Instant;

/// How much faster tokio's clock runs. Its timers count milliseconds, and the delays of disks and
/// networks need microseconds.
const TOKIO_SPEED: u32 = 1000;

thread_local! {
    /// tokio's time at the start of this thread's run.
    static START: Cell<Option<Instant>> = const { Cell::new(None) };
}

/// Sets the simulated time to zero. Call it in the runtime, before the run.
pub(crate) fn start() {
    START.set(Some(Instant::now()));
}

/// The simulated time since the start of the run.
pub(crate) fn now() -> Duration {
    START.get().expect("the run has started").elapsed() / TOKIO_SPEED
}

/// How long a simulated duration lasts on tokio's clock.
pub(crate) fn to_tokio_time(duration: Duration) -> Duration {
    duration.saturating_mul(TOKIO_SPEED)
}

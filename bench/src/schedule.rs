//! The schedule of an open loop, and a timer that is precise enough for it.

use std::{
    io,
    os::fd::OwnedFd,
    time::{Duration, Instant},
};

use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use tokio::io::{Interest, unix::AsyncFd};

const NANOS_PER_SECOND: u128 = 1_000_000_000;

/// Operations at equal intervals, the first at once. Slow replies do not move them.
#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    per_second: u32,
}

impl Schedule {
    pub(super) fn new(per_second: u32) -> Self {
        Self { per_second: per_second.max(1) }
    }

    /// The time from the start at which an operation is due. The first has number 0.
    pub(super) fn due(self, number: u64) -> Duration {
        let nanos = u128::from(number) * NANOS_PER_SECOND / u128::from(self.per_second);
        u64::try_from(nanos).map_or(Duration::MAX, Duration::from_nanos)
    }

    /// The number of operations that are due after this time.
    pub(super) fn count(self, elapsed: Duration) -> u64 {
        let mut count = elapsed.as_nanos() * u128::from(self.per_second) / NANOS_PER_SECOND + 1;
        // `due` rounds down, so that one more may be due.
        while u64::try_from(count).is_ok_and(|next| self.due(next) <= elapsed) {
            count += 1;
        }
        u64::try_from(count).unwrap_or(u64::MAX)
    }
}

/// A timer with a precision of some microseconds. The runtime's timer rounds up to milliseconds,
/// which every latency would include.
#[derive(Debug)]
pub(super) struct Timer {
    timer: AsyncFd<OwnedFd>,
}

impl Timer {
    #[expect(
        deprecated,
        reason = "it is unsound for descriptors that other code may close; this one is owned"
    )]
    pub(super) fn new() -> io::Result<Self> {
        let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
        let timer = timerfd_create(TimerfdClockId::Monotonic, flags)?;
        Ok(Self { timer: AsyncFd::with_interest(timer, Interest::READABLE)? })
    }

    /// Waits until a time. Only one task may wait.
    pub(super) async fn until(&self, at: Instant) -> io::Result<()> {
        let left = at.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Ok(());
        }
        let once = Itimerspec {
            it_interval: Timespec { tv_sec: 0, tv_nsec: 0 },
            it_value: Timespec {
                tv_sec: i64::try_from(left.as_secs()).unwrap_or(i64::MAX),
                tv_nsec: left.subsec_nanos().into(),
            },
        };
        timerfd_settime(&self.timer, TimerfdTimerFlags::empty(), &once)?;
        loop {
            let mut guard = self.timer.readable().await?;
            let mut fired = [0; 8];
            let read = guard.try_io(|timer| {
                rustix::io::read(timer.get_ref(), &mut fired).map_err(io::Error::from)
            });
            // An error means a wake-up before the timer fired.
            if let Ok(read) = read {
                return read.map(|_| ());
            }
        }
    }
}

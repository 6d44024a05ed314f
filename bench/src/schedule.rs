//! The schedule of an open loop.

use std::time::Duration;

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

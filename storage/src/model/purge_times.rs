//! When erased data is due to leave the files of the members.

use serde::{Deserialize, Serialize};

use super::LogTimeMs;

/// A purge waits this long, so that it serves all parts of an erasure, and a list of customers.
const SETTLE_MS: u64 = 30_000;
/// A purge rewrites all files, so the store starts at most one in this time.
const INTERVAL_MS: u64 = 3_600_000;

/// The log times that decide the next purge.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PurgeTimes {
    /// The first erasure after the newest purge.
    erased_ms: Option<LogTimeMs>,
    /// The start of the newest purge.
    purged_ms: Option<LogTimeMs>,
}

impl PurgeTimes {
    pub(crate) fn note_erasure(&mut self, now_ms: LogTimeMs) {
        self.erased_ms.get_or_insert(now_ms);
    }

    pub(crate) fn note_purge(&mut self, now_ms: LogTimeMs) {
        *self = Self { erased_ms: None, purged_ms: Some(now_ms) };
    }

    pub(crate) fn has_waiting_erasure(self) -> bool {
        self.erased_ms.is_some()
    }

    /// A time far in the future counts as past, so that a wrong clock prevents no purge.
    pub(crate) fn is_due(self, now_ms: LogTimeMs) -> bool {
        self.erased_ms.is_some_and(|ms| ms.abs_diff(now_ms) >= SETTLE_MS)
            && self.purged_ms.is_none_or(|ms| ms.abs_diff(now_ms) >= INTERVAL_MS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn erasure_is_purged_at_most_hourly() {
        let mut times = PurgeTimes::default();
        assert!(!times.is_due(INTERVAL_MS));
        times.note_erasure(0);
        times.note_erasure(SETTLE_MS - 1);
        assert!(!times.is_due(SETTLE_MS - 1) && times.is_due(SETTLE_MS));
        times.note_purge(SETTLE_MS);
        assert!(!times.is_due(2 * INTERVAL_MS));
        times.note_erasure(2 * SETTLE_MS);
        assert!(!times.is_due(INTERVAL_MS) && times.is_due(SETTLE_MS + INTERVAL_MS));
    }
}

//! Limits repeated log lines: one a minute for each cause, with the number of suppressed lines.

use std::{
    collections::BTreeMap,
    ops::Sub,
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

/// The shortest time between two lines for one cause.
const INTERVAL: Duration = Duration::from_secs(60);
/// The most causes that are tracked. Peers can influence their text, so the number needs a bound.
const CAUSES_MAX: usize = 64;

/// When each cause was last logged.
pub struct LogThrottle<I = Instant>(Mutex<BTreeMap<String, Cause<I>>>);

struct Cause<I> {
    logged_at: I,
    /// Lines suppressed since then.
    suppressed: u64,
}

impl<I> Default for LogThrottle<I> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl LogThrottle {
    /// Whether a line is due for a cause, and if so, how many were suppressed before it.
    pub fn due(&self, cause: &str) -> Option<u64> {
        self.due_at(cause, Instant::now())
    }
}

impl<I: Copy + Sub<Output = Duration>> LogThrottle<I> {
    /// Like [`due`](LogThrottle::due), by any clock.
    pub fn due_at(&self, cause: &str, now: I) -> Option<u64> {
        let mut causes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = causes.get_mut(cause) {
            if now - known.logged_at < INTERVAL {
                known.suppressed += 1;
                return None;
            }
            known.logged_at = now;
            return Some(std::mem::take(&mut known.suppressed));
        }
        if causes.len() >= CAUSES_MAX {
            causes.retain(|_, known| now - known.logged_at < INTERVAL);
        }
        if causes.len() >= CAUSES_MAX {
            return None;
        }
        causes.insert(cause.to_owned(), Cause { logged_at: now, suppressed: 0 });
        Some(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn cause_is_logged_once_a_minute() {
        let throttle = LogThrottle::default();
        assert_eq!(throttle.due("one"), Some(0));
        for _ in 0..1000 {
            assert_eq!(throttle.due("one"), None);
        }
        assert_eq!(throttle.due("two"), Some(0));
        tokio::time::advance(INTERVAL).await;
        assert_eq!(throttle.due("one"), Some(1000));
        assert_eq!(throttle.due("one"), None);
    }

    #[tokio::test(start_paused = true)]
    async fn causes_are_bounded() {
        let throttle = LogThrottle::default();
        let logged =
            || (0..1000).filter(|cause| throttle.due(&cause.to_string()).is_some()).count();
        assert_eq!(logged(), CAUSES_MAX);
        assert_eq!(logged(), 0);
        tokio::time::advance(INTERVAL).await;
        assert_eq!(logged(), CAUSES_MAX);
    }
}

//! Warnings that last while their task waits or works, and the pauses between its attempts.

use std::{collections::BTreeMap, time::Duration};

use parking_lot::{Mutex, MutexGuard};
use pygmy_raft::production::Node;

/// Shorter than the time for which the status shows a warning.
const SHOW_INTERVAL: Duration = Duration::from_secs(1);

/// The current warning of each step of a task.
#[derive(Default)]
pub(super) struct Conditions(Mutex<BTreeMap<&'static str, String>>);

impl Conditions {
    fn all(&self) -> MutexGuard<'_, BTreeMap<&'static str, String>> {
        self.0.lock()
    }

    /// Replaces the warning of a step, or ends it.
    pub(super) fn set(&self, step: &'static str, warning: Option<String>) {
        match warning {
            Some(warning) => self.all().insert(step, warning),
            None => self.all().remove(step),
        };
    }

    pub(super) fn has(&self, step: &str) -> bool {
        self.all().contains_key(step)
    }

    pub(super) fn show(&self, node: &Node) {
        self.all().values().for_each(|warning| node.warn(warning.clone()));
    }

    /// Shows the warnings while a condition holds.
    pub(super) async fn show_while(&self, node: &Node, holds: impl Fn() -> bool) {
        while holds() {
            self.show(node);
            tokio::time::sleep(SHOW_INTERVAL).await;
        }
    }
}

/// Exponential back-off, because S3 charges for each request.
pub(super) struct Backoff {
    next: Duration,
    longest: Duration,
}

impl Backoff {
    pub(super) fn up_to(longest: Duration) -> Self {
        Self { next: Duration::from_secs(1), longest }
    }

    pub(super) async fn pause(&mut self) {
        tokio::time::sleep(self.next).await;
        self.next = self.longest.min(self.next * 2);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn pauses_double_up_to_limit() {
        let mut backoff = Backoff::up_to(Duration::from_secs(5));
        for seconds in [1, 2, 4, 5, 5] {
            let start = tokio::time::Instant::now();
            backoff.pause().await;
            assert_eq!(start.elapsed().as_secs(), seconds);
        }
    }
}

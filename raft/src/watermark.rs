//! A position in the log that tasks can wait for.
//!
//! Waiters wake in the order in which they came. tokio's watch channel wakes them in a random
//! order, which would make a simulation unrepeatable.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Notify;

/// A log index with waiters.
#[derive(Debug, Default)]
pub(crate) struct Watermark {
    value: AtomicU64,
    changed: Notify,
}

impl Watermark {
    pub(crate) fn new(value: u64) -> Self {
        Self { value: AtomicU64::new(value), changed: Notify::new() }
    }

    pub(crate) fn get(&self) -> u64 {
        self.value.load(Ordering::Acquire)
    }

    /// Sets the index. It may fall: installing a snapshot replaces the state.
    pub(crate) fn set(&self, value: u64) {
        self.value.store(value, Ordering::Release);
        self.changed.notify_waiters();
    }

    /// Waits until the index is greater than `number`.
    pub(crate) async fn wait_past(&self, number: u64) {
        loop {
            // Created before the check, so that no change between check and wait is missed.
            let changed = self.changed.notified();
            if self.get() > number {
                return;
            }
            changed.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{sync::Arc, time::Duration};

    use super::*;

    #[tokio::test]
    async fn waiters_wake_when_index_is_reached() {
        let watermark = Arc::new(Watermark::new(3));
        watermark.wait_past(2).await;
        let waiting = {
            let watermark = watermark.clone();
            tokio::spawn(async move { watermark.wait_past(5).await })
        };
        for value in 4..=6 {
            tokio::task::yield_now().await;
            watermark.set(value);
        }
        tokio::time::timeout(Duration::from_secs(10), waiting).await.unwrap().unwrap();
    }
}

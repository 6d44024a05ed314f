//! Runs the work of requests on blocking threads, a bounded number at a time.
//!
//! Tokio would start a thread for each of up to 512 requests, each with its stack and its memory.
//! The bounds belong to the process, as its memory does.

use tokio::{sync::Semaphore, task::JoinError};

/// A bound on the threads for one kind of work. Further work waits, in the order of arrival.
pub(super) struct Threads(Semaphore);

/// For work that may wait for the disk.
pub(super) static DISK: Threads = Threads::new(8);
/// For long work in memory, which continues while the disk hangs.
pub(super) static CPU: Threads = Threads::new(4);

impl Threads {
    const fn new(count: usize) -> Self {
        Self(Semaphore::const_new(count))
    }

    /// Errors: the work has panicked, or the runtime is shutting down.
    pub(super) async fn run<T: Send + 'static>(
        &'static self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        // The thread holds the permit, because it outlasts a cancelled request.
        let permit = self.0.acquire().await;
        tokio::task::spawn_blocking(move || {
            let _permit = permit;
            work()
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::{pin::pin, sync::mpsc};

    use futures_util::poll;

    use super::*;

    #[tokio::test]
    async fn cancelled_work_keeps_its_thread() {
        static ONE: Threads = Threads::new(1);
        let (release, released) = mpsc::channel::<()>();
        let mut first = Box::pin(ONE.run(move || released.recv()));
        assert!(poll!(&mut first).is_pending());
        drop(first);
        assert_eq!(ONE.0.available_permits(), 0);
        let mut second = pin!(ONE.run(|| 2));
        assert!(poll!(&mut second).is_pending());
        drop(release);
        assert_eq!(second.await.unwrap(), 2);
    }
}

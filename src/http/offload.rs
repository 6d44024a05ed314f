//! Runs the work of requests on blocking threads, a bounded number at a time.
//!
//! Tokio would start a thread for each of up to 512 requests, each with its stack and its memory.
//! The bounds belong to the process, as its memory does.

use std::sync::OnceLock;

use pygmy_base::task::spawn_blocking_on;
use tokio::{
    runtime::{Builder, Runtime},
    sync::Semaphore,
    task::JoinError,
};

use crate::scheduling;

/// A bound on the threads for one kind of work. Further work waits, in the order of arrival.
pub struct Threads {
    count: usize,
    /// Work waits here and not in the pool, so that a cancelled request leaves none behind.
    permits: Semaphore,
    /// A runtime for its blocking threads only. Permits alone do not bound the threads of a shared
    /// pool: it starts another one whenever work arrives before a finished thread is idle.
    pool: OnceLock<Runtime>,
}

/// For work that may wait for the disk.
pub static DISK: Threads = Threads::new(8);
/// For searches of the history without an index. However many there are, they take one CPU, and no
/// thread from the other reads.
pub static SCAN: Threads = Threads::new(1);
/// For the reports of sales, and for their sums.
pub static SALES: Threads = Threads::new(1);
/// For long work in memory, which continues while the disk hangs.
pub static CPU: Threads = Threads::new(4);

impl Threads {
    const fn new(count: usize) -> Self {
        Self { count, permits: Semaphore::const_new(count), pool: OnceLock::new() }
    }

    fn pool(&self) -> &Runtime {
        self.pool.get_or_init(|| {
            let mut builder = Builder::new_current_thread();
            builder.max_blocking_threads(self.count).on_thread_start(scheduling::on_start);
            builder.build().expect("a runtime without drivers needs no resources")
        })
    }

    /// Errors: the work has panicked.
    pub async fn run<T: Send + 'static>(
        &'static self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        // The thread holds the permit, because it outlasts a cancelled request.
        let permit = self.permits.acquire().await;
        spawn_blocking_on(self.pool().handle(), move || {
            let _permit = permit;
            work()
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::HashSet, pin::pin, sync::mpsc, thread};

    use futures_util::{future::join_all, poll};

    use super::*;

    #[tokio::test]
    async fn cancelled_work_keeps_its_thread() {
        static ONE: Threads = Threads::new(1);
        let (release, released) = mpsc::channel::<()>();
        let mut first = Box::pin(ONE.run(move || released.recv()));
        assert!(poll!(&mut first).is_pending());
        drop(first);
        assert_eq!(ONE.permits.available_permits(), 0);
        let mut second = pin!(ONE.run(|| 2));
        assert!(poll!(&mut second).is_pending());
        drop(release);
        assert_eq!(second.await.unwrap(), 2);
    }

    #[tokio::test]
    async fn work_stays_on_its_own_threads() {
        static TWO: Threads = Threads::new(2);
        let (mut threads, mut releases) = (HashSet::new(), Vec::new());
        for _ in 0..8 {
            let work = (0..100).map(|_| TWO.run(|| thread::current().id()));
            threads.extend(join_all(work).await.into_iter().map(Result::unwrap));
            // Other work occupies a blocking thread of the caller's runtime.
            let (release, released) = mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || released.recv());
            releases.push(release);
        }
        assert!(threads.len() <= 2, "{threads:?}");
    }
}

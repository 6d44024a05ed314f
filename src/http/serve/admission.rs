//! Admission control: bounds the requests that start in one pass of the scheduler, so that
//! heartbeats and appends are not starved.
//!
//! Runnable tasks run one after the other. If thousands of connections have a request waiting, a
//! heartbeat or an append would be delayed behind all of them, again at each of its steps, and the
//! followers would elect another leader under the highest load.

use std::{
    future::poll_fn,
    sync::Arc,
    task::{Context, Poll, ready},
};

use futures_util::{FutureExt, future::BoxFuture};
use tokio::sync::{AcquireError, Notify, OwnedSemaphorePermit, Semaphore};

/// The requests that start on one thread in one pass: a few milliseconds of work.
const STARTED_MAX: usize = 64;

/// The permits of one pass.
pub(super) struct Admission {
    permits: Arc<Semaphore>,
    count: usize,
    low: Notify,
}

impl Admission {
    /// Admission control for the threads of the current runtime.
    pub(super) fn new() -> Arc<Self> {
        let threads = tokio::runtime::Handle::current().metrics().num_workers();
        let count = threads * STARTED_MAX;
        let permits = Arc::new(Semaphore::new(count));
        Arc::new(Self { permits, count, low: Notify::new() })
    }

    /// Restores the permits each time that all other runnable tasks have run. Never returns.
    pub(super) async fn replenish(&self) {
        loop {
            self.low.notified().await;
            yield_to_all().await;
            // A connection that closed at the moment of its admission has returned its permit.
            let missing = self.count.saturating_sub(self.permits.available_permits());
            self.permits.add_permits(missing);
        }
    }

    /// Admits all requests from now on. Must be called before a stop, which closes idle
    /// connections: one with a waiting request must not look idle.
    pub(super) fn disable(&self) {
        self.permits.close();
    }

    fn consume(&self, permit: OwnedSemaphorePermit) {
        permit.forget();
        if self.permits.available_permits() < self.count / 2 {
            self.low.notify_one();
        }
    }
}

/// Yields to all other runnable tasks, by a wake-up that puts this task at the end of the thread's
/// queue. tokio's `yield_now` resumes a task as soon as the thread has polled for events, which it
/// does every few dozen tasks.
async fn yield_to_all() {
    let mut woken = false;
    poll_fn(|cx| {
        if std::mem::replace(&mut woken, true) {
            return Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// The admission of the next request on a connection.
pub(super) struct RequestAdmission {
    admission: Arc<Admission>,
    waiting: Option<BoxFuture<'static, Result<OwnedSemaphorePermit, AcquireError>>>,
}

impl RequestAdmission {
    pub(super) fn new(admission: Arc<Admission>) -> Self {
        Self { admission, waiting: None }
    }

    /// Ready when a request may start.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let permit = match &mut self.waiting {
            None => match Arc::clone(&self.admission.permits).try_acquire_owned() {
                Ok(permit) => Ok(permit),
                // After `disable` this wait ends at once, too.
                Err(_) => {
                    let waiting = Arc::clone(&self.admission.permits).acquire_owned().boxed();
                    ready!(self.waiting.insert(waiting).poll_unpin(cx))
                }
            },
            Some(waiting) => ready!(waiting.poll_unpin(cx)),
        };
        self.waiting = None;
        // An error means that admission control is disabled.
        if let Ok(permit) = permit {
            self.admission.consume(permit);
        }
        Poll::Ready(())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    #[tokio::test]
    async fn other_tasks_run_between_few_requests() {
        let (admission, started) = (Admission::new(), Arc::new(AtomicUsize::new(0)));
        let replenishing = tokio::spawn({
            let admission = Arc::clone(&admission);
            async move { admission.replenish().await }
        });
        let requests = 20 * STARTED_MAX;
        for _ in 0..requests {
            let mut request = RequestAdmission::new(Arc::clone(&admission));
            let started = Arc::clone(&started);
            tokio::spawn(async move {
                poll_fn(|cx| request.poll(cx)).await;
                started.fetch_add(1, Ordering::Relaxed);
            });
        }
        // A spawned task is in the same queue as the requests; the test itself is not.
        let other = tokio::spawn(async move {
            let mut before = 0;
            while before < requests {
                yield_to_all().await;
                let now = started.load(Ordering::Relaxed);
                assert!(now - before <= 2 * STARTED_MAX, "{} at once", now - before);
                before = now;
            }
        });
        other.await.unwrap();
        replenishing.abort();
    }
}

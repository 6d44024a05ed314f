//! The environment of the replication: a runtime, a place for blocking work, a clock.

use std::{
    fmt,
    future::Future,
    panic::resume_unwind,
    time::{Duration, Instant},
};

use futures_util::future::BoxFuture;
use nix::time::ClockId;
use openraft::AsyncRuntime;

/// The environment of the replication: a runtime, a place for blocking work, a clock.
///
/// It is the only difference between production and simulation. Everything in this crate is generic
/// over it, so that the same log store, state machine and node run in both.
pub trait Environment: fmt::Debug + Send + Sync + 'static {
    /// The runtime of openraft and of this crate's tasks.
    type Runtime: AsyncRuntime;

    /// Runs blocking work, such as disk I/O, off the async threads.
    fn offload<T: Send + 'static>(
        work: impl FnOnce() -> T + Send + 'static,
    ) -> impl Future<Output = T> + Send + 'static;

    /// Like [`offload`](Self::offload), for work on much of the state database. Where the
    /// environment has threads, it gets one that ends with it.
    ///
    /// sled and the allocator keep megabytes of freed memory for each thread until that thread uses
    /// them again. In a pool, each thread would keep its share.
    fn offload_bulk<T: Send + 'static>(
        work: impl FnOnce() -> T + Send + 'static,
    ) -> BoxFuture<'static, T> {
        Box::pin(Self::offload(work))
    }

    /// Runs the log writer on a thread of its own, where the environment has threads.
    ///
    /// The writer does nothing but wait for a disk, and every write waits for the writer. Passing
    /// each write to a thread pool and back would cost more than the rest of its work.
    fn spawn_writer(writer: impl Future<Output = ()> + Send + 'static);

    /// Like [`offload`](Self::offload), within [`spawn_writer`](Self::spawn_writer) only.
    fn blocking_in_writer<T: Send + 'static>(
        work: impl FnOnce() -> T + Send + 'static,
    ) -> impl Future<Output = T> + Send;

    /// Throttles background work, so that requests get CPU and disk. The work calls the returned
    /// function at regular points, within [`offload`](Self::offload).
    fn throttle(throttle: Throttle) -> impl FnMut() + Send + 'static;

    /// The wall clock in milliseconds since the Unix epoch, for log time.
    fn clock_ms() -> u64;

    /// The time since the machine has booted, including its sleep. Without it, log time uses the
    /// monotonic clock of the runtime.
    fn uptime() -> Option<Duration> {
        None
    }

    /// Random bytes, for ids.
    fn random_bytes() -> [u8; 16];
}

/// How long background work pauses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Throttle {
    /// The length of a pause, as a multiple of the work before it.
    pub ratio: u32,
    /// The most time for all pauses together. Pauses shrink as it is used up.
    pub total_max: Duration,
}

impl Throttle {
    /// The length of the next pause.
    fn pause_after(self, work: Duration, paused: Duration) -> Duration {
        let left = self.total_max.saturating_sub(paused);
        let share = left.div_duration_f64(self.total_max);
        work.mul_f64(f64::from(self.ratio) * share).min(PAUSE_MAX).min(left)
    }
}

/// The longest single pause.
const PAUSE_MAX: Duration = Duration::from_millis(200);

/// The production environment: tokio, its blocking threads, the system's clock.
#[derive(Debug, Clone, Copy)]
pub struct Tokio;

impl Environment for Tokio {
    type Runtime = openraft_rt_tokio::TokioRuntime;

    async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        match pygmy_base::task::spawn_blocking(work).await {
            Ok(value) => value,
            Err(error) => match error.try_into_panic() {
                Ok(panic) => resume_unwind(panic),
                // The runtime is shutting down and is about to drop this task too.
                Err(_) => std::future::pending().await,
            },
        }
    }

    fn offload_bulk<T: Send + 'static>(
        work: impl FnOnce() -> T + Send + 'static,
    ) -> BoxFuture<'static, T> {
        // A blocking task waits for the thread, because the runtime waits for that task.
        Box::pin(Self::offload(|| on_own_thread(work)))
    }

    fn spawn_writer(writer: impl Future<Output = ()> + Send + 'static) {
        // A blocking task, because the runtime waits for it when it shuts down. The timers of that
        // runtime panic meanwhile, so the writer has its own.
        drop(tokio::task::spawn_blocking(move || {
            let timers = tokio::runtime::Builder::new_current_thread().enable_time().build();
            timers.expect("a runtime without threads and files cannot fail").block_on(writer);
        }));
    }

    async fn blocking_in_writer<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        work()
    }

    fn throttle(throttle: Throttle) -> impl FnMut() + Send + 'static {
        let (mut working_since, mut paused) = (Instant::now(), Duration::ZERO);
        move || {
            let pause = throttle.pause_after(working_since.elapsed(), paused);
            paused += pause;
            std::thread::sleep(pause);
            working_since = Instant::now();
        }
    }

    fn clock_ms() -> u64 {
        let since_epoch = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
        since_epoch.map_or(0, |d| u64::try_from(d.as_millis()).unwrap_or(u64::MAX))
    }

    fn uptime() -> Option<Duration> {
        ClockId::CLOCK_BOOTTIME.now().ok().map(Duration::from)
    }

    fn random_bytes() -> [u8; 16] {
        rand::random()
    }
}

/// Runs work on a new thread, or on this one if the process can start no more.
fn on_own_thread<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    let (mut work, mut result) = (Some(work), None);
    run_on_own_thread(&mut || result = work.take().map(|work| work()));
    result.expect("it has run once")
}

fn run_on_own_thread(mut run: &mut (dyn FnMut() + Send)) {
    let joined = std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().spawn_scoped(scope, &mut run);
        thread.map(std::thread::ScopedJoinHandle::join)
    });
    joined.map_or_else(|_| run(), |ended| ended.unwrap_or_else(|panic| resume_unwind(panic)))
}

/// A random number that identifies something for a limited time.
pub(crate) fn random_id<E: Environment>() -> u64 {
    let bytes = E::random_bytes();
    bytes.iter().take(8).fold(0, |id, byte| id << 8 | u64::from(*byte))
}

/// Whole milliseconds of a duration.
pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use std::{cell::Cell, sync::Arc};

    use super::*;

    #[tokio::test]
    async fn bulk_work_leaves_nothing_in_threads() {
        thread_local!(static KEPT: Cell<Option<Arc<()>>> = const { Cell::new(None) });
        let memory = Arc::new(());
        let kept = Arc::clone(&memory);
        Tokio::offload_bulk(|| KEPT.set(Some(kept))).await;
        assert_eq!(Arc::strong_count(&memory), 1);
    }

    #[test]
    fn writer_keeps_timers_while_runtime_ends() {
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let (task_alive, task_dropped) = tokio::sync::oneshot::channel::<()>();
        let (progress, steps) = std::sync::mpsc::channel();
        runtime.block_on(async {
            tokio::spawn(async move {
                let _alive = task_alive;
                std::future::pending::<()>().await;
            });
            Tokio::spawn_writer(async move {
                progress.send("began").unwrap();
                task_dropped.await.unwrap_err();
                tokio::time::sleep(Duration::from_millis(200)).await;
                progress.send("ended").unwrap();
            });
        });
        assert_eq!(steps.recv(), Ok("began"));
        drop(runtime);
        assert_eq!(steps.recv(), Ok("ended"));
    }

    #[test]
    fn pauses_shrink_as_their_budget_is_used() {
        let (ms, s) = (Duration::from_millis, Duration::from_secs);
        let unlimited = Throttle { ratio: 8, total_max: Duration::MAX };
        assert_eq!(unlimited.pause_after(ms(10), s(1000)), ms(80));
        assert_eq!(unlimited.pause_after(s(1), s(0)), PAUSE_MAX);
        let bounded = Throttle { ratio: 4, total_max: s(16) };
        let pauses = [0, 8, 16, 20].map(|paused| bounded.pause_after(ms(10), s(paused)));
        assert_eq!(pauses, [40, 20, 0, 0].map(ms));
    }
}

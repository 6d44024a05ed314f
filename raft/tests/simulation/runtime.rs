//! The runtime of the simulation: tokio on one thread, with a paused clock. It runs tasks in the
//! order in which they wake, and moves the clock to the next timer when all of them wait.
//!
//! Each task belongs to a scope. When a node crashes, all tasks of its scope end immediately, like
//! the threads of a killed process.

mod instant;
mod watch;

use std::{
    any::Any,
    cell::RefCell,
    collections::BTreeMap,
    fmt,
    future::Future,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    pin::Pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use openraft_rt::{AsyncRuntime, Instant};
use openraft_rt_tokio::{TokioMpsc, TokioMutex, TokioOneshot};
use pygmy_raft::environment::{Environment, Throttle};
use rand::{RngExt, SeedableRng, rngs::StdRng};
use tokio::{
    task::{JoinError, JoinHandle},
    time::{Sleep, Timeout, error::Elapsed},
};

use self::{instant::LocalInstant, watch::OrderedWatch};
use crate::{
    clock::{self, to_tokio_time},
    trace::{Trace, lock},
};

thread_local! {
    /// The scope of the task that is being polled.
    static CURRENT: RefCell<Option<Arc<Scope>>> = const { RefCell::new(None) };
}

/// A seeded stream of random decisions. Streams are independent, so that a change in one part of
/// the simulation does not change the decisions of the others.
#[derive(Debug)]
pub(crate) struct Chance(Mutex<StdRng>);

impl Chance {
    pub(crate) fn new(seed: u64, stream: &str) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&seed.to_le_bytes()).update(stream.as_bytes());
        Self(Mutex::new(StdRng::from_seed(*hasher.finalize().as_bytes())))
    }

    /// A number of `[from, to)`.
    pub(crate) fn within(&self, from: u64, to: u64) -> u64 {
        lock(&self.0).random_range(from..to.max(from + 1))
    }

    pub(crate) fn index(&self, count: usize) -> usize {
        lock(&self.0).random_range(0..count)
    }

    pub(crate) fn percent(&self, percent: u64) -> bool {
        self.within(0, 100) < percent
    }

    pub(crate) fn millis(&self, from: u64, to: u64) -> Duration {
        Duration::from_micros(self.within(from * 1000, to * 1000))
    }

    fn bytes(&self) -> [u8; 16] {
        lock(&self.0).random()
    }
}

/// The owner of tasks: one process of a node, or the environment of the nodes.
pub(crate) struct Scope {
    name: String,
    alive: AtomicBool,
    tasks: Mutex<BTreeMap<u64, Arc<dyn Abort>>>,
    next_task: AtomicU64,
    /// The offset of its clock, in milliseconds.
    skew_ms: AtomicI64,
    /// What its monotonic clock has gained on the simulated time, in milliseconds.
    gain_ms: AtomicU64,
    /// The longest duration of a disk operation, in milliseconds.
    disk_ms: AtomicU64,
    /// Whether its disk completes no operation.
    hangs: AtomicBool,
    chance: Chance,
    pub(crate) trace: Arc<Trace>,
}

impl Scope {
    pub(crate) fn new(name: String, skew_ms: i64, seed: u64, trace: &Arc<Trace>) -> Arc<Self> {
        let chance = Chance::new(seed, &name);
        let alive = AtomicBool::new(true);
        let (next_task, disk_ms) = (AtomicU64::new(0), AtomicU64::new(3));
        let skew_ms = AtomicI64::new(skew_ms);
        let (tasks, hangs) = (Mutex::default(), AtomicBool::new(false));
        let trace = trace.clone();
        let gain_ms = AtomicU64::new(0);
        Arc::new(Self {
            name,
            alive,
            tasks,
            next_task,
            skew_ms,
            gain_ms,
            disk_ms,
            hangs,
            chance,
            trace,
        })
    }

    pub(crate) fn is_alive(&self) -> bool {
        self.alive.load(Ordering::Relaxed)
    }

    /// Sets the offset of its clock.
    pub(crate) fn set_skew_ms(&self, skew_ms: i64) {
        self.skew_ms.store(skew_ms, Ordering::Relaxed);
    }

    /// Moves its monotonic clock forward. Timers that are running do not notice it.
    pub(crate) fn gain(&self, ms: u64) {
        self.gain_ms.fetch_add(ms, Ordering::Relaxed);
    }

    pub(crate) fn set_disk_ms(&self, longest: u64) {
        self.disk_ms.store(longest, Ordering::Relaxed);
    }

    pub(crate) fn set_hanging(&self, hangs: bool) {
        self.hangs.store(hangs, Ordering::Relaxed);
    }

    /// Aborts all tasks of the scope immediately.
    pub(crate) fn kill(&self) {
        self.alive.store(false, Ordering::Relaxed);
        let tasks = std::mem::take(&mut *lock(&self.tasks));
        for task in tasks.into_values() {
            task.abort();
        }
    }

    /// Spawns a task in the scope.
    pub(crate) fn spawn<F>(self: &Arc<Self>, future: F) -> JoinHandle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        let body = Arc::new(Body(Mutex::new(Some(Box::pin(future)))));
        let number = self.next_task.fetch_add(1, Ordering::Relaxed);
        match self.is_alive() {
            true => drop(lock(&self.tasks).insert(number, body.clone())),
            false => body.abort(),
        }
        tokio::spawn(Task { scope: self.clone(), number, body })
    }
}

impl fmt::Debug for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

trait Abort: Send + Sync {
    fn abort(&self);
}

struct Body<F>(Mutex<Option<Pin<Box<F>>>>);

impl<F: Send> Abort for Body<F> {
    fn abort(&self) {
        // A task that kills its own scope is locked, because it is being polled. `Task::poll` ends
        // it.
        let taken = self.0.try_lock().ok().and_then(|mut slot| slot.take());
        drop(taken);
    }
}

struct Task<F> {
    scope: Arc<Scope>,
    number: u64,
    body: Arc<Body<F>>,
}

impl<F: Future + Send> Future for Task<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        let mut slot = lock(&self.body.0);
        let Some(future) = slot.as_mut().filter(|_| self.scope.is_alive()) else {
            return Poll::Pending;
        };
        let outer = CURRENT.replace(Some(self.scope.clone()));
        let polled = catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx)));
        CURRENT.replace(outer);
        if matches!(polled, Ok(Poll::Pending)) && self.scope.is_alive() {
            return Poll::Pending;
        }
        let ended = slot.take();
        drop(slot);
        drop(ended);
        lock(&self.scope.tasks).remove(&self.number);
        match polled {
            Ok(polled) => polled,
            Err(panic) => {
                let message = panic_message(&*panic);
                self.scope.trace.violation(format!("panic in {}: {message}", self.scope.name));
                resume_unwind(panic)
            }
        }
    }
}

fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default()
}

fn current() -> Arc<Scope> {
    CURRENT.with_borrow(Clone::clone).expect("simulated code runs in a scope")
}

/// What the monotonic clock of the current scope has gained on the simulated time.
fn monotonic_gain() -> Duration {
    let gain_ms =
        CURRENT.with_borrow(|scope| Some(scope.as_ref()?.gain_ms.load(Ordering::Relaxed)));
    Duration::from_millis(gain_ms.unwrap_or(0))
}

/// The time of a correct clock.
pub(crate) fn right_time_ms(trace: &Trace) -> u64 {
    let now = u64::try_from(trace.now().as_millis()).expect("a simulation is short");
    // Starts in 2023, so that a wrong clock can be 20 years behind.
    1_700_000_000_000 + now
}

/// The environment of simulated nodes.
#[derive(Debug)]
pub(crate) struct Sim;

impl Environment for Sim {
    type Runtime = Runtime;

    async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        let scope = current();
        let longest = scope.disk_ms.load(Ordering::Relaxed);
        Runtime::sleep(Duration::from_micros(scope.chance.within(50, longest * 1000))).await;
        while scope.hangs.load(Ordering::Relaxed) {
            Runtime::sleep(Duration::from_millis(50)).await;
        }
        work()
    }

    fn spawn_writer(writer: impl Future<Output = ()> + Send + 'static) {
        drop(Runtime::spawn(writer));
    }

    async fn blocking_in_writer<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
        Self::offload(work).await
    }

    fn throttle(_: Throttle) -> impl FnMut() + Send + 'static {
        || {}
    }

    fn clock_ms() -> u64 {
        let scope = current();
        right_time_ms(&scope.trace).saturating_add_signed(scope.skew_ms.load(Ordering::Relaxed))
    }

    fn random_bytes() -> [u8; 16] {
        current().chance.bytes()
    }
}

/// The runtime of one run. A task belongs to the scope of the task that spawned it.
#[derive(Debug)]
pub(crate) struct Runtime(tokio::runtime::Runtime);

impl AsyncRuntime for Runtime {
    type JoinError = JoinError;
    type JoinHandle<T: Send + 'static> = JoinHandle<T>;
    type Sleep = Sleep;
    type Instant = LocalInstant;
    type TimeoutError = Elapsed;
    type Timeout<R, T: Future<Output = R> + Send> = Timeout<T>;
    type ThreadLocalRng = rand::rngs::StdRng;
    type Mpsc = TokioMpsc;
    type Watch = OrderedWatch;
    type Oneshot = TokioOneshot;
    type Mutex<T: Send + 'static> = TokioMutex<T>;

    fn spawn<T>(future: T) -> Self::JoinHandle<T::Output>
    where
        T: Future + Send + 'static,
        T::Output: Send + 'static,
    {
        current().spawn(future)
    }

    fn sleep(duration: Duration) -> Self::Sleep {
        tokio::time::sleep(to_tokio_time(duration))
    }

    fn sleep_until(deadline: Self::Instant) -> Self::Sleep {
        Self::sleep(deadline - LocalInstant::now())
    }

    fn timeout<R, F: Future<Output = R> + Send>(
        duration: Duration,
        future: F,
    ) -> Self::Timeout<R, F> {
        tokio::time::timeout(to_tokio_time(duration), future)
    }

    fn timeout_at<R, F: Future<Output = R> + Send>(
        deadline: Self::Instant,
        future: F,
    ) -> Self::Timeout<R, F> {
        Self::timeout(deadline - LocalInstant::now(), future)
    }

    fn is_panic(join_error: &Self::JoinError) -> bool {
        join_error.is_panic()
    }

    fn thread_rng() -> Self::ThreadLocalRng {
        rand::SeedableRng::seed_from_u64(current().chance.within(0, u64::MAX))
    }

    fn new(_threads: usize) -> Self {
        let mut builder = tokio::runtime::Builder::new_current_thread();
        Self(builder.enable_time().start_paused(true).build().expect("it needs no resource"))
    }

    fn block_on<F, T>(&mut self, future: F) -> T
    where
        F: Future<Output = T>,
    {
        self.0.block_on(async {
            clock::start();
            future.await
        })
    }
}

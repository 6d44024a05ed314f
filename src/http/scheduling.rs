//! Chooses the scheduling policy of the worker threads: SCHED_BATCH or SCHED_OTHER, see sched(7).
//!
//! Under SCHED_OTHER, the default, a thread that wakes up can preempt the running one. On CPUs that
//! a server shares with its clients, a facade or other members, each request then preempts the
//! thread that is about to send the next requests. Under SCHED_BATCH, the woken thread waits until
//! the running one blocks, and then finds several requests at once.
//!
//! The drawback: it also waits for programs that compute without blocking, a few milliseconds each
//! time. This delays a single request, but does not matter among many. So each thread measures how
//! long it runs and how long it waits for a CPU. If it runs little and waits long, it returns to
//! SCHED_OTHER for some seconds.

use std::time::Duration;

/// Interval at which a thread measures its times and chooses its policy.
const WINDOW: Duration = Duration::from_millis(100);
/// How long a thread stays on SCHED_OTHER after SCHED_BATCH delayed it too much. It returns earlier
/// if it becomes busy.
const OTHER_FOR: Duration = Duration::from_secs(5);

/// Times of a thread since its start, as the kernel reports them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Times {
    /// CPU time.
    ran: Duration,
    /// Time in which the thread was runnable and had no CPU.
    waited: Duration,
}

/// The scheduling policy of a thread.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SchedPolicy {
    /// SCHED_BATCH: a thread that wakes up does not preempt the running one.
    Batch {
        /// The thread became busy and returned from SCHED_OTHER before `OTHER_FOR` was over.
        early: bool,
    },
    /// SCHED_OTHER: a thread that wakes up can preempt the running one.
    Other {
        /// Time until the thread returns to SCHED_BATCH.
        left: Duration,
        /// The thread does not return earlier, even if it becomes busy.
        firm: bool,
    },
}

impl SchedPolicy {
    /// The policy after a window in which the thread ran and waited for these times.
    fn after(self, window: Duration, Times { ran, waited }: Times) -> Self {
        match self {
            // The thread runs little, and waits for a CPU for more than a tenth of the window.
            Self::Batch { early } if ran < window / 8 && waited > (window / 10).max(ran * 2) => {
                Self::Other { left: OTHER_FOR, firm: early }
            }
            Self::Batch { .. } => Self::Batch { early: false },
            Self::Other { firm: false, .. } if ran > window / 5 => Self::Batch { early: true },
            Self::Other { left, firm } if left > window => {
                Self::Other { left: left - window, firm }
            }
            Self::Other { .. } => Self::Batch { early: false },
        }
    }
}

/// Chooses the policy of the current thread. Called each time it parks; the first call sets
/// SCHED_BATCH.
pub fn on_park() {
    linux::choose();
}

/// Sets SCHED_OTHER for a new thread, which inherits the policy of the thread that started it.
pub fn on_start() {
    if linux::HAS_CHOSEN.load(std::sync::atomic::Ordering::Relaxed) {
        linux::reset();
    }
}

mod linux {
    use std::{
        cell::RefCell,
        fs::File,
        io,
        os::unix::fs::FileExt as _,
        sync::atomic::{AtomicBool, Ordering},
        time::{Duration, Instant},
    };

    use rustix::process::getpriority_process;
    use thread_priority::{
        NormalThreadSchedulePolicy as KernelPolicy, ThreadPriority, ThreadPriorityValue,
        ThreadSchedulePolicy, set_thread_priority_and_policy, thread_native_id,
        thread_schedule_policy,
    };

    use super::{SchedPolicy, Times, WINDOW};

    /// The value of `thread_priority` for nice level 0, which it sets together with a policy.
    const NICE_0: u8 = 48;

    /// Whether a thread has chosen its policy. Until then all have the policy of the process.
    pub(super) static HAS_CHOSEN: AtomicBool = AtomicBool::new(false);

    thread_local! {
        static STATE: RefCell<State> = const { RefCell::new(State::New) };
    }

    enum State {
        New,
        Active(Scheduling),
        /// The kernel does not report the times, or does not allow the policy.
        Off,
    }

    /// The scheduling of one thread.
    struct Scheduling {
        /// The thread's `schedstat`.
        file: File,
        policy: SchedPolicy,
        /// The start of the window, and the times at it.
        since: Instant,
        times: Times,
    }

    pub(super) fn reset() {
        // If the kernel refuses SCHED_OTHER, it has also refused SCHED_BATCH.
        let _ = set(KernelPolicy::Other);
    }

    pub(super) fn choose() {
        STATE.with_borrow_mut(|state| {
            let chosen = match state {
                State::New => {
                    HAS_CHOSEN.store(true, Ordering::Relaxed);
                    Scheduling::start().map(|started| *state = State::Active(started))
                }
                State::Active(scheduling) => scheduling.choose(),
                State::Off => Ok(()),
            };
            if let Err(error) = chosen {
                tracing::debug!(
                    target: "pygmy::scheduling",
                    %error,
                    "cannot choose the scheduling policy of a thread"
                );
                *state = State::Off;
                reset();
            }
        });
    }

    impl Scheduling {
        fn start() -> io::Result<Self> {
            let file = File::open("/proc/thread-self/schedstat")?;
            let times = read(&file)?;
            set(KernelPolicy::Batch)?;
            let policy = SchedPolicy::Batch { early: false };
            Ok(Self { file, policy, since: Instant::now(), times })
        }

        fn choose(&mut self) -> io::Result<()> {
            let now = Instant::now();
            let window = now - self.since;
            if window < WINDOW {
                return Ok(());
            }
            let times = read(&self.file)?;
            let in_window = Times {
                ran: times.ran.saturating_sub(self.times.ran),
                waited: times.waited.saturating_sub(self.times.waited),
            };
            let policy = self.policy.after(window, in_window);
            match (self.policy, policy) {
                (SchedPolicy::Batch { .. }, SchedPolicy::Other { .. }) => set(KernelPolicy::Other)?,
                (SchedPolicy::Other { .. }, SchedPolicy::Batch { .. }) => set(KernelPolicy::Batch)?,
                _ => {}
            }
            (self.policy, self.since, self.times) = (policy, now, times);
            Ok(())
        }
    }

    /// Sets the policy of the current thread. Fails if the process was started with another nice
    /// level or policy, because that choice takes precedence.
    fn set(policy: KernelPolicy) -> io::Result<()> {
        let now = thread_schedule_policy().map_err(|error| io::Error::other(error.to_string()))?;
        if !matches!(now, ThreadSchedulePolicy::Normal(KernelPolicy::Other | KernelPolicy::Batch)) {
            return Err(io::Error::other(format!("its policy is {now:?}")));
        }
        let nice = getpriority_process(None)?;
        if nice != 0 {
            return Err(io::Error::other(format!("its nice level is {nice}")));
        }
        let priority = ThreadPriorityValue::try_from(NICE_0).map_err(io::Error::other)?;
        set_thread_priority_and_policy(
            thread_native_id(),
            ThreadPriority::Crossplatform(priority),
            ThreadSchedulePolicy::Normal(policy),
        )
        .map_err(|error| io::Error::other(error.to_string()))
    }

    /// Reads the times of a thread, see proc_pid_schedstat(5).
    fn read(file: &File) -> io::Result<Times> {
        let mut text = [0; 128];
        let length = file.read_at(&mut text, 0)?;
        parse(&text[..length]).ok_or_else(|| io::Error::other("schedstat has another format"))
    }

    /// Parses nanoseconds of CPU time, nanoseconds of waiting, and the number of time slices.
    fn parse(text: &[u8]) -> Option<Times> {
        let mut numbers = str::from_utf8(text).ok()?.split_ascii_whitespace();
        let mut next = || Some(Duration::from_nanos(numbers.next()?.parse().ok()?));
        Some(Times { ran: next()?, waited: next()? })
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        fn policy() -> ThreadSchedulePolicy {
            thread_schedule_policy().unwrap()
        }

        #[test]
        fn parked_thread_gets_batch_and_its_child_does_not() {
            let (nice, initial) = (getpriority_process(None).unwrap(), policy());
            // With another nice level or policy, the threads keep it.
            let is_default = nice == 0
                && matches!(
                    initial,
                    ThreadSchedulePolicy::Normal(KernelPolicy::Other | KernelPolicy::Batch)
                );
            let expected =
                |policy| if is_default { ThreadSchedulePolicy::Normal(policy) } else { initial };
            let (batch, other) = (expected(KernelPolicy::Batch), expected(KernelPolicy::Other));
            let parent = std::thread::spawn(move || {
                choose();
                assert_eq!(policy(), batch);
                assert_eq!(getpriority_process(None).unwrap(), nice);
                let child = std::thread::spawn(|| {
                    reset();
                    policy()
                });
                child.join().unwrap()
            });
            assert_eq!(parent.join().unwrap(), other);
        }

        #[test]
        fn thread_times_are_read() {
            let file = File::open("/proc/thread-self/schedstat").unwrap();
            let before = read(&file).unwrap();
            while read(&file).unwrap().ran == before.ran {
                std::hint::spin_loop();
            }
            let text = b"1500000000 2000 7\n";
            let times =
                Times { ran: Duration::from_millis(1500), waited: Duration::from_micros(2) };
            assert_eq!(parse(text), Some(times));
            assert_eq!([parse(b"1\n"), parse(b"a b c\n"), parse(b"")], [None; 3]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(policy: SchedPolicy, ran: u64, waited: u64) -> SchedPolicy {
        let (ran, waited) = (Duration::from_millis(ran), Duration::from_millis(waited));
        policy.after(WINDOW, Times { ran, waited })
    }

    const BATCH: SchedPolicy = SchedPolicy::Batch { early: false };
    const OTHER: SchedPolicy = SchedPolicy::Other { left: OTHER_FOR, firm: false };

    #[test]
    fn batch_ends_when_idle_thread_waits_long() {
        // Idle; a few requests on an idle machine; many requests on a busy machine.
        for (ran, waited) in [(0, 0), (2, 1), (1, 9), (35, 5), (46, 40), (66, 22), (17, 60)] {
            assert_eq!(after(BATCH, ran, waited), BATCH, "{ran} {waited}");
        }
        // Another program computes, and each wake-up waits for it.
        for (ran, waited) in [(9, 25), (3, 57), (1, 24)] {
            assert_eq!(after(BATCH, ran, waited), OTHER, "{ran} {waited}");
        }
    }

    /// The number of windows until the thread returns to SCHED_BATCH.
    fn windows_until_batch(mut policy: SchedPolicy, ran: u64, waited: u64) -> Option<usize> {
        (1..100).find(|_| {
            policy = after(policy, ran, waited);
            matches!(policy, SchedPolicy::Batch { .. })
        })
    }

    #[test]
    fn batch_returns_after_pause_or_when_busy() {
        assert_eq!(windows_until_batch(OTHER, 15, 28), Some(50));
        assert_eq!(windows_until_batch(OTHER, 44, 37), Some(1));
    }

    #[test]
    fn failed_early_return_is_not_repeated() {
        let early = after(OTHER, 24, 28);
        let firm = after(early, 9, 25);
        assert_eq!(windows_until_batch(firm, 24, 28), Some(50));
        // After a successful window, the next early return is allowed again.
        let kept = after(early, 40, 30);
        assert_eq!(after(kept, 9, 25), OTHER);
    }
}

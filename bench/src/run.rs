//! One run: its clients, its schedule and its end.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    io,
    rc::Rc,
    time::{Duration, Instant},
};

use rustix::time::{ClockId, clock_gettime};
use tokio::{sync::Notify, task::JoinSet};

use crate::{
    mix::{Items, Kind, Mix, Picker},
    outcome::{End, OpenLoop, Outcome, Second},
    schedule::Schedule,
    tally::Tally,
    target::{Fault, Session, Target},
    timer::Timer,
};

/// A target that has not replied for this long is gone. Longer than an election.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// At the end of a run, its length divided by this is enough.
const SILENCE_DIVISOR: u32 = 4;
/// Back-off after a connection failure.
const OUTAGE_PAUSE: Duration = Duration::from_millis(20);
/// The longest time between two checks of the run's progress.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// An operation that is sent this long after it was due counts as late.
const LATE: Duration = Duration::from_millis(1);
/// The shortest time between two checks of the schedule. In a faster schedule several operations
/// become due together, because a wake-up costs as much as sending one.
const STEP_MIN: Duration = Duration::from_micros(100);

/// The parameters of a run.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The operations.
    pub mix: Mix,
    /// The items, which must exist.
    pub items: Items,
    /// Orders in a batch.
    pub batch: usize,
    /// Clients. Each performs one operation at a time.
    pub clients: u32,
    /// The rate of an open loop, in operations per second. Without it the loop is closed.
    pub rate: Option<u32>,
    /// The time before the measurement.
    pub warm_up: Duration,
    /// The measured time.
    pub length: Duration,
    /// The random seed. The same seed gives the same operations.
    pub seed: u64,
}

impl Plan {
    /// Performs one operation of each kind in the plan, so that an unsupported one fails before the
    /// run.
    pub async fn check<T: Target>(&self, target: &T) -> Result<(), (Kind, Fault)> {
        // An additional client, so that no number of an operation repeats.
        let client = self.clients;
        let mut session = target.session(client);
        let mut picker = Picker::new(self.mix, self.items, self.batch, self.seed, client);
        for kind in self.mix.kinds() {
            session.perform(&picker.pick_of(kind)).await.map_err(|fault| (kind, fault))?;
        }
        Ok(())
    }
}

/// Runs a plan. `each_second` gets the results of each second, and `interrupted` ends the run
/// early. Call it inside a `LocalSet`.
///
/// Errors: the system has no timer for an open loop.
pub async fn run<T: Target>(
    target: &T,
    plan: &Plan,
    mut each_second: impl FnMut(Second<'_>),
    interrupted: impl Future<Output = ()>,
) -> io::Result<Outcome> {
    let state = Rc::new(State::new(plan));
    let mut clients = JoinSet::new();
    for client in 0..plan.clients {
        let session = target.session(client);
        let picker = Picker::new(plan.mix, plan.items, plan.batch, plan.seed, client);
        match plan.rate {
            None => clients.spawn_local(closed(Rc::clone(&state), session, picker)),
            Some(_) => clients.spawn_local(open(Rc::clone(&state), session, picker)),
        };
    }
    let mut schedulers = JoinSet::new();
    if plan.rate.is_some() {
        let timer = Timer::new()?;
        schedulers.spawn_local(follow_schedule(Rc::clone(&state), timer));
    }

    let mut interrupted = std::pin::pin!(interrupted);
    let mut cpu_time = CpuTime::default();
    let mut seconds = 0;
    let mut end = loop {
        let now = Instant::now();
        if now >= state.measured_from {
            cpu_time.begin();
        }
        if now >= state.end_of_second(seconds + 1) {
            seconds += 1;
            state.report_second(seconds, &mut each_second);
        }
        if let Some(gone) = state.gone(now, SILENCE_MAX) {
            break gone;
        }
        if now >= state.measured_until.get() {
            let silence = SILENCE_MAX.min(plan.length / SILENCE_DIVISOR);
            break state.gone(now, silence).unwrap_or(End::Complete);
        }
        let next = state.next_check(now, seconds + 1);
        tokio::select! {
            () = &mut interrupted => break End::Interrupted,
            () = tokio::time::sleep_until(next.into()) => {}
        }
    };
    let cpu_time = cpu_time.end();
    state.stop(Instant::now());
    drop(schedulers);
    if end == End::Complete {
        // Operations in flight belong to the results, above all slow ones.
        let drained = async { while clients.join_next().await.is_some() {} };
        tokio::select! {
            () = &mut interrupted => end = End::Interrupted,
            () = drained => {}
        }
    }
    drop(clients);
    Ok(state.outcome(end, cpu_time))
}

/// A client of a closed loop.
async fn closed(state: Rc<State>, mut session: impl Session, mut picker: Picker) {
    let mut begun = Instant::now();
    while state.is_running(begun) {
        let operation = picker.pick();
        state.begin(begun);
        let result = session.perform(&operation).await;
        let ended = Instant::now();
        begun = match state.end(operation.kind, (begun, begun), ended, result) {
            Health::Available => ended,
            Health::Outage => {
                tokio::time::sleep(OUTAGE_PAUSE).await;
                Instant::now()
            }
        };
    }
}

/// A client of an open loop.
async fn open(state: Rc<State>, mut session: impl Session, mut picker: Picker) {
    loop {
        let now = Instant::now();
        if !state.is_running(now) {
            return;
        }
        let Some(due) = state.take(now) else {
            state.wake.notified().await;
            continue;
        };
        let operation = picker.pick();
        state.begin(now);
        let result = session.perform(&operation).await;
        if state.end(operation.kind, (due, now), Instant::now(), result) == Health::Outage {
            tokio::time::sleep(OUTAGE_PAUSE).await;
        }
    }
}

/// Counts the due operations of an open loop, and wakes a client for each.
async fn follow_schedule(state: Rc<State>, timer: Timer) {
    let Some(schedule) = state.schedule else { return };
    loop {
        let elapsed = state.began.elapsed();
        let due = schedule.count(elapsed);
        let new = due - state.due.replace(due);
        for _ in 0..new.min(state.clients.into()) {
            state.wake.notify_one();
        }
        let next = schedule.due(due).max(elapsed + STEP_MIN);
        if timer.until(state.began + next).await.is_err() {
            // The runtime's timer is less precise, and does not fail.
            tokio::time::sleep_until((state.began + next).into()).await;
        }
    }
}

/// Whether the target is available after an operation. If not, the client pauses.
#[derive(Debug, PartialEq, Eq)]
enum Health {
    Available,
    Outage,
}

/// The state that all clients share.
struct State {
    began: Instant,
    measured_from: Instant,
    measured_until: Cell<Instant>,
    batch: usize,
    clients: u32,
    kinds: RefCell<BTreeMap<Kind, Tally>>,
    /// The results of the present second.
    second: RefCell<Tally>,
    // To detect that the target is gone.
    in_flight: Cell<u32>,
    /// The time since which `in_flight` is above 0.
    busy_since: Cell<Instant>,
    /// The last successful reply or refusal.
    replied: Cell<Instant>,
    /// The last failure of the whole target.
    outage: RefCell<Option<(Instant, Fault)>>,
    // The open loop: `due` operations became due, and clients took `sent` of them.
    rate: Option<u32>,
    schedule: Option<Schedule>,
    due: Cell<u64>,
    sent: Cell<u64>,
    late: Cell<u64>,
    backlog_max: Cell<u64>,
    wake: Notify,
}

impl State {
    fn new(plan: &Plan) -> Self {
        let began = Instant::now();
        let measured_from = began + plan.warm_up;
        Self {
            began,
            measured_from,
            measured_until: Cell::new(measured_from + plan.length),
            batch: plan.batch,
            clients: plan.clients,
            kinds: RefCell::new(
                plan.mix.kinds().into_iter().map(|kind| (kind, Tally::default())).collect(),
            ),
            second: RefCell::default(),
            in_flight: Cell::new(0),
            busy_since: Cell::new(began),
            replied: Cell::new(began),
            outage: RefCell::default(),
            rate: plan.rate,
            schedule: plan.rate.map(Schedule::new),
            due: Cell::new(0),
            sent: Cell::new(0),
            late: Cell::new(0),
            backlog_max: Cell::new(0),
            wake: Notify::new(),
        }
    }

    fn is_running(&self, now: Instant) -> bool {
        now < self.measured_until.get()
    }

    fn is_measured(&self, at: Instant) -> bool {
        (self.measured_from..self.measured_until.get()).contains(&at)
    }

    /// Records that an operation begins.
    fn begin(&self, now: Instant) {
        if self.in_flight.replace(self.in_flight.get() + 1) == 0 {
            self.busy_since.set(now);
        }
    }

    /// Records the result of an operation, whose latency counts from `since`. It was sent at
    /// `sent`.
    fn end(
        &self,
        kind: Kind,
        (since, sent): (Instant, Instant),
        ended: Instant,
        result: Result<(), Fault>,
    ) -> Health {
        self.in_flight.set(self.in_flight.get() - 1);
        let (began_within, ended_within) = (self.is_measured(since), self.is_measured(ended));
        let mut kinds = self.kinds.borrow_mut();
        let tally = kinds.entry(kind).or_default();
        let fault = match result {
            Ok(()) => {
                self.replied.set(ended);
                let latency = ended.saturating_duration_since(since);
                if began_within || ended_within {
                    tally.latency(latency);
                }
                if ended_within {
                    tally.finish();
                    let mut second = self.second.borrow_mut();
                    second.latency(latency);
                    second.finish();
                }
                return Health::Available;
            }
            Err(fault) => fault,
        };
        let took = ended.saturating_duration_since(sent);
        if began_within || ended_within {
            tally.fail(fault.code.clone(), took);
        }
        if ended_within {
            self.second.borrow_mut().fail(fault.code.clone(), took);
        }
        if fault.is_outage {
            *self.outage.borrow_mut() = Some((ended, fault));
            Health::Outage
        } else {
            self.replied.set(ended);
            Health::Available
        }
    }

    /// Takes the next due operation, and returns the time at which it was due.
    fn take(&self, now: Instant) -> Option<Instant> {
        let (number, due) = (self.sent.get(), self.due.get());
        if number >= due {
            return None;
        }
        self.sent.set(number + 1);
        let at = self.began + self.schedule?.due(number);
        if self.is_measured(at) {
            if now.saturating_duration_since(at) > LATE {
                self.late.set(self.late.get() + 1);
            }
            self.backlog_max.set(self.backlog_max.get().max(due - number - 1));
        }
        Some(at)
    }

    fn backlog(&self) -> Option<u64> {
        self.schedule.map(|_| self.due.get() - self.sent.get())
    }

    fn end_of_second(&self, number: u64) -> Instant {
        (self.measured_from + Duration::from_secs(number)).min(self.measured_until.get())
    }

    /// The time of the next check of the run's progress.
    fn next_check(&self, now: Instant, second: u64) -> Instant {
        let known = [self.measured_from, self.end_of_second(second)];
        known.into_iter().filter(|at| *at > now).fold(now + CHECK_INTERVAL, Instant::min)
    }

    fn report_second(&self, number: u64, each_second: &mut impl FnMut(Second<'_>)) {
        let mut tally = self.second.borrow_mut();
        each_second(Second { number, tally: &tally, backlog: self.backlog() });
        tally.clear();
    }

    /// The end of the run, if the target has had requests and has not replied for `after`.
    fn gone(&self, now: Instant, after: Duration) -> Option<End> {
        let replied = self.replied.get();
        let outage = self.outage.borrow();
        let failed = outage.as_ref().filter(|(at, _)| *at > replied);
        let since = match failed {
            Some(_) => replied,
            None if self.in_flight.get() > 0 => replied.max(self.busy_since.get()),
            None => return None,
        };
        let silent = now.saturating_duration_since(since);
        (silent >= after)
            .then(|| End::Gone { silent, last: failed.map(|(_, fault)| fault.clone()) })
    }

    /// Lets clients begin no more operations.
    fn stop(&self, now: Instant) {
        self.measured_until.set(self.measured_until.get().min(now));
        self.wake.notify_waiters();
    }

    fn outcome(&self, end: End, cpu_time: Duration) -> Outcome {
        let (from, to) = (self.measured_from, self.measured_until.get());
        let open = self.schedule.zip(self.rate).map(|(schedule, asked)| {
            // Operations that are due before a time.
            let before = |at: Instant| {
                let elapsed = at.saturating_duration_since(self.began);
                elapsed.checked_sub(Duration::from_nanos(1)).map_or(0, |last| schedule.count(last))
            };
            let (first, last) = (before(from), before(to.max(from)));
            let unsent = last.saturating_sub(self.sent.get().max(first));
            let backlog_max = self.backlog_max.get().max(unsent);
            OpenLoop { asked, due: last - first, late: self.late.get(), unsent, backlog_max }
        });
        Outcome {
            end,
            measured: to.saturating_duration_since(from),
            kinds: self.kinds.take(),
            open,
            batch: self.batch,
            processor: cpu_time,
        }
    }
}

/// Measures the CPU time of this thread.
#[derive(Debug, Default)]
struct CpuTime {
    from: Option<Duration>,
}

impl CpuTime {
    /// Begins the measurement, unless it has begun.
    fn begin(&mut self) {
        self.from.get_or_insert_with(thread_cpu_time);
    }

    fn end(self) -> Duration {
        self.from.map_or(Duration::ZERO, |from| thread_cpu_time().saturating_sub(from))
    }
}

fn thread_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}

//! One chaos run: a cluster, load, faults, healing, and the checks.

mod monitor;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
    rc::Rc,
    time::Duration,
};

use anyhow::Result;
use tokio::{
    task::LocalSet,
    time::{Instant, sleep, sleep_until, timeout},
};

use self::monitor::Monitor;
use crate::{
    check::{Check, carts, check, scenes},
    cluster::{Cluster, ClusterSpec},
    collect,
    faults::{
        FaultKind,
        inject::{FaultEvent, Injector},
        plan::{PlannedFault, plan},
    },
    gaps,
    history::{Attempt, BuyReply, Clock, History, Moment},
    load::{Load, LoadSpec, Shared},
    protocol::Kind,
};

/// The rate of confirmed writes per second before faults at which one round of the plan is enough.
/// Half of it needs two rounds, so that the faults meet as many writes on a slow machine.
pub const RATE_MIN: f64 = 500.0;
/// The most rounds of the plan. A run that then lacks traffic, faults or outcomes proves nothing.
const ROUNDS_MAX: u32 = 4;
/// The time from the start of the load to the measurement of its rate.
const RAMP: Duration = Duration::from_secs(1);
/// The time at the end in which no fault starts.
const TAIL: Duration = Duration::from_secs(1);
/// The timeout for the end of the last faults, from the planned end of the load.
const LAST_FAULTS_TIMEOUT: Duration = Duration::from_secs(120);
/// The timeout for every node to serve after the faults.
const HEAL_TIMEOUT: Duration = Duration::from_secs(60);
/// The interval of checks whether the load has ended.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The time after a fault of the leader in which a gap between writes is attributed to it.
const GAP_WINDOW_NS: u64 = 10_000_000_000;
/// The most writes that are repeated at the end, and never more than a tenth of all.
const REPEATED_AT_END: usize = 1_000;

/// What to run.
#[derive(Debug, Clone)]
pub struct RunSpec {
    /// The cluster.
    pub cluster: ClusterSpec,
    /// The load.
    pub load: LoadSpec,
    /// The number of items.
    pub items: u32,
    /// Units of each item at the start.
    pub stock: u64,
    /// The duration of the load, including the time before the faults, if one round is enough.
    pub length: Duration,
    /// The seed of the plan and of the load's random choices.
    pub seed: u64,
    /// The kinds of faults. Each must occur.
    pub faults: Vec<FaultKind>,
    /// Whether the store has refunds, the journal, carts and scenes. The fake one has none.
    pub has_journal: bool,
}

impl RunSpec {
    /// Whether the run switches `commit_until_shipped` on, and ships orders.
    pub fn commits(&self) -> bool {
        self.has_journal && self.seed % 2 == 1
    }

    /// The time in which the rate before faults is measured.
    fn warm_up(&self) -> Duration {
        (self.length / 6).clamp(Duration::from_secs(2), Duration::from_secs(5))
    }

    /// The duration of one round of the plan.
    fn round(&self) -> Duration {
        self.length.saturating_sub(RAMP + self.warm_up())
    }

    /// The faults of one round.
    pub fn plan(&self) -> Result<Vec<PlannedFault>> {
        plan(self.seed, self.cluster.nodes, self.round().saturating_sub(TAIL), &self.faults)
    }
}

/// The results of a run.
#[derive(Debug)]
pub struct Outcome {
    /// The seed, which repeats the run's plan.
    pub seed: u64,
    /// Confirmed writes per second before the faults.
    pub rate_before: f64,
    /// Confirmed writes in total.
    pub writes_confirmed: u64,
    /// Answered linearizable reads in total.
    pub reads_confirmed: u64,
    /// The duration of the load in seconds.
    pub seconds: f64,
    /// Operations by kind and outcome.
    pub counts: BTreeMap<(Kind, &'static str), u64>,
    /// The faults that occurred.
    pub faults: Vec<FaultEvent>,
    /// The terms in which a leader was observed.
    pub terms: BTreeSet<u64>,
    /// For each fault that stopped the leader or all nodes: the longest time without a confirmed
    /// write, in milliseconds.
    pub gaps_ms: Vec<(FaultKind, f64)>,
    /// The results of the checks.
    pub checks: Vec<Check>,
    /// The reasons why the run proves nothing; empty if it proves something.
    pub voids: Vec<String>,
    /// The directory with logs and data, if it was kept.
    pub kept: Option<PathBuf>,
}

impl Outcome {
    /// The violations of all checks.
    pub fn violations(&self) -> u64 {
        self.checks.iter().map(|check| check.violations).sum()
    }
}

/// Starts a cluster, runs load and faults, checks the history, and stops the cluster. Prints its
/// progress.
pub async fn run(spec: &RunSpec) -> Result<Outcome> {
    let faults = spec.plan()?;
    let support = FaultKind::support(&spec.faults);
    let cluster = Rc::new(Cluster::start_with(&spec.cluster, support).await?);
    println!("cluster of {} in {}", cluster.len(), cluster.directory().display());
    let outcome = LocalSet::new().run_until(run_on(spec, &cluster, faults)).await;
    let passed = outcome.as_ref().is_ok_and(|one| one.violations() == 0 && one.voids.is_empty());
    if !passed {
        cluster.keep();
    }
    cluster.stop().await?;
    outcome
        .map(|one| Outcome { kept: (!passed).then(|| cluster.directory().to_owned()), ..one })
        .map_err(|error| error.context(format!("logs: {}", cluster.directory().display())))
}

async fn run_on(
    spec: &RunSpec,
    cluster: &Rc<Cluster>,
    faults: Vec<PlannedFault>,
) -> Result<Outcome> {
    let clock = Clock::start();
    let items = collect::load_items(cluster, spec.items, spec.stock).await?;
    if spec.has_journal {
        collect::commit_until_shipped(cluster, spec.commits()).await?;
        collect::load_cart_item(cluster).await?;
    }
    if spec.commits() {
        println!("commit_until_shipped is on");
    }
    collect::await_same_index(cluster).await?;

    let mut load = Load::start(cluster.apis(), spec.load, &items, clock);
    if spec.has_journal {
        load.add_shippers(cluster.apis(), spec.commits(), spec.seed);
        load.add_shoppers(cluster.apis(), spec.seed);
    }
    if let Some(lossy) = cluster.lossy_facade() {
        load.add_facade(lossy.facade().address(), spec.seed);
    }
    let injector = Rc::new(Injector::new(Rc::clone(cluster), spec.cluster.storage, clock));
    let monitor =
        Rc::new(Monitor::new(Rc::clone(cluster), Rc::clone(&injector), Rc::clone(&load.shared)));
    let monitoring = tokio::task::spawn_local(Rc::clone(&monitor).run());
    let began = Instant::now();
    sleep(RAMP).await;
    let (before, since) = (load.shared.writes_confirmed.get(), Instant::now());
    sleep(spec.warm_up()).await;
    let rate_before =
        (load.shared.writes_confirmed.get() - before) as f64 / since.elapsed().as_secs_f64();
    println!("{rate_before:.0} confirmed writes per second before faults");

    // Their exports and searches would lower the rate that decides whether the run counts.
    if spec.has_journal {
        load.add_scenes(cluster.apis(), spec.commits(), spec.seed);
    }
    let (mut rounds, mut problems) = (0, Vec::new());
    loop {
        problems.extend(play_round(spec, &injector, &faults, &load).await?);
        rounds += 1;
        let counts = &load.shared.inspector.borrow().counts;
        let lacks = lacks(spec, rate_before, rounds, &injector.events(), counts);
        if lacks.is_empty() || rounds == ROUNDS_MAX || load.exhausted() || !problems.is_empty() {
            break;
        }
        println!("the faults are repeated: {}", lacks.join("; "));
    }
    let seconds = began.elapsed().as_secs_f64();
    let load_end = clock.now();
    let exhausted = load.exhausted();
    let (records, shared) = load.stop().await?;
    monitoring.abort();
    println!("load ended after {seconds:.1} s; healing the cluster and reading its data");

    let mut history = History {
        started_ms: Some(clock.started_ms()),
        commits: spec.commits(),
        journal: spec.has_journal.then(Vec::new),
        items,
        attempts: records.attempts,
        follow_ups: records.follow_ups,
        carts: records.carts,
        scenes: records.scenes,
        stock_changes: records.stock_changes,
        reads: records.reads,
        order_reads: records.order_reads,
        feeds: records.feeds,
        ..History::default()
    };
    problems.extend(finish(spec.seed, cluster, &shared, &mut history).await?);

    let faults = injector.events();
    let mut inspector = shared.inspector.take();
    history.violations = std::mem::take(&mut inspector.violations);
    println!(
        "checking {} attempts, {} follow-ups, {} reads",
        history.attempts.len(),
        history.follow_ups.len(),
        history.reads.len(),
    );
    let mut checks = check(&history);
    checks.extend(spec.has_journal.then(|| carts(&history)));
    checks.extend(scenes(&history));
    checks.push(from_list("after the faults every node serves and catches up", problems));
    checks.push(from_list("no node ends by itself", monitor.exits.take()));
    checks.push(from_list("nodes react to each fault as they must", injector.problems()));
    let mut voids = lacks(spec, rate_before, rounds, &faults, &inspector.counts);
    if exhausted {
        voids.push("the limit on operations ended the load early: raise --ops-max".into());
    }
    Ok(Outcome {
        seed: spec.seed,
        rate_before,
        writes_confirmed: shared.writes_confirmed.get(),
        reads_confirmed: shared.reads_confirmed.get(),
        seconds,
        voids,
        counts: inspector.counts,
        gaps_ms: gaps_ms(&history, &faults, load_end),
        faults,
        terms: monitor.terms.take(),
        checks,
        kept: None,
    })
}

/// Injects the planned faults once. Returns a problem if they do not end.
async fn play_round(
    spec: &RunSpec,
    injector: &Rc<Injector>,
    faults: &[PlannedFault],
    load: &Load,
) -> Result<Option<String>> {
    let mut injecting = tokio::task::spawn_local(Rc::clone(injector).run(faults.to_vec()));
    let end = Instant::now() + spec.round();
    while Instant::now() < end && !load.exhausted() {
        sleep_until(end.min(Instant::now() + CHECK_INTERVAL)).await;
    }
    if let Ok(ended) = timeout(LAST_FAULTS_TIMEOUT, &mut injecting).await {
        ended??;
        return Ok(None);
    }
    // No fault may continue while the cluster heals.
    injecting.abort();
    let _ = injecting.await;
    Ok(Some("the last faults did not end in time".to_owned()))
}

/// Ends all faults, resolves unknown outcomes, and reads the data of all replicas. Returns the
/// problems.
pub(crate) async fn finish(
    seed: u64,
    cluster: &Cluster,
    shared: &Shared,
    history: &mut History,
) -> Result<Vec<String>> {
    let mut problems = Vec::new();
    cluster.heal()?;
    if let Err(error) = cluster.await_serving(HEAL_TIMEOUT).await {
        problems.push(format!("{error:#}"));
    } else {
        collect::resolve_stock_changes(cluster, &mut history.stock_changes, shared).await;
        let (attempts, follow_ups) = (&mut history.attempts, &mut history.follow_ups);
        collect::repeat_writes(cluster, attempts, follow_ups, REPEATED_AT_END, seed, shared).await;
        if let Err(error) = collect::await_reservations_end(cluster).await {
            problems.push(format!("{error:#}"));
        }
    }
    if let Err(error) = collect::await_same_index(cluster).await {
        problems.push(format!("{error:#}"));
    }
    problems.extend(collect::read_replicas(cluster, history).await);
    Ok(problems)
}

/// A check that each of these problems violates.
pub(crate) fn from_list(name: &'static str, problems: Vec<String>) -> Check {
    let mut check = Check::new(name);
    check.examine();
    for problem in problems {
        check.violation(|| problem);
    }
    check
}

/// What a run lacks after these rounds to prove something.
fn lacks(
    spec: &RunSpec,
    rate_before: f64,
    rounds: u32,
    faults: &[FaultEvent],
    counts: &BTreeMap<(Kind, &'static str), u64>,
) -> Vec<String> {
    let mut voids = Vec::new();
    let needed = RATE_MIN / f64::from(rounds);
    if rate_before < needed {
        voids.push(format!(
            "too little traffic: {rate_before:.0} confirmed writes per second before faults, at \
             least {needed:.0} are needed",
        ));
    }
    for kind in &spec.faults {
        if !faults.iter().any(|fault| fault.kind == *kind) {
            voids.push(format!("the requested fault {kind} did not occur"));
        }
    }
    voids.extend(missing_outcomes(counts));
    for (kind, is_sent) in [(Kind::Refund, spec.has_journal), (Kind::Ship, spec.commits())] {
        if is_sent && !counts.contains_key(&(kind, "done")) {
            voids.push(format!("no {} was done", kind.as_str()));
        }
    }
    voids
}

/// The outcomes that every run must observe, and this one did not.
pub(crate) fn missing_outcomes(counts: &BTreeMap<(Kind, &'static str), u64>) -> Vec<String> {
    [
        (Kind::Buy, "sold"),
        (Kind::Buy, "refused"),
        (Kind::Batch, "answered"),
        (Kind::Reserve, "held"),
        (Kind::Confirm, "done"),
        (Kind::Release, "done"),
        (Kind::Cancel, "done"),
    ]
    .into_iter()
    .filter(|outcome| !counts.contains_key(outcome))
    .map(|(kind, outcome)| format!("no {} was {outcome}", kind.as_str()))
    .collect()
}

/// The times of definite replies to purchases and reservations before `load_end`, sorted.
pub(crate) fn confirmed_writes(attempts: &[Attempt], load_end: Moment) -> Vec<Moment> {
    let is_definite =
        |reply: &BuyReply| matches!(reply, BuyReply::Confirmed { .. } | BuyReply::Refused { .. });
    let mut confirmed: Vec<Moment> = attempts
        .iter()
        .filter(|attempt| is_definite(&attempt.reply) && attempt.span.end <= load_end)
        .map(|attempt| attempt.span.end)
        .collect();
    confirmed.sort_unstable();
    confirmed
}

fn gaps_ms(history: &History, faults: &[FaultEvent], load_end: Moment) -> Vec<(FaultKind, f64)> {
    let confirmed = confirmed_writes(&history.attempts, load_end);
    let mut starts: Vec<Moment> = faults.iter().map(|fault| fault.start).collect();
    starts.sort_unstable();
    let gap = |fault: &FaultEvent| {
        let next = starts.iter().find(|start| **start > fault.start);
        let longest = load_end.min(Moment(fault.start.0 + GAP_WINDOW_NS));
        let until = next.map_or(longest, |next| longest.min(*next));
        (fault.kind, gaps::longest_ms(&confirmed, fault.start, until))
    };
    faults
        .iter()
        .filter(|fault| fault.kind.stops_leader() || fault.kind.stops_all())
        .map(gap)
        .collect()
}

//! Deterministic simulation of whole clusters: one seed decides runtime, clocks, network and disks.
//!
//! The same seed gives the same run, event by event. `PYGMY_SIM_SEED=17` runs one seed and prints
//! its trace. `PYGMY_SIM_SEEDS=1000` runs this many seeds instead of the default.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod clients;
mod clock;
mod cluster;
mod disk;
mod liveness;
mod nemesis;
mod network;
mod operator;
mod oracle;
mod profile;
mod runtime;
mod scripts;
mod shop;
mod slot;
mod trace;

use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use openraft_rt::AsyncRuntime;
use pygmy_raft::{node::Freshness, proposal::WriteError};
use pygmy_storage::{disk::Level, model::Command, query::View};

use crate::{
    clients::Ledger,
    cluster::SimCluster,
    liveness::RECOVERY_MAX,
    nemesis::Nemesis,
    oracle::{ObservedOutcome, Purchase},
    profile::Profile,
    runtime::{Chance, Runtime, right_time_ms},
    shop::Clerk,
    slot::host,
    trace::{Run, lock},
};

/// The default number of seeds.
const SEEDS: u64 = 28;
/// Further seeds, for events that the others had too seldom. Each change of a node deals all runs
/// again, and a few seeds can miss a rare event.
const SPARE_SEEDS: u64 = 12;
/// The duration of the fault injection, in virtual time.
const FAULTS_DURATION: Duration = Duration::from_millis(8500);
/// The largest error of log time at the end of a run.
const TIME_ERROR_MAX_MS: u64 = 1000;
/// The longest run, in virtual time.
const RUN_MAX: Duration = Duration::from_secs(300);

/// A fault that breaks the assumptions of Raft or of the clients. The oracle must detect it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    None,
    /// Disks report syncs that they did not make.
    LyingDisk,
    /// A crashed node restarts with its old id and an empty log.
    ForgottenDisk,
    /// Changes of orders lose their keys and their conditions.
    CarelessClerk,
}

fn run(seed: u64, fault: Fault) -> Run {
    Runtime::run(async move {
        let cluster = SimCluster::new(seed, Profile::new(seed, fault), fault);
        let scenario = cluster.scope.spawn(run_scenario(cluster.clone()));
        if Runtime::timeout(RUN_MAX, scenario).await.is_err() {
            cluster.trace.violation(format!("the run does not end; {}", cluster.describe()));
        }
        cluster.end();
        cluster.trace.to_run()
    })
}

/// The scenario: faults under load, liveness of a majority, recovery of all, and then all checks.
async fn run_scenario(cluster: Arc<SimCluster>) {
    for slot in cluster.slots() {
        cluster.start(slot);
    }
    // With every third seed, the faults begin during the bootstrap.
    if !cluster.seed.is_multiple_of(3) {
        recover(&cluster).await;
    }
    let until = cluster.trace.now() + FAULTS_DURATION;
    let ledger = Arc::new(Ledger::default());
    drop(cluster.scope.spawn(nemesis::restart_after_power_cuts(cluster.clone())));
    let faults = cluster.scope.spawn(Nemesis { cluster: cluster.clone(), until }.inject_faults());
    let mut clients =
        vec![cluster.scope.spawn(clients::supply(cluster.clone(), ledger.clone(), until))];
    for n in 1..=5 {
        let buying = clients::buy(cluster.clone(), format!("buyer{n}"), ledger.clone(), until);
        clients.push(cluster.scope.spawn(buying));
    }
    for n in 1..=2 {
        clients.push(cluster.scope.spawn(clients::read(
            cluster.clone(),
            format!("reader{n}"),
            until,
        )));
    }
    let requests = Arc::new(Mutex::default());
    for n in 1..=2 {
        let clerk = Clerk::new(cluster.clone(), format!("clerk{n}"), requests.clone());
        clients.push(cluster.scope.spawn(clerk.work(until)));
    }
    // The trace contains the panics of clients.
    for client in clients {
        let _ = client.await;
    }
    let _ = faults.await;
    if cluster.trace.is_violated() || !liveness::check(&cluster).await {
        return;
    }
    heal(&cluster);
    if !recover(&cluster).await || !liveness::notice_space(&cluster).await {
        return;
    }
    resolve(&cluster, &ledger).await;
    if !raise_level(&cluster).await || !check_log_time(&cluster).await {
        return;
    }
    let mut requests = std::mem::take(&mut *lock(&requests));
    shop::resolve(&cluster, &mut requests).await;
    if let Some(views) = settle(&cluster).await {
        cluster.oracle.check_replicas(&views);
        let bought: Vec<Purchase> = lock(&ledger.bought).iter().map(|(p, ..)| p.clone()).collect();
        cluster.oracle.check_orders(&views[0].1, &bought, &lock(&ledger.delivered));
        shop::check(&cluster, &views[0].1, &requests);
    }
    cluster.oracle.check_real_time();
}

/// Ends all faults and starts all nodes.
fn heal(cluster: &Arc<SimCluster>) {
    cluster.trace.event("heal");
    cluster.network.restore_all();
    for slot in cluster.slots() {
        cluster.repair_disk(slot);
        cluster.slot(slot).is_held_down = false;
        cluster.start(slot);
    }
    operator::update_configurations(cluster, &cluster.slots().collect::<Vec<_>>());
}

/// Waits until every node answers a linearizable read, and then until writes are accepted.
async fn recover(cluster: &SimCluster) -> bool {
    let all: Vec<usize> = cluster.slots().collect();
    liveness::recover(cluster, &all).await && liveness::commit(cluster, &all).await
}

/// Upgrades all nodes, and waits until each has the newest feature level.
async fn raise_level(cluster: &Arc<SimCluster>) -> bool {
    cluster.upgrade_all().await;
    let until = cluster.trace.now() + RECOVERY_MAX;
    loop {
        let levels: Vec<_> =
            cluster.slots().map(|slot| Some(cluster.node(slot)?.level())).collect();
        if levels.iter().all(|level| *level == Some(Level::LATEST)) {
            cluster.trace.count("levels raised");
            return recover(cluster).await;
        }
        if cluster.trace.now() >= until {
            cluster.trace.violation(format!("the feature level does not rise: {levels:?}"));
            return false;
        }
        Runtime::sleep(Duration::from_millis(20)).await;
    }
}

/// Waits until a new entry has the right log time. This fails if a wrong clock has ever advanced
/// log time, because it never falls.
async fn check_log_time(cluster: &Arc<SimCluster>) -> bool {
    if cluster.profile.wrong_clocks.is_empty() {
        return true;
    }
    let until = cluster.trace.now() + RECOVERY_MAX;
    loop {
        let before = right_time_ms(&cluster.trace);
        let ticked = cluster.ask(0, |node| async move {
            let reply = node.write(None, Command::Tick, Duration::from_secs(2)).await?;
            let at = Freshness::AtIndex(reply.applied.index);
            let view = node.read(at, Duration::from_secs(2)).await;
            Ok::<_, WriteError>(view.ok().map(|view| view.state.log_time_ms()))
        });
        let log_time = ticked.await;
        let earliest = before.saturating_sub(TIME_ERROR_MAX_MS);
        let right = earliest..=right_time_ms(&cluster.trace) + TIME_ERROR_MAX_MS;
        if let Ok(Ok(Some(log_time))) = log_time
            && right.contains(&log_time)
        {
            return true;
        }
        if cluster.trace.now() >= until {
            cluster.trace.violation(format!("log time is {log_time:?}, expected {right:?}"));
            return false;
        }
        Runtime::sleep(Duration::from_millis(100)).await;
    }
}

/// Retries all writes with an unknown outcome, and some with a known one, with the same keys. The
/// former get an outcome, and the latter must get the same one.
async fn resolve(cluster: &Arc<SimCluster>, ledger: &Ledger) {
    let chance = Chance::new(cluster.seed, "resolve");
    let open = std::mem::take(&mut *lock(&ledger.open));
    for (key, command) in open {
        let (observed, _) = clients::write(cluster, &chance, 5, Some(key), &command).await;
        match observed {
            ObservedOutcome::Known(index, outcome) => {
                clients::record_change(ledger, &command, index, &outcome);
            }
            ObservedOutcome::NotApplied | ObservedOutcome::Unknown => {
                cluster.trace.violation("a retried change of stock has no outcome");
            }
        }
    }
    let bought = lock(&ledger.bought).clone();
    for (number, (purchase, key, command)) in bought.into_iter().enumerate() {
        let unknown = purchase.observed == ObservedOutcome::Unknown;
        let (Some(key), true) = (key, unknown || chance.percent(15)) else { continue };
        if purchase.observed == ObservedOutcome::NotApplied {
            continue;
        }
        let (observed, reply) = clients::write(cluster, &chance, 5, Some(key), &command).await;
        cluster.trace.expect(matches!(observed, ObservedOutcome::Known(..)), || {
            format!("{purchase:?} has no outcome after a retry: {observed:?}")
        });
        if unknown {
            lock(&ledger.bought)[number].0.observed = observed;
            continue;
        }
        let replayed = reply.is_some_and(|reply| reply.applied.replayed);
        let same = replayed && observed == purchase.observed;
        cluster.trace.expect(same, || format!("{purchase:?} has another outcome: {observed:?}"));
        cluster.trace.count("outcomes replayed");
    }
}

/// Waits until all nodes have applied the same index. Returns their views.
async fn settle(cluster: &Arc<SimCluster>) -> Option<Vec<(String, Arc<View>)>> {
    let until = cluster.trace.now() + RECOVERY_MAX;
    loop {
        let views: Vec<_> = cluster
            .slots()
            .filter_map(|slot| Some((host(slot), cluster.node(slot)?.view())))
            .collect();
        let index = views.first().map_or(0, |(_, view)| view.index());
        if views.len() == cluster.profile.nodes
            && views.iter().all(|(_, view)| view.index() == index)
        {
            return Some(views);
        }
        if cluster.trace.now() >= until {
            cluster.trace.violation("the replicas do not reach the same index");
            return None;
        }
        Runtime::sleep(Duration::from_millis(20)).await;
    }
}

fn number_in_env(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().expect("a seed is a number"))
}

/// Runs seeds in parallel. Returns the runs with violations, and the event counts of all runs.
fn run_all(seeds: &[u64], fault: Fault) -> (Vec<(u64, Run)>, BTreeMap<&'static str, u64>) {
    let next = AtomicU64::new(0);
    let results = Mutex::new((Vec::new(), BTreeMap::<&'static str, u64>::new()));
    let work = || {
        loop {
            let at = usize::try_from(next.fetch_add(1, Ordering::Relaxed)).expect("few seeds");
            let Some(seed) = seeds.get(at) else { return };
            let run = run(*seed, fault);
            let mut results = lock(&results);
            for (event, count) in &run.counts {
                *results.1.entry(event).or_default() += count;
            }
            if !run.violations.is_empty() {
                // A single seed shows its events. Those of thousands would fill the memory.
                results.0.push((*seed, Run { events: Vec::new(), ..run }));
            }
        }
    };
    std::thread::scope(|threads| {
        let workers = std::thread::available_parallelism().map_or(1, usize::from);
        for _ in 0..workers.min(seeds.len()) {
            threads.spawn(work);
        }
    });
    let mut results = results.into_inner().expect("no worker panics");
    results.0.sort_by_key(|(seed, _)| *seed);
    results
}

#[test]
fn invariants_hold_for_all_seeds() {
    if let Some(seed) = number_in_env("PYGMY_SIM_SEED") {
        let run = run(seed, Fault::None);
        run.events.iter().for_each(|event| println!("{event}"));
        println!("{:#?}", run.counts);
        assert!(run.violations.is_empty(), "seed {seed}: {:#?}", run.violations);
        return;
    }
    let default = number_in_env("PYGMY_SAMPLE").map_or(SEEDS, |_| SEEDS / 4);
    let count = number_in_env("PYGMY_SIM_SEEDS").unwrap_or(default);
    let first = number_in_env("PYGMY_SIM_FIRST").unwrap_or(1);
    let check = |seeds: Range<u64>| {
        let (failed, counts) = run_all(&Vec::from_iter(seeds.clone()), Fault::None);
        let reports: Vec<String> = failed
            .iter()
            .map(|(seed, run)| format!("PYGMY_SIM_SEED={seed}: {}", run.violations.join("\n    ")))
            .collect();
        assert!(failed.is_empty(), "{} of {seeds:?} failed:\n{}", failed.len(), reports.join("\n"));
        counts
    };
    let mut counts = check(first..first + count);
    println!("{count} seeds: {counts:#?}");
    // Few runs have time for a join, so spare seeds would hide a fall of their rate.
    let joins = counts.get("joins").copied().unwrap_or(0);
    assert!(joins >= count / 2, "joins: only {joins} in {count} seeds");
    let mut spare = first + count..first + count + SPARE_SEEDS;
    // The runs prove nothing about events that do not happen.
    for event in [
        "crashes",
        "crashes of all nodes",
        "power cuts during disk operations",
        "graceful stops",
        "nodes isolated",
        "links cut",
        "late replies",
        "unreliable networks",
        "slow disks",
        "leadership transfers",
        "messages repeated",
        "snapshots installed",
        "orders confirmed",
        "orders rejected",
        "outcomes replayed",
        "orders with unknown outcome",
        "linearizable reads",
        "stale reads",
        "members upgraded",
        "members downgraded",
        "levels raised",
        "clocks jumped",
        "fast monotonic clocks",
        "members left broken",
        "hanging disks",
        "nearly full disks",
        "full disks",
        "snapshots damaged",
        "moves",
        "voters removed or demoted",
        "drains and their ends",
        "old copies",
        "stock policy",
        "shipment",
        "return",
        "refund",
        "cancellation",
        "conditional change of a reservation",
        "count",
        "purge",
        "requests of clerks resolved",
        "requests within a limit",
        "requests over a limit",
    ] {
        let least = match event {
            // A quarter of the seeds has two versions.
            "members upgraded" | "members downgraded" => count / 4,
            // These succeed only between other faults.
            "old copies" | "voters removed or demoted" => count / 8,
            "fast monotonic clocks" => count / 4,
            _ => count / 2,
        };
        while let counted = counts.get(event).copied().unwrap_or(0)
            && counted < least
        {
            let seed = spare.next().unwrap_or_else(|| panic!("{event}: only {counted} of {least}"));
            for (event, more) in check(seed..seed + 1) {
                *counts.entry(event).or_default() += more;
            }
        }
    }
}

#[test]
fn same_seed_gives_same_run() {
    for seed in [3, 1001] {
        let (first, second) = (run(seed, Fault::None), run(seed, Fault::None));
        let pairs = first.events.iter().zip(&second.events).enumerate();
        for (number, (one, other)) in pairs {
            assert_eq!(one, other, "seed {seed}: event {number} differs");
        }
        assert_eq!(first.events.len(), second.events.len(), "seed {seed}");
        assert_eq!(first.counts, second.counts, "seed {seed}");
    }
}

#[test]
fn oracle_detects_lying_disk() {
    let (failed, counts) = run_all(&[1, 2, 3, 4, 5, 6], Fault::LyingDisk);
    assert!(!failed.is_empty(), "not detected: {counts:#?}");
}

#[test]
fn oracle_detects_lost_log() {
    let (failed, counts) = run_all(&[1, 2, 3, 4, 5, 6], Fault::ForgottenDisk);
    assert!(!failed.is_empty(), "not detected: {counts:#?}");
}

#[test]
fn oracle_detects_repeated_and_stale_changes() {
    let (failed, _) = run_all(&[1, 2, 3], Fault::CarelessClerk);
    let found: Vec<&String> = failed.iter().flat_map(|(_, run)| &run.violations).collect();
    for check in ["wrong replay", "wrong journal", "wrong shipments", "with a stale version"] {
        assert!(found.iter().any(|one| one.contains(check)), "{check}: not detected: {found:#?}");
    }
}

/// Needs the feature `sabotage`. `PYGMY_SABOTAGE` names the known bug that is put back.
#[cfg(feature = "sabotage")]
#[test]
fn oracle_detects_injected_bug() {
    let bug = std::env::var("PYGMY_SABOTAGE").expect("PYGMY_SABOTAGE names a known bug");
    assert!(pygmy_raft::sabotage::ALL.contains(&bug.as_str()), "{bug} is not a known bug");
    let count = number_in_env("PYGMY_SIM_SEEDS").unwrap_or(SEEDS);
    let (failed, counts) = run_all(&(1..=count).collect::<Vec<_>>(), Fault::None);
    let seeds: Vec<u64> = failed.iter().map(|(seed, _)| *seed).collect();
    println!("{bug}: detected with {} of {count} seeds: {seeds:?}", failed.len());
    if let Some((seed, run)) = failed.first() {
        println!("seed {seed}: {}", run.violations[0]);
    }
    assert!(!failed.is_empty(), "{bug} is not detected: {counts:#?}");
}

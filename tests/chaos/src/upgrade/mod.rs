//! A rolling upgrade under load: one member after the other changes to another build.
//!
//! `steps` has the order, `fleet` the actions on members, and `feature_level` the checks of the
//! feature level. The load uses a facade of each build. At the end, [`crate::check`] checks the
//! whole history.

mod feature_level;
mod fleet;
pub mod report;
mod steps;
mod withheld;

use std::{collections::BTreeMap, ffi::OsString, path::PathBuf, time::Duration};

use anyhow::{Context, Result};
use tokio::task::LocalSet;

use self::fleet::Fleet;
use crate::{
    check::{Check, carts, check, interface, scenes},
    cluster::{Cluster, ClusterSpec, Facade, Storage},
    collect, gaps,
    history::{Clock, History},
    load::{Load, LoadSpec},
    protocol::Kind,
    run::{confirmed_writes, finish, from_list, missing_outcomes},
};

/// Items that are sold.
const ITEMS: u32 = 16;
/// Units of each at the start.
const STOCK: u64 = 20;
/// The timeout for a facade to reach the cluster.
const FACADE_TIMEOUT: Duration = Duration::from_secs(120);

/// A build of the program.
#[derive(Debug, Clone)]
pub struct Build {
    /// Its name in messages.
    pub name: String,
    /// The program.
    pub program: PathBuf,
    /// Added to its environment.
    pub environment: Vec<(OsString, OsString)>,
}

/// The builds and the load of an upgrade.
#[derive(Debug, Clone)]
pub struct UpgradeSpec {
    /// The build that all members run at the start.
    pub old: Build,
    /// The build that all members run at the end.
    pub new: Build,
    /// The load.
    pub load: LoadSpec,
    /// The time under load after each step.
    pub calm: Duration,
    /// The parent of the cluster's directory; by default the system's temporary directory.
    pub parent: Option<PathBuf>,
}

/// The results of an upgrade.
#[derive(Debug)]
pub struct Outcome {
    /// Operations by kind and outcome. Each attempt of a request counts.
    pub counts: BTreeMap<(Kind, &'static str), u64>,
    /// Writes with a definite outcome.
    pub writes_confirmed: u64,
    /// Answered linearizable reads.
    pub reads_confirmed: u64,
    /// The duration of the load in seconds.
    pub seconds: f64,
    /// The longest time without a confirmed purchase or reservation, in milliseconds.
    pub gap_ms: f64,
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

/// Starts a cluster of the old build, upgrades it, and stops it. Prints its progress.
pub async fn upgrade(spec: &UpgradeSpec) -> Result<Outcome> {
    let cluster = Cluster::start(&ClusterSpec {
        program: spec.old.program.clone(),
        nodes: 3,
        parent: spec.parent.clone(),
        storage: Storage::Light,
        environment: spec.old.environment.clone(),
    })
    .await?;
    println!("3 members of {}; logs and data: {}", spec.old.name, cluster.directory().display());
    let outcome = LocalSet::new().run_until(upgrade_on(spec, &cluster)).await;
    let passed = outcome.as_ref().is_ok_and(|one| one.violations() == 0 && one.voids.is_empty());
    if !passed {
        cluster.keep();
    }
    cluster.stop().await?;
    let kept = (!passed).then(|| cluster.directory().to_owned());
    outcome
        .map(|outcome| Outcome { kept, ..outcome })
        .with_context(|| format!("logs and data: {}", cluster.directory().display()))
}

async fn upgrade_on(spec: &UpgradeSpec, cluster: &Cluster) -> Result<Outcome> {
    let clock = Clock::start();
    let facades = [("facade-old", &spec.old), ("facade-new", &spec.new)].map(|(name, build)| {
        let program = build
            .program
            .canonicalize()
            .with_context(|| format!("no program at {}", build.program.display()))?;
        Facade::start(cluster, name, program, build.environment.clone())
    });
    let facades = facades.into_iter().collect::<Result<Vec<_>>>()?;
    for facade in &facades {
        facade.await_serving(FACADE_TIMEOUT).await?;
    }
    let items = collect::load_items(cluster, ITEMS, STOCK).await?;
    let fleet = Fleet::new(cluster, &facades, &spec.old, &spec.new, clock);
    // Locations and channel orders then go through the whole upgrade.
    collect::commit_until_shipped(cluster, true).await?;
    withheld::prepare(&fleet).await?;
    collect::load_cart_item(cluster).await?;
    let targets = facades.iter().map(Facade::address).collect();
    let mut load = Load::start(&targets, spec.load, &items, clock);
    load.add_shoppers(&targets, spec.load.seed);
    // The scenes expect the replies of the new facade.
    load.add_scenes(&[facades[1].address()].into(), true, spec.load.seed);

    let mut steps = steps::run(&fleet, spec.calm).await;
    if steps.is_ok() {
        steps = withheld::check(&fleet).await;
    }
    let load_end = clock.now();
    let (records, shared) = load.stop().await?;
    let failed = shared.failed.take();
    let mut history = History {
        through_facades: true,
        commits: true,
        started_ms: Some(clock.started_ms()),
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
    let confirmed = confirmed_writes(&history.attempts, load_end);
    let first = confirmed.first().copied().unwrap_or_default();
    let gap_ms = gaps::longest_ms(&confirmed, first, load_end);

    let mut checks = Vec::new();
    let complete = steps.is_ok();
    let problems = steps.err().map(|error| format!("{error:#}"));
    checks.push(from_list("every step of the upgrade succeeds", problems.into_iter().collect()));
    checks.push(from_list("every request through a facade gets a reply", failed));
    if complete {
        let problems = finish(spec.load.seed, cluster, &shared, &mut history).await?;
        checks.push(from_list("the upgraded cluster serves all data", problems));
    }
    history.violations = std::mem::take(&mut shared.inspector.borrow_mut().violations);
    if complete {
        checks.extend(check(&history));
        checks.push(carts(&history));
        checks.extend(scenes(&history));
    } else {
        checks.push(interface(&history));
    }
    let counts = shared.inspector.take().counts;
    Ok(Outcome {
        voids: if complete { missing_outcomes(&counts) } else { Vec::new() },
        counts,
        writes_confirmed: shared.writes_confirmed.get(),
        reads_confirmed: shared.reads_confirmed.get(),
        seconds: load_end.millis_since(Default::default()) / 1e3,
        gap_ms,
        checks,
        kept: None,
    })
}

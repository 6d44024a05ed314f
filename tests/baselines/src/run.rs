//! Measures all phases in each round, with interleaved systems.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::Write,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, bail};
use pygmy_bench::{End, Items, Mix, Outcome, Plan};

use crate::{
    machine::{Machine, Ticks},
    measured::Measured,
    phase::{BATCH, Instance, PHASES, Phase, SystemName, Work},
    results::{Line, Measurement, Results, Settings},
    system::{StartSettings, System},
};

/// The timeout of one operation.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Between two measurements, so that the last system can finish pending work.
const PAUSE: Duration = Duration::from_millis(500);
/// Between two consecutive measurements of the same system. Otherwise a system is idle while others
/// are measured, and each measurement must begin after the same idle time, independent of the order
/// of the table. Longer than the interval between Pygmy's checkpoints.
const PAUSE_OF_SYSTEM: Duration = Duration::from_secs(6);

/// A measurement with at least this share of steal time is printed with a note.
const STEAL_NOTED: f64 = 0.05;

/// The systems and phases to measure, and the length of the measurements.
#[derive(Debug, Clone)]
pub struct RunSpec {
    /// The `pygmy` program.
    pub program: PathBuf,
    /// Its name in the results, such as a commit. By default, its version.
    pub name: Option<String>,
    /// An earlier build to measure.
    pub before: Option<EarlierBuild>,
    /// Other stores to measure.
    pub baselines: Vec<SystemName>,
    /// The names of the phases. Empty for all.
    pub phases: Vec<String>,
    /// The number of rounds, each with all phases.
    pub rounds: u32,
    /// The length of each measurement.
    pub length: Duration,
    /// The length of the load before each measurement.
    pub warm_up: Duration,
    /// The number of items to which the operations are distributed.
    pub items: u32,
    /// The number of customers in the drop.
    pub customers: u32,
    /// The number of holds that expire together.
    pub holds: u32,
    /// The checkouts per second while they expire.
    pub rate: u32,
    /// The number of channel orders in the old store.
    pub old_orders: u64,
    /// The directory that keeps the backups of old stores between runs.
    pub backups: Option<PathBuf>,
    /// The parent of the data directory. By default, the directory for temporary files.
    pub parent: Option<PathBuf>,
    /// The file of results.
    pub out: PathBuf,
}

/// An earlier build of Pygmy.
#[derive(Debug, Clone)]
pub struct EarlierBuild {
    /// Its `pygmy` program.
    pub program: PathBuf,
    /// Its name in the results, such as a commit.
    pub name: String,
}

impl RunSpec {
    /// The earlier build, if it is this system.
    fn earlier(&self, name: SystemName) -> Option<&EarlierBuild> {
        self.before.as_ref().filter(|_| name == SystemName::Before)
    }

    fn version(&self, name: SystemName, system: &System) -> String {
        let own = self.name.as_ref().filter(|_| name == SystemName::Pygmy);
        let named = self.earlier(name).map(|build| &build.name).or(own);
        named.map_or_else(|| system.version(), String::clone)
    }

    fn compares_builds(&self, phase: &Phase) -> bool {
        self.before.is_some() && phase.compares_builds()
    }

    /// The phases of all rounds. Those that compare two builds come first, so that neither build
    /// has had any other load. Channel orders stay together, because their phases are compared.
    fn schedule(&self) -> Vec<(u32, &'static Phase)> {
        let of_round = |round| self.selected_phases().map(move |phase| (round, phase));
        let mut all: Vec<_> = (1..=self.rounds).flat_map(of_round).collect();
        all.sort_by_key(|(_, phase)| !self.compares_builds(phase) && !phase.work.is_channel());
        all
    }

    /// The systems that take part in these phases.
    fn needed<'a>(
        &self,
        phases: impl Iterator<Item = &'a Phase>,
    ) -> BTreeSet<(SystemName, Instance)> {
        let mut needed = BTreeSet::new();
        for phase in phases {
            needed.extend(phase.systems.iter().map(|name| (*name, phase.work.instance())));
            if self.compares_builds(phase) {
                needed.insert((SystemName::Before, phase.work.instance()));
            }
        }
        needed.retain(|(name, _)| !name.is_baseline() || self.baselines.contains(&name.store()));
        needed
    }

    fn selected_phases(&self) -> impl Iterator<Item = &'static Phase> {
        let is_named = |phase: &Phase| self.phases.iter().any(|name| name == phase.name);
        PHASES.iter().filter(move |phase| self.phases.is_empty() || is_named(phase))
    }
}

/// Starts the systems, measures them and stops them. Must run inside a `LocalSet`.
pub async fn measure(spec: &RunSpec) -> Result<Results> {
    let directory = directory(spec.parent.as_deref())?;
    let machine = Machine::detect(directory.path())?;
    let settings = StartSettings {
        program: spec.program.clone(),
        directory: directory.path().to_owned(),
        timeout: TIMEOUT,
        old_orders: spec.old_orders,
        backups: spec.backups.clone().unwrap_or_else(|| directory.path().to_owned()),
        items: Items { count: spec.items },
    };
    let mut systems = Systems::start(spec, &settings).await?;
    // Otherwise the kernel would write the old stores during the first measurements.
    rustix::fs::sync();
    let measured = systems.measure_all(spec, machine).await;
    let stopped = systems.stop().await;
    let results = measured?;
    stopped?;
    Ok(results)
}

/// Creates a data directory that other accounts may enter, because PostgreSQL refuses to run as
/// root.
fn directory(parent: Option<&Path>) -> Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("pygmy-bench-").permissions(fs::Permissions::from_mode(0o755));
    match parent {
        Some(parent) => builder.tempdir_in(parent),
        None => builder.tempdir(),
    }
    .context("cannot create a directory for the data")
}

/// The running systems.
struct Systems {
    running: BTreeMap<(SystemName, Instance), System>,
}

impl Systems {
    /// Starts the systems of the selected phases. A baseline that cannot start is skipped.
    async fn start(spec: &RunSpec, settings: &StartSettings) -> Result<Self> {
        let mut running = BTreeMap::new();
        for (name, instance) in spec.needed(spec.selected_phases()) {
            let program = spec.earlier(name).map_or(&settings.program, |build| &build.program);
            let settings = &StartSettings { program: program.clone(), ..settings.clone() };
            let started = async {
                let system = System::start((name, instance), settings).await?;
                system.prepare(instance, settings.items).await?;
                anyhow::Ok(system)
            };
            match started.await {
                Ok(system) => {
                    eprintln!(
                        "{} {} is running with {} items ({})",
                        name.title(),
                        spec.version(name, &system),
                        spec.items,
                        instance.name(),
                    );
                    running.insert((name, instance), system);
                }
                Err(error) if matches!(name, SystemName::Pygmy | SystemName::Before) => {
                    return Err(error.context(name.title()));
                }
                Err(error) => eprintln!("{} is skipped: {error:#}", name.title()),
            }
        }
        Ok(Self { running })
    }

    async fn measure_all(&mut self, spec: &RunSpec, machine: Machine) -> Result<Results> {
        let settings = Settings {
            rounds: spec.rounds,
            seconds: spec.length.as_secs(),
            warm_up_seconds: spec.warm_up.as_secs(),
            items: spec.items,
            old_orders: spec.old_orders,
            versions: self
                .running
                .iter()
                .map(|(&(name, _), system)| {
                    (name.store().name().into(), spec.version(name, system))
                })
                .collect(),
            machine,
        };
        if let Some(parent) = spec.out.parent() {
            fs::create_dir_all(parent)
                .with_context(|| format!("cannot create {}", parent.display()))?;
        }
        let out = File::create(&spec.out);
        let mut out = out.with_context(|| format!("cannot create {}", spec.out.display()))?;
        write_line(&mut out, &Line::Settings(settings.clone()))?;
        let mut results = Results { settings, measurements: Vec::new() };
        let mut skipped = Vec::new();
        let mut last = None;
        let schedule = spec.schedule();
        for (done, &(round, phase)) in schedule.iter().enumerate() {
            self.keep_only(&spec.needed(schedule[done..].iter().map(|(_, phase)| *phase))).await?;
            for name in self.interleaved(round, phase) {
                if skipped.contains(&(phase.name, name)) {
                    continue;
                }
                let instance = (name, phase.work.instance());
                let Some(system) = self.running.get_mut(&instance) else { continue };
                if last.replace(instance) == Some(instance) {
                    tokio::time::sleep(PAUSE_OF_SYSTEM).await;
                }
                let before = Ticks::now();
                let measured = system
                    .measure(phase.work, &plan(spec, phase, round), spec.holds, spec.customers)
                    .await;
                let steal_share = before.and_then(|before| Ticks::now()?.steal_share(before));
                match measured {
                    Ok(measured) => {
                        let mut one = measurement(round, phase, name, &measured)?;
                        one.stolen = steal_share;
                        eprintln!("{}", summary_line(spec, &one, &measured.outcome));
                        write_line(&mut out, &Line::Measurement(one.clone()))?;
                        results.measurements.push(one);
                    }
                    // It may be that of a check.
                    Err(error) if phase.work.is_secured() => {
                        return Err(error.context(format!("{} {}", phase.name, name.title())));
                    }
                    Err(error) => {
                        eprintln!("{} {}: skipped: {error:#}", phase.name, name.title());
                        skipped.push((phase.name, name));
                    }
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
        Ok(results)
    }

    /// The systems of a phase. Their order rotates with each round. Two builds are neighbours, and
    /// take turns at going first.
    fn interleaved(&self, round: u32, phase: &Phase) -> Vec<SystemName> {
        let is_running =
            |name: &SystemName| self.running.contains_key(&(*name, phase.work.instance()));
        let mut names: Vec<_> = phase.systems.iter().copied().filter(is_running).collect();
        if !names.is_empty() {
            let first = round as usize % names.len();
            names.rotate_left(first);
        }
        if is_running(&SystemName::Before)
            && let Some(place) = names.iter().position(|name| *name == SystemName::Pygmy)
        {
            names.insert(place + round as usize % 2, SystemName::Before);
        }
        names
    }

    /// Even an idle cluster takes some CPU time from the others.
    async fn keep_only(&mut self, needed: &BTreeSet<(SystemName, Instance)>) -> Result<()> {
        let running: BTreeSet<_> = self.running.keys().copied().collect();
        for unused in running.difference(needed) {
            if let Some(system) = self.running.remove(unused) {
                system.stop().await?;
            }
        }
        Ok(())
    }

    async fn stop(self) -> Result<()> {
        let mut result = Ok(());
        for ((name, _), system) in self.running {
            let stopped = system.stop().await;
            result = result.and(stopped.with_context(|| format!("cannot stop {}", name.title())));
        }
        result
    }
}

fn plan(spec: &RunSpec, phase: &Phase, round: u32) -> Plan {
    Plan {
        mix: phase.mix,
        items: Items { count: spec.items },
        batch: BATCH,
        clients: phase.clients,
        rate: (phase.work == Work::Expiry).then_some(spec.rate),
        warm_up: spec.warm_up,
        length: spec.length,
        seed: round.into(),
    }
}

fn measurement(
    round: u32,
    phase: &Phase,
    system: SystemName,
    Measured { outcome, server_cpu_us, further }: &Measured,
) -> Result<Measurement> {
    if let End::Gone { silent, last } = &outcome.end {
        let last = last.as_ref().map_or("no reply", |fault| &fault.detail);
        bail!(
            "{} became unreachable during {}: no reply in the last {:.1} s ({last})",
            system.title(),
            phase.name,
            silent.as_secs_f64()
        );
    }
    let total = outcome.total();
    let micros = |quantile| {
        let micros = total.quantile(quantile).as_micros();
        (total.latencies() > 0).then(|| u64::try_from(micros).unwrap_or(u64::MAX))
    };
    let orders = outcome.orders_per_second().filter(|_| phase.mix == Mix::Batch);
    let mut figures = outcome.json();
    further.iter().for_each(|(name, value)| figures[name] = value.clone());
    Ok(Measurement {
        round,
        phase: phase.name.to_owned(),
        system: system.name().to_owned(),
        per_second: orders.unwrap_or_else(|| outcome.per_second()),
        p50_us: micros(0.5),
        p99_us: micros(0.99),
        errors: total.failed(),
        stolen: None,
        server_cpu_us: server_cpu_us.clone(),
        figures,
    })
}

fn summary_line(spec: &RunSpec, one: &Measurement, outcome: &Outcome) -> String {
    let millis = |micros: Option<u64>| micros.unwrap_or(0) as f64 / 1e3;
    let generator = outcome.processor_per_operation().unwrap_or_default();
    let mut text = format!(
        "{} of {}  {:19} {:14} {:8.0}/s  p50 {:7.2} ms  p99 {:8.2} ms  generator {:4.1} us/op",
        one.round,
        spec.rounds,
        one.phase,
        one.system,
        one.per_second,
        millis(one.p50_us),
        millis(one.p99_us),
        generator.as_secs_f64() * 1e6,
    );
    for (server, micros) in &one.server_cpu_us {
        text += &format!("  {server} {micros} us");
    }
    if let Some(share) = one.stolen.filter(|share| *share >= STEAL_NOTED) {
        text += &format!("  {:.0} % steal time", share * 100.0);
    }
    for (code, count) in outcome.total().errors() {
        text += &format!("  {count} failed: {code}");
    }
    text
}

fn write_line(out: &mut File, line: &Line) -> Result<()> {
    writeln!(out, "{}", serde_json::to_string(line)?).context("cannot write the results")
}

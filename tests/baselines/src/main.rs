//! `pygmy-baselines`: parses the command line, measures, and writes a table and charts.

use std::{path::PathBuf, process::ExitCode, time::Duration};

use anyhow::{Result, bail};
use clap::Parser;
use pygmy_baselines::{
    DROP_UNITS, PHASES, SystemName, chain_store, cost,
    document::{self, Part},
    results::Results,
    run::{EarlierBuild, RunSpec, measure},
};
use tokio::{
    signal::unix::{SignalKind, signal},
    task::LocalSet,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The results of shorter runs are too inaccurate for a document.
const DOCUMENT_ROUNDS_MIN: u32 = 3;
const DOCUMENT_SECONDS_MIN: u64 = 5;

/// Compare the speed of Pygmy with etcd, PostgreSQL and Valkey on this machine
#[derive(Debug, Parser)]
#[command(version)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,
    /// The `pygmy` program to measure
    #[arg(long, value_name = "PATH", default_value = "target/release/pygmy")]
    bin: PathBuf,
    /// Name it like this in the results [default: its version]
    #[arg(long)]
    name: Option<String>,
    /// Also measure this earlier build of `pygmy`, in some phases
    #[arg(long, value_name = "PATH", conflicts_with = "from")]
    before: Option<PathBuf>,
    /// Name the earlier build like this [default: the name of its file]
    #[arg(long, value_name = "NAME", requires = "before")]
    before_name: Option<String>,
    /// Also measure these systems: etcd, postgres, valkey
    #[arg(long, value_enum, value_delimiter = ',')]
    baselines: Vec<SystemName>,
    /// Run only these rows, such as checkout-64, channel-64, drop, buy-64, or the group sales
    #[arg(long, value_delimiter = ',', value_parser = phase)]
    phases: Vec<String>,
    /// Number of rounds, each with all phases
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=1000))]
    rounds: u32,
    /// Seconds of each measurement
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=3600))]
    seconds: u64,
    /// Seconds of load before each measurement
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(0..=3600))]
    warmup: u64,
    /// Number of items to which the operations are distributed
    #[arg(long, default_value_t = 10_000,
        value_parser = clap::value_parser!(u32).range(3..=1_000_000))]
    items: u32,
    /// Number of customers in the drop
    #[arg(long, default_value_t = 100_000,
        value_parser = clap::value_parser!(u32).range(i64::from(DROP_UNITS)..=10_000_000))]
    customers: u32,
    /// Number of holds that expire together
    #[arg(long, default_value_t = 100_000,
        value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    holds: u32,
    /// Checkouts per second while they expire
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    rate: u32,
    /// Number of channel orders in the old store
    #[arg(long, default_value_t = 3_000_000,
        value_parser = clap::value_parser!(u64).range(2..=50_000_000))]
    old_orders: u64,
    /// Keep the backups of old stores in this directory, and use those that it has
    #[arg(long, value_name = "DIR")]
    backups: Option<PathBuf>,
    /// Store the data in this directory on a disk [default: the directory for temporary files]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Write the results to this file, as JSON lines
    #[arg(long, value_name = "FILE", default_value = "target/bench.jsonl")]
    out: PathBuf,
    /// Write the table into this document, and the charts into its directory
    #[arg(long, value_name = "FILE")]
    document: Option<PathBuf>,
    /// Read the results from this file instead of measuring
    #[arg(long, value_name = "FILE",
        conflicts_with_all = ["bin", "baselines", "phases", "rounds", "seconds"])]
    from: Option<PathBuf>,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    Cost(cost::Options),
    /// Write the backup of a chain's year into --backups, and print its path
    Fill {
        /// The size of the chain, as a multiple of the usual one
        regions: u32,
    },
}

fn phase(text: &str) -> Result<String, String> {
    if text == Part::Sales.name() || PHASES.iter().any(|phase| phase.name == text) {
        return Ok(text.to_owned());
    }
    let names: Vec<_> = PHASES.iter().map(|phase| phase.name).collect();
    Err(format!("unknown phase; the phases are {}", names.join(", ")))
}

// A single thread, because the load generator shares the machine with the measured system, and
// because the kernel ends the processes with the thread that started them.
#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    let local = LocalSet::new();
    let ended = tokio::select! {
        ended = local.run_until(act(cli)) => ended,
        // Dropping the systems ends their processes.
        () = interrupted() => Err(anyhow::anyhow!("interrupted")),
    };
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("pygmy-baselines: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn interrupted() {
    let Ok(mut terminated) = signal(SignalKind::terminate()) else {
        return std::future::pending().await;
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        _ = terminated.recv() => {}
    }
}

async fn act(cli: Cli) -> Result<()> {
    if let Some(Command::Cost(options)) = &cli.command {
        return cost::run(&cli.bin, options).await;
    }
    if let Some(Command::Fill { regions }) = &cli.command {
        let Some(directory) = &cli.backups else { bail!("fill needs --backups DIR before it") };
        let file = chain_store::backup(&cli.bin, directory, *regions).await?;
        println!("{}", file.display());
        return Ok(());
    }
    let results = match &cli.from {
        Some(file) => Results::read(file)?,
        None => measure(&spec(&cli)?).await?,
    };
    println!("\n{}", document::printed(&results));
    if cli.from.is_none() {
        println!("The results are in {}.", cli.out.display());
    }
    let Some(file) = &cli.document else { return Ok(()) };
    let settings = &results.settings;
    let is_short = settings.rounds < DOCUMENT_ROUNDS_MIN || settings.seconds < DOCUMENT_SECONDS_MIN;
    let parts = Part::complete(&results);
    if is_short || parts.is_empty() {
        println!(
            "{} is unchanged: a document needs all phases or `--phases sales`, in at least \
             {DOCUMENT_ROUNDS_MIN} rounds of {DOCUMENT_SECONDS_MIN} s.",
            file.display()
        );
        return Ok(());
    }
    parts.into_iter().try_for_each(|part| document::update(file, &results, part))?;
    println!("The table is in {}, and the charts are in the same directory.", file.display());
    Ok(())
}

fn spec(cli: &Cli) -> Result<RunSpec> {
    if let Some(name) = cli.baselines.iter().find(|name| !name.is_baseline()) {
        let name = name.name();
        bail!("--baselines {name}: this system is always measured; use etcd, postgres or valkey");
    }
    let before = cli.before.clone().map(|program| {
        let file = program.file_name().unwrap_or_default().display().to_string();
        EarlierBuild { name: cli.before_name.clone().unwrap_or(file), program }
    });
    let mut phases = cli.phases.clone();
    if phases.iter().any(|name| name == Part::Sales.name()) {
        phases.extend(Part::Sales.phases().map(|phase| phase.name.to_owned()));
    }
    Ok(RunSpec {
        before,
        program: cli.bin.clone(),
        name: cli.name.clone(),
        baselines: cli.baselines.clone(),
        phases,
        rounds: cli.rounds,
        length: Duration::from_secs(cli.seconds),
        warm_up: Duration::from_secs(cli.warmup),
        items: cli.items,
        customers: cli.customers,
        holds: cli.holds,
        rate: cli.rate,
        old_orders: cli.old_orders,
        backups: cli.backups.clone(),
        parent: cli.dir.clone(),
        out: cli.out.clone(),
    })
}

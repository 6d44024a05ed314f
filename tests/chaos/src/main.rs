//! The program `pygmy-chaos`: parses the command line, runs the test, and returns its exit code.
//!
//! 0: no violation. 1: a violation. 2: the run proves nothing. 3: an error prevented the run. With
//! `--expect-violation`, 0 means a violation and 1 means none.

use std::{net::SocketAddr, path::PathBuf, process::ExitCode, time::Duration};

use anyhow::{Context, Result};
use clap::{Args, Parser, Subcommand};
use pygmy_chaos::{
    bench::{BenchSpec, Operation, bench},
    cluster::{ClusterSpec, Storage},
    failover::failover,
    faults::FaultKind,
    fill::{Filling, fill},
    gaps::median,
    history::NodeIndex,
    load::{LoadSpec, Retry},
    report,
    run::{RunSpec, run},
    upgrade::{self, Build, UpgradeSpec},
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};

/// Injects faults into a Pygmy cluster under load, and checks that no data was lost, duplicated or
/// wrong.
#[derive(Debug, Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    chaos: ChaosArgs,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Measure the fail-over: kill the leader and report the longest time between confirmed writes
    Failover(FailoverArgs),
    /// Measure throughput and latency in a closed loop, without a facade
    Bench(BenchArgs),
    /// Upgrade a cluster of an older build member by member, under load through facades of both
    /// builds
    Upgrade(UpgradeArgs),
    /// Fill a running store with shipped orders or with idempotency keys
    Fill(FillArgs),
}

#[derive(Debug, Args)]
struct FillArgs {
    /// Address of the API of a node, best the leader
    #[arg(long, value_name = "IP:PORT")]
    node: SocketAddr,
    /// Number of orders to add
    #[arg(long)]
    orders: u64,
    /// Kind of the orders
    #[arg(long, value_enum, default_value_t = Filling::Shipped)]
    with: Filling,
    /// Number of clients, each with one request at a time
    #[arg(long, default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    clients: u32,
}

#[derive(Debug, Args)]
struct ClusterArgs {
    /// Program to test
    #[arg(long, value_name = "PATH", default_value = "target/release/pygmy")]
    bin: PathBuf,
    /// Number of nodes: 3 or 5, or 1 without faults
    #[arg(long, default_value_t = 3, value_parser = nodes)]
    nodes: usize,
    /// Create the cluster's directory in DIR instead of the system's temporary directory
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Write the results as JSON to FILE
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

impl ClusterArgs {
    fn spec(&self, storage: Storage) -> ClusterSpec {
        ClusterSpec {
            program: self.bin.clone(),
            nodes: self.nodes,
            parent: self.dir.clone(),
            storage,
            environment: Vec::new(),
        }
    }
}

#[derive(Debug, Args)]
struct ChaosArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Duration of the load. A run with too little traffic repeats its faults, and takes longer
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    /// Repeat the plan of the run with this seed; by default the seed is random. An odd seed
    /// switches `commit_until_shipped` on
    #[arg(long)]
    seed: Option<u64>,
    /// Faults to inject, each at least once
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = FaultKind::DEFAULT)]
    faults: Vec<FaultKind>,
    /// Number of items; all clients buy the same ones
    #[arg(long, default_value_t = 16, value_parser = clap::value_parser!(u32).range(1..=1000))]
    items: u32,
    /// Units of each item at the start
    #[arg(long, default_value_t = 200)]
    stock: u64,
    /// Number of clients that buy
    #[arg(long, default_value_t = 32, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    buyers: u32,
    /// Number of linearizable readers; the number of other readers follows from it
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    readers: u32,
    /// End the load after this number of operations; each occupies about 100 bytes of memory
    #[arg(long, default_value_t = 20_000_000)]
    ops_max: u64,
    /// Start the nodes with PYGMY_SABOTAGE=NAME; they must be built with `--features sabotage`
    #[arg(long, value_name = "NAME")]
    sabotage: Option<String>,
    /// Exit with 0 after a violation, and with 1 without one
    #[arg(long)]
    expect_violation: bool,
}

#[derive(Debug, Args)]
struct FailoverArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Number of times that the leader is killed
    #[arg(long, default_value_t = 10)]
    repeat: u32,
    /// Number of clients that write
    #[arg(long, default_value_t = 16)]
    writers: u32,
    /// Exit with 1 if the median is longer
    #[arg(long, value_name = "MS")]
    median_max_ms: Option<f64>,
}

#[derive(Debug, Args)]
struct BenchArgs {
    #[command(flatten)]
    cluster: ClusterArgs,
    /// Operation to measure
    #[arg(long, value_enum, default_value = "buy")]
    op: Operation,
    /// Number of clients, each with one request at a time
    #[arg(long, default_value_t = 64)]
    clients: u32,
    /// Duration of the measurement
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// Number of items in the store
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    items: u32,
}

#[derive(Debug, Args)]
struct UpgradeArgs {
    /// Program to upgrade to
    #[arg(long, value_name = "PATH", default_value = "target/release/pygmy")]
    bin: PathBuf,
    /// Program to upgrade from
    #[arg(long, value_name = "PATH")]
    old: PathBuf,
    /// Name of the older build in messages, such as its commit
    #[arg(long, value_name = "NAME", default_value = "old")]
    old_name: String,
    /// Seconds of load without a change after each step
    #[arg(long, default_value_t = 3)]
    seconds: u64,
    /// Number of clients that buy
    #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    buyers: u32,
    /// Create the cluster's directory in DIR instead of the system's temporary directory
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Start the new build with PYGMY_SABOTAGE=NAME; it must be built with `--features sabotage`
    #[arg(long, value_name = "NAME")]
    sabotage: Option<String>,
    /// Exit with 0 after a failed upgrade, and with 1 after a successful one
    #[arg(long)]
    expect_violation: bool,
}

fn nodes(text: &str) -> Result<usize, String> {
    let nodes: usize = text.parse().map_err(|_| "not a number".to_owned())?;
    if (1..=NodeIndex::NODES_MAX).contains(&nodes) {
        Ok(nodes)
    } else {
        Err(format!("must be from 1 to {}", NodeIndex::NODES_MAX))
    }
}

const VIOLATION: u8 = 1;
const VOID: u8 = 2;
const NOT_RUN: u8 = 3;

// A single thread, because the load shares the CPUs with the cluster. The kernel kills the nodes
// when the thread that started them ends.
#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let cli = Cli::parse();
    let ended = tokio::select! {
        ended = dispatch(cli) => ended,
        // This drops the cluster, which kills its processes.
        () = interrupted() => Err(anyhow::anyhow!("interrupted")),
    };
    match ended {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("pygmy-chaos: {error:#}");
            ExitCode::from(NOT_RUN)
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

async fn dispatch(cli: Cli) -> Result<u8> {
    match cli.command {
        None => chaos(cli.chaos).await,
        Some(Command::Failover(args)) => measure_failover(args).await,
        Some(Command::Bench(args)) => measure(args).await,
        Some(Command::Upgrade(args)) => upgrade_cluster(args).await,
        Some(Command::Fill(args)) => {
            fill(args.node, args.orders, args.clients, args.with).await.map(|()| 0)
        }
    }
}

async fn chaos(mut args: ChaosArgs) -> Result<u8> {
    let refused = FaultKind::refused(&args.faults);
    for (kind, reason) in &refused {
        println!("SKIPPED: {kind}: {reason}");
    }
    args.faults.retain(|kind| !refused.contains_key(kind));
    anyhow::ensure!(!args.faults.is_empty(), "this machine allows none of the requested faults");
    raise_files_limit();
    let seed = args.seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    let mut cluster = args.cluster.spec(Storage::Small);
    if let Some(name) = &args.sabotage {
        cluster.environment.push(("PYGMY_SABOTAGE".into(), name.into()));
    }
    let spec = RunSpec {
        cluster,
        load: LoadSpec {
            buyers: args.buyers,
            readers: args.readers,
            operations_max: args.ops_max,
            pause: Duration::ZERO,
            retry: Retry::Few,
            seed,
        },
        items: args.items,
        stock: args.stock,
        length: Duration::from_secs(args.seconds),
        seed,
        faults: args.faults,
        has_journal: true,
    };
    println!("seed {seed}");
    let outcome = run(&spec).await?;
    let repeat = repeat_command(seed);
    println!("{}", report::tables(&outcome, &repeat));
    write_json(args.cluster.json, &report::json(&outcome, &repeat))?;
    let violated = outcome.violations() > 0;
    Ok(exit_code(args.expect_violation, violated, outcome.voids.is_empty()))
}

/// Raises the soft limit on open files to the hard one, for the connections of the load.
fn raise_files_limit() {
    let limit = getrlimit(Resource::Nofile);
    // After an error, the limit may still be high enough.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
}

fn exit_code(expect_violation: bool, violated: bool, proves: bool) -> u8 {
    match (expect_violation, violated, proves) {
        (true, true, _) | (false, false, true) => 0,
        (true, false, _) | (false, true, _) => VIOLATION,
        (false, false, false) => VOID,
    }
}

/// The command line of this run, with its seed.
fn repeat_command(seed: u64) -> String {
    let mut words: Vec<String> = std::env::args().collect();
    if !words.iter().any(|word| word == "--seed" || word.starts_with("--seed=")) {
        words.push(format!("--seed {seed}"));
    }
    words.join(" ")
}

async fn measure_failover(args: FailoverArgs) -> Result<u8> {
    let gaps = failover(&args.cluster.spec(Storage::Default), args.writers, args.repeat).await?;
    let (median_ms, longest_ms) = (median(&gaps), gaps.iter().copied().fold(0.0, f64::max));
    println!("longest time between confirmed writes:");
    println!("median {median_ms:.0} ms, maximum {longest_ms:.0} ms");
    let figures = json!({"gaps_ms": gaps, "median_ms": median_ms, "max_ms": longest_ms});
    write_json(args.cluster.json, &figures)?;
    Ok(if args.median_max_ms.is_some_and(|most| median_ms > most) { VIOLATION } else { 0 })
}

async fn measure(args: BenchArgs) -> Result<u8> {
    let spec = BenchSpec {
        operation: args.op,
        clients: args.clients,
        length: Duration::from_secs(args.seconds),
        items: args.items,
    };
    let figures = bench(&args.cluster.spec(Storage::Default), spec).await?;
    println!("{figures}");
    write_json(args.cluster.json, &figures.json())?;
    Ok(0)
}

async fn upgrade_cluster(args: UpgradeArgs) -> Result<u8> {
    let build = |name: &str, program, sabotage: Option<String>| Build {
        name: name.to_owned(),
        program,
        environment: sabotage
            .map(|bug| ("PYGMY_SABOTAGE".into(), bug.into()))
            .into_iter()
            .collect(),
    };
    let spec = UpgradeSpec {
        old: build(&args.old_name, args.old, None),
        new: build("new build", args.bin, args.sabotage),
        load: LoadSpec {
            buyers: args.buyers,
            readers: 1,
            operations_max: u64::MAX,
            pause: Duration::from_millis(50),
            retry: Retry::UntilAnswered,
            seed: rand::random(),
        },
        calm: Duration::from_secs(args.seconds),
        parent: args.dir,
    };
    let outcome = upgrade::upgrade(&spec).await?;
    println!("{}", upgrade::report::text(&outcome));
    let violated = outcome.violations() > 0;
    Ok(exit_code(args.expect_violation, violated, outcome.voids.is_empty()))
}

fn write_json(file: Option<PathBuf>, value: &serde_json::Value) -> Result<()> {
    let Some(file) = file else { return Ok(()) };
    std::fs::write(&file, format!("{value:#}\n"))
        .with_context(|| format!("cannot write {}", file.display()))
}

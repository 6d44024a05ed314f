//! Counts what one secured sale costs each process. docs/internals/cost.md has the method.

mod callgrind;
mod counts;
mod preload;

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, Result, anyhow, ensure};
use futures_util::future::try_join_all;
use pygmy_bench::{Items, Mix, Picker, Session, Target, prepare};

use self::{counts::Counts, preload::Preload};
use crate::{
    channel::{calls::Calls, cluster::ChannelCluster},
    checkout::Shop,
    secured_cluster::SecuredCluster,
};

/// As in the benchmark.
const CLIENTS: u32 = 64;
/// The sales between two checkpoints. They fill one chunk of the history.
const PERIOD: u32 = 1024;
/// As in the benchmark, a checkpoint writes about one item for each sale.
const ITEMS: Items = Items { count: PERIOD };
/// After the items and these sales, the next checkpoint is early in the counted period.
const WARM_UP: u32 = PERIOD * 3 / 2;
/// Wake-ups vary more than the other counts, and are quick to count.
const WAKE_UP_PERIODS: u32 = 16;
/// Longer than the nodes need to add new items to their search indexes, which no reply shows.
const INDEXING: Duration = Duration::from_secs(7);
/// No election disturbs the slow start under valgrind, and no timer starts a checkpoint.
const SETTINGS: [&str; 5] = [
    "PYGMY_RAFT_ELECTION_MIN_MS=5000",
    "PYGMY_RAFT_ELECTION_MAX_MS=6000",
    "PYGMY_CLUSTER_FAILURE_WINDOW_MS=20000",
    "PYGMY_STORAGE_CHECKPOINT_INTERVAL_MS=3600000",
    "MIMALLOC_PURGE_DELAY=-1",
];
/// Of one request.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A kind of sale. Both have three writes.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum Sale {
    /// Read a cart, reserve, confirm and ship
    Checkout,
    /// Hold, report as paid, and report as shipped
    Channel,
}

/// Count instructions, allocations, system calls and wake-ups of one sale
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Count this kind of sale
    #[arg(long, value_enum, default_value = "checkout")]
    sale: Sale,
    /// Compare with the counts in this file, and fail if they are exceeded
    #[arg(long, value_name = "FILE")]
    check: Option<PathBuf>,
    /// Write the counts to this file
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Write the profile of each process to this directory
    #[arg(long, value_name = "DIR", default_value = "target/cost")]
    profiles: PathBuf,
}

/// Counts, and prints the result. Must run inside a `LocalSet`.
pub async fn run(program: &Path, options: &Options) -> Result<()> {
    let recorded = options.check.as_deref().map(Counts::read).transpose()?;
    fs::create_dir_all(&options.profiles)?;
    let mut counts = Counts::default();
    count_wake_ups(program, options.sale, &mut counts).await?;
    count_work(program, options.sale, &options.profiles, &mut counts).await?;
    print!("{}", counts.table(recorded.as_ref().unwrap_or(&Counts::default())));
    println!("The profiles are in {}.", options.profiles.display());
    options.record.iter().try_for_each(|file| counts.write(file))?;
    recorded.map_or(Ok(()), |recorded| counts.check(&recorded))
}

async fn count_work(
    program: &Path,
    sale: Sale,
    profiles: &Path,
    counts: &mut Counts,
) -> Result<()> {
    eprintln!("counting under valgrind, which takes about a minute");
    let preload = Preload::compile().await?;
    let begin = async |id| callgrind::begin(id).await.and_then(|()| preload.allocations(id));
    let end = async |name: &str, id, before: [u64; 2]| {
        let [calls, bytes] = preload.allocations(id)?;
        ensure!(calls > 0, "no allocation was counted; build the program with its symbols");
        let totals = callgrind::end(&preload, id, &profiles.join(name)).await?;
        Ok(vec![
            ("instructions", totals.instructions),
            ("allocations", calls - before[0]),
            ("allocated bytes", bytes - before[1]),
            ("system calls", totals.system_calls),
        ])
    };
    count(program, &preload, callgrind::command(&preload), (sale, PERIOD), counts, begin, end).await
}

/// Runs without valgrind, whose threads wake each other to pass on its lock.
async fn count_wake_ups(program: &Path, sale: Sale, counts: &mut Counts) -> Result<()> {
    eprintln!("counting wake-ups");
    let end = async |_: &str, id, before| {
        Ok(vec![(counts::WAKE_UPS, sleeps(id)?.saturating_sub(before))])
    };
    let preload = Preload::compile().await?;
    count(
        program,
        &preload,
        Vec::new(),
        (sale, WAKE_UP_PERIODS * PERIOD),
        counts,
        async |id| sleeps(id),
        end,
    )
    .await
}

/// How often the threads of a process have gone to sleep, from proc_pid_status(5).
fn sleeps(id: u32) -> Result<u64> {
    let threads = fs::read_dir(format!("/proc/{id}/task"))?.flatten();
    let of = |thread: fs::DirEntry| {
        let status = fs::read_to_string(thread.path().join("status")).ok()?;
        let count = status.lines().find_map(|line| line.strip_prefix("voluntary_ctxt_switches:"));
        count?.trim().parse::<u64>().ok()
    };
    Ok(threads.filter_map(of).sum())
}

/// Starts a cluster under `command`, and adds what each server counts from `begin` to `end`.
async fn count<T>(
    program: &Path,
    preload: &Preload,
    command: Vec<String>,
    (sale, sales): (Sale, u32),
    counts: &mut Counts,
    begin: impl AsyncFn(u32) -> Result<T>,
    end: impl AsyncFn(&str, u32, T) -> Result<Vec<(&'static str, u64)>>,
) -> Result<()> {
    // In memory, so that the speed of a disk does not decide the size of batches.
    let directory = tempfile::tempdir_in("/dev/shm").context("cannot write to /dev/shm")?;
    let mut prefix = SETTINGS.map(str::to_owned).to_vec();
    prefix.push(format!("PYGMY_STORAGE_CHECKPOINT_ENTRIES={}", 3 * PERIOD));
    prefix.extend(preload.variables().into_iter().chain(command));
    let cluster =
        SecuredCluster::start(prefix, program, directory.path(), None, ITEMS, TIMEOUT).await?;

    match sale {
        Sale::Checkout => {
            let prepared = prepare(&cluster.catalog, ITEMS, |_| {}).await;
            prepared.map_err(|fault| anyhow!("cannot create the items: {}", fault.detail))?;
            count_at(&cluster, preload, sales, counts, begin, end).await
        }
        Sale::Channel => {
            let cluster = ChannelCluster::new(cluster);
            cluster.create_items().await?;
            count_at(&cluster.shop(Calls::Sale), preload, sales, counts, begin, end).await
        }
    }
}

async fn count_at<T>(
    cluster: &impl Shop,
    preload: &Preload,
    sales: u32,
    counts: &mut Counts,
    begin: impl AsyncFn(u32) -> Result<T>,
    end: impl AsyncFn(&str, u32, T) -> Result<Vec<(&'static str, u64)>>,
) -> Result<()> {
    tokio::time::sleep(INDEXING).await;
    preload.slow_down()?;
    let client =
        |number| (cluster.target().session(number), Picker::new(Mix::Buy, ITEMS, 1, 0, number));
    let mut clients: Vec<_> = (0..CLIENTS).map(client).collect();
    sell(&mut clients, WARM_UP).await?;

    let servers = cluster.servers().await?;
    let begun = try_join_all(servers.values().map(|id| begin(*id))).await?;

    sell(&mut clients, sales).await?;

    let ended = servers.iter().zip(begun).map(|((name, id), begun)| end(name, *id, begun));
    for (server, totals) in servers.keys().zip(try_join_all(ended).await?) {
        let process = if server.starts_with("node") { "followers" } else { server };
        for (name, total) in totals {
            counts.add(name, process, total as f64 / f64::from(sales));
        }
    }
    ensure!(cluster.servers().await? == servers, "the leader has changed; count again");
    Ok(())
}

/// In each round, all clients begin a sale together.
async fn sell(clients: &mut [(impl Session, Picker)], sales: u32) -> Result<()> {
    for _ in 0..sales / CLIENTS {
        let round =
            clients.iter_mut().map(async |(session, picker)| session.perform(&picker.pick()).await);
        try_join_all(round).await.map_err(|fault| anyhow!("a sale failed: {}", fault.detail))?;
    }
    Ok(())
}

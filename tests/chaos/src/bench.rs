//! Measures throughput and latency in a closed loop, without a facade, with `pygmy-bench`.

use std::{fmt, future::pending, time::Duration};

use anyhow::{Context, Result, anyhow, ensure};
use clap::ValueEnum;
use pygmy_bench::{Items, Mix, Plan, Store, Tally, Target, prepare, run};
use serde_json::{Value, json};
use tokio::task::LocalSet;

use crate::cluster::{Cluster, ClusterSpec};

/// The time under load before the measurement.
const WARM_UP: Duration = Duration::from_secs(2);
/// The timeout of an operation.
const TIMEOUT: Duration = Duration::from_secs(10);

/// An operation to measure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Operation {
    /// Order one unit of a random item, with an idempotency key.
    Buy,
    /// Replace a random item.
    Put,
    /// Read a random item linearizably.
    GetLinearizable,
    /// Read a random item with consistency `stale`.
    GetStale,
}

/// The settings of a measurement.
#[derive(Debug, Clone, Copy)]
pub struct BenchSpec {
    /// The operation.
    pub operation: Operation,
    /// The number of clients, each with one request at a time. They are spread over the nodes.
    pub clients: u32,
    /// The duration of the measurement.
    pub length: Duration,
    /// The number of items in the store.
    pub items: u32,
}

/// The measured values.
#[derive(Debug)]
pub struct Figures {
    /// Successful operations per second.
    pub rate: f64,
    /// The number of failed operations.
    pub errors: u64,
    /// The durations of the operations.
    pub tally: Tally,
    /// The resident memory of the largest node in bytes: without data, and after the load.
    pub memory_bytes: (u64, u64),
}

impl Figures {
    /// The figures as JSON.
    pub fn json(&self) -> Value {
        json!({
            "operations_per_second": self.rate,
            "errors": self.errors,
            "p50_us": self.tally.quantile(0.5).as_micros(),
            "p99_us": self.tally.quantile(0.99).as_micros(),
            "max_us": self.tally.longest().as_micros(),
            "memory_idle_bytes": self.memory_bytes.0,
            "memory_after_bytes": self.memory_bytes.1,
        })
    }
}

impl fmt::Display for Figures {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let millis = |quantile| self.tally.quantile(quantile).as_secs_f64() * 1e3;
        write!(
            out,
            "{:.0} operations/s, p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms, {} errors; memory of \
             the largest node {} MB idle, {} MB after",
            self.rate,
            millis(0.5),
            millis(0.99),
            self.tally.longest().as_secs_f64() * 1e3,
            self.errors,
            self.memory_bytes.0 >> 20,
            self.memory_bytes.1 >> 20,
        )
    }
}

/// Starts a cluster and measures an operation.
pub async fn bench(cluster: &ClusterSpec, spec: BenchSpec) -> Result<Figures> {
    let cluster = Cluster::start(cluster).await?;
    let figures = LocalSet::new().run_until(bench_on(&cluster, spec)).await;
    if figures.is_err() {
        cluster.keep();
    }
    cluster.stop().await?;
    figures.with_context(|| format!("logs: {}", cluster.directory().display()))
}

/// Spreads the clients over the nodes.
struct Nodes(Vec<Store>);

impl Target for Nodes {
    type Session = <Store as Target>::Session;

    fn session(&self, client: u32) -> Self::Session {
        self.0[client as usize % self.0.len()].session(client)
    }
}

async fn bench_on(cluster: &Cluster, spec: BenchSpec) -> Result<Figures> {
    let idle = memory_bytes(cluster);
    let store = Nodes(cluster.apis().iter().map(|api| Store::unchecked(*api, TIMEOUT)).collect());
    let items = Items { count: spec.items };
    let prepared = prepare(&store, items, |_| ()).await;
    prepared.map_err(|fault| anyhow!("cannot create the items: {}", fault.detail))?;
    println!("{} items loaded, measuring", spec.items);
    let mix = match spec.operation {
        Operation::Buy => Mix::Buy,
        Operation::Put => Mix::Put,
        Operation::GetLinearizable => Mix::Get,
        Operation::GetStale => Mix::GetStale,
    };
    let BenchSpec { clients, length, .. } = spec;
    let plan =
        Plan { mix, items, batch: 1, clients, rate: None, warm_up: WARM_UP, length, seed: 0 };
    let outcome = run(&store, &plan, |_| (), pending()).await?;
    let (rate, tally) = (outcome.per_second(), outcome.total());
    ensure!(tally.finished() > 0, "no operation succeeded, {} failed", tally.failed());
    Ok(Figures { rate, errors: tally.failed(), tally, memory_bytes: (idle, memory_bytes(cluster)) })
}

fn memory_bytes(cluster: &Cluster) -> u64 {
    cluster.nodes().iter().filter_map(|node| node.memory_bytes()).max().unwrap_or(0)
}

//! The load generator, the shop and the command line in a user's program.

use std::{collections::VecDeque, io, time::Duration};

use anyhow::{Context, ensure};
use clap::Parser;
use pygmy::{
    bench::{
        self, End, Fault, Items, Kind, Mix, OpenLoop, Operation, Outcome, Plan, Session, Tally,
        Target,
    },
    cli::{Cli, Exit},
    shop::{Input, Pipe, Shop, Terminal},
};
use tokio::{runtime::Handle, task::LocalSet};

use crate::servers::Node;

pub(crate) async fn check(node: &Node) -> anyhow::Result<()> {
    LocalSet::new().run_until(load(node)).await.context("load generator")?;
    shop(node).await.context("shop")?;
    command_line(node).await.context("command line")
}

/// Another system, which the program measures for comparison.
struct Own;

impl Target for Own {
    type Session = Own;

    fn session(&self, _client: u32) -> Own {
        Own
    }
}

impl Session for Own {
    async fn perform(&mut self, operation: &Operation<'_>) -> Result<(), Fault> {
        tokio::task::yield_now().await;
        match operation.kind {
            Kind::Buy | Kind::Put | Kind::Get => Ok(()),
            Kind::GetStale | Kind::GetSession => Err(Fault::refusal("no", "not offered")),
            Kind::Batch => Err(Fault { code: "no".into(), detail: String::new(), is_outage: true }),
        }
    }
}

async fn load(node: &Node) -> anyhow::Result<()> {
    let items = Items { count: 10 };
    let plan = Plan {
        mix: Mix::Buy,
        items,
        batch: 1,
        clients: 2,
        rate: None,
        warm_up: Duration::ZERO,
        length: Duration::from_millis(100),
        seed: 1,
    };
    let forever = std::future::pending::<()>;
    let outcome = bench::run(&Own, &plan, |second| drop(second.json()), forever()).await?;
    ensure!(matches!(outcome.end, End::Complete) && outcome.per_second().is_finite());

    let store = bench::Store::at(node.url(), Duration::from_secs(60)).await?;
    bench::prepare(&store, items, |_| {}).await.map_err(|fault| anyhow::anyhow!("{fault:?}"))?;
    plan.check(&store).await.map_err(|fault| anyhow::anyhow!("{fault:?}"))?;
    let outcome: Outcome = bench::run(&store, &plan, |_| {}, forever()).await?;
    let mut total: Tally = outcome.total();
    ensure!(total.failed() == 0, "{:?}", total.errors());
    total.finish();
    let (_, _): (u64, u64) = (total.finished(), total.latencies());
    let (_, _): (Duration, Duration) = (total.quantile(0.5), total.longest());
    ensure!(outcome.orders_per_second().is_some() && !outcome.is_behind());
    ensure!(outcome.json().is_object() && total.latency_json().is_object());
    let (measured, open): (Duration, Option<OpenLoop>) = (outcome.measured, outcome.open);
    ensure!(measured >= plan.length && open.is_none());
    Ok(())
}

/// The input of a scripted customer.
struct Script(VecDeque<&'static str>);

impl Input for Script {
    fn line(&mut self, _prompt: &str) -> io::Result<Option<String>> {
        Ok(self.0.pop_front().map(str::to_owned))
    }
}

async fn shop(node: &Node) -> anyhow::Result<()> {
    let (client, runtime) = (node.client()?, Handle::current());
    let visits = move || {
        let mut seen = Vec::new();
        let script = Script(["1", "Misc", "b"].into());
        Shop::new(client.clone(), runtime.clone(), script, &mut seen).visit()?;
        let pipe = Pipe::new(io::Cursor::new("2\n7\nb\nq\n"), io::sink());
        Shop::new(client, runtime, pipe, &mut seen).visit()?;
        io::Result::Ok(seen)
    };
    let seen = String::from_utf8(tokio::task::spawn_blocking(visits).await??)?;
    ensure!(seen.matches("Gossip").count() == 2, "{seen}");
    let _: fn() -> io::Result<Terminal> = Terminal::new;
    Ok(())
}

async fn command_line(node: &Node) -> anyhow::Result<()> {
    let cli = Cli::try_parse_from(["pygmy", "wait", "--quiet", "--url", node.url()])?;
    let code = match pygmy::cli::run(cli).await {
        Exit::Ok => 0,
        Exit::No => 1,
        Exit::Usage => 2,
        Exit::Unavailable => 3,
        Exit::Unknown => 4,
    };
    ensure!(code == 0, "{code}");
    Ok(())
}

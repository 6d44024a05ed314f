//! `pygmy bench`: generates load on a store and shows the results.

use std::{io, time::Duration};

use indicatif::{ProgressBar, ProgressStyle};
use pygmy_base::task::spawn_blocking;
use pygmy_bench::{
    CART_ITEMS, End, Fault, Items, Kind, Mix, OpenLoop, Operation, Outcome, Plan, Second, Session,
    Store, Tally, Target, prepare, run,
};
use serde_json::{Value, json};
use tokio::task::LocalSet;

use crate::{
    cli::{
        CommandError, CommandOutput, Exit,
        args::{self, Bench},
        print,
        text::show,
    },
    client::{Client, Timeouts, request::GetStockPolicy},
    config::MEMBERS_MAX,
};

pub(in crate::cli) async fn bench(args: Bench) -> Result<CommandOutput, CommandError> {
    // A single thread, because the store may run on the same machine.
    let measuring = spawn_blocking(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(from_io)?;
        LocalSet::new().block_on(&runtime, measure(args))
    });
    measuring.await.map_err(|error| from_io(io::Error::other(error)))?
}

fn from_io(error: io::Error) -> CommandError {
    let message = format!("the benchmark cannot run: {error}");
    CommandError { message, exit: Exit::No }
}

async fn measure(mut args: Bench) -> Result<CommandOutput, CommandError> {
    let plan = plan(&args);
    let timeout = Duration::from_secs(args.timeout);
    let target = args::Target::find(&args.url, &args.given, &args.ca)?.with_members(&args.scheme);
    args.url.clone_from(&target.url);
    let client = target.client(Timeouts::default(), args.token.read()?)?;
    let store = if args.direct {
        let store = Store::direct_client(&client, args.scheme.or(client.scheme()), timeout).await?;
        if args.spread_writes { store.spread_writes() } else { store }
    } else {
        Store::at_client(&client, timeout).await?
    };
    let store = match args.checkout {
        true => check_checkout(&args, &client).await.map(|()| store.checkouts(plan.items))?,
        false => store,
    };
    if !args.no_prepare {
        create_items(&store, &plan, &args.url).await?;
        await_replicas(&store, &plan).await;
    }
    plan.check(&store).await.map_err(|(kind, fault)| failed_check(kind, &fault, &args))?;
    let progress = ProgressBar::new(args.seconds);
    let style = ProgressStyle::with_template("{bar:30} {pos} of {len} s  {msg}");
    progress.set_style(style.expect("the template is valid"));
    progress.set_message("warming up");
    progress.tick();
    let mut output_closed = false;
    let each_second = |second: Second<'_>| {
        progress.set_position(second.number);
        progress.set_message(summary(&second));
        if args.json {
            // The reader may have closed the pipe. The measurement continues without output.
            output_closed |= print(&second.json().to_string()).is_err();
        }
    };
    let outcome = run(&store, &plan, each_second, interrupted()).await.map_err(from_io)?;
    progress.finish_and_clear();
    let (exit, problems) = evaluate(&outcome, &args.url);
    let text = if args.json && output_closed {
        String::new()
    } else if args.json {
        result_json(&args, &store, &outcome).to_string()
    } else {
        report(&args, &store, &outcome)
    };
    Ok(CommandOutput { text, note: (!problems.is_empty()).then(|| problems.join("\n")), exit })
}

/// Refuses a checkout that cannot work. The policy is not set here, because it is the whole shop's.
async fn check_checkout(args: &Bench, client: &Client) -> Result<(), CommandError> {
    if !matches!(args.mix, Mix::Buy | Mix::Hot) || (args.items as usize) < CART_ITEMS {
        let message =
            format!("--checkout needs --mix buy or hot, and at least {CART_ITEMS} --items");
        return Err(CommandError::usage(message));
    }
    if client.execute(GetStockPolicy::new()).await?.commit_until_shipped {
        return Ok(());
    }
    let message = "cannot measure checkouts: this store ships no orders; on a store for tests, run \
                   `pygmy policy set commit_until_shipped=true`";
    Err(CommandError { message: message.to_owned(), exit: Exit::No })
}

fn plan(args: &Bench) -> Plan {
    Plan {
        mix: args.mix,
        items: Items { count: args.items },
        batch: args.batch.into(),
        clients: args.clients,
        rate: args.rate,
        warm_up: Duration::from_secs(args.warmup),
        length: Duration::from_secs(args.seconds),
        seed: args.seed,
    }
}

async fn interrupted() {
    if tokio::signal::ctrl_c().await.is_err() {
        // Without a handler, the signal ends the process.
        std::future::pending::<()>().await;
    }
}

async fn create_items(store: &Store, plan: &Plan, url: &str) -> Result<(), CommandError> {
    let count = plan.items.count;
    let progress = ProgressBar::new(count.into());
    progress.set_style(
        ProgressStyle::with_template("{bar:30} {pos} of {len} items created")
            .expect("the template is valid"),
    );
    let created = prepare(store, plan.items, |done| progress.set_position(done.into())).await;
    progress.finish_and_clear();
    created.map_err(|fault| CommandError {
        message: format!(
            "cannot create the {count} items: {}; check `pygmy cluster status --url {url}`, and \
             run the same command again",
            fault.detail
        ),
        exit: if fault.is_outage { Exit::Unavailable } else { Exit::No },
    })
}

/// Waits until the replicas have the new items, so that stale reads find them. Consecutive clients
/// read from different replicas, and a linearizable read makes its replica catch up.
async fn await_replicas(store: &Store, plan: &Plan) {
    for client in (0..).take(MEMBERS_MAX) {
        // Different items, because a facade caches them.
        let items = [plan.items.id(client % plan.items.count)];
        let read = Operation { kind: Kind::Get, items: &items, number: 0 };
        // The check before the measurement reports a store that fails.
        if store.session(client).perform(&read).await.is_err() {
            return;
        }
    }
}

/// The error for an operation that failed before the measurement.
fn failed_check(kind: Kind, fault: &Fault, args: &Bench) -> CommandError {
    let (name, url) = (kind.name(), &args.url);
    let missing = fault.code.starts_with("404") || fault.code.starts_with("405");
    let next = if kind == Kind::Batch && missing {
        "the store does not support POST /v1/orders/batch; use a newer version or another --mix"
            .to_owned()
    } else if missing && args.no_prepare {
        "the items do not exist; run without --no-prepare".to_owned()
    } else {
        format!("check `pygmy cluster status --url {url}`, and run the same command again")
    };
    CommandError {
        message: format!(
            "cannot measure, because the first {name} failed: {} ({}); {next}",
            fault.detail, fault.code
        ),
        exit: if fault.is_outage { Exit::Unavailable } else { Exit::No },
    }
}

/// The exit code, and the problems to print besides the results.
fn evaluate(outcome: &Outcome, url: &str) -> (Exit, Vec<String>) {
    let (mut exit, mut problems) = (Exit::Ok, Vec::new());
    let failed = outcome.total().failed();
    if failed > 0 {
        exit = Exit::No;
        problems.push(format!(
            "pygmy: {failed} operations failed; the results show their error codes, and the logs \
             of the nodes may contain details"
        ));
    }
    if let Some(open) = outcome.open.filter(|_| outcome.is_behind()) {
        exit = Exit::No;
        problems.push(format!(
            "pygmy: the rate was not reached: {:.0} of {} operations per second, {} still waited \
             for a client at the end and were never sent. Use a lower --rate, or more --clients if \
             the store is not fully loaded",
            outcome.per_second(),
            open.asked,
            open.unsent,
        ));
    }
    match &outcome.end {
        End::Complete => {}
        End::Interrupted => {
            exit = Exit::No;
            problems.push("pygmy: interrupted; the results cover the time until then".into());
        }
        End::Gone { silent, last } => {
            exit = Exit::Unavailable;
            let last = last.as_ref().map_or("no reply", |fault| &fault.detail);
            problems.push(format!(
                "pygmy: the store became unreachable: no reply in the last {:.1} s ({last}). The \
                 results cover the {:.1} s until this was detected; check `pygmy cluster status \
                 --url {url}`",
                silent.as_secs_f64(),
                outcome.measured.as_secs_f64(),
            ));
        }
    }
    (exit, problems)
}

fn result_json(args: &Bench, store: &Store, outcome: &Outcome) -> Value {
    let mut line = json!({
        "type": "result",
        "version": env!("CARGO_PKG_VERSION"),
        "url": args.url,
        "direct": args.direct,
        "spread_writes": args.spread_writes,
        "nodes": store.node_count(),
        "mix": args.mix.name(),
        "checkout": args.checkout,
        "clients": args.clients,
        "items": args.items,
        "batch": (args.mix == Mix::Batch).then_some(args.batch),
        "loop": if args.rate.is_some() { "open" } else { "closed" },
    });
    if let (Value::Object(line), Value::Object(figures)) = (&mut line, outcome.json()) {
        line.extend(figures);
    }
    line
}

fn summary(second: &Second<'_>) -> String {
    let tally = second.tally;
    let mut text = format!(
        "{} operations/s, p50 {} ms, p99 {} ms",
        tally.finished(),
        millis(tally.quantile(0.5)),
        millis(tally.quantile(0.99)),
    );
    if tally.failed() > 0 {
        text += &format!(", {} failed", tally.failed());
    }
    if let Some(backlog) = second.backlog.filter(|backlog| *backlog > 0) {
        text += &format!(", {backlog} waiting");
    }
    text
}

fn report(args: &Bench, store: &Store, outcome: &Outcome) -> String {
    let place = match (args.direct, store.node_count()) {
        (false, _) => args.url.clone(),
        (true, nodes) => format!("{nodes} nodes directly"),
    };
    let mut text = format!(
        "{}{}, {} clients, {:.1} s, {}, {} items, {place}\n",
        args.mix.name(),
        if args.checkout { " with whole checkouts" } else { "" },
        args.clients,
        outcome.measured.as_secs_f64(),
        match args.rate {
            None => "closed loop".into(),
            Some(rate) => format!("open loop with {rate} operations/s"),
        },
        args.items,
    );
    let headings =
        ["", "#per second", "#p50 ms", "#p90 ms", "#p99 ms", "#p99.9 ms", "#max ms", "#failed"];
    let mut rows: Vec<_> =
        outcome.kinds.iter().map(|(kind, tally)| row(kind.name(), tally, outcome)).collect();
    if rows.len() > 1 {
        rows.push(row("all", &outcome.total(), outcome));
    }
    text += &show::table(&headings, rows);
    if let Some(orders) = outcome.orders_per_second() {
        text += &format!("\n{orders:.0} orders per second");
    }
    let errors = outcome.total();
    for (code, count) in errors.errors() {
        text += &format!("\n{count} failed: {code}");
    }
    if errors.failed() > 0 {
        let took = |quantile| millis(errors.error_quantile(quantile));
        text += &format!("\nlatency of failures: p50 {} ms, p99 {} ms", took(0.5), took(0.99));
    }
    if let Some(OpenLoop { asked, due, late, unsent, backlog_max }) = outcome.open {
        text += &format!(
            "\nrequested {asked} operations/s, achieved {:.0}: {due} due, {late} sent more than 1 \
             ms late, {unsent} never sent, at most {backlog_max} waiting for a client",
            outcome.per_second(),
        );
    }
    if let Some(each) = outcome.processor_per_operation() {
        text += &format!(
            "\nload generator: {:.1} us of CPU time per operation, {:.0} % of one CPU",
            each.as_secs_f64() * 1e6,
            outcome.processor_share() * 100.0,
        );
    }
    text
}

fn row(name: &str, tally: &Tally, outcome: &Outcome) -> Vec<String> {
    let seconds = outcome.measured.as_secs_f64().max(f64::MIN_POSITIVE);
    let mut row = vec![name.to_owned(), format!("{:.0}", tally.finished() as f64 / seconds)];
    let latencies = [0.5, 0.9, 0.99, 0.999].map(|quantile| tally.quantile(quantile));
    let known = tally.latencies() > 0;
    row.extend(
        latencies
            .into_iter()
            .chain([tally.longest()])
            .map(|latency| if known { millis(latency) } else { "-".into() }),
    );
    row.push(tally.failed().to_string());
    row
}

fn millis(latency: Duration) -> String {
    format!("{:.2}", latency.as_secs_f64() * 1e3)
}

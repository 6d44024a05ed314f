//! `pygmy import-orders`: imports a file of order history of any size.
//!
//! The whole file is read before the first order is stored: its rows are sorted by order, and the
//! orders by date. The store skips the orders that it has, so a second run continues the first.

use std::io::{self, Read};

use indicatif::{ProgressBar, ProgressStyle};
use jiff::Timestamp;
use pygmy_table::{
    DecimalMark,
    amount::DECIMALS_DEFAULT,
    orders::{self, DateOrder, OrderBuilder, OrderColumnMap, OrderOptions, OrderRow},
};
use serde::Serialize;

use super::{
    CommandError, CommandOutput, Exit,
    args::ImportOrders,
    files, no, show,
    sorter::{Record, Sorted, Sorter},
};
use crate::{
    api::{
        BATCH_ORDERS_MAX, IMPORT_PROBLEMS_MAX, MoneyPolicy, PastOrders, PastOrdersReport,
        RowProblem,
    },
    client::request::{self, GetCurrency},
};

/// The JSON of one request, unless it has a single order: below the default limit of a body.
const REQUEST_BYTES: usize = 240 << 10;
/// The most bytes of the rows of one order.
const ORDER_BYTES_MAX: usize = 2 << 20;

/// The result of the command.
#[derive(Default, Serialize)]
struct Report {
    dry_run: bool,
    rows: u64,
    orders: u64,
    created: u64,
    existing: u64,
    refused: u64,
    /// The dates of the first and the last order that was read.
    first_placed_at: Option<String>,
    last_placed_at: Option<String>,
    columns: Vec<Column>,
    notes: Vec<String>,
    /// The first refused orders.
    problems: Vec<Problem>,
}

#[derive(Serialize)]
struct Column {
    name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    field: Option<String>,
}

#[derive(Serialize)]
struct Problem {
    order: String,
    #[serde(flatten)]
    place: RowProblem,
}

impl Report {
    fn add_problem(&mut self, order: &str, place: RowProblem) {
        if self.problems.len() < IMPORT_PROBLEMS_MAX {
            self.problems.push(Problem { order: order.to_owned(), place });
        }
    }

    fn refuse(&mut self, order: &str, place: RowProblem) {
        self.refused += 1;
        self.add_problem(order, place);
    }

    /// Adds the reply to a request whose orders begin on these lines.
    fn add_reply(&mut self, reply: PastOrdersReport, sent: &PastOrders, lines: &[u64]) {
        self.created += reply.created;
        self.existing += reply.existing;
        self.refused += reply.refused;
        for problem in reply.problems {
            let position = usize::try_from(problem.position).unwrap_or(usize::MAX);
            if let Some((order, &line)) = sent.orders.get(position).zip(lines.get(position)) {
                let (pointer, detail) = (problem.pointer, problem.detail);
                self.add_problem(&order.number, RowProblem { line, pointer, detail });
            }
        }
    }
}

pub(super) async fn import(args: ImportOrders) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let options = options(&args, client.execute(GetCurrency::new()).await?)?;
    let path = args.file.clone();
    let read = tokio::task::spawn_blocking(move || {
        let shown = path.display();
        let cannot_read = |error| CommandError::usage(format!("cannot read {shown}: {error}"));
        let (file, length) = files::open(&path).map_err(cannot_read)?;
        read(file, length, options)
    });
    let (mut report, mut orders) = read.await.map_err(|error| no(error.to_string()))??;
    report.dry_run = args.dry_run;
    let progress =
        progress(Some(report.orders - report.refused), "storing", "{human_pos}/{human_len} orders");
    loop {
        let (body, lines) = next_request(&mut orders).map_err(cannot_sort)?;
        let Some(last) = body.orders.last() else { break };
        report.first_placed_at.get_or_insert_with(|| body.orders[0].placed_at.clone());
        report.last_placed_at = Some(last.placed_at.clone());
        let reply = client.execute(request::ImportOrders::new(&body).dry_run(args.dry_run)).await;
        match reply {
            Ok(reply) => report.add_reply(reply, &body, &lines),
            Err(error)
                if lines.len() == 1 && error.refusal().is_some_and(|why| why.status == 413) =>
            {
                report.refuse(&last.number, too_large(lines[0], "api.body_limit_bytes"));
            }
            Err(error) => return Err(interrupted(error.into(), &report)),
        }
        progress.inc(lines.len() as u64);
    }
    progress.finish_and_clear();
    report.problems.sort_by_key(|problem| problem.place.line);
    let exit = if report.refused == 0 { Exit::Ok } else { Exit::No };
    if args.reading.json {
        return Ok(CommandOutput::json(&report, exit));
    }
    Ok(CommandOutput { text: summary(&report), note: notes(&report), exit })
}

fn options(args: &ImportOrders, money: MoneyPolicy) -> Result<OrderOptions, CommandError> {
    let encoding = args.form.encoding.as_deref().map(|name| {
        let unknown = || format!("--encoding: {name:?} is not an encoding like windows-1252");
        pygmy_table::encoding(name).ok_or_else(unknown)
    });
    let map = OrderColumnMap::parse(&args.form.map.join(","));
    Ok(OrderOptions {
        map: map.map_err(|detail| CommandError::usage(format!("--map: {detail}")))?,
        encoding: encoding.transpose().map_err(CommandError::usage)?,
        decimal: args.form.decimal.as_deref().and_then(DecimalMark::parse),
        dates: args.dates.as_deref().and_then(DateOrder::parse),
        time_zone: args.time_zone.clone(),
        currency: money.currency,
        currency_decimals: money.decimals.unwrap_or(DECIMALS_DEFAULT),
    })
}

/// The error of a request after others may have stored their orders.
fn interrupted(error: CommandError, report: &Report) -> CommandError {
    if report.dry_run || report.created == 0 && error.exit != Exit::Unknown {
        return error;
    }
    let (cause, created) = (error.message.trim_end_matches('.'), report.created);
    let message = format!(
        "{cause}. At least {created} orders were imported before. Run the same command again to \
         continue: it imports no order twice."
    );
    CommandError { message, exit: Exit::Unknown }
}

fn cannot_sort(error: io::Error) -> CommandError {
    let directory = std::env::temp_dir();
    no(format!(
        "cannot sort the orders in {}: {error}; set TMPDIR to a directory with free space of four \
         times the size of the file",
        directory.display()
    ))
}

fn progress(length: Option<u64>, step: &str, counts: &str) -> ProgressBar {
    let template = format!("{step} {{wide_bar}} {counts} {{eta}}");
    match (length, ProgressStyle::with_template(&template)) {
        (Some(length), Ok(style)) => ProgressBar::new(length).with_style(style),
        _ => ProgressBar::new_spinner(),
    }
}

/// Reads the orders of a file, sorted by date. The key of each ends with its first line.
fn read(
    file: impl Read,
    length: Option<u64>,
    options: OrderOptions,
) -> Result<(Report, Sorted), CommandError> {
    let (mut report, mut rows, mut written) = (Report::default(), Sorter::new(), Ok(()));
    let bar = progress(length, "reading", "{bytes}/{total_bytes}");
    let builder = orders::read(bar.wrap_read(file), options, |number, row| {
        report.rows += 1;
        if written.is_ok() {
            let key = [number.as_bytes(), &[0], &row.line.to_be_bytes()].concat();
            written = rows.push((key, row.values.into_bytes()));
        }
    });
    bar.finish_and_clear();
    let mut builder = builder.map_err(|refusal| {
        CommandError::usage(format!("{} Nothing was imported.", refusal.detail))
    })?;
    let rows = written.and_then(|()| rows.finish()).map_err(cannot_sort)?;
    let bar = progress(Some(report.rows), "sorting", "{human_pos}/{human_len} rows");
    let orders =
        build_orders(bar.wrap_iter(rows), &mut builder, &mut report).map_err(cannot_sort)?;
    bar.finish_and_clear();
    let columns = builder.columns().into_iter();
    report.columns = columns.map(|(name, field)| Column { name, field }).collect();
    report.notes = builder.notes();
    Ok((report, orders))
}

/// A key without the line at its end, and that line.
fn split_key(key: &[u8]) -> (&[u8], u64) {
    let (start, line) = key.split_last_chunk().expect("each key ends with a line");
    (start, u64::from_be_bytes(*line))
}

fn build_orders(
    records: impl Iterator<Item = io::Result<Record>>,
    builder: &mut OrderBuilder,
    report: &mut Report,
) -> io::Result<Sorted> {
    let (mut orders, mut records) = (Sorter::new(), records.peekable());
    while let Some(first) = records.next().transpose()? {
        let key = first.0.clone();
        let (number, line) = split_key(&key);
        let is_same = |next: &io::Result<Record>| {
            next.as_ref().is_ok_and(|(key, _)| split_key(key).0 == number)
        };
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for record in [Ok(first)].into_iter().chain(std::iter::from_fn(|| records.next_if(is_same)))
        {
            let (key, values) = record?;
            bytes += values.len();
            if bytes <= ORDER_BYTES_MAX {
                let values = String::from_utf8(values).map_err(io::Error::other)?;
                rows.push(OrderRow { line: split_key(&key).1, values });
            }
        }
        report.orders += 1;
        let built = match bytes <= ORDER_BYTES_MAX {
            true => builder.build(&rows),
            false => Err(too_large(line, &format!("{ORDER_BYTES_MAX} bytes"))),
        };
        match built {
            Ok(order) => {
                let at_ms = order.placed_at.parse().map_or(0, Timestamp::as_millisecond);
                let key = [at_ms.to_be_bytes(), line.to_be_bytes()].concat();
                orders.push((key, serde_json::to_vec(&order)?))?;
            }
            Err(problem) => {
                report.refuse(String::from_utf8_lossy(number).trim_end_matches('\0'), problem);
            }
        }
    }
    orders.finish()
}

fn too_large(line: u64, limit: &str) -> RowProblem {
    let detail = format!("the order is larger than {limit}; split it");
    RowProblem { line, pointer: String::new(), detail }
}

/// The orders of the next request, and the first line of each.
fn next_request(orders: &mut Sorted) -> io::Result<(PastOrders, Vec<u64>)> {
    let (mut body, mut lines, mut bytes) = (PastOrders::default(), Vec::new(), 0);
    while lines.len() < BATCH_ORDERS_MAX
        && let Some(length) = orders.peek().map(|(_, json)| json.len())
        && (lines.is_empty() || bytes + length <= REQUEST_BYTES)
        && let Some((key, json)) = orders.next().transpose()?
    {
        bytes += length;
        lines.push(split_key(&key).1);
        body.orders.push(serde_json::from_slice(&json)?);
    }
    Ok((body, lines))
}

fn summary(report: &Report) -> String {
    let Report { rows, orders, created, existing, refused, .. } = report;
    let would = if report.dry_run { "would be " } else { "" };
    let mut text = format!(
        "{rows} rows, {orders} orders: {created} {would}imported, {existing} imported before, \
         {refused} {would}refused"
    );
    if let Some((first, last)) = report.first_placed_at.as_ref().zip(report.last_placed_at.as_ref())
    {
        text += &format!("\nplaced from {} to {}", show::time(first), show::time(last));
    }
    text
}

/// The columns, how the file was read, and a table of the refused orders.
fn notes(report: &Report) -> Option<String> {
    let (used, unused): (Vec<_>, Vec<_>) =
        report.columns.iter().partition(|one| one.field.is_some());
    let list = |heading, columns: Vec<&Column>| {
        let named = |one: &&Column| match &one.field {
            Some(field) if *field != one.name => format!("{}={field}", one.name),
            Some(_) | None => one.name.clone(),
        };
        let names: Vec<_> = columns.iter().map(named).collect();
        (!names.is_empty()).then(|| format!("{heading}: {}.", names.join(", ")))
    };
    let mut notes: Vec<_> =
        [list("Columns", used), list("Left out", unused)].into_iter().flatten().collect();
    notes.extend(report.notes.iter().cloned());
    if !report.problems.is_empty() {
        let rows = report.problems.iter().map(|Problem { order, place }| {
            vec![place.line.to_string(), order.clone(), place.pointer.clone(), place.detail.clone()]
        });
        notes.push(show::table(&["#line", "order", "field", "problem"], rows));
    }
    let left_out = report.refused.saturating_sub(report.problems.len() as u64);
    notes.extend((left_out > 0).then(|| format!("and {left_out} more orders")));
    (!notes.is_empty()).then(|| notes.join("\n"))
}

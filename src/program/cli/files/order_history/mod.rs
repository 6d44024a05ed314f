//! `pygmy import-orders`: imports a file of order history of any size.
//!
//! The whole file is read before the first order is stored: its rows are sorted by order, and the
//! orders by date. The store skips the orders that it has, so a second run continues the first.

mod report;

use std::{
    collections::HashSet,
    io::{self, Read},
};

use indicatif::{ProgressBar, ProgressStyle};
use jiff::Timestamp;
use pygmy_base::task::spawn_blocking;
use pygmy_table::{
    DecimalMark,
    amount::DECIMALS_DEFAULT,
    orders::{self, DateOrder, Numbers, OrderBuilder, OrderColumnMap, OrderOptions, OrderRow},
};

use self::report::{Column, Report, notes, summary};
use super::{
    import_report::with_flags,
    sorter::{Record, Sorted, Sorter},
};
use crate::{
    api::{BATCH_ORDERS_MAX, MoneyPolicy, PastOrder, PastOrders, RowProblem},
    cli::{CommandError, CommandOutput, Exit, args::ImportOrders, files, no, prepare::local_time},
    client::request::{self, GetCurrency},
};

/// The JSON of one request, unless it has a single order: below the default limit of a body.
const REQUEST_BYTES: usize = 240 << 10;
/// The most bytes of the rows with one number.
const ORDER_BYTES_MAX: usize = 2 << 20;

pub(in crate::cli) async fn import(mut args: ImportOrders) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let money = client.execute(GetCurrency::new()).await?;
    if args.time_zone.is_none() {
        args.time_zone = local_time::zone(&client).await?;
    }
    let numbers = if args.numbers_repeat { Numbers::Repeat } else { Numbers::MayRepeat };
    let options = options(&args, money, numbers)?;
    let (path, decimals) = (args.file.clone(), options.currency_decimals);
    let channel = args.channel.clone();
    let read = spawn_blocking(move || {
        let shown = path.display();
        let cannot_read = |error| CommandError::usage(format!("cannot read {shown}: {error}"));
        let (file, length) = files::open(&path).map_err(cannot_read)?;
        read(file, length, options, channel.as_deref())
    });
    let (mut report, mut orders) = read.await.map_err(|error| no(error.to_string()))??;
    report.dry_run = args.dry_run;
    let progress =
        progress(Some(report.orders - report.refused), "storing", "{human_pos}/{human_len} orders");
    loop {
        let (mut body, lines) = next_request(&mut orders).map_err(cannot_sort)?;
        body.numbers_repeat = args.numbers_repeat;
        let Some(last) = body.orders.last() else { break };
        report.add_request(&body, decimals);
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
    if args.channel.is_some() && report.existing > 0 {
        report.notes.push("Orders that were imported before keep their channel.".to_owned());
    }
    report.problems.sort_by_key(|problem| problem.place.line);
    let exit = if report.refused == 0 { Exit::Ok } else { Exit::No };
    if args.reading.json {
        return Ok(CommandOutput::json(&report, exit));
    }
    Ok(CommandOutput { text: summary(&report), note: notes(&report), exit })
}

fn options(
    args: &ImportOrders,
    money: MoneyPolicy,
    numbers: Numbers,
) -> Result<OrderOptions, CommandError> {
    let map = OrderColumnMap::parse(&args.form.map.join(","));
    Ok(OrderOptions {
        map: map.map_err(|detail| CommandError::usage(format!("--map: {detail}")))?,
        encoding: args.form.encoding,
        decimal: args.form.decimal.as_deref().and_then(DecimalMark::parse),
        dates: args.dates.as_deref().and_then(DateOrder::parse),
        numbers,
        time_zone: args.time_zone.clone().unwrap_or(jiff::tz::TimeZone::UTC),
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
    channel: Option<&str>,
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
        CommandError::usage(format!("{}\nNothing was imported.", with_flags(&refusal.detail)))
    })?;
    let rows = written.and_then(|()| rows.finish()).map_err(cannot_sort)?;
    let bar = progress(Some(report.rows), "sorting", "{human_pos}/{human_len} rows");
    let orders = build_orders(bar.wrap_iter(rows), &mut builder, channel, &mut report)
        .map_err(cannot_sort)?;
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
    channel: Option<&str>,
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
        let number = String::from_utf8_lossy(number);
        let built = match bytes <= ORDER_BYTES_MAX {
            true => builder.orders(rows),
            false => vec![(line, Err(too_large(line, &format!("{ORDER_BYTES_MAX} bytes"))))],
        };
        for (line, built) in built {
            report.orders += 1;
            match built {
                Ok(mut order) => {
                    order.channel = order.channel.or_else(|| channel.map(str::to_owned));
                    let at_ms = order.placed_at.parse().map_or(0, Timestamp::as_millisecond);
                    let key = [at_ms.to_be_bytes(), line.to_be_bytes()].concat();
                    orders.push((key, serde_json::to_vec(&order)?))?;
                }
                Err(problem) => report.refuse(number.trim_end_matches('\0'), problem),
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
    let mut refunded = HashSet::new();
    while lines.len() < BATCH_ORDERS_MAX
        && let Some((key, json)) = orders.peek()
        && (lines.is_empty() || bytes + json.len() <= REQUEST_BYTES)
    {
        let order: PastOrder = serde_json::from_slice(json)?;
        // The store tells whose refund a row is only for the orders of earlier requests.
        if !order.refunds.is_empty() && !refunded.insert(order.number.clone()) {
            break;
        }
        bytes += json.len();
        lines.push(split_key(key).1);
        body.orders.push(order);
        orders.next().transpose()?;
    }
    Ok((body, lines))
}

//! `pygmy restore-prices`: gives items the prices of an earlier time, from their price histories.
//!
//! Each price is a `PATCH` of that field alone, so no stock and no order changes. It names the
//! version at which the item still had the price that is taken back, so a concurrent edit stays.
//! A sale changes the version, too: then the item is read again.

use std::cmp::Reverse;

use futures_util::{StreamExt, TryStreamExt, stream};
use indicatif::ProgressBar;
use jiff::{SignedDuration, Timestamp};
use serde::Serialize;

use crate::{
    api::{ItemDetails, PAGE_LIMIT_MAX, PatchItemBody, Price},
    cli::{
        CommandError, CommandOutput, Exit,
        args::RestorePrices,
        text::{amounts, show},
    },
    client::{
        Client, ClientError, ItemQuery,
        request::{GetItem, GetPrices, ListItems, Request, RequestError, UpdateItem},
    },
};

/// Maximum number of concurrent requests.
const REQUESTS_MAX: usize = 16;
/// Maximum number of attempts for an item that sells between each read and write.
const ATTEMPTS_MAX: usize = 200;

/// An item whose price differs from that of the given time, or may.
#[derive(Debug, Serialize)]
struct Row {
    id: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    sku: Option<String>,
    title: String,
    /// The price when the command read it.
    price_cents: u64,
    /// The price of the given time. Missing if the history is too short.
    #[serde(skip_serializing_if = "Option::is_none")]
    earlier_price_cents: Option<u64>,
    result: Verdict,
    #[serde(skip)]
    version: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Verdict {
    /// In a dry run: it would be.
    Restored,
    HistoryTooShort,
    /// Its price was changed after `--until` or while the command ran, or it was deleted.
    ChangedSince,
    /// It was sold during each attempt.
    Busy,
}

#[derive(Debug, Default, Serialize)]
struct Report {
    dry_run: bool,
    restored: usize,
    /// The number of items that did not exist at the time. They keep their prices.
    created_since: usize,
    /// The largest differences are first.
    items: Vec<Row>,
}

pub(in crate::cli) async fn restore(args: RestorePrices) -> Result<CommandOutput, CommandError> {
    if args.until.is_some_and(|until| until <= args.at) {
        return Err(CommandError::usage("--until is not after --at; it ends the changes to undo"));
    }
    let client = args.reading.remote.client()?;
    let decimals = amounts::decimals_if(!args.reading.json, &client).await?;
    // Times are shown in whole seconds, so such a time includes its second.
    let until = args.until.map(|until| match until.subsec_nanosecond() {
        0 => until.saturating_add(SignedDuration::from_millis(999)).unwrap_or(until),
        _ => until,
    });
    let mut report = plan(&client, args.at, until).await?;
    report.dry_run = args.dry_run;
    if !args.dry_run {
        write_all(&client, &mut report.items).await?;
    }
    report.restored = report.items.iter().filter(|row| row.result == Verdict::Restored).count();
    let is_missed = |row: &Row| matches!(row.result, Verdict::HistoryTooShort | Verdict::Busy);
    let exit = if report.items.iter().any(is_missed) { Exit::No } else { Exit::Ok };
    if args.reading.json {
        return Ok(CommandOutput::json(&report, exit));
    }
    let note = (report.created_since > 0).then(|| {
        format!(
            "{} items were created after that time and keep their prices.",
            report.created_since
        )
    });
    Ok(CommandOutput { text: summary(&report, decimals), note, exit })
}

/// Whether a time of the store is after this one.
fn is_after(text: &str, time: Timestamp) -> bool {
    text.parse::<Timestamp>().is_ok_and(|parsed| parsed > time)
}

/// Reads all items, and the histories of those that have changed since `at`.
async fn plan(
    client: &Client,
    at: Timestamp,
    until: Option<Timestamp>,
) -> Result<Report, ClientError> {
    let mut report = Report::default();
    let mut query = ItemQuery { limit: Some(PAGE_LIMIT_MAX), ..ItemQuery::default() };
    loop {
        let page = client.execute(ListItems::new(&query.clone().into())).await?;
        let changed = page.items.into_iter().filter(|item| is_after(&item.updated_at, at));
        let (newer, older): (Vec<_>, Vec<_>) =
            changed.partition(|item| is_after(&item.created_at, at));
        report.created_since += newer.len();
        let rows = stream::iter(older).map(|item| async move {
            let history = unless_deleted(client.execute(GetPrices::new(item.id)).await)?;
            Ok::<_, ClientError>(history.and_then(|it| compare(item, &it.prices, at, until)))
        });
        let rows: Vec<_> = rows.buffered(REQUESTS_MAX).try_collect().await?;
        report.items.extend(rows.into_iter().flatten());
        query.cursor = page.next_cursor;
        if query.cursor.is_none() {
            break;
        }
    }
    let difference = |row: &Row| row.earlier_price_cents.map(|old| old.abs_diff(row.price_cents));
    report.items.sort_by_key(|row| Reverse(difference(row)));
    Ok(report)
}

/// The row of an item that existed at `at`. `None` if it has the price of that time.
fn compare(
    item: ItemDetails,
    history: &[Price],
    at: Timestamp,
    until: Option<Timestamp>,
) -> Option<Row> {
    let last = history.last()?;
    let earlier = history.iter().rfind(|price| !is_after(&price.from, at));
    let is_edited = last.price_cents != item.price_cents
        || until.is_some_and(|until| is_after(&last.from, until));
    let result = match earlier {
        Some(earlier) if earlier.price_cents == last.price_cents => return None,
        _ if is_edited => Verdict::ChangedSince,
        Some(_) => Verdict::Restored,
        None => Verdict::HistoryTooShort,
    };
    let ItemDetails { id, sku, title, version, .. } = item;
    let earlier_price_cents = earlier.map(|price| price.price_cents);
    Some(Row {
        id,
        sku,
        title,
        price_cents: last.price_cents,
        earlier_price_cents,
        result,
        version,
    })
}

fn unless_deleted<T>(reply: Result<T, RequestError>) -> Result<Option<T>, ClientError> {
    match reply.map_err(ClientError::from) {
        Err(ClientError::Refused(problem)) if problem.status == 404 => Ok(None),
        reply => reply.map(Some),
    }
}

async fn write_all(client: &Client, rows: &mut [Row]) -> Result<(), CommandError> {
    let rows: Vec<_> = rows.iter_mut().filter(|row| row.result == Verdict::Restored).collect();
    let progress = ProgressBar::new(rows.len() as u64);
    let mut writes = stream::FuturesUnordered::new();
    let mut rows = rows.into_iter();
    let mut result = Ok(());
    while result.is_ok() {
        writes
            .extend(rows.by_ref().take(REQUESTS_MAX - writes.len()).map(|row| write(client, row)));
        let Some(written) = writes.next().await else { break };
        result = written;
        progress.inc(1);
    }
    progress.finish_and_clear();
    result.map_err(|error| {
        let message = format!(
            "some prices may be restored, then: {error}\nRun the command again to continue"
        );
        CommandError { message, ..CommandError::from(error) }
    })
}

/// Sets the earlier price, unless the item has got another one since it was read.
async fn write(client: &Client, row: &mut Row) -> Result<(), ClientError> {
    let mut patch = PatchItemBody::default();
    patch.price_cents = row.earlier_price_cents;
    for _ in 0..ATTEMPTS_MAX {
        let update = UpdateItem::new(row.id, &patch).if_version(row.version);
        match client.execute(update).await.map_err(ClientError::from) {
            Ok(_) => return Ok(()),
            Err(ClientError::Refused(problem)) if matches!(problem.status, 404 | 412) => {}
            Err(error) => return Err(error),
        }
        match unless_deleted(client.execute(GetItem::new(row.id)).await)? {
            Some(item) if item.price_cents == row.price_cents => row.version = item.version,
            Some(_) | None => {
                row.result = Verdict::ChangedSince;
                return Ok(());
            }
        }
    }
    row.result = Verdict::Busy;
    Ok(())
}

fn summary(report: &Report, decimals: u8) -> String {
    let would = if report.dry_run { "would be " } else { "" };
    let (restored, left) = (report.restored, report.items.len() - report.restored);
    let counts = format!("{restored} prices {would}restored, {left} {would}left as they are");
    if report.items.is_empty() {
        return counts;
    }
    let money = |cents| show::money(cents, Some(decimals));
    let rows = report.items.iter().map(|row| {
        let why_not = match row.result {
            Verdict::Restored => "",
            Verdict::HistoryTooShort => "its history is too short; take the price from a backup",
            Verdict::ChangedSince => "it was changed later",
            Verdict::Busy => "it sold during each attempt; run the command again",
        };
        vec![
            row.id.to_string(),
            row.title.clone(),
            money(row.price_cents),
            row.earlier_price_cents.map(money).unwrap_or_default(),
            row.sku.clone().unwrap_or_default(),
            why_not.to_owned(),
        ]
    });
    let headings = ["#item", "title", "#price", "#earlier price"];
    format!("{}\n{counts}", show::sparse_table(&headings, &["sku", "left because"], rows))
}

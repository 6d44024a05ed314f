//! `pygmy journal`: sales and refunds by their own dates, or their sums by day.

use pygmy_table::{
    DecimalMark,
    amount::{self, DECIMALS_DEFAULT},
};

use crate::{
    api::{JournalDay, JournalRow},
    cli::{
        CommandError, CommandOutput, Exit,
        args::Journal,
        text::show::{self, more},
    },
    client::request::{JournalFilter, ListJournal, ListJournalDays},
};

const LACKS: &str =
    "The journal has no channel orders, because their own systems keep their money.";

pub(in crate::cli) async fn journal(args: Journal) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client_for_long_read()?;
    let filter = JournalFilter::from(args.rows);
    let (text, cursor) = if args.days {
        let page = client.execute(ListJournalDays::new(&filter)).await?;
        if args.reading.json {
            return Ok(CommandOutput::json(&page, Exit::Ok));
        }
        (days(&page.days), page.next_cursor)
    } else {
        let page = client.execute(ListJournal::new(&filter)).await?;
        if args.reading.json {
            return Ok(CommandOutput::json(&page, Exit::Ok));
        }
        (rows(&page.rows), page.next_cursor)
    };
    Ok(CommandOutput { text, note: with_remark(Some(LACKS), cursor.as_deref()), exit: Exit::Ok })
}

/// A note that also says how to get the next page.
pub(super) fn with_remark(remark: Option<&str>, cursor: Option<&str>) -> Option<String> {
    remark
        .map(str::to_owned)
        .into_iter()
        .chain(more(cursor))
        .reduce(|one, other| one + "\n" + &other)
}

pub(super) fn money(cents: i128, decimals: Option<u8>) -> String {
    amount::format_signed(cents, decimals.unwrap_or(DECIMALS_DEFAULT), DecimalMark::Point)
}

fn rows(rows: &[JournalRow]) -> String {
    let cells = |row: &JournalRow| {
        vec![
            row.id.clone(),
            show::time(&row.at),
            row.order.to_string(),
            money(row.amount_cents, row.currency_decimals),
            money(row.tax_cents, row.currency_decimals),
            row.currency.clone().unwrap_or_default(),
            show::cell(row.actor.as_ref()),
            show::cell(row.channel.as_ref()),
            show::cell(row.happened_at.as_deref().map(show::time)),
            show::cell(row.location.as_ref()),
        ]
    };
    let headings = ["id", "at", "#order", "#amount", "#tax"];
    let optional = ["currency", "actor", "channel", "happened at", "location"];
    show::sparse_table(&headings, &optional, rows.iter().map(cells))
}

fn days(days: &[JournalDay]) -> String {
    let cells = |day: &JournalDay| {
        let money = |cents| money(cents, day.currency_decimals);
        vec![
            day.date.clone(),
            day.sales.to_string(),
            money(day.sales_cents),
            day.refunds.to_string(),
            money(day.refunds_cents),
            money(day.amount_cents),
            money(day.tax_cents),
            day.currency.clone().unwrap_or_default(),
        ]
    };
    let headings = ["date", "#sales", "#sold", "#refunds", "#refunded", "#amount", "#tax"];
    show::sparse_table(&headings, &["currency"], days.iter().map(cells))
}

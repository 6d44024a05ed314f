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

pub(in crate::cli) async fn journal(args: Journal) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let mut filter = JournalFilter::default();
    (filter.from, filter.to, filter.time_zone) = (args.from, args.to, args.time_zone);
    (filter.limit, filter.cursor) = (Some(args.page.limit.into()), args.page.cursor);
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
    Ok(CommandOutput { text, note: more(cursor.as_deref()), exit: Exit::Ok })
}

fn money(cents: i128, decimals: Option<u8>) -> String {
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
        ]
    };
    let headings = ["id", "at", "#order", "#amount", "#tax"];
    show::sparse_table(&headings, &["currency"], rows.iter().map(cells))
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

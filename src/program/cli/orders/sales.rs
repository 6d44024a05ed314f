//! `pygmy sales`: sold units and their money, by item, channel, location and day.

use super::journal::money;
use crate::{
    api::SalesRow,
    cli::{
        CommandError, CommandOutput, Exit,
        args::Sales,
        text::show::{self, cell, more},
    },
    client::request::GetSales,
};

/// Those without any value are left out.
const COLUMNS: [&str; 15] = [
    "date",
    "channel",
    "location",
    "#item",
    "sku",
    "title",
    "#sold",
    "#returned",
    "#sales",
    "#refunds",
    "#amount",
    "#tax",
    "currency",
    "#available",
    "#reorder point",
];

pub(in crate::cli) async fn sales(args: Sales) -> Result<CommandOutput, CommandError> {
    let by: Vec<_> = args.by.iter().map(String::as_str).collect();
    let client = args.reading.remote.client()?;
    let mut report = client.execute(GetSales::new(&args.rows.into(), &by)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&report, Exit::Ok));
    }
    if report.totals.is_empty() {
        return Ok(CommandOutput::ok("There are no such sales or refunds."));
    }
    let [by_item, by_channel, by_location] =
        ["item", "channel", "location"].map(|group| by.contains(&group));
    for row in &mut report.rows {
        if by_item {
            row.title.get_or_insert_with(|| "(shipping and other)".to_owned());
        }
        if by_location {
            row.location.get_or_insert_with(|| "(pool)".to_owned());
        }
        if by_channel {
            row.channel.get_or_insert_with(|| "(none)".to_owned());
        }
    }
    for total in &mut report.totals {
        let label = match (by_item, by_channel) {
            (true, _) => &mut total.title,
            (false, true) => &mut total.channel,
            (false, false) if by_location => &mut total.location,
            (false, false) => &mut total.date,
        };
        *label = Some("Total".to_owned());
    }
    let rows = report.rows.into_iter().chain(report.totals).map(cells);
    let text = show::sparse_table(&[], &COLUMNS, rows);
    Ok(CommandOutput { text, note: more(report.next_cursor.as_deref()), exit: Exit::Ok })
}

fn cells(row: SalesRow) -> Vec<String> {
    let money = |cents| money(cents, row.currency_decimals);
    vec![
        cell(row.date),
        cell(row.channel),
        cell(row.location),
        cell(row.item),
        cell(row.sku),
        cell(row.title),
        row.sold.to_string(),
        row.returned.to_string(),
        money(row.sales_cents),
        money(row.refunds_cents),
        money(row.amount_cents),
        money(row.tax_cents),
        cell(row.currency),
        cell(row.available),
        cell(row.reorder_point),
    ]
}

//! `pygmy sales`: sold units and their money, by item, channel, location and day.

use super::journal::{money, with_remark};
use crate::{
    api::SalesRow,
    cli::{
        CommandError, CommandOutput, Exit,
        args::Sales,
        prepare::local_time,
        text::show::{self, cell},
    },
    client::request::GetSales,
};

const UNPRICED: &str = "The unpriced units are those of channel orders. They are not in the other \
                        columns, because their own systems keep their money.";

/// Those without any value are left out.
const COLUMNS: [&str; 17] = [
    "date",
    "channel",
    "location",
    "#item",
    "sku",
    "title",
    "#sold",
    "#returned",
    "#sold unpriced",
    "#returned unpriced",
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
    let client = args.reading.remote.client_for_long_read()?;
    let zone = match &args.rows.time_zone {
        None if by.contains(&"day") && !args.reading.json => local_time::zone_name(&client).await?,
        named => named.clone(),
    };
    let date = format!("date ({})", zone.as_deref().unwrap_or("UTC"));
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
            row.location.get_or_insert_with(|| "(none)".to_owned());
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
    let has_unpriced = report.totals.iter().any(|it| it.unpriced_sold + it.unpriced_returned > 0);
    let rows = report.rows.into_iter().chain(report.totals).map(cells);
    let columns = COLUMNS.map(|name| if name == "date" { date.as_str() } else { name });
    let text = show::sparse_table(&[], &columns, rows);
    let note = with_remark(has_unpriced.then_some(UNPRICED), report.next_cursor.as_deref());
    Ok(CommandOutput { text, note, exit: Exit::Ok })
}

fn cells(row: SalesRow) -> Vec<String> {
    let [sold, returned] = [row.sold - row.unpriced_sold, row.returned - row.unpriced_returned];
    let has_unpriced = row.unpriced_sold + row.unpriced_returned > 0;
    let has_money = (sold, returned, row.sales_cents, row.refunds_cents) != (0, 0, 0, 0);
    let priced = |text: String| if has_money || !has_unpriced { text } else { String::new() };
    let money = |cents| priced(money(cents, row.currency_decimals));
    vec![
        cell(row.date),
        cell(row.channel),
        cell(row.location),
        cell(row.item),
        cell(row.sku),
        cell(row.title),
        priced(sold.to_string()),
        priced(returned.to_string()),
        cell(has_unpriced.then_some(row.unpriced_sold)),
        cell(has_unpriced.then_some(row.unpriced_returned)),
        money(row.sales_cents),
        money(row.refunds_cents),
        money(row.amount_cents),
        money(row.tax_cents),
        cell(row.currency),
        cell(row.available),
        cell(row.reorder_point),
    ]
}

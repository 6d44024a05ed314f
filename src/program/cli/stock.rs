//! `pygmy stock`: changes the stock of one item, or offers its withheld units again.

use jiff::Timestamp;

use super::{
    CommandError, CommandOutput, Exit,
    args::{ItemName, Stock},
    items::show_item,
    prepare::{
        named_items,
        pending_write::PendingWrite,
        person::{self, Prompt},
    },
    text::amounts,
};
use crate::{
    api::{ChangeStockBody, StockSheet, StockSheetLine},
    client::{
        Client,
        request::{AdjustStock, BookStock, DismissWithheld},
    },
};

pub(super) async fn run(args: Stock) -> Result<CommandOutput, CommandError> {
    if args.delta.is_some_and(i64::is_negative) && args.reason == "received" {
        return Err(CommandError::usage(
            "a negative --delta needs its reason; add --reason damaged or --reason correction",
        ));
    }
    let (write, json) = (PendingWrite::new(&args.writing)?, args.writing.reading.json);
    let decimals = amounts::decimals_if(!json, &write.client).await?;
    let name = args.item.unwrap_or_else(|| ItemName::Sku(args.sku.unwrap_or_default()));
    let mut change = ChangeStockBody::default();
    (change.delta, change.set, change.reason) = (args.delta, args.set, args.reason);
    (change.reference, change.unique_reference, change.happened_at, change.location) =
        args.fact.into_fields();
    if args.dismiss_withheld {
        let number = named_items::number(&write.client, &name).await?;
        let (location, time) = (change.location.as_deref(), change.happened_at.as_deref());
        let item = write.execute(DismissWithheld::new(number, location, time)).await;
        let item = item.map_err(|error| named_items::retry_by_number(error, &name, number))?;
        return Ok(show_item(&item, decimals, json));
    }
    change.note = args.note;
    change.new_goods = args.new_goods.then_some(true);
    let is_delivery = change.reason == "received" && change.reference.is_some();
    let mut added_flags = Vec::new();
    if (is_delivery || change.set.is_some()) && !args.new_goods {
        // A retry must be the same request as the first try.
        let prompt = Prompt::open().filter(|_| args.writing.key.is_none());
        if args.yes && person::has_guard(&write.client).await? {
            change.new_goods = Some(false);
        } else if let Some(prompt) = prompt.filter(|_| !args.yes) {
            added_flags = ask(prompt, &write.client, &name, &mut change).await?;
        }
    }
    let adjust = match &name {
        ItemName::Number(number) => AdjustStock::of_item(*number, &change),
        ItemName::Sku(sku) => AdjustStock::of_sku(sku, &change),
    };
    let item = write.execute_if(args.if_version, adjust).await.map_err(|mut error| {
        if error.exit == Exit::Unknown && !added_flags.is_empty() {
            error.message += &format!(" {}", added_flags.join(" "));
        }
        error
    })?;
    Ok(show_item(&item, decimals, json))
}

/// Asks if the units may be doubled. Returns the flags for what it has added to the change.
async fn ask(
    prompt: Prompt,
    client: &Client,
    name: &ItemName,
    change: &mut ChangeStockBody,
) -> Result<Vec<String>, CommandError> {
    let (typed, is_count) = (Timestamp::now(), change.set.is_some());
    let Some(warnings) = preview(client, name, change).await else { return Ok(Vec::new()) };
    change.new_goods = prompt.new_goods(&warnings, is_count).await?;
    let answer = change.new_goods.map(|is_new| if is_new { "--new-goods" } else { "--yes" });
    let mut flags = Vec::from_iter(answer.map(str::to_owned));
    // Otherwise the count would undo the sales during the question.
    if is_count && change.happened_at.is_none() {
        change.happened_at = Some(typed.to_string());
        flags.push(format!("--happened-at {typed}"));
    }
    Ok(flags)
}

/// The warnings of a dry run. If that fails, the write will say why.
async fn preview(client: &Client, name: &ItemName, change: &ChangeStockBody) -> Option<String> {
    let units = change.set.or(change.delta.map(i64::unsigned_abs))?;
    let mut sheet = StockSheet::default();
    sheet.lines.push(match name {
        ItemName::Number(number) => StockSheetLine::of_item(*number, units),
        ItemName::Sku(sku) => StockSheetLine::of_sku(sku, units),
    });
    (sheet.location, sheet.happened_at) = (change.location.clone(), change.happened_at.clone());
    let is_delivery = change.set.is_none();
    sheet.reference = change.reference.clone();
    sheet.unique_reference = change.unique_reference;
    let request = if is_delivery { BookStock::delivery(&sheet) } else { BookStock::count(&sheet) };
    person::doubts(&client.execute(request.dry_run(true)).await.ok()?.advice)
}

//! `pygmy stock`: changes the stock of one item, or offers its withheld units again.

use super::{
    CommandError, CommandOutput,
    args::{ItemName, Stock},
    items::show_item,
    prepare::{named_items, pending_write::PendingWrite},
    text::amounts,
};
use crate::{
    api::ChangeStockBody,
    client::request::{AdjustStock, DismissWithheld},
};

pub(super) async fn run(args: Stock) -> Result<CommandOutput, CommandError> {
    if args.delta.is_some_and(i64::is_negative) && args.reason == "received" {
        return Err(CommandError::usage(
            "a negative --delta needs its reason; add --reason damaged, stolen, sent_back or \
             given_away, or --reason correction if no goods were lost",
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
    (change.undo, change.note) = (args.undo, args.note);
    change.new_goods = args.new_goods.then_some(true);
    let adjust = match &name {
        ItemName::Number(number) => AdjustStock::of_item(*number, &change),
        ItemName::Sku(sku) => AdjustStock::of_sku(sku, &change),
    };
    let item = write.execute_if(args.if_version, adjust).await?;
    Ok(show_item(&item, decimals, json))
}

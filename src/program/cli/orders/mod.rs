//! Subcommands for orders, their refunds and the books.

pub(super) mod amend;
pub(super) mod batch;
pub(super) mod find;
pub(super) mod journal;
pub(super) mod list;
pub(super) mod sales;

use super::{
    CommandError, CommandOutput, Exit,
    args::Buy,
    prepare::{charges, pending_write::PendingWrite},
    text::show,
};
use crate::{api, client::request};

pub(super) async fn buy(mut args: Buy) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let by_sku = args.sku.map(|sku| api::NewOrderLineBody::of_sku(sku, 1));
    let lines = args.lines.into_iter().chain(by_sku);
    let mut order = api::NewOrderBody::new(lines);
    let is_single = order.lines.len() == 1;
    match &mut order.lines[..] {
        [line] if line.quantity == 1 => line.quantity = args.quantity,
        _ if args.quantity == 1 => {}
        _ => return Err(CommandError::usage("--quantity is for one item; write 5:2 7:3")),
    }
    if let Some(price) = args.price {
        if !is_single {
            return Err(CommandError::usage("--price is for one item; use --line-price"));
        }
        args.amounts.line_price.push((0, price));
    }
    charges::charge(&mut order, &charges::convert(&args.amounts, &write.client).await?)?;
    (order.customer, order.reference) = (args.customer, args.reference);
    order.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    order.separate_lines = args.separate_lines;
    (order.already_sold, order.handed_over) = (args.report.already_sold, args.report.handed_over);
    order.unique_reference = args.report.unique_reference;
    (order.channel, order.happened_at) = (args.sales.channel, args.time.happened_at);
    (order.location, order.pickup_location) = (args.place.location, args.pickup.pickup_location);
    let placed = write.send(request::PlaceOrder::new(&order)).await;
    let placed = write.finish(placed)?;
    Ok(show_new_order(&placed, args.writing.reading.json))
}

pub(super) fn show_new_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    let id = order.id;
    let next = format!("`pygmy order {id}` shows this order, `pygmy cancel {id}` cancels it.");
    CommandOutput { note: (!json).then_some(next), ..show_order(order, json) }
}

pub(super) fn show_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    if json { CommandOutput::json(order, Exit::Ok) } else { CommandOutput::ok(show::order(order)) }
}

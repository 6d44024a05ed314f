//! Subcommands for orders, their refunds and the books.

pub(super) mod amend;
pub(super) mod batch;
pub(super) mod journal;
pub(super) mod sales;

use super::{
    CommandError, CommandOutput, Exit,
    args::{Buy, ItemName, Orders, Page, ReadNumber},
    prepare::{charges, pending_write::PendingWrite},
    text::show::{self, more},
};
use crate::{
    api,
    client::{
        OrderFilter, OrderQuery, SourceFilter,
        request::{self, GetOrder, ListOrders},
    },
};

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

pub(super) async fn orders(args: Orders) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let (item, sku) = match args.item {
        Some(ItemName::Number(number)) => (Some(number), None),
        Some(ItemName::Sku(sku)) => (None, Some(sku)),
        None => (None, args.sku),
    };
    let query = OrderQuery {
        item,
        customer: args.customer,
        status: args.status,
        from: args.from,
        to: args.to,
        limit: Some(limit.into()),
        cursor,
    };
    let mut filter = OrderFilter::from(query);
    (filter.reference, filter.label) = (args.reference, args.label);
    (filter.newest_first, filter.sku) = (args.newest, sku);
    let fulfillment = args.ready.then_some("ready").or(args.waiting.then_some("waiting"));
    filter.fulfillment = fulfillment.map(str::to_owned);
    (filter.customer_contains, filter.time_zone) = (args.customer_contains, args.time_zone);
    (filter.source, filter.pickup_location) = (args.source.into(), args.pickup_location);
    filter.unknown_sku = args.unknown_sku;
    let client = args.reading.remote.client()?;
    let mut page = client.execute(ListOrders::new(&filter)).await?;
    // An empty page would look as if the customer or the channel had no orders.
    let is_search = filter.customer_contains.is_some() || filter.source != SourceFilter::default();
    while is_search && page.orders.is_empty() && page.next_cursor.is_some() {
        filter.query.cursor = page.next_cursor;
        page = client.execute(ListOrders::new(&filter)).await?;
    }
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::orders(&page.orders), note, exit: Exit::Ok })
}

pub(super) async fn order(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let order = args.reading.remote.client()?.execute(GetOrder::new(args.number)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&order, Exit::Ok));
    }
    Ok(CommandOutput::ok(show::order(&order)))
}

pub(super) fn show_new_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    let id = order.id;
    let next = format!("`pygmy order {id}` shows this order, `pygmy cancel {id}` cancels it.");
    CommandOutput { note: (!json).then_some(next), ..show_order(order, json) }
}

pub(super) fn show_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    if json { CommandOutput::json(order, Exit::Ok) } else { CommandOutput::ok(show::order(order)) }
}

//! Subcommands that write.

use super::{
    CommandError, CommandOutput, Exit,
    args::{
        Amounts, Buy, Cancel, Confirm, CreateItem, DeleteItem, EraseCustomer, Extend,
        OptionalFields, PatchItem, PatchOrder, PutItem, Reserve, Return, Stock, WriteNumber,
    },
    pending_write::PendingWrite,
    show,
};
use crate::{
    api,
    client::{
        Precondition,
        request::{self, RequestError},
    },
};

pub(super) async fn buy(args: Buy) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let mut line = api::NewOrderLineBody::default();
    (line.item, line.sku, line.quantity) = (args.number, args.sku, args.quantity);
    line.unit_price_cents = args.price;
    let mut order = api::NewOrderBody::new([line]);
    (order.customer, order.reference) = (args.customer, args.reference);
    order.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    let Amounts { discount, shipping, tax, included_tax, total } = args.amounts;
    (order.discount_cents, order.shipping_cents) = (discount, shipping);
    (order.tax_cents, order.tax_included) = (tax.or(included_tax), included_tax.map(|_| true));
    order.expected_total_cents = total;
    let placed = write.send(request::PlaceOrder::new(&order)).await;
    let placed = finish_single(&write, placed)?;
    Ok(show_new_order(placed, args.writing.reading.json))
}

pub(super) async fn cancel(args: Cancel) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let cancel = api::CancelOrder { reason: args.reason };
    let order = write.execute(request::CancelOrder::new(args.number, &cancel)).await?;
    Ok(show_order(order, args.writing.reading.json))
}

pub(super) async fn return_units(args: Return) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let lines = args.lines.iter().map(|line| api::ReturnedLine::new(line.item, line.quantity));
    let mut returned = api::ReturnOrder::new(lines, !args.damaged);
    (returned.refund_cents, returned.reason) = (args.refund, args.reason);
    let order = write.execute(request::ReturnOrder::new(args.number, &returned)).await?;
    Ok(show_order(order, args.writing.reading.json))
}

pub(super) async fn patch_order(args: PatchOrder) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let mut patch = api::PatchOrder::default();
    patch.label = args.label.map(|label| Some(label).filter(|label| !label.is_empty()));
    patch.metadata = (!args.metadata.is_empty()).then(|| Some(args.metadata.into_iter().collect()));
    let order = write.execute(request::PatchOrder::new(args.number, &patch)).await?;
    Ok(show_order(order, args.writing.reading.json))
}

pub(super) async fn erase_customer(args: EraseCustomer) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let mut erase = api::EraseCustomer::new(args.customer);
    (erase.reference, erase.metadata) = (args.reference, args.metadata);
    let erased = client.erase_customer(&erase).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&erased, Exit::Ok));
    }
    let api::ErasedCustomer { orders, reservations, .. } = erased;
    let kept = if args.name_only { " Their references and metadata were kept." } else { "" };
    let text = format!("Erased from {orders} orders and {reservations} reservations.{kept}");
    Ok(CommandOutput::ok(text))
}

pub(super) async fn reserve(args: Reserve) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let is_single = args.lines.len() + args.sku.len() == 1;
    let by_sku = args.sku.into_iter().map(|sku| api::NewOrderLineBody::of_sku(sku, 1));
    let lines = args.lines.into_iter().map(api::NewOrderLineBody::from).chain(by_sku);
    let mut wanted = api::NewReservationBody::new(lines).ttl_seconds(args.ttl);
    (wanted.customer, wanted.reference) = (args.customer, args.reference);
    wanted.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    let held = write.send(request::Reserve::new(&wanted)).await;
    // The store's message names all refused lines.
    let held = if is_single { finish_single(&write, held)? } else { write.finish(held)? };
    let id = held.id;
    let next = format!("`pygmy confirm {id}` sells the units, `pygmy release {id}` releases them.");
    let note = (!args.writing.reading.json).then_some(next);
    Ok(CommandOutput { note, ..show_reservation(&held, args.writing.reading.json) })
}

pub(super) async fn extend(args: Extend) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let extension = api::ExtendReservation::new(args.ttl);
    let held = write.execute(request::Extend::new(args.number, &extension)).await?;
    Ok(show_reservation(&held, args.writing.reading.json))
}

pub(super) async fn confirm(args: Confirm) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let mut confirm = api::ConfirmReservation::default();
    let Amounts { discount, shipping, tax, included_tax, total } = args.amounts;
    (confirm.discount_cents, confirm.shipping_cents) = (discount, shipping);
    (confirm.tax_cents, confirm.tax_included) = (tax.or(included_tax), included_tax.map(|_| true));
    confirm.expected_total_cents = total;
    let order = write.execute(request::Confirm::new(args.number).amounts(&confirm)).await?;
    Ok(show_new_order(order, args.writing.reading.json))
}

pub(super) async fn release(args: WriteNumber) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let released = write.execute(request::Release::new(args.number)).await?;
    Ok(show_reservation(&released, args.writing.reading.json))
}

fn show_new_order(order: api::OrderDetails, json: bool) -> CommandOutput {
    let id = order.id;
    let next = format!("`pygmy order {id}` shows this order, `pygmy cancel {id}` cancels it.");
    CommandOutput { note: (!json).then_some(next), ..show_order(order, json) }
}

fn show_order(order: api::OrderDetails, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(&order, Exit::Ok)
    } else {
        CommandOutput::ok(show::orders(&[order]))
    }
}

fn show_reservation(reservation: &api::ReservationDetails, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(reservation, Exit::Ok)
    } else {
        CommandOutput::ok(show::reservations(std::slice::from_ref(reservation)))
    }
}

/// Replaces the message of the most frequent refusal of a single line by a shorter one.
fn finish_single<T>(
    write: &PendingWrite,
    result: Result<T, RequestError>,
) -> Result<T, CommandError> {
    let message = match result.as_ref().err().and_then(RequestError::refusal) {
        Some(problem) if problem.code == "out_of_stock" => {
            let counts = problem.item.zip(problem.requested).zip(problem.available);
            counts.map(|((item, requested), available)| {
                format!("item {item} is out of stock: {requested} requested, {available} available")
            })
        }
        _ => None,
    };
    let shortened =
        |error: CommandError| CommandError { message: message.unwrap_or(error.message), ..error };
    write.finish(result).map_err(shortened)
}

pub(super) async fn put_item(args: PutItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = match args.if_version {
        Some(version) => Precondition::Version(version),
        None if args.create => Precondition::Absent,
        None => Precondition::None,
    };
    let mut item = api::PutItemBody::new(args.title, args.topic, args.price);
    (item.stock, item.sku) = (args.stock, args.sku);
    (item.metadata, item.backorder_limit) = optional_fields(args.optional);
    let item = write
        .finish(write.client.put_item_details(args.number, &item, condition, &write.key).await)?;
    Ok(show_item(&item, args.writing.reading.json))
}

fn optional_fields(args: OptionalFields) -> (Option<api::Metadata>, Option<u64>) {
    let OptionalFields { metadata, backorder_limit } = args;
    ((!metadata.is_empty()).then(|| metadata.into_iter().collect()), backorder_limit)
}

pub(super) async fn stock(args: Stock) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    let change = api::ChangeStock {
        delta: args.delta,
        set: args.set,
        reason: args.reason,
        reference: args.reference,
    };
    let item = write.finish(
        write.client.change_stock_details(args.number, &change, condition, &write.key).await,
    )?;
    Ok(show_item(&item, args.writing.reading.json))
}

pub(super) async fn create_item(args: CreateItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let mut item = api::NewItemBody::new(args.title, args.topic, args.price).stock(args.stock);
    item.sku = args.sku;
    (item.metadata, item.backorder_limit) = optional_fields(args.optional);
    let item = write.finish(write.client.create_item_details(&item, &write.key).await)?;
    Ok(show_item(&item, args.writing.reading.json))
}

pub(super) async fn patch_item(args: PatchItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    let patch = api::PatchItem { title: args.title, topic: args.topic, price_cents: args.price };
    let mut patch = api::PatchItemBody::from(patch);
    patch.sku = args.sku.map(|sku| Some(sku).filter(|sku| !sku.is_empty()));
    patch.metadata = (!args.metadata.is_empty()).then(|| Some(args.metadata.into_iter().collect()));
    patch.backorder_limit = args.backorder_limit.map(Some);
    let item = write.finish(
        write.client.patch_item_details(args.number, &patch, condition, &write.key).await,
    )?;
    Ok(show_item(&item, args.writing.reading.json))
}

pub(super) async fn delete_item(args: DeleteItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    write.finish(write.client.delete_item_with_key(args.number, condition, &write.key).await)?;
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&serde_json::json!({ "deleted": args.number }), Exit::Ok));
    }
    Ok(CommandOutput::ok(format!("Item {} is deleted.", args.number)))
}

fn show_item(item: &api::ItemDetails, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(item, Exit::Ok)
    } else {
        CommandOutput::ok(show::items(std::slice::from_ref(item)))
    }
}

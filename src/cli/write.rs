//! Subcommands that write: new orders, reservations and items.

use pygmy_table::HasOptionalFields;

use super::{
    CommandError, CommandOutput, Exit, amounts,
    args::{
        Buy, Conditional, Confirm, CreateItem, DeleteItem, Extend, ItemName, PatchItem, PutItem,
        Release, ReplaceLines, Reserve, Stock,
    },
    charges, named_items,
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
    let placed = write.send(request::PlaceOrder::new(&order)).await;
    let placed = if is_single { finish_single(&write, placed)? } else { write.finish(placed)? };
    Ok(show_new_order(&placed, args.writing.reading.json))
}

pub(super) async fn reserve(args: Reserve) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let (separate_lines, lines) = (args.cart.separate_lines, args.cart.into_lines());
    let is_single = lines.len() == 1;
    let mut wanted = api::NewReservationBody::new(lines).ttl_seconds(args.ttl);
    (wanted.customer, wanted.reference) = (args.customer, args.reference);
    wanted.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    wanted.separate_lines = separate_lines;
    let held = write.send(request::Reserve::new(&wanted)).await;
    // The store's message names all refused lines.
    let held = if is_single { finish_single(&write, held)? } else { write.finish(held)? };
    let id = held.id;
    let next = format!("`pygmy confirm {id}` sells the units, `pygmy release {id}` releases them.");
    let note = (!args.writing.reading.json).then_some(next);
    Ok(CommandOutput { note, ..show_reservation(&held, args.writing.reading.json) })
}

pub(super) async fn replace_lines(args: ReplaceLines) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let separate_lines = args.cart.separate_lines;
    let mut lines = api::ReservationLines::new(args.cart.into_lines());
    lines.separate_lines = separate_lines;
    let held =
        write.execute_if(if_version, request::ReplaceLines::new(args.number, &lines)).await?;
    Ok(show_reservation(&held, writing.reading.json))
}

pub(super) async fn extend(args: Extend) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let extension = api::ExtendReservation::new(args.ttl);
    let held = write.execute_if(if_version, request::Extend::new(args.number, &extension)).await?;
    Ok(show_reservation(&held, writing.reading.json))
}

pub(super) async fn confirm(args: Confirm) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    // The decimals cannot change while a reservation holds an item.
    let mut body = charges::convert(&args.amounts, &write.client).await?;
    (body.customer, body.reference) = (args.customer, args.reference);
    (body.after_expiry, body.unique_reference) = (args.after_expiry, args.unique_reference);
    body.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    let confirm = request::Confirm::new(args.number).body(&body);
    Ok(show_new_order(&write.execute_if(if_version, confirm).await?, writing.reading.json))
}

pub(super) async fn release(args: Release) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let released = write.execute_if(if_version, request::Release::new(args.number)).await?;
    Ok(show_reservation(&released, writing.reading.json))
}

fn show_new_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    let id = order.id;
    let next = format!("`pygmy order {id}` shows this order, `pygmy cancel {id}` cancels it.");
    CommandOutput { note: (!json).then_some(next), ..show_order(order, json) }
}

pub(super) fn show_order(order: &api::OrderDetails, json: bool) -> CommandOutput {
    if json { CommandOutput::json(order, Exit::Ok) } else { CommandOutput::ok(show::order(order)) }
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
    let decimals = amounts::decimals(&write.client).await?;
    let mut item = api::PutItemBody::new(args.title, args.topic, args.price.cents(decimals)?);
    (item.stock, item.sku) = (args.stock, args.sku);
    item.replace_optional(args.optional.into());
    let item = write
        .finish(write.client.put_item_details(args.number, &item, condition, &write.key).await)?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn stock(args: Stock) -> Result<CommandOutput, CommandError> {
    if args.delta.is_some_and(i64::is_negative) && args.reason == "received" {
        return Err(CommandError::usage(
            "a negative --delta needs its reason; add --reason damaged or --reason correction",
        ));
    }
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    let decimals = amounts::decimals_if(!args.writing.reading.json, &write.client).await?;
    let change = api::ChangeStock {
        delta: args.delta,
        set: args.set,
        reason: args.reason,
        reference: args.reference,
    };
    let item = match args.item.unwrap_or_else(|| ItemName::Sku(args.sku.unwrap_or_default())) {
        ItemName::Number(number) => {
            let changed = write.client.change_stock_details(number, &change, condition, &write.key);
            write.finish(changed.await)?
        }
        ItemName::Sku(sku) => {
            write.execute_if(args.if_version, request::ChangeStockOfSku::new(&sku, &change)).await?
        }
    };
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn create_item(args: CreateItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let decimals = amounts::decimals(&write.client).await?;
    let price = args.price.cents(decimals)?;
    let mut item = api::NewItemBody::new(args.title, args.topic, price).stock(args.stock);
    item.sku = args.sku;
    item.replace_optional(args.optional.into());
    let item = write.finish(write.client.create_item_details(&item, &write.key).await)?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn patch_item(args: PatchItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    let has_amount = args.price.is_some() || !args.writing.reading.json;
    let decimals = amounts::decimals_if(has_amount, &write.client).await?;
    let mut patch = args.body();
    patch.price_cents = amounts::cents(args.price.as_ref(), decimals)?;
    let number = named_items::number(&write.client, &args.item).await?;
    let item = write
        .finish(write.client.patch_item_details(number, &patch, condition, &write.key).await)
        .map_err(|error| named_items::retry_by_number(error, &args.item, number))?;
    Ok(show_item(&item, decimals, args.writing.reading.json))
}

pub(super) async fn delete_item(args: DeleteItem) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let condition = args.if_version.map_or(Precondition::None, Precondition::Version);
    let number = named_items::number(&write.client, &args.item).await?;
    write
        .finish(write.client.delete_item_with_key(number, condition, &write.key).await)
        .map_err(|error| named_items::retry_by_number(error, &args.item, number))?;
    if args.writing.reading.json {
        return Ok(CommandOutput::json(&serde_json::json!({ "deleted": number }), Exit::Ok));
    }
    Ok(CommandOutput::ok(format!("Item {number} is deleted.")))
}

fn show_item(item: &api::ItemDetails, decimals: u8, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(item, Exit::Ok)
    } else {
        CommandOutput::ok(show::items(std::slice::from_ref(item), decimals))
    }
}

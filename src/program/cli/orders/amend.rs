//! Subcommands that change an order after its sale.

use std::cmp::Ordering;

use pygmy_table::amount::DECIMALS_DEFAULT;

use super::show_order;
use crate::{
    api,
    cli::{
        CommandError, CommandOutput,
        args::{Cancel, Conditional, EditOrder, PatchOrder, Refund, Return, Ship, Unship},
        prepare::pending_write::PendingWrite,
        text::{
            amounts::{self, TypedAmount},
            show,
        },
    },
    client::request,
};

pub(in crate::cli) async fn patch_order(args: PatchOrder) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let mut patch = api::PatchOrder::default();
    [patch.label, patch.customer, patch.reference, patch.pickup_location] =
        [args.label, args.customer, args.reference, args.pickup_location]
            .map(|text| text.map(|text| Some(text).filter(|text| !text.is_empty())));
    patch.metadata = (!args.metadata.is_empty()).then(|| Some(args.metadata.into_iter().collect()));
    let order = write.execute_if(if_version, request::PatchOrder::new(args.number, &patch)).await?;
    Ok(show_order(&order, writing.reading.json))
}

pub(in crate::cli) async fn edit_order(args: EditOrder) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let mut edit = api::EditOrder::new(args.add, args.remove.into_iter().chain(args.remove_line));
    let price_cents;
    [price_cents, edit.shipping_cents, edit.tax_cents, edit.refund_cents] =
        to_cents(&write, args.number, [args.price, args.shipping, args.tax, args.refund]).await?;
    edit.add.iter_mut().for_each(|line| line.unit_price_cents = price_cents);
    (edit.reference, edit.unique_reference) = (args.reference, args.unique_reference);
    edit.already_sold = args.already_sold;
    let order = write.execute_if(if_version, request::Edit::new(args.number, &edit)).await?;
    let mut output = show_order(&order, writing.reading.json);
    if !writing.reading.json {
        let left = order.total_cents.saturating_sub(order.refunded_cents.unwrap_or(0));
        let left = show::money(left, order.currency_decimals);
        output.text += &format!("\nAfter refunds: {left}\nThis edit: {}", difference(&order));
    }
    Ok(output)
}

/// What the last change of an order has left to pay.
fn difference(order: &api::OrderDetails) -> String {
    let added = order.additions.last().filter(|one| one.index == order.version);
    let removed = order.returns.last().filter(|one| one.index == order.version);
    let (due, back) =
        (added.map_or(0, |one| one.total_cents), removed.map_or(0, |one| one.refund_cents));
    let amount = show::money(due.abs_diff(back), order.currency_decimals);
    match due.cmp(&back) {
        Ordering::Greater => format!("the customer owes {amount}"),
        Ordering::Less => format!("the customer gets {amount} back"),
        Ordering::Equal => "nothing to pay".to_owned(),
    }
}

pub(in crate::cli) async fn ship(args: Ship) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let mut shipment = api::ShipOrder::new(args.units.into_lines());
    (shipment.reference, shipment.unique_reference, shipment.happened_at, shipment.location) =
        args.fact.into_fields();
    shipment.already_shipped = args.already_shipped;
    let order = write.execute_if(if_version, request::Ship::new(args.number, &shipment)).await?;
    Ok(show_order(&order, writing.reading.json))
}

pub(in crate::cli) async fn unship(args: Unship) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let order =
        write.execute_if(if_version, request::Unship::new(args.number, args.shipment)).await?;
    Ok(show_order(&order, writing.reading.json))
}

pub(in crate::cli) async fn cancel(args: Cancel) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let mut cancel = api::CancelBody::default();
    cancel.reason = args.reason;
    (cancel.reference, cancel.unique_reference, cancel.happened_at, cancel.location) =
        args.fact.into_fields();
    cancel.lines = args.only.then(|| args.units.into_lines().collect());
    [cancel.refund_cents, cancel.tax_cents] =
        to_cents(&write, args.number, [args.refund, args.tax]).await?;
    let order = write.execute_if(if_version, request::Cancel::new(args.number, &cancel)).await?;
    let show = if args.only { show_refund } else { show_order };
    Ok(show(&order, writing.reading.json))
}

pub(in crate::cli) async fn return_units(args: Return) -> Result<CommandOutput, CommandError> {
    let Some(number) = args.number else { return return_without_order(args).await };
    let mut body = api::ReturnBody::new(args.units.into_lines(), !args.damaged);
    body.reason = args.reason;
    (body.reference, body.unique_reference, body.happened_at, body.location) =
        args.fact.into_fields();
    record(number, body, [args.refund, args.tax], args.writing).await
}

async fn return_without_order(args: Return) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing.write)?;
    let decimals = amounts::decimals(&write.client).await?;
    let cents = args.refund.expect("--without-order requires it").cents(decimals)?;
    let mut body = api::NewReturn::new(args.without_order, !args.damaged, cents);
    (body.tax_cents, body.channel) = (amounts::cents(args.tax.as_ref(), decimals)?, args.channel);
    (body.reference, body.unique_reference, body.happened_at, body.location) =
        args.fact.into_fields();
    let order = write.execute(request::ReturnWithoutOrder::new(&body)).await?;
    Ok(show_refund(&order, args.writing.write.reading.json))
}

pub(in crate::cli) async fn refund(args: Refund) -> Result<CommandOutput, CommandError> {
    let mut body = api::RefundOrder::new(args.item.into_iter().chain(args.line), args.shipping);
    (body.reference, body.unique_reference, body.happened_at, body.location) =
        args.fact.into_fields();
    // An amount alone is a return without lines.
    if body == api::RefundOrder::default() {
        let mut body = api::ReturnBody::default();
        body.reason = args.reason;
        return record(args.number, body, [args.amount, args.tax], args.writing).await;
    }
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    body.reason = args.reason;
    [body.refund_cents, body.tax_cents] =
        to_cents(&write, args.number, [args.amount, args.tax]).await?;
    let order = write.execute_if(if_version, request::Refund::new(args.number, &body)).await?;
    Ok(show_refund(&order, writing.reading.json))
}

/// Records a return, with or without lines.
async fn record(
    number: u64,
    mut body: api::ReturnBody,
    [refund, tax]: [Option<TypedAmount>; 2],
    Conditional { if_version, write: writing }: Conditional,
) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&writing)?;
    [body.refund_cents, body.tax_cents] = to_cents(&write, number, [refund, tax]).await?;
    let order = write.execute_if(if_version, request::Return::new(number, &body)).await?;
    let mut output = show_refund(&order, writing.reading.json);
    let arrived = order.returns.last().and_then(|last| last.location.as_ref());
    if let Some((sold, arrived)) = order.location.as_ref().zip(arrived)
        && (sold != arrived && body.location.is_none() && body.restock == Some(true))
    {
        let note = format!(
            "The units were sold at {sold}, and are now booked at {arrived}. If they are at \
             {sold}, move them with `pygmy transfer`, and give the next return its --location."
        );
        output.note = Some(output.note.map_or(note.clone(), |first| format!("{first}\n{note}")));
    }
    Ok(output)
}

/// Shows an order, and names the amount to pay for its last refund.
fn show_refund(order: &api::OrderDetails, json: bool) -> CommandOutput {
    let mut output = show_order(order, json);
    if let Some(own) = order.returns.last()
        && !json
    {
        let amount = show::money(own.refund_cents, order.currency_decimals);
        output.text += &format!("\nThis refund: {amount} ({})", own.id);
    }
    output
}

/// Converts amounts with the decimals of the order. The store may have others now.
async fn to_cents<const N: usize>(
    write: &PendingWrite,
    number: u64,
    typed: [Option<TypedAmount>; N],
) -> Result<[Option<u64>; N], CommandError> {
    let mut all = [None; N];
    if typed.iter().any(Option::is_some) {
        let order = write.client.execute(request::GetOrder::new(number)).await?;
        let decimals = order.currency_decimals.unwrap_or(DECIMALS_DEFAULT);
        for (cents, typed) in all.iter_mut().zip(&typed) {
            *cents = amounts::cents(typed.as_ref(), decimals)?;
        }
    }
    Ok(all)
}

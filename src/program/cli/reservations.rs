//! Subcommands for reservations.

use super::{
    CommandError, CommandOutput, Exit,
    args::{
        Conditional, Confirm, Extend, Page, ReadNumber, Release, ReplaceLines, Reservations,
        Reserve,
    },
    orders::show_new_order,
    prepare::{charges, pending_write::PendingWrite},
    text::show::{self, more},
};
use crate::{
    api,
    client::{
        ReservationFilter, ReservationQuery,
        request::{self, GetReservation, ListReservations},
    },
};

pub(super) async fn reserve(args: Reserve) -> Result<CommandOutput, CommandError> {
    let write = PendingWrite::new(&args.writing)?;
    let (separate_lines, lines) = (args.cart.separate_lines, args.cart.into_lines());
    let mut wanted = api::NewReservationBody::new(lines).ttl_seconds(args.ttl);
    (wanted.customer, wanted.reference) = (args.customer, args.reference);
    wanted.metadata = (!args.metadata.is_empty()).then(|| args.metadata.into_iter().collect());
    (wanted.separate_lines, wanted.channel) = (separate_lines, args.sales.channel);
    wanted.pickup_location = args.pickup.pickup_location;
    let held = write.send(request::Reserve::new(&wanted)).await;
    let held = write.finish(held)?;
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

pub(super) async fn extend(args: Extend) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let extension = api::ExtendReservation::new(args.ttl);
    let held = write.execute_if(if_version, request::Extend::new(args.number, &extension)).await?;
    Ok(show_reservation(&held, writing.reading.json))
}

pub(super) async fn release(args: Release) -> Result<CommandOutput, CommandError> {
    let Conditional { if_version, write: writing } = args.writing;
    let write = PendingWrite::new(&writing)?;
    let released = write.execute_if(if_version, request::Release::new(args.number)).await?;
    Ok(show_reservation(&released, writing.reading.json))
}

pub(super) async fn reservations(args: Reservations) -> Result<CommandOutput, CommandError> {
    let Page { limit, cursor } = args.page;
    let query = ReservationQuery { status: args.status, limit: Some(limit.into()), cursor };
    let mut filter = ReservationFilter::from(query);
    (filter.customer, filter.reference) = (args.customer, args.reference);
    (filter.short, filter.source) = (args.short.then_some(true), args.source.into());
    filter.pickup_location = args.pickup_location;
    let page = args.reading.remote.client()?.execute(ListReservations::new(&filter)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&page, Exit::Ok));
    }
    let note = more(page.next_cursor.as_deref());
    Ok(CommandOutput { text: show::reservations(&page.reservations), note, exit: Exit::Ok })
}

pub(super) async fn reservation(args: ReadNumber) -> Result<CommandOutput, CommandError> {
    let reservation =
        args.reading.remote.client()?.execute(GetReservation::new(args.number)).await?;
    if args.reading.json {
        return Ok(CommandOutput::json(&reservation, Exit::Ok));
    }
    Ok(CommandOutput::ok(show::reservations(&[reservation])))
}

fn show_reservation(reservation: &api::ReservationDetails, json: bool) -> CommandOutput {
    if json {
        CommandOutput::json(reservation, Exit::Ok)
    } else {
        CommandOutput::ok(show::reservations(std::slice::from_ref(reservation)))
    }
}

//! What all writes share: who may make them, in which channel, at which time, and where.

use std::sync::Arc;

use super::fetched::{Fetched, check_reference};
use crate::{
    disk::level::OWN_COLLECTIONS,
    model::{
        Amendment, Author, CLOCK_SKEW_MS, ChangeOrder, Command, DAY_MS, FACT_AGE_DAYS,
        LocationRefusal, LogTimeMs, Order, OrderChange, Proposal, Rejection, Reservation, Source,
        StockSearch, StockroomRefusal, TimeRefusal,
    },
    state::State,
};

const MINUTE_MS: u64 = 60_000;

/// Sets the source of an entry. For a confined author, the objects of other channels do not exist.
pub(crate) fn begin(
    state: &mut State,
    Proposal { command, author, .. }: &Proposal,
    fetched: Option<&Fetched>,
) -> Result<(), Rejection> {
    let channel = match (fetched.and_then(|fetched| fetched.order.as_ref()), command.reservation())
    {
        (Some(order), _)
            if has_order(state, author, order)
                || author.serves(shipped_by(state, command).and_then(Amendment::open_at)) =>
        {
            order.source.channel.clone()
        }
        (Some(order), _) => return Err(Rejection::UnknownOrder { order: order.id }),
        (None, Some(reservation))
            if author.is_confined
                && !state.holds.all().get(&reservation).is_some_and(|it| has_hold(author, it)) =>
        {
            return Err(Rejection::UnknownReservation { reservation });
        }
        (None, _) => state.channel_of(command, author),
    };
    check_own_shipment(state, command, author)?;
    let happened_ms = command.happened_ms().map(|ms| ms.min(state.log_time_ms()));
    let may_have_location = command.location().is_some_and(|named| {
        named.is_some() || author.location.is_some() || state.locations().are_several()
    });
    let location =
        if may_have_location { find_location(state, command, author, fetched)? } else { None };
    state.set_source(Source { actor: author.actor.clone(), channel, happened_ms, location });
    Ok(())
}

/// A branch also releases what the office has put aside there. The hold of a shop is that shop's.
fn has_hold(author: &Author, hold: &Reservation) -> bool {
    author.has(&hold.source, hold.reference.as_deref())
        || author.is_branch && author.serves(hold.pickup_location()) && !hold.is_stock_only
}

fn has_order(state: &State, author: &Author, order: &Order) -> bool {
    if let Some(branch) = author.branch() {
        return order.fulfillment_location(state.amendment(order.id).map(Arc::as_ref)) == branch;
    }
    let corrected = || state.amendment(order.id)?.reference.as_ref();
    !author.is_confined
        || state.is_order_of(author, order, corrected().unwrap_or(&order.reference).as_deref())
}

/// A branch takes back only what has left its own shelf, because the units return to their shelves.
fn check_own_shipment(state: &State, command: &Command, author: &Author) -> Result<(), Rejection> {
    let Some(branch) = author.branch() else { return Ok(()) };
    let Command::ChangeOrder(ChangeOrder {
        order, change: OrderChange::Unship { shipment }, ..
    }) = command
    else {
        return Ok(());
    };
    let is_own = state.amendment(*order).is_some_and(|amendment| {
        let mut named = amendment.shipments.iter().filter(|one| one.index == *shipment);
        named.all(|one| {
            one.source.shelf() == branch && one.drawn.iter().all(|(_, from, _)| from == branch)
        })
    });
    if !is_own {
        return Err(Rejection::Stockroom(StockroomRefusal::ShippedElsewhere(branch.to_string())));
    }
    Ok(())
}

/// The order that a command ships.
fn shipped_by<'a>(state: &'a State, command: &Command) -> Option<&'a Amendment> {
    let Command::ChangeOrder(ChangeOrder {
        order,
        change: OrderChange::Ship { .. } | OrderChange::RecordShipment { .. },
        ..
    }) = command
    else {
        return None;
    };
    state.amendment(*order).map(|row| &**row)
}

/// A repeated fact is recognized, even if its location was removed since.
#[inline(never)]
fn find_location(
    state: &State,
    command: &Command,
    author: &Author,
    fetched: Option<&Fetched>,
) -> Result<Option<Arc<str>>, Rejection> {
    let sale = fetched.and_then(|it| it.order.as_deref().or(it.channel_order.as_deref()));
    let is_booked = |StockSearch { shelves, .. }: &StockSearch| {
        !shelves.is_empty() && shelves.values().all(|past| past.booked.is_some())
    };
    match location_of(state, command, author, sale) {
        Err(Rejection::Location(LocationRefusal::Unknown(name)))
            if fetched.and_then(|it| it.stock.as_ref()).is_some_and(is_booked) =>
        {
            Ok(Some(name))
        }
        Err(unknown) if sale.is_none() => check_reference(fetched).and(Err(unknown)),
        found => found,
    }
}

/// The location of a fact. A cancellation, a refund or an edit changes its sale, so it has the
/// sale's location, and not the token's. An order outlives the location of its sale.
///
/// A bound order leaves where it waits. Only a planned shipment still has the token's location, so
/// that a packer at another one is refused, whichever location the request names.
pub(crate) fn location_of(
    state: &State,
    command: &Command,
    author: &Author,
    sale: Option<&Order>,
) -> Result<Option<Arc<str>>, Rejection> {
    let Some(named) = command.location() else { return Ok(None) };
    let changes_sale = matches!(command, Command::ChangeOrder(request) if !matches!(
        request.change,
        OrderChange::Ship { .. } | OrderChange::RecordShipment { .. } | OrderChange::Return { .. }
    ));
    let of_sale = sale.and_then(|sale| sale.source.location.as_deref());
    let pickup = shipped_by(state, command).and_then(|row| row.pickup_location.as_deref());
    let pickup = pickup.filter(|name| state.locations().find(name).is_ok());
    let own = author.location.as_deref();
    let is_planned = matches!(
        command,
        Command::ChangeOrder(ChangeOrder { change: OrderChange::Ship { .. }, .. })
    );
    let is_of_other_branch = is_planned
        && state.level() >= OWN_COLLECTIONS
        && own.zip(pickup).is_some_and(|(own, pickup)| own != pickup);
    let name = named.as_deref().filter(|_| !is_of_other_branch).or(match command {
        _ if changes_sale => of_sale,
        _ if is_planned => own.or(pickup),
        _ => pickup.or(own),
    });
    let name = name.filter(|name| Some(*name) != of_sale || state.locations().find(name).is_ok());
    Ok(state.locations().find_any(name)?.cloned())
}

/// Refuses a time in the future, or more than a number of days ago. A repeated fact is recognized
/// first, whatever its age.
pub(crate) fn check_time(
    state: &State,
    happened_ms: Option<LogTimeMs>,
    limit: u64,
) -> Result<(), Rejection> {
    let Some(ms) = happened_ms else { return Ok(()) };
    let (ahead_ms, days) = (ms.saturating_sub(state.log_time_ms()), age_days(state, ms));
    if ahead_ms > CLOCK_SKEW_MS {
        return Err(Rejection::Time(TimeRefusal::Future { minutes: ahead_ms / MINUTE_MS }));
    }
    if days > limit { Err(Rejection::Time(TimeRefusal::Old { days, limit })) } else { Ok(()) }
}

pub(crate) fn age_days(state: &State, ms: LogTimeMs) -> u64 {
    state.log_time_ms().saturating_sub(ms) / DAY_MS
}

/// Checks the time of a change of an order. A sale that was reported without a time may be older.
pub(crate) fn check_time_after(
    state: &State,
    happened_ms: Option<LogTimeMs>,
    sale: &Order,
) -> Result<(), Rejection> {
    check_time(state, happened_ms, FACT_AGE_DAYS)?;
    let sold_ms = if sale.is_recorded { sale.source.time(0) } else { sale.date_ms() };
    match happened_ms.map_or(0, |ms| sold_ms.saturating_sub(ms)) {
        ..=CLOCK_SKEW_MS => Ok(()),
        early_ms => Err(Rejection::Time(TimeRefusal::BeforeSale { minutes: early_ms / MINUTE_MS })),
    }
}

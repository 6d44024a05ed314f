//! Commands on reservations.

use std::sync::Arc;

use super::backorders::Backorders;
use super::orders::{WantedLines, plan};
use crate::{
    apply::{
        checks::customer_limits::{self, Buyer},
        stock::{self, free_units, hold_units, plan_missing},
    },
    model::{
        Event, Held, Item, LocationRefusal, LogIndex, LogTimeMs, Outcome, PICKUP_TTL_MAX_MS,
        Pickup, Queue, Rejection, Reservation, ReservationId, ReservationStatus, Reserve, Room,
        Source, WrongState,
    },
    state::{Owner, State},
};

/// Who has a reservation.
#[derive(Clone, Copy)]
pub(crate) enum Holder {
    /// A client that will confirm it.
    Checkout,
    /// A channel order, whose report will sell the units.
    Channel { order_created_ms: Option<u64>, order_revision: Option<u64> },
}

pub(crate) fn reserve(state: &mut State, request: &Reserve) -> Result<Outcome, Rejection> {
    let pickup = state.locations().find_any(request.pickup_location.as_deref())?.map(Pickup::at);
    reserve_as(state, request, pickup, Holder::Checkout, &Backorders::default())
}

pub(crate) fn reserve_as(
    state: &mut State,
    request: &Reserve,
    pickup: Option<Pickup>,
    holder: Holder,
    backorders: &Backorders,
) -> Result<Outcome, Rejection> {
    check_ttl(state, request.ttl_ms, pickup.is_some())?;
    let limit = state.policy().reservation_limit;
    let own = || state.holds.held_count_of(&state.source().channel) + 1;
    if !Room::admits_channel(limit, state.level(), state.held_count() + 1, own) {
        return Err(Rejection::TooManyReservations { limit });
    }
    let expires_ms = expiry(state, request.ttl_ms)?;
    let buyer =
        Buyer { customer: request.customer.as_deref(), is_holding: true, ..Buyer::default() };
    let sellable = |item: &Item| {
        backorders.limited(item).sellable_at(pickup.as_ref()).max(backorders.in_hand(item.id))
    };
    let lines = WantedLines { lines: &request.lines, stay_apart: request.separate_lines };
    let plan = plan(state, lines, None, buyer, sellable)?;
    // Nothing is refused from here on.
    backorders.admit(state, &plan.lines);
    let missing = if plan.is_in_stock && backorders.is_empty() {
        Vec::new()
    } else {
        plan_missing(state, &plan.lines, pickup.as_ref(), None)
    };
    for line in plan.lines.iter().filter(|line| !line.is_untracked) {
        hold_units(state, line.item, line.quantity, pickup.as_ref());
    }
    let id = state.holds.take_id();
    plan.counts.store(state, Owner::reservation(id));
    let (order_created_ms, order_revision) = match holder {
        Holder::Checkout => (None, None),
        Holder::Channel { order_created_ms, order_revision } => (order_created_ms, order_revision),
    };
    let reservation = Reservation {
        id,
        total_cents: plan.total_cents,
        lines: plan.lines,
        status: ReservationStatus::Held,
        customer: request.customer.as_deref().map(Arc::from),
        reference: request.reference.as_deref().map(Arc::from),
        index: state.index(),
        created_ms: state.log_time_ms(),
        expires_ms,
        ended: None,
        currency: state.policy().currency,
        metadata: request.metadata.clone(),
        changed: None,
        source: state.source().clone(),
        missing,
        is_stock_only: matches!(holder, Holder::Channel { .. }),
        order_created_ms,
        pickup,
        order_revision,
    };
    let reservation = state.put_reservation(reservation, Event::Reserved);
    Ok(Outcome::Reservation(reservation))
}

/// Refuses a longer duration than the policy allows. That is meant for carts, so goods can be put
/// aside for longer.
pub(crate) fn check_ttl(state: &State, ttl_ms: u64, is_bound: bool) -> Result<(), Rejection> {
    let least_ms = if is_bound { PICKUP_TTL_MAX_MS } else { 0 };
    let max_ms = state.policy().reservation_ttl_max_ms.max(least_ms);
    match ttl_ms <= max_ms {
        true => Ok(()),
        false => Err(Rejection::TtlTooLong { ttl_ms, max_ms }),
    }
}

/// The log time at which a reservation expires that lasts for this time from now on.
pub(crate) fn expiry(state: &State, ttl_ms: u64) -> Result<LogTimeMs, Rejection> {
    // At least 1 ms: a reservation that expires at once would still be held until the next entry.
    state.log_time_ms().checked_add(ttl_ms.max(1)).ok_or(Rejection::Overflow)
}

/// Refuses a reservation that has another version.
pub(crate) fn check_version(
    state: &State,
    id: ReservationId,
    version: LogIndex,
) -> Result<(), Rejection> {
    let current = state.holds.all().get(&id).map(|row| row.version());
    match current.is_some_and(|current| current != version) {
        true => Err(Rejection::VersionMismatch { current }),
        false => Ok(()),
    }
}

/// Prolongs a reservation. It never expires earlier than before.
pub(crate) fn extend(
    state: &mut State,
    id: ReservationId,
    ttl_ms: u64,
) -> Result<Outcome, Rejection> {
    check_ttl(state, ttl_ms, state.holds.all().get(&id).is_some_and(|row| row.pickup.is_some()))?;
    let held = find_held(state, id)?;
    let expires_ms = expiry(state, ttl_ms)?;
    if expires_ms <= held.expires_ms {
        return Ok(Outcome::Reservation(held));
    }
    Ok(Outcome::Reservation(set_expiry(state, &held, expires_ms)))
}

/// Lets a held reservation expire later.
pub(crate) fn set_expiry(
    state: &mut State,
    held: &Reservation,
    expires_ms: LogTimeMs,
) -> Arc<Reservation> {
    let changed = Some(state.index());
    state.put_reservation(Reservation { expires_ms, changed, ..held.clone() }, Event::Extended)
}

/// Releases the reserved units.
pub(crate) fn release(state: &mut State, id: ReservationId) -> Result<Outcome, Rejection> {
    let held = find_unmarked(state, id)?;
    free_lines(state, &held, Event::Released);
    Ok(Outcome::Reservation(finish(state, &held, ReservationStatus::Released)))
}

/// Ends a held reservation as expired. Returns the number of its lines.
pub(crate) fn expire(state: &mut State, id: ReservationId) -> usize {
    let held = find_held(state, id).expect("expiries are derived from the reservations");
    // An expiry is no act of the client whose entry it precedes.
    let of_entry = state.set_source(Source { actor: None, ..held.source.clone() });
    free_lines(state, &held, Event::Expired);
    finish(state, &held, ReservationStatus::Expired);
    stock::share_marked(state);
    state.set_source(of_entry);
    held.lines.len()
}

/// Prunes ended reservations over the limit, the earliest ended first.
pub(crate) fn prune(state: &mut State, at_most: u64) {
    for _ in 0..at_most {
        if state.holds.ended().len() as u64 <= state.policy().reservation_history {
            return;
        }
        let Some(&(_, id)) = state.holds.ended().get_min() else { return };
        state.holds.remove(id);
    }
}

/// The reservation with this number, if it is held.
pub(crate) fn find_held(state: &State, id: ReservationId) -> Result<Arc<Reservation>, Rejection> {
    let found = state.holds.all().get(&id).cloned();
    let found = found.ok_or(Rejection::UnknownReservation { reservation: id })?;
    match found.status {
        ReservationStatus::Held => Ok(found),
        status @ (ReservationStatus::Confirmed(_)
        | ReservationStatus::Released
        | ReservationStatus::Expired) => {
            Err(WrongState::ReservationEnded { reservation: id, status }.into())
        }
    }
}

/// The same for a command that gives its units away. A till may be taking the payment for them.
pub(crate) fn find_unmarked(
    state: &State,
    id: ReservationId,
) -> Result<Arc<Reservation>, Rejection> {
    let held = find_held(state, id)?;
    match held.earmark_at(state.log_time_ms()) {
        Some(earmark) => {
            let seconds = (earmark.ends_ms - state.log_time_ms()).div_ceil(1000);
            Err(LocationRefusal::BeingSold { reservation: id, seconds }.into())
        }
        None => Ok(held),
    }
}

/// The same for a command that needs no reservation. It expires one that is overdue.
pub(crate) fn still_held(state: &mut State, id: ReservationId) -> Option<Arc<Reservation>> {
    let held = find_held(state, id).ok()?;
    if held.expires_ms <= state.log_time_ms() {
        expire(state, id);
        return None;
    }
    Some(held)
}

/// Refuses to sell the hold of a channel order, because its report would sell the units again.
pub(crate) fn check_ordinary(hold: &Reservation) -> Result<(), Rejection> {
    if hold.is_stock_only { Err(WrongState::StockOnly(()).into()) } else { Ok(()) }
}

fn free_lines(state: &mut State, held: &Reservation, event: Event) {
    let missing = held.missing_by_line();
    for (at, line) in held.lines.iter().enumerate().filter(|(_, line)| !line.is_untracked) {
        let waiting = missing.get(at).map_or(0, |missing| missing.waiting);
        let units = Held::of(held.pickup.as_ref(), line.quantity, waiting);
        free_units(state, &Queue::of(line.item, held.pickup_location()), units, event);
    }
}

/// Ends a reservation, or sells one that has expired.
pub(crate) fn finish(
    state: &mut State,
    held: &Reservation,
    status: ReservationStatus,
) -> Arc<Reservation> {
    let event = match status {
        ReservationStatus::Held => Event::Edited,
        ReservationStatus::Confirmed(_) => Event::Confirmed,
        ReservationStatus::Released => Event::Released,
        ReservationStatus::Expired => Event::Expired,
    };
    customer_limits::remove(state, Owner::reservation(held.id));
    let ended = Some((state.index(), state.log_time_ms()));
    state.put_reservation(Reservation { status, ended, missing: Vec::new(), ..held.clone() }, event)
}

//! Commands on reservations.

use std::sync::Arc;

use super::{
    changing::find_line,
    customer_limits::{self, Buyer},
    item_change::{update_counts, update_item},
    orders::{self, Shortfall, plan, push_order, sale_terms},
};
use crate::{
    model::{
        ChangeKind, Charged, ChargedLine, ConfirmCharged, Event, Item, ItemId, LineCharge,
        LineName, LogIndex, LogTimeMs, Order, OrderLine, Outcome, Rejection, Reservation,
        ReservationChange, ReservationId, ReservationStatus, Reserve, SaleTerms, WrongState,
        check_total,
    },
    state::{Owner, State},
};

pub(super) fn reserve(state: &mut State, request: &Reserve) -> Result<Outcome, Rejection> {
    check_ttl(state, request.ttl_ms)?;
    let limit = state.policy().reservation_limit;
    if state.held_count() >= limit {
        return Err(Rejection::TooManyReservations { limit });
    }
    let expires_ms = expiry(state, request.ttl_ms)?;
    let buyer =
        Buyer { customer: request.customer.as_deref(), is_holding: true, ..Buyer::default() };
    let plan = plan(state, (&request.lines, request.separate_lines), None, buyer, Item::sellable)?;
    // Nothing is refused from here on.
    for line in plan.lines.iter().filter(|line| !line.is_untracked) {
        hold_units(state, line.item, line.quantity);
    }
    let id = state.holds.take_id();
    plan.counts.store(state, Owner::reservation(id));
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
    };
    let reservation = put(state, reservation, Event::Reserved);
    Ok(Outcome::Reservation(reservation))
}

/// Reserves units that a plan has found.
pub(super) fn hold_units(state: &mut State, id: ItemId, units: u64) {
    update_counts(state, id, Event::Reserved, |item| {
        item.reserve(units).expect("availability was checked in the plan");
    });
}

/// Refuses a longer duration than the policy allows.
fn check_ttl(state: &State, ttl_ms: u64) -> Result<(), Rejection> {
    let max_ms = state.policy().reservation_ttl_max_ms;
    match ttl_ms <= max_ms {
        true => Ok(()),
        false => Err(Rejection::TtlTooLong { ttl_ms, max_ms }),
    }
}

/// The log time at which a reservation expires that lasts for this time from now on.
fn expiry(state: &State, ttl_ms: u64) -> Result<LogTimeMs, Rejection> {
    // At least 1 ms: a reservation that expires at once would still be held until the next entry.
    state.log_time_ms().checked_add(ttl_ms.max(1)).ok_or(Rejection::Overflow)
}

/// Changes a reservation if it has a version.
pub(super) fn change_if(
    state: &mut State,
    id: ReservationId,
    version: LogIndex,
    change: &ReservationChange,
) -> Result<Outcome, Rejection> {
    check_version(state, id, version)?;
    match change {
        ReservationChange::Confirm(request) => confirm(state, id, request),
        ReservationChange::Extend { ttl_ms } => extend(state, id, *ttl_ms),
        ReservationChange::Release => release(state, id),
    }
}

/// Refuses a reservation that has another version.
pub(super) fn check_version(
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
pub(super) fn extend(
    state: &mut State,
    id: ReservationId,
    ttl_ms: u64,
) -> Result<Outcome, Rejection> {
    check_ttl(state, ttl_ms)?;
    let held = find_held(state, id)?;
    let expires_ms = expiry(state, ttl_ms)?;
    if expires_ms <= held.expires_ms {
        return Ok(Outcome::Reservation(held));
    }
    let changed = Some(state.index());
    let extended = Reservation { expires_ms, changed, ..Reservation::clone(&held) };
    let extended = put(state, extended, Event::Extended);
    Ok(Outcome::Reservation(extended))
}

/// The amounts that the shop charges for a reservation. `None`: the customer pays its prices.
fn charge(
    state: &State,
    held: &Reservation,
    request: &ConfirmCharged,
) -> Result<Option<Box<Charged>>, Rejection> {
    let Some(charges) = &request.charges else {
        check_total(request.expected_total_cents, held.total_cents)?;
        return Ok(None);
    };
    let reserved =
        |line: &OrderLine| ChargedLine::new(LineCharge::default(), line.unit_price_cents);
    let mut lines: Vec<ChargedLine> = held.lines.iter().map(reserved).collect();
    let by_item = request.items.iter().map(|item| LineName::Item(*item));
    let names = by_item.chain(request.names.iter().cloned());
    for ((place, name), charge) in (0..).zip(names).zip(&charges.lines) {
        let items = held.lines.iter().map(|line| line.item);
        let position = match (find_line(state, items, &held.lines, (place, &name)), name) {
            (Err(Rejection::UnknownLine { .. }), LineName::Item(item)) => {
                return Err(Rejection::NotReserved { item, reservation: held.id });
            }
            (position, _) => position?,
        };
        lines[position] = ChargedLine::new(*charge, held.lines[position].unit_price_cents);
    }
    let charged = orders::charge(state, &held.lines, lines, charges.order)?;
    check_total(request.expected_total_cents, charged.total_cents)?;
    Ok(Some(charged))
}

/// Sells the reserved units, at the prices of the reservation unless the shop gives amounts.
pub(super) fn confirm(
    state: &mut State,
    id: ReservationId,
    request: &ConfirmCharged,
) -> Result<Outcome, Rejection> {
    let held = &find_held(state, id)?;
    let charged = charge(state, held, request)?;
    let [customer, reference] =
        [&request.customer, &request.reference].map(|text| text.as_deref().map(Arc::from));
    let customer = customer.or_else(|| held.customer.clone());
    let counts = customer_limits::plan_confirmation(state, held, customer.as_deref())?;
    // Nothing is refused from here on.
    let mut shortfall = Shortfall::default();
    let terms = SaleTerms { spares_reserved: false, ..sale_terms(state) };
    // A back-order that was reserved is sold, even if the limit is lower now.
    for line in held.lines.iter().filter(|line| !line.is_untracked) {
        let units = (line.item, line.quantity);
        shortfall.sell(state, terms, units, |item| release_units(item, units.1));
    }
    let order = state.next_order_number();
    counts.store(state, Owner::order(order));
    push_order(
        state,
        Order {
            id: order,
            lines: held.lines.clone(),
            total_cents: held.total_cents,
            customer,
            reference: reference.or_else(|| held.reference.clone()),
            index: state.index(),
            placed_ms: state.log_time_ms(),
            reservation: Some(held.id),
            charged,
            currency: held.currency,
            metadata: held.metadata.clone(),
            commits: terms.commits,
            backordered: shortfall.take(&held.lines),
            imported: None,
        },
    );
    finish(state, held, ReservationStatus::Confirmed(order));
    Ok(Outcome::Ordered(order))
}

/// Releases the reserved units.
pub(super) fn release(state: &mut State, id: ReservationId) -> Result<Outcome, Rejection> {
    let held = find_held(state, id)?;
    free_lines(state, &held.lines, Event::Released);
    Ok(Outcome::Reservation(finish(state, &held, ReservationStatus::Released)))
}

/// Ends a held reservation as expired. Returns the number of its lines.
pub(super) fn expire(state: &mut State, id: ReservationId) -> usize {
    let held = find_held(state, id).expect("expiries are derived from the reservations");
    free_lines(state, &held.lines, Event::Expired);
    finish(state, &held, ReservationStatus::Expired);
    held.lines.len()
}

/// Prunes ended reservations over the limit, the earliest ended first.
pub(super) fn prune(state: &mut State, at_most: u64) {
    for _ in 0..at_most {
        if state.holds.ended().len() as u64 <= state.policy().reservation_history {
            return;
        }
        let Some(&(_, id)) = state.holds.ended().get_min() else { return };
        state.holds.remove(id);
    }
}

/// The reservation with this number, if it is held.
pub(super) fn find_held(state: &State, id: ReservationId) -> Result<Arc<Reservation>, Rejection> {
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

fn free_lines(state: &mut State, lines: &[OrderLine], event: Event) {
    for line in lines.iter().filter(|line| !line.is_untracked) {
        free_units(state, line.item, line.quantity, event);
    }
}

/// Frees reserved units: for waiting orders first.
pub(super) fn free_units(state: &mut State, id: ItemId, units: u64, event: Event) {
    // The item exists, because an item with reserved units cannot be deleted.
    let Some(owing) = state.item(id).filter(|item| item.owed > 0) else {
        return update_counts(state, id, event, |item| release_units(item, units));
    };
    let mut item = Item::clone(owing);
    release_units(&mut item, units);
    item.deliver_available();
    update_item(state, item, event);
}

fn release_units(item: &mut Item, units: u64) {
    item.release(units).expect("the units are reserved while it is held");
}

fn finish(state: &mut State, held: &Reservation, status: ReservationStatus) -> Arc<Reservation> {
    let event = match status {
        ReservationStatus::Held => Event::Edited,
        ReservationStatus::Confirmed(_) => Event::Confirmed,
        ReservationStatus::Released => Event::Released,
        ReservationStatus::Expired => Event::Expired,
    };
    customer_limits::remove(state, Owner::reservation(held.id));
    let ended = Some((state.index(), state.log_time_ms()));
    put(state, Reservation { status, ended, ..held.clone() }, event)
}

/// Stores a new or changed reservation.
pub(super) fn put(state: &mut State, reservation: Reservation, event: Event) -> Arc<Reservation> {
    state.push_change(ChangeKind::Reservation, reservation.id, event);
    let reservation = Arc::new(reservation);
    state.holds.put(&reservation);
    reservation
}

//! Commands on reservations, and their expiry.

use std::sync::Arc;

use super::{
    Effects,
    items::update_counts,
    orders::{plan, push_order},
};
use crate::{
    catalog::Item,
    changes::{ChangeAction, ChangeKind},
    charges::{Charged, ChargedLine, LineCharge, check_total},
    command::{ConfirmCharged, Outcome, Rejection, Reserve, WrongState},
    ids::{LogIndex, LogTimeMs, OrderId, ReservationId},
    orders::{Order, OrderLine},
    reservations::{Reservation, ReservationStatus},
    state::State,
};

pub(super) fn reserve(
    state: &mut State,
    index: LogIndex,
    request: &Reserve,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    check_ttl(state, request.ttl_ms)?;
    let limit = state.policy.reservation_limit;
    if state.held_count() >= limit {
        return Err(Rejection::TooManyReservations { limit });
    }
    let expires_ms = expiry(state, request.ttl_ms)?;
    let plan = plan(state, &request.lines, None, |_| 0)?;
    // Nothing is refused from here on.
    for line in &plan.lines {
        update_counts(state, index, line.item, effects, |item| {
            item.reserve(line.quantity).expect("availability was checked in the plan");
        });
    }
    state.reservation_count += 1;
    let reservation = Reservation {
        id: state.reservation_count,
        total_cents: plan.total_cents,
        lines: plan.lines,
        status: ReservationStatus::Held,
        customer: request.customer.as_deref().map(Arc::from),
        reference: request.reference.as_deref().map(Arc::from),
        index,
        created_ms: state.log_time_ms,
        expires_ms,
        ended: None,
        currency: state.policy.currency,
        metadata: request.metadata.clone(),
        changed: None,
    };
    let reservation = put(state, index, reservation, ChangeAction::Created, effects);
    Ok(Outcome::Reservation(reservation))
}

/// Refuses a longer duration than the policy allows.
fn check_ttl(state: &State, ttl_ms: u64) -> Result<(), Rejection> {
    let max_ms = state.policy.reservation_ttl_max_ms;
    match ttl_ms <= max_ms {
        true => Ok(()),
        false => Err(Rejection::TtlTooLong { ttl_ms, max_ms }),
    }
}

/// The log time at which a reservation expires that lasts for this time from now on.
fn expiry(state: &State, ttl_ms: u64) -> Result<LogTimeMs, Rejection> {
    // At least 1 ms: a reservation that expires at once would still be held until the next entry.
    state.log_time_ms.checked_add(ttl_ms.max(1)).ok_or(Rejection::Overflow)
}

/// Prolongs a reservation. It never expires earlier than before.
pub(super) fn extend(
    state: &mut State,
    index: LogIndex,
    (id, ttl_ms): (ReservationId, u64),
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    check_ttl(state, ttl_ms)?;
    let held = find_held(state, id)?;
    let expires_ms = expiry(state, ttl_ms)?;
    if expires_ms <= held.expires_ms {
        return Ok(Outcome::Reservation(held));
    }
    let changed = Some(index);
    let extended = Reservation { expires_ms, changed, ..Reservation::clone(&held) };
    let extended = put(state, index, extended, ChangeAction::Changed, effects);
    Ok(Outcome::Reservation(extended))
}

/// Sells the reserved units at the prices of the reservation.
pub(super) fn confirm(
    state: &mut State,
    index: LogIndex,
    id: ReservationId,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let held = find_held(state, id)?;
    Ok(Outcome::Ordered(sell(state, index, &held, None, effects)))
}

/// Sells the reserved units for amounts that the shop gives.
pub(super) fn confirm_charged(
    state: &mut State,
    index: LogIndex,
    request: &ConfirmCharged,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let held = find_held(state, request.id)?;
    let charged = charge(&held, request)?;
    Ok(Outcome::Ordered(sell(state, index, &held, charged, effects)))
}

/// The amounts that the shop charges for a reservation. `None`: the customer pays its prices.
fn charge(held: &Reservation, request: &ConfirmCharged) -> Result<Option<Box<Charged>>, Rejection> {
    let Some(charges) = &request.charges else {
        check_total(request.expected_total_cents, held.total_cents)?;
        return Ok(None);
    };
    let reserved =
        |line: &OrderLine| ChargedLine::new(LineCharge::default(), line.unit_price_cents);
    let mut lines: Vec<ChargedLine> = held.lines.iter().map(reserved).collect();
    for (&item, charge) in request.items.iter().zip(&charges.lines) {
        let found = held.lines.iter().zip(&mut lines).find(|(line, _)| line.item == item);
        let (line, charged) = found.ok_or(Rejection::NotReserved { item, reservation: held.id })?;
        *charged = ChargedLine::new(*charge, line.unit_price_cents);
    }
    let charged = Charged::new(&held.lines, lines, charges.order)?;
    check_total(request.expected_total_cents, charged.total_cents)?;
    Ok(Some(Box::new(charged)))
}

/// Turns a reservation into an order, and returns the order's number.
fn sell(
    state: &mut State,
    index: LogIndex,
    held: &Reservation,
    charged: Option<Box<Charged>>,
    effects: &mut Effects,
) -> OrderId {
    settle(state, index, &held.lines, effects, Item::sell_reserved);
    let order = state.order_count() + 1;
    push_order(
        state,
        Order {
            id: order,
            lines: held.lines.clone(),
            total_cents: held.total_cents,
            customer: held.customer.clone(),
            reference: held.reference.clone(),
            index,
            placed_ms: state.log_time_ms,
            reservation: Some(held.id),
            charged,
            currency: held.currency,
            metadata: held.metadata.clone(),
        },
    );
    finish(state, index, held, ReservationStatus::Confirmed(order), effects);
    order
}

/// Releases the reserved units.
pub(super) fn release(
    state: &mut State,
    index: LogIndex,
    id: ReservationId,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let held = find_held(state, id)?;
    settle(state, index, &held.lines, effects, Item::release);
    Ok(Outcome::Reservation(finish(state, index, &held, ReservationStatus::Released, effects)))
}

/// Expires all overdue reservations, however many: the command that follows may need their units.
pub(super) fn expire(state: &mut State, index: LogIndex, effects: &mut Effects) {
    while let Some(&(expires_ms, id)) = state.expiries.get_min() {
        if expires_ms > state.log_time_ms {
            return;
        }
        let held = state.reservations.get(&id).cloned();
        let held = held.expect("expiries are derived from the reservations");
        settle(state, index, &held.lines, effects, Item::release);
        finish(state, index, &held, ReservationStatus::Expired, effects);
    }
}

/// Prunes ended reservations over the limit, the earliest ended first.
pub(super) fn prune(state: &mut State, at_most: u64, effects: &mut Effects) {
    for _ in 0..at_most {
        if state.ended.len() as u64 <= state.policy.reservation_history {
            return;
        }
        let Some(&(_, id)) = state.ended.get_min() else { return };
        state.remove_reservation(id);
        effects.reservations.push(id);
    }
}

/// The reservation with this number, if it is held.
fn find_held(state: &State, id: ReservationId) -> Result<Arc<Reservation>, Rejection> {
    let found = state.reservations.get(&id).cloned();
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

/// Ends the reservation of units of each item: `end` releases or sells them.
fn settle(
    state: &mut State,
    index: LogIndex,
    lines: &[OrderLine],
    effects: &mut Effects,
    end: impl Fn(&mut Item, u64) -> Option<()>,
) {
    for line in lines {
        // The item exists, because an item with reserved units cannot be deleted.
        update_counts(state, index, line.item, effects, |item| {
            end(item, line.quantity).expect("the units are reserved while it is held");
        });
    }
}

fn finish(
    state: &mut State,
    index: LogIndex,
    held: &Reservation,
    status: ReservationStatus,
    effects: &mut Effects,
) -> Arc<Reservation> {
    let action = match status {
        ReservationStatus::Held => ChangeAction::Changed,
        ReservationStatus::Confirmed(_) => ChangeAction::Confirmed,
        ReservationStatus::Released => ChangeAction::Released,
        ReservationStatus::Expired => ChangeAction::Expired,
    };
    let ended = Some((index, state.log_time_ms));
    put(state, index, Reservation { status, ended, ..held.clone() }, action, effects)
}

/// Stores a new or changed reservation.
pub(super) fn put(
    state: &mut State,
    index: LogIndex,
    reservation: Reservation,
    action: ChangeAction,
    effects: &mut Effects,
) -> Arc<Reservation> {
    state.push_change(index, ChangeKind::Reservation, reservation.id, action);
    effects.reservations.push(reservation.id);
    let reservation = Arc::new(reservation);
    state.put_reservation(reservation.clone());
    reservation
}

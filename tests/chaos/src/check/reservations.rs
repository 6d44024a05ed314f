//! The reservations at the end of the run, compared with the replies, the orders, the change
//! history and log time.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Check,
    follow_ups::{Action, Outcome},
};
use crate::{
    history::{
        BuyReply, FinalOrder, FinalReservation, History, LogIndex, ReservationEnd, Series, Status,
    },
    load::hold_seconds,
};

/// The most that log time may differ from the right time while a minority of the clocks is wrong.
const LOG_TIME_TOLERANCE_MS: i64 = 5_000;

/// The log indexes of the ends by reservation, according to the change history. Checks that it has
/// each end once, with the status of the reservation.
pub(super) fn end_indexes(
    history: &History,
    reservations: &[FinalReservation],
) -> (BTreeMap<u64, LogIndex>, Check) {
    let mut check = Check::new("the change history has every end of a reservation once");
    let mut ends: BTreeMap<u64, Vec<&ReservationEnd>> = BTreeMap::new();
    for end in &history.reservation_ends {
        ends.entry(end.reservation).or_default().push(end);
    }
    for reservation in reservations {
        let ends = ends.get(&reservation.id).map_or(&[][..], Vec::as_slice);
        let holds = match (reservation.status, ends) {
            (Some(Status::Held), []) => true,
            (Some(status), [end]) => end.status == status && end.index > reservation.index,
            _ => false,
        };
        check.expect(holds, || format!("{reservation:?}, but the changes are {ends:?}"));
    }
    let indexes = history.reservation_ends.iter().map(|end| (end.reservation, end.index));
    (indexes.collect(), check)
}

/// Every reservation ended as confirmed to the client, and every confirmation and release had a
/// request.
pub(super) fn ended_as_confirmed(
    actions: &[Action],
    reservations: &[FinalReservation],
    ended_at: &BTreeMap<u64, LogIndex>,
) -> Check {
    let mut check = Check::new("a reservation ends once, as confirmed to the client");
    let by_id: BTreeMap<u64, &FinalReservation> =
        reservations.iter().map(|reservation| (reservation.id, reservation)).collect();
    let mut requested = BTreeSet::new();
    for action in actions {
        let wanted = match action.key.series {
            Series::Confirm => Status::Confirmed,
            Series::Release => Status::Released,
            Series::Cancel | Series::Ship | Series::Refund | Series::Buy | Series::Reserve => {
                continue;
            }
        };
        let reservation = by_id.get(&action.target);
        let found = reservation.and_then(|reservation| reservation.status);
        let ended_at = ended_at.get(&action.target).copied();
        let holds = match action.outcome {
            Outcome::Done { index, order } => {
                let became = reservation.and_then(|reservation| reservation.order);
                found == Some(wanted) && ended_at == Some(index) && became == order
            }
            Outcome::Ended { index, status } => {
                // The entry of the refused write itself can expire the reservation.
                found == Some(status) && ended_at.is_some_and(|at| at <= index)
            }
            Outcome::Applied => found == Some(wanted),
            Outcome::NotApplied | Outcome::Unknown => true,
        };
        check.expect(holds, || format!("{action:?}: ended at index {ended_at:?}: {reservation:?}"));
        if action.may_be_applied() {
            requested.insert((action.target, action.key.series));
        }
    }
    for reservation in reservations {
        let series = match reservation.status {
            Some(Status::Confirmed) => Series::Confirm,
            Some(Status::Released) => Series::Release,
            Some(Status::Held | Status::Expired | Status::Cancelled | Status::Shipped) | None => {
                continue;
            }
        };
        let is_requested = requested.contains(&(reservation.id, series));
        check.expect(is_requested, || format!("ended without a request: {reservation:?}"));
    }
    check
}

/// Every confirmed reservation became exactly one order with its contents. No other reservation
/// became an order.
pub(super) fn became_orders(reservations: &[FinalReservation], orders: &[FinalOrder]) -> Check {
    let mut check = Check::new("only confirmed reservations become an order, each of them one");
    let mut became: BTreeMap<u64, Vec<&FinalOrder>> = BTreeMap::new();
    for order in orders {
        if let Some(reservation) = order.reservation {
            became.entry(reservation).or_default().push(order);
        }
    }
    for reservation in reservations {
        let orders = became.remove(&reservation.id).unwrap_or_default();
        let is_confirmed = reservation.status == Some(Status::Confirmed);
        let holds = match orders.as_slice() {
            [] => !is_confirmed && reservation.order.is_none(),
            [order] => {
                is_confirmed
                    && reservation.order == Some(order.id)
                    && (order.key, order.lines, order.total_cents)
                        == (reservation.key, reservation.lines, reservation.total_cents)
            }
            _ => false,
        };
        check.expect(holds, || format!("{reservation:?} became {orders:?}"));
    }
    for (reservation, orders) in became {
        check.violation(|| format!("reservation {reservation} is missing, but became {orders:?}"));
    }
    check
}

/// The log time of each new reservation is between its request and its reply, although single
/// clocks are wrong. Idempotency keys and reservations expire by log time.
pub(super) fn log_time(history: &History, reservations: &[FinalReservation]) -> Check {
    let mut check = Check::new("log time is right while a minority of the clocks is wrong");
    let Some(started_ms) = history.started_ms else { return check };
    let created: BTreeMap<u64, i64> =
        reservations.iter().map(|reservation| (reservation.id, reservation.created_ms)).collect();
    for attempt in history.attempts.iter().filter(|one| one.key.series == Series::Reserve) {
        let BuyReply::Confirmed { order, replayed: false, .. } = attempt.reply else { continue };
        let Some(created_ms) = created.get(&order) else { continue };
        let [from, to] = [attempt.span.start, attempt.span.end]
            .map(|moment| started_ms + (moment.0 / 1_000_000).cast_signed());
        let right = from - LOG_TIME_TOLERANCE_MS..=to + LOG_TIME_TOLERANCE_MS;
        check.expect(right.contains(created_ms), || {
            format!("{attempt:?}: created {} ms after the request", created_ms - from)
        });
    }
    check
}

/// A reservation expires at its time in log time, and not before. At the end of the run no
/// reservation is held, because the run has waited for longer than any of them lasts.
pub(super) fn expire_on_time(reservations: &[FinalReservation]) -> Check {
    let mut check = Check::new("reservations expire on time");
    for reservation in reservations {
        let ended = reservation.ended_ms;
        let is_on_time = match reservation.status {
            Some(Status::Expired) => ended.is_some_and(|ended| ended >= reservation.expires_ms),
            Some(Status::Confirmed | Status::Released) => {
                ended.is_some_and(|ended| ended < reservation.expires_ms)
            }
            Some(Status::Held | Status::Cancelled | Status::Shipped) | None => false,
        };
        let has_duration = reservation.key.is_none_or(|key| {
            reservation.expires_ms - reservation.created_ms == i64::from(hold_seconds(key)) * 1000
        });
        check.expect(is_on_time && has_duration, || format!("{reservation:?}"));
    }
    check
}

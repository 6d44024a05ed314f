//! The expiry of reservations.
//!
//! Each entry first expires the overdue reservations. If very many are due together, that would
//! stop all sales until the last one has ended. So from the level [`PACED_EXPIRY`] on, the commands
//! of a checkout leave such a *backlog* to the leader's ticks, and expire only the reservations
//! that they depend on: none of them uses an overdue one, or is refused because of one.

use super::{Effects, reservations::expire};
use crate::{
    command::{Command, Outcome, Rejection},
    ids::{LogIndex, ReservationId},
    reservations::PACED_EXPIRY,
    state::State,
};

/// More overdue reservations than these are a backlog.
const OVERDUE_MAX: usize = 16;
/// The lines that a tick expires of a backlog, in about a millisecond.
const LINES_PER_TICK: usize = 256;

/// Expires reservations before a command is applied.
#[inline]
pub(super) fn before(state: &mut State, index: LogIndex, command: &Command, effects: &mut Effects) {
    if oldest_overdue(state).is_none() {
        return;
    }
    let is_backlog = state.level >= PACED_EXPIRY
        && state.expiries.iter().nth(OVERDUE_MAX).is_some_and(|(due, _)| *due <= state.log_time_ms);
    let own = match command {
        _ if !is_backlog => return expire_oldest(state, index, usize::MAX, effects),
        Command::Tick => return expire_oldest(state, index, LINES_PER_TICK, effects),
        Command::PlaceOrder(_)
        | Command::PlaceOrderOfBatch(_)
        | Command::Reserve(_)
        | Command::ChangeOrder(_) => return,
        Command::ConfirmReservation { id }
        | Command::ReleaseReservation { id }
        | Command::ExtendReservation { id, .. }
        | Command::ChangeReservationIf { id, .. } => *id,
        Command::ConfirmCharged(confirm) => confirm.id,
        Command::ReplaceLines(request) => request.id,
        _ => return expire_oldest(state, index, usize::MAX, effects),
    };
    let now_ms = state.log_time_ms;
    if state
        .reservations
        .get(&own)
        .is_some_and(|row| row.ended.is_none() && row.expires_ms <= now_ms)
    {
        expire(state, index, own, effects);
    }
}

/// Expires more of a backlog after a refusal that it may have caused, twice as much with each
/// attempt. Returns whether the command must be executed again.
#[inline]
pub(super) fn after(
    state: &mut State,
    index: LogIndex,
    (outcome, attempt): (&Outcome, u32),
    effects: &mut Effects,
) -> bool {
    let is_shortage = matches!(
        outcome,
        Outcome::Rejected(
            Rejection::OutOfStock { .. }
                | Rejection::Lines { .. }
                | Rejection::TooManyReservations { .. }
                | Rejection::CustomerLimit { .. }
                | Rejection::TooManyCustomerCounts { .. }
                | Rejection::NotShippable { .. }
        )
    );
    let is_retried = is_shortage && oldest_overdue(state).is_some();
    if is_retried {
        expire_oldest(state, index, 2usize.saturating_pow(attempt), effects);
    }
    is_retried
}

fn oldest_overdue(state: &State) -> Option<ReservationId> {
    state.expiries.get_min().filter(|(due, _)| *due <= state.log_time_ms).map(|(_, id)| *id)
}

/// Expires overdue reservations until they had this many lines, or none is left.
fn expire_oldest(state: &mut State, index: LogIndex, mut lines: usize, effects: &mut Effects) {
    while lines > 0
        && let Some(id) = oldest_overdue(state)
    {
        lines = lines.saturating_sub(expire(state, index, id, effects));
    }
}

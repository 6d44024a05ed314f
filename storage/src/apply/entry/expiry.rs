//! The expiry of reservations.
//!
//! Each entry first expires the overdue reservations. If very many are due together, that would
//! stop all sales until the last one has ended. So commands leave such a *backlog* to the leader's
//! ticks, and expire only the reservations that they depend on: none of them uses an overdue one,
//! or is refused because of one. The commands of a checkout do so from the level [`PACED_EXPIRY`]
//! on, and all others from [`PACED_FOR_ALL`] on.

use super::{apply_state::ApplyState, overdue::OverdueIndex};
use crate::{
    apply::sales::reservations::expire,
    disk::level::{PACED_EXPIRY, PACED_FOR_ALL},
    model::{
        ChangeStock, Command, ItemId, LocationRefusal, RefusedLine, Rejection, ReservationId,
        WrongState,
    },
    state::State,
};

/// More overdue reservations than these are a backlog.
const OVERDUE_MAX: usize = 16;
/// The lines that a tick expires of a backlog, in about a millisecond.
const LINES_PER_TICK: usize = 256;

/// Expires reservations before a command is applied.
#[inline]
pub(crate) fn before(ApplyState { state, overdue, .. }: &mut ApplyState, command: &Command) {
    if oldest_overdue(state).is_none() {
        return overdue.clear();
    }
    let is_backlog = state.level() >= PACED_EXPIRY
        && state
            .holds
            .expiries()
            .iter()
            .nth(OVERDUE_MAX)
            .is_some_and(|(due, _)| *due <= state.log_time_ms());
    if !is_backlog {
        overdue.clear();
        return expire_oldest(state, usize::MAX);
    }
    if let Some(own) = command.reservation() {
        let (row, now_ms) = (state.holds.all().get(&own), state.log_time_ms());
        if row.is_some_and(|row| row.ended.is_none() && row.expires_ms <= now_ms) {
            expire(state, own);
        }
        return;
    }
    match command {
        Command::Tick => expire_oldest(state, LINES_PER_TICK),
        _ if state.level() >= PACED_FOR_ALL => {}
        Command::PlaceOrder(_)
        | Command::PlaceOrderOfBatch(_)
        | Command::Reserve(_)
        | Command::ChangeOrder(_) => {}
        Command::ChangeStock(ChangeStock { item, .. }) => {
            expire_of_item(state, overdue, *item, usize::MAX);
        }
        _ => expire_oldest(state, usize::MAX),
    }
}

/// Expires the overdue reservations that may have caused a refusal, twice as many with each
/// attempt. Returns whether the command must be executed again.
#[inline]
pub(crate) fn after(
    ApplyState { state, overdue, .. }: &mut ApplyState,
    reason: &Rejection,
    attempt: u32,
) -> bool {
    if oldest_overdue(state).is_none() {
        return false;
    }
    let count = 2usize.saturating_pow(attempt);
    let short = |line: &RefusedLine| match line {
        RefusedLine::OutOfStock { item, .. } | RefusedLine::CustomerLimit { item, .. } => {
            Some(*item)
        }
        _ => None,
    };
    let items = match reason {
        Rejection::OutOfStock { item, .. }
        | Rejection::CustomerLimit { item, .. }
        | Rejection::NotShippable { item, .. }
        | Rejection::StockTooLow { item, .. }
        | Rejection::Location(
            LocationRefusal::Claimed { item, .. } | LocationRefusal::Bound { item, .. },
        )
        | Rejection::WrongState(WrongState::ItemReserved { item, .. }) => vec![*item],
        Rejection::Lines { lines } | Rejection::RefundRequired { lines, .. } => {
            lines.iter().filter_map(short).collect()
        }
        Rejection::TooManyReservations { .. } | Rejection::TooManyCustomerCounts { .. } => {
            expire_oldest(state, count);
            return true;
        }
        _ => return false,
    };
    let mut has_expired = false;
    for item in items {
        has_expired |= expire_of_item(state, overdue, item, count);
    }
    has_expired
}

/// Expires at most this many overdue reservations with an item. Returns whether there was one.
fn expire_of_item(
    state: &mut State,
    overdue: &mut OverdueIndex,
    item: ItemId,
    count: usize,
) -> bool {
    let mut left = count;
    while left > 0
        && let Some(id) = overdue.take(state, item)
    {
        expire(state, id);
        left -= 1;
    }
    left < count
}

fn oldest_overdue(state: &State) -> Option<ReservationId> {
    state
        .holds
        .expiries()
        .get_min()
        .filter(|(due, _)| *due <= state.log_time_ms())
        .map(|(_, id)| *id)
}

/// Expires overdue reservations until they had this many lines, or none is left.
fn expire_oldest(state: &mut State, mut lines: usize) {
    while lines > 0
        && let Some(id) = oldest_overdue(state)
    {
        lines = lines.saturating_sub(expire(state, id));
    }
}

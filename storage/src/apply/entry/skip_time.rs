//! Steps of log time that age no idempotency key: a correction of clocks that were behind, and the
//! time before a start, which may include such a correction.

use crate::{
    apply::sales::reservations::set_expiry,
    model::{LogTimeMs, Outcome},
    state::State,
};

/// A shorter skip has no effect. It repeats an earlier one, because concurrent writes each announce
/// the same jump.
const SKIP_MIN_MS: u64 = 5000;

/// Moves log time forward. Each held reservation keeps the time that it had left.
pub(crate) fn skip(state: &mut State, to_ms: LogTimeMs) -> Outcome {
    let from_ms = state.log_time_ms();
    if to_ms.saturating_sub(from_ms) >= SKIP_MIN_MS {
        let expiries = state.holds.expiries().clone();
        state.skip_time(to_ms);
        for (due_ms, id) in expiries.range((from_ms + 1, 0)..) {
            let held = state.holds.all().get(id).cloned();
            let held = held.expect("expiries are derived from the reservations");
            set_expiry(state, &held, to_ms.saturating_add(due_ms - from_ms));
        }
    }
    Outcome::Ticked
}

/// Moves log time forward. The next entries end the reservations that are due at `to_ms`.
pub(crate) fn skip_downtime(state: &mut State, to_ms: LogTimeMs) -> Outcome {
    if to_ms.saturating_sub(state.log_time_ms()) >= SKIP_MIN_MS {
        state.skip_downtime(to_ms);
    }
    Outcome::Ticked
}

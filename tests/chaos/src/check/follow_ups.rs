//! Combines the attempts of each follow-up, and checks replies about missing orders and
//! reservations.

use std::collections::BTreeMap;

use super::{Check, idempotency};
use crate::history::{
    FinalOrder, FinalReservation, FollowUp, FollowUpReply, Key, LogIndex, Moment, Series, Status,
};

/// All attempts of one follow-up.
#[derive(Debug, Clone, Copy)]
pub(super) struct Action {
    pub(super) key: Key,
    /// The number of the order or reservation.
    pub(super) target: u64,
    /// The start of the first attempt. The write was not applied before.
    pub(super) start: Moment,
    pub(super) outcome: Outcome,
}

impl Action {
    /// Whether the write may have been applied.
    pub(super) fn may_be_applied(&self) -> bool {
        match self.outcome {
            Outcome::Done { .. } | Outcome::Applied | Outcome::Unknown => true,
            Outcome::Ended { .. } | Outcome::NotApplied => false,
        }
    }
}

/// The outcome of an [`Action`] according to its replies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It was applied.
    Done { index: LogIndex, order: Option<u64> },
    /// It was refused, because the order was cancelled or shipped, or the reservation ended before.
    Ended { index: LogIndex, status: Status },
    /// It was applied, but no reply has the index.
    Applied,
    /// No attempt had an effect.
    NotApplied,
    /// It may have been applied.
    Unknown,
}

/// Combines the attempts by key, sorted by key. Adds each key to the check of idempotency.
pub(super) fn combine(attempts: &[FollowUp], same_result: &mut Check) -> Vec<Action> {
    let mut sorted: Vec<&FollowUp> = attempts.iter().collect();
    sorted.sort_by_key(|attempt| (attempt.key, attempt.span.start));
    let mut actions = Vec::new();
    for attempts in sorted.chunk_by(|a, b| a.key == b.key) {
        let definite = attempts.iter().filter_map(|attempt| {
            let (result, replayed) = definite(attempt.reply)?;
            Some(idempotency::Definite { result, replayed, span: attempt.span })
        });
        idempotency::check_key(same_result, attempts[0].key, definite);
        let FollowUp { key, target, span, .. } = *attempts[0];
        actions.push(Action { key, target, start: span.start, outcome: outcome(attempts) });
    }
    actions
}

fn definite(reply: FollowUpReply) -> Option<(Outcome, bool)> {
    match reply {
        FollowUpReply::Done { index, order, replayed } => {
            Some((Outcome::Done { index, order }, replayed))
        }
        FollowUpReply::Ended { index, status, replayed } => {
            Some((Outcome::Ended { index, status }, replayed))
        }
        // The store does not keep this reply for every kind of write.
        FollowUpReply::Missing { .. }
        | FollowUpReply::NotApplied
        | FollowUpReply::Applied
        | FollowUpReply::Unknown => None,
    }
}

fn outcome(attempts: &[&FollowUp]) -> Outcome {
    if let Some((outcome, _)) = attempts.iter().find_map(|attempt| definite(attempt.reply)) {
        return outcome;
    }
    let any = |reply| attempts.iter().any(|attempt| attempt.reply == reply);
    match (any(FollowUpReply::Applied), any(FollowUpReply::Unknown)) {
        (true, _) => Outcome::Applied,
        (false, true) => Outcome::Unknown,
        (false, false) => Outcome::NotApplied,
    }
}

/// Orders and reservations that were reported as missing did not exist at that index.
pub(super) fn missing(
    attempts: &[FollowUp],
    orders: &[FinalOrder],
    reservations: &[FinalReservation],
) -> Check {
    let mut check = Check::new("only missing orders and reservations are reported as missing");
    let orders: BTreeMap<u64, LogIndex> = orders.iter().map(|o| (o.id, o.index)).collect();
    let reservations: BTreeMap<u64, LogIndex> =
        reservations.iter().map(|r| (r.id, r.index)).collect();
    for attempt in attempts {
        let FollowUpReply::Missing { index } = attempt.reply else { continue };
        let is_reservation = matches!(attempt.key.series, Series::Confirm | Series::Release);
        let existing = if is_reservation { &reservations } else { &orders };
        let created = existing.get(&attempt.target).copied();
        check.expect(created.is_none_or(|created| created > index), || {
            format!("{attempt:?}, but it exists since index {created:?}")
        });
    }
    check
}

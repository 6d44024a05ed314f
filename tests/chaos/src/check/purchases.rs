//! Combines the attempts of each purchase and each reservation.

use super::{Check, idempotency};
use crate::history::{Attempt, BuyReply, ItemId, Key, Lines, LogIndex, Moment};

/// All attempts of one purchase or reservation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Purchase {
    pub(super) key: Key,
    pub(super) lines: Lines,
    /// The start of the first attempt. The write was not applied before.
    pub(super) start: Moment,
    pub(super) outcome: Outcome,
}

/// The outcome of a [`Purchase`] according to its replies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    /// It exists. `order` is the number of the order or reservation.
    Confirmed { order: u64, index: LogIndex, total_cents: u64 },
    /// It exists, but no reply shows it.
    Applied,
    /// It was refused, and so are all retries with its key.
    Refused { index: LogIndex },
    /// No attempt had an effect.
    NotApplied,
    /// It may exist.
    Unknown,
}

/// Combines the attempts by key, sorted by key. Adds each key to the check of idempotency.
pub(super) fn combine(attempts: &[Attempt], same_result: &mut Check) -> Vec<Purchase> {
    let mut sorted: Vec<&Attempt> = attempts.iter().collect();
    sorted.sort_by_key(|attempt| (attempt.key, attempt.span.start));
    let mut purchases = Vec::new();
    for attempts in sorted.chunk_by(|a, b| a.key == b.key) {
        let definite = attempts.iter().filter_map(|attempt| definite(attempt));
        idempotency::check_key(same_result, attempts[0].key, definite);
        purchases.push(Purchase {
            key: attempts[0].key,
            lines: attempts[0].lines,
            start: attempts[0].span.start,
            outcome: outcome(attempts),
        });
    }
    purchases
}

fn outcome(attempts: &[&Attempt]) -> Outcome {
    let find = |wanted: fn(&BuyReply) -> Option<Outcome>| {
        attempts.iter().find_map(|attempt| wanted(&attempt.reply))
    };
    find(|reply| match *reply {
        BuyReply::Confirmed { order, index, total_cents, .. } => {
            Some(Outcome::Confirmed { order, index, total_cents })
        }
        _ => None,
    })
    .or_else(|| find(|reply| (*reply == BuyReply::Applied).then_some(Outcome::Applied)))
    .or_else(|| {
        find(|reply| match *reply {
            BuyReply::Refused { index, .. } => Some(Outcome::Refused { index }),
            _ => None,
        })
    })
    .or_else(|| find(|reply| (*reply == BuyReply::Unknown).then_some(Outcome::Unknown)))
    .unwrap_or(Outcome::NotApplied)
}

/// The part of a definite reply that every replay repeats.
#[derive(PartialEq, Eq, Debug)]
enum Repeated {
    Sold { order: u64, index: LogIndex, total_cents: u64 },
    Refused { index: LogIndex, item: ItemId, available: u64 },
}

fn definite(attempt: &Attempt) -> Option<idempotency::Definite<Repeated>> {
    let (result, replayed) = match attempt.reply {
        BuyReply::Confirmed { order, index, total_cents, replayed } => {
            (Repeated::Sold { order, index, total_cents }, replayed)
        }
        BuyReply::Refused { index, item, available, replayed, .. } => {
            (Repeated::Refused { index, item, available }, replayed)
        }
        BuyReply::NotApplied | BuyReply::Applied | BuyReply::Unknown => return None,
    };
    Some(idempotency::Definite { result, replayed, span: attempt.span })
}

/// The purchase with a key, in the output of [`combine`].
pub(super) fn find(purchases: &[Purchase], key: Key) -> Option<&Purchase> {
    let position = purchases.binary_search_by_key(&key, |purchase| purchase.key).ok()?;
    Some(&purchases[position])
}

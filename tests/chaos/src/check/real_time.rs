//! The real-time condition of linearizability: an operation that starts after another one has ended
//! follows it in the log.
//!
//! After a reply has shown an index, the log is committed up to it. A linearizable read that starts
//! later must reflect at least that index, and a write that starts later must get a higher one. The
//! check is one pass over the ends and the starts of all operations, both sorted.

use std::fmt;

use super::{
    Check,
    follow_ups::{self, Action},
    purchases::{Outcome, Purchase, find},
};
use crate::history::{
    BuyReply, FollowUp, FollowUpReply, History, Key, Level, LogIndex, Moment, OrderRead, Read,
    StockChange, StockOutcome,
};

/// An operation, for examples.
#[derive(Clone, Copy)]
enum Operation<'a> {
    Read(&'a Read),
    OrderRead(&'a OrderRead),
    Purchase(Key),
    Refusal(Key),
    StockChange(&'a StockChange),
    FollowUp(&'a FollowUp),
    Action(&'a Action),
}

impl fmt::Display for Operation<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Read(read) => write!(out, "{read:?}"),
            Self::OrderRead(read) => write!(out, "{read:?}"),
            Self::Purchase(key) => write!(out, "the sale of {key}"),
            Self::Refusal(key) => write!(out, "the refusal of {key}"),
            Self::StockChange(change) => write!(out, "{change:?}"),
            Self::FollowUp(attempt) => write!(out, "{attempt:?}"),
            Self::Action(action) => write!(out, "{action:?}"),
        }
    }
}

/// An index that a reply has shown.
struct Shown<'a> {
    end: Moment,
    index: LogIndex,
    operation: Operation<'a>,
}

/// An operation whose index has a lower bound: the indexes shown before its start.
struct Bounded<'a> {
    start: Moment,
    index: LogIndex,
    /// Whether the index must be above the bound, as for a write, and not only equal to it.
    is_above: bool,
    operation: Operation<'a>,
}

/// Checks every linearizable read and every write.
pub(super) fn check(history: &History, purchases: &[Purchase], actions: &[Action]) -> Check {
    let mut check = Check::new("linearizable: no reply is older than an earlier one");
    let mut shown = shown(history);
    let mut bounded = bounded(history, purchases, actions);
    shown.sort_by_key(|shown| shown.end);
    bounded.sort_by_key(|bounded| bounded.start);
    let mut ended = shown.iter().peekable();
    let mut newest: Option<&Shown<'_>> = None;
    for bounded in &bounded {
        while let Some(shown) = ended.next_if(|shown| shown.end < bounded.start) {
            if newest.is_none_or(|newest| newest.index < shown.index) {
                newest = Some(shown);
            }
        }
        let Some(newest) = newest else { continue };
        let holds =
            bounded.index > newest.index || (!bounded.is_above && bounded.index == newest.index);
        check.expect(holds, || {
            format!(
                "index {} of {}, but {:.3} ms before its start, index {} was shown by {}",
                bounded.index,
                bounded.operation,
                bounded.start.millis_since(newest.end),
                newest.index,
                newest.operation,
            )
        });
    }
    check
}

fn shown(history: &History) -> Vec<Shown<'_>> {
    let reads = history.reads.iter().map(|read| (read.span.end, read.index, Operation::Read(read)));
    let order_reads = history
        .order_reads
        .iter()
        .map(|read| (read.span.end, read.index, Operation::OrderRead(read)));
    let purchases = history.attempts.iter().filter_map(|attempt| match attempt.reply {
        BuyReply::Confirmed { index, .. } => {
            Some((attempt.span.end, index, Operation::Purchase(attempt.key)))
        }
        BuyReply::Refused { index, .. } => {
            Some((attempt.span.end, index, Operation::Refusal(attempt.key)))
        }
        BuyReply::NotApplied | BuyReply::Applied | BuyReply::Unknown => None,
    });
    let stock = history.stock_changes.iter().filter_map(|change| {
        stock_index(change).map(|index| (change.span.end, index, Operation::StockChange(change)))
    });
    let follow_ups = history.follow_ups.iter().filter_map(|attempt| match attempt.reply {
        FollowUpReply::Done { index, .. }
        | FollowUpReply::Ended { index, .. }
        | FollowUpReply::Missing { index } => {
            Some((attempt.span.end, index, Operation::FollowUp(attempt)))
        }
        FollowUpReply::NotApplied | FollowUpReply::Applied | FollowUpReply::Unknown => None,
    });
    reads
        .chain(order_reads)
        .chain(purchases)
        .chain(stock)
        .chain(follow_ups)
        .map(|(end, index, operation)| Shown { end, index, operation })
        .collect()
}

fn bounded<'a>(
    history: &'a History,
    purchases: &'a [Purchase],
    actions: &'a [Action],
) -> Vec<Bounded<'a>> {
    let reads = history.reads.iter().filter(|read| read.level == Level::Linearizable);
    let reads = reads.map(|read| (read.span.start, read.index, false, Operation::Read(read)));
    let order_reads = history
        .order_reads
        .iter()
        .map(|read| (read.span.start, read.index, false, Operation::OrderRead(read)));
    // From the final state, which includes orders whose clients got no reply.
    let sales = history.replicas.first().into_iter().flat_map(move |replica| {
        let orders = replica.orders.iter().map(|order| (order.key, order.index));
        let reservations = replica.reservations.iter().map(|held| (held.key, held.index));
        orders.chain(reservations).filter_map(move |(key, index)| {
            let purchase = find(purchases, key?)?;
            Some((purchase.start, index, true, Operation::Purchase(purchase.key)))
        })
    });
    let refusals = purchases.iter().filter_map(|purchase| match purchase.outcome {
        Outcome::Refused { index } => {
            Some((purchase.start, index, false, Operation::Refusal(purchase.key)))
        }
        Outcome::Confirmed { .. } | Outcome::Applied | Outcome::NotApplied | Outcome::Unknown => {
            None
        }
    });
    let stock = history.stock_changes.iter().filter_map(|change| {
        let is_applied = matches!(change.outcome, StockOutcome::Applied { .. });
        let operation = Operation::StockChange(change);
        Some((change.span.start, stock_index(change)?, is_applied, operation))
    });
    let actions = actions.iter().filter_map(|action| match action.outcome {
        follow_ups::Outcome::Done { index, .. } => {
            Some((action.start, index, true, Operation::Action(action)))
        }
        follow_ups::Outcome::Ended { index, .. } => {
            Some((action.start, index, false, Operation::Action(action)))
        }
        follow_ups::Outcome::Applied
        | follow_ups::Outcome::NotApplied
        | follow_ups::Outcome::Unknown => None,
    });
    reads
        .chain(order_reads)
        .chain(sales)
        .chain(refusals)
        .chain(stock)
        .chain(actions)
        .map(|(start, index, is_above, operation)| Bounded { start, index, is_above, operation })
        .collect()
}

fn stock_index(change: &StockChange) -> Option<LogIndex> {
    match change.outcome {
        StockOutcome::Applied { index, .. } | StockOutcome::Refused { index } => Some(index),
        StockOutcome::NotApplied | StockOutcome::Unknown => None,
    }
}

//! Cancellations: the replies compared with the orders and ledgers at the end of the run.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Check,
    follow_ups::{Action, Outcome},
};
use crate::history::{FinalOrder, History, LogIndex, MovementKind, Series, Status};

/// The log indexes of the cancellations by order, according to the ledgers.
pub(super) fn indexes(history: &History) -> BTreeMap<u64, LogIndex> {
    let cancelled = history.movements.iter().filter_map(|movement| match movement.kind {
        MovementKind::Cancelled(order) => Some((order, movement.index)),
        MovementKind::Sold(_) | MovementKind::Stock => None,
    });
    cancelled.collect()
}

/// Every confirmed cancellation took effect once, and every cancelled order had a request.
pub(super) fn check(
    actions: &[Action],
    orders: &[FinalOrder],
    cancelled_at: &BTreeMap<u64, LogIndex>,
    shipped_at: &BTreeMap<u64, LogIndex>,
) -> Check {
    let mut check = Check::new("an order is cancelled once, and only on request");
    let cancelled: BTreeMap<u64, bool> = orders.iter().map(|o| (o.id, o.cancelled)).collect();
    let mut requested = BTreeSet::new();
    let mut confirmed = BTreeSet::new();
    for action in actions.iter().filter(|action| action.key.series == Series::Cancel) {
        let is_cancelled = cancelled.get(&action.target).copied();
        let cancelled_at = cancelled_at.get(&action.target).copied();
        let holds = match action.outcome {
            Outcome::Done { index, .. } => {
                is_cancelled == Some(true)
                    && cancelled_at == Some(index)
                    && confirmed.insert(action.target)
            }
            Outcome::Ended { index, status: Status::Shipped } => {
                shipped_at.get(&action.target).is_some_and(|at| *at < index)
            }
            Outcome::Ended { index, status } => {
                status == Status::Cancelled && cancelled_at.is_some_and(|at| at < index)
            }
            Outcome::Applied => is_cancelled == Some(true),
            Outcome::NotApplied | Outcome::Unknown => true,
        };
        check.expect(holds, || {
            format!("{action:?}: cancelled {is_cancelled:?} at index {cancelled_at:?}")
        });
        if action.may_be_applied() {
            requested.insert(action.target);
        }
    }
    for order in orders.iter().filter(|order| order.cancelled) {
        check.expect(requested.contains(&order.id), || format!("without a request: {order:?}"));
    }
    check
}

//! Shipments: the replies compared with the orders and items at the end of the run.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Check,
    follow_ups::{Action, Outcome},
    model::Model,
};
use crate::history::{
    CART_ITEM, FinalOrder, History, LogIndex, Replica, SCENE_ITEM_MIN, Series, Status,
};

/// Every confirmed shipment exists once, every shipment had a request, and no shipped order is
/// cancelled. Each shipment of the load has all units of its order.
pub(super) fn check(
    history: &History,
    actions: &[Action],
    orders: &[FinalOrder],
    cancelled_at: &BTreeMap<u64, LogIndex>,
    shipped_at: &BTreeMap<u64, LogIndex>,
) -> Check {
    let mut check = Check::new("an order is shipped once, on request, and never also cancelled");
    let (mut requested, mut confirmed) = (BTreeSet::new(), BTreeSet::new());
    for action in actions.iter().filter(|action| action.key.series == Series::Ship) {
        let [shipped, cancelled] = [shipped_at, cancelled_at].map(|at| at.get(&action.target));
        let holds = match action.outcome {
            Outcome::Done { index, .. } => {
                shipped == Some(&index) && confirmed.insert(action.target)
            }
            Outcome::Ended { index, status } => match status {
                Status::Shipped => shipped.is_some_and(|at| *at < index),
                _ => status == Status::Cancelled && cancelled.is_some_and(|at| *at < index),
            },
            Outcome::Applied => shipped.is_some(),
            Outcome::NotApplied | Outcome::Unknown => true,
        };
        check.expect(holds, || {
            format!("{action:?}: shipped at index {shipped:?}, cancelled at index {cancelled:?}")
        });
        if action.may_be_applied() {
            requested.insert(action.target);
        }
    }
    let of_scenes: BTreeSet<_> =
        orders.iter().filter(|order| order.lines.are_of_scene()).map(|order| order.id).collect();
    for (order, index) in history.shipments.iter().filter(|(id, _)| !of_scenes.contains(id)) {
        let cancelled = cancelled_at.get(order);
        check.expect(requested.remove(order) && cancelled.is_none(), || {
            format!(
                "order {order} is shipped at index {index}: again, without a request, or although \
                 cancelled at index {cancelled:?}"
            )
        });
    }
    check
}

/// At the end, the committed units are those of the orders that are neither shipped nor cancelled.
pub(super) fn committed(replicas: &[Replica], model: &Model) -> Check {
    let mut check = Check::new("per item: committed = sold - shipped - cancelled");
    for replica in replicas {
        for item in
            replica.items.iter().filter(|item| item.id != CART_ITEM && item.id < SCENE_ITEM_MIN)
        {
            let expected = model.at(item.id, LogIndex::MAX).map_or(0, |state| state.committed);
            check.expect(u64::try_from(expected) == Ok(item.committed), || {
                format!("{}: {item:?}, but {expected} units are committed", replica.name)
            });
        }
    }
    check
}

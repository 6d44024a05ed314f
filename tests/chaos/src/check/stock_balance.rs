//! The balance of each item: received units are available, reserved, sold or written off.

use std::collections::BTreeMap;

use super::Check;
use crate::history::{
    FinalItem, FinalOrder, FinalReservation, History, ItemId, Lines, Status, StockOutcome,
};

/// Checks the balance of every item on every replica.
pub(super) fn check(
    history: &History,
    orders: &[FinalOrder],
    reservations: &[FinalReservation],
) -> Check {
    let mut check = Check::new("per item: received = available + reserved + sold + written off");
    // Without the units written off.
    let mut received: BTreeMap<ItemId, i64> = BTreeMap::new();
    for item in &history.items {
        received.insert(item.id, i64::try_from(item.stock).unwrap_or(i64::MAX));
    }
    for change in &history.stock_changes {
        match change.outcome {
            StockOutcome::Applied { .. } => {
                *received.entry(change.item).or_default() += change.delta;
            }
            StockOutcome::Refused { .. } | StockOutcome::NotApplied => {}
            StockOutcome::Unknown => check.violation(|| {
                format!("s{}: the outcome is unknown after all attempts", change.number)
            }),
        }
    }
    let sold = orders.iter().filter(|order| !order.cancelled).map(|order| order.lines);
    let sold = units(sold);
    let held = reservations.iter().filter(|one| one.status == Some(Status::Held));
    let held = units(held.map(|reservation| reservation.lines));
    for replica in &history.replicas {
        let items: BTreeMap<ItemId, &FinalItem> =
            replica.items.iter().map(|item| (item.id, item)).collect();
        for (item, received) in &received {
            let of = |units: &BTreeMap<ItemId, i64>| units.get(item).copied().unwrap_or(0);
            let (sold, held, found) = (of(&sold), of(&held), items.get(item));
            let holds = found.is_some_and(|found| {
                let available = i128::from(found.stock) - i128::from(found.reserved);
                i128::from(found.reserved) == i128::from(held)
                    && available >= 0
                    && available + i128::from(held + sold) == i128::from(*received)
            });
            check.expect(holds, || {
                format!(
                    "item {item} on {}: received and not written off {received}, sold {sold}, held \
                     by reservations {held}, found {found:?}",
                    replica.name,
                )
            });
        }
    }
    check
}

/// The units of each item in these lines.
fn units(orders: impl Iterator<Item = Lines>) -> BTreeMap<ItemId, i64> {
    let mut units = BTreeMap::new();
    for lines in orders {
        for line in lines.as_slice() {
            *units.entry(line.item).or_default() += i64::from(line.quantity);
        }
    }
    units
}

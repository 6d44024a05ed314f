//! The ledgers of the items have exactly one row for each movement of units.

use std::collections::BTreeMap;

use super::Check;
use crate::history::{FinalOrder, History, LogIndex, Movement, MovementKind, StockOutcome};

/// Compares the ledgers with the orders and the changes of stock.
pub(super) fn check(history: &History, orders: &[FinalOrder]) -> Check {
    let mut check = Check::new("the ledgers have every sale, return and change of stock once");
    let mut rows: BTreeMap<_, i64> = BTreeMap::new();
    for Movement { item, delta, kind, index } in &history.movements {
        *rows.entry((*item, *kind, known_index(*kind, *index), *delta)).or_default() += 1;
    }
    for Movement { item, delta, kind, index } in expected(history, orders) {
        *rows.entry((item, kind, known_index(kind, index), delta)).or_default() -= 1;
        check.examine();
    }
    for (row, surplus) in rows.into_iter().filter(|(_, surplus)| *surplus != 0) {
        check.violation(|| match surplus > 0 {
            true => format!("{surplus} unexpected rows: {row:?}"),
            false => format!("{} missing rows: {row:?}", -surplus),
        });
    }
    check
}

/// The index to compare. Only the ledgers have the index of a cancellation; other checks use it.
fn known_index(kind: MovementKind, index: LogIndex) -> Option<LogIndex> {
    match kind {
        MovementKind::Cancelled(_) => None,
        MovementKind::Sold(_) | MovementKind::Stock => Some(index),
    }
}

fn expected<'a>(
    history: &'a History,
    orders: &'a [FinalOrder],
) -> impl Iterator<Item = Movement> + 'a {
    let initial = history.items.iter().filter(|item| item.stock > 0).map(|item| Movement {
        item: item.id,
        delta: i64::try_from(item.stock).unwrap_or(i64::MAX),
        kind: MovementKind::Stock,
        index: item.index,
    });
    let changed = history.stock_changes.iter().filter_map(|change| match change.outcome {
        StockOutcome::Applied { index, .. } => {
            let (item, delta) = (change.item, change.delta);
            Some(Movement { item, delta, kind: MovementKind::Stock, index })
        }
        StockOutcome::Refused { .. } | StockOutcome::NotApplied | StockOutcome::Unknown => None,
    });
    let sold = orders.iter().flat_map(|order| {
        order.lines.as_slice().iter().flat_map(move |line| {
            let row = |delta, kind| Movement { item: line.item, delta, kind, index: order.index };
            let units = i64::from(line.quantity);
            let returned = order.cancelled.then(|| row(units, MovementKind::Cancelled(order.id)));
            [Some(row(-units, MovementKind::Sold(order.id))), returned].into_iter().flatten()
        })
    });
    initial.chain(changed).chain(sold)
}

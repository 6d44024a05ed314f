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

/// The export is in log order, has the rows of the items' own ledgers, and adds up to the stock.
pub(super) fn export(history: &History) -> Check {
    let mut check = Check::new("per item: the exported ledger adds up to on hand - committed");
    check.expect(history.exported.is_sorted_by_key(|row| row.index), || "not in log order".into());
    let [mut exported, listed] = [&history.exported, &history.movements].map(|rows| {
        let mut by_item: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for row in rows {
            by_item.entry(row.item).or_default().push((row.index, row.kind, row.delta));
        }
        by_item.values_mut().for_each(|rows| rows.sort_unstable());
        by_item
    });
    for item in history.replicas.iter().take(1).flat_map(|replica| &replica.items) {
        let rows = exported.remove(&item.id).unwrap_or_default();
        let sum: i64 = rows.iter().map(|(.., delta)| delta).sum();
        check.expect(sum == item.stock.cast_signed(), || format!("{item:?}, but the sum is {sum}"));
        check.expect(listed.get(&item.id).is_none_or(|listed| *listed == rows), || {
            format!("item {} has other rows in its own ledger", item.id)
        });
    }
    check.expect(exported.is_empty(), || format!("rows of unknown items: {:?}", exported.keys()));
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

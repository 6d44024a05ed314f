//! Checks amendments of orders: against the orders, the ledger and the changes.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{Check, Derived, Findings};
use crate::{
    amendments::{Amendment, Return},
    catalog::{LedgerRow, StockReason},
    ids::ItemId,
    orders::Order,
    query::View,
    state_hash::{RecordKind, record_hash},
};

pub(super) fn check_amendments(view: &View, derived: &mut Derived) -> Check {
    let mut findings = Findings::new();
    let state = &view.state;
    let complete_after = state.changes.complete_after();
    let mut labels: BTreeMap<&str, BTreeSet<u64>> = BTreeMap::new();
    let mut erased = BTreeMap::new();
    for (id, row) in &state.amendments {
        findings.expect(row.order == *id && (1..=state.order_count()).contains(id), || {
            format!("the amendment of order {id} belongs to order {}", row.order)
        });
        if let Some(label) = &row.label {
            labels.entry(label).or_default().insert(id.saturating_sub(1));
        }
        if row.erased.any() {
            erased.insert(*id, row.erased);
        }
        let reported = derived.changes.amended.remove(id);
        findings.expect(reported == (row.index > complete_after).then_some(row.index), || {
            format!("order {id} changed at {}, the change history has {reported:?}", row.index)
        });
        if let Some(order) = derived.returned.get(id) {
            findings.expect(is_possible(order, row), || {
                format!("the returns of order {id} do not match it: {:?}", row.returns)
            });
        }
        let hash = record_hash(RecordKind::Amendment, row);
        derived.hash.amendments = derived.hash.amendments.wrapping_add(hash);
    }
    for order in derived.changes.amended.keys() {
        findings.expect(false, || format!("only the change history has a change of order {order}"));
    }
    let listed = state.labels.iter().map(|(label, rows)| (&**label, rows));
    let is_listed = labels.len() == state.labels.len()
        && listed
            .zip(&labels)
            .all(|((one, listed), (other, rows))| one == *other && listed.iter().eq(rows));
    findings.expect(is_listed, || "the list of labels does not match the amendments".to_owned());
    findings.expect(state.erased.iter().eq(erased.iter()), || {
        "the list of erased data does not match the amendments".to_owned()
    });
    findings.into_check("amendments: returned units", format!("{} orders", state.amendments.len()))
}

/// Whether an order can have these returns.
fn is_possible(order: &Order, amendment: &Amendment) -> bool {
    let sold = |item: ItemId| order.lines.iter().any(|line| line.item == item);
    let mut lines = amendment.returns.iter().flat_map(|one| &one.lines);
    lines.all(|(item, _)| sold(*item))
        && order.lines.iter().all(|line| amendment.returned(line.item) <= line.quantity)
        && amendment.refunded_cents() <= order.paid_cents()
}

/// The units that a ledger row for an order must add: those that were left at the cancellation, or
/// those of a return. `None` if the order has neither at this log index.
pub(super) fn expected_delta(view: &View, derived: &Derived, row: &LedgerRow) -> Option<i128> {
    let order = row.order?;
    let amendment = view.state.amendments.get(&order);
    if row.reason == StockReason::Cancelled {
        let cancellation = derived.cancellations.get(&order)?;
        let lines = &derived.cancelled.get(&order)?.lines;
        let sold = lines.iter().find(|line| line.item == row.item)?.quantity;
        let returned = amendment.map_or(0, |amendment| amendment.returned(row.item));
        let left = i128::from(sold) - i128::from(returned);
        return (cancellation.index == row.index).then_some(left);
    }
    let found = amendment?.returns.iter().find(|one| one.index == row.index)?;
    let (_, units) = found.lines.iter().find(|(item, _)| *item == row.item)?;
    match row.reason {
        StockReason::Returned => Some(i128::from(*units)),
        StockReason::Damaged if !found.restocked => Some(-i128::from(*units)),
        _ => None,
    }
}

/// The ledger rows that the returns of an order must have: for each the item and the return, and
/// whether the units were written off.
pub(super) fn expected_rows(
    amendment: &Arc<Amendment>,
) -> impl Iterator<Item = (ItemId, &Return, bool)> {
    amendment.returns.iter().flat_map(|one| {
        let written_off = [false, true].into_iter().take(if one.restocked { 1 } else { 2 });
        written_off.flat_map(move |off| one.lines.iter().map(move |(item, _)| (*item, one, off)))
    })
}

//! The state of every item at every log index.

use std::collections::BTreeMap;

use super::Check;
use crate::history::{
    FinalOrder, FinalReservation, History, InitialItem, ItemId, LogIndex, MovementKind, Status,
    StockOutcome,
};

/// The state of an item from one log index until its next change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ItemState {
    /// Unsold units in stock, including reserved ones. Negative if the store oversold.
    pub(super) stock: i64,
    /// Reserved units.
    pub(super) reserved: i64,
    /// Sold units that are not shipped.
    pub(super) committed: i64,
    /// Log index of the change.
    pub(super) version: LogIndex,
}

impl ItemState {
    /// Units that can be sold.
    pub(super) fn available(self) -> i64 {
        self.stock - self.reserved
    }
}

/// The states of all items.
#[derive(Debug)]
pub(super) struct Model {
    /// For each item, its states in log order.
    items: BTreeMap<ItemId, Vec<ItemState>>,
}

impl Model {
    /// Computes the states from the initial items and all changes. Also checks that no more units
    /// were sold or reserved than available.
    pub(super) fn new(
        history: &History,
        orders: &[FinalOrder],
        reservations: &[FinalReservation],
    ) -> (Self, Check) {
        let mut check = Check::new("stock and available units are never negative");
        let mut items = BTreeMap::new();
        for (item, mut changes) in changes(history, orders, reservations) {
            // With several changes at one index, reservations expire first. The check of order
            // numbers finds two sales at one index.
            changes.sort_by_key(|change| (change.index, change.reserved >= 0));
            let mut states = Vec::with_capacity(changes.len() + 1);
            let mut state = ItemState {
                stock: i64::try_from(item.stock).unwrap_or(i64::MAX),
                reserved: 0,
                committed: 0,
                version: item.index,
            };
            states.push(state);
            for change in changes {
                state = ItemState {
                    stock: state.stock + change.stock,
                    reserved: state.reserved + change.reserved,
                    committed: state.committed + change.committed,
                    version: change.index,
                };
                check.expect(0 <= state.reserved && state.reserved <= state.stock, || {
                    format!("item {}: {state:?}", item.id)
                });
                states.push(state);
            }
            items.insert(item.id, states);
        }
        (Self { items }, check)
    }

    /// The state of an item at an index. `None` before its creation.
    pub(super) fn at(&self, item: ItemId, index: LogIndex) -> Option<ItemState> {
        let states = self.items.get(&item)?;
        let after = states.partition_point(|state| state.version <= index);
        states.get(after.checked_sub(1)?).copied()
    }
}

/// A change of an item, in units.
struct Change {
    index: LogIndex,
    stock: i64,
    reserved: i64,
    committed: i64,
}

fn changes(
    history: &History,
    orders: &[FinalOrder],
    reservations: &[FinalReservation],
) -> Vec<(InitialItem, Vec<Change>)> {
    let mut changes: BTreeMap<ItemId, Vec<Change>> = BTreeMap::new();
    let mut add = |item, index, stock, reserved, committed| {
        changes.entry(item).or_default().push(Change { index, stock, reserved, committed });
    };
    for change in &history.stock_changes {
        if let StockOutcome::Applied { index, .. } = change.outcome {
            add(change.item, index, change.delta, 0, 0);
        }
    }
    let commits = i64::from(history.commits);
    let shipped_at: BTreeMap<u64, LogIndex> = history.shipments.iter().copied().collect();
    for order in orders {
        for line in order.lines.as_slice() {
            let units = i64::from(line.quantity);
            let reserved = if order.reservation.is_some() { -units } else { 0 };
            add(line.item, order.index, -units, reserved, commits * units);
            if let Some(index) = shipped_at.get(&order.id) {
                add(line.item, *index, 0, 0, -units);
            }
        }
    }
    for movement in &history.movements {
        if let MovementKind::Cancelled(_) = movement.kind {
            add(movement.item, movement.index, movement.delta, 0, -commits * movement.delta);
        }
    }
    // The units of a confirmed reservation are no longer reserved from its order on, see above.
    let released = history.reservation_ends.iter().filter(|end| end.status != Status::Confirmed);
    let released: BTreeMap<u64, LogIndex> =
        released.map(|end| (end.reservation, end.index)).collect();
    for reservation in reservations {
        for line in reservation.lines.as_slice() {
            let units = i64::from(line.quantity);
            add(line.item, reservation.index, 0, units, 0);
            if let Some(index) = released.get(&reservation.id) {
                add(line.item, *index, 0, -units, 0);
            }
        }
    }
    let items = history.items.iter();
    items.map(|item| (*item, changes.remove(&item.id).unwrap_or_default())).collect()
}

//! The items that get sold units back from their order.

use std::collections::BTreeMap;

use super::item_change::update_item;
use crate::{
    model::{Event, Item, ItemId, LedgerRow, LogIndex, OrderId, Rejection, StockReason},
    state::State,
};

/// Changed copies of the items of an order. Nothing is stored before all lines are accepted.
pub(super) struct Restocked {
    order: OrderId,
    placed_index: LogIndex,
    /// Each item with its units, in the order of the lines.
    items: Vec<(Item, i64)>,
    places: BTreeMap<ItemId, usize>,
}

impl Restocked {
    pub(super) fn new(order: OrderId, placed_index: LogIndex) -> Self {
        Self { order, placed_index, items: Vec::new(), places: BTreeMap::new() }
    }

    /// Counts units for an item, and returns its copy. `None` if it was deleted since the sale,
    /// even if a new item has its number.
    pub(super) fn item(
        &mut self,
        state: &State,
        id: ItemId,
        units: u64,
    ) -> Result<Option<&mut Item>, Rejection> {
        let sold = state.item(id).filter(|item| item.created_index <= self.placed_index);
        let Some(sold) = sold else { return Ok(None) };
        let place = *self.places.entry(id).or_insert_with(|| {
            self.items.push((Item::clone(sold), 0));
            self.items.len() - 1
        });
        let (item, sum) = &mut self.items[place];
        *sum = sum.checked_add_unsigned(units).ok_or(Rejection::Overflow)?;
        Ok(Some(item))
    }

    /// Stores the items and their ledger rows. Units that are not `sellable` are written off.
    pub(super) fn store(self, state: &mut State, reason: StockReason, is_sellable: bool) {
        let (index, at_ms, order) = (state.index(), state.log_time_ms(), Some(self.order));
        let event =
            if reason == StockReason::Cancelled { Event::Cancelled } else { Event::Returned };
        for (item, units) in self.items {
            let rows = [(units, reason), (-units, StockReason::Damaged)];
            for (delta, reason) in rows.into_iter().take(if is_sellable { 1 } else { 2 }) {
                let (item, reference) = (item.id, None);
                let row = LedgerRow { item, delta, reason, reference, index, at_ms, order };
                state.catalog.push_ledger(row);
            }
            update_item(state, item, event);
        }
    }

    /// The items, for units that stay sold and so have no ledger rows.
    pub(super) fn into_items(self) -> impl Iterator<Item = Item> {
        self.items.into_iter().map(|(item, _)| item)
    }
}

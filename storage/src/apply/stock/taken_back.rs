//! The items that get sold units back from their order.

use std::{collections::BTreeMap, sync::Arc};

use super::{item_change::update_item, shelves};
use crate::{
    disk::level::FACTS,
    model::{Event, Item, ItemId, LedgerRow, LogIndex, LogTimeMs, Rejection, Sale, StockReason},
    state::State,
};

/// Changed copies of the items of an order. Nothing is stored before all lines are accepted.
#[derive(Default)]
pub(crate) struct Restocked {
    /// For the ledger.
    reference: Option<Arc<str>>,
    /// No unit comes back before this time, because none has left the shelf before it.
    earliest_ms: LogTimeMs,
    /// In the order of the lines.
    items: Vec<TakenBack>,
    places: BTreeMap<ItemId, usize>,
}

pub(crate) struct TakenBack {
    pub(crate) item: Item,
    units: i64,
    /// Those of them that had not left the shelf.
    unshipped: i64,
    /// Whether the last count has seen the others.
    is_counted: bool,
}

impl TakenBack {
    /// Makes units unsold again, some of which were allocated or waiting.
    pub(crate) fn restock(
        &mut self,
        units: u64,
        (allocated, waiting): (u64, u64),
    ) -> Result<(), Rejection> {
        let counted = if self.is_counted { units - allocated - waiting } else { 0 };
        self.unshipped += (allocated + waiting).cast_signed();
        self.item.write_off_sold(counted).ok_or(Rejection::Overflow)?;
        self.item.close(allocated, waiting);
        // With shelves, the units that come back reach the pool through theirs.
        let pooled =
            if self.item.shelves.is_some() { allocated + waiting } else { units - counted };
        self.item.sold = self.item.sold.checked_sub(units - counted).ok_or(Rejection::Overflow)?;
        self.item.gain(pooled);
        Ok(())
    }
}

impl Restocked {
    pub(crate) fn new(sale: &Sale) -> Self {
        let late = sale.order.as_ref().filter(|order| order.leaves_at_booking);
        Self { earliest_ms: late.map_or(0, |order| order.placed_ms), ..Self::default() }
    }

    pub(crate) fn with_reference(reference: Option<Arc<str>>) -> Self {
        Self { reference, ..Self::default() }
    }

    /// Counts units for an item, and returns its copy. `None` if it was deleted since the sale,
    /// even if a new item has its number.
    pub(crate) fn item(
        &mut self,
        state: &State,
        (id, sold_index): (ItemId, LogIndex),
        units: u64,
    ) -> Result<Option<&mut TakenBack>, Rejection> {
        let Some(sold) = state.item_since(id, sold_index) else { return Ok(None) };
        let place = *self.places.entry(id).or_insert_with(|| {
            let mut item = Item::clone(sold);
            if item.shelves.is_none() && shelves::are_needed(state, &item) {
                item.shelves_mut(state.index());
            }
            self.items.push(TakenBack {
                item,
                units: 0,
                unshipped: 0,
                is_counted: state.is_before_count(sold)
                    && Some(self.earliest_ms) < sold.counted_at(state.location()),
            });
            self.items.len() - 1
        });
        let back = &mut self.items[place];
        back.units = back.units.checked_add_unsigned(units).ok_or(Rejection::Overflow)?;
        Ok(Some(back))
    }

    /// Stores the items and their ledger rows. Units that are not `sellable` are written off.
    pub(crate) fn store(self, state: &mut State, reason: StockReason, is_sellable: bool) {
        let event =
            if reason == StockReason::Cancelled { Event::Cancelled } else { Event::Returned };
        for TakenBack { mut item, units, unshipped, is_counted } in self.items {
            let mut arrived = units - unshipped;
            if is_sellable && state.source().happened_ms.is_some_and(|ms| ms < self.earliest_ms) {
                state.note_shelf(
                    item.id,
                    std::mem::take(&mut arrived).into(),
                    Some(self.earliest_ms),
                );
            }
            let shelf = (state.level() >= FACTS).then_some(arrived);
            state.catalog.push_ledger(LedgerRow {
                shelf,
                reference: self.reference.clone(),
                ..state.ledger_row(item.id, units, reason)
            });
            if !is_sellable {
                state.catalog.push_ledger(state.ledger_row(item.id, -units, StockReason::Damaged));
            } else if is_counted && units > unshipped {
                state.correct_count(&item, unshipped - units);
            } else if item.shelves.is_some() && units > unshipped {
                shelves::change(state, &mut item, |shelf| {
                    shelf.units += i128::from(units - unshipped)
                });
            }
            update_item(state, item, event);
        }
    }

    /// The items with their units, if these stay sold.
    pub(crate) fn into_items(self) -> impl Iterator<Item = (Item, i64)> {
        self.items.into_iter().map(|back| (back.item, back.units))
    }
}

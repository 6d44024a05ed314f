//! The items that get sold units back from their order.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    books::{Books, update_item},
    full_counts::cover,
    movement::{Kind, Movement, Parts, Returned},
};
use crate::{
    disk::level::ONE_QUEUE,
    model::{
        Amendment, Event, Item, ItemId, LogIndex, LogTimeMs, OrderId, Queue, Rejection, Sale, Spot,
        StockReason, Unshipped,
    },
    state::State,
};

/// Changed copies of the items of an order. Nothing is stored before all lines are accepted.
pub(crate) struct Restocked {
    order: OrderId,
    at: Spot,
    /// For the ledger.
    reference: Option<Arc<str>>,
    /// See [`Returned::earliest_ms`].
    earliest_ms: LogTimeMs,
    /// The location to which the order is bound.
    pickup: Option<Arc<str>>,
    /// In the order of the lines.
    items: Vec<TakenBack>,
    places: BTreeMap<ItemId, usize>,
}

pub(crate) struct TakenBack {
    item: Item,
    units: i64,
    /// Those of them that had not left the shelf.
    unshipped: i64,
    /// Whether the last count has seen the others.
    is_counted: bool,
    pickup: Option<Arc<str>>,
}

impl TakenBack {
    /// Makes units unsold again. The `open` ones among them had not been shipped.
    pub(crate) fn restock(
        &mut self,
        state: &mut State,
        units: u64,
        open: Unshipped,
    ) -> Result<(), Rejection> {
        let counted = if self.is_counted { units - open.total() } else { 0 };
        self.unshipped += open.total().cast_signed();
        self.item.write_off_sold(counted).ok_or(Rejection::Overflow)?;
        self.item.sold = self.item.sold.checked_sub(units - counted).ok_or(Rejection::Overflow)?;
        if self.pickup.is_some() && open.total() > 0 {
            let queue = Queue::of(self.item.id, self.pickup.as_ref());
            Books::new(state, &mut self.item).close(&queue, open);
            return Ok(());
        }
        self.item.close(open);
        // With shelves, the units that come back reach the pool through their shelf.
        let pooled = if self.item.shelves.is_some() { open.total() } else { units - counted };
        self.item.gain(pooled);
        Ok(())
    }

    /// Writes off returned units. Errors: the units that customers have, if they are fewer.
    pub(crate) fn write_off(&mut self, units: u64) -> Result<(), u64> {
        self.item.write_off_sold(units).ok_or_else(|| self.item.delivered())
    }

    /// Writes off returned units whose sale the store does not have. The item has room for them.
    pub(crate) fn write_off_unsold(&mut self, units: u64) {
        self.item.received += units;
        self.item.written_off += units;
    }

    /// Gives shipped units back to their order, and returns how many of them it waits for. If
    /// others wait, it joins their queue, because the shipment may have taken their units.
    pub(crate) fn unship(
        &mut self,
        state: &mut State,
        units: u64,
        shipped_ms: Option<LogTimeMs>,
    ) -> Option<u64> {
        let item = &mut self.item;
        if self.pickup.is_some() {
            let queue = Queue::of(item.id, self.pickup.as_ref());
            return (units <= item.delivered()).then(|| {
                Books::new(state, item).enqueue(&queue, units);
                units
            });
        }
        // The parcel has never left, so a count since then has seen its units.
        let is_counted = shipped_ms < item.counted_ms;
        let has_queue = item.waiting > 0 && state.level() >= ONE_QUEUE && !is_counted;
        let waiting = item.unship(units)?;
        if item.shelves.is_some() {
            // The pool gains these units only when their shelf does.
            if has_queue {
                item.unallocate(units);
                item.lose(units);
                return Some(units);
            }
            item.shelves_mut(state.index()).gained -= i128::from(units);
        }
        if !has_queue {
            return Some(waiting);
        }
        item.unallocate(units - waiting);
        item.deliver(units - waiting);
        Some(units)
    }
}

impl Restocked {
    pub(crate) fn new(of: &Amendment, at: Spot, reference: Option<Arc<str>>) -> Self {
        let (order, pickup) = (of.order, of.pickup_location.clone());
        let (items, places) = (Vec::new(), BTreeMap::new());
        Self { order, at, reference, earliest_ms: 0, pickup, items, places }
    }

    pub(crate) fn of_sale(of: &Amendment, sale: &Sale, at: Spot) -> Self {
        let late = sale.order.as_ref().filter(|order| order.leaves_at_booking);
        Self { earliest_ms: late.map_or(0, |order| order.placed_ms), ..Self::new(of, at, None) }
    }

    /// Counts units for an item, and returns its copy. `None` if it was deleted since the sale,
    /// even if a new item has its number.
    pub(crate) fn item(
        &mut self,
        state: &mut State,
        id: ItemId,
        sold_index: LogIndex,
        units: u64,
    ) -> Result<Option<&mut TakenBack>, Rejection> {
        let Some(sold) = state.item_since(id, sold_index).cloned() else { return Ok(None) };
        let place = *self.places.entry(id).or_insert_with(|| {
            let mut item = Item::clone(&sold);
            if item.shelves.is_none() && item.needs_shelves(&self.at) {
                item.shelves_mut(state.index());
            }
            cover(state, &mut item, &self.at, units.into());
            let is_counted = item.is_counted_since(&self.at)
                && Some(self.earliest_ms) < item.counted_at(self.at.shelf());
            self.items.push(TakenBack {
                item,
                units: 0,
                unshipped: 0,
                is_counted,
                pickup: self.pickup.clone(),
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
        for TakenBack { mut item, units, unshipped, is_counted, .. } in self.items {
            let how = Returned {
                reason,
                unshipped,
                is_counted,
                is_sellable,
                earliest_ms: self.earliest_ms,
            };
            let movement = Movement::arriving(Kind::Return(how), units, self.at.clone());
            let movement = movement.returned_by(self.order).with_reference(self.reference.clone());
            Books::new(state, &mut item).book(&movement);
            update_item(state, item, event);
        }
    }

    /// Stores the items after [`TakenBack::unship`]. `origins` says where and when the units of
    /// each were booked as leaving.
    pub(crate) fn store_unshipped(
        self,
        state: &mut State,
        mut origins: impl FnMut(&State, ItemId, u64) -> Parts,
    ) {
        for TakenBack { mut item, units, .. } in self.items {
            let parts = origins(state, item.id, units.unsigned_abs());
            let at = Spot { happened_ms: parts[0].0.happened_ms, ..self.at.clone() };
            let movement = Movement::arriving(Kind::Unshipment { parts }, units, at);
            Books::new(state, &mut item).book(&movement.returned_by(self.order));
            update_item(state, item, Event::Unshipped);
        }
    }
}

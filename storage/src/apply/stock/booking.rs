//! Books a movement: the steps of each kind, for an item with shelves and for one without.

use std::sync::Arc;

use super::{
    books::{Books, update_copy, update_counts},
    full_counts::cover,
    ledger::{Rows, note_time},
    movement::{Adjustment, Kind, Movement, Returned},
    promises,
};
use crate::{
    disk::level::{ADDED_IN_PLACE, EQUAL_BOOKS, FACTS, RECENT_DELIVERIES},
    model::{
        Event, Held, Item, ItemId, Queue, RecordedSale, SaleTerms, Spot, StockReason, Unshipped,
    },
    state::State,
};

/// Books a movement that its command has checked, and stores the item. Returns the units for which
/// the customer of a sale must wait.
#[inline]
pub(crate) fn book(state: &mut State, id: ItemId, movement: &Movement, event: Event) -> u64 {
    // The parcel of a checkout changes one counter. Allocated units lie on some shelf, so a store
    // with one place needs no look-up.
    if let Kind::Shipment { closed, is_listed, .. } = movement.kind
        && closed.waiting == 0
        && movement.at.happened_ms.is_none()
        && movement.pickup.is_none()
        && (state.catalog.stocked().is_empty() && !state.locations().are_several()
            || state.item(id).is_some_and(|item| !item.needs_shelves(&movement.at)))
    {
        if !is_listed {
            note_time(state, id, movement.units, &movement.at);
        }
        update_counts(state, id, event, |item| item.close(closed));
        return 0;
    }
    // The payment of a channel order changes only counters, like the payment of a checkout.
    if let Kind::AddedSale { terms: Some(terms @ SaleTerms { commits: true, .. }), held } =
        movement.kind
        && movement.pickup.is_none()
        && state.level() >= ADDED_IN_PLACE
        && state.item(id).is_some_and(|item| is_from_free_stock(item, movement, held))
    {
        movement.write(state, id, StockReason::Sold, |row| row.shelf = Some(0));
        return promises::sell(state, &Queue::pool(id), movement.amount(), held, terms);
    }
    update_copy(state, id, event, |books| books.book(movement))
}

/// Whether a sale leaves all queues, shelves and discrepancies of its item as they are.
fn is_from_free_stock(item: &Item, sale: &Movement, held: Held) -> bool {
    item.reserved.saturating_add(sale.amount() - held.units) <= item.unsold()
        && item.owed == 0
        && item.below_zero() == 0
        && item.discrepancies.is_none()
        && item.shelves.is_some() == item.needs_shelves(&sale.at)
}

/// Announces that some of an entry's movements of an item need its shelves. The shelves begin
/// before the first movement, because readers of the ledger expect one kind of rows in an entry.
pub(crate) fn expect_shelves(state: &mut State, id: ItemId) {
    if state.item(id).is_some_and(|item| item.shelves.is_none()) {
        update_copy(state, id, Event::StockChanged, |books| books.begin_shelves());
    }
}

impl Books<'_> {
    /// Like [`book`], for a copy of the item that the caller stores.
    pub(crate) fn book(&mut self, movement: &Movement) -> u64 {
        let (rows, units) = (movement.rows(), movement.amount());
        let queue = Queue::of(self.item.id, movement.pickup.as_ref());
        let has_shelves = queue.location.is_some() || self.item.needs_shelves(&movement.at);
        cover(self.state, self.item, &movement.at, movement.moved_at_once(has_shelves));
        match movement.kind {
            Kind::Sale { terms, how } => return self.record_sale(movement, &queue, terms, how),
            Kind::AddedSale { terms: Some(terms), held } => {
                return self.add_to_sale(movement, &queue, terms, held);
            }
            Kind::AddedSale { terms: None, held } => {
                movement.write(self.state, queue.item, StockReason::Sold, |it| it.shelf = Some(0));
                self.release(&queue, held);
                self.hand_over(rows, units);
                self.settle_pool();
                self.item.deliver(0);
            }
            Kind::Adjustment(how) => self.adjust(movement, how, has_shelves),
            Kind::Transfer { ref to } => self.transfer(movement, to),
            Kind::Shipment { closed, ref parts, .. } if has_shelves => {
                self.close(&queue, closed);
                self.ship(rows, units, parts);
            }
            Kind::Shipment { closed, is_listed, .. } => {
                if !is_listed || movement.at.happened_ms.is_some() {
                    note_time(self.state, queue.item, movement.units, &movement.at);
                }
                self.ship_from_main(rows, closed);
            }
            Kind::Unshipment { ref parts } if has_shelves => {
                for (at, units) in parts {
                    self.move_sold(Rows { at, ..rows }, (*units).into(), StockReason::Unshipped);
                }
            }
            Kind::Unshipment { .. } => self.unship_at_main(rows, movement.delta()),
            Kind::Return(how) => self.take_back(movement, how, has_shelves),
        }
        0
    }

    /// Books a delivery, a loss or a count.
    fn adjust(&mut self, movement: &Movement, how: Adjustment, has_shelves: bool) {
        let (at, delta) = (&movement.at, movement.delta());
        if delta != 0 || how.is_reported {
            movement.write(self.state, self.item.id, how.reason, |row| {
                row.counted = how.counted;
                row.is_left_out = how.is_left_out;
                if has_shelves {
                    row.source.location = Some(Arc::clone(at.shelf()));
                }
            });
        }
        if let (StockReason::Received, Some(reference)) = (how.reason, &movement.reference) {
            self.count_for_order(reference, at.shelf(), delta);
        }
        let is_count = how.counted.is_some() || delta != 0 && how.reason == StockReason::Count;
        let count_ms =
            (is_count && self.state.level() >= FACTS).then(|| at.time(self.state.log_time_ms()));
        // The units that the books had at the time of a count, unless a later count replaces it.
        let expected = count_ms.filter(|_| !self.item.is_counted_since(at)).map(|_| {
            let counted = how.counted.map(i128::from);
            counted.map_or_else(|| self.item.units_at(at.shelf()), |units| units - movement.units)
        });
        match has_shelves {
            true => self.adjust_shelf(movement.rows(), delta, count_ms),
            false => self.adjust_main(movement.rows(), delta, how, count_ms),
        }
        if let Some(expected) = expected {
            self.note_count(at, expected, movement.units, how.new_goods);
        }
    }

    /// Counts the units of a delivery for the order that expects them, or takes them back.
    pub(crate) fn count_for_order(&mut self, delivery: &str, location: &str, units: i64) {
        self.item.note_arrival(delivery, location, units);
        if units > 0 && self.state.level() >= RECENT_DELIVERIES {
            self.item.date_arrival(delivery, self.state.log_time_ms());
        }
    }

    /// Adds two rows that cancel out. Units that arrive at the start take a transfer back.
    fn transfer(&mut self, movement: &Movement, to: &Spot) {
        self.state.restate_source();
        let (from, takes_back) = (&movement.at, movement.units > 0);
        for (own, delta, other) in [(from, movement.delta(), to), (to, -movement.delta(), from)] {
            let rows = Rows { at: &own.at(Some(own.shelf())), order: None };
            rows.write(self.state, self.item.id, StockReason::Transfer, |row| {
                (row.delta, row.order) = (delta, movement.order);
                row.reference.clone_from(&movement.reference);
                row.other_location = Some(Arc::clone(other.shelf()));
                row.takes_back = takes_back;
            });
            self.shift(rows, delta.into());
        }
        self.note_transfer(if takes_back { from } else { to });
    }

    /// Books a new order that was sold elsewhere. It takes its units even from reservations.
    fn record_sale(
        &mut self,
        sale: &Movement,
        queue: &Queue,
        terms: SaleTerms,
        how: RecordedSale,
    ) -> u64 {
        let (rows, units) = (sale.rows(), sale.amount());
        let terms = SaleTerms { spares_reserved: false, ..terms };
        // Goods that need no shipment leave at their sale, so a count may have missed them.
        let leaves = self.state.stock_policy().commits && !terms.commits;
        if let Some(location) = &queue.location {
            let at = &sale.at.at(Some(location));
            cover(self.state, self.item, at, 0);
            if leaves && self.item.is_counted_since(at) {
                self.hand_over(Rows { at, ..rows }, units);
                return 0;
            }
            return self.sell(queue, units, Held::default(), terms);
        }
        let has_shelves = self.item.needs_shelves(&sale.at);
        let has_left = how == RecordedSale::HandedOver
            || leaves
                && self.item.is_counted_since(&sale.at)
                && (has_shelves || self.item.has_room_for(units));
        let mut waiting = 0;
        match (has_left, has_shelves) {
            (true, true) => self.hand_over(rows, units),
            (true, false) => self.hand_over_at_main(rows, units),
            (false, _) => waiting = self.item.sell(units, terms),
        }
        if leaves && !has_left && self.state.level() >= EQUAL_BOOKS {
            self.depart_unshipped(rows);
        }
        self.item.admit_backorders();
        waiting - self.serve_own_sale(waiting)
    }

    /// If a count has missed the units of a late sale, the pool gains them back, and the same sale
    /// may wait for units. Its order is in no queue yet, so it gets its share here, after the older
    /// orders. Returns that share, which leaves without a shipment like the other units.
    fn serve_own_sale(&mut self, waiting: u64) -> u64 {
        if waiting == 0 || self.item.shelves.as_ref().is_none_or(|all| all.gained <= 0) {
            return 0;
        }
        self.settle_bound();
        self.settle_pool();
        let served = waiting.saturating_sub(self.item.owed);
        self.item.close(Unshipped { allocated: 0, waiting: served });
        served
    }

    /// Sells further units to an order. Its record lacks these units, so they get a ledger row.
    fn add_to_sale(&mut self, sale: &Movement, queue: &Queue, terms: SaleTerms, held: Held) -> u64 {
        let (id, units) = (queue.item, sale.amount());
        if queue.location.is_some() {
            sale.write(self.state, id, StockReason::Sold, |row| row.shelf = Some(0));
            return self.sell(queue, units, held, terms);
        }
        let has_shelves = self.item.needs_shelves(&sale.at);
        if has_shelves {
            self.begin_shelves();
        }
        let waiting = self.sell(queue, units, held, terms);
        let mut left = if terms.commits || has_shelves { 0 } else { units - waiting };
        // Units without a shipment leave at their booking, as they do from shelves.
        if sale.at.happened_ms.is_some() && self.state.level() >= EQUAL_BOOKS {
            note_time(self.state, id, -i128::from(std::mem::take(&mut left)), &Spot::default());
        }
        sale.write(self.state, id, StockReason::Sold, |row| row.shelf = Some(-left.cast_signed()));
        waiting
    }

    /// Puts returned or cancelled units on their shelf. [`Restocked`](super::Restocked) has made
    /// them unsold.
    fn take_back(&mut self, movement: &Movement, how: Returned, has_shelves: bool) {
        let (id, rows) = (self.item.id, movement.rows());
        let arrived = movement.delta() - how.unshipped;
        let mut shelf = (self.state.level() >= FACTS).then_some(arrived);
        if how.is_sellable && movement.at.happened_ms.is_some_and(|ms| ms < how.earliest_ms) {
            let at = Spot { happened_ms: Some(how.earliest_ms), ..movement.at.clone() };
            note_time(self.state, id, arrived.into(), &at);
            shelf = shelf.and(Some(0));
        }
        movement.write(self.state, id, how.reason, |row| row.shelf = shelf);
        if !how.is_sellable {
            rows.write(self.state, id, StockReason::Damaged, |row| row.delta = -movement.delta());
        } else if how.is_counted && arrived > 0 {
            self.correct_count(rows, arrived);
        } else if has_shelves && arrived > 0 {
            self.change_shelf(movement.at.shelf(), |shelf| shelf.units += i128::from(arrived));
        }
    }
}

//! Books a movement: the steps of each kind, for an item with shelves and for one without.

use std::sync::Arc;

use super::{
    bound,
    item_change::{update_copy, update_counts},
    ledger::{Rows, note_time},
    movement::{Adjustment, Kind, Movement, Returned},
    one_place,
    promises::{self, release_units},
    shelves, withheld,
};
use crate::{
    disk::level::{ADDED_IN_PLACE, EQUAL_BOOKS, FACTS},
    model::{Event, Held, Item, ItemId, RecordedSale, SaleTerms, Spot, StockReason},
    state::State,
};

/// Books a movement that its command has checked, and stores the item. Returns the units for which
/// the customer of a sale must wait.
#[inline]
pub(crate) fn book(state: &mut State, id: ItemId, movement: &Movement, event: Event) -> u64 {
    // The parcel of a checkout changes one counter. Allocated units lie on some shelf, so a store
    // with one place needs no look-up.
    if let Kind::Shipment { waiting: 0, is_listed, .. } = movement.kind
        && movement.at.happened_ms.is_none()
        && movement.pickup.is_none()
        && (state.catalog.stocked().is_empty() && !state.locations().are_several()
            || state.item(id).is_some_and(|item| !item.needs_shelves(&movement.at)))
    {
        if !is_listed {
            note_time(state, id, movement.units, &movement.at);
        }
        update_counts(state, id, event, |item| item.close(movement.amount(), 0));
        return 0;
    }
    // So does the payment of a channel order, like that of a checkout.
    if let Kind::AddedSale { terms: Some(terms @ SaleTerms { commits: true, .. }), held } =
        movement.kind
        && movement.pickup.is_none()
        && state.level() >= ADDED_IN_PLACE
        && state.item(id).is_some_and(|item| is_from_free_stock(item, movement, held))
    {
        movement.write(state, id, StockReason::Sold, |row| row.shelf = Some(0));
        return promises::sell(state, (id, None), (movement.amount(), held.units), terms);
    }
    update_copy(state, id, event, |state, item| movement.book(state, item))
}

/// Whether a sale leaves all queues, shelves and doubts of its item as they are.
fn is_from_free_stock(item: &Item, sale: &Movement, held: Held) -> bool {
    item.reserved.saturating_add(sale.amount() - held.units) <= item.unsold()
        && (item.owed, item.below_zero()) == (0, 0)
        && item.discrepancies.is_none()
        && item.shelves.is_some() == item.needs_shelves(&sale.at)
}

/// Announces that some of an entry's movements of an item need its shelves. They begin before the
/// first one, because readers of the ledger expect one kind of rows in an entry.
pub(crate) fn expect_shelves(state: &mut State, id: ItemId) {
    if state.item(id).is_some_and(|item| item.shelves.is_none()) {
        update_copy(state, id, Event::StockChanged, |state, item| {
            shelves::begin_shelves(state, item)
        });
    }
}

impl Movement {
    /// Like [`book`], for a copy of the item that the caller stores.
    pub(crate) fn book(&self, state: &mut State, item: &mut Item) -> u64 {
        let (rows, units, has_shelves) = (self.rows(), self.amount(), item.needs_shelves(&self.at));
        if let Some(location) = &self.pickup {
            return self.book_bound(state, item, location);
        }
        match self.kind {
            Kind::Sale { terms, how } => return self.sell(state, item, (terms, how), has_shelves),
            Kind::AddedSale { terms: Some(terms), held } => {
                return self.add_to_sale(state, item, (terms, held), has_shelves);
            }
            Kind::AddedSale { terms: None, held } => {
                self.write(state, item.id, StockReason::Sold, |row| row.shelf = Some(0));
                release_units(item, held.units);
                shelves::hand_over(state, item, rows, units);
                shelves::settle_pool(state, item);
                item.deliver(0);
            }
            Kind::Adjustment(how) => self.adjust(state, item, how, has_shelves),
            Kind::Transfer { ref to } => self.transfer(state, item, to),
            Kind::Shipment { waiting, ref parts, .. } if has_shelves => {
                shelves::close_in_pool(state, item, (units - waiting, waiting));
                shelves::ship(state, item, rows, units, parts);
            }
            Kind::Shipment { waiting, is_listed, .. } => {
                if !is_listed || self.at.happened_ms.is_some() {
                    note_time(state, item.id, self.units, &self.at);
                }
                one_place::ship(state, item, rows, (units - waiting, waiting));
            }
            Kind::Unshipment { ref parts } if has_shelves => {
                for (at, units) in parts {
                    let rows = Rows { at, ..rows };
                    shelves::move_sold(state, item, rows, (*units).into(), StockReason::Unshipped);
                }
            }
            Kind::Unshipment { .. } => one_place::unship(state, item, rows, self.delta()),
            Kind::Return(how) => self.take_back(state, item, how, has_shelves),
        }
        0
    }

    /// A sale or a parcel of a bound order.
    fn book_bound(&self, state: &mut State, item: &mut Item, location: &Arc<str>) -> u64 {
        let (rows, units) = (self.rows(), self.amount());
        match self.kind {
            Kind::Sale { terms, .. } => {
                let at = &self.at.at(Some(location));
                // As in the pool, goods that need no shipment have left at their sale.
                if state.stock_policy().commits && !terms.commits && item.is_counted_since(at) {
                    shelves::hand_over(state, item, Rows { at, ..rows }, units);
                    return 0;
                }
                let terms = SaleTerms { spares_reserved: false, ..terms };
                bound::sell(state, item, location, (units, Held::default()), terms)
            }
            Kind::AddedSale { terms: Some(terms), held } => {
                self.write(state, item.id, StockReason::Sold, |row| row.shelf = Some(0));
                bound::sell(state, item, location, (units, held), terms)
            }
            Kind::Shipment { waiting, ref parts, .. } => {
                let closed = (units - waiting, waiting);
                bound::change(state, item, location, |bound, _| bound.close(closed));
                shelves::ship(state, item, rows, units, parts);
                0
            }
            _ => unreachable!("no other movement is bound"),
        }
    }

    fn adjust(&self, state: &mut State, item: &mut Item, how: Adjustment, has_shelves: bool) {
        let delta = self.delta();
        if delta != 0 || how.is_reported {
            self.write(state, item.id, how.reason, |row| {
                row.counted = how.counted;
                if has_shelves {
                    row.source.location = Some(Arc::clone(self.at.shelf()));
                }
            });
        }
        if let (StockReason::Received, Some(reference)) = (how.reason, &self.reference) {
            item.note_arrival(reference, self.at.shelf(), delta);
        }
        let is_count = how.counted.is_some() || delta != 0 && how.reason == StockReason::Count;
        let count_ms =
            (is_count && state.level() >= FACTS).then(|| self.at.time(state.log_time_ms()));
        let expected = count_ms.filter(|_| !item.is_counted_since(&self.at)).map(|_| {
            let counted = how.counted.map(i128::from);
            counted.map_or_else(|| item.units_at(self.at.shelf()), |units| units - self.units)
        });
        match has_shelves {
            true => shelves::adjust(state, item, self.rows(), delta, count_ms),
            false => one_place::adjust(state, item, self.rows(), (delta, how), count_ms),
        }
        if let Some(expected) = expected {
            withheld::note_count(state, item, &self.at, (expected, self.units), how.new_goods);
        }
    }

    /// Adds two rows that cancel out. Units that arrive at its start take a transfer back.
    fn transfer(&self, state: &mut State, item: &mut Item, to: &Spot) {
        state.restate_source();
        let takes_back = self.units > 0;
        for (own, delta, other) in [(&self.at, self.delta(), to), (to, -self.delta(), &self.at)] {
            let rows = Rows { at: &own.at(Some(own.shelf())), order: None };
            rows.write(state, item.id, StockReason::Transfer, |row| {
                (row.delta, row.reference) = (delta, self.reference.clone());
                (row.other_location, row.takes_back) =
                    (Some(Arc::clone(other.shelf())), takes_back);
            });
            shelves::shift(state, item, rows, delta.into());
        }
        withheld::note_transfer(state, item, if takes_back { &self.at } else { to });
    }

    /// Takes the units even if others have counted on them.
    fn sell(
        &self,
        state: &mut State,
        item: &mut Item,
        (terms, how): (SaleTerms, RecordedSale),
        has_shelves: bool,
    ) -> u64 {
        let (units, mut waiting) = (self.amount(), 0);
        // Goods that need no shipment leave at their sale, so a count may have missed them.
        let leaves = state.stock_policy().commits && !terms.commits;
        let has_left = how == RecordedSale::HandedOver
            || leaves
                && item.is_counted_since(&self.at)
                && (has_shelves || item.has_room_for(units));
        match (has_left, has_shelves) {
            (true, true) => shelves::hand_over(state, item, self.rows(), units),
            (true, false) => one_place::hand_over(state, item, self.rows(), units),
            (false, _) => waiting = item.sell(units, SaleTerms { spares_reserved: false, ..terms }),
        }
        if leaves && !has_left && state.level() >= EQUAL_BOOKS {
            shelves::depart_unshipped(state, item, self.rows());
        }
        item.admit_backorders();
        waiting
    }

    /// The record of the order lacks these units, so they get a row.
    fn add_to_sale(
        &self,
        state: &mut State,
        item: &mut Item,
        (terms, held): (SaleTerms, Held),
        has_shelves: bool,
    ) -> u64 {
        if has_shelves {
            shelves::begin_shelves(state, item);
        }
        release_units(item, held.units);
        let own = SaleTerms { spares_reserved: false, withheld: 0, ..terms };
        let waiting =
            item.sell(held.on_shelf, own) + item.sell(self.amount() - held.on_shelf, terms);
        item.admit_backorders();
        let mut left = if terms.commits || has_shelves { 0 } else { self.amount() - waiting };
        // Units without a shipment leave at their booking, as they do from shelves.
        if self.at.happened_ms.is_some() && state.level() >= EQUAL_BOOKS {
            note_time(state, item.id, -i128::from(std::mem::take(&mut left)), &Spot::default());
        }
        self.write(state, item.id, StockReason::Sold, |row| row.shelf = Some(-left.cast_signed()));
        waiting
    }

    fn take_back(&self, state: &mut State, item: &mut Item, how: Returned, has_shelves: bool) {
        let arrived = self.delta() - how.unshipped;
        let mut shelf = (state.level() >= FACTS).then_some(arrived);
        if how.is_sellable && self.at.happened_ms.is_some_and(|ms| ms < how.earliest_ms) {
            let at = Spot { happened_ms: Some(how.earliest_ms), ..self.at.clone() };
            note_time(state, item.id, arrived.into(), &at);
            shelf = shelf.and(Some(0));
        }
        self.write(state, item.id, how.reason, |row| row.shelf = shelf);
        if !how.is_sellable {
            self.rows()
                .write(state, item.id, StockReason::Damaged, |row| row.delta = -self.delta());
        } else if how.is_counted && arrived > 0 {
            self.rows().correct_count(state, item, arrived);
        } else if has_shelves && arrived > 0 {
            shelves::change(state, item, self.at.shelf(), |shelf| {
                shelf.units += i128::from(arrived)
            });
        }
    }
}

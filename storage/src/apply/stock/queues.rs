//! The verbs of promises. Each takes a [`Queue`], and so chooses once between the counters of the
//! pool and those of a shelf.

use super::books::Books;
use crate::model::{Held, Item, Queue, SaleTerms, Unshipped};

impl Books<'_> {
    /// Reserves units. Those that the pool lacks become back-orders.
    pub(super) fn reserve(&mut self, queue: &Queue, units: u64, is_in_hand: bool) {
        match &queue.location {
            Some(location) => {
                self.change_bound(location, |bound, _| bound.reserve(units, is_in_hand))
            }
            None => self.item.reserve_counted(units),
        }
    }

    /// Ends the reservation of units.
    pub(super) fn release(&mut self, queue: &Queue, held: Held) {
        match &queue.location {
            Some(location) => self.change_bound(location, |bound, _| bound.release(held)),
            None => release_in_pool(self.item, held.units),
        }
    }

    /// Sells units, some of which were `held`. Returns the units for which the order waits.
    pub(super) fn sell(&mut self, queue: &Queue, units: u64, held: Held, terms: SaleTerms) -> u64 {
        match &queue.location {
            Some(location) => self.sell_bound(location, units, held, terms),
            None => self.sell_from_pool(units, held, terms),
        }
    }

    /// An order gives up its place in a queue, because its units leave or move to another queue.
    /// The units stay sold.
    pub(super) fn close(&mut self, queue: &Queue, units: Unshipped) {
        match &queue.location {
            Some(location) => self.change_bound(location, |bound, _| bound.close(units)),
            None => self.close_in_pool(units),
        }
    }

    /// Sold units of an order begin to wait in a queue.
    pub(super) fn enqueue(&mut self, queue: &Queue, units: u64) {
        match &queue.location {
            Some(location) => self.change_bound(location, |bound, _| bound.waiting += units),
            None => {
                self.item.owed += units;
                self.item.waiting += units;
            }
        }
    }

    /// The units that a reservation had on the shelf go to its order, whatever others lack.
    fn sell_from_pool(&mut self, units: u64, held: Held, terms: SaleTerms) -> u64 {
        release_in_pool(self.item, held.units);
        let own_terms = SaleTerms { spares_reserved: false, missing: 0, ..terms };
        let waiting = self.item.sell(held.on_shelf, own_terms);
        let waiting = waiting + self.item.sell(units - held.on_shelf, terms);
        self.item.admit_backorders();
        waiting
    }

    /// The allocated units return to the pool, until their shelf loses them.
    fn close_in_pool(&mut self, units: Unshipped) {
        self.shelves().gained += i128::from(units.allocated);
        self.item.close(units);
        self.item.owed -= units.waiting;
    }
}

pub(super) fn release_in_pool(item: &mut Item, units: u64) {
    item.release(units).expect("the units are reserved while it is held");
}

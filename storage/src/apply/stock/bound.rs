//! The units of promises that are bound to a location.
//!
//! A shelf gives the pool only the units that it has beyond the bound ones. If town has 3 lamps
//! and 2 are put aside, the pool gets 1. So nothing that takes units from the pool can take bound
//! ones, and the counters of the pool never include a bound promise.

use std::sync::Arc;

use super::{
    allocation::{serve, withdraw},
    books::Books,
    hold_allocation,
    ledger::Rows,
};
use crate::model::{Bound, Held, Queue, SaleTerms, Source, Spot, StockReason, Unshipped};

impl Books<'_> {
    /// Changes the bound units of a shelf. `change` also gets the units on hand there.
    /// [`settle_bound`](Self::settle_bound) then shares the units among the promises.
    pub(super) fn change_bound<R>(
        &mut self,
        location: &Arc<str>,
        change: impl FnOnce(&mut Bound, u64) -> R,
    ) -> R {
        self.change_shelf(location, |shelf| {
            let on_hand = shelf.on_hand();
            shelf.change_bound(|bound| change(bound, on_hand))
        })
    }

    /// [`sell`](Self::sell) for the queue of a location.
    pub(super) fn sell_bound(
        &mut self,
        location: &Arc<str>,
        units: u64,
        held: Held,
        terms: SaleTerms,
    ) -> u64 {
        let waiting = self.change_bound(location, |bound, on_hand| {
            bound.release(held);
            bound.sell(on_hand, units, terms.spares_reserved)
        });
        self.item.sold += units;
        if !terms.commits {
            self.leave_unshipped(location, units - waiting);
        }
        waiting
    }

    /// Takes allocated units that need no shipment, such as vouchers, from their shelf. They leave
    /// now, whenever they were sold, because a count that has seen them would keep them on the
    /// shelf for the next customer.
    fn leave_unshipped(&mut self, location: &Arc<str>, allocated: u64) {
        if allocated > 0 {
            let units = Unshipped { allocated, waiting: 0 };
            self.change_bound(location, |bound, _| bound.close(units));
            let rows = Rows { at: &Spot::default().at(Some(location)), order: None };
            self.move_sold(rows, -i128::from(allocated), StockReason::Sold);
        }
    }

    /// Shares the units of each changed shelf among the promises that are bound to that shelf.
    pub(super) fn settle_bound(&mut self) {
        let shelves = self.item.shelves.as_ref();
        let Some(all) = shelves.filter(|it| it.sums().in_holds + it.sums().in_orders > 0) else {
            return;
        };
        let has_promises = |name: &&Arc<str>| all.get(name).is_some_and(|shelf| shelf.bound() > 0);
        for location in Vec::from_iter(all.changed.iter().filter(has_promises).cloned()) {
            let queue = Queue::of(self.item.id, Some(&location));
            let shared = self.change_bound(&location, Bound::share);
            withdraw(self.state, &queue, shared.lost);
            if let leaving @ 1.. = serve(self.state, &queue, shared.served) {
                // This movement does not belong to the current fact.
                let source = self.state.set_source(Source::default());
                self.leave_unshipped(&location, leaving);
                self.state.set_source(source);
            }
            hold_allocation::mark(self.state, self.item, queue);
        }
    }
}

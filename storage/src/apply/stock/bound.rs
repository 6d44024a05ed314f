//! The units of bound promises, on a copy of their item.
//!
//! A shelf gives the pool only the units that it has beyond them. So nothing that takes units from
//! the pool can take bound ones, and the counters of the pool never include a bound promise.

use std::sync::Arc;

use super::{
    allocation::{serve, withdraw},
    hold_allocation,
    ledger::Rows,
    shelves,
};
use crate::{
    model::{Bound, Held, Item, Queue, SaleTerms, Source, Spot, StockReason},
    state::State,
};

/// Changes the counters of a shelf. [`settle`] then shares its units.
pub(super) fn change<R>(
    state: &State,
    item: &mut Item,
    location: &Arc<str>,
    change: impl FnOnce(&mut Bound, u64) -> R,
) -> R {
    shelves::change(state, item, location, |shelf| {
        let on_hand = shelf.on_hand();
        shelf.change_bound(|bound| change(bound, on_hand))
    })
}

/// Sells units, some of which were `held` there. Returns those that wait.
pub(super) fn sell(
    state: &mut State,
    item: &mut Item,
    location: &Arc<str>,
    (units, held): (u64, Held),
    terms: SaleTerms,
) -> u64 {
    let waiting = change(state, item, location, |bound, on_hand| {
        bound.release(held);
        bound.sell(on_hand, units, terms.spares_reserved)
    });
    item.sold += units;
    if !terms.commits {
        leave(state, item, location, units - waiting);
    }
    waiting
}

/// Takes allocated units that need no shipment from their shelf. They leave now, whenever they were
/// sold, because a count that has seen them would keep them on the shelf for the next customer.
fn leave(state: &mut State, item: &mut Item, location: &Arc<str>, units: u64) {
    if units > 0 {
        change(state, item, location, |bound, _| bound.close((units, 0)));
        let rows = Rows { at: &Spot::default().at(Some(location)), order: None };
        shelves::move_sold(state, item, rows, -i128::from(units), StockReason::Sold);
    }
}

/// Shares the units of each changed shelf among the promises that are bound to it.
pub(super) fn settle(state: &mut State, item: &mut Item) {
    let Some(all) = item.shelves.as_ref().filter(|it| it.sums().in_holds + it.sums().in_orders > 0)
    else {
        return;
    };
    let has_promises = |name: &&Arc<str>| all.get(name).is_some_and(|shelf| shelf.bound() > 0);
    for location in Vec::from_iter(all.changed.iter().filter(has_promises).cloned()) {
        let queue = Queue::of(item.id, Some(&location));
        let (lost, served) = change(state, item, &location, Bound::share);
        withdraw(state, &queue, lost);
        if let leaving @ 1.. = serve(state, &queue, served) {
            // This movement does not belong to the current fact.
            let source = state.set_source(Source::default());
            leave(state, item, &location, leaving);
            state.set_source(source);
        }
        hold_allocation::mark(state, item, queue);
    }
}

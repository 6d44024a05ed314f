//! The automatic restock of sold-out items.

use crate::{
    apply::{
        checks::lookup::existing,
        stock::{self, Movement, Shortage},
    },
    model::{Event, Outcome, Spot, StockReason},
    state::State,
};

pub(crate) fn restock(state: &mut State) -> Outcome {
    let quantity = state.policy().restock_quantity;
    let mut restocked = 0;
    for id in state.catalog.sold_out().clone() {
        let Ok(item) = existing(state, id) else { continue };
        let reason = StockReason::Restock;
        // Skips only an item whose counters would overflow.
        if let Ok(arrival) =
            Movement::count(state, &item, quantity, reason, Shortage::Refused, Spot::default())
            && arrival.check(state, &item).is_ok()
        {
            stock::book(state, id, &arrival, Event::StockChanged);
            restocked += 1;
        }
    }
    Outcome::Restocked(restocked)
}

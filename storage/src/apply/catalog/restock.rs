//! The automatic restock of sold-out items.

use std::sync::Arc;

use crate::{
    apply::{
        checks::lookup::existing,
        stock::{
            adjustment::{Shortage, StockMove},
            item_change::update_item,
        },
    },
    model::{Event, Outcome, StockReason},
    state::State,
};

pub(crate) fn restock(state: &mut State) -> Outcome {
    let quantity = state.policy().restock_quantity;
    let mut restocked = 0;
    for id in state.catalog.sold_out().clone() {
        let Ok(mut item) = existing(state, id).map(Arc::unwrap_or_clone) else { continue };
        let change =
            StockMove::count(state, &item, quantity, Shortage::Refused, StockReason::Restock);
        // Skips only an item whose counters would overflow.
        if change.and_then(|change| change.apply(state, &mut item)).is_ok() {
            update_item(state, item, Event::StockChanged);
            restocked += 1;
        }
    }
    Outcome::Restocked(restocked)
}

//! Changes of the offer that move no unit: safety stocks, the switch `pooled`, and dismissals.

use std::sync::Arc;

use super::{item_change::update_item, shelves, withheld};
use crate::{
    model::{Event, Item, Shelf},
    state::State,
};

/// The items and shelves that one entry reads, and the items that it changes: about a millisecond.
const READ_PER_ENTRY: usize = 4096;
const CHANGED_PER_ENTRY: usize = 128;

/// Changes a copy of an item that the caller stores.
pub(crate) fn set_safety(state: &State, item: &mut Item, location: &Arc<str>, units: u32) {
    shelves::change(state, item, location, |shelf| shelf.safety = units);
}

/// Gives the shelves of the next items the settings of their locations.
pub(crate) fn sweep(state: &mut State) {
    let Some(first) = state.next_swept_item() else { return };
    let corrected = |shelf: &Shelf| match state.locations().is_pooled(&shelf.location) {
        Some(is_pooled) if is_pooled == shelf.is_pooled => None,
        Some(is_pooled) => Some(Shelf { is_pooled, ..shelf.clone() }),
        None => Some(Shelf::empty(&shelf.location, false)),
    };
    let (mut changed, mut read, mut next) = (Vec::new(), 0, None);
    for (id, item) in state.catalog.items().range(first..) {
        if read >= READ_PER_ENTRY || changed.len() == CHANGED_PER_ENTRY {
            next = Some(*id);
            break;
        }
        read += 1 + item.stored_shelves().len();
        let shelves: Vec<_> = item.stored_shelves().iter().filter_map(corrected).collect();
        let is_changed = !shelves.is_empty() || withheld::lacks_record(state, item);
        changed.extend(is_changed.then(|| (Arc::clone(item), shelves)));
    }
    state.cluster.locations_mut().set_sweep_from(next);
    for (item, shelves) in changed {
        let mut item = Arc::unwrap_or_clone(item);
        shelves.into_iter().for_each(|shelf| item.shelves_mut(state.index()).put(shelf));
        update_item(state, item, Event::StockChanged);
    }
}

/// Offers the withheld units of an item again, because the office knows that they exist.
pub(crate) fn dismiss_withheld(state: &mut State, item: Arc<Item>) -> Arc<Item> {
    if item.withheld() == 0 {
        return item;
    }
    let mut item = Arc::unwrap_or_clone(item);
    if let Some(known) = &mut item.discrepancies {
        Arc::make_mut(known).dismiss();
    }
    update_item(state, item, Event::StockChanged)
}

/// Lets the sweep find the shelves that have fallen below zero at an earlier level.
pub(crate) fn begin_debts(state: &mut State) {
    if !state.catalog.stocked().is_empty() {
        state.cluster.locations_mut().set_sweep_from(Some(0));
        sweep(state);
    }
}

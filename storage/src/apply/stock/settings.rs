//! Changes that move no unit: safety stocks, minimums, the switch `pooled`, and dismissals.

use std::sync::Arc;

use super::{
    books::{Books, update_item},
    withheld,
};
use crate::{
    model::{Dismissal, Event, Item, LocationRefusal, LogTimeMs, Rejection, Shelf},
    state::State,
};

/// The items and shelves that one entry reads, and the items that it changes: about a millisecond.
const READ_PER_ENTRY: usize = 4096;
const CHANGED_PER_ENTRY: usize = 128;

impl Books<'_> {
    pub(crate) fn set_safety(&mut self, location: &Arc<str>, units: u32) {
        self.change_shelf(location, |shelf| shelf.safety = units);
    }

    pub(crate) fn set_minimum(&mut self, location: &Arc<str>, units: u32) {
        self.change_shelf(location, |shelf| shelf.minimum = units);
    }

    /// Offers the units that one count withholds, because they are new goods.
    pub(crate) fn dismiss_count(&mut self, location: &str, counted_ms: LogTimeMs) {
        if let Some(known) = self.item.discrepancies.as_mut().map(Arc::make_mut) {
            known.dismiss_count(location, counted_ms);
        }
    }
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

/// Offers the withheld units of one count again, because the office knows that they exist. Once no
/// count has any, a request that names none releases those whose count is forgotten.
pub(crate) fn dismiss_withheld(
    state: &mut State,
    item: Arc<Item>,
    Dismissal { location, counted_ms, .. }: &Dismissal,
) -> Result<Arc<Item>, Rejection> {
    location.as_deref().map(|name| state.locations().find(name)).transpose()?;
    let names_count = location.is_some() || counted_ms.is_some();
    let counts = Vec::from_iter(item.withholding_counts().filter(|count| {
        location.as_ref().is_none_or(|name| *name == **count.location)
            && counted_ms.is_none_or(|ms| ms == count.at_ms)
    }));
    if item.withheld() == 0 {
        return Ok(Arc::clone(&item));
    }
    let is_clear = match &counts[..] {
        [] => !names_count,
        [count] => names_count || count.units == item.withheld(),
        _ => false,
    };
    if !is_clear {
        let (item, name, is_ambiguous) = (item.id, item.name(), !counts.is_empty());
        return Err(LocationRefusal::WhichCount { item, name, is_ambiguous }.into());
    }
    let mut changed = Item::clone(&item);
    if let Some(known) = changed.discrepancies.as_mut().map(Arc::make_mut) {
        match counts.first() {
            Some(count) => known.dismiss_count(count.location, count.at_ms),
            None => known.limit_withheld(0),
        }
    }
    Ok(update_item(state, changed, Event::StockChanged))
}

/// Lets the sweep find the shelves that have fallen below zero at an earlier level.
pub(crate) fn begin_debts(state: &mut State) {
    if !state.catalog.stocked().is_empty() {
        state.cluster.locations_mut().set_sweep_from(Some(0));
        sweep(state);
    }
}

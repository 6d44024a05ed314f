//! A full count is the last count of every item at its location, also of the items that it does not
//! name, and whose books had no units there.
//!
//! Say that a full count of town sees no lamp at 11:00, and that the books have none there. Then a
//! delivery of 3 lamps from 9:00 is entered. The count has seen that these lamps are gone, so town
//! stays at 0.
//!
//! Writing such a count into all items would give each item a shelf at each location. So only the
//! location keeps its time, and an item gets the count when a movement from before it is reported.

use std::sync::Arc;

use super::{books::Books, ledger::Rows};
use crate::{
    model::{Discrepancies, Item, ItemId, LogTimeMs, Shelf, Spot, StockReason},
    state::State,
};

/// The time of the full count that has seen a movement, if the item does not have that count yet.
pub(super) fn covering_count(state: &State, item: &Item, at: &Spot) -> Option<LogTimeMs> {
    let (happened_ms, location) = (at.happened_ms?, at.shelf());
    let full = state.locations().full_count(location)?;
    let is_unjudged = |known: &Arc<Discrepancies>| known.is_unjudged(location, full.at_ms);
    let is_covered = happened_ms < full.at_ms
        && item.created_index < full.index
        && item.counted_at(location) < Some(full.at_ms)
        && !item.discrepancies.as_ref().is_some_and(is_unjudged);
    is_covered.then_some(full.at_ms)
}

/// Gives the copy of an item the full count that has seen a movement.
#[inline]
pub(super) fn cover(state: &State, item: &mut Item, at: &Spot) {
    let Some(counted_ms) = covering_count(state, item, at) else { return };
    if !item.needs_shelves(at) {
        item.counted_ms = Some(counted_ms);
        return;
    }
    let is_pooled = state.locations().is_pooled(at.shelf()) == Some(true);
    let shelf = item.shelf_at(at.shelf()).unwrap_or_else(|| Shelf::empty(at.shelf(), is_pooled));
    let counted = Shelf { counted_ms, agreed: Some(0), new_goods: None, ..shelf };
    item.shelves_mut(state.index()).put(counted);
}

/// Adds the ledger row for a shelf that a count could not judge.
pub(crate) fn note_recount(state: &mut State, item: ItemId, at: &Spot, reference: &Arc<str>) {
    Rows { at, order: None }.write(state, item, StockReason::Recount, |row| {
        row.reference = Some(Arc::clone(reference));
    });
}

impl Books<'_> {
    /// Keeps the full counts up to now from covering a shelf that a count could not judge.
    pub(crate) fn mark_unjudged(&mut self, location: &Arc<str>) {
        let known = Arc::make_mut(self.item.discrepancies.get_or_insert_default());
        known.add_unjudged(location, self.state.log_time_ms());
    }
}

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
    model::{
        CountSpan, Discrepancies, FullCount, Item, ItemId, LogTimeMs, Shelf, Spot, StockReason,
    },
    state::State,
};

/// The full count that has seen a movement, or during which it has happened, if the item does not
/// have that count yet.
pub(super) fn covering_count<'a>(
    state: &'a State,
    item: &Item,
    at: &Spot,
) -> Option<&'a FullCount> {
    let (happened_ms, location) = (at.happened_ms?, at.shelf());
    let full = state.locations().full_count(location)?;
    let is_unjudged = |known: &Arc<Discrepancies>| known.is_unjudged(location, full.at_ms);
    let is_covered = happened_ms < full.until_ms
        && item.created_index < full.index
        && item.counted_at(location) < Some(full.at_ms)
        && !item.discrepancies.as_ref().is_some_and(is_unjudged);
    is_covered.then_some(full)
}

/// Gives the copy of an item the count that has seen a movement of these units, if its shelf lacks
/// that count so far.
#[inline]
pub(super) fn cover(state: &mut State, item: &mut Item, at: &Spot, units: i128) {
    if let Some(happened_ms) = at.happened_ms {
        cover_dated(state, item, at, happened_ms, units);
    }
}

#[inline(never)]
fn cover_dated(state: &mut State, item: &mut Item, at: &Spot, happened_ms: LogTimeMs, units: i128) {
    if let Some(full) = covering_count(state, item, at) {
        set_counted(state, item, at, full.at_ms, Some(0));
        if full.at_ms < full.until_ms {
            let span = CountSpan { until_ms: full.until_ms, in_parts_of: None };
            discrepancies(item).set_span(at.shelf(), Some(span));
        }
    }
    let span = item.discrepancies.as_ref().and_then(|known| known.span(at.shelf()));
    if let Some(span) = span.filter(|span| happened_ms < span.until_ms && units != 0).cloned()
        && !item.is_counted_since(at)
    {
        settle_within_count(state, item, at, units, span);
    }
}

/// Decides whether a count has seen a movement that has happened while it went on. That cannot be
/// known, so it takes the answer that offers fewer units, unless the count rules that answer out.
fn settle_within_count(
    state: &mut State,
    item: &mut Item,
    at: &Spot,
    units: i128,
    span: CountSpan,
) {
    let is_arrival = units > 0;
    // Units that arrive between two parts may be in the second one. An item of which a full count
    // has seen none was sold before its aisle was reached, or has arrived in an aisle that was
    // done.
    let is_seen = is_arrival == span.in_parts_of.is_some();
    if is_seen {
        let from_ms = item.counted_at(at.shelf()).unwrap_or(0);
        let to_ms = at.time(state.log_time_ms()) + 1;
        discrepancies(item).postpone_count(at.shelf(), from_ms, to_ms);
        set_counted(state, item, at, to_ms, None);
    }
    match &span.in_parts_of {
        Some(reference) => {
            let at = Spot { happened_ms: Some(span.until_ms), ..at.clone() };
            note_recount(state, item.id, &at, reference);
        }
        // Later sales can take the units that have arrived.
        None if is_arrival => discrepancies(item).set_span(at.shelf(), None),
        None => {}
    }
}

fn discrepancies(item: &mut Item) -> &mut Discrepancies {
    Arc::make_mut(item.discrepancies.get_or_insert_default())
}

/// Sets the time of the last count of a shelf, and for a new count the units that it has `agreed`.
fn set_counted(
    state: &State,
    item: &mut Item,
    at: &Spot,
    counted_ms: LogTimeMs,
    agreed: Option<u8>,
) {
    if !item.needs_shelves(at) {
        item.counted_ms = Some(counted_ms);
        return;
    }
    let is_pooled = state.locations().is_pooled(at.shelf()) == Some(true);
    let mut shelf =
        item.shelf_at(at.shelf()).unwrap_or_else(|| Shelf::empty(at.shelf(), is_pooled));
    shelf.counted_ms = counted_ms;
    if agreed.is_some() {
        shelf.agreed = agreed;
        shelf.new_goods = None;
    }
    item.shelves_mut(state.index()).put(shelf);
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
        discrepancies(self.item).add_unjudged(location, self.state.log_time_ms());
    }

    /// Notes that the count which was just booked as of this time has gone on afterwards.
    pub(crate) fn set_span(&mut self, at: &Spot, span: CountSpan) {
        if at.happened_ms == self.item.counted_at(at.shelf())
            && at.happened_ms < Some(span.until_ms)
        {
            discrepancies(self.item).set_span(at.shelf(), Some(span));
        }
    }
}

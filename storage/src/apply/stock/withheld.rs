//! Keeps an item's [`Discrepancies`]: which units are withheld from the offer, and until when.

use std::sync::Arc;

use crate::{
    disk::level::SHELF_DEBTS,
    model::{Discrepancies, Item, Shelf, Spot, clamped},
    state::State,
};

fn record<'a>(state: &State, item: &'a mut Item) -> Option<&'a mut Discrepancies> {
    (state.level() >= SHELF_DEBTS)
        .then(|| Arc::make_mut(item.discrepancies.get_or_insert_default()))
}

/// Notes the difference of a count, at whose time the books `expected` some units.
pub(super) fn note_count(
    state: &State,
    item: &mut Item,
    at: &Spot,
    (expected, delta): (i128, i128),
) {
    let elsewhere = item.on_hand() - clamped(item.units_at(at.shelf()));
    let Some(known) = record(state, item) else { return };
    known.add_loss(clamped(-delta));
    if let debt @ 1.. = clamped(delta.min(-expected)) {
        known.add_debt(debt);
        known.limit_withheld(elsewhere);
        if known.emptied_ms == 0 {
            known.note_emptied(at.time(state.log_time_ms()));
        }
    }
}

/// Notes a movement that a count has seen. A sale from a shelf that has enough units is no sign of
/// a forgotten transfer.
pub(super) fn note_late(state: &State, item: &mut Item, at: &Spot, (moved, is_sale): (i64, bool)) {
    let Some(shelf) = item.shelf_at(at.shelf()) else { return };
    let Some(known) = record(state, item) else { return };
    let believed = if is_sale { shelf.on_hand() } else { 0 };
    if moved > 0 {
        known.add_loss(moved.unsigned_abs());
    } else if known.add_departure(moved.unsigned_abs(), believed) {
        known.note_emptied(shelf.counted_ms);
    }
}

/// Notes that a shelf has lost units.
pub(super) fn note_departure(state: &State, item: &mut Item, at: &Spot) {
    if item.units_at(at.shelf()) <= 0
        && let Some(known) = record(state, item)
    {
        known.note_emptied(at.time(state.log_time_ms()));
    }
}

/// Whether a shelf is below zero without lowering the offer, as after an upgrade.
pub(super) fn lacks_record(state: &State, item: &Item) -> bool {
    item.discrepancies.is_none()
        && item.below_zero() > item.unbooked
        && state.level() >= SHELF_DEBTS
}

/// Ends the change of an item: releases the units that no shelf can have too many.
pub(super) fn finish(state: &State, item: &mut Item) {
    if lacks_record(state, item) {
        record(state, item);
    }
    let Some(mut known) = item.discrepancies.take() else { return };
    let is_doubtful = |shelf: &Shelf| shelf.units > 0 && shelf.counted_ms < known.emptied_ms;
    let has_doubt =
        state.locations().were_several() && item.stored_shelves().iter().any(is_doubtful);
    let most = if has_doubt { item.on_hand() } else { 0 };
    let (below_zero, changed) = (item.below_zero() - item.unbooked, Arc::make_mut(&mut known));
    changed.limit_withheld(most);
    changed.limit_covering(below_zero);
    item.discrepancies = (below_zero > 0 || !known.is_empty()).then_some(known);
}

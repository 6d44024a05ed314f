//! Keeps an item's [`Discrepancies`]: which units are withheld from the offer, and until when.

use std::sync::Arc;

use crate::{
    disk::level::SHELF_DEBTS,
    model::{DAY_MS, Discrepancies, FACT_AGE_DAYS, Item, Shelf, Spot, clamped},
    state::State,
};

fn record<'a>(state: &State, item: &'a mut Item) -> Option<&'a mut Discrepancies> {
    (state.level() >= SHELF_DEBTS)
        .then(|| Arc::make_mut(item.discrepancies.get_or_insert_default()))
}

fn set_agreed(state: &State, item: &mut Item, shelf: Shelf, units: u64) {
    if item.shelves.is_some() {
        let agreed = Some(units.try_into().unwrap_or(u8::MAX));
        item.shelves_mut(state.index()).put(Shelf { agreed, ..shelf });
    }
}

/// Notes a count that was just booked, and at whose time the books `expected` some units.
pub(super) fn note_count(
    state: &State,
    item: &mut Item,
    at: &Spot,
    (expected, delta): (i128, i128),
) {
    let Some(shelf) = item.shelf_at(at.shelf()) else { return };
    let (elsewhere, debt) = (item.on_hand() - shelf.on_hand(), clamped(delta.min(-expected)));
    // Found units matter only beside a debt, and an opening count finds some of every item.
    let has_debts = debt > 0 || item.below_zero() > 0 || item.withheld() > 0;
    let found = if has_debts { clamped(delta) - debt } else { 0 };
    let Some(known) = record(state, item) else { return };
    known.add_count(&shelf, [clamped(-delta), debt, found]);
    if debt > 0 {
        known.limit_withheld(elsewhere);
        if known.doubted_ms() == 0 {
            known.doubt_until(shelf.counted_ms);
        }
    }
    set_agreed(state, item, shelf, clamped(expected.min(expected + delta)));
}

/// Notes a movement that a count has seen. A sale of units that the books had is no sign of a
/// forgotten transfer.
pub(super) fn note_late(state: &State, item: &mut Item, at: &Spot, (moved, is_sale): (i64, bool)) {
    let Some(shelf) = item.shelf_at(at.shelf()) else { return };
    let Some(known) = record(state, item) else { return };
    let (ms, units) = (at.time(state.log_time_ms()), moved.unsigned_abs());
    if moved > 0 {
        return known.add_arrival(&shelf, ms, units);
    }
    let credible = if is_sale { shelf.agreed.map_or(units, u64::from) } else { 0 };
    if let (believed @ 1.., Some(_)) =
        (known.add_departure(&shelf, ms, units, credible), shelf.agreed)
    {
        set_agreed(state, item, shelf, credible - believed);
    }
}

/// Notes a transfer. If it is the forgotten one, entered without its true time, it moves the
/// withheld units to a shelf whose count would otherwise vouch for them.
pub(super) fn note_transfer(state: &State, item: &mut Item, to: &Spot) {
    if item.withheld() > 0
        && let Some(known) = record(state, item)
    {
        known.doubt_until(to.time(state.log_time_ms()));
    }
}

/// Notes that a shelf has lost units.
pub(super) fn note_departure(state: &State, item: &mut Item, at: &Spot) {
    if item.units_at(at.shelf()) <= 0
        && let Some(known) = record(state, item)
    {
        known.doubt_until(at.time(state.log_time_ms()));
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
    let is_doubtful = |shelf: &Shelf| shelf.units > 0 && shelf.counted_ms < known.doubted_ms();
    let has_doubt =
        state.locations().were_several() && item.stored_shelves().iter().any(is_doubtful);
    let most = if has_doubt { item.on_hand() } else { 0 };
    let (below_zero, changed) = (item.below_zero() - item.unbooked, Arc::make_mut(&mut known));
    changed.limit_withheld(most);
    changed.limit_covering(below_zero);
    let oldest_ms = state.log_time_ms().saturating_sub(FACT_AGE_DAYS * DAY_MS);
    changed.retain_counts(|name, ms| ms >= oldest_ms && state.locations().find(name).is_ok());
    item.discrepancies = (below_zero > 0 || !known.is_empty()).then_some(known);
}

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
    new_goods: Option<bool>,
) {
    let Some(shelf) = item.shelf_at(at.shelf()) else { return };
    let (elsewhere, below_zero) = (item.on_hand() - shelf.on_hand(), item.below_zero());
    let Some(known) = record(state, item) else { return };
    let doubts_found = state.locations().doubts(at.shelf(), new_goods);
    known.add_count(&shelf, (expected, delta), elsewhere, (new_goods == Some(true), doubts_found));
    if delta < 0 && shelf.units <= 0 && known.unmatched(below_zero) > 0 {
        known.doubt_until(shelf.counted_ms);
    }
    // A late departure can be from before an earlier count, so only the first one vouches for it.
    let new_goods = new_goods.map(|is_new| is_new && shelf.agreed.is_none());
    set_agreed(state, item, Shelf { new_goods, ..shelf }, clamped(expected.min(expected + delta)));
}

/// Notes a movement that a count has seen. A sale of units that the books had is no sign of a
/// forgotten transfer, and neither is any departure before an opening count of new goods.
pub(super) fn note_late(state: &State, item: &mut Item, at: &Spot, (moved, is_sale): (i64, bool)) {
    let Some(shelf) = item.shelf_at(at.shelf()) else { return };
    let Some(known) = record(state, item) else { return };
    let (ms, units) = (at.time(state.log_time_ms()), moved.unsigned_abs());
    if moved > 0 {
        return known.add_arrival(&shelf, ms, units);
    }
    let doubts_found = state.locations().doubts(at.shelf(), shelf.new_goods);
    let credible = match (shelf.new_goods, is_sale) {
        (Some(true), _) => units,
        (_, true) => shelf.agreed.map_or(units, u64::from),
        (_, false) => 0,
    };
    if let (found @ 1.., Some(_)) =
        (known.add_departure(&shelf, ms, units, (credible, doubts_found)), shelf.agreed)
    {
        set_agreed(state, item, shelf, credible - found);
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

/// Notes a movement that has changed its shelf.
pub(super) fn note_shift(state: &State, item: &mut Item, at: &Spot, units: i128) {
    let ms = at.time(state.log_time_ms());
    if units < 0
        && item.units_at(at.shelf()) <= 0
        && let Some(known) = record(state, item)
    {
        known.doubt_until(ms);
    } else if let (1.., Some(known)) = (units, &mut item.discrepancies) {
        let known = Arc::make_mut(known);
        known.raise_low(at.shelf(), ms, clamped(units));
        known.withhold_surplus(ms, clamped(units));
        // This can be the forgotten delivery without its true time, which the shelf now has twice.
        if known.has_doubted(at.shelf()) {
            known.doubt_until(ms);
        }
    }
}

/// The units that the counts of a shelf have missed since a movement. `None` without such a count,
/// or if it is from a level that keeps no differences.
pub(super) fn missed_since(item: &Item, shelf: &Shelf, at: &Spot) -> Option<u64> {
    let ms = at.happened_ms.filter(|ms| *ms < shelf.counted_ms)?;
    let missed = item.discrepancies.as_ref().map_or(0, |known| known.missed_since(shelf, ms));
    (missed > 0 || shelf.agreed.is_some()).then_some(missed)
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
    let is_doubtful = |shelf: &&Shelf| shelf.units > 0 && shelf.counted_ms < known.doubted_ms();
    let shelves = if state.locations().were_several() { item.stored_shelves() } else { &[] };
    let most = match shelves.iter().filter(is_doubtful).map(|shelf| shelf.is_pooled).max() {
        Some(true) => item.on_hand().min(known.left_by_stocktake(shelves).unwrap_or(u64::MAX)),
        // The whole pool is counted, so its offer is right even if the missed units were stolen.
        Some(false) => item.on_hand().min(known.unmatched(0)),
        None => 0,
    };
    let (below_zero, changed) = (item.below_zero() - item.unbooked, Arc::make_mut(&mut known));
    changed.limit_withheld(most);
    let oldest_ms = state.log_time_ms().saturating_sub(FACT_AGE_DAYS * DAY_MS);
    changed.retain(|name, ms| ms >= oldest_ms && state.locations().find(name).is_ok());
    for shelf in shelves.iter().filter(|shelf| shelf.units < 0) {
        changed.add_low(shelf, state.log_time_ms());
    }
    item.discrepancies = (below_zero > 0 || !known.is_empty()).then_some(known);
}

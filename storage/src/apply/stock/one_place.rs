//! Movements of an item that has only ever lain at `main`. Its counters are its only shelf.

use super::{
    allocation::withdraw_from_pool,
    ledger::{Rows, note_time},
    movement::{Adjustment, Shortage},
};
use crate::{
    model::{Item, LogTimeMs, SaleTerms, StockReason},
    state::State,
};

/// Corrects the last count, if that has seen a movement. Returns whether it has.
fn explains_count(state: &mut State, item: &mut Item, rows: Rows<'_>, moved: i64) -> bool {
    let is_counted = item.is_counted_since(rows.at);
    if is_counted && moved != 0 {
        rows.correct_count(state, item, moved);
    }
    is_counted
}

pub(super) fn adjust(
    state: &mut State,
    item: &mut Item,
    rows: Rows<'_>,
    (delta, how): (i64, Adjustment),
    count_ms: Option<LogTimeMs>,
) {
    if explains_count(state, item, rows, delta) {
        item.explain_count(delta.unsigned_abs());
    } else {
        shift(state, item, delta, how);
        item.counted_ms = count_ms.or(item.counted_ms);
    }
}

pub(super) fn hand_over(state: &mut State, item: &mut Item, rows: Rows<'_>, units: u64) {
    match item.has_room_for(units) && explains_count(state, item, rows, -units.cast_signed()) {
        true => item.sell_counted(units),
        false => take(state, item, units),
    }
}

pub(super) fn ship(
    state: &mut State,
    item: &mut Item,
    rows: Rows<'_>,
    (allocated, waiting): (u64, u64),
) {
    let units = allocated + waiting;
    item.close(allocated, waiting);
    if item.has_room_for(units) && explains_count(state, item, rows, -units.cast_signed()) {
        item.receive(units).expect("it has room");
    } else {
        item.take_back(waiting).expect("waiting units are sold");
        take(state, item, waiting);
    }
}

/// The counters have the units again. If a count has seen them, they have them twice.
pub(super) fn unship(state: &mut State, item: &mut Item, rows: Rows<'_>, units: i64) {
    note_time(state, item.id, units.into(), rows.at);
    if explains_count(state, item, rows, units) {
        shift(state, item, -units, Adjustment::new(StockReason::Count, true));
    }
}

fn shift(state: &mut State, item: &mut Item, delta: i64, how: Adjustment) {
    let (units, is_count) = (delta.unsigned_abs(), how.shortage == Shortage::Owed);
    let reserved = if is_count { item.take_reserved() } else { 0 };
    if delta >= 0 {
        item.receive(units).expect("it was checked");
        if how.is_reported {
            item.limit_unbooked(item.unbooked.saturating_sub(units));
        }
    } else {
        // Unsold units are missing first.
        let on_hand = units.min(item.on_hand());
        withdraw_from_pool(state, item, on_hand.saturating_sub(item.unsold()));
        item.write_off(on_hand).expect("they are in the stock now");
        item.write_off_unbooked(units - on_hand);
    }
    if how.is_total {
        item.limit_unbooked(0);
    }
    if is_count {
        item.reserve_counted(reserved);
    }
}

/// Sells units that have left the shelf already: unsold ones, then those of the newest orders, and
/// then unbooked ones.
fn take(state: &mut State, item: &mut Item, units: u64) {
    withdraw_from_pool(state, item, units.saturating_sub(item.unsold()).min(item.allocated));
    let terms = SaleTerms { commits: false, is_queued: false, spares_reserved: false, withheld: 0 };
    item.sell_taken(units, terms);
}

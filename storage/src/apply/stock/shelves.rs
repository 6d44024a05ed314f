//! Movements of an item that has [shelves](crate::model::Shelves).
//!
//! Its counters describe only the pool, so promises work as in a store with one place. A fact
//! changes shelves. When the item is stored, the pool gains or loses the sum of these changes, so a
//! transfer within the pool disturbs no order.

use std::sync::Arc;

use super::{allocation::withdraw_from_pool, ledger::Rows, movement::Parts, withheld};
use crate::{
    model::{Item, LocationRefusal, LogTimeMs, MAIN, Shelf, Source, Spot, StockReason, clamped},
    state::State,
};

/// Gives the copy of an item its shelves, before it moves at several places.
pub(crate) fn begin_shelves(state: &State, item: &mut Item) {
    if item.shelves.is_none() {
        item.shelves_mut(state.index());
    }
}

pub(super) fn change<R>(
    state: &State,
    item: &mut Item,
    location: &Arc<str>,
    change: impl FnOnce(&mut Shelf) -> R,
) -> R {
    let shelves = item.shelves_mut(state.index());
    let new = || Shelf::empty(location, state.locations().is_pooled(location) == Some(true));
    let mut shelf = shelves.get(location).cloned().unwrap_or_else(new);
    let result = change(&mut shelf);
    shelves.put(shelf);
    result
}

/// Adds units to a shelf. If its last count has seen them, corrects the count instead.
pub(super) fn shift(state: &mut State, item: &mut Item, rows: Rows<'_>, units: i128) {
    let seen = i64::try_from(units)
        .ok()
        .filter(|units| item.is_counted_since(rows.at) && item.has_room_for(units.unsigned_abs()));
    change(state, item, rows.at.shelf(), |shelf| {
        shelf.units += if seen.is_some() { 0 } else { units }
    });
    if let Some(units) = seen {
        item.add_to_history(-units);
        rows.correct_count(state, item, units);
    } else {
        withheld::note_shift(state, item, rows.at, units);
    }
}

pub(super) fn adjust(
    state: &mut State,
    item: &mut Item,
    rows: Rows<'_>,
    delta: i64,
    count_ms: Option<LogTimeMs>,
) {
    if delta != 0 {
        match count_ms.is_some() && !item.is_counted_since(rows.at) {
            true => change(state, item, rows.at.shelf(), |shelf| shelf.units += i128::from(delta)),
            false => shift(state, item, rows, delta.into()),
        }
        item.add_to_history(delta);
    }
    if let Some(ms) = count_ms {
        change(state, item, rows.at.shelf(), |shelf| shelf.counted_ms = shelf.counted_ms.max(ms));
    }
}

pub(super) fn hand_over(state: &mut State, item: &mut Item, rows: Rows<'_>, units: u64) {
    item.sold += units;
    depart(state, item, rows, units, StockReason::Sold);
}

/// An order gives up its claim on the pool, and its units stay sold.
pub(super) fn close_in_pool(state: &State, item: &mut Item, (allocated, waiting): (u64, u64)) {
    item.shelves_mut(state.index()).gained += i128::from(allocated);
    item.close(allocated, waiting);
    item.owed -= waiting;
}

/// Takes the units of a parcel from their shelves, after their order has given up its claim.
pub(super) fn ship(state: &mut State, item: &mut Item, rows: Rows<'_>, units: u64, parts: &Parts) {
    if parts.is_empty() {
        depart(state, item, rows, units, StockReason::Shipped);
    }
    for (at, units) in parts {
        depart(state, item, Rows { at, ..rows }, *units, StockReason::Shipped);
    }
}

/// Refuses a plan for which a shelf lacks the units, or has only bound ones.
pub(crate) fn check_units(
    item: &Item,
    location: &Arc<str>,
    requested: u64,
) -> Result<(), LocationRefusal> {
    let (on_hand, spare) = (clamped(item.units_at(location)), clamped(spare_at(item, location)));
    if requested <= spare {
        return Ok(());
    }
    let (item, name, location) = (item.id, item.name(), Arc::clone(location));
    Err(match spare < on_hand {
        true => LocationRefusal::Bound { item, name, location, requested, spare },
        false => LocationRefusal::Lacks { item, name, location, requested, on_hand },
    })
}

fn spare_at(item: &Item, location: &str) -> i128 {
    item.shelf_at(location).map_or(0, |shelf| shelf.spare())
}

/// The same for unsold units, which go to another location or out of the books. No customer may
/// wait because of that.
pub(crate) fn check_removal(
    state: &State,
    item: &Item,
    (from, to): (&Arc<str>, Option<&Arc<str>>),
    requested: u64,
) -> Result<(), LocationRefusal> {
    check_units(item, from, requested)?;
    let in_pool = |location: &Arc<str>, units| {
        let own = item.shelf_at(location).map(|shelf| shelf.is_pooled);
        if own.or(state.locations().is_pooled(location)) == Some(true) { units } else { 0 }
    };
    let arriving = |to: &Arc<str>| requested.saturating_sub(clamped(-spare_at(item, to)));
    let lost: u64 = in_pool(from, requested);
    match lost.saturating_sub(to.map_or(0, |to| in_pool(to, arriving(to)))) <= item.free() {
        true => Ok(()),
        false => {
            let (name, free) = (item.name(), item.free());
            Err(LocationRefusal::Claimed { item: item.id, name, requested, free })
        }
    }
}

/// The shelves from which sold units leave. Without a location they leave `main`, then the rest of
/// the pool, and its safety stocks last. If `main` alone gave them, it would have unbooked units
/// while the pool still offered the goods that have gone. No guess takes bound units, unless they
/// are the last ones at `main`.
///
/// The units that a later count has seen cannot have left. So such a shelf gives those that the
/// count has missed, and its present ones only if no other shelf has any. An empty shelf gives
/// none, because its goods have often gone to the branch that has sold them.
pub(crate) fn origins(item: &Item, at: &Spot, units: u64) -> Vec<(Arc<str>, u64)> {
    let only = (item.shelves.is_none() && units > 0).then_some(&*MAIN);
    if let Some(location) = at.location.as_ref().or(only) {
        return vec![(Arc::clone(location), units)];
    }
    let others = || item.stored_shelves().iter().filter(|shelf| shelf.location != *MAIN);
    let first = item.shelf_at(&MAIN).unwrap_or_else(|| Shelf::empty(&MAIN, true));
    let pool = || [&first].into_iter().chain(others().filter(|shelf| shelf.is_pooled));
    let turn = |turn: usize| {
        pool().filter(|shelf| shelf.units > 0).map(move |shelf| {
            let kept = if shelf.location == *MAIN { 0 } else { shelf.kept() };
            let turns = match withheld::missed_since(item, shelf, at) {
                Some(missed) => [missed, 0, clamped(shelf.spare())],
                None => [clamped(shelf.spare()) - kept, kept, 0],
            };
            (&shelf.location, turns[turn])
        })
    };
    let all = (0..3).flat_map(turn).chain([(&*MAIN, units)]);
    let (mut found, mut left) = (Vec::<(Arc<str>, u64)>::new(), units);
    for (location, most) in all.filter(|(_, most)| *most > 0) {
        let taken = most.min(left);
        match found.iter_mut().find(|(known, _)| known == location) {
            Some((_, sum)) => *sum += taken,
            None => found.push((Arc::clone(location), taken)),
        }
        left -= taken;
        if left == 0 {
            break;
        }
    }
    found
}

/// Takes sold units from their shelves.
fn depart(state: &mut State, item: &mut Item, rows: Rows<'_>, units: u64, reason: StockReason) {
    for (location, units) in origins(item, rows.at, units) {
        let at = &rows.at.at(Some(&location));
        move_sold(state, item, Rows { at, ..rows }, -i128::from(units), reason);
    }
}

/// Moves units that stay sold.
pub(super) fn move_sold(
    state: &mut State,
    item: &mut Item,
    rows: Rows<'_>,
    units: i128,
    reason: StockReason,
) {
    state.restate_source();
    rows.note_sold(state, item.id, units, reason);
    shift(state, item, rows, units);
}

/// Gives the counters what the pool has gained or lost, as for a count.
pub(super) fn settle_pool(state: &mut State, item: &mut Item) {
    let Some(shelves) = item.shelves.as_mut().filter(|all| all.gained != 0) else { return };
    let gained = std::mem::take(&mut Arc::make_mut(shelves).gained);
    let lost = clamped(-gained).min(item.pooled());
    item.gain(clamped(gained));
    withdraw_from_pool(state, item, lost.saturating_sub(item.unsold()));
    item.lose(lost);
}

/// Ends the change of an item. Returns the locations whose shelves it has changed.
pub(super) fn finish(state: &mut State, item: &mut Item) -> Vec<Arc<str>> {
    let Some(shelves) = &item.shelves else { return Vec::new() };
    let without = state.item(item.id).filter(|stored| stored.shelves.is_none());
    let committed = without.map_or(0, |stored| stored.committed() - stored.unbooked);
    let left = item.left_without_shipment();
    if left == 0 && committed == 0 && shelves.changed.is_empty() {
        return Vec::new();
    }
    // Neither movement belongs to the current fact.
    let source = state.set_source(Source::default());
    let rows = Rows { at: &Spot::default(), order: None };
    rows.note_sold(state, item.id, committed.into(), StockReason::Committed);
    depart_unshipped(state, item, rows);
    state.set_source(source);
    std::mem::take(&mut item.shelves_mut(state.index()).changed)
}

/// Takes the units from their shelves that have left the pool without a shipment.
pub(super) fn depart_unshipped(state: &mut State, item: &mut Item, rows: Rows<'_>) {
    if let left @ 1.. = item.left_without_shipment() {
        depart(state, item, rows, left, StockReason::Sold);
        item.shelves_mut(state.index()).gained += i128::from(left);
    }
}

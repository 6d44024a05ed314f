//! Says which shelves can give units. Changes nothing.

use std::sync::Arc;

use crate::{
    disk::level::{DATED_TRANSFERS, PLACED_LOSSES},
    model::{
        DAY_MS, Item, LocationRefusal, MAIN, Shelf, Spot, StockChange, StockReason,
        StockroomRefusal, clamped,
    },
    state::State,
};

/// Refuses a count or a loss that names no location, unless it can only mean `main`. A wrong guess
/// would let a branch promise goods that are gone. For a loss, today's shelves do not tell: the
/// report may be late, and a branch may have more than its books.
///
/// The difference of a correction needs no location, because a shop corrects the whole pool.
pub(crate) fn check_place(
    state: &State,
    item: &Item,
    change: StockChange,
    reason: StockReason,
    at: &Spot,
) -> Result<(), LocationRefusal> {
    if at.location.is_some() {
        return Ok(());
    }
    let StockChange::Delta(units) = change else { return item.check_only_at_main() };
    let is_of_one_shelf = reason == StockReason::Count || reason.is_loss() && units < 0;
    let has_several = item.shelves.is_some() && state.locations().are_several();
    if is_of_one_shelf && has_several && state.level() >= PLACED_LOSSES {
        return Err(LocationRefusal::Unplaced { item: item.id, name: item.name() });
    }
    Ok(())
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

/// Like [`check_units`] for unsold units, which go to another location or out of the books. No
/// customer may wait because of that.
pub(crate) fn check_removal(
    state: &State,
    item: &Item,
    from: &Arc<str>,
    to: Option<&Arc<str>>,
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

/// Refuses a transfer that has happened at an unknown time, if a count may have seen it. Say that
/// town has sold 2 lamps that its books lacked, and has then counted 0. If their transfer were
/// booked now, town's empty shelf would have 2.
pub(crate) fn check_past_transfer(
    state: &State,
    item: &Item,
    from: &Arc<str>,
    to: &Arc<str>,
    units: u64,
) -> Result<(), StockroomRefusal> {
    if state.level() < DATED_TRANSFERS {
        return Ok(());
    }
    let (now_ms, known) = (state.log_time_ms(), item.discrepancies.as_ref());
    let end = item.shelf_at(to).unwrap_or_else(|| Shelf::empty(to, true));
    let witness = known.and_then(|known| known.witness_of_transfer(from, &end, units, now_ms));
    // Any count of the last day may have seen it, because a till can report its sales only later.
    let counts = [from, to].into_iter().filter_map(|name| Some((name, item.counted_at(name)?)));
    let of_day = counts.filter(|(_, ms)| *ms > 0 && now_ms.saturating_sub(*ms) < DAY_MS);
    match witness.or(of_day.min_by_key(|(_, ms)| *ms)) {
        Some((location, counted_ms)) => Err(StockroomRefusal::TransferNeedsTime {
            name: item.name(),
            location: location.to_string(),
            counted_ms,
        }),
        None => Ok(()),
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
            let turns = match missed_since(item, shelf, at) {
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

/// The units that the counts of a shelf have missed since a movement. `None` without such a count,
/// or if the count is from a level that keeps no differences.
fn missed_since(item: &Item, shelf: &Shelf, at: &Spot) -> Option<u64> {
    let ms = at.happened_ms.filter(|ms| *ms < shelf.counted_ms)?;
    let missed = item.discrepancies.as_ref().map_or(0, |known| known.missed_since(shelf, ms));
    (missed > 0 || shelf.agreed.is_some()).then_some(missed)
}

//! Movements of an item that has [shelves](crate::model::Shelves).
//!
//! Its counters describe only the pool, so promises work as in a store with one place. A fact
//! changes shelves. When the item is stored, the pool gains or loses the sum of these changes, so a
//! transfer within the pool disturbs no order.

use std::sync::Arc;

use super::allocation::withdraw;
use crate::{
    model::{Item, LocationRefusal, MAIN, Shelf, Source, StockReason, clamped},
    state::State,
};

/// Units, each at its location. `None` is the location of the current fact.
pub(crate) type Parts = Vec<(Option<Arc<str>>, u64)>;

/// Whether the current fact moves the item by its shelves.
pub(crate) fn are_needed(state: &State, item: &Item) -> bool {
    item.shelves.is_some() || state.source().location.as_ref().is_some_and(|name| *name != *MAIN)
}

/// Changes the shelf at the location of the current fact.
pub(crate) fn change(state: &State, item: &mut Item, change: impl FnOnce(&mut Shelf)) {
    let (location, shelves) = (state.location(), item.shelves_mut(state.index()));
    let new = || Shelf::empty(location, state.locations().is_pooled(location) == Some(true));
    let mut shelf = shelves.get(location).cloned().unwrap_or_else(new);
    change(&mut shelf);
    shelves.put(shelf);
}

/// Adds units to that shelf. If its last count has seen them, corrects the count instead.
pub(crate) fn shift(state: &mut State, item: &mut Item, units: i128) {
    let seen = i64::try_from(units)
        .ok()
        .filter(|units| state.is_before_count(item) && item.has_room_for(units.unsigned_abs()));
    change(state, item, |shelf| shelf.units += if seen.is_some() { 0 } else { units });
    if let Some(units) = seen {
        item.add_to_history(-units);
        state.correct_count(item, -units);
    }
}

/// Refuses a promise for which that shelf lacks the units.
pub(crate) fn check_units(
    state: &State,
    item: &Item,
    requested: u64,
) -> Result<(), LocationRefusal> {
    let (location, on_hand) = (state.location(), clamped(item.units_at(state.location())));
    if requested <= on_hand {
        return Ok(());
    }
    let (name, location) = (item.name(), Arc::clone(location));
    Err(LocationRefusal::Lacks { item: item.id, name, location, requested, on_hand })
}

/// The same for unsold units, which go to another location or out of the books. No customer may
/// wait because of that.
pub(crate) fn check_removal(
    state: &State,
    item: &Item,
    (requested, to): (u64, Option<&Arc<str>>),
) -> Result<(), LocationRefusal> {
    check_units(state, item, requested)?;
    let in_pool = |location: &Arc<str>, units| {
        let own = item.shelf_at(location).map(|shelf| shelf.is_pooled);
        if own.or(state.locations().is_pooled(location)) == Some(true) { units } else { 0 }
    };
    let arriving = |to: &Arc<str>| requested.saturating_sub(clamped(-item.units_at(to)));
    let lost: u64 = in_pool(state.location(), requested);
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
/// while the pool still offered the goods that have gone.
pub(crate) fn origins(state: &State, item: &Item, units: u64) -> Vec<(Arc<str>, u64)> {
    if state.source().location.is_some() {
        return vec![(Arc::clone(state.location()), units)];
    }
    let others = || item.stored_shelves().iter().filter(|shelf| shelf.location != *MAIN);
    let offers = others().map(|shelf| (&shelf.location, shelf.pooled() - shelf.kept()));
    let kept = others().map(|shelf| (&shelf.location, shelf.kept()));
    let main = |units| [(&*MAIN, units)].into_iter();
    let all = main(clamped(item.units_at(&MAIN))).chain(offers).chain(kept).chain(main(units));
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
pub(crate) fn depart(state: &mut State, item: &mut Item, units: u64, reason: StockReason) {
    for (location, units) in origins(state, item, units) {
        state.at(Some(&location), |state| {
            state.note_sold_units(item.id, -i128::from(units), reason);
            shift(state, item, -i128::from(units));
        });
    }
}

/// Gives the counters what the pool has gained or lost, as for a count.
pub(crate) fn settle_pool(state: &mut State, item: &mut Item) {
    let Some(shelves) = item.shelves.as_mut().filter(|all| all.gained != 0) else { return };
    let gained = std::mem::take(&mut Arc::make_mut(shelves).gained);
    let lost = clamped(-gained).min(item.pooled());
    item.gain(clamped(gained));
    withdraw(state, item, lost.saturating_sub(item.unsold()));
    item.lose(lost);
}

/// Ends the change of an item. Returns the locations whose shelves it has changed.
pub(crate) fn finish(state: &mut State, item: &mut Item) -> Vec<Arc<str>> {
    let Some(shelves) = &item.shelves else { return Vec::new() };
    let without = state.item(item.id).filter(|stored| stored.shelves.is_none());
    let committed = without.map_or(0, |stored| stored.committed() - stored.unbooked);
    let left = item.left_without_shipment();
    if left == 0 && committed == 0 && shelves.changed.is_empty() {
        return Vec::new();
    }
    // Neither movement belongs to the current fact.
    let (source, order) = (state.set_source(Source::default()), state.set_current_order(None));
    state.note_sold_units(item.id, committed.into(), StockReason::Committed);
    if left > 0 {
        depart(state, item, left, StockReason::Sold);
    }
    state.set_source(source);
    state.set_current_order(order);
    let shelves = item.shelves_mut(state.index());
    shelves.gained += i128::from(left);
    std::mem::take(&mut shelves.changed)
}

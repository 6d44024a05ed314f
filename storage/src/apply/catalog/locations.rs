//! Commands that add, change and remove a location.
//!
//! A change can concern every item, and would stop all sales if one entry made it. So its entry
//! begins a *sweep* over the catalog, which the leader's ticks continue.

use std::sync::Arc;

use crate::{
    apply::stock::item_change::update_item,
    model::{ChangeKind, Event, Location, LocationRefusal, MAIN, Outcome, Rejection, Shelf},
    state::State,
};

/// The items and shelves that one entry reads, and the items that it changes: about a millisecond.
const READ_PER_ENTRY: usize = 4096;
const CHANGED_PER_ENTRY: usize = 128;

pub(crate) fn set(
    state: &mut State,
    name: &str,
    location: Option<&Location>,
) -> Result<Outcome, Rejection> {
    match location {
        Some(_) if name != &**MAIN && !state.stock_policy().commits => {
            return Err(LocationRefusal::NeedsShipments.into());
        }
        Some(location) => state.cluster.locations_mut().put(name, location)?,
        None => {
            check_unused(state, name)?;
            state.cluster.locations_mut().remove(name);
        }
    }
    state.push_change(ChangeKind::Policy, 0, Event::Edited);
    sweep(state);
    Ok(Outcome::PolicySet)
}

fn check_unused(state: &State, name: &str) -> Result<(), LocationRefusal> {
    let (location, tokens) = (Arc::clone(state.locations().find(name)?), state.tokens().list());
    if location == *MAIN {
        return Err(LocationRefusal::Main);
    }
    if let items @ 1.. = state.catalog.stocked().items_at(name) {
        return Err(LocationRefusal::HoldsGoods { location, items });
    }
    match tokens.iter().find(|token| token.location.as_deref() == Some(name)) {
        Some(token) => Err(LocationRefusal::OfToken { location, token: token.name.clone() }),
        None => Ok(()),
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
        changed.extend((!shelves.is_empty()).then(|| (Arc::clone(item), shelves)));
    }
    state.cluster.locations_mut().set_sweep_from(next);
    for (item, shelves) in changed {
        let mut item = Arc::unwrap_or_clone(item);
        shelves.into_iter().for_each(|shelf| item.shelves_mut(state.index()).put(shelf));
        update_item(state, item, Event::StockChanged);
    }
}

//! Commands that add, change and remove a location.
//!
//! A change can concern every item, and would stop all sales if one entry made it. So its entry
//! begins a *sweep* over the catalog, which the leader's ticks continue.

use std::sync::Arc;

use crate::{
    apply::stock,
    model::{
        ChangeKind, Event, Location, LocationRefusal, MAIN, Outcome, Rejection, StockroomRefusal,
    },
    state::State,
};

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
            if let Some(reference) = state.paper_open_at(name).map(str::to_owned) {
                return Err(
                    StockroomRefusal::OpenAt { location: name.to_owned(), reference }.into()
                );
            }
            state.cluster.locations_mut().remove(name);
        }
    }
    state.push_change(ChangeKind::Policy, 0, Event::Edited);
    stock::sweep(state);
    Ok(Outcome::PolicySet)
}

fn check_unused(state: &State, name: &str) -> Result<(), LocationRefusal> {
    let (location, tokens) = (Arc::clone(state.locations().find(name)?), state.tokens().list());
    if location == *MAIN {
        return Err(LocationRefusal::Main);
    }
    let (held, orders) = (state.holds.held(), state.orders.amendments().range(..));
    let reservations = held.filter(|row| row.pickup_location() == Some(&location)).count() as u64;
    let orders = orders.filter(|row| row.open_at() == Some(&location)).count() as u64;
    if reservations + orders > 0 {
        return Err(LocationRefusal::HasPromises { location, reservations, orders });
    }
    if let items @ 1.. = state.catalog.stocked().items_at(name) {
        return Err(LocationRefusal::HoldsGoods { location, items });
    }
    match tokens.iter().find(|token| token.location.as_deref() == Some(name)) {
        Some(token) => Err(LocationRefusal::OfToken { location, token: token.name.clone() }),
        None => Ok(()),
    }
}

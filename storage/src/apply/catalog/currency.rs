//! Changes of the store's currency.

use crate::{
    model::{ChangeKind, Currency, Event, Outcome, Rejection, WrongState},
    state::State,
};

pub(crate) fn set(state: &mut State, currency: Option<Currency>) -> Result<Outcome, Rejection> {
    check_decimals(state, currency)?;
    state.cluster.set_currency(currency);
    state.push_change(ChangeKind::Policy, 0, Event::Edited);
    Ok(Outcome::PolicySet)
}

/// Refuses other decimals while the catalog has items. Unlike orders and reservations, an item has
/// no currency of its own, so its price would get a new meaning.
///
/// Below feature level 8 every currency has two decimals, so no entry of those levels is refused.
pub(crate) fn check_decimals(state: &State, wanted: Option<Currency>) -> Result<(), Rejection> {
    let current = Currency::decimals_of(state.policy().currency);
    let wanted = Currency::decimals_of(wanted);
    match current == wanted || state.catalog.items().is_empty() {
        true => Ok(()),
        false => Err(WrongState::DecimalsInUse { current, wanted }.into()),
    }
}

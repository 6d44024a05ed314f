//! Gives an item its further codes. No two items share one, because a scan must mean one item.

use std::sync::Arc;

use crate::{
    model::{CODES_MAX, Item, ItemCodes, NewCodes, Rejection, StockroomRefusal, code_key},
    state::State,
};

/// Changes the copy of an item.
pub(super) fn set(state: &State, item: &mut Item, new: &NewCodes) -> Result<(), Rejection> {
    match (change(state, item, new).into_iter().next(), new) {
        (None, _) | (_, NewCodes::Offered(_)) => Ok(()),
        (Some(why), _) => Err(why.into()),
    }
}

/// Gives it those that it can have, and returns the reasons against the others.
pub(crate) fn change(state: &State, item: &mut Item, new: &NewCodes) -> Vec<StockroomRefusal> {
    let kept = if matches!(new, NewCodes::Only(_)) { &[] } else { item.further_codes() };
    let (mut codes, mut refusals) = (kept.to_vec(), Vec::new());
    for code in new.texts() {
        let key = code_key(code);
        if codes.iter().any(|own| code_key(own) == key) {
            continue;
        }
        // An item keeps a code that another one has taken as its SKU since.
        let owner = state.code_owner(code).or_else(|| state.item_with_code(code));
        match owner.filter(|owner| owner.id != item.id) {
            Some(other) => refusals.push(StockroomRefusal::CodeTaken {
                code: code.clone(),
                item: other.id,
                name: other.name(),
            }),
            None if codes.len() >= CODES_MAX => {
                refusals.push(StockroomRefusal::TooManyCodes(code.clone()));
            }
            None => codes.push(Arc::from(code.as_str())),
        }
    }
    ItemCodes::set(&mut item.codes, codes);
    refusals
}

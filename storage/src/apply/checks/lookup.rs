//! Finds the item that a command names, and checks its precondition.

use std::sync::Arc;

use crate::{
    model::{Item, ItemId, Precondition, Rejection},
    state::State,
};

/// The item with this number, or a rejection.
pub(crate) fn existing(state: &State, id: ItemId) -> Result<Arc<Item>, Rejection> {
    let item = state.item(id).cloned();
    item.ok_or(Rejection::UnknownItem { line: 0, item: id })
}

/// The number of the item that was found by a SKU, or a rejection.
pub(crate) fn with_sku(found: Option<&Arc<Item>>, sku: &str) -> Result<ItemId, Rejection> {
    let id = found.map(|item| item.id);
    id.ok_or_else(|| Rejection::UnknownSku { line: 0, sku: sku.into() })
}

pub(crate) fn check(precondition: Precondition, item: Option<&Item>) -> Result<(), Rejection> {
    let current = item.map(|item| item.version);
    let holds = match precondition {
        Precondition::None => true,
        Precondition::Version(version) => current == Some(version),
        Precondition::Exists => current.is_some(),
        Precondition::Absent => current.is_none(),
    };
    match holds {
        true => Ok(()),
        false => Err(Rejection::VersionMismatch { current }),
    }
}

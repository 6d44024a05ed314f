//! What all changes of an item share: its precondition, its version, and its row in the feed.

use std::sync::Arc;

use super::{Effects, allocation::serve_waiting};
use crate::{
    model::{ChangeKind, Event, Item, ItemId, LogIndex, Precondition, Rejection},
    state::State,
};

/// The item with this number, or a rejection.
pub(super) fn existing(state: &State, id: ItemId) -> Result<Arc<Item>, Rejection> {
    let item = state.items.get(&id).cloned();
    item.ok_or(Rejection::UnknownItem { line: 0, item: id })
}

pub(super) fn check(precondition: Precondition, item: Option<&Item>) -> Result<(), Rejection> {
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

/// Changes the unit counters of an existing item. This is the most frequent change, because every
/// sale makes it, so the item is changed in place unless a reader still holds it.
pub(super) fn update_counts(
    state: &mut State,
    index: LogIndex,
    (id, event): (ItemId, Event),
    effects: &mut Effects,
    change: impl FnOnce(&mut Item),
) {
    effects.items.push((index, id));
    state.push_change(index, ChangeKind::Item, id, event);
    let now_ms = state.log_time_ms;
    state.update_item_counts(id, |item| {
        change(item);
        debug_assert!(item.is_consistent(), "{item:?}");
        item.version = index;
        item.updated_ms = now_ms;
    });
}

/// Stores a new version of an item. Orders that wait for it get the units that it has gained.
pub(super) fn update_item(
    state: &mut State,
    index: LogIndex,
    (mut item, event): (Item, Event),
    effects: &mut Effects,
) -> Arc<Item> {
    serve_waiting(state, index, &mut item, effects);
    debug_assert!(item.is_consistent(), "{item:?}");
    item.version = index;
    item.updated_ms = state.log_time_ms;
    effects.items.push((index, item.id));
    state.push_change(index, ChangeKind::Item, item.id, event);
    let item = Arc::new(item);
    state.put_item(item.clone());
    item
}

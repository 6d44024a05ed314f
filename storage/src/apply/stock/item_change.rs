//! What all changes of an item share: its queue, its version, and its row in the feed.

use std::sync::Arc;

use super::{allocation::serve_pool, bound, hold_allocation, shelves, withheld};
use crate::{
    disk::level::SPLIT_HASHES,
    model::{ChangeKind, Event, Item, ItemId, Queue},
    state::State,
};

/// Changes the unit counters of an existing item. This is the most frequent change, because every
/// sale makes it, so the item is changed in place unless a reader still holds it.
pub(super) fn update_counts(
    state: &mut State,
    id: ItemId,
    event: Event,
    change: impl FnOnce(&mut Item),
) {
    state.push_change(ChangeKind::Item, id, event);
    let (index, now_ms) = (state.index(), state.log_time_ms());
    let splits_hash = state.level() >= SPLIT_HASHES;
    let mut has_left = false;
    state.catalog.update_counts(id, |item| {
        change(item);
        has_left = item.left_without_shipment() > 0;
        debug_assert!(has_left || item.is_consistent(), "{item:?}");
        item.version = index;
        item.updated_ms = now_ms;
        item.has_split_hash = splits_hash;
    });
    if has_left {
        update_copy(state, id, event, |_, _| ());
    }
}

/// Stores a changed copy of an existing item.
#[inline(never)]
pub(crate) fn update_copy<R>(
    state: &mut State,
    id: ItemId,
    event: Event,
    change: impl FnOnce(&mut State, &mut Item) -> R,
) -> R {
    let mut item = Item::clone(state.item(id).expect("the caller has found it"));
    let result = change(state, &mut item);
    update_item(state, item, event);
    result
}

/// Stores a new version of an item. Orders that wait for it get the units that it has gained.
pub(crate) fn update_item(state: &mut State, item: Item, event: Event) -> Arc<Item> {
    update_renamed_item(state, item, event, None)
}

/// The same for an item that may have lost a SKU.
pub(crate) fn update_renamed_item(
    state: &mut State,
    mut item: Item,
    event: Event,
    former_sku: Option<&str>,
) -> Arc<Item> {
    bound::settle(state, &mut item);
    shelves::settle_pool(state, &mut item);
    serve_pool(state, &mut item);
    let locations = shelves::finish(state, &mut item);
    item.limit_unbooked(item.owed - item.waiting);
    withheld::finish(state, &mut item);
    hold_allocation::mark(state, &item, Queue::pool(item.id));
    debug_assert!(item.is_consistent(), "{item:?}");
    item.version = state.index();
    item.updated_ms = state.log_time_ms();
    if locations.is_empty() {
        state.push_item_change(item.id, event, former_sku);
    }
    for location in &locations {
        state.label_changes(Some(location), |state| {
            state.push_item_change(item.id, event, former_sku)
        });
    }
    let item = Arc::new(item);
    state.catalog.update(&item, state.policy().price_history);
    item
}

//! The working copy of an item, and the steps that store it: its queues get or lose units, it gets
//! a new version, and the feed gets a row.

use std::sync::Arc;

use super::hold_allocation;
use crate::{
    disk::level::SPLIT_HASHES,
    model::{ChangeKind, Event, Item, ItemId, Queue},
    state::State,
};

/// A copy of one item, and the state that has its orders, reservations and ledger.
///
/// The other files of this module add the verbs. Until [`update_item`] stores the copy, the state
/// has the item as it was before.
pub(crate) struct Books<'a> {
    pub(crate) state: &'a mut State,
    pub(crate) item: &'a mut Item,
}

impl<'a> Books<'a> {
    pub(crate) fn new(state: &'a mut State, item: &'a mut Item) -> Self {
        Self { state, item }
    }

    /// Makes the counters agree with the shelves. Returns the locations whose shelves have changed.
    fn settle(&mut self) -> Vec<Arc<str>> {
        self.settle_bound();
        self.settle_pool();
        self.serve_pool();
        let locations = self.settle_shelves();
        self.item.limit_unbooked(self.item.owed - self.item.waiting);
        self.settle_withheld();
        hold_allocation::mark(self.state, self.item, Queue::pool(self.item.id));
        locations
    }
}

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
        update_copy(state, id, event, |_| ());
    }
}

/// Stores a changed copy of an existing item.
#[inline(never)]
pub(crate) fn update_copy<R>(
    state: &mut State,
    id: ItemId,
    event: Event,
    change: impl FnOnce(&mut Books<'_>) -> R,
) -> R {
    let mut item = Item::clone(state.item(id).expect("the caller has found it"));
    let result = change(&mut Books::new(state, &mut item));
    update_item(state, item, event);
    result
}

/// Stores a new version of an item. Waiting orders get the units that the item has gained.
pub(crate) fn update_item(state: &mut State, item: Item, event: Event) -> Arc<Item> {
    update_renamed_item(state, item, event, None)
}

/// Like [`update_item`], for an item that may have lost a SKU.
pub(crate) fn update_renamed_item(
    state: &mut State,
    mut item: Item,
    event: Event,
    former_sku: Option<&str>,
) -> Arc<Item> {
    let locations = Books::new(state, &mut item).settle();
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

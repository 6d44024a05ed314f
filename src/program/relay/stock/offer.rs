//! What a receiver in the stock mode is told about an item.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::api::{ItemDetails, ItemLocation};

/// How a receiver finds an item. A SKU can move to another item, so it comes without a number.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Key {
    Sku(Arc<str>),
    Id(u64),
}

impl Key {
    pub(super) fn of(item: &ItemDetails) -> Self {
        item.sku.as_deref().map_or(Self::Id(item.id), |sku| Self::Sku(sku.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Offer {
    available: u64,
    pub(super) orderable: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deleted: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) locations: Option<Arc<[ItemLocation]>>,
}

impl Offer {
    /// The offer for a key that no item has any more.
    pub(super) const DELETED: Self =
        Self { available: 0, orderable: false, deleted: true, locations: None };

    pub(super) fn of(item: &ItemDetails, with_locations: bool) -> Self {
        let is_active = item.active != Some(false);
        let needs_no_units =
            item.track_stock == Some(false) || item.backordered < item.backorder_limit;
        Self {
            available: if is_active { item.available } else { 0 },
            orderable: is_active && (item.available > 0 || needs_no_units),
            deleted: false,
            locations: with_locations.then(|| locations(item)),
        }
    }
}

/// The store lists no locations if all units are at `main`. A receiver gets one form for all items.
fn locations(item: &ItemDetails) -> Arc<[ItemLocation]> {
    let mut all = item.locations.clone();
    if all.is_empty() {
        let mut main = ItemLocation::default();
        (main.location, main.pooled, main.on_hand) = ("main".to_owned(), true, item.stock);
        main.available = Some(item.available);
        all.push(main);
    }
    if item.active == Some(false) {
        all.iter_mut().for_each(|one| one.available = Some(0));
    }
    all.into()
}

/// An element of `items` in a message.
#[derive(Serialize)]
pub(super) struct Line {
    #[serde(flatten)]
    pub(super) key: Key,
    #[serde(flatten)]
    pub(super) offer: Offer,
}

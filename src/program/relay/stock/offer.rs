//! What a receiver in the stock mode is told about an item.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    api::{ItemDetails, ItemLocation},
    config::relay::StockTerms,
};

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
    /// The log index of the item's last change; 0 for a key that no item has.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub(super) index: u64,
}

fn is_zero(index: &u64) -> bool {
    *index == 0
}

impl Offer {
    /// The offer for a key that no item has any more.
    pub(super) const DELETED: Self =
        Self { available: 0, orderable: false, deleted: true, locations: None, index: 0 };

    pub(super) fn of(item: &ItemDetails, terms: StockTerms) -> Self {
        let is_active = item.active != Some(false);
        let offered =
            |units: u64| if is_active { units.saturating_sub(terms.keep_back) } else { 0 };
        let needs_no_units =
            item.track_stock == Some(false) || item.backordered < item.backorder_limit;
        Self {
            available: offered(item.available),
            orderable: is_active && (offered(item.available) > 0 || needs_no_units),
            deleted: false,
            locations: terms.locations.then(|| locations(item, offered)),
            index: item.version,
        }
    }

    pub(super) fn with_index(&self, index: u64) -> Self {
        Self { index, ..self.clone() }
    }

    /// Whether the two are equal but for their indexes.
    pub(super) fn has_stock_of(&self, other: &Self) -> bool {
        (self.available, self.orderable, self.deleted, &self.locations)
            == (other.available, other.orderable, other.deleted, &other.locations)
    }
}

/// The store lists no locations if all units are at `main`. A receiver gets one form for all items.
fn locations(item: &ItemDetails, offered: impl Fn(u64) -> u64) -> Arc<[ItemLocation]> {
    let mut all = item.locations.clone();
    if all.is_empty() {
        let mut main = ItemLocation::default();
        (main.location, main.pooled, main.on_hand) = ("main".to_owned(), true, item.stock);
        main.available = Some(item.available);
        all.push(main);
    }
    all.iter_mut().for_each(|one| one.available = one.available.map(&offered));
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

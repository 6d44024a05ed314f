//! What a receiver in the stock mode is told about an item.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::api::ItemDetails;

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

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Offer {
    available: u64,
    pub(super) orderable: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deleted: bool,
}

impl Offer {
    /// The offer for a key that no item has any more.
    pub(super) const DELETED: Self = Self { available: 0, orderable: false, deleted: true };

    pub(super) fn of(item: &ItemDetails) -> Self {
        let is_active = item.active != Some(false);
        let needs_no_units =
            item.track_stock == Some(false) || item.backordered < item.backorder_limit;
        Self {
            available: if is_active { item.available } else { 0 },
            orderable: is_active && (item.available > 0 || needs_no_units),
            deleted: false,
        }
    }
}

/// An element of `items` in a message.
#[derive(Serialize)]
pub(super) struct Line {
    #[serde(flatten)]
    pub(super) key: Key,
    #[serde(flatten)]
    pub(super) offer: Offer,
}

//! What a receiver in the stock mode is told about an item.

use std::sync::Arc;

use pygmy_storage::model::barcode::usual_forms;
use serde::{Deserialize, Serialize};

use crate::{
    api::{ItemDetails, ItemLocation},
    config::relay::StockTerms,
};

/// How a receiver finds an item. A text can move to another item, so it comes without a number.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Key {
    /// Any text by which a channel can sell it.
    Sku(Arc<str>),
    Id(u64),
}

impl Key {
    /// The keys of an item, each once. A text that another item has, too, belongs to the item that
    /// it sells, and has no further forms, because those may sell either item.
    pub(super) fn all_of(item: &ItemDetails) -> Vec<Self> {
        let mut keys = Vec::from_iter(item.sku.is_none().then_some(Self::Id(item.id)));
        for text in item.sku.iter().chain(&item.codes).chain(&item.former_skus) {
            let shared = item.shared_codes.iter().find(|shared| shared.code == *text);
            if shared.is_none_or(|shared| shared.means == item.id) {
                keys.push(Self::Sku(text.as_str().into()));
            }
            if shared.is_none() {
                keys.extend(usual_forms(text).into_iter().map(|form| Self::Sku(form.into())));
            }
        }
        keys.sort();
        keys.dedup();
        keys.shrink_to_fit();
        keys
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn shared_text_is_a_key_of_one_item() {
        let mut item = ItemDetails::default();
        (item.id, item.codes) = (1, vec!["2040".into(), "036000291452".into()]);
        let shared = json!([
            { "code": "2040", "with": 2, "means": 2 },
            { "code": "036000291452", "with": 3, "means": 1 },
        ]);
        item.shared_codes = serde_json::from_value(shared).unwrap();
        assert_eq!(Key::all_of(&item), [Key::Sku("036000291452".into()), Key::Id(1)]);
    }
}

//! The products of a file whose variations have rows of their own, and leave texts empty there.

use std::{
    collections::HashMap,
    hash::{BuildHasher, RandomState},
};

use pygmy_client::api::{TITLE_BYTES_MAX, TOPIC_BYTES_MAX};

/// The memory for products. It holds about 80,000 usual ones.
const BYTES_MAX: usize = 20 << 20;
/// An upper bound for an entry, with the spare capacity of the map and without title and topic.
const ENTRY_BYTES: usize = 192 + PRICE_BYTES_MAX;
const PRICE_BYTES_MAX: usize = 32;

/// What a variation takes from its product.
#[derive(Debug)]
pub(super) struct Product {
    pub(super) title: Box<str>,
    pub(super) topic: Box<str>,
    /// Whether it is for sale, if the file says it.
    pub(super) is_active: Option<bool>,
    /// As it is written, if its variations lack one.
    pub(super) price: Box<str>,
    pub(super) has_variations: bool,
}

impl Product {
    pub(super) fn set_price(&mut self, text: &str) {
        self.price = if text.len() <= PRICE_BYTES_MAX { text } else { "too long" }.into();
    }
}

/// The last product of a file whose variations do not name theirs.
#[derive(Debug)]
pub(super) struct Preceding {
    pub(super) title: String,
    pub(super) topic: String,
    pub(super) price: String,
    pub(super) is_active: Option<bool>,
    pub(super) is_tracked: Option<bool>,
    pub(super) is_physical: Option<bool>,
    /// Whether its variations sell from its own stock.
    pub(super) has_one_stock: bool,
}

/// The products by the hashes of their keys, which can be as long as a row.
#[derive(Debug, Default)]
pub(crate) struct Products {
    by_key: HashMap<u64, Product>,
    hasher: RandomState,
    bytes: usize,
    pub(super) preceding: Option<Preceding>,
}

impl Products {
    /// Call before the first row is read, and after a row that may have been a product.
    pub(crate) fn forget_preceding(&mut self) {
        self.preceding = None;
    }

    /// Keeps the first product with a key. At the limit all others are evicted: in an export, the
    /// variations of a product are next to it.
    pub(super) fn insert(&mut self, key: &str, title: &str, topic: &str, is_active: Option<bool>) {
        let hash = self.hasher.hash_one(key);
        if key.is_empty() || self.by_key.contains_key(&hash) {
            return;
        }
        // A text that is cut is still too long.
        let cut = |text: &str, max: usize| text.chars().take(max + 1).collect::<Box<str>>();
        let (title, topic) = (cut(title, TITLE_BYTES_MAX), cut(topic, TOPIC_BYTES_MAX));
        let bytes = ENTRY_BYTES + title.len() + topic.len();
        if self.bytes + bytes > BYTES_MAX {
            self.by_key.clear();
            self.bytes = 0;
        }
        self.bytes += bytes;
        let product = Product { title, topic, is_active, price: "".into(), has_variations: false };
        self.by_key.insert(hash, product);
    }

    pub(super) fn get_mut(&mut self, key: &str) -> Option<&mut Product> {
        self.by_key.get_mut(&self.hasher.hash_one(key))
    }

    pub(super) fn get(&self, key: &str) -> Option<&Product> {
        self.by_key.get(&self.hasher.hash_one(key))
    }
}

/// Whether an item is for sale, of which two cells may say it.
pub(super) fn both(one: Option<bool>, other: Option<bool>) -> Option<bool> {
    one.into_iter().chain(other).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_product_survives_limit() {
        let (mut products, title) = (Products::default(), "t".repeat(TITLE_BYTES_MAX));
        for key in (0..2 * BYTES_MAX / TITLE_BYTES_MAX).map(|key| key.to_string()) {
            products.insert(&key, &title, "topic", None);
            assert!(products.get(&key).is_some(), "{key}");
        }
        assert!(products.by_key.len() < BYTES_MAX / TITLE_BYTES_MAX);
    }
}

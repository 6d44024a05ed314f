//! Fits the [inferred](pygmy_table::Inferred) values of a row to the item that the store has.
//!
//! Another map or an earlier version may have read the same file with other keys and titles. The
//! import must then neither create those items again nor rename them.

use std::{
    collections::HashSet,
    hash::{BuildHasher, Hash, RandomState},
    mem,
};

use pygmy_storage::{model::ItemId, query::View};
use pygmy_table::ItemValues;

/// From here on, an item does not have the number of another shop's product by chance. The numbers
/// of a marketplace have twelve digits.
pub(super) const DISTINCT_NUMBER_MIN: ItemId = 100_000_000_000;
/// The most hashes that are compared, two for a listing. They fill a set of 9 MiB.
const SKUS_MAX: usize = 900_000;

/// Finds the items for the rows of one file.
#[derive(Default)]
pub(super) struct ExistingItems {
    hasher: RandomState,
    /// The hashes of the SKUs so far, alone and with their titles. Listings can share a SKU.
    skus: HashSet<u64>,
    /// The listings that stay without a SKU, because another item has their label.
    without_sku: u64,
}

impl ExistingItems {
    pub(super) fn fit(&mut self, view: &View, mut row: ItemValues) -> ItemValues {
        let inferred = mem::take(&mut row.inferred);
        let with_sku = |sku: &Option<String>| view.item_with_sku(sku.as_deref()?);
        let (numbered, owner) = (row.id.and_then(|id| view.item(id)), with_sku(&row.sku));
        if inferred.id {
            let is_first = self.is_first(row.sku.as_deref());
            let is_first_with_title = self.is_first((&row.sku, &row.title));
            let has_sku = numbered.is_some_and(|item| item.sku.is_some());
            // Listings can share a label, so the item of another one is meant only by a relisting.
            let same = owner.filter(|item| {
                item.id < DISTINCT_NUMBER_MIN
                    || is_first_with_title && row.title.as_deref() == Some(&item.title)
            });
            if let (None, Some(owner)) = (numbered, same) {
                // Rows without a number must agree, so a second listing cannot replace the first.
                row.id = (owner.id >= DISTINCT_NUMBER_MIN).then_some(owner.id);
            } else if inferred.sku && (has_sku || owner.is_some() || !is_first) {
                row.sku = None;
                self.without_sku += u64::from(!has_sku);
            }
        }
        // In a table without keys, the title is the SKU.
        let is_by_title = row.id.is_none() && row.sku == row.title;
        if is_by_title && owner.is_none() && with_sku(&inferred.written_title).is_some() {
            row.sku.clone_from(&inferred.written_title);
            row.title.clone_from(&inferred.written_title);
        }
        if let Some(item) = row.id.map_or_else(|| with_sku(&row.sku), |id| view.item(id)) {
            row.title = inferred.written_title.filter(|it| **it == *item.title).or(row.title);
            row.topic = inferred.written_topic.filter(|it| **it == *item.topic).or(row.topic);
            if inferred.title {
                row.title = Some(item.title.to_string());
            }
        }
        row
    }

    pub(super) fn note(&self) -> Option<String> {
        (self.without_sku > 0).then(|| {
            format!(
                "Listings whose label is the SKU of another item: {}. Each is an item without a \
                 SKU, and has a stock of its own.",
                self.without_sku
            )
        })
    }

    fn is_first(&mut self, key: impl Hash) -> bool {
        let hash = self.hasher.hash_one(key);
        if self.skus.len() < SKUS_MAX { self.skus.insert(hash) } else { !self.skus.contains(&hash) }
    }
}

//! Rows of one file that are for the same item.

use std::{
    collections::HashSet,
    hash::{BuildHasher, RandomState},
};

use pygmy_client::api::IMPORT_REPEATED_MAX;
use pygmy_storage::command::PutItemsRow;

/// The most items that are compared. Their hashes take about 20 MB.
const ITEMS_MAX: usize = 1_000_000;

/// Counts rows for an item that an earlier row is for, too.
#[derive(Default)]
pub(super) struct Repeats {
    hasher: RandomState,
    seen: HashSet<u64>,
    pub(super) count: u64,
    /// The first repeated numbers and SKUs.
    pub(super) first: Vec<String>,
}

impl Repeats {
    pub(super) fn note(&mut self, row: &PutItemsRow) {
        let number = (!row.by_sku).then_some(row.id);
        let sku = row.sku.as_deref().filter(|_| row.by_sku);
        let hash = self.hasher.hash_one((number, sku));
        let is_new = match self.seen.len() < ITEMS_MAX {
            true => self.seen.insert(hash),
            false => !self.seen.contains(&hash),
        };
        if is_new {
            return;
        }
        self.count += 1;
        let name = sku.map_or_else(|| row.id.to_string(), str::to_owned);
        if self.first.len() < IMPORT_REPEATED_MAX && !self.first.contains(&name) {
            self.first.push(name);
        }
    }
}

//! How many items lie at each location, so that removing one needs no scan of the catalog.

use std::sync::Arc;

use crate::model::{Item, Shelf};

/// Derived: the number of stored shelves with units, by location.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Stocked(imbl::OrdMap<Arc<str>, u64>);

impl Stocked {
    pub(crate) fn items_at(&self, location: &str) -> u64 {
        self.0.get(location).copied().unwrap_or(0)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Follows the change of an item.
    pub(super) fn update(&mut self, before: Option<&Item>, after: Option<&Item>) {
        let [before, after] = [before, after].map(|it| it.map_or(&[][..], Item::stored_shelves));
        // Most changes leave the same shelves stocked.
        let is_same = |(old, new): &(&Shelf, &Shelf)| {
            Arc::ptr_eq(&old.location, &new.location) && (old.units == 0) == (new.units == 0)
        };
        let same = before.iter().zip(after).take_while(is_same).count();
        for shelf in after[same..].iter().filter(|shelf| shelf.units != 0) {
            *self.0.entry(Arc::clone(&shelf.location)).or_default() += 1;
        }
        for Shelf { location, .. } in before[same..].iter().filter(|shelf| shelf.units != 0) {
            match self.0.get_mut(location).filter(|items| **items > 1) {
                Some(items) => *items -= 1,
                None => drop(self.0.remove(location)),
            }
        }
    }
}

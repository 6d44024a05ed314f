//! An item by location, whether it has a record of its shelves or lies only at `main`.

use std::sync::Arc;

use super::{Item, LocationRefusal, LogIndex, MAIN, Shelf, Shelves, Spot, describe_item};

impl Item {
    /// Its shelf at a location, if it has one.
    pub fn shelf_at(&self, location: &str) -> Option<Shelf> {
        match &self.shelves {
            Some(shelves) => shelves.get(location).cloned(),
            None => (location == &**MAIN).then(|| Shelf {
                units: i128::from(self.on_hand()) - i128::from(self.unbooked),
                counted_ms: self.counted_ms.unwrap_or(0),
                ..Shelf::empty(&MAIN, true)
            }),
        }
    }

    /// The shelves that are in use: that of `main`, and then the others by name.
    pub fn used_shelves(&self) -> impl Iterator<Item = Shelf> {
        let further = self.stored_shelves().iter().filter(|shelf| shelf.location != *MAIN);
        self.shelf_at(&MAIN).into_iter().chain(further.cloned()).filter(Shelf::is_in_use)
    }

    pub fn stored_shelves(&self) -> &[Shelf] {
        self.shelves.as_ref().map_or(&[], |shelves| shelves.all())
    }

    /// The units at a location according to the books; negative if they are unbooked.
    pub fn units_at(&self, location: &str) -> i128 {
        self.shelf_at(location).map_or(0, |shelf| shelf.units)
    }

    /// The time of its last count at a location.
    pub fn counted_at(&self, location: &str) -> Option<u64> {
        self.shelf_at(location).map(|shelf| shelf.counted_ms)
    }

    /// Whether the last count of a shelf has seen what has moved there at a time.
    pub(crate) fn is_counted_since(&self, at: &Spot) -> bool {
        at.happened_ms.is_some_and(|ms| Some(ms) < self.counted_at(at.shelf()))
    }

    /// Whether a movement needs the record of its shelves.
    pub(crate) fn needs_shelves(&self, at: &Spot) -> bool {
        self.shelves.is_some() || at.location.as_ref().is_some_and(|name| *name != *MAIN)
    }

    /// Refuses a number for the whole item unless it can only mean `main`.
    pub fn check_only_at_main(&self) -> Result<(), LocationRefusal> {
        match self.stored_shelves().iter().all(|one| one.units == 0 || one.location == *MAIN) {
            true => Ok(()),
            false => Err(LocationRefusal::Unnamed { item: self.id, name: self.name() }),
        }
    }

    pub(crate) fn name(&self) -> String {
        describe_item(self.id, self.sku.as_deref())
    }

    /// Whether the ledger has each movement of its shelves in the entry with this index.
    pub(crate) fn had_shelves_at(&self, index: LogIndex) -> bool {
        self.shelves.as_ref().is_some_and(|shelves| shelves.since <= index)
    }

    /// Its shelves, which begin with the current entry if it has none yet. That must precede the
    /// entry's other changes of this item.
    pub(crate) fn shelves_mut(&mut self, index: LogIndex) -> &mut Shelves {
        let shelves = self.shelves.take().unwrap_or_else(|| {
            let main = self.shelf_at(&MAIN).filter(|one| one.is_in_use() || one.counted_ms > 0);
            self.owed -= std::mem::take(&mut self.unbooked);
            self.counted_ms = None;
            Arc::new((Vec::from_iter(main), index).into())
        });
        Arc::make_mut(self.shelves.insert(shelves))
    }
}

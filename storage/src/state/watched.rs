//! The few items that need a clerk, so that pages and monitors can ask for them every few seconds.

use crate::model::{Item, ItemId, MAIN};

/// A reason for a clerk to look at an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Watch {
    /// It is at or below its reorder point.
    Reorder,
    /// One of its shelves is below zero, or it has withheld units.
    Doubt,
}

impl Watch {
    pub fn has(self, item: &Item) -> bool {
        match self {
            Self::Reorder => item.reorder_point.is_some() && item.needs_reorder(),
            Self::Doubt => item.below_zero() > 0 || item.withheld() > 0,
        }
    }
}

/// What [`Watched`] knows of one item.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Marks {
    /// For each [`Watch`].
    watches: [bool; 2],
    /// Whether it is tracked, has no shelves, and has units in the books.
    lies_at_main: bool,
}

impl Marks {
    #[inline]
    pub(super) fn of(item: &Item) -> Self {
        let has_units = item.shelves.is_none() && item.on_hand() != item.unbooked;
        debug_assert!(item.shelves.is_some() || has_units == (item.units_at(&MAIN) != 0));
        let watches = [Watch::Reorder, Watch::Doubt].map(|watch| watch.has(item));
        Self { watches, lies_at_main: has_units && !item.is_untracked }
    }
}

/// Derived from the items.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Watched {
    items: [imbl::OrdSet<ItemId>; 2],
    lying_at_main: u64,
}

impl Watched {
    pub(crate) fn items(&self, watch: Watch) -> &imbl::OrdSet<ItemId> {
        &self.items[watch as usize]
    }

    /// The number of tracked items without shelves that have units.
    pub(crate) fn lying_at_main(&self) -> u64 {
        self.lying_at_main
    }

    /// Follows the change of an item. One that does not exist has the default marks.
    #[inline]
    pub(super) fn update(&mut self, id: ItemId, before: Marks, after: Marks) {
        if before == after {
            return;
        }
        for (items, is_watched) in self.items.iter_mut().zip(after.watches) {
            match is_watched {
                true => items.insert(id),
                false => items.remove(&id),
            };
        }
        self.lying_at_main += u64::from(after.lies_at_main);
        self.lying_at_main -= u64::from(before.lies_at_main);
    }
}

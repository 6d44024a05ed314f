//! The pages that the next checkpoint must write.

use std::collections::BTreeSet;

use crate::{
    apply::ApplyState,
    model::{OrderId, ReservationId, title_bytes},
    packed::CHUNK_ROWS,
    persist::{ids_of, page_of},
    state::{Effects, State},
};

/// The pages and chunks that changed since the last checkpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirtyPages {
    pub(super) items: BTreeSet<u64>,
    pub(super) reservations: BTreeSet<u64>,
    pub(super) amendments: BTreeSet<u64>,
    pub(super) customer_counts: BTreeSet<u64>,
    pub(super) count_parts: BTreeSet<u64>,
    pub(super) unknown_sales: BTreeSet<u64>,
    /// The orders with newly erased data.
    pub(super) erased: BTreeSet<OrderId>,
    /// The chunks of idempotency records that changed in place.
    pub(super) keys: BTreeSet<u64>,
}

impl DirtyPages {
    /// Adds the pages of these effects, and clears the effects.
    pub fn take(&mut self, effects: &mut Effects) {
        self.items.extend(effects.items.drain(..).map(|(_, item)| page_of(item)));
        self.reservations.extend(effects.reservations.drain(..).map(page_of));
        self.amendments.extend(effects.amendments.drain(..).map(page_of));
        self.customer_counts.extend(effects.customer_counts.drain(..).map(page_of));
        self.count_parts.extend(effects.count_parts.drain(..).map(page_of));
        self.unknown_sales.extend(effects.unknown_sales.drain(..).map(page_of));
        self.erased.extend(effects.erased.drain(..));
        self.keys.extend(effects.keys.drain(..).map(|row| row / CHUNK_ROWS));
    }

    /// Adds the page of a reservation. Returns the bytes of titles that this may add.
    pub(crate) fn add_reservation(&mut self, state: &State, id: ReservationId) -> usize {
        let (all, page) = (state.holds.all(), page_of(id));
        match self.reservations.insert(page) {
            true => all.range(ids_of(page)).map(|(_, row)| title_bytes(&row.lines)).sum(),
            false => all.get(&id).map_or(0, |row| title_bytes(&row.lines)),
        }
    }

    /// Adds the pages of another set.
    pub fn merge(&mut self, other: Self) {
        self.items.extend(other.items);
        self.reservations.extend(other.reservations);
        self.amendments.extend(other.amendments);
        self.customer_counts.extend(other.customer_counts);
        self.count_parts.extend(other.count_parts);
        self.unknown_sales.extend(other.unknown_sales);
        self.erased.extend(other.erased);
        self.keys.extend(other.keys);
    }

    /// Removes all pages.
    pub fn clear(&mut self) {
        *self = Self::default();
    }
}

impl ApplyState {
    /// The bytes that long titles may add to the next checkpoint since the last call. Moves the
    /// changed reservations from `effects` to `dirty`, because their pages are written whole.
    pub fn take_title_bytes(&mut self, effects: &mut Effects, dirty: &mut DirtyPages) -> usize {
        let changed = effects.reservations.drain(..);
        let reservations: usize = changed.map(|id| dirty.add_reservation(&self.state, id)).sum();
        reservations + self.state.orders.take_title_bytes()
    }
}

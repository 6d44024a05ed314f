//! The reservations and the orders that have the units of a deduction.

use std::sync::Arc;

use super::View;
use crate::{
    Result,
    model::{FullOrder, ItemId, Queue, Reservation, ReservationId, units_of},
};

impl View {
    /// The newest reservations that hold an item in the pool or at a location, with their units.
    pub fn reservations_holding(
        &self,
        item: ItemId,
        location: Option<&Arc<str>>,
        limit: usize,
    ) -> Vec<(&Reservation, u64)> {
        let rows = self.state.holds.newest_reserving(&Queue::of(item, location), limit);
        rows.into_iter().map(|row| (&**row, units_of(&row.lines, item))).collect()
    }

    /// The reservations in the pool and at a location that have lost units of an item since an
    /// earlier view, each with all its lost units of that item.
    pub fn reservations_short_since(
        &self,
        before: &Self,
        item: ItemId,
        location: &Arc<str>,
    ) -> impl Iterator<Item = (ReservationId, u64)> {
        let queues = [Queue::pool(item), Queue::of(item, Some(location))];
        let lost = move |row: &Arc<Reservation>| row.missing_of(item).lost;
        let waiting = queues.into_iter().flat_map(|queue| self.state.holds.waiting_in(queue));
        waiting
            .filter(move |row| lost(row) > before.state.holds.all().get(&row.id).map_or(0, lost))
            .map(move |row| (row.id, lost(row)))
    }

    /// The newest orders with unshipped units of an item in the pool or at a location, with these
    /// units. May wait for the disk.
    pub fn orders_committing(
        &self,
        item: ItemId,
        location: Option<&Arc<str>>,
        limit: usize,
    ) -> Result<Vec<(FullOrder, u64)>> {
        let mut found = Vec::new();
        for id in self.state.orders.amendments().newest_open(&Queue::of(item, location), limit) {
            let lines = self.state.amendment(id).into_iter().flat_map(|row| &row.open);
            let own = lines.filter(|line| line.item == item && !line.is_untracked);
            let units = own.map(|line| line.allocated + line.waiting).sum();
            found.extend(self.full_order(id)?.map(|order| (order, units)));
        }
        Ok(found)
    }
}

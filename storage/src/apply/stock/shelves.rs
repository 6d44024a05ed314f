//! Movements of an item that has [shelves](crate::model::Shelves).
//!
//! The item's counters describe only the pool, so promises work as in a store with one place. A
//! fact changes shelves. When the item is stored, the pool gains or loses the sum of these changes,
//! so a transfer within the pool disturbs no order.

use std::sync::Arc;

use super::{books::Books, departures::origins, full_counts::cover, ledger::Rows, movement::Parts};
use crate::model::{LogTimeMs, Shelf, Shelves, Source, Spot, StockReason, clamped};

impl Books<'_> {
    /// The shelves of the item, which begin now if it has none.
    pub(super) fn shelves(&mut self) -> &mut Shelves {
        self.item.shelves_mut(self.state.index())
    }

    /// Gives the item its shelves, before it moves at several places.
    pub(crate) fn begin_shelves(&mut self) {
        if self.item.shelves.is_none() {
            self.shelves();
        }
    }

    pub(super) fn change_shelf<R>(
        &mut self,
        location: &Arc<str>,
        change: impl FnOnce(&mut Shelf) -> R,
    ) -> R {
        let (shelves, locations) =
            (self.item.shelves_mut(self.state.index()), self.state.locations());
        let new = || Shelf::empty(location, locations.is_pooled(location) == Some(true));
        let mut shelf = shelves.get(location).cloned().unwrap_or_else(new);
        let result = change(&mut shelf);
        shelves.put(shelf);
        result
    }

    /// Adds units to a shelf, or removes them. If the last count of that shelf has seen the
    /// movement, the shelf stays as it is, and the count is corrected instead.
    pub(super) fn shift(&mut self, rows: Rows<'_>, units: i128) {
        cover(self.state, self.item, rows.at, units);
        let seen = i64::try_from(units).ok().filter(|units| {
            self.item.is_counted_since(rows.at) && self.item.has_room_for(units.unsigned_abs())
        });
        self.change_shelf(rows.at.shelf(), |shelf| {
            shelf.units += if seen.is_some() { 0 } else { units }
        });
        if let Some(units) = seen {
            self.item.add_to_history(-units);
            self.correct_count(rows, units);
        } else {
            self.note_shift(rows.at, units);
        }
    }

    /// Books a delivery, a loss, or with `count_ms` the difference of a count.
    pub(super) fn adjust_shelf(&mut self, rows: Rows<'_>, delta: i64, count_ms: Option<LogTimeMs>) {
        let location = rows.at.shelf();
        if delta != 0 {
            match count_ms.is_some() && !self.item.is_counted_since(rows.at) {
                true => self.change_shelf(location, |shelf| shelf.units += i128::from(delta)),
                false => self.shift(rows, delta.into()),
            }
            self.item.add_to_history(delta);
        }
        if let Some(ms) = count_ms {
            self.change_shelf(location, |shelf| shelf.counted_ms = shelf.counted_ms.max(ms));
        }
    }

    /// Sells units that the customer has taken away.
    pub(super) fn hand_over(&mut self, rows: Rows<'_>, units: u64) {
        self.item.sold += units;
        self.depart(rows, units, StockReason::Sold);
    }

    /// Takes the units of a parcel from their shelves, after [`close`](Self::close).
    pub(super) fn ship(&mut self, rows: Rows<'_>, units: u64, parts: &Parts) {
        if parts.is_empty() {
            self.depart(rows, units, StockReason::Shipped);
        }
        for (at, units) in parts {
            self.depart(Rows { at, ..rows }, *units, StockReason::Shipped);
        }
    }

    /// Takes sold units from their shelves.
    fn depart(&mut self, rows: Rows<'_>, units: u64, reason: StockReason) {
        for (location, units) in origins(self.item, rows.at, units) {
            let at = &rows.at.at(Some(&location));
            self.move_sold(Rows { at, ..rows }, -i128::from(units), reason);
        }
    }

    /// Moves units that stay sold.
    pub(super) fn move_sold(&mut self, rows: Rows<'_>, units: i128, reason: StockReason) {
        self.state.restate_source();
        rows.note_sold(self.state, self.item.id, units, reason);
        self.shift(rows, units);
    }

    /// Gives the counters what the pool has gained or lost, as for a count.
    pub(super) fn settle_pool(&mut self) {
        let Some(shelves) = self.item.shelves.as_mut().filter(|all| all.gained != 0) else {
            return;
        };
        let gained = std::mem::take(&mut Arc::make_mut(shelves).gained);
        let lost = clamped(-gained).min(self.item.pooled());
        self.item.gain(clamped(gained));
        self.withdraw_from_pool(lost.saturating_sub(self.item.unsold()));
        self.item.lose(lost);
    }

    /// Ends the change of the shelves. Returns the locations whose shelves have changed.
    pub(super) fn settle_shelves(&mut self) -> Vec<Arc<str>> {
        let Some(shelves) = &self.item.shelves else { return Vec::new() };
        // If the shelves have just begun, the sold and unshipped units get a row at `main`.
        let without = self.state.item(self.item.id).filter(|stored| stored.shelves.is_none());
        let committed = without.map_or(0, |stored| stored.committed() - stored.unbooked);
        if self.item.left_without_shipment() == 0 && committed == 0 && shelves.changed.is_empty() {
            return Vec::new();
        }
        // Neither movement belongs to the current fact.
        let source = self.state.set_source(Source::default());
        let rows = Rows { at: &Spot::default(), order: None };
        rows.note_sold(self.state, self.item.id, committed.into(), StockReason::Committed);
        self.depart_unshipped(rows);
        self.state.set_source(source);
        std::mem::take(&mut self.shelves().changed)
    }

    /// Takes the units from their shelves that have left the pool without a shipment.
    pub(super) fn depart_unshipped(&mut self, rows: Rows<'_>) {
        if let left @ 1.. = self.item.left_without_shipment() {
            self.depart(rows, left, StockReason::Sold);
            self.shelves().gained += i128::from(left);
        }
    }
}

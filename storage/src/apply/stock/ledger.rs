//! The rows of the ledger.

use super::{books::Books, movement::Movement};
use crate::{
    disk::level::{FACTS, FORMER_SKUS},
    model::{Item, ItemId, LedgerRow, OrderId, Rejection, Source, Spot, StockReason},
    state::State,
};

/// The place, the time and the order of some rows. Their author is that of the entry.
#[derive(Clone, Copy)]
pub(super) struct Rows<'a> {
    pub(super) at: &'a Spot,
    pub(super) order: Option<OrderId>,
}

impl Movement {
    pub(super) fn rows(&self) -> Rows<'_> {
        Rows { at: &self.at, order: self.order }
    }

    /// Adds the row of the movement itself, which has its reference and its note.
    pub(super) fn write(
        &self,
        state: &mut State,
        item: ItemId,
        reason: StockReason,
        complete: impl FnOnce(&mut LedgerRow),
    ) {
        self.rows().write(state, item, reason, |row| {
            row.delta = self.delta();
            row.reference.clone_from(&self.reference);
            row.note.clone_from(&self.note);
            complete(row);
        });
    }
}

impl Rows<'_> {
    pub(super) fn write(
        self,
        state: &mut State,
        item: ItemId,
        reason: StockReason,
        complete: impl FnOnce(&mut LedgerRow),
    ) {
        let mut row = LedgerRow::new(item, reason, state.index(), state.log_time_ms());
        let (Source { actor, channel, .. }, Spot { happened_ms, location }) =
            (state.source(), self.at.clone());
        row.source =
            Source { actor: actor.clone(), channel: channel.clone(), happened_ms, location };
        row.order = self.order;
        complete(&mut row);
        state.catalog.push_ledger(row);
    }

    /// Adds a row that only the ledger of a shelf lists, because the item's ledger has the sale.
    pub(super) fn note_sold(
        self,
        state: &mut State,
        item: ItemId,
        units: i128,
        reason: StockReason,
    ) {
        if units != 0 {
            self.write(state, item, reason, |row| row.shelf = i64::try_from(units).ok());
        }
    }
}

impl Books<'_> {
    /// Takes a late movement out of the difference of the count that has seen it. If that count
    /// has missed 2 lamps, and their sale is now reported, the count gets a further row with +2.
    pub(super) fn correct_count(&mut self, rows: Rows<'_>, moved: i64) {
        self.note_late(rows.at, moved, rows.order.is_some());
        let counted_ms = self.item.counted_at(rows.at.shelf());
        rows.write(self.state, self.item.id, StockReason::Count, |row| {
            row.delta = -moved;
            row.source.happened_ms = counted_ms;
        });
    }
}

/// Dates a movement of units that stay sold, for a count that is reported later.
pub(super) fn note_time(state: &mut State, item: ItemId, units: i128, at: &Spot) {
    if state.level() >= FACTS {
        Rows { at, order: None }.note_sold(state, item, units, StockReason::Correction);
    }
}

/// Gives the remaining stock of a deleted item its rows, so that the ledger adds up for each item
/// that has this number over time.
pub(crate) fn close_ledger(state: &mut State, item: &Item) -> Result<(), Rejection> {
    let rows = Rows { at: &Spot::default(), order: None };
    let rest = item.used_shelves().filter(|shelf| shelf.units > 0).map(|shelf| {
        let delta = i64::try_from(-shelf.units).map_err(|_| Rejection::Overflow)?;
        Ok((delta, item.shelves.as_ref().map(|_| shelf.location)))
    });
    for shelf in rest.collect::<Result<Vec<_>, Rejection>>()? {
        rows.write(state, item.id, StockReason::Deleted, |row| {
            (row.delta, row.source.location) = shelf
        });
    }
    if item.sku.is_some() && state.level() >= FORMER_SKUS {
        // Readers do not see a row without units. Exports take the SKU of earlier rows from it.
        rows.write(state, item.id, StockReason::Deleted, |row| row.reference.clone_from(&item.sku));
    }
    Ok(())
}

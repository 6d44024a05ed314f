//! Movements of an item that has only ever lain at `main`. Its counters are its only shelf.

use super::{
    books::Books,
    ledger::{Rows, note_time},
    movement::{Adjustment, Shortage},
};
use crate::model::{LogTimeMs, SaleTerms, StockReason, Unshipped};

impl Books<'_> {
    /// Corrects the last count, if that count has seen a movement. Returns whether it has.
    fn explains_count(&mut self, rows: Rows<'_>, moved: i64) -> bool {
        let is_counted = self.item.is_counted_since(rows.at);
        if is_counted && moved != 0 {
            self.correct_count(rows, moved);
        }
        is_counted
    }

    /// Books a delivery, a loss, or with `count_ms` the difference of a count.
    pub(super) fn adjust_main(
        &mut self,
        rows: Rows<'_>,
        delta: i64,
        how: Adjustment,
        count_ms: Option<LogTimeMs>,
    ) {
        if self.explains_count(rows, delta) {
            self.item.explain_count(delta.unsigned_abs());
        } else {
            self.shift_main(delta, how);
            self.item.counted_ms = count_ms.or(self.item.counted_ms);
        }
    }

    /// Sells units that the customer has taken away.
    pub(super) fn hand_over_at_main(&mut self, rows: Rows<'_>, units: u64) {
        match self.item.has_room_for(units) && self.explains_count(rows, -units.cast_signed()) {
            true => self.item.sell_counted(units),
            false => self.take_from_main(units),
        }
    }

    /// Books a parcel. The units that its order was waiting for have left all the same.
    pub(super) fn ship_from_main(&mut self, rows: Rows<'_>, closed: Unshipped) {
        let units = closed.total();
        self.item.close(closed);
        if self.item.has_room_for(units) && self.explains_count(rows, -units.cast_signed()) {
            self.item.receive(units).expect("it has room");
        } else {
            self.item.take_back(closed.waiting).expect("waiting units are sold");
            self.take_from_main(closed.waiting);
        }
    }

    /// Books a parcel that has never left. The counters have its units again. If a count has seen
    /// these units, the counters have them twice.
    pub(super) fn unship_at_main(&mut self, rows: Rows<'_>, units: i64) {
        note_time(self.state, self.item.id, units.into(), rows.at);
        if self.explains_count(rows, units) {
            self.shift_main(-units, Adjustment::new(StockReason::Count, true));
        }
    }

    fn shift_main(&mut self, delta: i64, how: Adjustment) {
        let (units, is_count) = (delta.unsigned_abs(), how.shortage == Shortage::Owed);
        let reserved = if is_count { self.item.take_reserved() } else { 0 };
        if delta >= 0 {
            self.item.receive(units).expect("it was checked");
            if how.is_reported {
                self.item.limit_unbooked(self.item.unbooked.saturating_sub(units));
            }
        } else {
            // Unsold units are missing first.
            let on_hand = units.min(self.item.on_hand());
            self.withdraw_from_pool(on_hand.saturating_sub(self.item.unsold()));
            self.item.write_off(on_hand).expect("they are in the stock now");
            self.item.write_off_unbooked(units - on_hand);
        }
        if how.is_total {
            self.item.limit_unbooked(0);
        }
        if is_count {
            self.item.reserve_counted(reserved);
        }
    }

    /// Sells units that have left the shelf already: unsold ones, then those of the newest orders,
    /// and then unbooked ones.
    fn take_from_main(&mut self, units: u64) {
        self.withdraw_from_pool(units.saturating_sub(self.item.unsold()).min(self.item.allocated));
        let terms =
            SaleTerms { commits: false, is_queued: false, spares_reserved: false, missing: 0 };
        self.item.sell_taken(units, terms);
    }
}

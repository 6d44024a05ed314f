//! Tells an item's [`Discrepancies`] of each count and movement, and releases withheld units.

use std::sync::Arc;

use super::books::Books;
use crate::{
    disk::level::{SHELF_DEBTS, WITHHOLDS_BY_DEFAULT},
    model::{
        DAY_MS, Discrepancies, FACT_AGE_DAYS, Item, LateDeparture, NewCount, Shelf, Spot, clamped,
    },
    state::State,
};

/// The record of an item, which begins now if it has none. `None` at a level without such records.
fn record<'a>(state: &State, item: &'a mut Item) -> Option<&'a mut Discrepancies> {
    (state.level() >= SHELF_DEBTS)
        .then(|| Arc::make_mut(item.discrepancies.get_or_insert_default()))
}

/// Whether a shelf is below zero without lowering the offer, as after an upgrade.
pub(super) fn lacks_record(state: &State, item: &Item) -> bool {
    item.discrepancies.is_none()
        && item.below_zero() > item.unbooked
        && state.level() >= SHELF_DEBTS
}

impl Books<'_> {
    /// Stores a shelf with a new [`Shelf::agreed`].
    fn set_agreed(&mut self, shelf: Shelf, units: u64) {
        if self.item.shelves.is_some() {
            let agreed = Some(units.try_into().unwrap_or(u8::MAX));
            self.shelves().put(Shelf { agreed, ..shelf });
        }
    }

    /// Notes a count that was just booked. If the books had 3 lamps at its time and it has counted
    /// 5, `expected` is 3 and `difference` is 2.
    pub(super) fn note_count(
        &mut self,
        at: &Spot,
        expected: i128,
        difference: i128,
        new_goods: Option<bool>,
    ) {
        let Some(shelf) = self.item.shelf_at(at.shelf()) else { return };
        let below_zero = self.item.below_zero();
        let count = NewCount {
            expected,
            difference,
            elsewhere: self.item.on_hand() - shelf.on_hand(),
            has_new_goods: new_goods == Some(true),
            doubts_found: self.state.locations().doubts(at.shelf(), new_goods),
        };
        let Some(known) = record(self.state, self.item) else { return };
        known.add_count(&shelf, count, self.state.level());
        if difference < 0 && shelf.units <= 0 && known.unmatched(below_zero) > 0 {
            known.require_recent_counts(shelf.counted_ms, self.state.level());
        }
        // A late departure can be from before an earlier count of this shelf. So only the shelf's
        // first count can say that such a departure has taken new goods.
        let new_goods = new_goods.map(|is_new| is_new && shelf.agreed.is_none());
        let agreed = clamped(expected.min(expected + difference));
        self.set_agreed(Shelf { new_goods, ..shelf }, agreed);
    }

    /// Notes a movement that a count has seen. A sale of units that the books had is no sign of a
    /// forgotten transfer, and neither is any departure before an opening count of new goods.
    pub(super) fn note_late(&mut self, at: &Spot, moved: i64, is_sale: bool) {
        let Some(shelf) = self.item.shelf_at(at.shelf()) else { return };
        let Some(known) = record(self.state, self.item) else { return };
        let (at_ms, units) = (at.time(self.state.log_time_ms()), moved.unsigned_abs());
        if moved > 0 {
            return known.add_arrival(&shelf, at_ms, units, self.state.level());
        }
        let doubts_found = self.state.locations().doubts(at.shelf(), shelf.new_goods);
        let credible = match (shelf.new_goods, is_sale) {
            (Some(true), _) => units,
            (_, true) => shelf.agreed.map_or(units, u64::from),
            (_, false) => 0,
        };
        let departure = LateDeparture { at_ms, units, credible, doubts_found };
        let found = known.add_departure(&shelf, departure, self.state.level());
        if found > 0 && shelf.agreed.is_some() {
            self.set_agreed(shelf, credible - found);
        }
    }

    /// Notes a transfer. If it is the forgotten one, entered without its true time, it moves the
    /// withheld units to a shelf whose count would otherwise vouch for them.
    pub(super) fn note_transfer(&mut self, to: &Spot) {
        if self.item.withheld() > 0
            && let Some(known) = record(self.state, self.item)
        {
            let ms = to.time(self.state.log_time_ms());
            match known.has_debt() {
                true => known.require_counts_from(ms),
                false => known.require_recent_counts(ms, self.state.level()),
            }
        }
    }

    /// Notes a movement that has changed its shelf.
    pub(super) fn note_shift(&mut self, at: &Spot, units: i128) {
        let (ms, level) = (at.time(self.state.log_time_ms()), self.state.level());
        if units < 0
            && let left @ ..=0 = self.item.units_at(at.shelf())
            && let counted_ms = self.item.counted_at(at.shelf()).unwrap_or(0)
            && let Some(known) = record(self.state, self.item)
        {
            // A shelf that was to lack the withheld units has given all of its own. They may have
            // come back from the shelf that found them, so that shelf needs a new count.
            let was_suspect = known.withheld() > 0 && !known.vouches(counted_ms);
            match left < 0 || was_suspect {
                true => known.require_counts_from(ms),
                false => known.require_recent_counts(ms, level),
            }
        } else if let (1.., Some(known)) = (units, &mut self.item.discrepancies) {
            let known = Arc::make_mut(known);
            known.raise_low(at.shelf(), ms, clamped(units));
            known.withhold_surplus(ms, clamped(units));
            // This can be the forgotten delivery without its true time, which the shelf now has
            // twice.
            if known.has_found_just(at.shelf(), clamped(units)) {
                known.require_counts_from(ms);
            } else if known.has_doubted(at.shelf()) {
                known.require_recent_counts(ms, level);
            }
        }
    }

    /// Ends the change of an item: releases the withheld units that no shelf can have too many, and
    /// forgets what no report can explain any more.
    pub(super) fn settle_withheld(&mut self) {
        let Self { state, item } = self;
        if lacks_record(state, item) {
            record(state, item);
        }
        let Some(mut known) = item.discrepancies.take() else { return };
        let shelves = if state.locations().were_several() { item.stored_shelves() } else { &[] };
        let unvouched = shelves.iter().filter(|shelf| known.needs_count(shelf));
        let most = match unvouched.map(|shelf| shelf.is_pooled).max() {
            Some(true) => item.on_hand().min(known.left_by_stocktake(shelves).unwrap_or(u64::MAX)),
            // The whole pool is counted, so its offer is right even if the missed units were
            // stolen.
            Some(false) => item.on_hand().min(known.unmatched(0)),
            None => 0,
        };
        let changed = Arc::make_mut(&mut known);
        changed.limit_withheld(most);
        changed.limits_unpooled = state.level() >= WITHHOLDS_BY_DEFAULT;
        let oldest_ms = state.log_time_ms().saturating_sub(FACT_AGE_DAYS * DAY_MS);
        changed.retain(|name, ms| ms >= oldest_ms && state.locations().find(name).is_ok());
        for shelf in shelves.iter().filter(|shelf| shelf.units < 0) {
            changed.add_low(shelf, state.log_time_ms());
        }
        let is_below_zero = item.below_zero() > item.unbooked;
        item.discrepancies = (is_below_zero || !known.is_empty()).then_some(known);
    }
}

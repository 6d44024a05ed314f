//! Plans and checks the movements that have no order: arrivals, counts, losses and restocks.

use super::{
    departures::check_removal,
    full_counts::covering_count,
    movement::{Adjustment, Kind, Movement, Shortage},
};
use crate::{
    apply::checks::commit_default,
    disk::level::{FACTS, TRUE_COUNTS},
    model::{Item, Rejection, Spot, StockPast, StockReason, clamped},
    state::State,
};

impl Movement {
    /// Adds units, or removes them if no customer has a claim to them.
    pub(crate) fn planned(delta: i64, reason: StockReason, at: Spot) -> Self {
        Self::arriving(Kind::Adjustment(Adjustment::new(reason, false)), delta, at)
    }

    /// Adds or removes units as a fact, which no lack of units refuses.
    pub(crate) fn reported(delta: i64, reason: StockReason, at: Spot) -> Self {
        Self::arriving(Kind::Adjustment(Adjustment::new(reason, true)), delta, at)
    }

    /// For an edit of the item, which may carry the stock as it was read.
    pub(crate) fn in_edit(mut self) -> Self {
        if let Kind::Adjustment(how) = &mut self.kind {
            how.counted.take_if(|_| self.units == 0);
        }
        self
    }

    /// Gives a count its row even without a difference.
    pub(crate) fn with_row(mut self) -> Self {
        if let Kind::Adjustment(how) = &mut self.kind {
            how.is_reported |= how.counted.is_some();
        }
        self
    }

    /// Says whether a full count has set the shelf to 0 without naming the item.
    pub(crate) fn left_out(mut self, is_left_out: bool) -> Self {
        if let Kind::Adjustment(how) = &mut self.kind {
            how.is_left_out = is_left_out;
        }
        self
    }

    pub(crate) fn with_new_goods(mut self, new_goods: Option<bool>) -> Self {
        if let Kind::Adjustment(how) = &mut self.kind {
            how.new_goods = new_goods;
        }
        self
    }

    /// A count that may be late. `past` has the books of its time. After a later count it changes
    /// nothing.
    pub(crate) fn reported_count(
        state: &State,
        item: &Item,
        past: StockPast,
        counted: u64,
        reason: StockReason,
        at: Spot,
    ) -> Result<Self, Rejection> {
        let expected = match at.happened_ms {
            Some(ms) if ms < state.log_time_ms() => {
                let is_replaced = item.is_counted_since(&at)
                    || covering_count(state, item, &at).is_some_and(|full| ms < full.at_ms);
                past.shelf.filter(|_| !is_replaced)
            }
            _ => Some(item.units_at(at.shelf())),
        };
        let delta = expected.map_or(0, |units| i128::from(counted) - units);
        let delta = i64::try_from(delta).map_err(|_| Rejection::Overflow)?;
        let how = Adjustment { counted: Some(counted), ..Adjustment::new(reason, true) };
        Ok(Self::arriving(Kind::Adjustment(how), delta, at))
    }

    /// The movement after which a shelf has these units on hand.
    pub(crate) fn count(
        state: &State,
        item: &Item,
        on_hand: u64,
        reason: StockReason,
        shortage: Shortage,
        at: Spot,
    ) -> Result<Self, Rejection> {
        let shelf = item.units_at(at.shelf());
        let before = if reason == StockReason::Restock { item.pooled() } else { clamped(shelf) };
        let (mut delta, unbooked) = (i128::from(on_hand) - i128::from(before), (-shelf).max(0));
        // An automatic restock delivers the sold units, too. Earlier versions take that for granted
        // in any count that changes the stock.
        if reason == StockReason::Restock {
            delta += i128::from(item.allocated);
        }
        // An item that is sent back as it was read was not counted.
        let is_total = delta != 0 || shortage == Shortage::Owed;
        if delta != 0 && (reason == StockReason::Restock || state.level() < TRUE_COUNTS) {
            delta += i128::from(item.owed - item.unbooked) + unbooked;
        } else if is_total {
            delta += unbooked;
        }
        let delta = i64::try_from(delta).map_err(|_| Rejection::Overflow)?;
        let is_count = is_total && matches!(reason, StockReason::Count | StockReason::Correction);
        let counted = (is_count && state.level() >= FACTS).then_some(on_hand);
        let how = Adjustment { shortage, is_total, counted, ..Adjustment::new(reason, false) };
        Ok(Self::arriving(Kind::Adjustment(how), delta, at))
    }

    /// Refuses an adjustment that the item cannot take.
    pub(crate) fn check(&self, state: &State, item: &Item) -> Result<(), Rejection> {
        let (Kind::Adjustment(how), units) = (&self.kind, self.amount()) else { return Ok(()) };
        if how.counted.is_some() && self.units > 0 {
            commit_default::check_found_units(state, item)?;
        }
        let fits = if how.is_reported || item.is_counted_since(&self.at) {
            item.has_room_for(units)
        } else if item.needs_shelves(&self.at) {
            if self.units < 0 && how.shortage == Shortage::Refused {
                check_removal(state, item, self.at.shelf(), None, units)?;
            }
            item.has_room_for(units)
        } else if self.units >= 0 {
            item.clone().receive(units).is_some()
        } else if how.shortage == Shortage::Refused && units > item.available() {
            return Err(Rejection::StockTooLow {
                item: item.id,
                stock: item.on_hand(),
                reserved: item.reserved.saturating_add(item.allocated),
                requested: units,
            });
        } else {
            true
        };
        if fits { Ok(()) } else { Err(Rejection::Overflow) }
    }
}

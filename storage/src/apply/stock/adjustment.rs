//! Changes of the units on hand other than by orders: arrivals, counts, losses and restocks.

use std::sync::Arc;

use super::{allocation::withdraw, shelves};
use crate::{
    disk::level::{FACTS, TRUE_COUNTS},
    model::{Item, LedgerRow, Rejection, StockReason, clamped},
    state::State,
};

/// What happens if a change removes reserved or allocated units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    /// The change is refused, because it may be a mistake.
    Refused,
    /// They become back-orders, because a count is true whatever is promised.
    Owed,
}

/// A change of the units on hand, with its ledger row.
pub(crate) struct StockMove {
    delta: i64,
    shortage: Shortage,
    reason: StockReason,
    reference: Option<Arc<str>>,
    /// Whether it replaces the units on hand, and so includes the unbooked ones.
    is_total: bool,
    /// The units that a count has found.
    counted: Option<u64>,
    /// Whether it may exceed the shelf, and gets a row with its reference even without a
    /// difference.
    is_reported: bool,
}

impl StockMove {
    pub(crate) fn by(delta: i64, reason: StockReason) -> Self {
        Self {
            delta,
            shortage: Shortage::Refused,
            reason,
            reference: None,
            is_total: false,
            counted: None,
            is_reported: false,
        }
    }

    pub(crate) fn units(&self) -> u64 {
        self.delta.unsigned_abs()
    }

    pub(crate) fn with_reference(self, reference: Option<Arc<str>>) -> Self {
        Self { reference, ..self }
    }

    /// For an edit of the item, which may carry the stock as it was read.
    pub(crate) fn in_edit(self) -> Self {
        Self { counted: self.counted.filter(|_| self.delta != 0), ..self }
    }

    /// Makes it a fact, which no lack of units refuses.
    pub(crate) fn reported(self) -> Self {
        Self { shortage: Shortage::Owed, is_reported: true, ..self }
    }

    /// Gives a count its row even without a difference.
    pub(crate) fn with_row(self) -> Self {
        Self { is_reported: self.is_reported || self.counted.is_some(), ..self }
    }

    /// A count of a shelf on which the books `expected` some units. `None` after a later count.
    pub(crate) fn reported_count(
        counted: u64,
        expected: Option<i128>,
        reason: StockReason,
    ) -> Result<Self, Rejection> {
        let delta = expected.map_or(0, |units| i128::from(counted) - units);
        let plain = Self::by(i64::try_from(delta).map_err(|_| Rejection::Overflow)?, reason);
        Ok(Self { counted: Some(counted), ..plain.reported() })
    }

    /// The change after which an item has these units on hand at the location of the fact.
    pub(crate) fn count(
        state: &State,
        item: &Item,
        on_hand: u64,
        shortage: Shortage,
        reason: StockReason,
    ) -> Result<Self, Rejection> {
        let shelf = item.units_at(state.location());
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
        Ok(Self { shortage, is_total, counted, ..Self::by(delta, reason) })
    }

    /// Refuses what [`apply`](Self::apply) would refuse.
    pub(crate) fn check(&self, state: &State, item: &Item) -> Result<(), Rejection> {
        let units = self.delta.unsigned_abs();
        let fits = if self.is_reported || state.is_before_count(item) {
            item.has_room_for(units)
        } else if shelves::are_needed(state, item) {
            if self.delta < 0 && self.shortage == Shortage::Refused {
                shelves::check_removal(state, item, (units, None))?;
            }
            item.has_room_for(units)
        } else if self.delta >= 0 {
            item.clone().receive(units).is_some()
        } else if self.shortage == Shortage::Refused && units > item.available() {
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

    /// Changes an item that is not stored yet, and adds the ledger row: both or neither.
    pub(crate) fn apply(self, state: &mut State, item: &mut Item) -> Result<(), Rejection> {
        self.check(state, item)?;
        self.book(state, item);
        Ok(())
    }

    /// The same after its check.
    pub(crate) fn book(self, state: &mut State, item: &mut Item) {
        let (delta, counted) = (self.delta, self.counted);
        let has_shelves = shelves::are_needed(state, item);
        let mut row = LedgerRow {
            reference: self.reference.clone(),
            counted,
            ..state.ledger_row(item.id, delta, self.reason)
        };
        if has_shelves {
            row.source.location = Some(Arc::clone(state.location()));
        }
        let is_count = counted.is_some() || delta != 0 && row.is_count();
        let count_ms = (is_count && state.level() >= FACTS).then(|| row.source.time(row.at_ms));
        if delta != 0 || self.is_reported {
            state.catalog.push_ledger(row);
        }
        if has_shelves {
            if delta != 0 {
                shelves::shift(state, item, delta.into());
                item.add_to_history(delta);
            }
            if let Some(ms) = count_ms {
                shelves::change(state, item, |shelf| shelf.counted_ms = shelf.counted_ms.max(ms));
            }
        } else if !state.is_before_count(item) {
            self.move_units(state, item);
            item.counted_ms = count_ms.or(item.counted_ms);
        } else if delta != 0 {
            item.explain_count(delta.unsigned_abs());
            state.correct_count(item, -delta);
        }
    }

    pub(crate) fn move_units(&self, state: &mut State, item: &mut Item) {
        let (units, is_count) = (self.delta.unsigned_abs(), self.shortage == Shortage::Owed);
        let reserved = if is_count { item.take_reserved() } else { 0 };
        if self.delta >= 0 {
            item.receive(units).expect("it was checked");
            if self.is_reported {
                item.limit_unbooked(item.unbooked.saturating_sub(units));
            }
        } else {
            // Unsold units are missing first.
            let on_hand = units.min(item.on_hand());
            withdraw(state, item, on_hand.saturating_sub(item.unsold()));
            item.write_off(on_hand).expect("they are in the stock now");
            item.write_off_unbooked(units - on_hand);
        }
        if self.is_total {
            item.limit_unbooked(0);
        }
        if is_count {
            item.reserve_counted(reserved);
        }
    }
}

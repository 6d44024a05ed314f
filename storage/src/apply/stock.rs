//! Changes of the units on hand other than by orders: arrivals, counts, losses and restocks.

use std::sync::Arc;

use super::{
    allocation::withdraw,
    item_change::{check, existing, update_item},
};
use crate::{
    disk::level::{SHORT_COUNTS, TRUE_COUNTS},
    model::{
        ChangeStock, Event, Item, ItemId, LedgerRow, Outcome, Rejection, StockChange, StockReason,
    },
    state::State,
};

/// What happens if a change removes reserved or allocated units.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shortage {
    /// The change is refused, because it may be a mistake.
    Refused,
    /// They become back-orders, because a count is true whatever is promised.
    Owed,
}

/// A change of the units on hand, with its ledger row.
pub(super) struct StockMove {
    delta: i64,
    shortage: Shortage,
    reason: StockReason,
    reference: Option<Arc<str>>,
    /// Whether it replaces the units on hand, and so includes the unbooked ones.
    is_total: bool,
}

impl StockMove {
    /// The change after which an item has these units on hand.
    pub(super) fn count(
        state: &State,
        item: &Item,
        on_hand: u64,
        shortage: Shortage,
        reason: StockReason,
    ) -> Result<Self, Rejection> {
        let mut delta = i128::from(on_hand) - i128::from(item.on_hand());
        // An automatic restock delivers the sold units, too. Earlier versions take that for granted
        // in any count that changes the stock.
        if reason == StockReason::Restock {
            delta += i128::from(item.allocated);
        }
        // An item that is sent back as it was read was not counted.
        let is_total = delta != 0 || shortage == Shortage::Owed;
        if delta != 0 && (reason == StockReason::Restock || state.level() < TRUE_COUNTS) {
            delta += i128::from(item.owed);
        } else if is_total {
            delta += i128::from(item.unbooked);
        }
        let delta = i64::try_from(delta).map_err(|_| Rejection::Overflow)?;
        Ok(Self { delta, shortage, reason, reference: None, is_total })
    }

    /// Changes an item that is not stored yet, and adds the ledger row: both or neither.
    pub(super) fn apply(self, state: &mut State, item: &mut Item) -> Result<(), Rejection> {
        let Self { delta, shortage, reason, reference, is_total } = self;
        let units = delta.unsigned_abs();
        let is_count = shortage == Shortage::Owed;
        let reserved = if is_count { item.take_reserved() } else { 0 };
        if delta >= 0 {
            item.receive(units).ok_or(Rejection::Overflow)?;
        } else {
            // Unsold units are missing first.
            let sold = if is_count { units.saturating_sub(item.unsold()) } else { 0 };
            item.write_off(units - sold).ok_or(Rejection::StockTooLow {
                item: item.id,
                stock: item.on_hand(),
                reserved: item.reserved.saturating_add(item.allocated),
                requested: units,
            })?;
            withdraw(state, item, sold);
            item.write_off(sold).expect("they are in the stock now");
        }
        if is_total {
            item.limit_unbooked(0);
        }
        if is_count {
            item.reserve_counted(reserved);
        }
        if delta != 0 {
            let (item, index, at_ms, order) = (item.id, state.index(), state.log_time_ms(), None);
            let row = LedgerRow { item, delta, reason, reference, index, at_ms, order };
            state.catalog.push_ledger(row);
        }
        Ok(())
    }
}

pub(super) fn change(
    state: &mut State,
    id: ItemId,
    request: &ChangeStock,
) -> Result<Outcome, Rejection> {
    let mut item = Arc::unwrap_or_clone(existing(state, id)?);
    check(request.precondition, Some(&item))?;
    let (reason, reference) = (request.reason, request.reference.as_deref().map(Arc::from));
    let change = match request.change {
        StockChange::Delta(delta) => {
            StockMove { delta, shortage: Shortage::Refused, reason, reference, is_total: false }
        }
        StockChange::Set(units) => {
            let is_true = state.level() >= SHORT_COUNTS;
            let shortage = if is_true { Shortage::Owed } else { Shortage::Refused };
            StockMove { reference, ..StockMove::count(state, &item, units, shortage, reason)? }
        }
    };
    change.apply(state, &mut item)?;
    Ok(Outcome::Item(update_item(state, item, Event::StockChanged)))
}

pub(super) fn restock(state: &mut State) -> Outcome {
    let quantity = state.policy().restock_quantity;
    let mut restocked = 0;
    for id in state.catalog.sold_out().clone() {
        let Ok(mut item) = existing(state, id).map(Arc::unwrap_or_clone) else { continue };
        let change =
            StockMove::count(state, &item, quantity, Shortage::Refused, StockReason::Restock);
        // Skips only an item whose counters would overflow.
        if change.and_then(|change| change.apply(state, &mut item)).is_ok() {
            update_item(state, item, Event::StockChanged);
            restocked += 1;
        }
    }
    Outcome::Restocked(restocked)
}

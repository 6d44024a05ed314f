//! Cancellation of an order: the units that were not returned before go back to the stock. The
//! order's record stays as it is.

use std::sync::Arc;

use super::{Effects, items::update_item};
use crate::{
    catalog::{Item, LedgerRow, StockReason},
    changes::{ChangeAction, ChangeKind},
    command::{CancelOrder, Outcome, Rejection, WrongState},
    ids::{ItemId, LogIndex, OrderId},
    orders::{Cancellation, OrderStatus},
    state::State,
};

pub(super) fn cancel_order(
    state: &mut State,
    index: LogIndex,
    cancel: &CancelOrder,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let order = cancel.order;
    check_placed(state, order)?;
    let returned = returned(state, cancel)?;
    // Nothing is refused from here on.
    for (item, delta) in returned {
        state.push_ledger(LedgerRow {
            item: item.id,
            delta,
            reason: StockReason::Cancelled,
            reference: None,
            index,
            at_ms: state.log_time_ms,
            order: Some(order),
        });
        update_item(state, index, item, effects);
    }
    let cancellation = Arc::new(Cancellation {
        order,
        reason: cancel.reason.as_deref().map(Arc::from),
        index,
        at_ms: state.log_time_ms,
    });
    state.push_cancellation(cancellation.clone());
    state.push_change(index, ChangeKind::Order, order, ChangeAction::Cancelled);
    Ok(Outcome::Cancelled(cancellation))
}

/// Refuses orders that do not exist or are cancelled.
pub(super) fn check_placed(state: &State, order: OrderId) -> Result<(), Rejection> {
    match state.order_status(order) {
        None => Err(Rejection::UnknownOrder { order }),
        Some(OrderStatus::Cancelled) => Err(WrongState::OrderCancelled { order }.into()),
        Some(OrderStatus::Placed) => Ok(()),
    }
}

/// The items with the returned units, and the number of units for each.
fn returned(state: &State, cancel: &CancelOrder) -> Result<Vec<(Item, i64)>, Rejection> {
    let amendment = state.amendments.get(&cancel.order);
    let mut returned: Vec<(Item, i64)> = Vec::with_capacity(cancel.lines.len());
    for &(id, quantity) in &cancel.lines {
        let earlier = amendment.map_or(0, |amendment| amendment.returned(id));
        let units = quantity.saturating_sub(earlier);
        if units == 0 {
            continue;
        }
        // An order has one line for each item.
        let Some(mut item) = sold_item(state, id, cancel.placed_index) else { continue };
        item.take_back(units).ok_or(Rejection::Overflow)?;
        returned.push((item, i64::try_from(units).map_err(|_| Rejection::Overflow)?));
    }
    Ok(returned)
}

/// An item that was sold at this log index. `None` if it was deleted since, even if a new item has
/// its number.
pub(super) fn sold_item(state: &State, id: ItemId, placed_index: LogIndex) -> Option<Item> {
    let item = state.items.get(&id).filter(|item| item.created_index <= placed_index);
    item.map(|item| Item::clone(item))
}

//! Erasure of a customer's personal data from orders, reservations and idempotency records.

use super::{Effects, amend::store_amendment, reservations};
use crate::{
    changes::ChangeAction,
    command::{Erase, ErasedOrder, Outcome},
    ids::LogIndex,
    reservations::Reservation,
    state::State,
};

pub(super) fn erase(
    state: &mut State,
    index: LogIndex,
    erase: &Erase,
    effects: &mut Effects,
) -> Outcome {
    let (mut orders, mut reservations) = (0, 0);
    for one in &erase.orders {
        orders += u64::from(erase_order(state, index, one, erase, effects));
    }
    for id in &erase.reservations {
        let found = state.reservations.get(id);
        if let Some(erased) = found.and_then(|found| found.without(erase.fields)) {
            let erased = Reservation { changed: Some(index), ..erased };
            reservations::put(state, index, erased, ChangeAction::Changed, effects);
            reservations += 1;
        }
    }
    for &row in &erase.keys {
        state.update_key(row, |record| {
            if let Outcome::Reservation(shown) = &mut record.outcome
                && let Some(erased) = shown.without(erase.fields)
            {
                *shown = erased.into();
            }
        });
        effects.keys.push(row);
    }
    Outcome::Erased { orders, reservations }
}

/// Returns whether the order has changed. It has not if another command was faster.
fn erase_order(
    state: &mut State,
    index: LogIndex,
    one: &ErasedOrder,
    erase: &Erase,
    effects: &mut Effects,
) -> bool {
    let ErasedOrder { order, before, hash_change } = *one;
    let mut amendment = state.amendment_of(order);
    let fields = before.with(erase.fields);
    if state.order_status(order).is_none() || amendment.erased != before || fields == before {
        return false;
    }
    amendment.erased = fields;
    if fields.metadata {
        amendment.metadata = None;
    }
    state.hash.orders = state.hash.orders.wrapping_add(hash_change);
    state.clear_order(order, fields);
    store_amendment(state, index, amendment, effects);
    effects.erased.push(order);
    true
}

//! Erasure of personal data from orders, reservations and idempotency records.

use std::sync::Arc;

use super::{Effects, changing::put_amendment, customer_limits, fetch::Fetched, reservations};
use crate::{
    disk::level::STOCK_AND_MONEY,
    model::{
        Cancellation, ChangeKind, Erase, ErasedOrder, Event, LogIndex, Outcome, PersonalFields,
        RecordKind, Reservation, record_hash,
    },
    state::{Owner, State},
};

pub(super) fn erase(
    state: &mut State,
    index: LogIndex,
    (erase, fetched): (&Erase, Option<&Fetched>),
    effects: &mut Effects,
) -> Outcome {
    let (mut orders, mut reservations) = (0, 0);
    let cancellations = fetched.map_or(&[][..], |fetched| &fetched.cancellations);
    for one in &erase.orders {
        if erase_order(state, index, one, erase.fields, effects) {
            orders += 1;
            let cancellation = cancellations.iter().find(|row| row.order == one.order);
            if let Some(row) = cancellation.filter(|_| !one.before.reasons) {
                erase_reason(state, row, erase.fields.for_order(one.is_former));
            }
        }
    }
    for id in &erase.reservations {
        let found = state.reservations.get(id);
        if let Some(erased) = found.and_then(|found| found.without(erase.fields)) {
            if erased.customer.is_none() {
                customer_limits::remove(state, Owner::reservation(*id), effects);
            }
            let erased = Reservation { changed: Some(index), ..erased };
            reservations::put(state, index, erased, Event::Erased, effects);
            reservations += 1;
        }
    }
    for change in fetched.map_or(&[][..], |fetched| &fetched.keys) {
        effects.keys.extend(change.numbers());
        state.change_keys(index, change);
    }
    Outcome::Erased { orders, reservations }
}

/// Returns whether the order has changed. It has not if another command was faster.
fn erase_order(
    state: &mut State,
    index: LogIndex,
    one: &ErasedOrder,
    fields: PersonalFields,
    effects: &mut Effects,
) -> bool {
    let ErasedOrder { order, before, hash_change, is_former } = *one;
    let current = state.amendment_of(order);
    // Earlier versions change an order only for a further field, and then erase all of them again.
    let is_repeatable = state.level >= STOCK_AND_MONEY;
    let fields = if is_repeatable { fields } else { before.with(fields) };
    let amendment = current.clone().without(fields, is_former);
    let is_new = if is_repeatable { amendment != current } else { fields != before };
    if state.order_status(order).is_none() || current.erased != before || !is_new {
        return false;
    }
    state.hash.orders = state.hash.orders.wrapping_add(hash_change);
    state.clear_order(order, amendment.erased);
    // An order that was corrected to another customer keeps that one's counts.
    if amendment.erased.customer && !matches!(amendment.customer, Some(Some(_))) {
        customer_limits::remove_customer(state, order, effects);
    }
    state.push_change(index, ChangeKind::Order, order, Event::Erased);
    put_amendment(state, index, amendment, effects);
    effects.erased.push(order);
    true
}

fn erase_reason(state: &mut State, before: &Cancellation, fields: PersonalFields) {
    let Some(erased) = before.without(fields) else { return };
    let [new, old] = [&erased, before].map(|row| record_hash(RecordKind::Cancellation, row));
    state.hash.cancellations = state.hash.cancellations.wrapping_add(new).wrapping_sub(old);
    let row = state.cancelled.get(&before.order).copied();
    if let Some(stored) = row.and_then(|row| state.cancellations.get_mut(row)) {
        *stored = Arc::new(erased);
    }
}

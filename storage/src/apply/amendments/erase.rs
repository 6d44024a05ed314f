//! Erasure of personal data from orders, reservations and idempotency records.

use crate::{
    apply::checks::{customer_limits, fetched::Fetched},
    disk::level::{REPEATED_ERASURE, WHOLE_ERASURES},
    model::{ChangeKind, Erase, ErasedOrder, Event, Outcome, PersonalFields, Reservation},
    state::{Owner, State},
};

pub(crate) fn erase(state: &mut State, erase: &Erase, fetched: Option<&Fetched>) -> Outcome {
    let (mut orders, mut reservations) = (0, 0);
    let cancellations = fetched.map_or(&[][..], |fetched| &fetched.cancellations);
    for one in &erase.orders {
        if erase_order(state, one, erase.fields) {
            orders += 1;
            let cancellation = cancellations.iter().find(|row| row.order == one.order);
            if let Some(row) = cancellation.filter(|_| !one.before.reasons) {
                state.orders.erase_reason(row, erase.fields.for_order(one.is_former));
            }
        }
    }
    for id in &erase.reservations {
        let found = state.holds.all().get(id);
        if let Some(erased) = found.and_then(|found| found.without(erase.fields)) {
            if erased.customer.is_none() {
                customer_limits::remove(state, Owner::reservation(*id));
            }
            let erased = Reservation { changed: Some(state.index()), ..erased };
            state.put_reservation(erased, Event::Erased);
            reservations += 1;
        }
    }
    for change in fetched.map_or(&[][..], |fetched| &fetched.keys) {
        state.keys.change(state.index(), change);
    }
    if state.level() >= WHOLE_ERASURES {
        state.cluster.note_erasure(state.log_time_ms());
    }
    Outcome::Erased { orders, reservations }
}

/// Completes the erasures of earlier levels: their data may still be in the files, and in the
/// details of refusals.
pub(crate) fn begin_whole_erasures(state: &mut State) {
    state.cluster.senders_mut().forget_details();
    if !state.orders.erased().is_empty() {
        state.cluster.note_erasure(state.log_time_ms());
    }
}

/// Returns whether the order has changed. It has not if another command was faster.
fn erase_order(state: &mut State, one: &ErasedOrder, fields: PersonalFields) -> bool {
    let ErasedOrder { order, before, hash_change, is_former, .. } = *one;
    let current = state.orders.amendment_of(order);
    // Earlier versions change an order only for a further field, and then erase all of them again.
    let is_repeatable = state.level() >= REPEATED_ERASURE;
    let fields = if is_repeatable { fields } else { before.with(fields) };
    let amendment = match state.level() >= WHOLE_ERASURES {
        true => current.clone().with_stand_ins(fields, is_former, one.stand_in.as_deref()),
        false => current.clone().without(fields, is_former),
    };
    let is_new = if is_repeatable { amendment != current } else { fields != before };
    if state.order_status(order).is_none() || current.erased != before || !is_new {
        return false;
    }
    state.orders.erase(order, amendment.erased, hash_change);
    // An order that was corrected to another customer keeps that one's counts.
    if amendment.erased.customer && !matches!(amendment.customer, Some(Some(_))) {
        customer_limits::remove_customer(state, order);
    }
    state.push_change(ChangeKind::Order, order, Event::Erased);
    state.amend(amendment);
    true
}

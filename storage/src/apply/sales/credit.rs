//! A return without a receipt. Each refund belongs to an order, so it becomes an order whose lines
//! were free and are all returned, like an imported credit note.

use super::orders::{add_order, charge, plan_order};
use crate::{
    apply::{
        checks::{customer_limits::NewCounts, lookup::existing},
        stock::{self, Movement, Restocked},
    },
    disk::level::LOSS_REASONS,
    model::{
        ChargedLine, Credit, Event, ItemId, OrderCharge, OrderId, Outcome, PlaceOrder, RefundRow,
        Rejection, StockReason, tracked_units,
    },
    state::State,
};

pub(crate) fn take_back(
    state: &mut State,
    request: &PlaceOrder,
    credit: &Credit,
) -> Result<Outcome, Rejection> {
    let mut plan = plan_order(state, request, None, |_| u64::MAX)?;
    let mut arrivals = Vec::new();
    for (id, units) in tracked_units(&plan.lines).into_iter().filter(|_| credit.restock) {
        let (item, units) =
            (existing(state, id)?, units.try_into().map_err(|_| Rejection::Overflow)?);
        let arrival = Movement::planned(units, StockReason::Returned, state.source().spot());
        arrival.check(state, &item)?;
        arrivals.push((id, arrival));
    }
    let mut damaged = Vec::new();
    if !credit.restock && state.level() >= LOSS_REASONS {
        damaged.extend(tracked_units(&plan.lines));
    }
    for (id, units) in &damaged {
        existing(state, *id)?.has_room_for(*units).then_some(()).ok_or(Rejection::Overflow)?;
    }
    for line in &mut plan.lines {
        (line.is_untracked, line.requires_shipping) = (true, None);
    }
    let free = vec![
        ChargedLine { unit_price_cents: 0, discount_cents: 0, tax_cents: None };
        plan.lines.len()
    ];
    plan.charged = Some(charge(state, &plan.lines, free, OrderCharge::default())?);
    plan.counts = NewCounts::default();

    // Nothing is refused from here on.
    let id = add_order(state, request, plan, None);
    let returned = &state.amendment(id).expect("it begins with its return").returns[0];
    state.orders.push_refund(RefundRow::of(id, 1, returned, state.policy().currency));
    for (item, arrival) in arrivals {
        stock::book(state, item, &arrival.returned_by(id), Event::Returned);
    }
    write_off(state, id, damaged);
    Ok(Outcome::Ordered(id))
}

/// Gives damaged units the rows of a return with a receipt, so that they count as losses.
fn write_off(state: &mut State, order: OrderId, damaged: Vec<(ItemId, u64)>) {
    let amendment = state.amendment(order).expect("it begins with its return");
    let (mut back, now) = (Restocked::new(amendment, state.source().spot(), None), state.index());
    for (item, units) in damaged {
        let copy = back.item(state, item, now, units).ok().flatten();
        copy.expect("the item exists, and has room").write_off_unsold(units);
    }
    back.store(state, StockReason::Returned, false);
}

//! A return without a receipt. Each refund belongs to an order, so it becomes an order whose lines
//! were free and are all returned, like an imported credit note.

use super::orders::{add_order, charge, plan_order};
use crate::{
    apply::{
        checks::{customer_limits::NewCounts, lookup::existing},
        stock::{self, Movement},
    },
    model::{
        ChargedLine, Credit, Event, OrderCharge, Outcome, PlaceOrder, RefundRow, Rejection,
        StockReason, tracked_units,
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
    Ok(Outcome::Ordered(id))
}

//! The confirmation of a reservation: its units are sold, on request also after its expiry.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    orders::{self, Shortfall, push_order, sale_terms},
    reservations::{check_ordinary, find_unmarked, finish},
};
use crate::{
    apply::checks::{
        customer_limits,
        fetched::{Fetched, check_reference},
        line_names::find_line,
        metadata::checked_metadata,
        refused_lines::RefusedLines,
    },
    model::{
        Charged, ChargedLine, ConfirmCharged, Held, ItemId, LineCharge, LineName, Order, OrderLine,
        Outcome, RefusedLine, Rejection, Reservation, ReservationId, ReservationStatus, SaleTerms,
        check_total,
    },
    state::{Owner, State},
};

/// The amounts that the shop charges for a reservation. `None`: the customer pays its prices.
fn charge(
    state: &State,
    held: &Reservation,
    request: &ConfirmCharged,
) -> Result<Option<Box<Charged>>, Rejection> {
    let Some(charges) = &request.charges else {
        check_total(request.expected_total_cents, held.total_cents)?;
        return Ok(None);
    };
    let reserved = |line: &OrderLine| {
        ChargedLine::new(LineCharge::default(), line.unit_price_cents, line.quantity)
    };
    let mut lines: Vec<ChargedLine> = held.lines.iter().map(reserved).collect();
    let by_item = request.items.iter().map(|item| LineName::Item(*item));
    let names = by_item.chain(request.names.iter().cloned());
    for ((place, name), charge) in (0..).zip(names).zip(&charges.lines) {
        let items = held.lines.iter().map(|line| line.item);
        let position = match (find_line(state, items, &held.lines, place, &name), name) {
            (Err(Rejection::UnknownLine { .. }), LineName::Item(item)) => {
                return Err(Rejection::NotReserved { item, reservation: held.id });
            }
            (position, _) => position?,
        };
        let OrderLine { unit_price_cents, quantity, .. } = held.lines[position];
        lines[position] = ChargedLine::new(*charge, unit_price_cents, quantity);
    }
    let charged = orders::charge(state, &held.lines, lines, charges.order)?;
    check_total(request.expected_total_cents, charged.total_cents)?;
    Ok(Some(charged))
}

/// Sells the reserved units, at the prices of the reservation unless the shop gives amounts.
pub(crate) fn confirm(
    state: &mut State,
    id: ReservationId,
    request: &ConfirmCharged,
    fetched: Option<&Fetched>,
) -> Result<Outcome, Rejection> {
    let held = &find_sellable(state, id, request, fetched)?;
    check_ordinary(held)?;
    let metadata = match request.metadata.is_empty() {
        true => held.metadata.clone(),
        false => {
            checked_metadata(held.metadata.entries().chain(request.metadata.entries()).collect())?
        }
    };
    let charged = charge(state, held, request)?;
    let [customer, reference] =
        [&request.customer, &request.reference].map(|text| text.as_deref().map(Arc::from));
    let customer = customer.or_else(|| held.customer.clone());
    let counts = customer_limits::plan_confirmation(state, held, customer.as_deref())?;
    // Nothing is refused from here on.
    let mut shortfall = Shortfall::at(held.pickup_location());
    let (is_late, missing) = (held.ended.is_some(), held.missing_by_line());
    let terms = SaleTerms { spares_reserved: is_late, ..sale_terms(state) };
    // A back-order that was reserved is sold, even if the limit is lower now.
    for (at, line) in held.lines.iter().enumerate().filter(|(_, line)| !line.is_untracked) {
        let missing = missing.get(at).map_or(0, |missing| missing.waiting);
        let terms = SaleTerms { missing, ..terms.with_shipping(line.requires_shipping) };
        let reserved = Held::of(None, if is_late { 0 } else { line.quantity }, missing);
        shortfall.sell(state, terms, line.item, line.quantity, reserved);
    }
    let order = state.next_order_number();
    counts.store(state, Owner::order(order));
    push_order(
        state,
        Order {
            id: order,
            lines: held.lines.clone(),
            total_cents: held.total_cents,
            customer,
            reference: reference.or_else(|| held.reference.clone()),
            index: state.index(),
            placed_ms: state.log_time_ms(),
            reservation: Some(held.id),
            charged,
            currency: held.currency,
            metadata,
            commits: terms.commits,
            backordered: shortfall.take(&held.lines),
            imported: None,
            is_recorded: false,
            source: state.source().clone(),
            credit: None,
            leaves_at_booking: false,
            is_stock_only: false,
            pickup_location: held.pickup_location().cloned(),
        },
    );
    finish(state, held, ReservationStatus::Confirmed(order));
    Ok(Outcome::Ordered(order))
}

/// An expired reservation that a new order could replace. Its lines take units as new ones would.
fn revive(
    state: &State,
    expired: &Reservation,
    customer: Option<&str>,
) -> Result<Reservation, Rejection> {
    let (mut revived, mut refused) = (expired.clone(), RefusedLines::default());
    let ended_index = expired.ended.map_or(0, |(index, _)| index);
    let mut left: BTreeMap<ItemId, u64> = BTreeMap::new();
    for (line, held) in (0u32..).zip(&mut revived.lines) {
        let (id, requested) = (held.item, held.quantity);
        // Another item may have got the number since.
        let Some(item) = state.item(id).filter(|item| item.created_index <= ended_index) else {
            refused.add(state, RefusedLine::UnknownItem { line, item: id })?;
            continue;
        };
        (held.is_untracked, held.requires_shipping) = (item.is_untracked, item.unusual_shipping());
        let left = left.entry(id).or_insert_with(|| item.sellable_at(expired.pickup.as_ref()));
        let available = std::mem::replace(left, left.saturating_sub(requested));
        if item.is_inactive {
            refused.add(state, RefusedLine::NotForSale { line, item: id })?;
        } else if requested > available && !item.is_untracked {
            refused.add(state, RefusedLine::OutOfStock { line, item: id, requested, available })?;
        }
    }
    let mut lines = refused.into_lines();
    if lines.is_empty() {
        lines = match customer_limits::plan_confirmation(state, expired, customer) {
            Err(Rejection::Lines { lines }) => lines,
            Err(Rejection::CustomerLimit { line, item, requested, available, limit }) => {
                vec![RefusedLine::CustomerLimit { line, item, requested, available, limit }]
            }
            planned => {
                // Untracked lines need no shelf, so their location may be gone.
                revived.pickup.take_if(|it| state.locations().find(&it.location).is_err());
                return planned.map(|_| revived);
            }
        };
    }
    Err(Rejection::RefundRequired { reservation: expired.id, lines })
}

/// The reservation that a request may sell.
fn find_sellable(
    state: &State,
    id: ReservationId,
    request: &ConfirmCharged,
    fetched: Option<&Fetched>,
) -> Result<Arc<Reservation>, Rejection> {
    let late = request.after_expiry.then(|| state.holds.all().get(&id)).flatten();
    let Some(expired) = late.filter(|row| row.status == ReservationStatus::Expired) else {
        return find_unmarked(state, id).and_then(|held| check_reference(fetched).map(|()| held));
    };
    // A sale that is booked must not be refunded.
    check_reference(fetched)?;
    revive(state, expired, request.customer.as_deref().or(expired.customer.as_deref()))
        .map(Arc::new)
}

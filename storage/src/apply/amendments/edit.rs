//! Adds units to an order and removes others: all, or nothing.

mod terms;

use std::sync::Arc;

use self::terms::Terms;
use super::{
    cancel::cancel_units,
    changing::{Changing, amendment_to_change},
};
use crate::{
    apply::{
        checks::customer_limits::Buyer,
        sales::{
            added_units::{Taking, end_of_queue},
            orders::{Plan, WantedLines, check_open_orders, check_text_bytes, plan},
            reservations::{check_ordinary, still_held},
        },
    },
    disk::level::SHOPS,
    model::{
        ADDITIONS_MAX, Addition, Amendment, ChangeKind, EditOrder, Event, GROWN_LINES_MAX, Growth,
        Item, OpenLine, Order, OrderLine, Pickup, RecordedSale, RefundRow, Rejection, Reservation,
        WrongState, at_catalog_prices, names_channel,
    },
    state::{Owner, State},
};

pub(crate) fn edit(changing: &mut Changing<'_>, request: &EditOrder) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let remove = |changing: &mut Changing<'_>| {
        cancel_units(changing, &request.remove, request.refund, request.reason.as_deref())
    };
    if request.add.is_empty() && request.charges.is_none() {
        return remove(changing);
    }
    let (id, reference) = (changing.amendment.order, changing.reference.clone());
    let order = changing.sale.order.clone().filter(|order| can_grow(changing.state, order));
    let order = order.ok_or(WrongState::CannotGrow { order: id })?;
    let hold = request.reservation.and_then(|id| still_held(changing.state, id));
    // If that has expired the reservation, its units may have served this order.
    changing.amendment = amendment_to_change(changing.state, id);
    let plan = plan_addition(changing, request, &order, hold.as_deref())?;
    if !request.remove.is_empty() {
        let event = remove(changing)?;
        changing.state.push_change(ChangeKind::Order, id, event);
    }

    // Nothing is refused from here on.
    let state = &mut *changing.state;
    let Plan { lines, total_cents, charged, counts, .. } = plan;
    let addition = Addition { total_cents, charged, reference, ..free_addition(state, lines) };
    add(state, &order, addition, hold, request.is_recorded);
    counts.store(state, Owner::order(id));
    Ok(Event::UnitsAdded)
}

pub(super) fn free_addition(state: &State, lines: Vec<OrderLine>) -> Addition {
    Addition {
        lines,
        total_cents: 0,
        charged: None,
        reference: None,
        index: state.index(),
        at_ms: state.log_time_ms(),
        source: state.source().clone(),
        is_late_parcel: false,
    }
}

/// Sells the checked lines of an addition, and stores it.
pub(super) fn add(
    state: &mut State,
    order: &Order,
    addition: Addition,
    hold: Option<Arc<Reservation>>,
    is_recorded: bool,
) {
    let first = u32::try_from(order.lines.len()).expect("lines are limited");
    let lines =
        (first..).zip(&addition.lines).map(|(at, one)| (OpenLine::of(at, one), one.quantity));
    let (place, at) = (end_of_queue(state), addition.source.spot());
    let mut taking = Taking { holds: [hold, None], is_recorded, place, at, reference: None };
    let pickup = amendment_to_change(state, order.id).pickup_location;
    taking.free_elsewhere(state, order.id, pickup.as_ref(), lines.clone());
    let mut amendment = amendment_to_change(state, order.id);
    (amendment.commits, amendment.channel) = (order.commits, order.source.channel.clone());
    taking.sell(state, &mut amendment, lines);
    let mut additions = amendment.additions().to_vec();
    state.orders.push_refund(RefundRow::of_addition(order, additions.len(), &addition));
    additions.push(addition);
    amendment.growth = Some(Arc::new(Growth::Added(additions)));
    state.amend(amendment);
}

/// Refuses a further addition with this number of lines at the limits of an order.
pub(super) fn check_room(
    order: &Order,
    amendment: &Amendment,
    lines: usize,
) -> Result<(), Rejection> {
    if amendment.additions().len() >= ADDITIONS_MAX || order.lines.len() + lines > GROWN_LINES_MAX {
        return Err(WrongState::TooManyAdditions { order: order.id }.into());
    }
    Ok(())
}

fn can_grow(state: &State, order: &Order) -> bool {
    let currencies = order.currency.zip(state.policy().currency);
    order.imported.is_none()
        && order.credit.is_none()
        && currencies.is_none_or(|(own, present)| own == present)
}

/// Checks the added lines. Removing others first can only make more units available.
fn plan_addition(
    changing: &Changing<'_>,
    request: &EditOrder,
    order: &Order,
    hold: Option<&Reservation>,
) -> Result<Plan, Rejection> {
    let Changing { state, amendment, .. } = changing;
    check_room(order, amendment, request.add.len())?;
    if amendment.open.is_empty() {
        check_open_orders(state)?;
    }
    if let Some(hold) = hold {
        // An order can be older than the channel of its shop.
        let present = amendment.reference.as_ref().unwrap_or(&order.reference).as_deref();
        let is_of_shop = state.level() >= SHOPS
            && names_channel(
                state.deciding_reference(order, present),
                hold.source.channel.as_deref(),
            );
        if order.source.channel.is_some()
            && order.source.channel != hold.source.channel
            && !is_of_shop
        {
            return Err(Rejection::UnknownReservation { reservation: hold.id });
        }
        check_ordinary(hold)?;
    }
    let buyer = Buyer {
        customer: amendment.customer.as_ref().unwrap_or(&order.customer).as_deref(),
        replaces: hold.map(|hold| Owner::reservation(hold.id)),
        recorded: request.is_recorded.then_some(RecordedSale::Promised),
        held: hold.map_or(&[], |hold| &hold.lines),
        ..Buyer::default()
    };
    let pickup = amendment.pickup_location.as_ref().map(Pickup::at);
    let sellable = |item: &Item| {
        let beside = hold.filter(|hold| hold.pickup == pickup);
        let own = beside.map_or(0, |hold| hold.promised_units(item.id));
        let free =
            if request.is_recorded { item.countable() } else { item.sellable_at(pickup.as_ref()) };
        // A row of the ledger has a signed number.
        free.saturating_add(own).min(i64::MAX.unsigned_abs())
    };
    let mut plan =
        plan(state, WantedLines { lines: &request.add, stay_apart: true }, None, buyer, sellable)?;
    let charged = Terms::of(changing, request, order)?.charge(state, &plan, request)?;
    let is_plain = charged == at_catalog_prices(&plan.lines, plan.total_cents);
    plan.charged = (!is_plain).then_some(charged);
    check_text_bytes(&[&order.lines[..], &plan.lines].concat())?;
    let paid_cents = plan.charged.as_ref().map_or(plan.total_cents, |own| own.total_cents);
    order.paid_cents().checked_add(paid_cents).ok_or(Rejection::Overflow)?;
    order.total_cents.checked_add(plan.total_cents).ok_or(Rejection::Overflow)?;
    Ok(plan)
}

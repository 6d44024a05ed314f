//! A parcel that has left, although its units were cancelled before its report arrived.
//!
//! The cancellation has offered these units again, and its refund is paid. Neither can be undone,
//! so the order gets the units once more, in free lines, and the parcel ships those. From then on
//! they are ordinary lines, which the customer can return.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    cancel::cancel_units,
    changing::{Changing, Purpose},
    edit,
    ship::{ship, unship},
};
use crate::{
    apply::{checks::customer_limits, sales::orders::check_text_bytes},
    disk::level::LATE_PARCELS,
    model::{
        Addition, ChangeKind, Event, Item, ItemId, LISTED_LINES_MAX, LineName, LogIndex, LogTimeMs,
        Order, OrderLine, RefundAmounts, Rejection, SHIPMENTS_MAX, Sale, WrongState,
    },
};

/// Units by the position of their line.
type Units = BTreeMap<usize, u64>;

/// Books a parcel that has left. `record` is the order as it was sold.
pub(super) fn record_shipment(
    changing: &mut Changing<'_>,
    record: Option<&Arc<Order>>,
    named: &[(LineName, u64)],
    reference: Option<&str>,
) -> Result<Event, Rejection> {
    let orders = record.zip(changing.sale.order.clone());
    let has_cancelled = changing.is_cancelled || !changing.amendment.returns.is_empty();
    let orders = orders.filter(|_| has_cancelled && changing.state.level() >= LATE_PARCELS);
    let plan = orders.as_ref().and_then(|(_, order)| plan(changing, order, named));
    let Some(((record, order), (mut units, lines))) = orders.zip(plan) else {
        return ship(changing, named, reference, true);
    };
    units.extend((order.lines.len()..).zip(lines.iter().map(|line| line.quantity)));
    edit::check_room(&order, &changing.amendment, lines.len())?;
    check_text_bytes(&[&order.lines[..], &lines].concat())?;
    let shipments = &changing.amendment.shipments;
    let listed = shipments.iter().map(|one| one.lines.len()).sum::<usize>() + units.len();
    if shipments.len() >= SHIPMENTS_MAX || listed > LISTED_LINES_MAX {
        return Err(WrongState::TooManyShipments { order: order.id }.into());
    }

    // Nothing is refused from here on.
    let state = &mut *changing.state;
    let addition = Addition { is_late_parcel: true, ..edit::free_addition(state, lines) };
    edit::add(state, &order, addition, None, true);
    state.push_change(ChangeKind::Order, order.id, Event::UnitsAdded);
    changing.amendment = state.orders.amendment_of(order.id);
    (changing.sale, changing.is_cancelled) = (Sale::with(record, &changing.amendment), false);
    let name = |at: usize| LineName::Position(at.try_into().expect("lines are limited"));
    let named: Vec<_> = units.into_iter().map(|(at, units)| (name(at), units)).collect();
    let event = ship(changing, &named, reference, true).expect("these units are open");
    customer_limits::recount(changing.state, order.id, &changing.sale);
    Ok(event)
}

/// Takes a shipment back. Its units that were cancelled before are cancelled again.
pub(super) fn take_back(
    changing: &mut Changing<'_>,
    shipment: LogIndex,
) -> Result<Event, Rejection> {
    let (order, found) = (changing.amendment.order, changing.amendment.shipments.iter());
    let lines = found.filter(|one| one.index == shipment).flat_map(|one| &one.lines);
    let (late, paid): (Vec<_>, Vec<_>) =
        lines.map(|(at, _)| *at).partition(|at| changing.is_of_late_parcel(*at as usize));
    if late.is_empty() {
        return unship(changing, shipment);
    }
    changing.check_refunds(late.len())?;
    changing.is_cancelled &= !paid.is_empty();
    let event = unship(changing, shipment)?;
    changing.amendment = changing.state.orders.amendment_of(order);
    let open = changing.amendment.open.iter().filter(|open| late.contains(&open.line));
    let named =
        Vec::from_iter(open.map(|it| (LineName::Position(it.line), it.allocated + it.waiting)));
    let nothing = RefundAmounts::new(Some(0), None);
    if !named.is_empty()
        && let Ok(event) = cancel_units(changing, &named, nothing, None)
    {
        changing.state.push_change(ChangeKind::Order, order, event);
        customer_limits::recount(changing.state, order, &changing.sale);
    }
    Ok(event)
}

/// The open units of the parcel, and a line for the cancelled ones of each item. `None` if it has
/// no cancelled units, or more units than the order has ever had.
fn plan(
    changing: &Changing<'_>,
    order: &Order,
    named: &[(LineName, u64)],
) -> Option<(Units, Vec<OrderLine>)> {
    let Changing { state, sale, amendment, .. } = changing;
    let open = amendment.open.iter().filter(|line| !line.skips_shipment);
    let mut open: Units = open.map(|it| (it.line as usize, it.allocated + it.waiting)).collect();
    let mut lines = Vec::new();
    if named.is_empty() {
        // The parcel has all that the order had at its time.
        let left_ms = state.source().time(state.log_time_ms());
        let later = amendment
            .additions()
            .iter()
            .find(|it| !it.is_late_parcel && it.source.time(it.at_ms) > left_ms);
        let is_known = |at: usize| later.is_none_or(|it| sale.index_of(at) < it.index);
        open.retain(|at, _| is_known(*at));
        lines.extend(cancelled(changing, left_ms, is_known).into_values());
    } else {
        let (mut left, all) = (cancelled(changing, 0, |_| true), std::mem::take(&mut open));
        for (at, (_, units)) in changing.find_lines(named, Purpose::Ship { has_left: true }).ok()? {
            let own = all.get(&at).map_or(0, |own| units.min(*own));
            open.extend((own > 0).then_some((at, own)));
            if units > own {
                let (position, most) = left.get_mut(&order.lines[at].item)?;
                *most = most.checked_sub(units - own)?;
                lines.push((*position, units - own));
            }
        }
    }
    let free = |(at, quantity): (usize, u64)| OrderLine {
        quantity,
        unit_price_cents: 0,
        ..order.lines[at].clone()
    };
    (!lines.is_empty()).then(|| (open, lines.into_iter().map(free).collect()))
}

/// For each item, one of its lines, and its cancelled units that are in no parcel yet. Of the
/// partial cancellations, only those after a time count.
fn cancelled(
    Changing { state, sale, amendment, is_cancelled, .. }: &Changing<'_>,
    after_ms: LogTimeMs,
    is_known: impl Fn(usize) -> bool,
) -> BTreeMap<ItemId, (usize, u64)> {
    let progress = sale.progress(amendment);
    let whole = progress.iter().enumerate().filter(|_| *is_cancelled);
    let whole = whole.map(|(at, line)| (at, sale.cancelled_units(at, line)));
    let partial = amendment.returns.iter().filter(|one| one.source.time(one.at_ms) > after_ms);
    let partial = partial.flat_map(|one| &one.subject.cancelled);
    let mut found = BTreeMap::new();
    for (at, units) in whole.chain(partial.map(|&(at, units)| (at as usize, units))) {
        if sale.ships(at) && is_known(at) {
            let (_, sum) = found.entry(sale.sold.lines[at].item).or_insert((at, 0u64));
            *sum = sum.saturating_add(units);
        }
    }
    for line in amendment.additions().iter().filter(|it| it.is_late_parcel).flat_map(|it| &it.lines)
    {
        found.entry(line.item).and_modify(|(_, sum)| *sum = sum.saturating_sub(line.quantity));
    }
    found.retain(|id, &mut (at, units)| {
        let fits = |item: &Arc<Item>| item.has_room_for(units) && units <= item.countable();
        units > 0 && state.item_since(*id, sale.index_of(at)).is_some_and(fits)
    });
    found
}

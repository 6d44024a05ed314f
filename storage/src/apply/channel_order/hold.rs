//! The only reservation of a channel order. It has the units that the order lacks.

use std::{collections::BTreeMap, sync::Arc};

use super::{Known, aside, difference::Items};
use crate::{
    apply::sales::{
        backorders::Backorders,
        cart::replace,
        orders::WantedLines,
        reservations::{Holder, check_ttl, expiry, release, reserve_as},
    },
    disk::level::{GOODS_IN_HAND, ONE_MEANING, WHOLE_ERASURES},
    model::{
        Author, ChannelOrder, Item, ItemId, Outcome, Own, Pickup, PlaceOrderLine, RefusedLine,
        Rejection, Reservation, Reserve, tracked_units, units_of,
    },
    state::State,
};

pub(super) fn hold(
    state: &mut State,
    request: &ChannelOrder,
    author: &Author,
    known: &Known<'_>,
    wanted: &[(String, u64)],
    ttl_ms: u64,
) -> Result<Outcome, Rejection> {
    check_revision(request, known)?;
    let pickup =
        if wanted.is_empty() { None } else { known.place_of_hold(state, request, author)? };
    let location = pickup.as_ref().map(|pickup| &pickup.location);
    let aside = known.aside.as_deref().filter(|row| {
        let held = tracked_units(&row.lines);
        let unsold = lacking(state, known, None, wanted).unwrap_or_default();
        row.pickup_location() == location
            && unsold.iter().any(|(_, it)| held.contains_key(&it.item))
    });
    let lacking = lacking(state, known, aside, wanted)?;
    if !lacking.is_empty() || aside.is_some() {
        check_ttl(state, ttl_ms, pickup.is_some())?;
    }
    let outcome = match lacking.is_empty() {
        true => {
            known.hold.as_ref().map(|hold| release(state, hold.id)).transpose()?;
            Outcome::NothingHeld(())
        }
        false => reserve(state, request, known, wanted, lacking, ttl_ms, pickup)?,
    };
    aside::earmark(state, request, aside.map(|row| row.id), ttl_ms);
    Ok(outcome)
}

/// A delayed hold must not replace a newer one, nor take units for an order that was cancelled.
fn check_revision(request: &ChannelOrder, known: &Known<'_>) -> Result<(), Rejection> {
    let of_hold = known.hold.as_ref().and_then(|hold| hold.order_revision);
    let newest = known.report.revision.max(of_hold.unwrap_or(0));
    match request.hold_revision {
        Some(revision) if revision < newest => Err(Rejection::HoldOutdated { newest }),
        _ => Ok(()),
    }
}

/// Frees what a report has left of the hold, unless the hold may be newer than that report. The
/// report of a declined payment can arrive while the customer pays again.
pub(super) fn end(
    state: &mut State,
    request: &ChannelOrder,
    hold: Option<&Reservation>,
    revision: u64,
) {
    if let Some(hold) = hold.filter(|hold| hold.order_revision.is_some_and(|own| own < revision)) {
        // It is no longer held if the report has sold all of its units.
        release(state, hold.id).ok();
    }
    aside::end_earmark(state, request, revision);
}

fn reserve(
    state: &mut State,
    request: &ChannelOrder,
    known: &Known<'_>,
    wanted: &[(String, u64)],
    lacking: Vec<(u32, PlaceOrderLine)>,
    ttl_ms: u64,
    pickup: Option<Pickup>,
) -> Result<Outcome, Rejection> {
    let texts = lacking.iter().map(|(place, line)| (line.item, &*wanted[*place as usize].0));
    let texts = Vec::from_iter(texts);
    let mut backorders = Backorders::default();
    for (place, line) in &lacking {
        if let Some(&is_accepted) = request.backorders.get(&wanted[*place as usize].0) {
            backorders.add(line.item, is_accepted);
        }
    }
    let (places, lines): (Vec<_>, Vec<_>) = lacking.into_iter().unzip();
    if let Some(pickup) =
        pickup.as_ref().filter(|it| it.is_in_hand && state.level() >= GOODS_IN_HAND)
    {
        for item in lines.iter().filter_map(|line| state.item(line.item)) {
            backorders.allow_in_hand(item.id, offer_in_hand(state, known, item, &pickup.location));
        }
    }
    let named = request.customer.as_deref().filter(|_| !has_erased_customer(state, known));
    let customer = named.map(Arc::from).or_else(|| match &known.order {
        Some(order) => {
            state.amendment(order.id)?.customer.as_ref().unwrap_or(&order.customer).clone()
        }
        None => known.hold.as_ref()?.customer.clone(),
    });
    if customer.is_none() {
        check_limits(state, known, &lines).map_err(|refusal| at_places(refusal, &places))?;
    }
    let order_created_ms = known.created_ms;
    let held = match known.hold.as_deref() {
        Some(hold) => {
            // A hold that returns to the pool gives up the longer time of a bound one.
            let is_unbound = hold.pickup.is_some() && pickup.is_none();
            let expires_ms =
                expiry(state, ttl_ms)?.max(if is_unbound { 0 } else { hold.expires_ms });
            let order_created_ms = hold.order_created_ms.or(order_created_ms);
            // A renewal without a revision may be newer than any report.
            let order_revision = request.hold_revision;
            let renewed = Reservation {
                customer,
                expires_ms,
                order_created_ms,
                pickup,
                order_revision,
                ..hold.clone()
            };
            replace(state, renewed, WantedLines { lines: &lines, stay_apart: false }, &backorders)
        }
        None => {
            let customer = customer.as_deref().map(str::to_owned);
            let reference = Some(request.reference.clone());
            let new = Reserve { lines, ttl_ms, customer, reference, ..Reserve::default() };
            let holder =
                Holder::Channel { order_created_ms, order_revision: request.hold_revision };
            reserve_as(state, &new, pickup, holder, &backorders)
        }
    };
    match held.map_err(|refusal| at_places(refusal, &places))? {
        Outcome::Reservation(row) if state.level() >= ONE_MEANING => {
            Ok(Outcome::Reservation(name_lines(state, row, &texts)))
        }
        outcome => Ok(outcome),
    }
}

/// Gives each line the text by which it was held, so that the report finds the same item even if
/// the office moves that text during the payment.
fn name_lines(
    state: &mut State,
    row: Arc<Reservation>,
    texts: &[(ItemId, &str)],
) -> Arc<Reservation> {
    let is_sku = |(id, text): &(ItemId, &str)| {
        state.item(*id).is_some_and(|item| item.sku.as_deref() == Some(text))
    };
    if texts.iter().all(is_sku) {
        return row;
    }
    let other = BTreeMap::from_iter(texts.iter().rev().filter(|one| !is_sku(one)).copied());
    let mut row = Reservation::clone(&row);
    for line in &mut row.lines {
        if let Some(text) = other.get(&line.item) {
            line.sku = Some(Arc::<str>::from(*text).into());
        }
    }
    let row = Arc::new(row);
    state.holds.put(&row);
    row
}

/// [`Item::offer_in_hand`] for a channel order, whose own promises refuse it nothing.
fn offer_in_hand(state: &State, known: &Known<'_>, item: &Item, location: &Arc<str>) -> u64 {
    let units = |row: &Reservation| units_of(&row.lines, item.id);
    let own = known.hold.as_deref().map_or_else(Own::default, |hold| Own {
        pickup: hold.pickup.as_ref(),
        units: units(hold),
        certain: 0,
    });
    let amendment = known.order.as_ref().and_then(|order| state.amendment(order.id));
    let open = amendment.iter().flat_map(|row| &row.open).filter(|line| line.item == item.id);
    let unshipped: u64 = open.map(|line| line.allocated + line.waiting).sum();
    item.offer_in_hand(location, own, unshipped + known.aside.as_deref().map_or(0, units))
}

/// The shop may still have the name, and a hold must not bring it back.
fn has_erased_customer(state: &State, known: &Known<'_>) -> bool {
    let erased = known.order.as_ref().and_then(|order| state.orders.erased().get(&order.id));
    state.level() >= WHOLE_ERASURES && erased.is_some_and(|fields| fields.customer)
}

/// Without a customer no count has the sold units, so the order itself must stay within the limits.
fn check_limits(
    state: &State,
    known: &Known<'_>,
    lines: &[PlaceOrderLine],
) -> Result<(), Rejection> {
    for booked in &known.report.lines {
        let item = booked.sold.item;
        let limit = state.item_since(item, booked.index).map_or(0, |item| item.customer_limit);
        if limit == 0 {
            continue;
        }
        let mut own = (0..).zip(lines).filter(|(_, one)| one.item == item);
        let Some((line, first)) = own.next() else { continue };
        let requested = own.fold(first.quantity, |sum, (_, one)| sum.saturating_add(one.quantity));
        let available = limit.saturating_sub(booked.units.quantity - booked.units.restocked);
        if requested > available {
            return Err(Rejection::CustomerLimit { line, item, requested, available, limit });
        }
    }
    Ok(())
}

/// The wanted units beyond those that are sold or put aside, each with its place in the request.
fn lacking(
    state: &State,
    Known { report, hold, .. }: &Known<'_>,
    aside: Option<&Reservation>,
    wanted: &[(String, u64)],
) -> Result<Vec<(u32, PlaceOrderLine)>, Rejection> {
    let items = Items::of(state, &report.lines, hold.as_ref().map_or(&[], |hold| &hold.lines));
    let booked =
        report.lines.iter().filter(|one| state.item_since(one.sold.item, one.index).is_some());
    let mut sold: BTreeMap<_, _> = booked.map(|one| (one.sold.item, one.units.quantity)).collect();
    for (item, units) in aside.map(|row| tracked_units(&row.lines)).unwrap_or_default() {
        let waiting = aside.map_or(0, |row| row.missing_of(item).waiting);
        *sold.entry(item).or_default() += units - waiting;
    }
    // An order can grow although one of its items is unknown, or was deleted.
    let unknown = report.unknown.iter().map(|(sku, one)| {
        (&**sku, if items.find(sku).is_some() { one.units.shipped } else { one.units.quantity })
    });
    let named = report.lines.iter().filter_map(|one| Some((one.sold.sku()?, one.units.quantity)));
    let mut reported: BTreeMap<_, _> = named.chain(unknown).collect();
    let mut lines = Vec::new();
    for (line, (sku, units)) in (0..).zip(wanted) {
        let item = items.find(sku).map(|item| item.id);
        let left = item.and_then(|item| sold.get_mut(&item));
        let mut none = 0;
        let left = left.or_else(|| reported.get_mut(sku.as_str())).unwrap_or(&mut none);
        let quantity = units.saturating_sub(*left);
        *left -= units - quantity;
        if quantity > 0 {
            let item =
                item.ok_or_else(|| Rejection::UnknownSku { line, sku: sku.as_str().into() })?;
            lines.push((line, PlaceOrderLine { item, quantity, ..PlaceOrderLine::default() }));
        }
    }
    Ok(lines)
}

/// Makes a refusal name the lines of the request, and not those of the reservation.
fn at_places(mut refusal: Rejection, places: &[u32]) -> Rejection {
    let correct = |line: &mut u32| *line = places[*line as usize];
    match &mut refusal {
        Rejection::OutOfStock { line, .. }
        | Rejection::NotForSale { line, .. }
        | Rejection::CustomerLimit { line, .. } => correct(line),
        Rejection::Lines { lines } => {
            for RefusedLine::UnknownItem { line, .. }
            | RefusedLine::OutOfStock { line, .. }
            | RefusedLine::PriceChanged { line, .. }
            | RefusedLine::NotForSale { line, .. }
            | RefusedLine::CustomerLimit { line, .. } in lines
            {
                correct(line);
            }
        }
        _ => {}
    }
    refusal
}

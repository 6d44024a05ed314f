//! Shipments: allocated units leave the shelf, and come back to it if a shipment is taken back.

use std::{collections::BTreeMap, sync::Arc};

use super::changing::{Changing, Purpose};
use crate::{
    apply::{
        sales::orders::check_open_orders,
        stock::{self, Movement, OfOrder, Parts, Restocked},
    },
    model::{
        Amendment, Event, ItemId, LISTED_LINES_MAX, LineName, LocationRefusal, LogIndex, MAIN,
        OpenLine, Rejection, SHIPMENTS_MAX, Shipment, Spot, Unshipped, WrongState,
    },
    state::State,
};

/// The most shelves that the shipments of an order remember. If a shipment is taken back, its
/// further units arrive at `main`.
const DRAWN_MAX: usize = 1000;

/// A parcel that `has_left` takes its waiting units as a sale at a till would.
pub(crate) fn ship(
    changing: &mut Changing<'_>,
    named: &[(LineName, u64)],
    reference: Option<&str>,
    has_left: bool,
) -> Result<Event, Rejection> {
    let order = changing.amendment.order;
    changing.check_placed()?;
    if !changing.amendment.commits || to_ship(&changing.amendment).next().is_none() {
        return Err(WrongState::OrderShipped { order }.into());
    }
    let mut wanted = Vec::from_iter(changing.find_lines(named, Purpose::Ship { has_left })?);
    let Changing { amendment, sale, .. } = changing;
    if named.is_empty() {
        let all = |line: &OpenLine| (line.line as usize, (0, line.allocated + line.waiting));
        wanted.extend(to_ship(amendment).map(all));
    }
    let mut lines = Vec::with_capacity(wanted.len());
    let mut items: BTreeMap<ItemId, Unshipped> = BTreeMap::new();
    let most = |open: &OpenLine| {
        open.allocated + if has_left && !open.skips_shipment { open.waiting } else { 0 }
    };
    for (position, (place, requested)) in wanted {
        let item = sale.sold.lines[position].item;
        match amendment.open_line(position) {
            Some(open) if (1..=most(open)).contains(&requested) => {
                let waiting = requested.saturating_sub(open.allocated);
                open.allocated -= requested - waiting;
                open.waiting -= waiting;
                lines.push((open.line, requested));
                if !open.is_untracked {
                    let sums = items.entry(item).or_default();
                    sums.allocated += requested - waiting;
                    sums.waiting += waiting;
                }
            }
            open => {
                let (ready, waiting) = open.map_or((0, 0), |open| (open.allocated, open.waiting));
                let line = (!named.is_empty()).then_some(place);
                return Err(Rejection::NotShippable { line, item, requested, ready, waiting });
            }
        }
    }
    amendment.open.retain(OpenLine::is_open);
    let (index, at_ms) = (changing.state.index(), changing.state.log_time_ms());
    let reference = reference.map(Arc::from);
    let pickup = amendment.pickup_location.clone();
    let mut drawn = find_shelves(changing.state, &items, pickup.as_ref(), has_left)?;
    drawn
        .truncate(DRAWN_MAX - amendment.shipments.iter().map(|one| one.drawn.len()).sum::<usize>());
    // Most orders have one shipment.
    amendment.shipments.reserve_exact(1);
    amendment.shipments.push(Shipment {
        lines,
        reference,
        index,
        at_ms,
        taken_back: None,
        drawn,
        source: changing.state.source().clone(),
    });
    // The shipment that completes an order may exceed the limits.
    if to_ship(amendment).next().is_some() {
        check_shipments(amendment)?;
    }

    // Nothing is refused from here on.
    changing.store();
    let of_order = OfOrder { id: order, pickup: pickup.as_ref() };
    for (&id, &closed) in &items {
        let parcel = Movement::listed_parcel(of_order, closed, changing.state.source().spot());
        stock::book(changing.state, id, &parcel, Event::Shipped);
    }
    Ok(Event::Shipped)
}

/// Checks the location of a planned shipment. Without a location, returns [`Shipment::drawn`].
fn find_shelves(
    state: &State,
    items: &BTreeMap<ItemId, Unshipped>,
    pickup: Option<&Arc<str>>,
    has_left: bool,
) -> Result<Vec<(ItemId, Arc<str>, u64)>, Rejection> {
    let mut drawn = Vec::new();
    if let Some(own) = pickup.filter(|own| !has_left && *own != state.source().shelf()) {
        return Err(LocationRefusal::CollectedAt(Arc::clone(own)).into());
    }
    if pickup.is_some() || !state.locations().are_several() {
        return Ok(drawn);
    }
    for (&id, closed) in items {
        let (item, units) = (state.item(id).expect("it has committed units"), closed.total());
        if state.source().location.is_none() {
            let origins = stock::origins(item, &state.source().spot(), units).into_iter();
            let further = origins.filter(|(location, _)| *location != *MAIN);
            drawn.extend(further.map(|(location, units)| (id, location, units)));
        } else if !has_left {
            stock::check_units(item, state.source().shelf(), units)?;
        }
    }
    Ok(drawn)
}

/// The lines with units that need a shipment.
fn to_ship(amendment: &Amendment) -> impl Iterator<Item = &OpenLine> {
    amendment.open.iter().filter(|line| !line.skips_shipment)
}

fn check_shipments(amendment: &Amendment) -> Result<(), Rejection> {
    let listed: usize = amendment.shipments.iter().map(|one| one.lines.len()).sum();
    let fits = amendment.shipments.len() <= SHIPMENTS_MAX && listed <= LISTED_LINES_MAX;
    match fits {
        true => Ok(()),
        false => Err(WrongState::TooManyShipments { order: amendment.order }.into()),
    }
}

/// Takes back the shipment with a log index. Returned units that were in no other shipment must
/// have arrived, so they stay shipped, in a shipment of their own.
pub(crate) fn unship(changing: &mut Changing<'_>, shipment: LogIndex) -> Result<Event, Rejection> {
    changing.check_placed()?;
    let Changing { state, sale, amendment, .. } = changing;
    let progress = sale.progress(amendment);
    let mut restocked = Restocked::of_sale(amendment, sale, state.source().spot());
    let found =
        amendment.shipments.iter_mut().find(|one| (one.index, one.taken_back) == (shipment, None));
    let (found, order) =
        found.zip(sale.order.as_ref()).ok_or(WrongState::UnknownShipment { shipment })?;
    let mut arrived =
        Shipment { lines: Vec::new(), reference: None, index: state.index(), ..found.clone() };
    let happened_ms = Some(found.source.time(found.at_ms));
    let origins = (found.source.shelf().clone(), std::mem::take(&mut arrived.drawn));
    found.taken_back = Some((state.index(), state.log_time_ms()));
    if amendment.open.is_empty() {
        check_open_orders(state)?;
    }
    let mut open: BTreeMap<u32, OpenLine> =
        amendment.open.iter().map(|open| (open.line, *open)).collect();
    for &(position, units) in found.lines.iter().rev() {
        let (sold, progress) = (&order.lines[position as usize], progress[position as usize]);
        let returned = progress.returned.saturating_sub(progress.shipped - units);
        arrived.lines.extend((returned > 0).then_some((position, returned)));
        let Some(units) = Some(units - returned).filter(|units| *units > 0) else { continue };
        let waiting = match sold.is_untracked {
            true => Some(0),
            false => restocked
                .item(state, sold.item, sale.index_of(position as usize), units)?
                .and_then(|back| back.unship(state, units, happened_ms)),
        };
        let waiting = waiting.ok_or(WrongState::ShipmentGone { item: sold.item })?;
        let line = open.entry(position).or_insert_with(|| OpenLine::of(position, sold));
        line.waiting += waiting;
        line.allocated += units - waiting;
    }
    amendment.open = open.into_values().collect();
    arrived.lines.reverse();
    amendment.shipments.extend(Some(arrived).filter(|one| !one.lines.is_empty()));
    check_shipments(amendment)?;

    // Nothing is refused from here on.
    changing.store();
    restocked.store_unshipped(changing.state, |state, item, mut left| {
        let mut parts = Parts::new();
        let drawn = origins.1.iter().filter(|(id, ..)| *id == item);
        for (name, most) in drawn.map(|(_, name, most)| (name, *most)).chain([(&origins.0, left)]) {
            let location = Some(Arc::clone(state.locations().or_main(name)));
            parts.extend((left > 0).then_some((Spot { location, happened_ms }, most.min(left))));
            left = left.saturating_sub(most);
        }
        parts
    });
    Ok(Event::Unshipped)
}

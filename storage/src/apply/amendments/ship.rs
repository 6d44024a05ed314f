//! Shipments: allocated units leave the shelf, and come back to it if a shipment is taken back.

use std::{collections::BTreeMap, sync::Arc};

use super::changing::{Changing, Purpose};
use crate::{
    apply::{
        sales::orders::check_open_orders,
        stock::{
            adjustment::StockMove,
            allocation::hand_over,
            item_change::{update_copy, update_counts, update_item},
            shelves::{self, Parts},
            taken_back::Restocked,
        },
    },
    disk::level::ONE_QUEUE,
    model::{
        Amendment, Event, Item, ItemId, LISTED_LINES_MAX, LineName, LogIndex, LogTimeMs, MAIN,
        OpenLine, Rejection, SHIPMENTS_MAX, Shipment, Source, StockReason, WrongState,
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
    // The allocated and the waiting units of each item.
    let mut items: BTreeMap<ItemId, (u64, u64)> = BTreeMap::new();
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
                    *sums = (sums.0 + requested - waiting, sums.1 + waiting);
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
    let mut drawn = find_shelves(changing.state, &items, has_left)?;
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
    for (&id, &units) in &items {
        take_from_shelf(changing.state, id, units, &[(None, units.0 + units.1)]);
    }
    Ok(Event::Shipped)
}

/// Checks the location of a planned shipment. Without a location, returns [`Shipment::drawn`].
fn find_shelves(
    state: &State,
    items: &BTreeMap<ItemId, (u64, u64)>,
    has_left: bool,
) -> Result<Vec<(ItemId, Arc<str>, u64)>, Rejection> {
    let mut drawn = Vec::new();
    if !state.locations().are_several() {
        return Ok(drawn);
    }
    for (&id, (allocated, waiting)) in items {
        let (item, units) = (state.item(id).expect("it has committed units"), allocated + waiting);
        if state.source().location.is_none() {
            let origins = shelves::origins(state, item, units).into_iter();
            let further = origins.filter(|(location, _)| *location != *MAIN);
            drawn.extend(further.map(|(location, units)| (id, location, units)));
        } else if !has_left {
            shelves::check_units(state, item, units)?;
        }
    }
    Ok(drawn)
}

pub(crate) fn take_from_shelf(
    state: &mut State,
    id: ItemId,
    (allocated, waiting): (u64, u64),
    parts: &[(Option<Arc<str>>, u64)],
) {
    // Allocated units lie on some shelf, so a store with one place needs no look-up.
    let is_plain =
        waiting == 0 && state.catalog.stocked().is_empty() && !state.locations().are_several();
    if !is_plain && state.item(id).is_some_and(|item| shelves::are_needed(state, item)) {
        return update_copy(state, id, Event::Shipped, |state, item| {
            // The order gives up its claim, and the pool loses what its shelves give.
            item.shelves_mut(state.index()).gained += i128::from(allocated);
            item.close(allocated, waiting);
            item.owed -= waiting;
            for (location, units) in parts {
                state.at(location.as_ref(), |state| {
                    shelves::depart(state, item, *units, StockReason::Shipped)
                });
            }
        });
    }
    let (units, happened_ms) = (allocated + waiting, state.source().happened_ms);
    if happened_ms.is_some() {
        state.note_shelf(id, -i128::from(units), happened_ms);
    } else if waiting == 0 {
        return update_counts(state, id, Event::Shipped, |item| item.close(allocated, 0));
    }
    let mut item = Item::clone(state.item(id).expect("it has committed units"));
    item.close(allocated, waiting);
    if state.is_before_count(&item) && item.has_room_for(units) {
        item.receive(units).expect("it has room");
        state.correct_count(&item, units.cast_signed());
    } else {
        item.take_back(waiting).expect("waiting units are sold");
        hand_over(state, &mut item, waiting);
    }
    update_item(state, item, Event::Shipped);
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
    let found =
        amendment.shipments.iter_mut().find(|one| (one.index, one.taken_back) == (shipment, None));
    let (found, order) =
        found.zip(sale.order.as_ref()).ok_or(WrongState::UnknownShipment { shipment })?;
    let mut arrived =
        Shipment { lines: Vec::new(), reference: None, index: state.index(), ..found.clone() };
    let shipped_ms = found.source.time(found.at_ms);
    let origins = (found.source.shelf().clone(), std::mem::take(&mut arrived.drawn));
    found.taken_back = Some((state.index(), state.log_time_ms()));
    if amendment.open.is_empty() {
        check_open_orders(state)?;
    }
    let mut open: BTreeMap<u32, OpenLine> =
        amendment.open.iter().map(|open| (open.line, *open)).collect();
    let mut restocked = Restocked::new(sale);
    for &(position, units) in found.lines.iter().rev() {
        let (sold, progress) = (&order.lines[position as usize], progress[position as usize]);
        let returned = progress.returned.saturating_sub(progress.shipped - units);
        arrived.lines.extend((returned > 0).then_some((position, returned)));
        let Some(units) = Some(units - returned).filter(|units| *units > 0) else { continue };
        let waiting = match sold.is_untracked {
            true => Some(0),
            false => restocked
                .item(state, (sold.item, sale.index_of(position as usize)), units)?
                .and_then(|back| put_on_shelf(state, &mut back.item, (units, shipped_ms))),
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
    for (item, units) in restocked.into_items() {
        let (mut parts, mut left) = (Parts::new(), units.unsigned_abs());
        let drawn = origins.1.iter().filter(|(id, ..)| *id == item.id);
        for (name, most) in drawn.map(|(_, name, most)| (name, *most)).chain([(&origins.0, left)]) {
            let location = Arc::clone(changing.state.locations().or_main(name));
            parts.extend((left > 0).then_some((Some(location), most.min(left))));
            left = left.saturating_sub(most);
        }
        store_unshipped(changing.state, item, (&parts, shipped_ms));
    }
    Ok(Event::Unshipped)
}

/// The parcel has never left, so a count since then has seen its units.
fn is_counted(item: &Item, shipped_ms: LogTimeMs) -> bool {
    Some(shipped_ms) < item.counted_ms
}

/// Stores an item after [`put_on_shelf`].
pub(crate) fn store_unshipped(
    state: &mut State,
    mut item: Item,
    (parts, shipped_ms): (&Parts, LogTimeMs),
) {
    if item.shelves.is_some() {
        for (location, units) in parts {
            let (location, happened_ms) = (location.clone(), Some(shipped_ms));
            let own = state.set_source(Source { location, happened_ms, ..state.source().clone() });
            state.note_sold_units(item.id, (*units).into(), StockReason::Unshipped);
            shelves::shift(state, &mut item, (*units).into());
            state.set_source(own);
        }
        update_item(state, item, Event::Unshipped);
        return;
    }
    let units = parts.iter().map(|(_, units)| units.cast_signed()).sum::<i64>();
    state.note_shelf(item.id, units.into(), Some(shipped_ms));
    if is_counted(&item, shipped_ms) {
        StockMove::by(-units, StockReason::Count).reported().move_units(state, &mut item);
        state.correct_count(&item, -units);
    }
    update_item(state, item, Event::Unshipped);
}

/// Puts shipped units on the shelf, and returns how many of them their order waits for. If others
/// wait, it takes its place in their queue, because the shipment may have taken their units.
pub(crate) fn put_on_shelf(
    state: &State,
    item: &mut Item,
    (units, shipped_ms): (u64, LogTimeMs),
) -> Option<u64> {
    let has_queue = item.waiting > 0 && state.level() >= ONE_QUEUE && !is_counted(item, shipped_ms);
    let waiting = item.unship(units)?;
    if item.shelves.is_some() {
        // The pool gains these units only when their shelf does.
        if has_queue {
            item.unallocate(units);
            item.lose(units);
            return Some(units);
        }
        item.shelves_mut(state.index()).gained -= i128::from(units);
    }
    if !has_queue {
        return Some(waiting);
    }
    item.unallocate(units - waiting);
    item.deliver(units - waiting);
    Some(units)
}

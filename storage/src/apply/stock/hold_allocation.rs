//! Shares the unsold units of a queue among its reservations: the oldest one gets arriving units
//! first, and the newest one loses missing units first.
//!
//! Commands only mark their queues. Afterwards the reservations of each of them wait for exactly
//! `reserved - stock` units again, whatever the command has done.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    disk::level::WAITING_HOLDS,
    model::{
        Event, Item, MissingUnits, OrderLine, Pickup, Queue, Reservation, ReservationId,
        tracked_units, units_of,
    },
    state::{Holds, State},
};

/// The units that the reservations of a queue lack according to the counters.
pub(super) fn lacking(item: &Item, queue: &Queue) -> u64 {
    let (reserved, unsold) = item.reserved_and_unsold(queue.location.as_ref());
    reserved.saturating_sub(unsold)
}

/// Marks a queue whose counters have changed, if its reservations lack units or have lacked some.
pub(super) fn mark(state: &mut State, item: &Item, queue: Queue) {
    let is_short = lacking(item, &queue) > 0 || state.holds.waiting_units(&queue) > 0;
    if is_short && state.level() >= WAITING_HOLDS {
        state.holds.mark_unshared(queue);
    }
}

/// Shares the units of the marked queues.
#[inline]
pub(crate) fn share_marked(state: &mut State) {
    if let Some(queues) = state.holds.take_unshared() {
        share(state, queues, |_| true);
    }
}

/// Shares the units of all items, when the cluster reaches [`WAITING_HOLDS`]. Missing units count
/// as lost unless their item allows back-orders.
pub(crate) fn share_all(state: &mut State) {
    let queues = state.holds.held_items().map(Queue::pool).collect();
    share(state, queues, |item| item.backorder_limit == Some(0));
}

fn share(state: &mut State, queues: BTreeSet<Queue>, is_loss: fn(&Item) -> bool) {
    // Each reservation is stored once, because an import can change all of its items.
    let mut changed: BTreeMap<ReservationId, Vec<MissingUnits>> = BTreeMap::new();
    for queue in queues {
        let Some(item) = state.item(queue.item) else { continue };
        let (lacking, is_loss) = (lacking(item, &queue), is_loss(item));
        let known = state.holds.waiting_units(&queue);
        let rows = match lacking > known {
            true => withdraw(&state.holds, queue, lacking - known, is_loss),
            false => serve(&state.holds, queue, known - lacking),
        };
        for (row, missing) in rows {
            changed.entry(row).or_default().push(missing);
        }
    }
    for (id, missing) in changed {
        store(state, id, missing);
    }
}

fn serve(holds: &Holds, queue: Queue, mut units: u64) -> Vec<(ReservationId, MissingUnits)> {
    let item = queue.item;
    let served = holds.waiting_in(queue).map_while(|row| {
        let MissingUnits { waiting, lost, .. } = row.missing_of(item);
        let given = Some(waiting.min(units)).filter(|given| *given > 0)?;
        units -= given;
        Some((
            row.id,
            MissingUnits { item, waiting: waiting - given, lost: lost.saturating_sub(given) },
        ))
    });
    served.collect()
}

fn withdraw(
    holds: &Holds,
    queue: Queue,
    mut units: u64,
    is_loss: bool,
) -> Vec<(ReservationId, MissingUnits)> {
    let (item, mut changed) = (queue.item, Vec::new());
    for row in holds.newest_holding(queue) {
        let mut missing = row.missing_of(item);
        let taken = units.min(units_of(&row.lines, item) - missing.waiting);
        missing.waiting += taken;
        missing.lost += if is_loss { taken } else { 0 };
        changed.push((row.id, missing));
        units -= taken;
        if units == 0 {
            break;
        }
    }
    changed
}

/// Stores a reservation with new numbers for some of its items.
fn store(state: &mut State, id: ReservationId, changed: Vec<MissingUnits>) {
    let before = state.holds.all().get(&id).expect("the lists are derived from the reservations");
    let has_fewer = changed.iter().any(|one| one.waiting > before.missing_of(one.item).waiting);
    let by_item: BTreeMap<_, _> =
        before.missing.iter().copied().chain(changed).map(|one| (one.item, one)).collect();
    let missing: Vec<_> = by_item.into_values().filter(|one| one.waiting > 0).collect();
    let event = match (has_fewer, missing.is_empty()) {
        (true, _) => Event::Waiting,
        (false, false) => Event::Allocated,
        (false, true) => Event::Ready,
    };
    let row = Reservation { missing, changed: Some(state.index()), ..Reservation::clone(before) };
    state.put_reservation(row, event);
}

/// The units that a reservation will wait for with these lines, before it reserves them. It keeps
/// those that it had on the shelf `before`, at the same place.
pub(crate) fn plan_missing(
    state: &State,
    lines: &[OrderLine],
    pickup: Option<&Pickup>,
    before: Option<&Reservation>,
) -> Vec<MissingUnits> {
    if state.level() < WAITING_HOLDS || pickup.is_some_and(|pickup| pickup.is_in_hand) {
        return Vec::new();
    }
    let held = before.map(|row| tracked_units(&row.lines)).unwrap_or_default();
    let missing = tracked_units(lines).into_iter().map(|(item, units)| {
        let earlier = before.map(|row| row.missing_of(item)).unwrap_or_default();
        let own = held.get(&item).unwrap_or(&0) - earlier.waiting;
        let location = pickup.map(|pickup| &pickup.location);
        let (reserved, unsold) =
            state.item(item).map_or((0, 0), |it| it.reserved_and_unsold(location));
        let waiting = units.saturating_sub(own).saturating_sub(unsold.saturating_sub(reserved));
        MissingUnits { item, waiting, lost: earlier.lost.min(waiting) }
    });
    missing.filter(|one| one.waiting > 0).collect()
}

/// The share of a channel's hold in the item's uncertain units. Newer holds of channels have theirs
/// first; other reservations are never asked again. Units within the limit of back-orders do not
/// count, because a new hold would get them.
pub(crate) fn uncertain_units(holds: &Holds, item: &Item, own: &Reservation) -> u64 {
    /// Bounds the work of an entry.
    const NEWER_MAX: usize = 1000;
    let beyond_limit = item.backordered().saturating_sub(item.backorder_limit.unwrap_or(0));
    let units = item.uncertain().saturating_sub(item.free()).min(beyond_limit);
    if units == 0 {
        return 0;
    }
    let on_shelf =
        |row: &Reservation| units_of(&row.lines, item.id) - row.missing_of(item.id).waiting;
    let newer = holds
        .newest_holding(Queue::pool(item.id))
        .take(NEWER_MAX)
        .take_while(|row| row.id > own.id);
    let theirs: u64 = newer.filter(|row| row.is_stock_only).map(|row| on_shelf(row)).sum();
    units.saturating_sub(theirs).min(on_shelf(own))
}

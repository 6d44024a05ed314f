//! Computes the bound units of each shelf again from the held reservations and the open orders.

use std::collections::BTreeMap;

use crate::{
    model::{Bound, Queue, tracked_units},
    state::{Findings, State},
};

pub(super) fn check_bound(state: &State, findings: &mut Findings) {
    let add = |sum: &mut u64, units: u64| *sum = sum.saturating_add(units);
    let mut derived: BTreeMap<Queue, Bound> = BTreeMap::new();
    for row in state.holds.held().filter(|row| row.pickup.is_some()) {
        for (item, units) in tracked_units(&row.lines) {
            let bound = derived.entry(row.queue(item)).or_default();
            if row.is_in_hand() {
                add(&mut bound.in_hand, units);
            } else {
                add(&mut bound.reserved, units);
                add(&mut bound.held, units.saturating_sub(row.missing_of(item).waiting));
            }
        }
    }
    for row in state.orders.amendments().range(..).filter(|row| row.pickup_location.is_some()) {
        for line in row.open.iter().filter(|line| !line.is_untracked) {
            let queue = Queue::of(line.item, row.pickup_location.as_ref());
            let bound = derived.entry(queue).or_default();
            add(&mut bound.allocated, line.allocated);
            add(&mut bound.waiting, line.waiting);
        }
    }
    for (id, item) in state.catalog.items().iter() {
        for shelf in item.stored_shelves().iter().filter(|shelf| shelf.bound.is_some()) {
            let (stored, location) = (shelf.counters(), &shelf.location);
            let promised = derived.remove(&Queue::of(*id, Some(location)));
            findings.expect(promised == Some(stored), || {
                format!("item {id} has {stored:?} at {location}, its promises give {promised:?}")
            });
            let mut shared = stored;
            shared.share(shelf.on_hand());
            findings.expect(shared == stored && state.locations().find(location).is_ok(), || {
                format!("item {id}: the units of {shelf:?} are not shared among its promises")
            });
        }
    }
    for (queue, promised) in derived {
        findings.expect(false, || format!("promises have {promised:?} in {queue:?}, no shelf has"));
    }
}

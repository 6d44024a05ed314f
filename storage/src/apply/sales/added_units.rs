//! Sells further units to an existing order, beginning with those of reservations.

use std::sync::Arc;

use super::reservations::finish;
use crate::{
    apply::{
        checks::customer_limits,
        stock::{self, Movement},
    },
    disk::level::KEPT_BACKORDERS,
    model::{
        Amendment, Event, Held, OpenLine, OrderId, Queue, QueuePlace, Reservation,
        ReservationStatus, SaleTerms, Spot, units_of,
    },
    state::State,
};

/// The most places in the queue that the units of one line have. Later units join the last one.
const PLACES_PER_LINE: usize = 4;

/// How an order takes further units.
pub(crate) struct Taking {
    /// The units come from these first.
    pub(crate) holds: [Option<Arc<Reservation>>; 2],
    /// Whether they are sold already, and so may take the units of other reservations.
    pub(crate) is_recorded: bool,
    pub(crate) place: QueuePlace,
    pub(crate) at: Spot,
    /// For the ledger.
    pub(crate) reference: Option<Arc<str>>,
}

/// The place behind all units that are sold so far.
pub(crate) fn end_of_queue(state: &State) -> QueuePlace {
    QueuePlace { behind: state.next_order_number() - 1, index: state.index() }
}

impl Taking {
    /// Frees the units of these lines in the holds that are bound otherwise than their order. That
    /// can serve the order, so the caller reads its amendment afterwards.
    pub(crate) fn free_elsewhere(
        &mut self,
        state: &mut State,
        order: OrderId,
        pickup: Option<&Arc<str>>,
        lines: impl Iterator<Item = (OpenLine, u64)> + Clone,
    ) {
        let elsewhere = |hold: &mut Arc<Reservation>| hold.pickup_location() != pickup;
        for hold in self.holds.iter_mut().filter_map(|hold| hold.take_if(elsewhere)) {
            let mut rest = Reservation::clone(&hold);
            for (line, units) in lines.clone() {
                let held = draw(&mut rest, &line, units);
                if held.units > 0 && !line.is_untracked {
                    let queue = Queue::of(line.item, hold.pickup_location());
                    stock::free_units(state, &queue, held, Event::Released);
                }
            }
            store_rest(state, &hold, rest, order);
        }
    }

    /// Sells units that a plan has checked. The caller stores the amendment.
    pub(crate) fn sell(
        &self,
        state: &mut State,
        amendment: &mut Amendment,
        lines: impl IntoIterator<Item = (OpenLine, u64)>,
    ) {
        let mut rests = self.holds.each_ref().map(|hold| hold.as_deref().cloned());
        let has_left = !amendment.commits && amendment.open.is_empty();
        let is_at_till =
            self.at.location.is_some() && has_left && amendment.pickup_location.is_none();
        for (line, units) in lines {
            let (mut held, mut missing) = (Held::default(), 0);
            for rest in rests.iter_mut().flatten() {
                let before = back_ordered(state, rest, &line);
                held.add(draw(rest, &line, units - held.units));
                missing += before - back_ordered(state, rest, &line);
            }
            let commits = amendment.commits && !line.skips_shipment;
            let spares_reserved = !self.is_recorded;
            let terms = SaleTerms { commits, is_queued: true, spares_reserved, missing };
            let terms = (!is_at_till).then_some(terms);
            let sale =
                Movement::added_sale((&*amendment).into(), units, terms, held, self.at.clone());
            let sale = sale.with_reference(self.reference.clone());
            let waiting = if line.is_untracked {
                0
            } else {
                stock::book(state, line.item, &sale, Event::Sold)
            };
            let allocated = if commits { units - waiting } else { 0 };
            open(amendment, OpenLine { allocated, waiting, place: self.place, ..line });
        }
        for (hold, rest) in self.holds.iter().flatten().zip(rests.into_iter().flatten()) {
            store_rest(state, hold, rest, amendment.order);
        }
    }
}

/// Adds unshipped units to an amendment.
pub(crate) fn open(amendment: &mut Amendment, new: OpenLine) {
    let lines = &mut amendment.open;
    let at = lines.partition_point(|one| (one.line, one.place) <= (new.line, new.place));
    let earlier = lines[..at].iter().rev().take_while(|one| one.line == new.line).count();
    if earlier >= PLACES_PER_LINE || earlier > 0 && lines[at - 1].place == new.place {
        lines[at - 1].allocated += new.allocated;
        lines[at - 1].waiting += new.waiting;
    } else if new.is_open() {
        lines.insert(at, new);
    }
}

/// The units for which a customer has agreed to wait. Their sale takes none of an earlier promise.
fn back_ordered(state: &State, hold: &Reservation, line: &OpenLine) -> u64 {
    if hold.missing.is_empty() || hold.pickup.is_some() || state.level() < KEPT_BACKORDERS {
        return 0;
    }
    let missing = hold.missing_of(line.item);
    missing.waiting - missing.lost
}

/// Takes at most these units out of a reservation.
fn draw(hold: &mut Reservation, wanted: &OpenLine, units: u64) -> Held {
    let (item, mut drawn) = (wanted.item, 0);
    let on_shelf = units_of(&hold.lines, item) - hold.missing_of(item).waiting;
    for line in &mut hold.lines {
        if (line.item, line.is_untracked) == (item, wanted.is_untracked) {
            let taken = line.quantity.min(units - drawn);
            line.quantity -= taken;
            hold.total_cents -= taken * line.unit_price_cents;
            drawn += taken;
        }
    }
    for missing in hold.missing.iter_mut().filter(|one| one.item == item) {
        missing.waiting -= drawn.saturating_sub(on_shelf);
        missing.lost = missing.lost.min(missing.waiting);
    }
    Held::of(hold.pickup.as_ref(), drawn, drawn.saturating_sub(on_shelf))
}

/// A reservation keeps its unused units, and is confirmed when it has none left.
fn store_rest(state: &mut State, hold: &Reservation, mut rest: Reservation, order: OrderId) {
    rest.lines.retain(|line| line.quantity > 0);
    rest.missing.retain(|one| one.waiting > 0);
    if rest.lines.is_empty() {
        finish(state, hold, ReservationStatus::Confirmed(order));
    } else if rest != *hold {
        customer_limits::recount_hold(state, &rest);
        state.put_reservation(Reservation { changed: Some(state.index()), ..rest }, Event::Edited);
    }
}

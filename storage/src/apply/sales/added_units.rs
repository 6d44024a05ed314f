//! Sells further units to an existing order, beginning with those of a reservation.

use std::sync::Arc;

use super::reservations::{finish, release_units};
use crate::{
    apply::{
        checks::customer_limits,
        stock::{
            item_change::{update_copy, update_item},
            shelves,
        },
    },
    model::{
        Amendment, Event, Item, LedgerRow, OpenLine, OrderId, QueuePlace, Reservation,
        ReservationStatus, SaleTerms, StockReason, units_of,
    },
    state::State,
};

/// The most places in the queue that the units of one line have. Later units join the last one.
const PLACES_PER_LINE: usize = 4;

/// How an order takes further units.
pub(crate) struct Taking {
    pub(crate) hold: Option<Arc<Reservation>>,
    /// Whether they are sold already, and so may take the units of other reservations.
    pub(crate) is_recorded: bool,
    pub(crate) place: QueuePlace,
    /// For the ledger.
    pub(crate) reference: Option<Arc<str>>,
}

/// The place behind all units that are sold so far.
pub(crate) fn end_of_queue(state: &State) -> QueuePlace {
    QueuePlace { behind: state.next_order_number() - 1, index: state.index() }
}

impl Taking {
    /// Sells units that a plan has checked. The caller stores the amendment.
    pub(crate) fn sell(
        &self,
        state: &mut State,
        amendment: &mut Amendment,
        lines: impl IntoIterator<Item = (OpenLine, u64)>,
    ) {
        let mut rest = self.hold.as_deref().cloned();
        let is_at_till =
            state.source().location.is_some() && !amendment.commits && amendment.open.is_empty();
        for (line, units) in lines {
            let held = rest.as_mut().map_or((0, 0), |rest| draw(rest, &line, units));
            let commits = amendment.commits && !line.skips_shipment;
            let waiting = match line.is_untracked {
                true => 0,
                false if is_at_till => {
                    self.hand_over(state, (&line, units), held.0);
                    0
                }
                false => self.sell_tracked(state, (&line, units), held, commits),
            };
            let allocated = if commits { units - waiting } else { 0 };
            open(amendment, OpenLine { allocated, waiting, place: self.place, ..line });
        }
        if let Some((hold, rest)) = self.hold.as_deref().zip(rest) {
            store_rest(state, hold, rest, amendment.order);
        }
    }

    /// Units that are added to the sale of a till leave its shelf.
    fn hand_over(&self, state: &mut State, (line, units): (&OpenLine, u64), held: u64) {
        self.push_row(state, (line, units), 0);
        update_copy(state, line.item, Event::Sold, |state, item| {
            release_units(item, held);
            item.sold += units;
            shelves::depart(state, item, units, StockReason::Sold);
            shelves::settle_pool(state, item);
            item.deliver(0);
        });
    }

    fn push_row(&self, state: &mut State, (line, units): (&OpenLine, u64), left_shelf: u64) {
        state.catalog.push_ledger(LedgerRow {
            reference: self.reference.clone(),
            shelf: Some(-left_shelf.cast_signed()),
            ..state.ledger_row(line.item, -units.cast_signed(), StockReason::Sold)
        });
    }

    /// Returns the units that wait.
    fn sell_tracked(
        &self,
        state: &mut State,
        (line, units): (&OpenLine, u64),
        (held, on_shelf): (u64, u64),
        commits: bool,
    ) -> u64 {
        let mut item = Item::clone(state.item(line.item).expect("the plan has found it"));
        if item.shelves.is_none() && shelves::are_needed(state, &item) {
            item.shelves_mut(state.index());
        }
        release_units(&mut item, held);
        let own = SaleTerms { commits, is_queued: true, spares_reserved: false, withheld: 0 };
        let further = SaleTerms { spares_reserved: !self.is_recorded, ..own };
        let waiting = item.sell(on_shelf, own) + item.sell(units - on_shelf, further);
        item.admit_backorders();
        let left_shelf = if commits || item.shelves.is_some() { 0 } else { units - waiting };
        self.push_row(state, (line, units), left_shelf);
        update_item(state, item, Event::Sold);
        waiting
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

/// Takes at most these units out of a reservation. Returns how many it had, and how many of them
/// are on the shelf.
fn draw(hold: &mut Reservation, wanted: &OpenLine, units: u64) -> (u64, u64) {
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
    (drawn, drawn.min(on_shelf))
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

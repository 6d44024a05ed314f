//! The chunks that an entry would read from the disk, for its proposer.
//!
//! No sale is applied while `apply` reads. So a proposer lets few such entries be in flight, and
//! itself reads the records of a request that needs many.

use super::apply_state::ApplyState;
use crate::{
    apply::past_orders::search::unsearched_from,
    model::{Author, Command, KeyClaim, OrderId, Outcome, Pool},
    state::{OrderLocation, State},
};

/// The most chunks that the entry of a bulk request reads.
pub const CHUNKS_PER_ENTRY: usize = 4;

impl ApplyState {
    /// About how many chunks the entry of a command and its reply would read now, if no cache had
    /// them. Does not wait for the disk.
    pub fn chunks_to_read(
        &self,
        key: Option<&KeyClaim>,
        command: &Command,
        author: &Author,
    ) -> usize {
        let state = &self.state;
        let of_key = |claim: &KeyClaim| -> usize {
            let candidates = self.candidates(claim, self.key_channel_of(author));
            candidates.map(|(number, _)| of_replay(state, number)).sum()
        };
        let of_command = match command {
            Command::PlaceOrders(batch) => {
                batch.orders.iter().filter_map(|one| one.key.as_ref()).map(of_key).sum()
            }
            Command::ImportOrders(orders)
                if unsearched_from(orders, state.level()) < state.orders.sales().base() =>
            {
                CHUNKS_PER_ENTRY
            }
            Command::Erase(_) => CHUNKS_PER_ENTRY,
            Command::ChannelOrder(_) => 0,
            // The refusal of a sale that was booked before has its order.
            _ => {
                let row = command.reservation().and_then(|id| state.holds.all().get(&id));
                let namesake = || command.unique_reference()?.1.found;
                row.and_then(|row| row.status.order())
                    .or_else(namesake)
                    .map_or(0, |id| of_order(state, id))
            }
        };
        let of_changed = self.changed_order(command).map_or(0, |id| of_change(state, id));
        of_command + of_changed + key.map_or(0, of_key)
    }

    /// The order that a command most likely changes. Does not wait for the disk.
    pub fn changed_order(&self, command: &Command) -> Option<OrderId> {
        let Command::ChannelOrder(request) = command else { return command.order() };
        let (orders, unsearched) =
            (&self.state.orders, request.search.rows..self.state.order_count());
        let later =
            || Some(orders.numbers().of_row(orders.bounds_of(&request.reference, unsearched)?.0));
        request.search.found.or_else(later)
    }
}

fn of_order(state: &State, id: OrderId) -> usize {
    usize::from(matches!(state.find_order(id), OrderLocation::InHistory { .. }))
}

/// The order and its amendment.
fn of_change(state: &State, id: OrderId) -> usize {
    of_order(state, id) * if state.has_in_memory(id) { 1 } else { 2 }
}

/// An idempotency record and the orders of its outcome.
fn of_replay(state: &State, number: u64) -> usize {
    match state.keys.recent(Pool::of(number)).get(number).map(|record| &record.outcome) {
        None => 2,
        Some(Outcome::Ordered(id)) => of_order(state, *id),
        Some(Outcome::Batch(batch)) => of_order(state, batch.first),
        Some(_) => 0,
    }
}

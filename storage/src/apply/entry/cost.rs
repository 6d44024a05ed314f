//! The chunks that an entry would read from the disk, for its proposer.
//!
//! No sale is applied while `apply` reads. So a proposer lets few such entries be in flight, and
//! itself reads the records of a request that needs many.

use super::apply_state::ApplyState;
use crate::{
    apply::past_orders::search::unsearched_from,
    model::{Command, KeyClaim, OrderId, Outcome, Pool},
    state::State,
};

/// The most chunks that the entry of a bulk request reads.
pub const CHUNKS_PER_ENTRY: usize = 4;

impl ApplyState {
    /// About how many chunks the entry of a command and its reply would read now, if no cache had
    /// them. Does not wait for the disk.
    pub fn chunks_to_read(&self, key: Option<&KeyClaim>, command: &Command) -> usize {
        let state = &self.state;
        let of_key = |claim: &KeyClaim| -> usize {
            self.record_numbers(&claim.key).map(|number| of_replay(state, number)).sum()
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
            Command::ChannelOrder(request) => {
                request.search.found.map_or(0, |id| of_change(state, id))
            }
            // The refusal of a sale that was booked before has its order.
            _ => {
                let row = command.reservation().and_then(|id| state.holds.all().get(&id));
                let namesake = || command.unique_reference()?.1.found;
                row.and_then(|row| row.status.order())
                    .or_else(namesake)
                    .map_or(0, |id| of_order(state, id))
            }
        };
        let of_changed = command.order().map_or(0, |id| of_change(state, id));
        of_command + of_changed + key.map_or(0, of_key)
    }
}

fn of_order(state: &State, id: OrderId) -> usize {
    usize::from(state.orders.row_of(id).is_some_and(|row| row < state.orders.sales().base()))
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

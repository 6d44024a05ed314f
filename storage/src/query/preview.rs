//! What a change of an order would do, so that a clerk sees shelves and money before it is booked.

use std::sync::Arc;

use super::{AmendmentReader, View};
use crate::{
    Result,
    apply::try_out,
    model::{FullOrder, OrderId, Outcome, Proposal},
};

impl View {
    /// Applies the change of an order to a copy of the state. Returns its outcome, and the order
    /// after it. May wait for the disk.
    pub fn preview_change(
        &self,
        order: OrderId,
        proposal: &Proposal,
    ) -> Result<(Outcome, Option<FullOrder>)> {
        let mut state = self.state.clone();
        state.set_history(&self.history);
        state.orders.detach(AmendmentReader::new(self).get(order)?.as_ref());
        let outcome = try_out(&mut state, proposal)?;
        let after = Self { state, history: Arc::clone(&self.history) };
        Ok((outcome, after.full_order(order)?))
    }
}

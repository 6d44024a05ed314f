//! Moves units of an item from the location of the current fact to another one.

use std::sync::Arc;

use super::shelves::shift;
use crate::{
    model::{Item, LedgerRow, StockReason},
    state::State,
};

/// Changes an item that is not stored yet, and adds two ledger rows that cancel out.
pub(crate) fn transfer(
    state: &mut State,
    item: &mut Item,
    (units, to): (i64, &Arc<str>),
    reference: Option<&Arc<str>>,
) {
    let from = &Arc::clone(state.location());
    for (location, delta, other) in [(from, -units, to), (to, units, from)] {
        state.at(Some(location), |state| {
            state.catalog.push_ledger(LedgerRow {
                reference: reference.cloned(),
                other_location: Some(Arc::clone(other)),
                ..state.ledger_row(item.id, delta, StockReason::Transfer)
            });
            shift(state, item, delta.into());
        });
    }
}

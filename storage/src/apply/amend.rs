//! Changes of an order's label and metadata.

use std::sync::Arc;

use super::{Effects, items::patched_metadata};
use crate::{
    amendments::Amendment,
    changes::{ChangeAction, ChangeKind},
    command::{AmendOrder, Outcome, Rejection},
    ids::LogIndex,
    metadata::Metadata,
    state::State,
};

pub(super) fn amend_order(
    state: &mut State,
    index: LogIndex,
    amend: &AmendOrder,
    effects: &mut Effects,
) -> Result<Outcome, Rejection> {
    let order = amend.order;
    if state.order_status(order).is_none() {
        return Err(Rejection::UnknownOrder { order });
    }
    let before = state.amendment_of(order);
    let mut after = before.clone();
    if let Some(label) = &amend.label {
        after.label = label.as_deref().map(Arc::from);
    }
    let metadata = match &before.metadata {
        Some(metadata) => metadata.clone(),
        None if before.erased.metadata => Metadata::default(),
        None => amend.sold.clone(),
    };
    if let Some(patched) = patched_metadata(&metadata, amend.metadata.as_ref())?
        && patched != metadata
    {
        after.metadata = Some(patched);
    }
    Ok(match after == before {
        true => Outcome::Amended(order),
        false => store_amendment(state, index, after, effects),
    })
}

/// Stores a changed amendment.
pub(super) fn store_amendment(
    state: &mut State,
    index: LogIndex,
    mut amendment: Amendment,
    effects: &mut Effects,
) -> Outcome {
    let order = amendment.order;
    amendment.index = index;
    state.push_change(index, ChangeKind::Order, order, ChangeAction::Changed);
    state.put_amendment(amendment);
    effects.amendments.push(order);
    Outcome::Amended(order)
}

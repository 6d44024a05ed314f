//! The old records that were read for a command before it has any effect.

use std::sync::Arc;

use crate::{
    model::{
        Cancellation, Known, Order, ReferenceSearch, Rejection, StockSearch, credited::Credited,
    },
    state::ChunkChange,
};

/// The records that a command needs besides the amendments, which are in the state afterwards.
#[derive(Default)]
pub(crate) struct Fetched {
    /// The order that it changes.
    pub(crate) order: Option<Arc<Order>>,
    /// The cancellations of the orders that it names, as they are stored.
    pub(crate) cancellations: Vec<Arc<Cancellation>>,
    /// What later imports have taken back of that order.
    pub(crate) credited: Credited,
    /// For each order that it imports.
    pub(crate) imported: Vec<Known>,
    /// The idempotency records that it erases data from.
    pub(crate) keys: Vec<ChunkChange>,
    /// The order that has the reference which it requires to be unique.
    pub(crate) namesake: ReferenceSearch,
    /// That order, if it is a channel order that the command may change.
    pub(crate) channel_order: Option<Arc<Order>>,
    /// For a change of stock with its own time or a unique reference.
    pub(crate) stock: Option<StockSearch>,
    /// For the raise of the feature level that changes the default of the stock policy.
    pub(crate) has_ordinary_orders: bool,
}

/// Refuses a sale whose reference is not unique, if it must be.
#[inline]
pub(crate) fn check_reference(fetched: Option<&Fetched>) -> Result<(), Rejection> {
    match fetched.map(|fetched| fetched.namesake) {
        Some(ReferenceSearch { is_reused: true, .. }) => Err(Rejection::ReferenceReused(())),
        Some(ReferenceSearch { is_hidden: true, .. }) => Err(Rejection::AlreadyBooked(())),
        Some(ReferenceSearch { found: Some(order), .. }) => {
            Err(Rejection::ReferenceTaken { order })
        }
        _ => Ok(()),
    }
}

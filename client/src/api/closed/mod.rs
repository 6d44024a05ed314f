//! The closed types of the API that have an open twin in [`crate::api`], which re-exports them.
//!
//! Programs build these types from all their fields, so they never change. A new field belongs to
//! the twin. Each file also has the conversions between the two that are needed.

pub(super) mod amendments;
pub(super) mod batches;
pub(super) mod changes;
pub(super) mod cluster;
pub(super) mod confirmations;
pub(super) mod files;
pub(super) mod items;
pub(super) mod orders;
pub(super) mod problem;
pub(super) mod reservations;
pub(super) mod stock;

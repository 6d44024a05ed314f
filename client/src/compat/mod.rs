//! The closed types of the API that have an open twin in [`crate::api`], which re-exports them.
//!
//! Programs build these types from all their fields, so they never change. A new field belongs to
//! the twin. Each file also has the conversions between the two that are needed.

pub(crate) mod amendments;
pub(crate) mod batches;
mod calls;
pub(crate) mod changes;
pub(crate) mod cluster;
pub(crate) mod confirmations;
pub(crate) mod files;
pub(crate) mod items;
pub(crate) mod orders;
pub(crate) mod problem;
pub(crate) mod reservations;

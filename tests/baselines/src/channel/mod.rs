//! Channel orders, as a shop system sends them: a hold, a report as paid and a report as shipped.

pub(crate) mod calls;
pub mod chain_store;
pub(crate) mod cluster;
pub(crate) mod old_store;
pub(crate) mod orders;
mod replica;
pub(crate) mod tables;

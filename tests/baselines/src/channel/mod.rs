//! Channel orders, as a shop system sends them: a hold, a report as paid and a report as shipped.

pub(crate) mod calls;
pub(crate) mod cluster;
pub mod old_store;
pub(crate) mod orders;
pub(crate) mod tables;

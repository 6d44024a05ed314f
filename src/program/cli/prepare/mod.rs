//! Turns arguments into the parts of a request: its key, its items and its charges.

pub(super) mod charges;
pub(super) mod named_items;
pub(super) mod pending_write;

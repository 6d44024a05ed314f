//! Turns arguments into the parts of a request: its key, items, charges and defaults.

pub(super) mod charges;
pub(super) mod local_time;
pub(super) mod named_items;
pub(super) mod pending_write;
pub(super) mod person;

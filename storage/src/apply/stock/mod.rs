//! The units of items.

pub(super) mod adjustment;
pub(super) mod allocation;
pub(super) mod hold_allocation;
pub(super) mod item_change;
pub(super) mod shelves;
pub(super) mod taken_back;
pub(super) mod transfer;

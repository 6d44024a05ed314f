//! The commands of a checkout: reservations, and the sale of their units.

pub(super) mod added_units;
pub(super) mod backorders;
pub(super) mod cart;
pub(super) mod confirm;
pub(super) mod credit;
pub(super) mod orders;
pub(super) mod reservations;

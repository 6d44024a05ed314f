//! The commands that change an order after its sale.

mod cancel;
mod changing;
mod edit;
pub(super) mod erase;
mod late_parcel;
pub(super) mod order_change;
mod refund;
pub(super) mod returns;
mod ship;

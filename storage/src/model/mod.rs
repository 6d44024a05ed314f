//! Layer 2: the records, the commands, and the rules that need one record only. Knows no state, and
//! reads no disk.

mod amendments;
mod catalog;
mod changes;
mod charges;
mod command;
mod currency;
mod erasure;
mod fulfillment;
mod full_order;
mod idempotency;
mod ids;
pub(crate) mod imported;
mod metadata;
mod order_numbers;
mod orders;
mod prices;
mod refunds;
mod registry;
mod reservations;
mod state_hash;
mod tokens;

pub use self::{
    amendments::*, catalog::*, changes::*, charges::*, command::*, currency::*, erasure::*,
    fulfillment::*, full_order::*, idempotency::*, ids::*, imported::*, metadata::*,
    order_numbers::*, orders::*, prices::*, refunds::*, registry::*, reservations::*,
    state_hash::*, tokens::*,
};

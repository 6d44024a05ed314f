//! Layer 2: the records, the commands, and the rules that need one record only. Knows no state, and
//! reads no disk.

mod amendments;
mod catalog;
mod changes;
mod charges;
mod command;
mod currency;
mod erasure;
mod filter_keys;
mod fulfillment;
mod full_order;
mod idempotency;
mod ids;
mod imported;
mod line_accounts;
mod lines;
mod metadata;
mod money;
mod order_numbers;
mod orders;
mod personal_fields;
mod policy;
mod prices;
mod refunds;
mod registry;
mod rejection;
mod reservations;
mod state_hash;
mod tokens;
mod used_fields;

pub use self::{
    amendments::*, catalog::*, changes::*, charges::*, command::*, currency::*, filter_keys::*,
    fulfillment::*, full_order::*, idempotency::*, ids::*, imported::*, lines::*, metadata::*,
    money::*, order_numbers::*, orders::*, personal_fields::*, policy::*, prices::*, refunds::*,
    registry::*, rejection::*, reservations::*, state_hash::*, tokens::*, used_fields::*,
};

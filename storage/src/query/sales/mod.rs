//! What has sold in a period: units and money, by the time at which each fact has happened, and by
//! the location that its units have left.
//!
//! Each order is divided into [`Share`]s, and a report adds them up. Finding the shares takes the
//! order, its amendment and its rows of the ledger, which costs some microseconds. So each replica
//! keeps the shares of each chunk of orders in a short form, the *sums of sales*:
//!
//! | file | job |
//! |---|---|
//! | `moves.rs` | finds the rows of the ledger that belong to each order |
//! | `places.rs` | says where the units of an order have left |
//! | `shares.rs` | divides the units and the money of an order |
//! | `piece.rs` | encodes the shares that one chunk has in one week |
//! | `sums.rs` | derives a chunk again when one of its orders has changed |
//! | `report.rs`, `item_*.rs` | add up the pieces of a period into the rows of `groups.rs` |
//!
//! A piece keeps the exact time of each fact, so it serves every period and time zone.

mod groups;
mod item_slots;
mod item_sums;
mod item_tally;
mod moves;
mod piece;
mod places;
mod report;
mod shares;
mod sums;

pub use self::{
    groups::{Day, GoneItem, SalesGroup, SalesQuery, SalesReport, SalesSums},
    shares::Share,
};

#[expect(clippy::disallowed_types, reason = "no result depends on its order")]
type HashMap<K, V> = std::collections::HashMap<K, V, foldhash::fast::FixedState>;

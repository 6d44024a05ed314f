//! The replicated settings.

use serde::{Deserialize, Serialize};

use super::Currency;
use crate::disk::Since;

/// The settings that outcomes depend on. They are replicated, so that they are equal on every node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Policy {
    /// How long an idempotency record is retained, in milliseconds of log time.
    pub key_retention_ms: u64,
    /// The most idempotency records. The oldest are pruned first.
    pub key_limit: u64,
    /// The stock of an item after an automatic restock, in units.
    pub restock_quantity: u64,
    /// The interval of automatic restocks, in milliseconds; `None` for none.
    pub restock_interval_ms: Option<u64>,
    /// The fewest rows of the change history to retain. The oldest are pruned in whole chunks.
    pub change_history: u64,
    /// The most prices to retain for an item, including the current one. The oldest are pruned
    /// first.
    pub price_history: u64,
    /// The most reservations held at the same time.
    pub reservation_limit: u64,
    /// The most ended reservations to retain. The earliest ended are pruned first.
    pub reservation_history: u64,
    /// The longest duration of a reservation, in milliseconds of log time.
    pub reservation_ttl_max_ms: u64,
    /// The currency of all amounts. `None` in a [`Command::SetPolicy`](super::Command::SetPolicy)
    /// keeps the current one, because clients that replace the policy may not know it.
    #[serde(with = "Since::<4>")]
    pub currency: Option<Currency>,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            key_retention_ms: 24 * 60 * 60 * 1000,
            key_limit: 1_000_000,
            restock_quantity: 50,
            restock_interval_ms: None,
            change_history: 1_000_000,
            price_history: 100,
            reservation_limit: 100_000,
            reservation_history: 100_000,
            reservation_ttl_max_ms: 24 * 60 * 60 * 1000,
            currency: None,
        }
    }
}

/// When sold units leave the shelf.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StockPolicy {
    /// Whether the units of new orders stay on hand until they are shipped. Otherwise they leave
    /// the shelf with the sale, or with their arrival.
    pub commits: bool,
    /// The most orders with unshipped units. They stay in memory.
    pub open_order_limit: u64,
    /// Whether `commits` is off only because the store is older than its default.
    #[serde(with = "Since::<17>")]
    pub is_undecided: bool,
}

/// The policy of the first log entry. Raising the feature level of a new store sets `commits`.
impl Default for StockPolicy {
    fn default() -> Self {
        Self { commits: false, open_order_limit: 1_000_000, is_undecided: false }
    }
}

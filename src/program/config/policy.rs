//! `[policy]`: the initial values of the replicated policy.

use pygmy_storage::model::{Currency, Policy};

use super::reader::Reader;
use crate::api::policy_range as range;

const HOUR_MS: u64 = 60 * 60 * 1000;

/// `[policy]` of a node: the replicated policy at bootstrap, ignored afterwards.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PolicySection {
    /// Retention of idempotency keys, in log time.
    pub key_retention_hours: u64,
    /// Maximum number of idempotency keys.
    pub key_limit: u64,
    /// Restock sold-out items automatically.
    pub restock: bool,
    /// Stock of an item after a restock.
    pub restock_quantity: u64,
    /// Interval of restocks.
    pub restock_interval_s: u64,
    /// Minimum number of changes kept for the change feed.
    pub change_history: u64,
    /// Maximum number of prices kept of an item.
    pub price_history: u64,
    /// Maximum number of held reservations.
    pub reservation_limit: u64,
    /// Maximum number of ended reservations that are kept.
    pub reservation_history: u64,
    /// Maximum duration of a reservation, in log time.
    pub reservation_ttl_max_s: u64,
    /// Currency of all amounts, an ISO 4217 code; `None` for none.
    pub currency: Option<String>,
}

/// The default of `restock_interval_s`. [`Policy::default`] has no interval, because restocking is
/// off.
const RESTOCK_INTERVAL_S: u64 = 30;
/// The default of `key_limit`. [`Policy::default`] keeps a lower one, because it is part of the
/// state before the first policy, and so of every replay of a log from its start.
const KEY_LIMIT: u64 = 10_000_000;

impl PolicySection {
    pub(super) fn read(mut reader: Reader<'_>) -> Self {
        let default = Policy::default();
        let section = Self {
            key_retention_hours: reader
                .number(
                    "key_retention_hours",
                    default.key_retention_ms / HOUR_MS,
                    range::KEY_RETENTION_HOURS,
                )
                .value,
            key_limit: reader.number("key_limit", KEY_LIMIT, range::KEY_LIMIT).value,
            restock: reader.switch("restock", default.restock_interval_ms.is_some()).value,
            restock_quantity: reader
                .number("restock_quantity", default.restock_quantity, range::RESTOCK_QUANTITY)
                .value,
            restock_interval_s: reader
                .number("restock_interval_s", RESTOCK_INTERVAL_S, range::RESTOCK_INTERVAL_S)
                .value,
            change_history: reader
                .number("change_history", default.change_history, range::CHANGE_HISTORY)
                .value,
            price_history: reader
                .number("price_history", default.price_history, range::PRICE_HISTORY)
                .value,
            reservation_limit: reader
                .number("reservation_limit", default.reservation_limit, range::RESERVATION_LIMIT)
                .value,
            reservation_history: reader
                .number(
                    "reservation_history",
                    default.reservation_history,
                    range::RESERVATION_HISTORY,
                )
                .value,
            reservation_ttl_max_s: reader
                .number(
                    "reservation_ttl_max_s",
                    default.reservation_ttl_max_ms / 1000,
                    range::RESERVATION_TTL_MAX_S,
                )
                .value,
            currency: reader.currency("currency"),
        };
        reader.finish();
        section
    }

    /// The replicated policy with these values.
    pub(super) fn policy(&self) -> Policy {
        Policy {
            key_retention_ms: self.key_retention_hours.saturating_mul(HOUR_MS),
            key_limit: self.key_limit,
            restock_quantity: self.restock_quantity,
            restock_interval_ms: self.restock.then(|| self.restock_interval_s.saturating_mul(1000)),
            change_history: self.change_history,
            price_history: self.price_history,
            reservation_limit: self.reservation_limit,
            reservation_history: self.reservation_history,
            reservation_ttl_max_ms: self.reservation_ttl_max_s.saturating_mul(1000),
            currency: self.currency.as_deref().and_then(Currency::parse),
        }
    }
}

//! The released types for changes of the stock, and for their ledger.

use serde::{Deserialize, Serialize};

use crate::api::{ChangeStockBody, LedgerDetailsPage, LedgerRowDetails};

/// `POST /v1/items/{id}/stock`: either `delta` or `set`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ChangeStock {
    /// Units to add, or to remove if negative.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(minimum = -1_000_000_000_000i64, maximum = 1_000_000_000_000i64)
    )]
    pub delta: Option<i64>,
    /// The units on hand, including those that are sold and not shipped. Also named `on_hand`.
    #[serde(default, alias = "on_hand", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub set: Option<u64>,
    /// `received`, `count`, `damaged`, `returned` or `correction`.
    #[cfg_attr(
        feature = "openapi",
        schema(pattern = "^(received|count|damaged|returned|correction)$")
    )]
    pub reason: String,
    /// The caller's own reference, kept in the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
}

/// `GET /v1/items/{id}/ledger`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LedgerPage {
    /// The rows, newest first.
    pub rows: Vec<LedgerRow>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

/// A change of an item's stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LedgerRow {
    /// Added units; removed ones if negative.
    pub delta: i64,
    /// `sold`, `cancelled`, `received`, `count`, `damaged`, `returned`, `correction`, `restock` or
    /// `deleted`.
    pub reason: String,
    /// The reference in the request that changed the stock, or that of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// `sold` and `cancelled`: the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<u64>,
    /// `sold`: the reservation that was confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// Log index of the change.
    pub index: u64,
    /// Log time of the change, RFC 3339 UTC.
    pub at: String,
}

impl From<ChangeStock> for ChangeStockBody {
    fn from(ChangeStock { delta, set, reason, reference }: ChangeStock) -> Self {
        Self { delta, set, reason, reference, ..Self::default() }
    }
}

impl From<LedgerDetailsPage> for LedgerPage {
    fn from(LedgerDetailsPage { rows, next_cursor }: LedgerDetailsPage) -> Self {
        Self { rows: rows.into_iter().map(Into::into).collect(), next_cursor }
    }
}

impl From<LedgerRowDetails> for LedgerRow {
    fn from(row: LedgerRowDetails) -> Self {
        let LedgerRowDetails { delta, reason, reference, order, reservation, index, at, .. } = row;
        Self { delta, reason, reference, order, reservation, index, at }
    }
}

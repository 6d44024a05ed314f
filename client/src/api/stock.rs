//! Changes of the stock, and their ledger.

use serde::{Deserialize, Serialize};

/// `POST /v1/items/{id}/stock`: `delta`, `set` or `undo`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ChangeStock))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChangeStockBody {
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
    /// The `index` of a write-off in the item's ledger, which is taken back as of its time and
    /// location. It needs that write-off's `reason`. With it, `delta` is what that write-off should
    /// have been, and the only other field is `note`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undo: Option<u64>,
    /// `received`, `count`, `returned` or `correction`; for a loss `damaged`, `stolen`, `sent_back`
    /// (to the supplier) or `given_away`.
    #[cfg_attr(
        feature = "openapi",
        schema(
            pattern = "^(received|count|damaged|stolen|sent_back|given_away|returned|correction)$"
        )
    )]
    pub reason: String,
    /// The caller's own reference, kept in the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, the item gets only one change with this `reason` and `reference`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// A remark for the ledger, such as the cause of a loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub note: Option<String>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened; by default at the token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// As in a delivery or a count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_goods: Option<bool>,
}

impl ChangeStockBody {
    /// A change that adds units, or removes them if they are negative.
    pub fn delta(units: i64, reason: impl Into<String>) -> Self {
        Self { delta: Some(units), reason: reason.into(), ..Self::default() }
    }

    /// A count that has found these units on hand.
    pub fn count(units: u64) -> Self {
        Self { set: Some(units), reason: "count".to_owned(), ..Self::default() }
    }
}

/// `GET /v1/items/{id}/ledger`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = LedgerPage))]
#[non_exhaustive]
pub struct LedgerDetailsPage {
    /// The rows, newest first.
    pub rows: Vec<LedgerRowDetails>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

/// A change of an item's stock.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = LedgerRow))]
#[non_exhaustive]
pub struct LedgerRowDetails {
    /// Added units; removed ones if negative.
    pub delta: i64,
    /// `sold`, `cancelled`, `received`, `count`, `damaged`, `stolen`, `sent_back`, `given_away`,
    /// `returned`, `correction`, `restock`, `deleted` or `transfer`. With `location` also
    /// `shipped`, `unshipped` and `committed`.
    pub reason: String,
    /// The reference in the request that changed the stock, or that of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The remark in the request that changed the stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The order that has caused it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<u64>,
    /// `sold`: the reservation that was confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// Log index of the change.
    pub index: u64,
    /// Log time of the change, RFC 3339 UTC.
    pub at: String,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The sales channel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// When it has happened, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// For a count: the units that it has found.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted: Option<u64>,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// For a transfer: the location at its other end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_location: Option<String>,
}

/// `/v1/policy/stock`: when sold units leave the shelf.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StockPolicy {
    /// `true`, as in a new store: the units of new orders stay on hand, as `committed`, until they
    /// are shipped. `false`: they leave the shelf with the sale.
    pub commit_until_shipped: bool,
    /// The most orders with unshipped units; 1,000,000 if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1, maximum = 100_000_000u64))]
    pub open_order_limit: Option<u64>,
}

impl StockPolicy {
    /// A policy with the default limit.
    pub fn new(commit_until_shipped: bool) -> Self {
        Self { commit_until_shipped, open_order_limit: None }
    }
}

//! The price history of an item.

use serde::{Deserialize, Serialize};

/// `GET /v1/items/{id}/prices`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Prices))]
#[non_exhaustive]
pub struct PricesDetails {
    /// The retained prices, oldest first; the last one is in force.
    pub prices: Vec<Price>,
    /// The lowest price of the last 30 days, with the one in force. Null if the retained prices
    /// reach back neither 30 days nor to the item's creation.
    pub lowest_30_days_cents: Option<u64>,
    /// If the price in force is a reduction: the lowest price of the 30 days before it, which shops
    /// in the EU must show. Missing if it is no reduction, or if the retained prices do not reach
    /// back far enough.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lowest_before_reduction_cents: Option<u64>,
}

/// A price of an item, with the time in which it was in force.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Price {
    /// The price in cents.
    pub price_cents: u64,
    /// Log time of its beginning, RFC 3339 UTC.
    pub from: String,
    /// Log time of its end, RFC 3339 UTC; null for the one in force.
    pub to: Option<String>,
}

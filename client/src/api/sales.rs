//! The report of what has sold.

use serde::{Deserialize, Serialize};

use super::is_zero;

/// `GET /v1/sales`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SalesReport {
    /// The rows: by date, and then those with the most sold units first.
    pub rows: Vec<SalesRow>,
    /// The sums of all pages, for each currency.
    pub totals: Vec<SalesRow>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
    /// The channel orders that have sold units, of all pages. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub channel_orders: u64,
}

/// The sums of one group in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SalesRow {
    /// By `day`: the date in the requested time zone, like `2026-12-18`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub date: Option<String>,
    /// By `channel`: the sales channel. Missing for orders without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// By `item`: the item number. Missing for shipping, and for refunds that name no units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The item's SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The item's title.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Sold units.
    pub sold: u64,
    /// Returned and cancelled units.
    pub returned: u64,
    /// What customers have paid, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub sales_cents: i128,
    /// What they have got back, in cents: 0 or negative.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub refunds_cents: i128,
    /// The sum of both, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub amount_cents: i128,
    /// The tax in it, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub tax_cents: i128,
    /// The currency, an ISO 4217 code. Missing if the store had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of its amounts. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// The units that can be sold now. Missing if the item is deleted or untracked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// The item's reorder point.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder_point: Option<u64>,
    /// By `location`: the one that the units have left. Missing for units that wait for their
    /// shipment, and for orders without stock that name no location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// Those of the sold units that are in channel orders, so that no amount includes them. Missing
    /// if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unpriced_sold: u64,
    /// The same for the returned units.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unpriced_returned: u64,
    /// The orders that have sold these units, channel orders included. Missing if there are none,
    /// and in a row by `item`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub orders: u64,
}

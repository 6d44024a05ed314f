//! The view of all systems that sell.

use serde::{Deserialize, Serialize};

/// `GET /v1/channels`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelList {
    /// A row for each token that has a channel or has reported channel orders, sorted by channel.
    pub channels: Vec<ChannelStatus>,
    /// `true` if so many sales wait for their SKUs that each channel has only its own room for
    /// further ones. A row then has `left_out` if that is full, too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unknown_skus_full: bool,
}

/// What the store has heard from one token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelStatus {
    /// The token's channel. Missing if it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The token's name. Missing for the reports without a token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    /// The token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// `true` if the token is revoked or has expired.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub token_ended: bool,
    /// The time of its last accepted report or order, RFC 3339 UTC, up to 10 s too early. Missing
    /// if it has sent none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_report_at: Option<String>,
    /// Its refused requests of the last 7 days by their code, the newest first.
    pub refusals: Vec<ChannelRefusal>,
    /// Its reports that were not booked, because they had a lower revision and other lines than
    /// their order. Missing after 7 days without any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignored_reports: Option<IgnoredReports>,
    /// The number of its orders whose sales wait for an item with their SKU.
    pub unknown_orders: u64,
    /// The first 100 of these SKUs, those with the most orders first.
    pub unknown_skus: Vec<UnknownSku>,
    /// Its orders whose sales of unknown SKUs the store had no room to keep. Missing after 7 days
    /// without any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_out: Option<LeftOutOrders>,
}

/// The orders of a token whose unknown SKUs are booked only if their reports are sent again.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct LeftOutOrders {
    /// Their number since the last week without any.
    pub count: u64,
    /// The lowest number of these orders.
    pub first_order: u64,
    /// The highest number of these orders.
    pub last_order: u64,
    /// The time of the newest one's report, RFC 3339 UTC.
    pub last_at: String,
}

/// `DELETE /v1/unknown-skus`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DismissedSales {
    /// The number of orders whose sales of these SKUs no longer wait.
    pub orders: u64,
}

/// The requests of a token that were refused with one code.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelRefusal {
    /// The `code` of the problem, or `late_booking` for a waiting sale that cannot be booked.
    pub code: String,
    /// The beginning of the newest one's `detail`.
    pub detail: String,
    /// The number of requests since `first_at`.
    pub count: u64,
    /// The time of the first one after a day without any, RFC 3339 UTC.
    pub first_at: String,
    /// The time of the newest one, RFC 3339 UTC.
    pub last_at: String,
}

/// The reports of a token that had an outdated revision.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct IgnoredReports {
    /// Their number since the last day without any.
    pub count: u64,
    /// The time of the newest one, RFC 3339 UTC.
    pub last_at: String,
}

/// A reported SKU that no item has.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct UnknownSku {
    /// The text in the reports.
    pub sku: String,
    /// The number of its orders.
    pub orders: u64,
    /// Their sold units.
    pub units: u64,
    /// The time of the oldest of these orders, RFC 3339 UTC.
    pub first_at: String,
    /// The item that has the text by now. If its sales stay in this list, `refusals` says why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The item of which the text is the barcode of a case. Do not give it that code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub case_of: Option<u64>,
}

//! The journal: all payments and refunds.

use serde::{Deserialize, Serialize};

/// A payment or a refund. It never changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JournalRow {
    /// Its identity, such as `sale-17` or `return-17-2`.
    pub id: String,
    /// `sale`, `return`, `refund` (without goods) or `cancellation`.
    pub kind: String,
    /// Log time, RFC 3339 UTC.
    pub at: String,
    /// The order number.
    pub order: u64,
    /// The amount that the shop gets, in cents; negative if it pays it back.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub amount_cents: i128,
    /// The tax in it, in cents, with the same sign.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub tax_cents: i128,
    /// The currency, an ISO 4217 code. Missing if the store had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of its amounts. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// Log index: the `Pygmy-Index` of the write.
    pub index: u64,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The sales channel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// When it has happened, RFC 3339 UTC, if the request says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
}

/// `GET /v1/journal`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JournalPage {
    /// The rows, oldest first.
    pub rows: Vec<JournalRow>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

/// The sums of one day in one currency.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JournalDay {
    /// The date in the requested time zone, like `2026-12-18`.
    pub date: String,
    /// The currency, an ISO 4217 code. Missing if the store had none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency: Option<String>,
    /// The decimals of its amounts. Missing if they are 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub currency_decimals: Option<u8>,
    /// The number of sales.
    pub sales: u64,
    /// Their sum, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub sales_cents: i128,
    /// The number of returns, refunds and cancellations.
    pub refunds: u64,
    /// Their sum, in cents: 0 or negative.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub refunds_cents: i128,
    /// The sum of all rows, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub amount_cents: i128,
    /// The tax in it, in cents.
    #[cfg_attr(feature = "openapi", schema(value_type = i64))]
    pub tax_cents: i128,
}

/// `GET /v1/journal/days`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct JournalDays {
    /// The days with rows, oldest first. All sums of a day are on one page.
    pub days: Vec<JournalDay>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

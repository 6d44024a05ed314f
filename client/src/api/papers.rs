//! Deliveries, transfers and counts, as the store lists them by their references.

use serde::{Deserialize, Serialize};

use super::is_zero;

/// `GET /v1/deliveries`, `GET /v1/transfers` and `GET /v1/counts`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockPaperPage {
    /// The rows. A page can have fewer than its limit, and still have a next one.
    pub papers: Vec<StockPaper>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

/// All that one reference has delivered, moved or counted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockPaper {
    /// The reference.
    pub reference: String,
    /// `booked`; `undone`; `expected`, while units are incoming; `open`, while a count collects
    /// parts; or `booking`, if such a count is booked in part.
    pub status: String,
    /// Where it has happened; for a transfer, its starts.
    pub locations: Vec<String>,
    /// The ends of a transfer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// The number of its items.
    pub items: u64,
    /// The units that were delivered, moved or counted.
    pub units: u64,
    /// The units of an expected delivery that have not arrived. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub incoming: u64,
    /// The units that a count has missed. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub missing: u64,
    /// The units that a count has found beyond the books. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub found: u64,
    /// The time of its first line, RFC 3339 UTC. Missing if nothing has arrived yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// If the request names the `reference` of a count: the first 10,000 shelves that it has left
    /// as they were, and that were not counted since. Their `quantity` is that of the books.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recount: Vec<StockPaperLine>,
    /// The parts of an open count, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<StockPaperPart>,
    /// If the request names the `reference`: its first 10,000 lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<StockPaperLine>,
    /// Whether it was entered as goods on order, and has booked no units under its own reference.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_order: bool,
    /// The deliveries that have named this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub deliveries: Vec<String>,
    /// The order that this delivery has named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// If it is undone only at the requested `location`: the locations at which it is booked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub elsewhere: Vec<String>,
}

/// The units of one item in a delivery, a transfer or a count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockPaperLine {
    /// The item number.
    pub item: u64,
    /// The item's SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The first 60 characters of its title.
    pub title: String,
    /// The location, for a transfer its start.
    pub location: String,
    /// The end of a transfer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// The delivered, moved or counted units. For an expected line, those of all its deliveries.
    pub quantity: u64,
    /// The units that were expected. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub expected: u64,
    /// By how much a count has changed the shelf.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference: Option<i64>,
    /// The time of its first units, RFC 3339 UTC. Missing if none have arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
}

/// What one clerk or one file has added to an open count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockPaperPart {
    /// Its name.
    pub name: String,
    /// The location of its count.
    pub location: String,
    /// The number of its items.
    pub items: u64,
    /// Their units.
    pub units: u64,
    /// The time of its first line, RFC 3339 UTC.
    pub happened_at: String,
}

//! What a shop can sell.

use serde::{Deserialize, Serialize};

/// The most SKUs of one request for stock.
pub const STOCK_SKUS_MAX: usize = 200;

/// The stock under some SKUs at one log index.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Stock {
    /// One line for each SKU.
    pub items: Vec<StockLine>,
    /// The log index of these numbers. Of two answers from one cluster, keep that with the higher.
    pub index: u64,
    /// The cluster in which the index is valid. A restore changes it.
    pub cluster_id: String,
    /// For the list of changes: the `since` of the next request. Store it with the lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_since: Option<String>,
    /// Whether further pages follow. Ask again at once with `next_since`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more: bool,
    /// `true`: the store was restored or replaced after `since`, so this is the first page of the
    /// whole list. Report your orders again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restored: bool,
}

impl Stock {
    /// The line of a SKU, as the request has written it.
    pub fn line(&self, sku: &str) -> Option<&StockLine> {
        self.items.iter().find(|line| line.sku == sku)
    }
}

/// What a new hold finds under a SKU.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockLine {
    /// The SKU of the request. In a list: the SKU, a code or a former SKU of an item.
    pub sku: String,
    /// The number of its item. Missing if no item has this text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// Without `item`: the texts of items that differ from this one only in their capitals. Such an
    /// item is most likely the same product, so use its text.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_capitals: Vec<String>,
    /// Whether a hold gets one unit.
    pub orderable: bool,
    /// The most units that a hold gets, with back-orders, and within the limit for each customer.
    pub max_quantity: u64,
    /// The units that can be sold without a back-order. 0 if the item is inactive or not tracked.
    pub available: u64,
    /// The units that are promised beyond the stock.
    pub backordered: u64,
    /// The units in the holds of the caller's channel. `available` already lacks them.
    pub held: u64,
    /// Whether the store counts the units of the item.
    pub tracked: bool,
}

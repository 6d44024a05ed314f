//! Items and topics, as the store shows them.

use serde::{Deserialize, Serialize};

use super::{Advice, ItemLocation, Metadata, is_zero};

/// An item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Item))]
#[non_exhaustive]
pub struct ItemDetails {
    /// The item number.
    pub id: u64,
    /// The shop's own stock keeping unit, unique among items. Missing if the item has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The title.
    pub title: String,
    /// The topic it is listed under.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units on hand, including reserved and committed ones.
    pub stock: u64,
    /// Units held by reservations.
    pub reserved: u64,
    /// Units on hand that can be sold now. Without `locations`,
    /// `stock - reserved - committed - withheld`, but at least 0.
    pub available: u64,
    /// Log index of the last change; the item's ETag.
    pub version: u64,
    /// When the item was created: log time, RFC 3339 UTC.
    pub created_at: String,
    /// When the item last changed: log time, RFC 3339 UTC.
    pub updated_at: String,
    /// The shop's own strings by key. Missing if the item has none.
    #[serde(default, skip_serializing_if = "Metadata::is_empty")]
    pub metadata: Metadata,
    /// Units that may be sold beyond the stock. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub backorder_limit: u64,
    /// Units sold or reserved beyond the stock: the next ones to be received are theirs. Missing if
    /// there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub backordered: u64,
    /// The same as `stock`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_hand: Option<u64>,
    /// Sold units that have not left the shelf, or have not arrived on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub committed: Option<u64>,
    /// `false` if the item is not for sale. Missing otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// `false` if orders take no units of it, as for postage and downloads. Missing otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// The most units that one customer may have in orders and reservations. Missing if there is no
    /// limit.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub customer_limit: u64,
    /// Whether sold units need a shipment. Missing if that follows `track_stock`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
    /// It is to be reordered at this many available units, or fewer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reorder_point: Option<u64>,
    /// Its units by location. Missing if all are at `main`, and none is bound or a safety stock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locations: Vec<ItemLocation>,
    /// The units by which its shelves are below zero. They lower `available`. Missing if there are
    /// none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unbooked: u64,
    /// Units that a shelf lacked before its count, and that may be missing on another shelf. They
    /// lower `available`. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub withheld: u64,
    /// The counts that have found those units, oldest first. Missing if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withheld_by: Vec<super::WithholdingCount>,
    /// Its barcodes, and the numbers of its suppliers. Missing if it has none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub codes: Vec<String>,
    /// Its last four SKUs, which still name it, oldest first. Missing if it has had none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_skus: Vec<String>,
    /// Only in a listing: its texts that another item has, too. Missing if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared_codes: Vec<SharedCode>,
    /// Units of expected deliveries that have not arrived. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub incoming: u64,
    /// Only in the reply to a change of stock: warnings like `doubled` or `short_reservations`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
}

/// A SKU, a code or a former SKU that two items have, as a store from version 0.7.0 can.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SharedCode {
    /// The text, as this item has it.
    pub code: String,
    /// The number of the other item.
    pub with: u64,
    /// The number of the item that this text sells.
    pub means: u64,
}

/// `GET /v1/topics`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Topics {
    /// The topics that have items, by name.
    pub topics: Vec<Topic>,
}

/// A topic.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Topic {
    /// The name.
    pub topic: String,
    /// The number of its items.
    pub items: usize,
}

/// `GET /v1/items` with all fields of the items.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ItemPage))]
#[non_exhaustive]
pub struct ItemDetailsPage {
    /// The rows.
    pub items: Vec<ItemDetails>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

impl ItemDetailsPage {
    /// A page with all fields.
    #[doc(hidden)]
    pub fn new(items: Vec<ItemDetails>, next_cursor: Option<String>) -> Self {
        Self { items, next_cursor }
    }
}

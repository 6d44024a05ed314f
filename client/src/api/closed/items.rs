//! Items and their prices.

use serde::{Deserialize, Serialize};

#[cfg(doc)]
use crate::api::ItemDetailsPage;
use crate::api::{
    ItemDetails, NewItemBody, PatchItemBody, Price, PricesDetails, PutItemBody, object,
};

/// An item.
///
/// [`ItemDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Item {
    /// The item number.
    pub id: u64,
    /// The title.
    pub title: String,
    /// The topic it is listed under.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock, including reserved ones.
    pub stock: u64,
    /// Units held by reservations.
    pub reserved: u64,
    /// `stock - reserved`: units that can be sold now.
    pub available: u64,
    /// Log index of the last change; the item's ETag.
    pub version: u64,
    /// When the item was created: log time, RFC 3339 UTC.
    pub created_at: String,
    /// When the item last changed: log time, RFC 3339 UTC.
    pub updated_at: String,
}

impl ItemDetails {
    /// The item with a SKU, and without the other fields that later versions added.
    #[doc(hidden)]
    pub fn new(item: Item, sku: Option<String>) -> Self {
        let Item { id, title, topic, price_cents, stock, reserved, available, .. } = item;
        let Item { version, created_at, updated_at, .. } = item;
        Self {
            id,
            sku,
            title,
            topic,
            price_cents,
            stock,
            reserved,
            available,
            version,
            created_at,
            updated_at,
            ..Default::default()
        }
    }
}

impl From<ItemDetails> for Item {
    fn from(item: ItemDetails) -> Self {
        let ItemDetails { id, title, topic, price_cents, stock, reserved, available, .. } = item;
        let ItemDetails { version, created_at, updated_at, .. } = item;
        Self {
            id,
            title,
            topic,
            price_cents,
            stock,
            reserved,
            available,
            version,
            created_at,
            updated_at,
        }
    }
}

/// `PUT /v1/items/{id}`.
///
/// [`PutItemBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PutItem {
    /// The title.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000))]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// Units in stock. Without it, a new item has 0, and an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: Option<u64>,
}

impl From<PutItem> for PutItemBody {
    fn from(PutItem { title, topic, price_cents, stock }: PutItem) -> Self {
        let mut item = Self::new(title, topic, price_cents);
        item.stock = stock;
        item
    }
}

/// `POST /v1/items`.
///
/// [`NewItemBody`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct NewItem {
    /// The title.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000))]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// Units in stock; 0 if left out.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: u64,
}

impl From<NewItem> for NewItemBody {
    fn from(NewItem { title, topic, price_cents, stock }: NewItem) -> Self {
        Self::new(title, topic, price_cents).stock(stock)
    }
}

/// `PATCH /v1/items/{id}`: a JSON merge patch (RFC 7396). Fields that are left out keep their
/// values. None can be null, because every item has all of them.
///
/// [`PatchItemBody`] also has the fields that later versions added.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct PatchItem {
    /// The new title.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(nullable = false, min_length = 1, max_length = 1000))]
    pub title: Option<String>,
    /// The new topic.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(nullable = false, min_length = 1, max_length = 200))]
    pub topic: Option<String>,
    /// The new price in cents.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(nullable = false, maximum = 1_000_000_000_000u64))]
    pub price_cents: Option<u64>,
}

impl From<PatchItem> for PatchItemBody {
    fn from(PatchItem { title, topic, price_cents }: PatchItem) -> Self {
        let mut patch = Self::default();
        (patch.title, patch.topic, patch.price_cents) = (title, topic, price_cents);
        patch
    }
}

/// `GET /v1/items/{id}/prices`.
///
/// [`PricesDetails`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Prices {
    /// The retained prices, oldest first; the last one is in force.
    pub prices: Vec<Price>,
    /// The lowest price of the last 30 days. Null if the retained prices reach back neither 30 days
    /// nor to the item's creation.
    pub lowest_30_days_cents: Option<u64>,
}

impl PricesDetails {
    /// The prices with all fields.
    #[doc(hidden)]
    pub fn new(prices: Prices, lowest_before_reduction_cents: Option<u64>) -> Self {
        let Prices { prices, lowest_30_days_cents } = prices;
        Self { prices, lowest_30_days_cents, lowest_before_reduction_cents }
    }
}

impl From<PricesDetails> for Prices {
    fn from(prices: PricesDetails) -> Self {
        let PricesDetails { prices, lowest_30_days_cents, .. } = prices;
        Self { prices, lowest_30_days_cents }
    }
}

/// `GET /v1/items`.
///
/// [`ItemDetailsPage`] also has the fields that later versions added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ItemPage {
    /// The rows.
    pub items: Vec<Item>,
    /// The `cursor` of the next page; null on the last.
    pub next_cursor: Option<String>,
}

//! Requests that create, replace or change an item.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, de::IgnoredAny};

use super::{Metadata, MetadataPatch, object::present};

/// `PUT /v1/items/{id}`.
///
/// ```
/// use pygmy_client::api::PutItemBody;
/// let item = PutItemBody::new("Raft in Rhymes", "Misc", 1250).sku("RR-1");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PutItem))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PutItemBody {
    /// The title.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000))]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// Units on hand. Without it, a new item has 0, and an item that is replaced keeps its own.
    /// Send it for an existing item only with `version`: otherwise it undoes the sales since the
    /// item was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit, unique among items. Without it, or with null, an item
    /// that is replaced keeps its own; `PATCH` removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// The shop's own strings by key. Without it, or with null, an item that is replaced keeps its
    /// own; an empty object removes them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; 0 allows none. Without it, or with null, an item
    /// that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub backorder_limit: Option<u64>,
    /// The item number, as in the path. Can be left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The version that was read: the item is changed only if it still has it. A version in
    /// `If-Match` has precedence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    #[serde(default, skip_serializing)]
    reserved: Computed,
    #[serde(default, skip_serializing)]
    available: Computed,
    #[serde(default, skip_serializing)]
    backordered: Computed,
    #[serde(default, skip_serializing)]
    unbooked: Computed,
    #[serde(default, skip_serializing)]
    withheld: Computed,
    #[serde(default, skip_serializing)]
    withheld_by: Computed,
    #[serde(default, skip_serializing)]
    incoming: Computed,
    #[serde(default, skip_serializing)]
    former_skus: Computed,
    #[serde(default, skip_serializing)]
    shared_codes: Computed,
    #[serde(default, skip_serializing)]
    advice: Computed,
    #[serde(default, skip_serializing)]
    created_at: Computed,
    #[serde(default, skip_serializing)]
    updated_at: Computed,
    /// `false`: new orders and reservations are refused.
    /// Without it, an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// `false`: orders take no units of it, as for postage and downloads.
    /// Without it, an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// Another name for `stock`. If an item is sent back with both, the changed one counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub on_hand: Option<u64>,
    #[serde(default, skip_serializing)]
    committed: Computed,
    #[serde(default, skip_serializing)]
    locations: Computed,
    /// The most units that one customer may have in orders and reservations; 0 for no limit.
    /// Without it, or with null, an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub customer_limit: Option<u64>,
    /// Whether sold units need a shipment. Without it, an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
    /// It is to be reordered at this many available units, or fewer.
    /// Without it, or with null, an item that is replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub reorder_point: Option<u64>,
    /// Its barcodes, and the numbers of its suppliers. Without it, or with null, an item that is
    /// replaced keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub codes: Option<Vec<String>>,
}

impl PutItemBody {
    /// An item with the required fields.
    pub fn new(title: impl Into<String>, topic: impl Into<String>, price_cents: u64) -> Self {
        Self {
            title: title.into(),
            topic: topic.into(),
            price_cents,
            stock: None,
            sku: None,
            metadata: None,
            backorder_limit: None,
            id: None,
            version: None,
            reserved: Computed,
            available: Computed,
            backordered: Computed,
            unbooked: Computed,
            withheld: Computed,
            withheld_by: Computed,
            incoming: Computed,
            former_skus: Computed,
            shared_codes: Computed,
            advice: Computed,
            codes: None,
            created_at: Computed,
            updated_at: Computed,
            active: None,
            track_stock: None,
            requires_shipping: None,
            reorder_point: None,
            on_hand: None,
            committed: Computed,
            locations: Computed,
            customer_limit: None,
        }
    }

    /// Sets the stock.
    #[must_use]
    pub fn stock(self, stock: u64) -> Self {
        Self { stock: Some(stock), ..self }
    }

    /// Sets the SKU.
    #[must_use]
    pub fn sku(self, sku: impl Into<String>) -> Self {
        Self { sku: Some(sku.into()), ..self }
    }

    /// Sets the metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }

    /// Sets the number of units that may be sold beyond the stock.
    #[must_use]
    pub fn backorder_limit(self, units: u64) -> Self {
        Self { backorder_limit: Some(units), ..self }
    }

    /// Sets the most units for one customer; 0 for no limit.
    #[must_use]
    pub fn customer_limit(self, units: u64) -> Self {
        Self { customer_limit: Some(units), ..self }
    }

    /// Sets the reorder point.
    #[must_use]
    pub fn reorder_point(self, units: u64) -> Self {
        Self { reorder_point: Some(units), ..self }
    }
}

/// A field that the store computes. A request may have it, so that an item can be sent back as it
/// was read. Its value is ignored.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Computed;

impl<'de> Deserialize<'de> for Computed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        IgnoredAny::deserialize(deserializer).map(|_| Self)
    }
}

/// `POST /v1/items`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewItem))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewItemBody {
    /// The title.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 1000))]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// The units on hand now. Without it, the item has none, and loses the units that channel
    /// orders have reported for its SKU.
    #[serde(default, alias = "on_hand", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit, unique among items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; none if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub backorder_limit: Option<u64>,
    /// `false`: new orders and reservations are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// `false`: orders take no units of it, as for postage and downloads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// The most units that one customer may have in orders and reservations; 0 for no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub customer_limit: Option<u64>,
    /// Whether sold units need a shipment. Without it, that follows `track_stock`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requires_shipping: Option<bool>,
    /// It is to be reordered at this many available units, or fewer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub reorder_point: Option<u64>,
    /// Its barcodes, and the numbers of its suppliers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub codes: Option<Vec<String>>,
    /// In place of `stock`: units by location.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stock_at: BTreeMap<String, u64>,
}

impl NewItemBody {
    /// An item with the required fields, and no stock.
    pub fn new(title: impl Into<String>, topic: impl Into<String>, price_cents: u64) -> Self {
        let (title, topic) = (title.into(), topic.into());
        let (sku, metadata, backorder_limit) = (None, None, None);
        Self {
            title,
            topic,
            price_cents,
            stock: None,
            sku,
            metadata,
            backorder_limit,
            active: None,
            track_stock: None,
            requires_shipping: None,
            reorder_point: None,
            customer_limit: None,
            codes: None,
            stock_at: BTreeMap::new(),
        }
    }

    /// Sets the stock.
    #[must_use]
    pub fn stock(self, stock: u64) -> Self {
        Self { stock: Some(stock), ..self }
    }

    /// Sets the SKU.
    #[must_use]
    pub fn sku(self, sku: impl Into<String>) -> Self {
        Self { sku: Some(sku.into()), ..self }
    }

    /// Sets the metadata.
    #[must_use]
    pub fn metadata(self, metadata: Metadata) -> Self {
        Self { metadata: Some(metadata), ..self }
    }

    /// Sets the number of units that may be sold beyond the stock.
    #[must_use]
    pub fn backorder_limit(self, units: u64) -> Self {
        Self { backorder_limit: Some(units), ..self }
    }

    /// Sets the most units for one customer; 0 for no limit.
    #[must_use]
    pub fn customer_limit(self, units: u64) -> Self {
        Self { customer_limit: Some(units), ..self }
    }

    /// Sets the reorder point.
    #[must_use]
    pub fn reorder_point(self, units: u64) -> Self {
        Self { reorder_point: Some(units), ..self }
    }
}

/// `PATCH /v1/items/{id}`. Fields that are left out keep their values; null removes an optional
/// one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PatchItem))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PatchItemBody {
    /// The new title.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, min_length = 1, max_length = 1000))]
    pub title: Option<String>,
    /// The new topic.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, min_length = 1, max_length = 200))]
    pub topic: Option<String>,
    /// The new price in cents.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, maximum = 1_000_000_000_000u64))]
    pub price_cents: Option<u64>,
    /// The new SKU; null removes it.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, min_length = 1, max_length = 200)
    )]
    pub sku: Option<Option<String>>,
    /// Changes of the metadata: null removes a key, others keep their values. Null in place of the
    /// object removes all of them.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<MetadataPatch>))]
    pub metadata: Option<Option<MetadataPatch>>,
    /// The new number of units that may be sold beyond the stock; null or 0 allows none.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<u64>, maximum = 1_000_000_000_000u64)
    )]
    pub backorder_limit: Option<Option<u64>>,
    /// The units on hand. Needs `version` or `If-Match`: otherwise it would undo the sales
    /// since the item was read. `POST /v1/items/{id}/stock` adds and removes units.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(nullable = false, maximum = 1_000_000_000_000u64))]
    pub stock: Option<u64>,
    /// The item number, as in the path. Can be left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The version that was read: the item is changed only if it still has it. A version in
    /// `If-Match` has precedence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    #[serde(default, skip_serializing)]
    reserved: Computed,
    #[serde(default, skip_serializing)]
    available: Computed,
    #[serde(default, skip_serializing)]
    backordered: Computed,
    #[serde(default, skip_serializing)]
    unbooked: Computed,
    #[serde(default, skip_serializing)]
    withheld: Computed,
    #[serde(default, skip_serializing)]
    withheld_by: Computed,
    #[serde(default, skip_serializing)]
    incoming: Computed,
    #[serde(default, skip_serializing)]
    former_skus: Computed,
    #[serde(default, skip_serializing)]
    shared_codes: Computed,
    #[serde(default, skip_serializing)]
    advice: Computed,
    #[serde(default, skip_serializing)]
    created_at: Computed,
    #[serde(default, skip_serializing)]
    updated_at: Computed,
    /// `false`: new orders and reservations are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// `false`: orders take no units of it, as for postage and downloads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_stock: Option<bool>,
    /// Another name for `stock`. If an item is sent back with both, the changed one counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub on_hand: Option<u64>,
    #[serde(default, skip_serializing)]
    committed: Computed,
    #[serde(default, skip_serializing)]
    locations: Computed,
    /// The most units that one customer may have in orders and reservations; null or 0 removes the
    /// limit and its counts.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<u64>, maximum = 1_000_000_000_000u64)
    )]
    pub customer_limit: Option<Option<u64>>,
    /// Whether sold units need a shipment; null: as `track_stock`.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<bool>))]
    pub requires_shipping: Option<Option<bool>>,
    /// It is to be reordered at this many available units, or fewer; null removes that.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<u64>, maximum = 1_000_000_000_000u64)
    )]
    pub reorder_point: Option<Option<u64>>,
    /// All of its barcodes and numbers of suppliers; null or an empty list removes them.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Vec<String>>, max_items = 16))]
    pub codes: Option<Option<Vec<String>>>,
}

impl PatchItemBody {
    /// Sets the SKU, or removes it with `None`.
    #[must_use]
    pub fn sku(self, sku: Option<String>) -> Self {
        Self { sku: Some(sku), ..self }
    }

    /// Changes entries of the metadata, or removes all of them with `None`.
    #[must_use]
    pub fn metadata(self, patch: Option<MetadataPatch>) -> Self {
        Self { metadata: Some(patch), ..self }
    }

    /// Sets the number of units that may be sold beyond the stock.
    #[must_use]
    pub fn backorder_limit(self, units: u64) -> Self {
        Self { backorder_limit: Some(Some(units)), ..self }
    }

    /// Sets the most units for one customer; 0 for no limit.
    #[must_use]
    pub fn customer_limit(self, units: u64) -> Self {
        Self { customer_limit: Some(Some(units)), ..self }
    }

    /// Sets the reorder point, or removes it with `None`.
    #[must_use]
    pub fn reorder_point(self, units: Option<u64>) -> Self {
        Self { reorder_point: Some(units), ..self }
    }
}

/// `POST /v1/items/{id}/codes`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ItemCodes {
    /// Barcodes or numbers of suppliers, each of 1 to 64 bytes and without `|`.
    #[cfg_attr(feature = "openapi", schema(max_items = 16))]
    pub codes: Vec<String>,
}

impl ItemCodes {
    /// The most codes of an item.
    pub const COUNT_MAX: usize = 16;
    /// The longest code, in bytes.
    pub const BYTES_MAX: usize = 64;

    /// A list of codes.
    pub fn new(codes: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { codes: codes.into_iter().map(Into::into).collect() }
    }
}

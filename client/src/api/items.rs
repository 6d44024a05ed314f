//! Items, and the rows of files that import and export them.

use serde::{Deserialize, Deserializer, Serialize, de::IgnoredAny};

use super::{Metadata, MetadataPatch, object};

/// An item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// Units in stock, including reserved ones.
    pub stock: u64,
    /// Units held by reservations.
    pub reserved: u64,
    /// `stock - reserved`, or 0 if more is reserved: units in stock that can be sold now.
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
}

/// For optional counts that a reply leaves out.
fn is_zero(count: &u64) -> bool {
    *count == 0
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
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 1000, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// Units in stock. Without it, a new item has 0, and an item that is replaced keeps its own.
    /// Send it for an existing item only with `version`: otherwise it undoes the sales since the
    /// item was read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit, unique among items. Without it, or with null, an item
    /// that is replaced keeps its own; `PATCH` removes it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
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
    created_at: Computed,
    #[serde(default, skip_serializing)]
    updated_at: Computed,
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
            created_at: Computed,
            updated_at: Computed,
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
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 1000, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub title: String,
    /// The topic it is listed under.
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub topic: String,
    /// Price in cents.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub price_cents: u64,
    /// Units in stock; 0 if left out.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub stock: u64,
    /// The shop's own stock keeping unit, unique among items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub sku: Option<String>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock; none if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub backorder_limit: Option<u64>,
}

impl NewItemBody {
    /// An item with the required fields, and no stock.
    pub fn new(title: impl Into<String>, topic: impl Into<String>, price_cents: u64) -> Self {
        let (title, topic) = (title.into(), topic.into());
        let (sku, metadata, backorder_limit) = (None, None, None);
        Self { title, topic, price_cents, stock: 0, sku, metadata, backorder_limit }
    }

    /// Sets the stock.
    #[must_use]
    pub fn stock(self, stock: u64) -> Self {
        Self { stock, ..self }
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
}

/// `PATCH /v1/items/{id}`. Fields that are left out keep their values; null removes an optional
/// one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PatchItem))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PatchItemBody {
    /// The new title.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(
            nullable = false,
            min_length = 1,
            max_length = 1000,
            pattern = r"^[^\x00-\x1f\x7f-\x9f]+$"
        )
    )]
    pub title: Option<String>,
    /// The new topic.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(
            nullable = false,
            min_length = 1,
            max_length = 200,
            pattern = r"^[^\x00-\x1f\x7f-\x9f]+$"
        )
    )]
    pub topic: Option<String>,
    /// The new price in cents.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(nullable = false, maximum = 1_000_000_000_000u64))]
    pub price_cents: Option<u64>,
    /// The new SKU; null removes it.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(
        value_type = Option<String>,
        min_length = 1,
        max_length = 200,
        pattern = r"^[^\x00-\x1f\x7f-\x9f]+$"
    ))]
    pub sku: Option<Option<String>>,
    /// Changes of the metadata: null removes a key, others keep their values. Null in place of the
    /// object removes all of them.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<MetadataPatch>))]
    pub metadata: Option<Option<MetadataPatch>>,
    /// The new number of units that may be sold beyond the stock; null or 0 allows none.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<u64>, maximum = 1_000_000_000_000u64)
    )]
    pub backorder_limit: Option<Option<u64>>,
    /// The new stock, in units. Needs `version` or `If-Match`: otherwise it would undo the sales
    /// since the item was read. `POST /v1/items/{id}/stock` adds and removes units.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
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
    created_at: Computed,
    #[serde(default, skip_serializing)]
    updated_at: Computed,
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
}

/// `GET /v1/items/{id}/prices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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

/// `POST /v1/items/{id}/stock`: either `delta` or `set`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ChangeStock {
    /// Units to add, or to remove if negative.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(minimum = -1_000_000_000_000i64, maximum = 1_000_000_000_000i64)
    )]
    pub delta: Option<i64>,
    /// The new stock, in units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000_000u64))]
    pub set: Option<u64>,
    /// `received`, `count`, `damaged`, `returned` or `correction`.
    #[cfg_attr(
        feature = "openapi",
        schema(pattern = "^(received|count|damaged|returned|correction)$")
    )]
    pub reason: String,
    /// The caller's own reference, kept in the ledger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(
        feature = "openapi",
        schema(min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]+$")
    )]
    pub reference: Option<String>,
}

/// `GET /v1/items` with all fields of the items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ItemPage))]
#[non_exhaustive]
pub struct ItemDetailsPage {
    /// The rows.
    pub items: Vec<ItemDetails>,
    /// The `cursor` of the next page; null on the last page.
    pub next_cursor: Option<String>,
}

impl ItemDetailsPage {
    /// A page with all fields. Takes one more argument for each that a later version adds.
    #[doc(hidden)]
    pub fn new(items: Vec<ItemDetails>, next_cursor: Option<String>) -> Self {
        Self { items, next_cursor }
    }
}

/// `GET /v1/items/{id}/ledger`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LedgerPage {
    /// The rows, newest first.
    pub rows: Vec<LedgerRow>,
    /// The `cursor` of the next page; null on the last page.
    pub next_cursor: Option<String>,
}

/// A change of an item's stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LedgerRow {
    /// Added units; removed ones if negative.
    pub delta: i64,
    /// `sold`, `cancelled`, `received`, `count`, `damaged`, `returned`, `correction`, `restock` or
    /// `deleted`.
    pub reason: String,
    /// The reference in the request that changed the stock, or that of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// `sold` and `cancelled`: the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<u64>,
    /// `sold`: the reservation that was confirmed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// Log index of the change.
    pub index: u64,
    /// Log time of the change, RFC 3339 UTC.
    pub at: String,
}

/// A row of an import or export of items.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ItemFileRow {
    /// The item number. Without it, the row is for the item with its SKU, or for a new item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The title.
    pub title: String,
    /// The topic it is listed under.
    pub topic: String,
    /// Price in cents.
    pub price_cents: u64,
    /// Units in stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The shop's own strings by key; JSON in a cell of a table. Without it, an existing item keeps
    /// its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock. Without it, an existing item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backorder_limit: Option<u64>,
}

/// The result of `POST /v1/import`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Import))]
#[non_exhaustive]
pub struct ImportReport {
    /// Whether this was a dry run, which changes nothing.
    pub dry_run: bool,
    /// Rows of the file, without the header line and empty lines.
    pub rows: u64,
    /// Created items.
    pub created: u64,
    /// Replaced items that differ from before.
    pub replaced: u64,
    /// Rows that equal the present item.
    pub unchanged: u64,
    /// Refused rows; the others were imported.
    pub refused: u64,
    /// The problems of refused rows, by line.
    pub problems: Vec<RowProblem>,
    /// Refused rows that `problems` leaves out.
    pub problems_left_out: u64,
    /// Rows whose stock differs from that of the item, which was left as it is. `stock=set` takes
    /// it from the file.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub stock_kept: u64,
    /// Rows for an item that an earlier row of the file is for, too. The last one wins.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub repeated: u64,
    /// The numbers or SKUs of the first `repeated` rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repeated_items: Vec<String>,
    /// How the file was read, as far as that was no matter of course: its encoding, and the
    /// columns, lines and sheets that were left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// In a dry run: the first valid rows, as they would be stored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub preview: Vec<PreviewRow>,
}

/// A row of an import as it would be stored.
// Unlike an `ItemFileRow`, it may have fields that a client does not know, because a later version
// of the store sends them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PreviewRow {
    /// The item number. Without it, the row is for the item with its SKU, or for a new item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The title. Missing if the file has no titles: then the item keeps its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The topic it is listed under. Missing if the file has no topics.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// Price in cents. Missing if the file has no prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_cents: Option<u64>,
    /// Units in stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<u64>,
    /// The shop's own stock keeping unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The shop's own strings by key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<Metadata>,
    /// Units that may be sold beyond the stock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backorder_limit: Option<u64>,
}

/// The problem of a refused row of an import.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct RowProblem {
    /// The line of the file on which the row begins, from 1.
    pub line: u64,
    /// The column, or the RFC 6901 JSON pointer into the line; empty for the whole row.
    pub pointer: String,
    /// What is wrong with it.
    pub detail: String,
}

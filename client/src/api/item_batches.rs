//! Many new items in one request.

use serde::{Deserialize, Serialize};

use super::{NewItemBody, object};

/// The most items in a batch.
pub const BATCH_ITEMS_MAX: usize = 1_000;

/// `POST /v1/items/batch`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct NewItemBatch {
    /// The items, each with a `sku`.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub items: Vec<NewItemBody>,
}

impl NewItemBatch {
    /// A batch of these items.
    pub fn new(items: impl IntoIterator<Item = NewItemBody>) -> Self {
        Self { items: items.into_iter().collect() }
    }
}

/// The reply to a batch of items.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ItemBatchResult {
    /// One result for each item, in the order of the request.
    pub results: Vec<ItemResult>,
}

/// What has become of one item of a batch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ItemResult {
    /// Its SKU in the request.
    pub sku: String,
    /// Whether the store has the item now.
    pub status: ItemResultStatus,
    /// The number of the new item, or of the one that has the SKU. With `refused`: of the one that
    /// has it in other capitals.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// Why it was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// `created`; `exists`: an item has this SKU already, and was not changed; `refused`: see `detail`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ItemResultStatus {
    /// The item is new.
    Created,
    /// An item has this SKU already.
    Exists,
    /// The item was not created.
    #[default]
    Refused,
}

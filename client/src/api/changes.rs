//! The change feed.

use serde::{Deserialize, Serialize};

/// A change of an item, an order, a reservation or the policy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Change))]
#[non_exhaustive]
pub struct ChangeDetails {
    /// Log index of the change.
    pub index: u64,
    /// `item`, `order`, `reservation` or `policy`.
    pub kind: String,
    /// The item, order or reservation number; 0 for the policy.
    pub id: u64,
    /// `created`, `changed`, `deleted`, `cancelled`, `confirmed`, `released` or `expired`.
    pub what: String,
    /// What has happened, such as `sold`, `shipped` or `returned`. Later versions may add names.
    /// Missing for changes from before feature level 8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event: Option<String>,
    /// The token that has written it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The sales channel.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The SKU that the item has lost, if this change has deleted it or replaced its SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_sku: Option<String>,
    /// Where it has happened, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
}

/// `GET /v1/changes`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = ChangePage))]
#[non_exhaustive]
pub struct ChangeDetailsPage {
    /// The changes, in log order.
    pub changes: Vec<ChangeDetails>,
    /// The `after` of the next request.
    pub next_after: u64,
}

//! The changes of the first release.

use serde::{Deserialize, Serialize};

use crate::api::ChangeDetails;

/// `GET /v1/changes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangePage {
    /// The rows, in log order.
    pub changes: Vec<Change>,
    /// The `after` of the next page.
    pub next_after: u64,
}

/// A change of an item, an order, a reservation or the policy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Change {
    /// Log index of the change.
    pub index: u64,
    /// `item`, `order`, `reservation` or `policy`.
    pub kind: String,
    /// The item, order or reservation number; 0 for the policy.
    pub id: u64,
    /// `created`, `changed`, `deleted`, `cancelled`, `confirmed`, `released` or `expired`.
    pub what: String,
}

impl From<ChangeDetails> for Change {
    fn from(change: ChangeDetails) -> Self {
        Self { index: change.index, kind: change.kind, id: change.id, what: change.what }
    }
}

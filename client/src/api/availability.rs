//! Why an item has fewer units available than on hand.

use serde::{Deserialize, Serialize};

/// `GET /v1/items/{id}/availability`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Availability {
    /// The item number.
    pub item: u64,
    /// The units on all shelves.
    pub on_hand: u64,
    /// The units that are subtracted from them.
    pub deductions: Vec<Deduction>,
    /// The rest, or 0 if the deductions exceed `on_hand`.
    pub available: u64,
}

/// Units of an item that are not available.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Deduction {
    /// `reserved`, `committed`, `unpooled`, `safety_stock`, `unbooked` or `withheld`.
    pub kind: String,
    /// The units.
    pub units: u64,
    /// Their location. Missing for the promises of the pool, and for withheld units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// What these units are, for people, such as `reserved at town`.
    pub text: String,
    /// The step that ends this deduction, for people. Missing if customers have the units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// The locations whose counts end this deduction.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub count_at: Vec<String>,
    /// The newest 20 reservations that hold the units. Only for the scope `read`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reservations: Vec<PromisedUnits>,
    /// The newest 20 orders that have the units. Only for the scope `read`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub orders: Vec<PromisedUnits>,
}

/// The units of one item that a reservation or an open order has.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PromisedUnits {
    /// The number of the reservation or the order.
    pub id: u64,
    /// Its reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The units.
    pub units: u64,
}

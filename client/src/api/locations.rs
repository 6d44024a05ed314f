//! The places at which goods lie, and transfers between them.

use serde::{Deserialize, Serialize};

use super::{StockSheetLine, is_zero, object};

/// `PUT /v1/locations/{name}`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct PutLocation {
    /// Whether reservations and orders may take its goods.
    pub pooled: bool,
    /// Its name for people, and in the files of other systems.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub title: Option<String>,
    /// Whether `new_goods` is `false` by default. Unchanged if left out. Until a location gets it,
    /// it has that of `main`, which at first is `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withhold_found: Option<bool>,
}

impl PutLocation {
    /// A location without a title.
    pub fn new(pooled: bool) -> Self {
        Self { pooled, ..Self::default() }
    }
}

/// A place at which goods lie.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Location {
    /// Its name.
    pub name: String,
    /// Whether reservations and orders may take its goods.
    pub pooled: bool,
    /// Its name for people, and in the files of other systems.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// `true` until its last change of `pooled` has reached all items.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pending: bool,
    /// `true` if `new_goods` is `false` there by default.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withhold_found: bool,
}

/// `GET /v1/locations`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Locations {
    /// `main`, and then the others by name.
    pub locations: Vec<Location>,
}

/// A count that withholds units of an item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct WithholdingCount {
    /// The name of its location.
    pub location: String,
    /// Its time, RFC 3339.
    pub happened_at: String,
    /// The units that it withholds.
    pub units: u64,
    /// Whether they include units of earlier counts there. Missing if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub with_earlier: bool,
}

/// The units of an item at a location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ItemLocation {
    /// The name of the location.
    pub location: String,
    /// Whether reservations and orders may take these units.
    pub pooled: bool,
    /// Units on its shelf.
    pub on_hand: u64,
    /// Units that have left although the books did not have them. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub unbooked: u64,
    /// Units that it keeps out of `available`. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub safety_stock: u64,
    /// Units that a reservation or an order with this `pickup_location` can have now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// Reserved and unshipped units that are bound to it. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub bound: u64,
    /// In a listing with `refill_from`: the units that it should send. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub refill: u64,
    /// The units that it should have available. Missing without a minimum.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub minimum: u64,
}

/// `POST /v1/transfers`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Transfer {
    /// The location that gives the units.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = true, pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub from: String,
    /// The location that gets them.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required = true, pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub to: String,
    /// The units, without a `location`. Lines of one item add up.
    #[serde(default, deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(required = true, max_items = 100_000))]
    pub lines: Vec<StockSheetLine>,
    /// The number of the transfer. Only a dry run needs none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, each item moves once between these locations for the reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// `true`: the goods have moved, so no lack of stock refuses it. If a count may have seen that,
    /// it needs `happened_at`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub already_moved: bool,
    /// When they have moved, RFC 3339 with an offset. Implies `already_moved`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// The route and the lines replace all that the reference has, at the time of the original.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replace: bool,
    /// Takes back all that the reference has moved. It takes no lines, and needs no route.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub undo: bool,
}

impl Transfer {
    /// A planned transfer that is booked once.
    pub fn new(
        reference: impl Into<String>,
        from: impl Into<String>,
        to: impl Into<String>,
        lines: impl IntoIterator<Item = StockSheetLine>,
    ) -> Self {
        let (reference, lines) = (Some(reference.into()), lines.into_iter().collect());
        Self { from: from.into(), to: to.into(), lines, reference, ..Self::default() }
    }
}

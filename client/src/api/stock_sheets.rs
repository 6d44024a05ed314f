//! Deliveries and counts of many items.

use serde::{Deserialize, Serialize};

use super::{Advice, ImportColumn, is_zero, object};

/// `POST /v1/deliveries`, `POST /v1/counts` and `POST /v1/safety-stocks`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StockSheet {
    /// The units. Lines of one item and location add up. Only `undo`, `finish` and `full` need
    /// none.
    #[serde(default, deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(required = true, max_items = 100_000))]
    pub lines: Vec<StockSheetLine>,
    /// The number of the delivery note, or a name for the count. Dry runs and safety stocks need
    /// none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub reference: Option<String>,
    /// Unless it is `false`, each item is booked once for the reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unique_reference: Option<bool>,
    /// When it has happened, RFC 3339 with an offset; by default now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// For a count without `happened_at`: when its file was saved. It counts as of that time. An
    /// item gets `recount` if a delivery, return or transfer without a time was booked since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved_at: Option<String>,
    /// Where it has happened; by default at the token's location.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// `true`: no books have its further units yet. `false`, the default unless the location has
    /// switched `withhold_found` off: units that a count finds are withheld, and a delivery that
    /// the books seem to have is refused. A count that is sent again with `true` releases its
    /// units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_goods: Option<bool>,
    /// For a delivery: the lines replace all that the reference has, at the time of the original.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replace: bool,
    /// Takes a delivery back, closes an expected one, or discards an open count or its `part`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub undo: bool,
    /// For a delivery: the units are on order. They are `incoming`, and not for sale.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expected: bool,
    /// For a delivery: the reference of the expected delivery that it fulfils. A delivery that is
    /// booked already can be sent again with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub order: Option<String>,
    /// For a count: the name of a part, which waits for `finish`. It replaces a part of this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub part: Option<String>,
    /// For a count: adds up its parts, and books them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub finish: bool,
    /// For a count: also sets the items of its location to 0 that it has not counted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub full: bool,
    /// With `finish` or `full`: the `next_cursor` of the last reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

impl StockSheet {
    /// The most items in one request. An item counts once for each of its locations.
    pub const ITEMS_MAX: usize = 10_000;

    /// A sheet that is booked once.
    pub fn new(
        reference: impl Into<String>,
        lines: impl IntoIterator<Item = StockSheetLine>,
    ) -> Self {
        Self {
            lines: lines.into_iter().collect(),
            reference: Some(reference.into()),
            ..Self::default()
        }
    }
}

/// Delivered or counted units of an item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StockSheetLine {
    /// The item number. Either `item` or `sku` names the item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
    /// The item's SKU, or one of its codes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: Option<String>,
    /// The units.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000_000u64))]
    pub quantity: u64,
    /// Its row in a file, which an error then names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub row: Option<u64>,
    /// The name or the title of its location; without it, that of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// For a count: when this item was counted; without it, at the time of the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// `true`: if the catalog lacks the item, the line is left out with a note.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
}

impl StockSheetLine {
    /// Units of the item with a number.
    pub fn of_item(item: u64, quantity: u64) -> Self {
        Self { item: Some(item), quantity, ..Self::default() }
    }

    /// Units of the item with a SKU.
    pub fn of_sku(sku: impl Into<String>, quantity: u64) -> Self {
        Self { sku: Some(sku.into()), quantity, ..Self::default() }
    }
}

/// What a delivery or a count has changed, or would change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockReport {
    /// Whether nothing was changed.
    pub dry_run: bool,
    /// One for each item and location, by item number.
    pub lines: Vec<StockReportLine>,
    /// The number of orders that have lost units, and now wait.
    pub waiting_count: u64,
    /// The first 100 of them.
    pub waiting_orders: Vec<u64>,
    /// The number of orders that have got their last units.
    pub ready_count: u64,
    /// The first 100 of them.
    pub ready_orders: Vec<u64>,
    /// For a file: its columns, and what they were taken for.
    pub columns: Vec<ImportColumn>,
    /// How a file was read, and warnings.
    pub notes: Vec<String>,
    /// For a delivery: the open orders that lack some of its items, although it counts for no order
    /// of these items. At most 10.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_orders: Vec<String>,
    /// The `notes` that need a decision: `doubled`, if another location may have the units, and
    /// `open_order`, if there are `open_orders`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Advice>,
    /// For a count without `full`: the number of items that the books have at its locations, and
    /// that it has left out. A replayed reply has the present ones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncounted_count: Option<u64>,
    /// The SKUs of the first 100 of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncounted: Vec<String>,
    /// With `finish` or `full`: more items are left. Send the request again with this `cursor`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_cursor: Option<String>,
}

/// The result for one item. A replayed reply has the same `difference`, but the present item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct StockReportLine {
    /// The item number.
    pub item: u64,
    /// The item's SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sku: Option<String>,
    /// The first 60 characters of its title.
    pub title: String,
    /// The delivered or counted units.
    pub quantity: u64,
    /// `booked`; `already_booked` with this reference; or `before_count`, if a later count has
    /// seen these units. On request also `expected`; `collected` in a part; `uncounted`, if a full
    /// count sets it to 0; `recount`, if it has moved during the count and stays as it is;
    /// `released`, if a booked count now offers its units; or `attached`, if a booked delivery now
    /// counts for its `order`.
    pub status: String,
    /// The units that this request has added, or removed if negative.
    pub difference: i64,
    /// The units on hand at the location now.
    pub on_hand: u64,
    /// The sold and unshipped units now.
    pub committed: u64,
    /// The units that can be sold now.
    pub available: u64,
    /// The location, for a transfer its start. Missing in a store with only one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// The units that the delivery's order still lacks. Missing if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub incoming: u64,
    /// For a transfer: the units on hand at its end afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_on_hand: Option<u64>,
}

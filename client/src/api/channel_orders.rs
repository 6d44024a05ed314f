//! Orders that another system keeps. The store books their stock only.

use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::{ReservationDetails, Stock, object, times::rfc_3339};

/// `PUT /v1/channel-orders/{reference}/hold`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChannelHold {
    /// All units that the order is to have, including reported ones. Empty to release the hold.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<ChannelHoldLine>,
    /// Seconds until it expires; 900 if left out. The policy sets the maximum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub ttl_seconds: Option<u64>,
    /// The customer, for the limits of items.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// When its own system first used the reference, RFC 3339 with an offset. If the stored order
    /// has another time, the call is refused with `reference_reused`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_at: Option<String>,
    /// Binds the units to this location, or with null to the pool. Without it, they are bound like
    /// the reported order.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, pattern = "^[A-Za-z0-9_-]{1,64}$")
    )]
    pub pickup_location: Option<Option<String>>,
    /// `true`: the customer has the goods at a till, even if the books of its shelf lack them. The
    /// hold is bound to `pickup_location`, or to the location of the token.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_hand: bool,
    /// A bound reservation that has put units aside for this order. They are sold first. It is
    /// passed over if it has ended, or if the hold of another order counts on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// The order's present revision. Only a report with a higher one can end this hold. The hold
    /// is refused if the store has a higher one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub revision: Option<u64>,
}

impl ChannelHold {
    /// A hold for an order that is to have these units of each SKU.
    pub fn new<'a>(lines: impl IntoIterator<Item = (&'a str, u64)>) -> Self {
        let lines = lines.into_iter().map(|(sku, quantity)| ChannelHoldLine {
            sku: sku.to_owned(),
            quantity,
            backorder: None,
        });
        Self { lines: lines.collect(), ..Self::default() }
    }

    /// The same hold for the order that was created at this time.
    #[must_use]
    pub fn created_at(self, time: impl Into<SystemTime>) -> Self {
        Self { created_at: Some(rfc_3339(time.into())), ..self }
    }

    /// The same hold with the order's present revision.
    #[must_use]
    pub fn revision(self, revision: u64) -> Self {
        Self { revision: Some(revision), ..self }
    }
}

/// The wanted units of a SKU. Lines of one SKU add up.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChannelHoldLine {
    /// The SKU.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: String,
    /// Units.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000))]
    pub quantity: u64,
    /// Whether missing units are back-ordered, up to the item's `backorder_limit` if it has one.
    /// Without it, only that limit allows them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backorder: Option<bool>,
}

/// The reply to a hold.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelHoldResult {
    /// The order's reference.
    pub reference: String,
    /// The reservation of the units that the order lacks. Missing if it lacks none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<ReservationDetails>,
    /// The stock after the call, under its SKUs and those of the items that it has freed. Missing
    /// if the replica has not applied the call in time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<Stock>,
}

/// `PUT /v1/channel-orders/{reference}`: the present state of an order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChannelReport {
    /// A number that rises with each change of the order. An older report changes nothing.
    #[cfg_attr(feature = "openapi", schema(minimum = 1))]
    pub revision: u64,
    /// All lines. A missing SKU has 0 units, also shipped ones.
    #[serde(deserialize_with = "object::list")]
    #[cfg_attr(feature = "openapi", schema(max_items = 1000))]
    pub lines: Vec<ChannelReportLine>,
    /// `true`: if this is the first report, its shipped and restocked units move no stock.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub baseline: bool,
    /// The customer, if this is the first report; without it, that of the hold.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub customer: Option<String>,
    /// When the units have moved, RFC 3339 with an offset; without it, now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
    /// Where the units move that this report changes; without it, where the order is bound, or at
    /// the location of the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// When its own system first used the reference, RFC 3339 with an offset. If the stored order
    /// has another time, the call is refused with `reference_reused`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_at: Option<String>,
    /// Binds the unshipped units to this location, or with null to the pool. Without it, an open
    /// order stays where it is, and another one is bound like its hold.
    #[serde(
        default,
        deserialize_with = "object::present",
        skip_serializing_if = "Option::is_none"
    )]
    #[cfg_attr(
        feature = "openapi",
        schema(value_type = Option<String>, pattern = "^[A-Za-z0-9_-]{1,64}$")
    )]
    pub pickup_location: Option<Option<String>>,
    /// A bound reservation that has put units aside for this order. They are sold first. It is
    /// passed over if it has ended, or if the hold of another order counts on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<u64>,
    /// `true`: also free the units that the order still holds, as after a cancellation. That ends
    /// only a hold with a `revision` below that of this report.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub end_hold: bool,
}

impl ChannelReport {
    /// A report with these lines.
    pub fn new(revision: u64, lines: impl IntoIterator<Item = ChannelReportLine>) -> Self {
        Self { revision, lines: lines.into_iter().collect(), ..Self::default() }
    }

    /// The same report for the order that was created at this time.
    #[must_use]
    pub fn created_at(self, time: impl Into<SystemTime>) -> Self {
        Self { created_at: Some(rfc_3339(time.into())), ..self }
    }

    /// The same report, whose units have moved at this time.
    #[must_use]
    pub fn happened_at(self, time: impl Into<SystemTime>) -> Self {
        Self { happened_at: Some(rfc_3339(time.into())), ..self }
    }

    /// The same report, which also frees the rest of an older hold if `ends` is true.
    #[must_use]
    pub fn end_hold(self, ends: bool) -> Self {
        Self { end_hold: ends, ..self }
    }
}

/// The units of a SKU. Its lines add up, and their sums have `restocked` ≤ `shipped` ≤ `quantity`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChannelReportLine {
    /// The SKU.
    #[cfg_attr(feature = "openapi", schema(min_length = 1, max_length = 200))]
    pub sku: String,
    /// Sold units, with the shipped and returned ones, and without the cancelled ones.
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000))]
    pub quantity: u64,
    /// Units that have left the shelf, even if they have come back.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000))]
    pub shipped: u64,
    /// Shipped units that are on the shelf again.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(maximum = 1_000_000))]
    pub restocked: u64,
    /// Where all shipped and restocked units of this line have moved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "openapi", schema(pattern = "^[A-Za-z0-9_-]{1,64}$"))]
    pub location: Option<String>,
    /// When all shipped and restocked units of this line have moved, RFC 3339 with an offset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub happened_at: Option<String>,
}

impl ChannelReportLine {
    /// A line whose units are not shipped yet.
    pub fn new(sku: impl Into<String>, quantity: u64) -> Self {
        Self { sku: sku.into(), quantity, ..Self::default() }
    }

    /// The same line, of which these units have left the shelf at this time.
    #[must_use]
    pub fn shipped_at(self, units: u64, time: impl Into<SystemTime>) -> Self {
        Self { shipped: units, happened_at: Some(rfc_3339(time.into())), ..self }
    }
}

/// A channel order, as its newest report has left it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelOrder {
    /// The order's reference.
    pub reference: String,
    /// Its number among all orders.
    pub order: u64,
    /// The highest reported revision.
    pub revision: u64,
    /// One line for each booked item. That of a removed item has 0 units.
    pub lines: Vec<ChannelOrderLine>,
    /// The reported SKUs that no item has. Nothing is booked for them.
    pub unknown_skus: Vec<String>,
    /// The reported `created_at`, RFC 3339 UTC. Missing if no report has had one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub created_at: Option<String>,
    /// The location to which its units are bound. Missing for the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_location: Option<String>,
    /// In the reply to a report: what has become of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<ReportStatus>,
    /// In the reply to a report: the stock after it, under its SKUs and those of the items that it
    /// has freed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stock: Option<Stock>,
}

/// `booked`; `booked_in_part`: see `unknown_skus`, and the lines with `waiting` units;
/// `superseded`: nothing was booked, because the store has a higher revision with other lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ReportStatus {
    /// The store has these lines, and the order has all of its units.
    Booked,
    /// A SKU is unknown, or units wait for stock.
    BookedInPart,
    /// The store has a higher revision with other lines.
    Superseded,
}

/// `GET /v1/channel-orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelOrderPage {
    /// The orders, by their number. A page can be empty although further ones follow.
    pub orders: Vec<ChannelOrder>,
    /// The log index of these orders.
    pub index: u64,
    /// The cluster in which the index is valid. A restore changes it.
    pub cluster_id: String,
    /// The `since` of the next request.
    pub next_since: String,
    /// Whether further pages follow. Ask again at once with `next_since`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_more: bool,
    /// `true`: the store was restored or replaced after `since`, so this is the first page of the
    /// whole list. Report your orders again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restored: bool,
}

/// The booked units of an item.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ChannelOrderLine {
    /// The reported SKU.
    pub sku: String,
    /// The item number.
    pub item: u64,
    /// Sold units.
    pub quantity: u64,
    /// Units that have left the shelf.
    pub shipped: u64,
    /// Shipped units that are on the shelf again.
    pub restocked: u64,
    /// Unshipped units that wait for stock.
    pub waiting: u64,
}

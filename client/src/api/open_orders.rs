//! The work that open orders wait for, and the parcels of an order.

use serde::{Deserialize, Serialize};

/// `GET /v1/open-orders`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OpenOrders {
    /// By work, then by location, then by channel.
    pub groups: Vec<OpenOrderGroup>,
}

/// The open orders of one channel that wait for the same work at one location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OpenOrderGroup {
    /// `to_ship`, `to_collect` or `waiting`, as in the filter `fulfillment`.
    pub fulfillment: String,
    /// Where they are collected or shipped.
    pub fulfillment_location: String,
    /// Their channel; missing without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// Their number.
    pub orders: u64,
    /// The time of the sale of the first one, RFC 3339 UTC.
    pub oldest_at: String,
}

/// `GET /v1/orders/{id}/parcels`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderParcels {
    /// What has left, oldest first. Units that were reported without their own time share the time
    /// at which the last of them were reported.
    pub shipped: Vec<OrderParcel>,
    /// What is back in the stock, oldest first.
    pub returned: Vec<OrderParcel>,
}

/// The units of a channel order that have left a location at one time, or have arrived there.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct OrderParcel {
    /// The time, RFC 3339 UTC.
    pub at: String,
    /// The location.
    pub location: String,
    /// Its items.
    pub lines: Vec<ParcelLine>,
}

/// The units of one item in a parcel.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ParcelLine {
    /// The item number.
    pub item: u64,
    /// Its units.
    pub quantity: u64,
}

/// The units of one item that a shipment has taken from a location.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ShipmentOrigin {
    /// The item number.
    pub item: u64,
    /// The location.
    pub location: String,
    /// Its units.
    pub quantity: u64,
}
